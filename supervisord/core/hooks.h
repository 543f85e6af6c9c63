/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hooks - tells the launcher the state of each virtual router and registry that has hooks.
 *
 * The launcher runs the hooks beside a failover, which never waits for them.
 */
#ifndef SUPERVISORD_CORE_HOOKS_H
#define SUPERVISORD_CORE_HOOKS_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/* Add the goals that changed, or all, to the set for the launcher. How many; -1: the channel is lost. */
int hooks_send(struct core *core, bool all);

/* The launcher reports on the hooks of a virtual router or registry. */
void hooks_handle_status(struct core *core, const struct registry_hook_status *status,
                         struct monotime now);

#endif
