/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reconcile - evaluates each virtual router and its registries, and sends the desired state to the
 * other processes. Identifiers call a desired state a "desired state".
 *
 * It runs at the end of each event loop iteration in which something changed:
 * - the failover policy (policy/failover.h) decides whether this node may be Active;
 * - the run policy (policy/run_policy.h) decides which registries run;
 * - changes of the desired state are sent to regha-vrrp and regha-launcher.
 *
 * After a failover, for example, regha-vrrp reports Active, so the registry is started. Its
 * readiness probe runs every 20 ms until it succeeds. That success marks the end of the failover in
 * the journal and the histogram.
 *
 * Nothing is sent until regha-vrrp and regha-launcher have reported their current state, or the
 * time in the setting `startup_hold` has passed.
 */
#ifndef SUPERVISORD_CORE_RECONCILE_H
#define SUPERVISORD_CORE_RECONCILE_H

#include "supervisord/core/state/state.h"

/*
 * Evaluates all virtual routers and registries, and sends the changes of the desired state. A
 * process that has just connected gets its complete desired state. Clears `needs_reconcile` and
 * `needs_full_state_resend`.
 */
void reconcile_run(struct core *core, struct monotime now);

/*
 * Sends regha-vrrp and regha-launcher their complete desired state after a settings change. This
 * also deletes the routers and registries that are no longer configured.
 */
void reconcile_resend_desired_state(struct core *core);

#endif
