/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/text_splice.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/strbuf.h"

const char *text_splice_line_break(const char *text)
{
    return text[strcspn(text, "\r\n")] == '\r' ? "\r\n" : "\n";
}

size_t text_splice_line_start(const char *text, size_t offset)
{
    const size_t first = string_bom_bytes(text);

    while (offset > first && text[offset - 1] != '\n')
        offset--;
    return offset;
}

size_t text_splice_line_end(const char *text, size_t offset)
{
    return offset + strcspn(text + offset, "\r\n");
}

size_t text_splice_next_line(const char *text, size_t offset)
{
    offset += strcspn(text + offset, "\n");
    return offset + (text[offset] == '\n');
}

char *text_splice_replace(const char *text, size_t start, size_t end, const char *format, ...)
{
    char *middle, *result;
    va_list args;

    va_start(args, format);
    int r = vasprintf(&middle, format, args);
    va_end(args);
    if (r < 0)
        return NULL;
    r = asprintf(&result, "%.*s%s%s", (int)start, text, middle, text + end);
    free(middle);
    return r < 0 ? NULL : result;
}
