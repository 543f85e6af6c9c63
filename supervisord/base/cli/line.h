/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli/line - parses the words of a command line with the table of commands.
 *
 * Pure: no I/O, clock or global state. Options can stand anywhere, and their values follow a space
 * or '='. The commands of regha-setup follow further rules of getopt_long(3): the last value
 * applies, "--" ends the options, and --help or --version ends the line.
 */
#ifndef SUPERVISORD_BASE_CLI_LINE_H
#define SUPERVISORD_BASE_CLI_LINE_H

#include <stdint.h>

#include "base/cli/table.h"
#include "base/err.h"

#define CLI_LINE_ARGUMENTS_MAX 64
#define CLI_LINE_OPTIONS_MAX   1024 /* `user add` takes 4 KiB of patterns. */

struct cli_line_input {
    char *const *words;
    size_t count;
    /* Either the words name a command of one of `programs`, or they follow the name of `command`. */
    unsigned programs;
    const struct cli_command *command;
    /* Optional. Recognizes an argument that would pass for an option, such as a router "to". */
    bool (*is_name)(const void *owner, enum cli_type type, const char *word);
    const void *owner;
};

struct cli_line_option {
    const struct cli_option *option;
    const char *value; /* "" for a flag. */
};

/* The strings point into the words. */
struct cli_line {
    const struct cli_command *command; /* NULL if the words name none. */
    size_t argument_count, option_count;
    const char *arguments[CLI_LINE_ARGUMENTS_MAX];        /* The unused ones are NULL. */
    struct cli_line_option options[CLI_LINE_OPTIONS_MAX]; /* In the given order. */
    const struct cli_option *awaits_value; /* The line ends before this option's value. */
    const char *surplus_word;              /* The first argument too many, or NULL. */
    struct err err;
};

/* Returns 0, -ENOENT for an unknown command, or -EINVAL with `err` and the words before the error. */
int cli_line_parse(const struct cli_line_input *input, struct cli_line *ret_line);

/* Returns the last value of the option `name`, such as "--from", or NULL if it was not given. */
const char *cli_line_get(const struct cli_line *line, const char *name);
bool cli_line_has(const struct cli_line *line, const char *name);
/* Returns each value of a repeated option, and then NULL. `cursor` starts at 0. */
const char *cli_line_get_next(const struct cli_line *line, const char *name, size_t *cursor);
int64_t cli_line_get_duration(const struct cli_line *line, const char *name, int64_t default_ns);

/* Such a word usually is an unset variable of a script. Omitting it could widen the command. */
bool cli_line_is_blank(const char *word);

/* Whether the first `length` bytes of `word` are an item of `list`, such as "on|off" or NULL. */
bool cli_line_is_listed(const char *list, const char *word, size_t length);

#endif
