/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restart - backoff for restarting a crashed registry.
 *
 * Pure: no I/O, clock or global state. The first restart is immediate, because a registry needs
 * only about 40 ms to serve again. After that the delay doubles each time. If there are too many
 * restarts within the configured time window, the registry stays failed until an operator or a
 * changed desired state starts it.
 */
#ifndef REGISTRY_LAUNCHER_RESTART_H
#define REGISTRY_LAUNCHER_RESTART_H

#include <stddef.h>

#include "base/monotime.h"
#include "registry-launcher/params.h"

/*
 * Upper limit for the configured number of restarts per time window
 * (registry_restart_policy.max_restarts).
 */
#define REGISTRY_RESTART_LIMIT_MAX 32

/* Scheduled times of the recent restarts, oldest first. */
struct registry_restart_history {
    struct monotime restart_times[REGISTRY_RESTART_LIMIT_MAX];
    size_t count;
};

/*
 * Records a crash at `now` and returns the delay before the restart, which may be 0. Returns -1 if
 * the restart limit is reached.
 */
int64_t registry_restart_record_crash(struct registry_restart_history *history,
                                      const struct registry_restart_policy *policy,
                                      struct monotime now);

void registry_restart_reset_history(struct registry_restart_history *history);

#endif
