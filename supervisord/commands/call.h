/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * call - the state of one control command from input to output, as its handler sees it.
 *
 * reghad has a single command_context, which gives commands access to the daemon's state. Each
 * client has a command_call, which is reused for successive commands. A client is a connection to
 * the control socket or a request from another node.
 *
 * command.c looks the command up in the command table and calls its handler. The handler does the
 * work and writes its output to `out`. If the effect takes time, the handler returns
 * command_call_set_pending() with a poll callback. That callback is then called until it returns a
 * result or the deadline passes. The arguments and the output stay valid meanwhile. Nothing here
 * blocks.
 */
#ifndef SUPERVISORD_COMMANDS_CALL_H
#define SUPERVISORD_COMMANDS_CALL_H

#include "base/cli/help.h"
#include "base/cli/line.h"
#include "base/log.h"
#include "base/macro.h"
#include "supervisord/commands/line.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/show.h"
#include "supervisord/core/core.h"

enum command_permission_level {
    COMMAND_PERMISSION_NONE,
    COMMAND_PERMISSION_USER, /* May run read-only commands such as `show`. */
    /* May also change the runtime state, for example drain a node or restart a registry. */
    COMMAND_PERMISSION_OPERATOR,
    COMMAND_PERMISSION_ADMIN, /* May also change the configuration. */
};

#define COMMAND_USER_UNIX_GROUP     PROCESS_SOCKET_GROUP
#define COMMAND_OPERATOR_UNIX_GROUP "regha-operator"

struct command_context {
    struct core *core;
    /* Counter values at the last `clear counters`; NULL if there was none. */
    struct error_count_snapshot *error_counts_at_last_clear;
    struct log_limit denied_command_log_limit;
    int forwarded_command_count; /* Number of commands pending on other nodes. */
};

/* Handler result: the command has not finished yet and must be polled. */
#define COMMAND_RESULT_PENDING (-1)
/* Handler result: the command has finished, and no reply is to be sent. */
#define COMMAND_RESULT_NO_REPLY (-2)

struct command_call;
struct forwarded_command;

/* Returns an enum world_command_result, COMMAND_RESULT_PENDING or COMMAND_RESULT_NO_REPLY. */
typedef int command_handler(struct command_call *call);

/* Which node executes the command. */
enum command_target_node {
    COMMAND_RUNS_LOCALLY,
    COMMAND_RUNS_ON_NAMED_NODE, /* The node named in an argument, by default the local node. */
    /*
     * The node on which the virtual router is Active. The handler finds that node and forwards the
     * command.
     */
    COMMAND_RUNS_ON_ACTIVE_NODE,
};

/* How reghad runs a command. Each has an entry of the same name in base/cli/table.c. */
struct command_definition {
    const char *name; /* For example "show info". */
    enum command_permission_level required_permission;
    enum command_target_node target_node;
    /* NULL for a `show` command, which prints `show_topic`. */
    command_handler *handler;
    enum show_topic show_topic;
    bool writes_json; /* Otherwise -j wraps the handler's text in a JSON object. */
};

struct command_pending_state {
    /* Called repeatedly until it returns a result; NULL unless the command is pending. */
    command_handler *poll_handler;
    struct monotime deadline;
    char description[192]; /* What the command waits for; shown as progress and on timeout. */
};

#define COMMAND_LINE_TEXT_BYTES 128

struct command_call {
    struct command_context *context;
    uid_t uid; /* User who issued the command, on this or another node. */
    enum command_permission_level permission_level;
    bool is_from_other_node; /* The command came from another node. */
    bool is_interactive;     /* Keep the connection open and print a prompt after each line. */
    /* End each reply with the line "# rc=N", where N is the command's exit status. */
    bool prints_exit_status;
    bool should_quit;

    /* The running command. Its arguments point into the connection's line buffer. */
    const struct command_definition *definition;
    char line_text[COMMAND_LINE_TEXT_BYTES]; /* The whole command as one string, for the journal. */
    struct parsed_command parsed_command;
    struct cli_line line;
    char implied_name[MAX(REGISTRY_NAME_BYTES, VRRP_PARAMS_NAME_BYTES)]; /* An omitted argument. */
    bool wants_json;
    struct monotime started_at, now;
    struct command_pending_state pending_state;

    /* State that some handlers keep while they are pending. */
    /*
     * For `bundle` commands: serial number of the request to regha-launcher to reread the
     * registry's configuration files.
     */
    uint32_t config_read_request_serial;
    uint64_t
        gc_run_serial; /* For "gc", "usage" and "verify": the job that the command waits for. */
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
 * Marks the command as pending and returns COMMAND_RESULT_PENDING, which the command's handler must
 * return. `poll_handler` is then called repeatedly until it returns the final result. After
 * `timeout_ns` the command fails with WORLD_COMMAND_TIMEOUT.
 */
__attribute__((format(printf, 4, 5))) int command_call_set_pending(struct command_call *call,
                                                                   command_handler *poll_handler,
                                                                   int64_t timeout_ns,
                                                                   const char *format, ...);

/*
 * Writes a final line of output and returns `result` unchanged, so that a handler can end with one
 * return statement.
 */
__attribute__((format(printf, 3, 4))) int command_call_finish(struct command_call *call, int result,
                                                              const char *format, ...);

/* Replaces the progress text of a pending command. Returns COMMAND_RESULT_PENDING. */
__attribute__((format(printf, 2, 3))) int command_call_set_progress(struct command_call *call,
                                                                    const char *format, ...);

/* Like command_call_set_progress(), with the phase of the router's handover as the text. */
int command_call_set_handover_progress(struct command_call *call,
                                       const struct world_router *router);

/* Formats the time that the command has taken so far. */
const char *command_call_format_elapsed(const struct command_call *call,
                                        char text[DISPLAY_DURATION_TEXT_BYTES]);

/*
 * Returns the registry `name`, or the only registry if `name` is NULL. If there is no match, writes
 * an error message and returns NULL.
 */
struct world_registry *command_call_find_registry(struct command_call *call, const char *name);

/* Writes the error and the command's synopsis, and returns WORLD_COMMAND_USAGE_ERROR. */
__attribute__((format(printf, 2, 3))) int command_call_report_usage(struct command_call *call,
                                                                    const char *format, ...);

/* Writes the error with the closest name, and returns WORLD_COMMAND_USAGE_ERROR. */
int command_call_report_unknown_node(struct command_call *call, const char *name);

/*
 * These insert the name of the only registry or virtual router as the argument `index`, so that the
 * command continues as if it had been typed. If there is no single one, they write an error message
 * and return false.
 */
bool command_call_imply_registry(struct command_call *call, size_t index);
bool command_call_imply_router(struct command_call *call, size_t index);

#endif
