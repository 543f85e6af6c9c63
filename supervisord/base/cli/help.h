/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cli/help - writes the help texts from the table of commands, so they need no running daemon. */
#ifndef SUPERVISORD_BASE_CLI_HELP_H
#define SUPERVISORD_BASE_CLI_HELP_H

#include <stdio.h>

#include "base/cli/table.h"

#define CLI_HELP_TEXT_BYTES 512

/* Whether the words `start`, which may be none, are the first words of `line`. */
bool cli_help_starts_with(const char *line, const char *start);

/* Formats the name, the arguments and the options of a command. Returns `text`. */
const char *cli_help_format_synopsis(const struct cli_command *command,
                                     char text[CLI_HELP_TEXT_BYTES]);
/* Formats the spellings of an option, such as "-p, --port PORT". Returns `text`. */
const char *cli_help_format_option(const struct cli_option *option, char text[CLI_HELP_TEXT_BYTES]);

/* Writes one line, in which two or more spaces separate the synopsis from the summary. */
void cli_help_write_line(const struct cli_command *command, FILE *out);
/* Writes the most common commands, on one screen. */
void cli_help_write_overview(FILE *out);
/* Writes all commands by task. */
void cli_help_write_all(FILE *out);
/* Writes the usage, the options and an example. */
void cli_help_write_command(const struct cli_command *command, FILE *out);

/*
 * Describes the longest command that begins `line`, and lists the commands that `line` begins, such
 * as those of "show". Returns false if there is neither.
 */
bool cli_help_write_topic(const char *line, FILE *out);

/* Writes `error` and the synopsis, as a program does that reghactl has started. */
void cli_help_write_usage_error(const struct cli_command *command, const char *error, FILE *out);
/* Reports that `line` is no command here, with the closest match if there is one. */
void cli_help_write_unknown(const char *line, FILE *out);

#endif
