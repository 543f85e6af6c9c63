/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote - runs the commands that other nodes ask for; command_remote is the other end.
 *
 * Each is a request of REQUESTS_VERB, which core hands over, and a visit until it is answered. It runs at
 * the level of an operator, for an operator of one node is an operator of the cluster; the journal has
 * the node and the user id. The table says which commands other nodes may have done here.
 */
#ifndef SUPERVISORD_REMOTE_H
#define SUPERVISORD_REMOTE_H

#include "supervisord/commands/command.h"

struct remote;

/* Takes requests of REQUESTS_VERB. `desk` outlives it. */
int remote_new(struct command_context *context, struct remote **ret_remote, struct err *err);
void remote_free(struct remote *remote); /* NULL is fine */

#endif
