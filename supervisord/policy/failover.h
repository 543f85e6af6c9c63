/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failover - decides whether this node may be Active, with which VRRP priority, and whether it
 * should run the registries.
 *
 * Pure: no I/O, clock or global state. Each virtual router gets one decision (struct
 * failover_decision). It is based on the router's required probes and registries, the status of the
 * other nodes, and operator overrides. Overrides take precedence over health. A probe that is
 * UNKNOWN neither promotes nor demotes a node.
 *
 * An unhealthy node does not leave the VRRP election, because it may be the last node left. Instead
 * it advertises one of the low priorities reserved for unhealthy nodes (vrrp/params.h). As an
 * extension to VRRP, any healthy Backup takes over from such a node even if preemption is off. If
 * there is no healthy Backup, the node stays Active. A node leaves the election only in these
 * cases:
 * - It is a witness, or a local keepalived uses the VRID.
 * - It has just started or is isolated.
 * - It was removed, or its configuration is outdated and a newer node can serve.
 * - Clients cannot connect to it, and another node can serve.
 * - It is handing over, drained or in maintenance.
 *
 * A failure of the storage that all nodes use causes no failover; see storage_policy.h. A
 * registry that is merely slow is not restarted; see hang.h.
 *
 * The unit test has a case for each rule, and policy_property_test runs three nodes with random
 * inputs.
 */
#ifndef SUPERVISORD_POLICY_FAILOVER_H
#define SUPERVISORD_POLICY_FAILOVER_H

#include "supervisord/policy/failover_decision.h"

struct failover_decision failover_evaluate(const struct failover_inputs *inputs,
                                           struct failover_history *history, struct monotime now);

/*
 * Clears a registry's failures at an operator's request. The registry gets its start timeout before
 * it is evaluated again.
 */
void failover_clear_registry_failure(struct failover_history *history,
                                     struct registry_recovery_attempts *attempts,
                                     struct monotime now);

/* Drops all references to a registry that has been removed. */
void failover_remove_registry(struct failover_history *history,
                              const struct registry_recovery_attempts *attempts);

const char *failover_reason_text(enum failover_reason cause);

#endif
