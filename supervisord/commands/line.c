/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/line.h"

#include "base/text/ascii.h"

struct line_parser {
    char *line;
    size_t length_bytes;
    size_t read_offset;
    size_t write_offset; /* Lags behind read_offset, because quotes and backslashes are removed. */
};

/* Unquotes one argument in place. Returns false if a quote is left open. */
static bool parse_argument(struct line_parser *parser)
{
    bool in_quotes = false;

    for (; parser->read_offset < parser->length_bytes; parser->read_offset++) {
        const char character = parser->line[parser->read_offset];

        if (character == '"')
            in_quotes = !in_quotes;
        else if (character == '\\' && parser->read_offset + 1 < parser->length_bytes)
            parser->line[parser->write_offset++] = parser->line[++parser->read_offset];
        else if (!in_quotes && (character == ' ' || character == ';'))
            break;
        else
            parser->line[parser->write_offset++] = character;
    }
    return !in_quotes;
}

static enum line_parse_error parse_command(struct line_parser *parser,
                                           struct parsed_command *command)
{
    for (;;) {
        char *argument, delimiter;

        while (parser->read_offset < parser->length_bytes &&
               parser->line[parser->read_offset] == ' ')
            parser->read_offset++;
        if (parser->read_offset == parser->length_bytes || parser->line[parser->read_offset] == ';')
            return LINE_PARSE_OK;
        if (command->count == CONTROL_LINE_MAX_ARGS)
            return LINE_ERROR_TOO_MANY_ARGS;
        parser->write_offset = parser->read_offset;
        argument = parser->line + parser->write_offset;
        if (!parse_argument(parser))
            return LINE_ERROR_UNCLOSED_QUOTE;
        command->args[command->count++] = argument;
        delimiter =
            parser->read_offset < parser->length_bytes ? parser->line[parser->read_offset] : ' ';
        /*
         * Terminate the argument. This may overwrite the delimiter, which was therefore saved
         * above.
         */
        parser->line[parser->write_offset] = '\0';
        if (delimiter == ';')
            return LINE_PARSE_OK;
        parser->read_offset += parser->read_offset < parser->length_bytes;
    }
}

enum line_parse_error line_parse_next_command(char *line, size_t length_bytes, size_t *ret_offset,
                                              struct parsed_command *ret_command)
{
    struct line_parser parser = {line, length_bytes, *ret_offset, 0};
    enum line_parse_error error;

    ret_command->count = 0;
    for (size_t i = parser.read_offset; i < length_bytes; i++) {
        /* Replace tabs even inside quotes, so that no tab can be echoed in a reply. */
        if (line[i] == '\t')
            line[i] = ' ';
        if (ascii_is_control(line[i])) {
            *ret_offset = length_bytes;
            return LINE_ERROR_CONTROL_CHARACTER;
        }
    }
    error = parse_command(&parser, ret_command);
    *ret_offset = error == LINE_PARSE_OK && parser.read_offset < length_bytes
                      ? parser.read_offset + 1
                      : length_bytes;
    if (error != LINE_PARSE_OK)
        ret_command->count = 0;
    return error;
}

const char *line_error_text(enum line_parse_error error)
{
    static const char *const texts[] = {
        [LINE_PARSE_OK] = "",
        [LINE_ERROR_CONTROL_CHARACTER] = "the command line contains a control character",
        [LINE_ERROR_UNCLOSED_QUOTE] = "the command line has an unclosed quote",
        [LINE_ERROR_TOO_MANY_ARGS] = "the command has too many arguments",
    };

    return texts[error];
}
