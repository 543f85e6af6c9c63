/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/space_watch - measures the disks of the stores, and collects the inputs of
 * policy/free_space.
 *
 * Each disk has a file probe, whose helper process shields reghad from a hung mount. These probes
 * have a set of their own, because they run up to 20 times a second and must cause no failover.
 */
#ifndef SUPERVISORD_CORE_INPUTS_SPACE_WATCH_H
#define SUPERVISORD_CORE_INPUTS_SPACE_WATCH_H

#include "supervisord/core/state/state.h"

/* Finds the disks and adjusts their probes. Call every second, and after the settings change. */
void space_watch_find_disks(struct core *core, struct monotime now);

/* Updates the levels and the decision of each registry. */
void space_watch_evaluate(struct core *core, struct monotime now);

/* Whether the registry must not start yet, because its disks are about to be measured. */
bool space_watch_is_pending(const struct world *world, const struct world_registry *registry,
                            struct monotime now);

/* Whether regha-launcher must kill a stopping or draining process of the registry at once. */
bool space_watch_must_end_drain(const struct world_registry *registry);

/* Whether the registry is a cache that must leave the remaining space to pushes. */
bool space_watch_must_stop_cache(const struct world_registry *registry);

#endif
