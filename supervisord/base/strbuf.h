/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * strbuf - builds a string in the caller's buffer, and never truncates it unnoticed.
 *
 * Pure: no I/O, clock or global state. The string is always NUL-terminated. What does not fit is
 * dropped and `is_truncated` is set, so a caller checks once, at the end.
 */
#ifndef BASE_STRBUF_H
#define BASE_STRBUF_H

#include <stdarg.h>
#include <stddef.h>
#include <string.h>

struct strbuf {
    char *data;
    size_t size; /* Size of the buffer; at least 1. */
    size_t length;
    bool is_truncated;
};

/* Returns an empty string buffer that writes to `data`. */
struct strbuf strbuf_from_buffer(char *data, size_t size);
void strbuf_add(struct strbuf *buf, const char *string);
void strbuf_add_bytes(struct strbuf *buf, const char *bytes, size_t length);
__attribute__((format(printf, 2, 3))) void strbuf_format(struct strbuf *buf, const char *format,
                                                         ...);
__attribute__((format(printf, 2, 0))) void strbuf_vformat(struct strbuf *buf, const char *format,
                                                          va_list arguments);

/* Formats one item of a list. `separator` precedes it, unless the string is still empty. */
__attribute__((format(printf, 3, 4))) void
strbuf_add_item(struct strbuf *buf, const char *separator, const char *format, ...);

/* Adds each string up to the first NULL. */
#define strbuf_add_strings(buf, ...) strbuf_add_array(buf, (const char *const[]){__VA_ARGS__})
void strbuf_add_array(struct strbuf *buf, const char *const *strings);

/*
 * Appends `bytes` percent-encoded. Unreserved characters (RFC 3986 section 2.3) and the characters
 * in `safe_chars` are not encoded.
 */
void strbuf_add_percent_encoded(struct strbuf *buf, const char *bytes, size_t length,
                                const char *safe_chars);

/* Formats a path, URL or name. Returns 0, or -ENAMETOOLONG and "" if it does not fit. */
__attribute__((format(printf, 3, 4), warn_unused_result)) int
strbuf_format_exact(char *string, size_t size, const char *format, ...);

/*
 * Formats a message for people; an argument may be `message` itself. If the text is too long, "..."
 * replaces its middle, because the start names the subject and the end the cause.
 */
__attribute__((format(printf, 3, 4))) void strbuf_format_message(char *message, size_t size,
                                                                 const char *format, ...);
__attribute__((format(printf, 3, 0))) void
strbuf_vformat_message(char *message, size_t size, const char *format, va_list arguments);

static inline bool string_has_prefix(const char *string, const char *prefix)
{
    return strncmp(string, prefix, strlen(prefix)) == 0;
}

/* Returns the length of the UTF-8 byte order mark, which Windows editors write first: 3 or 0. */
static inline size_t string_bom_bytes(const char *string)
{
    return string_has_prefix(string, "\xef\xbb\xbf") ? 3 : 0;
}

#endif
