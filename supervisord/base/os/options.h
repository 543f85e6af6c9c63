/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/options - parses the options of a program from a table. Every program has --help and --version.
 */
#ifndef SUPERVISORD_BASE_OS_OPTIONS_H
#define SUPERVISORD_BASE_OS_OPTIONS_H

#include <stdio.h>

#include "base/log.h"

#define OPTIONS_EXIT_SUCCESSFULLY 1 /* --help or --version was handled; exit successfully. */
#define OPTIONS_USAGE_ERROR       2 /* Exit status for an invalid command line. */

#define OPTIONS_ENTRIES_MAX 48

/* One option. Exactly one of `flag`, `mode`, `value` and `list` is set. */
struct options_entry {
    const char *name;
    char letter; /* The short option, or 0. */
    bool *flag;
    int *mode; /* Is set to `mode_value`; the last of several such options applies. */
    int mode_value;
    const char **value; /* Is pointed at the argument. */
    const char *
        *list; /* Collects the arguments of a repeated option, and counts them in `count`. */
    size_t *count;
    size_t size; /* Number of elements of `list`. */
};

enum options_operands {
    OPTIONS_NO_OPERANDS,
    OPTIONS_OPERANDS,
    OPTIONS_OPERANDS_END_OPTIONS, /* Options after the first operand are operands too. */
};

struct options_table {
    const char *program, *help;
    enum options_operands operands;      /* They start at argv[optind]. */
    const struct options_entry *entries; /* Ends with a NULL name. */
    void (*write_more_help)(FILE *out);  /* Optional. */
};

/* Returns 0 to continue, OPTIONS_EXIT_SUCCESSFULLY, or OPTIONS_USAGE_ERROR after printing the error. */
int options_read(int argc, char **argv, const struct options_table *table);

/* Prints the error with a reference to --help. Returns OPTIONS_USAGE_ERROR. */
__attribute__((format(printf, 2, 3))) int options_report_error(const char *program,
                                                               const char *format, ...);

/* Parses the argument of --log-level; NULL selects the default. Returns 0 or OPTIONS_USAGE_ERROR. */
int options_parse_log_level(const char *program, const char *text, enum log_level *ret_level);

/*
 * Parses the command line of a daemon whose only option is --log-level.
 * `description` is one line for --help.
 */
int options_parse(int argc, char **argv, const char *program, const char *description,
                  enum log_level *ret_level);

#endif
