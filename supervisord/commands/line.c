/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/line.h"

#include <stdbool.h>
#include <string.h>

struct parser {
    char *line;
    size_t length_bytes;
    size_t in;  /* Read position. */
    size_t out; /* Write position, which lags because quotes are removed. */
};

static bool is_blank(char character)
{
    return character == ' ';
}

static bool is_control(char character)
{
    const unsigned char byte = (unsigned char)character;

    return byte < 0x20 || byte == 0x7f;
}

/* Unquotes one argument in place. Returns false if a quote is left open. */
static bool parse_argument(struct parser *parser)
{
    bool quoted = false;

    for (; parser->in < parser->length_bytes; parser->in++) {
        const char character = parser->line[parser->in];

        if (character == '"')
            quoted = !quoted;
        else if (character == '\\' && parser->in + 1 < parser->length_bytes)
            parser->line[parser->out++] = parser->line[++parser->in];
        else if (!quoted && (is_blank(character) || character == ';'))
            break;
        else
            parser->line[parser->out++] = character;
    }
    return !quoted;
}

static enum line_error parse_command(struct parser *parser, struct line_command *command)
{
    for (;;) {
        char *argument, delimiter;

        while (parser->in < parser->length_bytes && is_blank(parser->line[parser->in]))
            parser->in++;
        if (parser->in == parser->length_bytes || parser->line[parser->in] == ';')
            return LINE_OK;
        if (command->count == LINE_ARGS_MAX)
            return LINE_TOO_MANY_ARGS;
        parser->out = parser->in;
        argument = parser->line + parser->out;
        if (!parse_argument(parser))
            return LINE_OPEN_QUOTE;
        command->args[command->count++] = argument;
        delimiter = parser->in < parser->length_bytes ? parser->line[parser->in] : ' ';
        parser->line[parser->out] = '\0'; /* May overwrite the delimiter. */
        if (delimiter == ';')
            return LINE_OK;
        parser->in += parser->in < parser->length_bytes;
    }
}

enum line_error line_next(char *line, size_t length_bytes, size_t *ret_offset,
                          struct line_command *ret_command)
{
    struct parser parser = {line, length_bytes, *ret_offset, 0};
    enum line_error error;

    ret_command->count = 0;
    for (size_t i = parser.in; i < length_bytes; i++) {
        /* Replace tabs even inside quotes, so that none can be echoed in a reply. */
        if (line[i] == '\t')
            line[i] = ' ';
        if (is_control(line[i])) {
            *ret_offset = length_bytes;
            return LINE_CONTROL_CHARACTER;
        }
    }
    error = parse_command(&parser, ret_command);
    *ret_offset = error == LINE_OK && parser.in < length_bytes ? parser.in + 1 : length_bytes;
    if (error != LINE_OK)
        ret_command->count = 0;
    return error;
}

const char *line_error_text(enum line_error error)
{
    switch (error) {
    case LINE_OK:
        return "";
    case LINE_CONTROL_CHARACTER:
        return "the line holds a control character";
    case LINE_OPEN_QUOTE:
        return "a quote is not closed";
    case LINE_TOO_MANY_ARGS:
        return "too many words";
    }
    return "";
}
