/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_publish - what people do about the bundle of a registry.
 */
#ifndef SUPERVISORD_BUNDLE_PUBLISH_H
#define SUPERVISORD_BUNDLE_PUBLISH_H

#include <stdio.h>

#include "supervisord/world/world.h"

/*
 * Begin to publish this node's files, or again the bundle of a former generation (0: the files). How it
 * ends is in registry->bundle.attempt. -EALREADY: that bundle is current.
 */
int bundle_publish_begin(struct world_registry *registry, uint64_t generation, uid_t uid,
                         struct err *err);

/*
 * This node, which lost its state, votes again though not all others could be asked. It skips
 * generations that the missing nodes may know of. -EALREADY: it has its state.
 */
int bundle_publish_forget(struct world_registry *registry, uid_t uid, struct err *err);

/* Write how this node's files differ from the current bundle, without secrets (bundle_diff). */
int bundle_publish_diff(const struct world_registry *registry, FILE *out, struct err *err);

#endif
