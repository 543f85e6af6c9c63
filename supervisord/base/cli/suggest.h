/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli/suggest - finds the word that a mistyped one may stand for.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_BASE_CLI_SUGGEST_H
#define SUPERVISORD_BASE_CLI_SUGGEST_H

#include "base/cli/command.h"

struct cli_suggestion {
    char text[96]; /* The end of an error message, or "". */
    size_t distance;
};

/* Considers the options of `command`, the choices of its arguments, and its subcommands. */
struct cli_suggestion cli_suggest_word(const struct cli_command *command, const char *word);

/* Returns the command whose name is closest to the start of `line`, or NULL if none is close. */
const struct cli_command *cli_suggest_command(const char *line);

#endif
