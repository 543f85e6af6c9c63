/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command - looks up a parsed control command in the command table, and runs it.
 *
 * Commands come from the control socket (session.c) or from other nodes (remote_executor.c). The
 * caller keeps a command_call (see call.h) and calls command_run() once per command. While the
 * result is COMMAND_RESULT_PENDING, it calls command_poll(). The output is then in
 * call->output_text. Every result is counted for the metrics, and commands that change state are
 * logged with the user ID.
 */
#ifndef SUPERVISORD_COMMAND_H
#define SUPERVISORD_COMMAND_H

#include "supervisord/commands/call.h"

/*
 * Runs one command; `command` must stay valid until it finishes. Returns an enum
 * world_command_result, COMMAND_RESULT_PENDING or COMMAND_RESULT_NO_REPLY.
 */
int command_run(struct command_call *call, const struct parsed_command *command,
                struct monotime now);

/* Continues a pending command. Returns the same values as command_run(). */
int command_poll(struct command_call *call, struct monotime now);

/* Cleans up when the connection closes, possibly in the middle of a command. */
void command_cleanup(struct command_call *call);

/* Counts a line that is not a valid command. */
void command_count_invalid_input(struct command_context *context);

/* Stores the command names in `world`, for the per-command metrics. */
void command_register_names_for_metrics(struct world *world);

#endif
