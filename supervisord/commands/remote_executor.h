/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote_executor - runs the control commands that other nodes forward to this node.
 *
 * Each command arrives as a REQUEST_TYPE_COMMAND request and occupies a slot until it is answered.
 * It runs with operator permissions, because an operator of one node may operate the whole cluster.
 * The log records the sending node and the user ID. The command table defines which commands other
 * nodes may run.
 */
#ifndef SUPERVISORD_COMMANDS_REMOTE_EXECUTOR_H
#define SUPERVISORD_COMMANDS_REMOTE_EXECUTOR_H

#include "supervisord/commands/command.h"

struct remote_executor;

/*
 * Creates the executor and registers it as the handler for REQUEST_TYPE_COMMAND. `context` must
 * outlive the executor.
 */
int remote_executor_new(struct command_context *context, struct remote_executor **ret_executor,
                        struct err *err);
void remote_executor_free(struct remote_executor *executor); /* Accepts NULL. */

#endif
