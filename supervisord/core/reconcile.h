/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reconcile - evaluates each virtual router and its registries, and sends the desired state (goals)
 * to the other processes.
 *
 * It runs at the end of each event loop iteration in which something changed:
 * - inputs/gather collects the policy inputs, and policy/role evaluates them;
 * - policy/run_policy decides which registries run;
 * - the goals that changed are sent to regha-vrrp and regha-launcher.
 *
 * After a failover, for example, regha-vrrp reports Active, so the registry is started. Its
 * readiness probe runs every 20 ms until it succeeds. That success marks the end of the failover in
 * the journal and the histogram.
 *
 * No goal is sent until regha-vrrp and regha-launcher have reported their current state, or
 * startup_hold has expired.
 */
#ifndef SUPERVISORD_CORE_RECONCILE_H
#define SUPERVISORD_CORE_RECONCILE_H

#include "supervisord/core/state/state.h"

/*
 * Evaluates all virtual routers and registries, and sends the changes of the desired state. A
 * process that has just connected gets its complete desired state. Clears `is_dirty` and
 * `needs_all_goals`.
 */
void reconcile_run(struct core *core, struct monotime now);

/*
 * Sends regha-vrrp and regha-launcher their complete desired state after a settings change. This
 * also deletes the routers and registries that are no longer configured.
 */
void reconcile_send_all_goals(struct core *core);

#endif
