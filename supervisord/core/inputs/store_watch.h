/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * evidence/store_watch - runs the storage probes ahead of their normal interval when something
 * changes.
 *
 * The probes run:
 * - immediately when a probe that depends on the storage first fails or succeeds, another node
 *   reports a change, or a storage peer falls silent or comes back;
 * - every two seconds for a bucket that is DOWN;
 * - every second while their results contradict their health;
 * - every second while the storage works here but fails on another node, which needs a recent
 *   success from us as proof that it alone is cut off.
 */
#ifndef SUPERVISORD_CORE_INPUTS_STORE_WATCH_H
#define SUPERVISORD_CORE_INPUTS_STORE_WATCH_H

#include "supervisord/core/state/state.h"

/*
 * Lets the probes look up the registries' storage credentials. Call before the first settings are
 * applied.
 */
void store_watch_open(struct core *core);

/* Runs all shared probes now. */
void store_watch_probe_now(struct core *core, struct monotime now);

/*
 * Runs the bucket probe when a new registry process first answers, because its bundle's trial may
 * wait for that.
 */
void store_watch_handle_ready(struct core *core, const struct world_registry *registry,
                              struct monotime now);

/* Handles another node's status, and probes now if its probe results have changed. */
void store_watch_handle_peer_status(struct core *core, const struct peer_status *previous_status,
                                    const struct peer_status *status, struct monotime now);

/* Handles a finished attempt of a local probe. */
void store_watch_handle_result(struct core *core, const struct probe_state *state,
                               struct monotime now);

/*
 * Whether another node fails a probe that works here, and our last success is too old to serve it
 * as proof; see role_store_is_lost_here().
 */
bool store_watch_peer_needs_newer_success(const struct world *world,
                                          const struct probe_state *state, struct monotime now);

/* Call every second. */
void store_watch_tick(struct core *core, struct monotime now);

#endif
