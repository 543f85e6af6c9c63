/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reconcile - evaluates each virtual router and its registries, and sends the resulting goals.
 *
 * At the end of a loop pass in which something changed, gather collects the evidence, policy/role
 * evaluates it, policy/run_policy decides which registries run, and reconcile_goals sends what
 * changed. After a failover, for example, regha-vrrp reports Active, so the registry gets the goal
 * to run. Its ready probe then runs at once and every 20 ms until it succeeds, which marks the end
 * of the failover in the journal and the histogram.
 *
 * No goal is sent until regha-vrrp and regha-launcher have reported what they found running, or
 * startup_hold has expired.
 */
#ifndef SUPERVISORD_CORE_RECONCILE_H
#define SUPERVISORD_CORE_RECONCILE_H

#include "supervisord/core/state/state.h"

/*
 * Evaluates everything and sends the changed goals, or all goals to a process that has just
 * connected. Clears `is_dirty` and `needs_all_goals`.
 */
void reconcile_run(struct core *core, struct monotime now);

/*
 * Sends complete goal sets after a settings change, which also withdraws the goals of removed
 * objects.
 */
void reconcile_goals_send_all(struct core *core);

#endif
