/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/probe_image - detects a registry whose storage differs from that of the other nodes, for
 * example because a mount is missing.
 *
 * A 404 for the probe's image is normally a success, because the image need not exist. If a peer
 * keeps reading the image meanwhile, this node gets clients only if no other node can serve them.
 */
#ifndef SUPERVISORD_CORE_INPUTS_PROBE_IMAGE_H
#define SUPERVISORD_CORE_INPUTS_PROBE_IMAGE_H

#include "supervisord/core/state/state.h"

/* Whether the last attempt of the registry's readiness probe found its image. */
bool probe_image_is_found(const struct world *world, const struct world_registry *registry);

/* Whether the last attempt did not find the image, and no reachable peer has it. */
bool probe_image_is_missing_everywhere(const struct world *world,
                                       const struct world_registry *registry, struct monotime now);

/* Updates `image_comparison` of all registries after an attempt of a local probe. */
void probe_image_handle_probe_result(struct core *core, struct monotime now);

/* Makes each harbor probe fail whose image a peer has read since it went missing on this node. */
void probe_image_update_expectations(const struct world *world, struct monotime now);

#endif
