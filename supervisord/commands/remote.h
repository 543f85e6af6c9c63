/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote - runs the commands that other nodes forward with command_remote.
 *
 * Each command arrives as a REQUESTS_COMMAND request and occupies a slot until it is answered. It
 * runs at operator level, because an operator of one node may operate the whole cluster. The log
 * records the sending node and the user ID. The command table defines which commands other nodes
 * may run.
 */
#ifndef SUPERVISORD_REMOTE_H
#define SUPERVISORD_REMOTE_H

#include "supervisord/commands/command.h"

struct remote;

/* Registers the handler for REQUESTS_COMMAND. `context` must outlive the new object. */
int remote_new(struct command_context *context, struct remote **ret_remote, struct err *err);
void remote_free(struct remote *remote); /* Accepts NULL. */

#endif
