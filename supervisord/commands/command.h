/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command - finds the command that words mean, and runs it.
 *
 * session and remote, which read the words, each keep a command_call for it (command_call.h says what is
 * in it). They call command_run() once for a command. If that returns COMMAND_WAITS they call
 * command_poll() until it returns something else; then the answer is in call->text. Each result is
 * counted for the metrics. A command that changes something stands in the journal, with its user id.
 */
#ifndef SUPERVISORD_COMMAND_H
#define SUPERVISORD_COMMAND_H

#include "supervisord/commands/call.h"

/*
 * Run one command; its words stay until it is over. Returns enum world_result, COMMAND_WAITS or
 * COMMAND_MUTE.
 */
int command_run(struct command_call *call, const struct line_command *command, struct monotime now);

/* The same results, of a command that waits. */
int command_poll(struct command_call *call, struct monotime now);

/* The connection ends, maybe in the middle of a command. */
void command_drop(struct command_call *call);

/* For a line that is no command at all. */
void command_count_error(struct command_context *context);

/* The metrics count by verb: tell `world` how they are called. */
void command_register_names(struct world *world);

#endif
