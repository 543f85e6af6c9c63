/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hooks - sends the launcher the state of each virtual router and registry that has hooks.
 *
 * The launcher runs the hooks asynchronously; a failover never waits for them.
 */
#ifndef SUPERVISORD_CORE_HOOKS_H
#define SUPERVISORD_CORE_HOOKS_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/*
 * Adds the changed hook goals, or `all` of them, to the launcher's goal set. Returns their number,
 * or -1 if the channel is lost.
 */
int hooks_send(struct core *core, bool send_all);

/* Handles the launcher's report on the hooks of a virtual router or registry. */
void hooks_handle_status(struct core *core, const struct registry_hook_status *status,
                         struct monotime now);

#endif
