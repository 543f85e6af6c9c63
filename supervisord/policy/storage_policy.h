/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_policy - the reaction to a failure of the object storage, which all nodes use.
 *
 * Pure: no I/O, clock or global state. Used by failover_evaluate(). A storage failure on all nodes
 * never causes a failover; registries become read-only or stop, as configured. A node gives up the
 * VIPs only if it cannot reach the storage while another node can, and only once.
 *
 * The storage is called unstable while one of its servers is unresponsive or being blocked by the
 * circuit breaker, and shortly afterwards.
 */
#ifndef SUPERVISORD_POLICY_STORAGE_POLICY_H
#define SUPERVISORD_POLICY_STORAGE_POLICY_H

#include "supervisord/policy/failover_decision.h"

/* Maximum delay between another node sending its status and this node receiving it. */
#define PEER_STATUS_DELAY_MAX_NS (2 * NS_PER_S)

/*
 * Whether another node's successful probe attempt started after the local attempts began to fail.
 */
bool storage_policy_is_peer_success_newer(struct monotime success_started_at,
                                          struct monotime failing_since);

/*
 * How long a restarting storage server may refuse this node's connections while it already answers
 * other nodes.
 */
#define STORAGE_CONNECTION_REFUSED_GRACE_NS (5 * NS_PER_S)

/*
 * Whether a required probe fails because of this node, and not because of the storage.
 * `is_storage_unstable` means that a storage server is, or recently was, unresponsive.
 */
bool storage_policy_is_local_fault(const struct required_probe_status *required,
                                   bool is_storage_unstable);

/*
 * Time that probes get to recover after a storage server was unresponsive or blocked by the circuit
 * breaker.
 */
#define STORAGE_RECOVERY_GRACE_NS (10 * NS_PER_S)

/*
 * Whether a storage server is unresponsive or being blocked by the circuit breaker, or was so
 * within the last STORAGE_RECOVERY_GRACE_NS. Updates the timestamp in `history`.
 */
bool storage_policy_is_storage_unstable(const struct failover_inputs *inputs,
                                        struct failover_history *history, struct monotime now,
                                        struct monotime *ret_next_check);

/*
 * State of a storage read probe. It shows whether the storage can explain the failure of another
 * probe.
 */
struct storage_read_probe_state {
    enum probe_health health;
    struct monotime changed_at; /* When the health last changed. */
    /* Start of the last successful attempt; 0 if there is none. */
    struct monotime success_started_at;
    /* When an attempt last failed although the probe stayed UP; 0 means never. */
    struct monotime last_failure_at;
};

/*
 * Whether the storage may have caused another probe's failure, which began at `failing_since`. The
 * storage is ruled out if it has been read successfully since then and has had no failure for
 * `recovery_ns`. A probe that failed only because of the storage would have recovered in that time.
 */
bool storage_policy_may_be_storage_fault(const struct storage_read_probe_state *read_probe,
                                         struct monotime failing_since, int64_t recovery_grace_ns,
                                         struct monotime now);

/*
 * Returns the time at which the probe's current state began. For DOWN this is the start of the
 * first failed attempt, if known. Otherwise it is the time of the last health change.
 */
struct monotime
storage_policy_get_state_start_time(const struct cluster_wide_probe_state *probe_state);

/*
 * Whether a storage probe fails on this node only.
 *
 * After a storage outage, the nodes' probes do not all recover at once. So the local probe must
 * still be DOWN one probe interval plus timeout after another node reported a success. If
 * connections are refused, this wait is at most STORAGE_CONNECTION_REFUSED_GRACE_NS.
 *
 * While a storage server is unresponsive (`is_storage_unstable`), attempts may hang on any node. A
 * timeout then does not count, and an attempt started after the wait must have failed too.
 */
bool storage_policy_fails_only_locally(const struct cluster_wide_probe_state *probe_state,
                                       bool is_storage_unstable, struct monotime now,
                                       struct monotime *ret_next_check);

/*
 * Returns the index of a probe that fails on this node but works on another, or -1. Storage probes
 * are numbered first, followed by the required probes.
 */
int storage_policy_find_local_failure(const struct failover_inputs *inputs, struct monotime now,
                                      struct monotime *ret_next_check);

/*
 * Decides whether registries are read-only or stopped, and stores the result in `history`. Lowers
 * `ret_next_check` if a waiting period ends earlier.
 */
void storage_policy_evaluate(const struct failover_inputs *inputs, struct failover_history *history,
                             struct monotime now, struct monotime *ret_next_check);

#endif
