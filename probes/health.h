/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health - debounces the results of a probe into its health: up, down, unknown or not applicable.
 *
 * Pure: no I/O, clock or global state. `rise` consecutive successes bring a probe from down to up,
 * and `fall` consecutive failures take it down. While the health is unknown, one success is enough.
 * An inconclusive (unknown) result neither extends nor breaks a streak.
 */
#ifndef PROBES_HEALTH_H
#define PROBES_HEALTH_H

#include "probes/verdict/verdict.h"

/* Resets the health to unknown, or to not applicable. Statistics counters are kept. */
void probe_health_reset(struct probe_state *state, bool is_applicable, struct monotime now);

/*
 * Records an attempt that ran from `started_at` to `ended_at`. Returns whether the health changed.
 */
bool probe_health_record_attempt(struct probe_state *state, const struct probe_verdict *verdict,
                                 struct monotime started_at, struct monotime ended_at);

/*
 * Returns true if the latest results contradict the probe's health, but there are not yet enough of
 * them in a row (`rise` successes or `fall` failures) to change it.
 */
bool probe_health_change_is_pending(const struct probe_state *state);

#endif
