/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * evidence/gather - collects the evidence for one virtual router for policy/role, and describes it
 * as text.
 *
 * It only reads the core. Because the nodes' clocks are unrelated, a success reported by another
 * node is dated from when the serial of that status was first received here.
 */
#ifndef SUPERVISORD_CORE_INPUTS_GATHER_H
#define SUPERVISORD_CORE_INPUTS_GATHER_H

#include "supervisord/core/state/state.h"

/* The evidence for one router, with the names of its parts. */
struct gathered_inputs {
    struct role_inputs inputs;
    struct world_registry *registries[ROLE_REGISTRIES_MAX]; /* Parallel to evidence.registries. */
    const char *requirement_names[ROLE_REQUIREMENTS_MAX];
    const char *storage_probe_names[ROLE_STORAGE_PROBES_MAX];
    /* Number of other nodes, and how many of them are reachable. */
    size_t node_count, reachable_count;
};

/* Collects the evidence for all routers in the group of `router`, which must be a leader. */
void gather_inputs(const struct core *core, const struct world_router *router, struct monotime now,
                   struct gathered_inputs *ret_gathered);

/* Returns the name of the probe or registry that caused the verdict; empty if there is none. */
const char *gather_cause_name(const struct gathered_inputs *gathered_inputs,
                              const struct role_verdict *verdict);

/*
 * Describes the evidence: probes that are not UP and for how long, registry states and reachable
 * nodes.
 */
void gather_describe(const struct gathered_inputs *gathered_inputs, struct monotime now, char *text,
                     size_t size_bytes);

#endif
