/* SPDX-License-Identifier: GPL-2.0-or-later */
/* join - offers to install and join the invited nodes with the script join-nodes. */
#ifndef SUPERVISORD_SETUP_SYSTEM_SSH_JOIN_H
#define SUPERVISORD_SETUP_SYSTEM_SSH_JOIN_H

#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/setup/model/options.h"

#define SETUP_SSH_JOIN_DONE 1

/*
 * For the end of a command, because the script prints the next step. Returns 0 if there is nothing
 * to offer or the operator declines, and fails if a node has not joined.
 */
int setup_ssh_join_offer(const struct setup_options *options, struct admin_invite *invite,
                         struct err *err);

/* Like setup_ssh_join_offer(), but for a command that continues. Returns 0 on success. */
int setup_ssh_join_run(const struct setup_options *options, struct admin_invite *invite,
                       struct err *err);

/* Otherwise the next function offers nothing. */
bool setup_ssh_join_can_prepare_nodes(const struct setup_options *options,
                                      const struct settings *settings);

/* Offers to run `reghactl setup --prepare` on the other nodes. Returns true if all have succeeded. */
bool setup_ssh_join_prepare_nodes(const struct setup_options *options,
                                  const struct settings *settings, bool opens_firewall);

#endif
