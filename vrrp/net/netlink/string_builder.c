/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/string_builder.h"

#include <stdlib.h>
#include <string.h>

bool net_string_builder_begin(struct net_string_builder *builder)
{
    *builder = (struct net_string_builder){0};
    builder->file = open_memstream(&builder->bytes, &builder->length);
    return builder->file != NULL;
}

char *net_string_builder_finish(struct net_string_builder *builder)
{
    const bool has_error = ferror(builder->file) != 0;

    if (fclose(builder->file) == 0 && !has_error)
        return builder->bytes;
    free(builder->bytes);
    return NULL;
}

char *net_string_builder_concat(const char *first, const char *second)
{
    if (first == NULL || second == NULL)
        return NULL;
    const size_t first_bytes = strlen(first), second_bytes = strlen(second);
    char *joined_text = malloc(first_bytes + second_bytes + 1);

    if (joined_text == NULL)
        return NULL;
    memcpy(joined_text, first, first_bytes);
    memcpy(joined_text + first_bytes, second, second_bytes + 1);
    return joined_text;
}
