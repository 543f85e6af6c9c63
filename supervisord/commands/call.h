/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command_call - one command, from its words to its answer, as its verb sees it.
 *
 * Objects. The desk has what commands work on: the core. main owns the one there is. A call belongs to
 * the connection it came by, a session on the control socket or another node's request (remote), and is
 * used for one command after the other.
 *
 * Order of calls. command.c finds the row of the table for the words and calls its verb. The verb calls
 * the core, and writes the answer to `out`. If the effect takes time it returns command_call_wait():
 * then the owner of the connection polls, and the wait's is_done() looks at the world again, until it has
 * a result or the deadline is over. The words and what was written stay until then. Nothing here blocks.
 */
#ifndef SUPERVISORD_COMMANDS_CALL_H
#define SUPERVISORD_COMMANDS_CALL_H

#include "base/log.h"
#include "supervisord/commands/line.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/show.h"
#include "supervisord/core/core.h"

enum command_level {
    COMMAND_NOBODY,
    COMMAND_USER,     /* may look */
    COMMAND_OPERATOR, /* may change what runs */
    COMMAND_ADMIN,    /* may change what is wanted */
};

#define COMMAND_GROUP_USER     PROCESS_GROUP
#define COMMAND_GROUP_OPERATOR "regha-operator"

struct command_context {
    struct core *core;
    struct show_baseline *baseline; /* of clear counters; NULL: none */
    struct log_limit denials;
    int forwarded_count; /* of other nodes, under way */
};

#define COMMAND_PENDING  (-1) /* instead of a result: poll until there is one */
#define COMMAND_NO_REPLY (-2) /* done, and nothing is to be answered */

struct command_call;
struct command_forward;

/* Returns enum world_result, COMMAND_WAITS or COMMAND_MUTE. */
typedef int command_handler(struct command_call *call);

/* The node that does it. */
enum command_location {
    COMMAND_HERE,
    COMMAND_AT_NODE,   /* the one that an argument names, or else this one */
    COMMAND_AT_ACTIVE, /* the verb finds it */
};

/* One line of the table, which feeds the server, `help`, the shell's completion and reghactl(1). */
struct command_row {
    const char *name;          /* "show info" */
    const char *arguments;     /* "[NAME]", or "" */
    size_t min_args, max_args; /* how many */
    enum command_level level;
    bool is_mutating; /* it must be written out, and stands in the journal */
    enum command_location location;
    command_handler *run; /* NULL: shows `what`, and takes -j */
    enum show_topic what;
    const char *help;
};

struct command_wait {
    command_handler *is_done; /* NULL: nothing is waited for */
    struct monotime deadline;
    char description[128]; /* what it waits for, as people are told meanwhile and at the deadline */
};

#define COMMAND_LINE_TEXT_BYTES 128

struct command_call {
    struct command_context *context;
    uid_t uid; /* of the person who asks, here or at another node */
    enum command_level level;
    bool is_remote;   /* another node asks */
    bool prompt;      /* stay, and say when ready for more */
    bool exit_status; /* end each answer with "# rc=N" */
    bool quit;

    /* The command that is run; its words lie in the line of the connection. */
    const struct command_row *row;
    char line_text[COMMAND_LINE_TEXT_BYTES]; /* all of them, for the journal */
    struct line_command command;
    size_t argument_count; /* of arguments */
    char **arguments;
    bool json;
    struct monotime started_at, now;
    struct command_wait wait;

    /* Kept by some verbs while they wait. */
    uint32_t read_serial;             /* bundle: of the files, by the launcher */
    enum operator_mode previous_mode; /* drain, maint: to go back to, with its flags */
    unsigned previous_flags;
    struct command_forward *forward; /* what another node does */

    /* The answer, complete when the command is over. */
    FILE *out;
    char *text;
    size_t text_bytes;
};

/* To be returned: the result comes when `is_done` has one, or after `patience_ns`: WORLD_TIMEOUT. */
__attribute__((format(printf, 4, 5))) int command_call_wait(struct command_call *call,
                                                            command_handler *is_done,
                                                            int64_t timeout_ns, const char *format,
                                                            ...);

/* To be returned: writes a line, and is `result`. */
__attribute__((format(printf, 3, 4))) int command_call_end(struct command_call *call, int result,
                                                           const char *format, ...);

/* How long it has taken, in words. */
const char *command_call_elapsed(const struct command_call *call,
                                 char text[DISPLAY_DURATION_BYTES]);

/* The registry of this name; NULL, a name, or the only one there is. NULL: there is none, and it is said. */
struct world_registry *command_call_find_registry(struct command_call *call, const char *name);

#endif
