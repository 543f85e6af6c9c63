/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text/command_help - the list of reghactl's commands for people: help texts and suggestions.
 *
 * It covers the commands of reghad, regha-admin, regha-setup and reghactl itself, so that help needs
 * no running daemon.
 */
#ifndef SUPERVISORD_BASE_TEXT_COMMAND_HELP_H
#define SUPERVISORD_BASE_TEXT_COMMAND_HELP_H

#include <stdbool.h>
#include <stdio.h>

struct command_help {
    const char *name;     /* Such as "show info"; NULL in a heading. */
    const char *synopsis; /* The arguments, such as "[NAME]"; may be empty. */
    const char *summary;
    const char *example; /* NULL if the name alone is the example. */
};

#define COMMAND_HELP_ADMIN_OPTIONS                                                                 \
    "\n      --dry-run  validate and show the change, but do not make it\n"                        \
    "  -j, --json     print the result as JSON\n"

/* Ends with a NULL summary. */
extern const struct command_help command_help_entries[];

/* Returns the longest command that begins `line`, a command line with single spaces, or NULL. */
const struct command_help *command_help_find(const char *line);

/* Whether the words `start`, which may be none, are the first words of `line`. */
bool command_help_starts_with(const char *line, const char *start);

/* Writes the name and the synopsis, without a newline. Returns their length. */
int command_help_write_synopsis(const struct command_help *command, FILE *out);

/* Writes one line, in which two or more spaces separate the synopsis from the summary. */
void command_help_write_line(const struct command_help *command, FILE *out);

/* Writes the most common commands, on one screen. */
void command_help_write_overview(FILE *out);

/* Writes all commands by task. */
void command_help_write_all(FILE *out);

/*
 * Writes the usage and an example of the command in `line`. If `line` is only the start of names,
 * such as "show", lists those commands. Returns false if there is none.
 */
bool command_help_write_topic(const char *line, FILE *out);

/* Reports that `line` is no command here, with the closest match if there is one. */
void command_help_write_unknown(const char *line, FILE *out);

#endif
