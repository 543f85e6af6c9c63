/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * strbuf - builds a string in the caller's buffer.
 *
 * The string is always NUL-terminated. What does not fit is dropped and `truncated` is set, so a
 * caller checks once, at the end.
 */
#ifndef BASE_STRBUF_H
#define BASE_STRBUF_H

#include <stdbool.h>
#include <stddef.h>

struct strbuf {
    char *data;
    size_t size; /* of the buffer, at least 1 */
    size_t length;
    bool truncated;
};

void strbuf_init(struct strbuf *buf, char *data, size_t size);
void strbuf_add(struct strbuf *buf, const char *string);
void strbuf_add_bytes(struct strbuf *buf, const char *bytes, size_t length);
__attribute__((format(printf, 2, 3))) void strbuf_format(struct strbuf *buf, const char *format,
                                                         ...);

/* Percent-encodes all but the unreserved characters (RFC 3986 section 2.3) and those in `keep`. */
void strbuf_add_encoded(struct strbuf *buf, const char *bytes, size_t length, const char *keep);

#endif
