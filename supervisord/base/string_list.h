/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * string_list - a list of NUL-terminated strings stored back to back in one buffer.
 */
#ifndef SUPERVISORD_BASE_STRING_LIST_H
#define SUPERVISORD_BASE_STRING_LIST_H

#include <stdint.h>
#include <string.h>

/* Declares `item` and points it at each string in turn. */
#define STRING_LIST_FOR_EACH(item, list, list_bytes)                                               \
    for (const char *item = (list); item < (list) + (list_bytes); item += strlen(item) + 1)

static inline bool string_list_contains(const char *list, size_t list_bytes, const char *text)
{
    STRING_LIST_FOR_EACH (item, list, list_bytes)
        if (strcmp(item, text) == 0)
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
