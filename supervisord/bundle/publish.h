/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * publish - implements the operator commands that publish, roll back and compare a registry's
 * configuration bundle.
 */
#ifndef SUPERVISORD_BUNDLE_PUBLISH_H
#define SUPERVISORD_BUNDLE_PUBLISH_H

#include <stdio.h>

#include "supervisord/bundle/agreement.h"

/*
 * Starts publishing this node's files. The outcome appears in registry->bundle.publish_attempt.
 * Returns -EALREADY if the bundle is already current.
 */
int bundle_publish_begin(struct world_registry *registry, enum bundle_publish_cause cause,
                         uid_t uid, struct err *err);

/* Like bundle_publish_begin(), for any bundle. */
int bundle_publish_buffer(struct agreement *agreement, struct bundle_buffer *bundle_data,
                          enum bundle_publish_cause cause, uid_t uid, struct err *err);

/* Checks that this node can make a proposal and that a majority can vote on it. */
int bundle_publish_check_ready(const struct agreement *agreement, struct err *err);

/* Whether publishing would be refused for a reason that messages from other nodes can remove. */
bool bundle_publish_is_waiting_for_nodes(const struct world *world);

/*
 * Implements the command "bundle forget". A node that has lost its saved votes normally votes again
 * only after it has reached all other nodes. This command lets it resume with just a majority, by
 * skipping the generation numbers that the unreachable nodes may have used. Returns -EALREADY if no
 * votes were lost.
 */
int bundle_publish_resume_after_lost_votes(struct world_registry *registry, uid_t uid,
                                           struct err *err);

/*
 * Writes how this node's files differ from the current bundle, without secrets (see bundle/diff.h).
 */
int bundle_publish_write_diff(const struct world_registry *registry, FILE *out, struct err *err);

/* Writes whether the registries serve with the bundles of this node's files (outcome.h). */
void bundle_publish_write_outcome(const struct world *world, FILE *out);

/* Writes that line for one bundle. Returns false and writes nothing if the registry serves with it. */
bool bundle_publish_write_trial_outcome(const struct agreement *agreement, const char *digest,
                                        FILE *out);

/* Writes a "pending" line and returns true if a reachable node still runs another bundle. */
bool bundle_publish_write_outdated_node(const struct agreement *agreement, FILE *out);

/* Writes a "failed" line and returns true if a change has broken the registry on some node. */
bool bundle_publish_write_broken_node(const struct agreement *agreement, FILE *out);

#endif
