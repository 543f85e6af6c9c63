/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/strbuf.h"

#include <errno.h>
#include <stdio.h>

#include "base/macro.h"

#define FULL_MESSAGE_BYTES 8192 /* Enough for a sentence around a path of PATH_MAX. */
#define ELLIPSIS           "..."

struct strbuf strbuf_from_buffer(char *data, size_t size)
{
    data[0] = '\0';
    return (struct strbuf){.data = data, .size = size};
}

/* Extends the string by `length` bytes, or by as many as fit, and returns the number added. */
static size_t grow_length_up_to_capacity(struct strbuf *buf, size_t length)
{
    const size_t free_bytes = buf->size - 1 - buf->length;
    const size_t added_bytes = MIN(length, free_bytes);

    buf->is_truncated |= added_bytes < length;
    buf->length += added_bytes;
    buf->data[buf->length] = '\0';
    return added_bytes;
}

void strbuf_add_bytes(struct strbuf *buf, const char *bytes, size_t length)
{
    char *const end = buf->data + buf->length;

    memcpy(end, bytes, grow_length_up_to_capacity(buf, length));
}

void strbuf_add(struct strbuf *buf, const char *string)
{
    strbuf_add_bytes(buf, string, strlen(string));
}

void strbuf_add_array(struct strbuf *buf, const char *const *strings)
{
    for (; *strings; strings++)
        strbuf_add(buf, *strings);
}

void strbuf_vformat(struct strbuf *buf, const char *format, va_list arguments)
{
    const int length =
        vsnprintf(buf->data + buf->length, buf->size - buf->length, format, arguments);

    buf->is_truncated |= length < 0;
    grow_length_up_to_capacity(buf, length < 0 ? 0 : (size_t)length);
}

void strbuf_format(struct strbuf *buf, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(buf, format, arguments);
    va_end(arguments);
}

void strbuf_add_item(struct strbuf *buf, const char *separator, const char *format, ...)
{
    va_list arguments;

    if (buf->length > 0)
        strbuf_add(buf, separator);
    va_start(arguments, format);
    strbuf_vformat(buf, format, arguments);
    va_end(arguments);
}

void strbuf_add_percent_encoded(struct strbuf *buf, const char *bytes, size_t length,
                                const char *safe_chars)
{
    for (size_t i = 0; i < length; i++) {
        const char c = bytes[i];

        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            (c != '\0' && (strchr("-._~", c) || strchr(safe_chars, c))))
            strbuf_add_bytes(buf, &c, 1);
        else
            strbuf_format(buf, "%%%02X", (unsigned char)c);
    }
}

int strbuf_format_exact(char *string, size_t size, const char *format, ...)
{
    struct strbuf buf = strbuf_from_buffer(string, size);
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(&buf, format, arguments);
    va_end(arguments);
    if (!buf.is_truncated)
        return 0;
    string[0] = '\0';
    return -ENAMETOOLONG;
}

static bool is_utf8_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

void strbuf_vformat_message(char *message, size_t size, const char *format, va_list arguments)
{
    char text[FULL_MESSAGE_BYTES];
    struct strbuf full = strbuf_from_buffer(text, sizeof(text));

    strbuf_vformat(&full, format, arguments);
    struct strbuf result = strbuf_from_buffer(message, size);
    if (full.length < size || size < sizeof(ELLIPSIS)) {
        strbuf_add(&result, text);
        return;
    }
    const size_t kept_bytes = size - sizeof(ELLIPSIS);
    size_t head_bytes = kept_bytes / 2;
    const char *tail = text + full.length - (kept_bytes - head_bytes);
    while (head_bytes > 0 && is_utf8_continuation(text[head_bytes]))
        head_bytes--;
    while (is_utf8_continuation(*tail))
        tail++;
    strbuf_format(&result, "%.*s" ELLIPSIS "%s", (int)head_bytes, text, tail);
}

void strbuf_format_message(char *message, size_t size, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(message, size, format, arguments);
    va_end(arguments);
}
