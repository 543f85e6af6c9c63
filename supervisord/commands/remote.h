/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote - forwards a control command to another node, as in `drain n2`.
 *
 * The command line is sent in an encrypted request. The other node runs it (remote_executor.c), and
 * the reply becomes the command's output. If the client's connection closes first, the reply is
 * discarded.
 */
#ifndef SUPERVISORD_COMMANDS_REMOTE_H
#define SUPERVISORD_COMMANDS_REMOTE_H

#include "supervisord/commands/call.h"

/*
 * Timeout of a forwarded command. It exceeds the longest command, a drain, so that the other node
 * times out first.
 */
#define COMMAND_REMOTE_TIMEOUT_NS           (280 * NS_PER_S)
#define COMMAND_REMOTE_MAX_PENDING_COMMANDS 16 /* Maximum number of forwarded commands at a time. */

/*
 * Forwards the command to the node with index `node`. Returns COMMAND_RESULT_PENDING, or an error
 * result if the request could not be sent.
 */
int command_remote_forward(struct command_call *call, int node);

/*
 * Detaches the call from its forwarded command. Call this if the client disconnects before the
 * reply arrives.
 */
void command_remote_discard_reply(struct command_call *call);

#endif
