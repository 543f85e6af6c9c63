/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/netfilter/span.h"

#include <string.h>

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n';
}

static struct setup_span take(struct setup_span *rest, size_t length)
{
    const struct setup_span taken = {rest->start, length};

    rest->start += length;
    rest->length -= length;
    return taken;
}

static struct setup_span trim(struct setup_span span)
{
    while (span.length > 0 && is_blank(span.start[0]))
        take(&span, 1);
    while (span.length > 0 && is_blank(span.start[span.length - 1]))
        span.length--;
    return span;
}

struct setup_span setup_span_from_string(const char *string)
{
    return (struct setup_span){string, strlen(string)};
}

bool setup_span_equals(struct setup_span a, struct setup_span b)
{
    return a.length == b.length && memcmp(a.start, b.start, a.length) == 0;
}

bool setup_span_contains(struct setup_span span, const char *text)
{
    return memmem(span.start, span.length, text, strlen(text)) != NULL;
}

bool setup_span_is_one_of(struct setup_span span, const char *words)
{
    for (struct setup_span rest = setup_span_from_string(words); rest.length > 0;)
        if (setup_span_equals(span, setup_span_take_until(&rest, ' ')))
            return true;
    return false;
}

struct setup_span setup_span_unwrap(struct setup_span span)
{
    if (span.length < 2 || (span.start[0] != '"' && span.start[0] != '{'))
        return span;
    return trim((struct setup_span){span.start + 1, span.length - 2});
}

bool setup_span_copy(struct setup_span span, char *ret_string, size_t size)
{
    if (span.length >= size)
        return false;
    memcpy(ret_string, span.start, span.length);
    ret_string[span.length] = '\0';
    return true;
}

struct setup_span setup_span_take_until(struct setup_span *rest, char separator)
{
    const char *end = memchr(rest->start, separator, rest->length);
    const struct setup_span taken = take(rest, end ? (size_t)(end - rest->start) : rest->length);

    if (end)
        take(rest, 1);
    return trim(taken);
}

struct setup_span setup_span_take_word(struct setup_span *rest)
{
    size_t length = 0, depth = 0;
    bool is_quoted = false;

    for (*rest = trim(*rest); length < rest->length; length++) {
        const char byte = rest->start[length];

        if (is_quoted && byte == '\\' && length + 1 < rest->length)
            length++;
        else if (is_quoted)
            is_quoted = byte != '"' && byte != '\n';
        else if (byte == '"')
            is_quoted = true;
        else if (byte == '{')
            depth++;
        else if (byte == '}' && depth > 0)
            depth--;
        else if (is_blank(byte) && depth == 0)
            break;
    }
    const struct setup_span word = take(rest, length);
    *rest = trim(*rest);
    return word;
}

bool setup_span_skip(struct setup_span *rest, const char *phrase)
{
    const size_t length = strlen(phrase);
    struct setup_span text = trim(*rest);

    if (text.length < length || memcmp(text.start, phrase, length) != 0 ||
        (text.length > length && !is_blank(text.start[length])))
        return false;
    take(&text, length);
    *rest = trim(text);
    return true;
}

struct setup_span setup_span_find_block(struct setup_span text, const char *keyword,
                                        struct setup_span name)
{
    while (text.length > 0)
        if (setup_span_is_one_of(setup_span_take_word(&text), keyword) &&
            setup_span_equals(setup_span_take_word(&text), name))
            return setup_span_unwrap(setup_span_take_word(&text));
    return (struct setup_span){.start = NULL};
}
