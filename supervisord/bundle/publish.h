/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * publish - operator commands on the bundle of a registry.
 */
#ifndef SUPERVISORD_BUNDLE_PUBLISH_H
#define SUPERVISORD_BUNDLE_PUBLISH_H

#include <stdio.h>

#include "supervisord/world/world.h"

/*
 * Starts publishing the bundle of an earlier `generation`, or this node's files if it is 0. The
 * outcome appears in registry->bundle.attempt. Returns -EALREADY if that bundle is already current.
 */
int bundle_publish_begin(struct world_registry *registry, uint64_t generation, uid_t uid,
                         struct err *err);

/*
 * Lets a node that lost its state vote again although not all other nodes are reachable. It skips
 * the generations that the missing nodes may have seen. Returns -EALREADY if the node still has its
 * state.
 */
int bundle_publish_forget(struct world_registry *registry, uid_t uid, struct err *err);

/*
 * Writes how this node's files differ from the current bundle, without secrets (see bundle/diff.h).
 */
int bundle_publish_diff(const struct world_registry *registry, FILE *out, struct err *err);

#endif
