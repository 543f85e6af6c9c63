/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli/table - all commands of reghactl, the control socket, regha-admin and regha-setup.
 *
 * Pure: no I/O, clock or global state. The parser, the help, the completion and the option lists of
 * reghactl(1) read this table. Each program only maps a command's name to its handler.
 */
#ifndef SUPERVISORD_BASE_CLI_TABLE_H
#define SUPERVISORD_BASE_CLI_TABLE_H

#include "base/cli/command.h"

/* In the order of `help --all`, with its headings. Ends with a NULL summary. */
extern const struct cli_command cli_table_entries[];

/* Visits the commands of a set of programs. */
#define CLI_TABLE_FOR_EACH(command, programs)                                                      \
    for (const struct cli_command *command = cli_table_entries; command->summary; command++)       \
        if (command->program & (programs))

/* Returns the command of exactly this name, or NULL. */
const struct cli_command *cli_table_find(const char *name);

/* The options that a command accepts: its own, those of its groups, and then the general ones. */
#define CLI_TABLE_OPTIONS_MAX 64

struct cli_table_options {
    size_t count, specific_count; /* With and without the general options. */
    const struct cli_option *options[CLI_TABLE_OPTIONS_MAX];
    const char *titles[CLI_TABLE_OPTIONS_MAX]; /* Of the options' groups, or NULL. */
};

struct cli_table_options cli_table_list_options(const struct cli_command *command);
size_t cli_table_count_arguments(const struct cli_command *command);

#endif
