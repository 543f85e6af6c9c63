/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command_remote - has a command done at another node: `drain n2`.
 *
 * The words go there in a sealed request (cluster/requests), and its answer is that of the command. At
 * the other end is remote. An errand belongs to the request: if the connection that wanted it has ended,
 * the answer is thrown away.
 */
#ifndef SUPERVISORD_COMMAND_REMOTE_H
#define SUPERVISORD_COMMAND_REMOTE_H

#include "supervisord/commands/call.h"

/* Longer than any command waits, draining included; the other node ends first. */
#define COMMAND_REMOTE_TIMEOUT_NS  (280 * NS_PER_S)
#define COMMAND_REMOTE_PENDING_MAX 16 /* at once */

/* Have the command done at `node`, an index; to be returned by a verb. */
int command_remote_forward(struct command_call *call, int node);

/* The connection ends before the answer is there. */
void command_remote_abandon(struct command_call *call);

/* The index of the node of this name; -1: none. */
int command_remote_find_node(const struct world *world, const char *name);

#endif
