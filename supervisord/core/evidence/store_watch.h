/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_watch - when the probes of the store are asked out of their turn.
 *
 * Their interval is for quiet times. They are asked at once when a probe that depends on the store
 * fails or succeeds first, when another node reports a change, and when a storage peer falls silent or
 * comes back. A bucket that is DOWN is asked each two seconds. Each second they are asked while results contradict the health, and while another node
 * fails with a store that works here: it needs a recent success of this node as proof that it alone
 * is cut off.
 */
#ifndef SUPERVISORD_CORE_EVIDENCE_STORE_WATCH_H
#define SUPERVISORD_CORE_EVIDENCE_STORE_WATCH_H

#include "supervisord/core/state/state.h"

/* Before the first settings: probes find the keys of the registries' stores. */
void store_watch_open(struct core *core);

/* Ask all shared probes now. */
void store_watch_probe_now(struct core *core, struct monotime now);

/* A new process of the registry answers: the trial of its bundle may wait for its bucket. */
void store_watch_handle_ready(struct core *core, const struct world_registry *registry,
                              struct monotime now);

/* Another node told how these are there. */
void store_watch_handle_peer_status(struct core *core, const struct peer_status *before,
                                    const struct peer_status *status, struct monotime now);

/* A probe of ours has ended an attempt. */
void store_watch_handle_result(struct core *core, const struct probe_state *state,
                               struct monotime now);

/*
 * Whether another node fails with what works here, and no success of ours since then is recent enough
 * to prove that to it: see role_store_is_lost_here().
 */
bool store_watch_peer_needs_proof(const struct world *world, const struct probe_state *state,
                                  struct monotime now);

/* Each second. */
void store_watch_tick(struct core *core, struct monotime now);

#endif
