/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/netlink/string_builder.h"

#include <stdlib.h>
#include <string.h>

bool kernel_string_builder_begin(struct kernel_string_builder *text)
{
    *text = (struct kernel_string_builder){0};
    text->file = open_memstream(&text->bytes, &text->length);
    return text->file != NULL;
}

char *kernel_string_builder_finish(struct kernel_string_builder *text)
{
    const bool has_error = ferror(text->file) != 0;

    if (fclose(text->file) == 0 && !has_error)
        return text->bytes;
    free(text->bytes);
    return NULL;
}

char *kernel_string_builder_concat(const char *first, const char *second)
{
    if (first == NULL || second == NULL)
        return NULL;
    const size_t first_bytes = strlen(first), second_bytes = strlen(second);
    char *joined = malloc(first_bytes + second_bytes + 1);

    if (joined == NULL)
        return NULL;
    memcpy(joined, first, first_bytes);
    memcpy(joined + first_bytes, second, second_bytes + 1);
    return joined;
}
