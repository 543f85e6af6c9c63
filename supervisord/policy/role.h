/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role - from evidence to goals: may this node hold the address, shall it run the registry.
 *
 * Pure. One judgement for each virtual router, over the probes that it requires, the registries
 * that follow it, the news of other nodes and the operators' word, which goes before health. A
 * probe that is UNKNOWN never promotes and never demotes.
 *
 * regha-vrrp elects by priority, and reghad does not forbid what no other node could do: a node
 * that had better not be Active advertises a priority of the degraded band (vrrp/params.h). Every
 * healthy Backup takes over from it, even without preemption, and where there is none it stays
 * Active. Only these nodes are no candidates: a witness, one whose keepalived holds the VRID, one
 * that has just started, is isolated, hands over, or is drained or in maintenance.
 *
 * A failure of the store, which all nodes share, moves no address; see role_store.h.
 *
 * role_test has a row for each rule, and policy_property_test runs three nodes under random
 * evidence.
 */
#ifndef SUPERVISORD_ROLE_H
#define SUPERVISORD_ROLE_H

#include "supervisord/policy/role_verdict.h"

struct role_verdict role_evaluate(const struct role_evidence *evidence, struct role_memory *memory,
                                  struct monotime now);

/* People say that the service is mended: it has its time to start, and then counts anew. */
void role_clear_failure(struct role_memory *memory, struct role_recovery *registry,
                        struct monotime now);

/* The service is gone for good. */
void role_remove_registry(struct role_memory *memory, const struct role_recovery *registry);

const char *role_cause_text(enum role_cause cause);

#endif
