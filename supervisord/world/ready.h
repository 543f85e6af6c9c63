/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_ready - whether a registry of this node serves, as its ready probe says, and who is asked.
 *
 * Without one, or while people have it disabled, running is all that is known.
 */
#ifndef SUPERVISORD_WORLD_READY_H
#define SUPERVISORD_WORLD_READY_H

#include "supervisord/world/world.h"

/* It was started, and is not told to end. */
bool world_ready_is_alive(const struct world_registry *registry);

/*
 * Whether a probe is to be asked: a registry's own only where it runs, that of
 * its clients only where its address is not, and none that is disabled. */
bool world_ready_should_run_probe(const struct world *world, const char *probe);

/*
 * Whether a probe that would write as a registry does may: where that registry is to run. Writes are
 * for its sake, and cost more than reads.
 */
bool world_ready_may_write(const struct world *world, const struct probe_params *params);

/* As probe_health_name(), or "disabled". */
const char *world_ready_health(const struct world *world, const struct probe_state *probe);

/* The probe that says so; NULL: none does. */
const struct probe_state *world_ready_probe(const struct world *world,
                                            const struct world_registry *registry);

/*
 * The probe that reads the registry's bucket with the keys that it runs with, where the ready probe
 * is not known to read from there; else NULL.
 */
const struct probe_state *world_ready_bucket_probe(const struct world *world,
                                                   const struct world_registry *registry);

/* It has answered its ready probe since it was started. */
bool world_ready_serves(const struct world *world, const struct world_registry *registry);

/*
 * Whether one that is to run here does not, and nobody can start it: regha-launcher has been away for
 * longer than a restart takes.
 */
bool world_ready_is_lost(const struct world *world, const struct world_registry *registry,
                         struct monotime now);

#endif
