/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * publish - implements the operator commands that publish, roll back and compare a registry's
 * configuration bundle.
 */
#ifndef SUPERVISORD_BUNDLE_PUBLISH_H
#define SUPERVISORD_BUNDLE_PUBLISH_H

#include <stdio.h>

#include "supervisord/world/world.h"

/*
 * Starts publishing the bundle of an earlier `generation`, or this node's local files if
 * `generation` is 0. The outcome appears in registry->bundle.publish_attempt. Returns -EALREADY if
 * the bundle is already current.
 */
int bundle_publish_begin(struct world_registry *registry, uint64_t generation, uid_t uid,
                         struct err *err);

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

/*
 * Writes whether the registries serve with the bundles of this node's files, as one line: "serving",
 * "pending: REASON" or "failed: REASON".
 */
void bundle_publish_write_outcome(const struct world *world, FILE *out);

#endif
