/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role - decides from the evidence whether this node may be Active and should run the registries.
 *
 * Pure. Each virtual router gets one verdict, based on the probes it requires, the registries that
 * follow it, the status of the other nodes, and operator overrides, which take precedence over
 * health. A probe that is UNKNOWN neither promotes nor demotes a node.
 *
 * regha-vrrp elects by priority, and reghad does not withdraw a node that may be the last one left.
 * Instead, an unhealthy node advertises a priority from the degraded band (vrrp/params.h). Any
 * healthy Backup takes over from it, even without preemption; if there is none, the node stays
 * Active. A node is no candidate at all only if it is a witness, a local keepalived uses the VRID,
 * or it has just started, is isolated, is handing over, or is drained or in maintenance.
 *
 * A failure of the storage, which all nodes share, causes no failover; see role_store.h.
 *
 * role_test has a case for each rule, and policy_property_test runs three nodes with random
 * evidence.
 */
#ifndef SUPERVISORD_ROLE_H
#define SUPERVISORD_ROLE_H

#include "supervisord/policy/role_verdict.h"

struct role_verdict role_evaluate(const struct role_inputs *inputs, struct role_memory *memory,
                                  struct monotime now);

/*
 * Clears a registry's failures at an operator's request. The registry gets its start timeout before
 * it is evaluated again.
 */
void role_clear_failure(struct role_memory *memory, struct role_recovery *registry,
                        struct monotime now);

/* Drops all references to a registry that has been removed. */
void role_remove_registry(struct role_memory *memory, const struct role_recovery *registry);

const char *role_cause_text(enum role_cause cause);

#endif
