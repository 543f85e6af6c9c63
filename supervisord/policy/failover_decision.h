/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failover_decision - the result of failover_evaluate() for one virtual router: whether this node
 * may be Active, and with which priority. Also defines the state kept between evaluations.
 */
#ifndef SUPERVISORD_POLICY_FAILOVER_DECISION_H
#define SUPERVISORD_POLICY_FAILOVER_DECISION_H

#include "supervisord/policy/failover_inputs.h"

enum failover_reason {
    FAILOVER_REASON_HEALTHY,
    /* This node is a witness: it counts toward the cluster's majority but never becomes Active. */
    FAILOVER_REASON_WITNESS,
    FAILOVER_REASON_VRID_IN_USE,         /* A keepalived on this host uses the VRID. */
    FAILOVER_REASON_STARTING,            /* Waiting for the first probe results after startup. */
    FAILOVER_REASON_REQUIRED_PROBE_DOWN, /* A required local probe is down. */
    FAILOVER_REASON_LOCAL_STORAGE_DOWN,  /* A required probe of the local object storage is down. */
    FAILOVER_REASON_STORAGE_UNREACHABLE, /* The storage is unreachable from this node but works on another node. */
    FAILOVER_REASON_REGISTRY_FAILED, /* The registry crash-loops, or its probe still fails after a restart. */
    /* The registry has failed on all nodes, so the VIPs stay on this node. */
    FAILOVER_REASON_FAILED_ON_ALL_NODES,
    /* regha-launcher is unavailable, so no registry can be started. */
    FAILOVER_REASON_LAUNCHER_UNAVAILABLE,
    FAILOVER_REASON_CONFIG_UNREADABLE, /* The registry's configuration cannot be read on this node. */
    FAILOVER_REASON_REGISTRY_STOPPED, /* An operator stopped the registry on this node. */
    FAILOVER_REASON_ISOLATED,         /* No other node is reachable. */
    FAILOVER_REASON_WRONG_NETWORK, /* The network of the VIPs is not (yet) configured on this host. */
    FAILOVER_REASON_DRAINED,
    FAILOVER_REASON_MAINTENANCE,
    FAILOVER_REASON_HANDING_OVER, /* This node is handing the VIPs over to a successor that is ready. */
    /*
     * This node lowers its priority so that it does not disturb a handover between two other nodes.
     */
    FAILOVER_REASON_PEER_HANDOVER,
    /* The registry fails because of its storage or upstream, and a failover would not help. */
    FAILOVER_REASON_DEPENDENCY_FAILED,
    FAILOVER_REASON_OUTDATED, /* This node was removed, or a newer node can serve; see outdated.h. */
    FAILOVER_REASON_CLIENTS_BLOCKED, /* Clients cannot connect to this node; see yield.h. */
    FAILOVER_REASON_NO_FILTER,       /* This node cannot enforce allowed_networks. */
    FAILOVER_REASON_COUNT,
};

struct failover_decision {
    bool may_become_active; /* This node may become Active. */
    /*
     * Release the VIPs and hand over to the announced successor. Set only if may_become_active is
     * false.
     */
    bool should_hand_over;
    /* This node is the announced target of a handover and takes over immediately. */
    bool is_successor;
    uint8_t priority; /* Priority to advertise. */
    enum failover_reason cause;
    /* Index of the required probe, storage probe or registry behind `cause`; -1 if none. */
    int cause_index;
    uint32_t restart_registry_mask; /* Bit per registry: restart it because its probe fails. */
    uint32_t retry_registry_mask;   /* Bit per registry: clear its failure and start it again. */
    uint32_t failed_registry_mask;  /* Bit per registry: it has just failed on this node. */
    uint32_t
        awaiting_restart_mask; /* Bit per registry: it hangs, and waits for this node's turn. */
    /* Bit per registry: it works again, so its earlier failures no longer count. */
    uint32_t recovered_registry_mask;
    bool should_run_registries;    /* The registries should run on this node. */
    bool is_readonly;              /* The registries should reject pushes. */
    bool is_stopped_for_storage;   /* The registries are stopped because of the storage. */
    struct monotime next_check_at; /* Evaluate again at this time even if no event occurs. */
};

/* State that failover_evaluate() keeps between calls. Initially all zero. */
struct failover_history {
    /* The first probe results after startup have arrived, or the wait for them has timed out. */
    bool is_startup_wait_over;
    /*
     * After a registry failure, this node advertises the lowest priority until this time; 0 if no
     * registry failed.
     */
    struct monotime registry_failure_expires_at;
    const struct registry_recovery_attempts *failed_registry; /* Identifies the failed registry. */
    /*
     * The recorded registry failure (registry_failure_expires_at) expired in the current
     * evaluation.
     */
    bool has_failure_expired;
    /* The registry failed because of its storage or upstream, which all nodes use. */
    bool is_dependency_failure;
    bool has_failed_on_other_node; /* The registry has also failed on another node. */
    bool stays_active;             /* This node keeps the addresses despite the failure. */
    /* This node has lowered its priority, because the storage fails only here. */
    bool is_storage_failover_pending;
    /*
     * When this node last lowered its priority because of a local storage failure; 0 means never.
     */
    struct monotime last_storage_failover_at;
    /*
     * When a storage server was last unresponsive or being blocked by the circuit breaker; 0 means
     * never.
     */
    struct monotime storage_last_unstable_at;
    bool is_readonly;            /* The registries reject pushes. */
    bool is_stopped_for_storage; /* The registries are stopped because of the storage. */
    /* Storage servers were unresponsive during the current read-only period. */
    bool were_servers_lost;
    /*
     * `last_verdict` is valid for use during an operator's pause. It was either made before the
     * pause or found the node healthy.
     */
    bool has_last_verdict;
    /* The last decision, which stays in effect while an operator has paused the node. */
    struct failover_decision last_verdict;
};

#endif
