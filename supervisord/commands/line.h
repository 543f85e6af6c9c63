/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * line - splits a line of the control protocol into commands and arguments.
 *
 * Pure: no I/O, clock or global state. Spaces separate arguments and ';' separates commands. Both
 * are literal inside "...", and '\' escapes the next character. The input is untrusted, and control
 * characters are rejected.
 */
#ifndef SUPERVISORD_COMMANDS_LINE_H
#define SUPERVISORD_COMMANDS_LINE_H

#include <stddef.h>

#define CONTROL_LINE_MAX_BYTES 4096 /* Maximum length of a line, including the newline. */
#define CONTROL_LINE_MAX_ARGS  16

enum line_parse_error {
    LINE_PARSE_OK,
    LINE_ERROR_CONTROL_CHARACTER,
    LINE_ERROR_UNCLOSED_QUOTE,
    LINE_ERROR_TOO_MANY_ARGS,
};

/* One command. Its arguments point into the line. */
struct parsed_command {
    size_t count; /* Number of entries in `args`; 0 for an empty command. */
    char *args[CONTROL_LINE_MAX_ARGS];
};

/*
 * Parses the next command of `line`, starting at `*ret_offset`, and advances that offset. The line
 * is modified in place and needs one spare byte after `length_bytes`. An error consumes the rest of
 * the line.
 */
enum line_parse_error line_parse_next_command(char *line, size_t length_bytes, size_t *ret_offset,
                                              struct parsed_command *ret_command);

const char *line_error_text(enum line_parse_error error);

#endif
