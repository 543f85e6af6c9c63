/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hooks - sends regha-launcher the state of each virtual router and registry that has hook programs
 * (on_transition).
 *
 * The launcher runs the hooks asynchronously; a failover never waits for them.
 */
#ifndef SUPERVISORD_CORE_HOOKS_H
#define SUPERVISORD_CORE_HOOKS_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/*
 * Sends regha-launcher the state of each virtual router and registry that has hooks. Unchanged
 * states are sent only if `resend_unchanged` is set. Returns the number of messages sent, or -1 if
 * the channel is lost.
 */
int hooks_send_states_to_launcher(struct core *core, bool resend_unchanged);

/* Handles the launcher's report on the hooks of a virtual router or registry. */
void hooks_handle_launcher_status(struct core *core, const struct registry_hook_status *status,
                                  struct monotime now);

#endif
