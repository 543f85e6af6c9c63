/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * texts - a list of NUL-terminated strings stored back to back in one buffer.
 */
#ifndef BASE_TEXTS_H
#define BASE_TEXTS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

static inline bool texts_contain(const char *texts, size_t texts_bytes, const char *text)
{
    for (size_t i = 0; i < texts_bytes; i += strlen(texts + i) + 1)
        if (strcmp(texts + i, text) == 0)
            return true;
    return false;
}

/* Appends `text` unless it is already in the list. Returns false if it does not fit. */
static inline bool texts_add(char *texts, uint16_t *texts_bytes, size_t capacity_bytes,
                             const char *text)
{
    const size_t size_bytes = strlen(text) + 1;

    if (texts_contain(texts, *texts_bytes, text))
        return true;
    if (size_bytes > capacity_bytes - *texts_bytes)
        return false;
    memcpy(texts + *texts_bytes, text, size_bytes);
    *texts_bytes = (uint16_t)(*texts_bytes + size_bytes);
    return true;
}

#endif
