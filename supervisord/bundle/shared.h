/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shared - replicates the generations of the shared configuration for regha-admin.
 *
 * A generation is a bundle in one more agreement. Its configuration item is encrypted and signed by
 * root; reghad only stores and forwards it. Its first argument is "trial" or "final", and its file
 * "/NAME" is the bundle that registry NAME is to run with.
 *
 * A change must never replace one that it has not seen. Each offer therefore names the version that
 * it is based on, and a node with another current version refuses it. A version is *stable* once a
 * majority has saved it as current with no newer vote: every later version then descends from it.
 * Root acts only on stable versions, so an undecided vote need not be completed.
 */
#ifndef SUPERVISORD_BUNDLE_SHARED_H
#define SUPERVISORD_BUNDLE_SHARED_H

#include <stdio.h>

#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/message.h"

/* Root puts the generation to offer here. */
#define BUNDLE_SHARED_OFFER_PATH PROCESS_RUNTIME_DIR "/offer"

#define BUNDLE_SHARED_TRIAL "trial"
#define BUNDLE_SHARED_FINAL "final"

/* Creates or frees the agreement, depending on whether this node has opted in. */
void bundle_shared_apply_settings(struct bundle_replication *replication);
void bundle_shared_free(struct bundle_replication *replication);

/* Call after the agreement was evaluated. Starts the root writer and repairs the registries. */
void bundle_shared_evaluate(struct bundle_replication *replication, struct monotime now);

/* Records the generation that a peer has reported, even if its node list differs. */
void bundle_shared_note_peer(struct bundle_replication *replication, size_t node,
                             const struct bundle_state_message *state);

/* Whether the cluster has a generation, so that registries get their bundles only from there. */
bool bundle_shared_is_in_force(const struct bundle_replication *replication);

/* Whether the sender of `state` has opted in. */
bool bundle_shared_is_reported(const struct bundle_state_message *state);

/* Whether the current version is stable. It is if there is none and a majority is reachable. */
bool bundle_shared_is_stable(const struct bundle_replication *replication);

/* Whether a generation is not yet stable, final and installed on all reachable nodes. */
bool bundle_shared_is_changing(const struct bundle_replication *replication);

/* Whether this node may vote for the bundle `digest` of a registry. */
bool bundle_shared_allows_vote(const struct agreement *agreement, const char *digest);

/* Proposes BUNDLE_SHARED_OFFER_PATH if `base_digest` is stable ("-" for no generation). */
int bundle_shared_offer(struct bundle_replication *replication, const char *base_digest, uid_t uid,
                        struct err *err);

/* Records that root has installed the generation `digest` on this node. */
void bundle_shared_set_installed(struct bundle_replication *replication, const char *digest);

/* Records that root has failed to install it. */
void bundle_shared_set_failed(struct bundle_replication *replication, const char *digest,
                              struct bundle_install failure);

/* Returns the failure of root with the saved current generation, or BUNDLE_INSTALL_PENDING. */
struct bundle_install bundle_shared_get_own_failure(const struct bundle_replication *replication);

/* Returns what a reachable node, or this one, has done with this node's current generation. */
struct bundle_install bundle_shared_get_install(const struct bundle_replication *replication,
                                                size_t node);

/*
 * Returns the time since which a majority has answered new polls, and polls more often for a while.
 * Only such answers prove that the other nodes have made no change before that time.
 */
struct monotime bundle_shared_confirm_majority(struct bundle_replication *replication,
                                               struct monotime now);

/* Publishes the bundles of the stable generation, unless they are current or have just failed. */
void bundle_shared_publish(struct bundle_replication *replication, uid_t uid);

/* Like bundle_publish_write_outcome(), for the bundles of the generation and for all nodes. */
void bundle_shared_write_outcome(const struct bundle_replication *replication, FILE *out);

/* Whether each registry is ready on some reachable node. */
bool bundle_shared_is_serving(const struct bundle_replication *replication);

#endif
