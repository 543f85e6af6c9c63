/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote - runs the commands that other nodes forward with command_remote.
 *
 * Each command arrives as a REQUESTS_COMMAND request and occupies a slot until it is answered. It
 * runs at operator level, because an operator of one node may operate the whole cluster. The log
 * records the sending node and the user ID. The command table defines which commands other nodes
 * may run.
 */
#ifndef SUPERVISORD_COMMANDS_REMOTE_EXECUTOR_H
#define SUPERVISORD_COMMANDS_REMOTE_EXECUTOR_H

#include "supervisord/commands/command.h"

struct remote_executor;

/* Registers the handler for REQUESTS_COMMAND. `context` must outlive the new object. */
int remote_executor_new(struct command_context *context, struct remote_executor **ret_executor,
                        struct err *err);
void remote_executor_free(struct remote_executor *executor); /* Accepts NULL. */

#endif
