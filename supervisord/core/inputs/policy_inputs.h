/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/policy_inputs - collects the inputs of the failover policy (policy/failover.h) for one
 * virtual router, and describes them as text.
 *
 * It does not modify struct core. The nodes' clocks are unrelated, so another node reports how long
 * ago a probe succeeded. That age is counted from the time when the node's status first arrived
 * here.
 */
#ifndef SUPERVISORD_CORE_INPUTS_POLICY_INPUTS_H
#define SUPERVISORD_CORE_INPUTS_POLICY_INPUTS_H

#include "supervisord/core/state/state.h"

/*
 * The failover policy's inputs for one virtual router, with the registries and probe names that
 * they refer to.
 */
struct collected_failover_inputs {
    struct failover_inputs inputs;
    struct world_registry
        *registries[FAILOVER_REGISTRIES_MAX]; /* Same order as inputs.registries. */
    const char *required_probe_names[FAILOVER_REQUIRED_PROBES_MAX];
    const char *storage_probe_names[FAILOVER_STORAGE_PROBES_MAX];
    /* Number of other nodes, and how many of them are reachable. */
    size_t other_node_count, reachable_node_count;
};

/*
 * Collects the failover policy's inputs for a sync group: virtual routers that fail over together.
 * `router` must be the router that represents the group (`group_leader`).
 */
void policy_inputs_gather(const struct core *core, const struct world_router *router,
                          struct monotime now, struct collected_failover_inputs *ret_inputs);

/*
 * Returns the name of the probe or registry that caused the failover policy's decision; empty if
 * there is none.
 */
const char *policy_inputs_get_decision_cause_name(
    const struct collected_failover_inputs *collected_failover_inputs,
    const struct failover_decision *verdict);

/*
 * Describes the policy inputs for the log: probes that are not UP and for how long, registry states
 * and reachable nodes.
 */
void policy_inputs_describe(const struct collected_failover_inputs *collected_failover_inputs,
                            struct monotime now, char *text, size_t size_bytes);

#endif
