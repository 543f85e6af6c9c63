/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * call - the state of one command from input to output, as its handler sees it.
 *
 * main owns the single command_context, which gives commands access to the core. A command_call
 * belongs to its connection, either a session on the control socket or a request from another node
 * (remote). It is reused for successive commands.
 *
 * command.c finds the table row for the command and calls its handler. The handler calls the core
 * and writes its output to `out`. If the effect takes time, the handler returns
 * command_call_wait(). The connection's owner then calls the poll callback until that returns a
 * result or the deadline passes. The arguments and the output stay valid meanwhile. Nothing here
 * blocks.
 */
#ifndef SUPERVISORD_COMMANDS_CALL_H
#define SUPERVISORD_COMMANDS_CALL_H

#include "base/log.h"
#include "supervisord/commands/line.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/show.h"
#include "supervisord/core/core.h"

enum command_permission_level {
    COMMAND_LEVEL_NONE,
    COMMAND_LEVEL_USER,     /* May view the state. */
    COMMAND_LEVEL_OPERATOR, /* May change what is running. */
    COMMAND_LEVEL_ADMIN,    /* May change the configuration. */
};

#define COMMAND_USER_UNIX_GROUP     PROCESS_SOCKET_GROUP
#define COMMAND_OPERATOR_UNIX_GROUP "regha-operator"

struct command_context {
    struct core *core;
    /* Counter values at the last `clear counters`; NULL if there was none. */
    struct error_count_snapshot *error_baseline;
    struct log_limit denial_log_limit;
    int pending_forward_count; /* Number of commands pending on other nodes. */
};

#define COMMAND_PENDING  (-1) /* No result yet; poll until there is one. */
#define COMMAND_NO_REPLY (-2) /* Done, and no reply is to be sent. */

struct command_call;
struct forwarded_command;

/* Returns an enum world_result, COMMAND_PENDING or COMMAND_NO_REPLY. */
typedef int command_handler(struct command_call *call);

/* Which node executes the command. */
enum command_target_node {
    COMMAND_RUNS_LOCALLY,
    COMMAND_RUNS_ON_NAMED_NODE,  /* The node named in an argument, by default the local node. */
    COMMAND_RUNS_ON_ACTIVE_NODE, /* The Active node, which the handler determines. */
};

/*
 * One row of the command table, which is the source for the server, `help`, shell completion and
 * reghactl(1).
 */
struct command_definition {
    const char *name; /* For example "show info". */
    const char
        *argument_synopsis;    /* Synopsis of the arguments, for example "[NAME]"; may be empty. */
    size_t min_args, max_args; /* Allowed number of arguments. */
    enum command_permission_level required_level;
    /* The command changes something, so it cannot be abbreviated and is logged. */
    bool is_mutating;
    enum command_target_node runs_on;
    /* The handler. If NULL, the command shows the table `topic` and accepts -j. */
    command_handler *handler;
    enum show_topic show_topic;
    const char *help;
};

struct command_pending_state {
    /* Called repeatedly until it returns a result; NULL unless the command is pending. */
    command_handler *poll_handler;
    struct monotime deadline;
    char description[128]; /* What the command waits for; shown as progress and on timeout. */
};

#define COMMAND_LINE_TEXT_BYTES 128

struct command_call {
    struct command_context *context;
    uid_t uid; /* User who issued the command, on this or another node. */
    enum command_permission_level permission_level;
    bool is_from_other_node; /* The command came from another node. */
    bool is_interactive;     /* Keep the connection open and print a prompt after each line. */
    bool prints_exit_status; /* End each reply with "# rc=N". */
    bool should_quit;

    /* The running command. Its arguments point into the connection's line buffer. */
    const struct command_definition *definition;
    char line_text[COMMAND_LINE_TEXT_BYTES]; /* The whole command as one string, for the journal. */
    struct parsed_command command;
    size_t argument_count; /* Number of arguments after the command's name. */
    char **arguments;
    bool wants_json;
    struct monotime started_at, now;
    struct command_pending_state pending;

    /* State that some handlers keep while they are pending. */
    /* For bundle commands: serial number of the file read requested from regha-launcher. */
    uint32_t file_read_serial;
    /* For "drain" and "maint": the node's mode and flags to restore if the command fails. */
    enum operator_mode previous_node_mode;
    unsigned previous_mode_flags;
    struct forwarded_command
        *forwarded_command; /* The command forwarded to another node, if any. */

    /* The output, complete once the command has finished. */
    FILE *out;
    char *output_text;
    size_t output_bytes;
};

/*
 * Marks the command as pending and returns COMMAND_PENDING, for the handler to return. The final
 * result comes from `poll_result`, or is WORLD_RESULT_TIMEOUT after `timeout_ns`.
 */
__attribute__((format(printf, 4, 5))) int command_call_set_pending(struct command_call *call,
                                                                   command_handler *poll_handler,
                                                                   int64_t timeout_ns,
                                                                   const char *format, ...);

/* Writes a final line of output and returns `result`, for the handler to return. */
__attribute__((format(printf, 3, 4))) int command_call_finish(struct command_call *call, int result,
                                                              const char *format, ...);

/* Formats the time that the command has taken so far. */
const char *command_call_format_elapsed(const struct command_call *call,
                                        char text[DISPLAY_DURATION_TEXT_BYTES]);

/*
 * Returns the registry `name`, or the only registry if `name` is NULL. If there is no match, writes
 * an error message and returns NULL.
 */
struct world_registry *command_call_find_registry(struct command_call *call, const char *name);

#endif
