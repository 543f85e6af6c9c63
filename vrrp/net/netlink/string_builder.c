/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/string_builder.h"

#include <stdlib.h>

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

char *net_string_builder_prepend(const char *head, char *tail)
{
    char *text;

    if (head == NULL || tail == NULL || asprintf(&text, "%s%s", head, tail) < 0)
        text = NULL;
    free(tail);
    return text;
}
