/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * string_list - a list of NUL-terminated strings stored back to back in one buffer.
 */
#ifndef SUPERVISORD_BASE_STRING_LIST_H
#define SUPERVISORD_BASE_STRING_LIST_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

static inline bool string_list_contains(const char *list, size_t list_bytes, const char *text)
{
    for (size_t i = 0; i < list_bytes; i += strlen(list + i) + 1)
        if (strcmp(list + i, text) == 0)
            return true;
    return false;
}

/* Appends `text` unless it is already in the list. Returns false if it does not fit. */
static inline bool string_list_add(char *list, uint16_t *list_bytes, size_t capacity_bytes,
                                   const char *text)
{
    const size_t size_bytes = strlen(text) + 1;

    if (string_list_contains(list, *list_bytes, text))
        return true;
    if (size_bytes > capacity_bytes - *list_bytes)
        return false;
    memcpy(list + *list_bytes, text, size_bytes);
    *list_bytes = (uint16_t)(*list_bytes + size_bytes);
    return true;
}

#endif
