/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gather - collects what is known of one virtual router for policy/role, and describes it in words.
 *
 * Reads the core and changes nothing. Clocks of two nodes have nothing to do with each other, so a
 * success that another node reports is dated by when the serial of its news was first heard here.
 */
#ifndef SUPERVISORD_CORE_EVIDENCE_GATHER_H
#define SUPERVISORD_CORE_EVIDENCE_GATHER_H

#include "supervisord/core/state/state.h"

/* The evidence of one router, and what each part of it is called. */
struct gather {
    struct role_evidence evidence;
    struct world_registry *registries[ROLE_REGISTRIES]; /* of each service */
    const char *requirements[ROLE_REQUIREMENTS];
    const char *stores[ROLE_STORES];
    size_t node_count, reachable_count; /* others, and those that are heard */
};

/* `router` is one that leads; the evidence is that of all that move with it. */
void gather_evidence(const struct core *core, const struct world_router *router,
                     struct monotime now, struct gather *ret_gather);

/* The object that decided, in words; "" if none did. */
const char *gather_cause_name(const struct gather *gather, const struct role_verdict *verdict);

/*
 * Describe the evidence: probes that are not UP and for how long, registries, nodes that are heard.
 */
void gather_describe(const struct gather *gather, struct monotime now, char *text,
                     size_t size_bytes);

#endif
