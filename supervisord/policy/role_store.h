/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_store - the reaction to a failure of the object storage, which all nodes share.
 *
 * Pure. Part of role. Such a failure alone never causes a failover; registries become read-only or
 * stop, as the policy specifies. A node yields only if it alone cannot reach the storage, as proven
 * by a success on another node, and it yields only once.
 *
 * The storage is "unsettled" while one of its peers is silent or being cut off, and shortly
 * afterwards.
 */
#ifndef SUPERVISORD_ROLE_STORE_H
#define SUPERVISORD_ROLE_STORE_H

#include "supervisord/policy/role_verdict.h"

/* Maximum transit time of another node's status, which is timestamped on first receipt. */
#define ROLE_STATUS_DELAY_NS (2 * NS_PER_S)

/* Whether a successful attempt on another node started after our attempts began to fail. */
bool role_store_is_success_newer(struct monotime success_started, struct monotime failure_started);

/* How long a restarting server may refuse our connections while it answers other nodes. */
#define ROLE_REFUSED_GRACE_NS (5 * NS_PER_S)

/*
 * Whether a failing requirement is a fault of this node rather than of the shared storage.
 * `unsettled` means that a storage peer is, or just was, silent or being cut off.
 */
bool role_store_is_local_fault(const struct role_requirement *requirement,
                               bool is_storage_unsettled);

/* A probe that failed because the storage was unsettled recovers within this time. */
#define ROLE_STORAGE_SETTLE_NS (10 * NS_PER_S)

/* Records when the storage is unsettled, and returns whether it still counts as unsettled. */
bool role_store_is_unsettled(const struct role_inputs *inputs, struct role_memory *memory,
                             struct monotime now, struct monotime *ret_next_check);

/* State of the storage read probe that underlies a requirement. */
struct role_store_backend {
    enum probe_health health;
    struct monotime changed_at;      /* When the health last changed. */
    struct monotime success_started; /* Start of the last successful attempt; 0 if there is none. */
    /* When an attempt last failed although the probe stayed UP; 0 means never. */
    struct monotime last_failure_at;
};

/*
 * Whether the storage may have caused a failure that began at `failure_started`. It has not if it
 * was read successfully since then and has been UP without a failure for `recover_ns`. In that
 * time, a probe that failed only because of the storage would have recovered.
 */
bool role_store_may_be_cause(const struct role_store_backend *backend,
                             struct monotime failure_started, int64_t recover_ns,
                             struct monotime now);

/*
 * Returns when the probe's current state began. DOWN dates from the first failure; if a success has
 * cleared that time but the probe is still DOWN, it dates from the state change.
 */
struct monotime role_store_state_since(const struct role_shared_probe *shared_probe);

/*
 * Whether a probe of the shared storage fails on this node only. It must still be DOWN one interval
 * plus timeout after another node's success was first received, because a storage that failed
 * everywhere does not recover on all nodes at once. If connections are refused, ROLE_REFUSED_NS is
 * enough, because no attempt has to time out. While the storage is `unsettled`, attempts may hang
 * on any node: a timeout is then inconclusive, and an attempt started after the waiting time must
 * have failed too.
 */
bool role_store_fails_only_locally(const struct role_shared_probe *shared_probe,
                                   bool is_storage_unsettled, struct monotime now,
                                   struct monotime *ret_next_check);

/*
 * Returns the index of the storage probe or requirement that fails on this node only, or -1.
 * Requirements are numbered after the storage probes.
 */
int role_store_find_local_failure(const struct role_inputs *inputs, struct monotime now,
                                  struct monotime *ret_next_check);

/*
 * Decides whether registries are read-only or stopped, and stores the result in `memory`. Lowers
 * `ret_next_check` if a waiting period ends earlier.
 */
void role_store_evaluate(const struct role_inputs *inputs, struct role_memory *memory,
                         struct monotime now, struct monotime *ret_next_check);

#endif
