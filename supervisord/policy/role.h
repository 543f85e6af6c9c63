/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role - decides whether this node may be Active, with which VRRP priority, and whether it should
 * run the registries.
 *
 * Pure: no I/O, clock or global state. Each virtual router gets one decision (struct role_verdict).
 * It is based on the router's required probes and registries, the status of the other nodes, and
 * operator overrides. Overrides take precedence over health. A probe that is UNKNOWN neither
 * promotes nor demotes a node.
 *
 * An unhealthy node does not leave the VRRP election, because it may be the last node left. Instead
 * it advertises one of the low priorities reserved for unhealthy nodes (vrrp/params.h). As an
 * extension to VRRP, any healthy Backup takes over from such a node even if preemption is off. If
 * there is no healthy Backup, the node stays Active. A node leaves the election only in these
 * cases:
 * - It is a witness, or a local keepalived uses the VRID.
 * - It has just started or is isolated.
 * - It is handing over, drained or in maintenance.
 *
 * A failure of the storage that all nodes use causes no failover; see role_storage.h.
 *
 * role_test has a case for each rule, and policy_property_test runs three nodes with random inputs.
 */
#ifndef SUPERVISORD_ROLE_H
#define SUPERVISORD_ROLE_H

#include "supervisord/policy/role_verdict.h"

struct role_verdict role_evaluate(const struct role_inputs *inputs, struct role_history *memory,
                                  struct monotime now);

/*
 * Clears a registry's failures at an operator's request. The registry gets its start timeout before
 * it is evaluated again.
 */
void role_clear_registry_failure(struct role_history *memory,
                                 struct role_recovery_attempts *registry, struct monotime now);

/* Drops all references to a registry that has been removed. */
void role_remove_registry(struct role_history *memory,
                          const struct role_recovery_attempts *registry);

const char *role_cause_text(enum role_cause cause);

#endif
