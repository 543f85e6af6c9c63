/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cli/command - the description of a command, as cli/table.c has it for each. */
#ifndef SUPERVISORD_BASE_CLI_COMMAND_H
#define SUPERVISORD_BASE_CLI_COMMAND_H

#include <stddef.h>

#define CLI_COMMAND_ARGUMENTS_MAX 3
#define CLI_COMMAND_GROUPS_MAX    5

/* The program that runs a command. The values are bits of a set. */
enum cli_program {
    CLI_REGHAD = 1 << 0,
    CLI_REGHACTL = 1 << 1,
    CLI_SYSTEMCTL = 1 << 2,
    CLI_ADMIN = 1 << 3,
    CLI_SETUP = 1 << 4,
    CLI_SERVICE = 1 << 5, /* regha-admin in a unit or a recipe. reghactl does not offer it. */
};

#define CLI_PROGRAMS_OF_REGHACTL (CLI_REGHAD | CLI_REGHACTL | CLI_SYSTEMCTL | CLI_ADMIN | CLI_SETUP)

enum cli_type {
    CLI_TEXT,
    CLI_DATA,     /* Any word, even one that looks like an option. */
    CLI_WORDS,    /* All following words that are no options. */
    CLI_CHOICE,   /* The placeholder lists the words, as in "on|off". */
    CLI_DURATION, /* May be 0. */
    CLI_AGE,      /* A duration of at least 1 s. */
    CLI_PATH,
    CLI_NODE,
    CLI_REGISTRY,
    CLI_ROUTER,
    CLI_PROBE,
    CLI_OBJECT, /* A node, a registry, a virtual router or a probe. */
    CLI_TYPE_COUNT,
};

enum cli_repetition {
    CLI_ONCE, /* A flag can always be repeated, and so can an option of regha-setup. */
    CLI_LAST_APPLIES,
    CLI_EACH_APPLIES,
};

struct cli_argument {
    const char *placeholder;
    enum cli_type type;
    bool is_optional, is_repeated;
};

struct cli_option {
    const char *name;        /* With its dashes. */
    const char *placeholder; /* Of the value; NULL for a flag. */
    enum cli_type type;
    const char *help;
    char letter;
    const char *alias;
    /* These are words that '|' separates. */
    const char *excludes; /* "*" stands for all but the general options. */
    const char *needs;
    enum cli_repetition repetition;
    bool is_required;
    bool is_hidden;         /* Accepted, but not listed. */
    bool may_precede_value; /* A general flag that can stand between an option and its value. */
    bool is_for_any_state;  /* The command's state rules do not apply with this option. */
};

struct cli_option_group {
    const char *title;                /* NULL for the command's own options. */
    const struct cli_option *options; /* Ends with a NULL name. */
};

#define CLI_OPTIONS(...) ((const struct cli_option[]){__VA_ARGS__, {.name = NULL}})

struct cli_command {
    const char *name; /* Such as "show info"; NULL in a heading. */
    enum cli_program program;
    const struct cli_state_rules *states;
    const char *summary;
    const char *details; /* Further lines for --help. Optional. */
    const char *example; /* NULL if the name alone is the example. */
    bool is_read_only;   /* Such a command is not logged, and waits for no other change. */
    bool is_internal;    /* The completion does not offer it. */
    struct cli_argument arguments[CLI_COMMAND_ARGUMENTS_MAX];
    const struct cli_option *options;
    const struct cli_option_group *groups[CLI_COMMAND_GROUPS_MAX];
};

#endif
