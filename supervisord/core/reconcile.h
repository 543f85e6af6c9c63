/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * steer - judges each virtual router and its registries, and has the goals sent.
 *
 * At the end of a pass in which something was reported, gather collects the evidence, policy/role
 * judges it, policy/run_policy decides which registries run, and steer_goals sends what changed.
 * After a failover, for example, regha-vrrp reports Active, so the registry is told to run; its
 * ready probe is then asked at once and every 20 ms until it answers, which ends the failover for
 * the journal and the histogram.
 *
 * No goal is sent before regha-vrrp and regha-launcher have told what they found running, or
 * startup_hold is over.
 */
#ifndef SUPERVISORD_CORE_RECONCILE_H
#define SUPERVISORD_CORE_RECONCILE_H

#include "supervisord/core/state/state.h"

/*
 * Judge everything and send the goals that changed, or all of them to a process that has just
 * connected. Clears `is_dirty` and `is_new`.
 */
void reconcile_run(struct core *core, struct monotime now);

/* A settings change: objects that are gone must be taken back, too. */
void reconcile_goals_send_all(struct core *core);

#endif
