/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_store - what follows from a failure of the object store, which all nodes share.
 *
 * Pure. A part of role. The failure never moves an address by itself: registries turn read-only or
 * stop, where the policy says so. Only a node that alone cannot reach the store yields, once, when
 * the success of another node proves that.
 */
#ifndef SUPERVISORD_ROLE_STORE_H
#define SUPERVISORD_ROLE_STORE_H

#include "supervisord/policy/role_verdict.h"

/*
 * News of another node are dated by when they are first heard, and may have been on their way so
 * long.
 */
#define ROLE_STATUS_DELAY_NS (2 * NS_PER_S)

/* Whether an attempt elsewhere, dated so, began after ours had begun to fail. */
bool role_store_contradicts(struct monotime success_started, struct monotime failure_started);

/* A server that is being restarted may refuse connections from here so long, and answer others. */
#define ROLE_REFUSED_NS (5 * NS_PER_S)

/*
 * Whether a failing requirement is a fault of this node, and not of the store that all share.
 * `unsettled`: a storage peer is silent or being cut, or was a moment ago.
 */
bool role_store_is_local_fault(const struct role_requirement *requirement, bool unsettled);

/* A probe that failed because the store was unsettled succeeds again within this. */
#define ROLE_SETTLED_NS (10 * NS_PER_S)

/* Keeps in mind when the store is unsettled; whether it counts as that now. */
bool role_store_is_unsettled(const struct role_evidence *evidence, struct role_memory *memory,
                             struct monotime now, struct monotime *ret_next_check);

/* The storage read behind a requirement, as it stands. */
struct role_store_backend {
    enum probe_health health;
    struct monotime changed;         /* of health */
    struct monotime success_started; /* of its last success; 0: none */
    struct monotime failed; /* when an attempt last failed, though it stayed UP; 0: never */
};

/*
 * Whether the store may be to blame for a failure that began at `failure_started`. It is not if it
 * was read since then, and has been UP without a failure for `recover_ns`: in that time a probe
 * that only failed with the store would have succeeded again.
 */
bool role_store_in_doubt(const struct role_store_backend *backend, struct monotime failure_started,
                         int64_t recover_ns, struct monotime now);

/*
 * Since when it is as it is: DOWN began with the first failure. After a first success that is
 * forgotten, and it is DOWN still: then since it was found to be.
 */
struct monotime role_store_state_since(const struct role_shared_probe *shared);

/*
 * Whether a probe of the shared store fails on this node only: it is still DOWN one interval and
 * timeout after a success of another node was first heard, for a store that failed on all nodes
 * does not come back on all of them at once. Where connections are refused ROLE_REFUSED_NS is
 * enough, for no attempt has to time out. While the store is `unsettled` attempts may hang on any
 * node: one that hung says nothing, and one that began after that time must have failed, too.
 */
bool role_store_is_lost_here(const struct role_shared_probe *shared, bool unsettled,
                             struct monotime now, struct monotime *ret_next_check);

/* The store or the requirement (counted after the stores) that is lost here; -1: none. */
int role_store_find_lost(const struct role_evidence *evidence, struct monotime now,
                         struct monotime *ret_next_check);

/*
 * Read-only, stopped, or neither; kept in `memory`. `ret_again` becomes earlier if a wait ends
 * before it.
 */
void role_store_evaluate(const struct role_evidence *evidence, struct role_memory *memory,
                         struct monotime now, struct monotime *ret_next_check);

#endif
