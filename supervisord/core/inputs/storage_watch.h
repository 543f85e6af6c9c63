/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/storage_watch - runs the storage probes ahead of their normal interval when something
 * changes.
 *
 * The probes run:
 * - immediately when a probe that depends on the storage first fails or succeeds;
 * - immediately when another node reports a change, or a storage node stops or resumes responding;
 * - every two seconds for an S3 bucket that is DOWN;
 * - every second while a probe is still UP but has begun to fail, or the reverse;
 * - every second while the storage works here but fails on another node. That node needs a recent
 *   success from this node to conclude that its failure is local.
 */
#ifndef SUPERVISORD_CORE_INPUTS_STORAGE_WATCH_H
#define SUPERVISORD_CORE_INPUTS_STORAGE_WATCH_H

#include "supervisord/core/state/state.h"

/*
 * Lets the probes look up the registries' storage credentials. Call before the first settings are
 * applied.
 */
void storage_watch_init(struct core *core);

/*
 * Immediately runs all probes whose results the nodes compare with each other (setting `scope` is
 * "shared").
 */
void storage_watch_run_probes_now(struct core *core, struct monotime now);

/*
 * Runs the S3 bucket probe when a new registry process first becomes ready. The result may be
 * needed to accept or roll back a new registry configuration.
 */
void storage_watch_handle_registry_ready(struct core *core, const struct world_registry *registry,
                                         struct monotime now);

/*
 * Runs the storage probes immediately if the probe results in another node's status have changed.
 */
void storage_watch_handle_peer_status(struct core *core, const struct peer_status *previous_status,
                                      const struct peer_status *status, struct monotime now);

/* Handles a finished attempt of a local probe. */
void storage_watch_handle_probe_result(struct core *core, const struct probe_state *state,
                                       struct monotime now);

/*
 * Whether a probe that is UP on this node should run again because it fails on a peer node. The
 * peer needs a success from this node that is newer than its own failure, to conclude that the
 * fault is local to the peer; see storage_policy_fails_only_locally().
 */
bool storage_watch_should_reprobe_for_peer(const struct world *world,
                                           const struct probe_state *state, struct monotime now);

/* Reruns the probes that must not wait for their normal interval. Call every second. */
void storage_watch_rerun_due_probes(struct core *core, struct monotime now);

/* Each write probe costs about 1.5 MB of writes on every disk of a durable Garage. */
#define STORAGE_WATCH_IDLE_REST_NS (15 * NS_PER_MINUTE)
/* Between small pushes to a created Garage. Each new token also starts an attempt. */
#define STORAGE_WATCH_LIGHT_REST_NS (3 * NS_PER_MINUTE)

/*
 * Returns how long the write probe may rest between two attempts, or 0. It rests only if the storage
 * shows no fault, and all registries have roles, which reveal the pushes. Call at each evaluation.
 */
int64_t storage_watch_evaluate_rest_ns(struct core *core, struct monotime now);

/* Sets `pending_store_work` from the file of the managed store. Call after each settings change. */
void storage_watch_read_pending_work(struct world *world);

/* Whether a token that this node has issued may still permit pushes. */
bool storage_watch_has_push_tokens(const struct core *core, struct monotime now);

#endif
