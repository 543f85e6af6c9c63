/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text/htpasswd_fault.h"

#include <string.h>

#include "base/strbuf.h"

#define LINE_BYTES_MAX (64 * 1024) /* The limit of Go's bufio.Scanner. */

#define REFUSES_ALL ", so a registry without roles refuses all users"

bool htpasswd_fault_has_bare_carriage_return(const char *text, size_t length)
{
    bool follows_carriage_return = false;

    for (size_t i = 0; i < length; i++) {
        if (text[i] == ':' && follows_carriage_return)
            return true;
        if (text[i] == '\r' || text[i] == '\n')
            follows_carriage_return = text[i] == '\r';
    }
    return false;
}

static struct htpasswd_fault check_line(const char *line, size_t length, unsigned number)
{
    const size_t indent = strspn(line, " \t\r\v\f");
    const bool lacks_colon = indent < length && line[indent] != '#' && !memchr(line, ':', length);

    if (length >= LINE_BYTES_MAX)
        return (struct htpasswd_fault){"the line has 64 KiB or more" REFUSES_ALL, number, true};
    /* Files that were joined have a mark in a later line. */
    if (string_bom_bytes(line) > 0)
        return (struct htpasswd_fault){
            lacks_colon
                ? "the line begins with a byte order mark" REFUSES_ALL "; remove the mark"
                : "the line begins with a byte order mark, so its user cannot log in; remove the mark",
            number, lacks_colon};
    if (lacks_colon)
        return (struct htpasswd_fault){"the line has no colon" REFUSES_ALL, number, true};
    if (htpasswd_fault_has_bare_carriage_return(line + indent, length - indent))
        return (struct htpasswd_fault){
            "a line ends with CR alone, so the next user cannot log in; save the file with LF line ends",
            number, false};
    return (struct htpasswd_fault){.reason = NULL};
}

struct htpasswd_fault htpasswd_fault_find(const char *text, size_t length)
{
    struct htpasswd_fault first = {.reason = NULL};

    if (strlen(text) != length)
        return (struct htpasswd_fault){
            "the file has NUL bytes, as in UTF-16, so users cannot log in; save it as UTF-8", 1,
            true};
    for (unsigned number = 1; *text != '\0' && !first.is_fatal; number++) {
        const size_t line_length = strcspn(text, "\n");
        const struct htpasswd_fault fault = check_line(text, line_length, number);

        if (!first.reason || fault.is_fatal)
            first = fault;
        text += line_length + (text[line_length] == '\n');
    }
    return first;
}
