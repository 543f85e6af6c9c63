/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_verdict - the result of role_evaluate() for one virtual router, and the state kept between
 * evaluations.
 */
#ifndef SUPERVISORD_POLICY_ROLE_VERDICT_H
#define SUPERVISORD_POLICY_ROLE_VERDICT_H

#include "supervisord/policy/role_inputs.h"

enum role_cause {
    ROLE_CAUSE_HEALTHY,
    ROLE_CAUSE_WITNESS,             /* A witness votes but never becomes Active. */
    ROLE_CAUSE_VRID_IN_USE,         /* A keepalived on this host uses the VRID. */
    ROLE_CAUSE_STARTING,            /* Waiting for the first probe results after startup. */
    ROLE_CAUSE_REQUIRED_PROBE_DOWN, /* A required local probe is down. */
    ROLE_CAUSE_LOCAL_STORAGE_DOWN,  /* A required probe of the local object storage is down. */
    ROLE_CAUSE_STORAGE_UNREACHABLE, /* The storage is unreachable from this node but works on another node. */
    ROLE_CAUSE_REGISTRY_FAILED, /* The registry crash-loops, or its probe still fails after a restart. */
    /* The registry has failed on all nodes, so the VIPs stay on this node. */
    ROLE_CAUSE_FAILED_ON_ALL_NODES,
    ROLE_CAUSE_LAUNCHER_UNAVAILABLE, /* The launcher is unavailable, so nothing can be started. */
    ROLE_CAUSE_CONFIG_UNREADABLE,    /* The registry's configuration cannot be read on this node. */
    ROLE_CAUSE_REGISTRY_STOPPED,     /* An operator stopped the registry on this node. */
    ROLE_CAUSE_ISOLATED,             /* No other node is reachable. */
    ROLE_CAUSE_WRONG_NETWORK, /* The addresses' network is not (yet) configured on this host. */
    ROLE_CAUSE_DRAINED,
    ROLE_CAUSE_MAINTENANCE,
    ROLE_CAUSE_HANDING_OVER,         /* Another node is ready to take over. */
    ROLE_CAUSE_OTHER_NODES_HANDOVER, /* A handover between two other nodes is in progress. */
    /* The registry fails because of its storage or upstream, and a failover would not help. */
    ROLE_CAUSE_DEPENDENCY_FAILED,
    ROLE_CAUSE_COUNT,
};

struct role_verdict {
    bool may_become_active; /* This node may become Active. */
    /*
     * Hand over to the announced successor, releasing the VIPs first. Set only if is_candidate is
     * false.
     */
    bool should_hand_over;
    /* This node is the announced target of a handover and takes over immediately. */
    bool is_successor;
    uint8_t priority; /* Priority to advertise. */
    enum role_cause cause;
    /* Index of the required probe, storage probe or registry behind `cause`; -1 if none. */
    int cause_index;
    uint32_t restart_registry_mask; /* Bit per registry: restart it because its probe fails. */
    uint32_t retry_registry_mask;   /* Bit per registry: clear its failure and start it again. */
    uint32_t failed_registry_mask;  /* Bit per registry: it has just failed on this node. */
    /* Bit per registry: it serves again, and earlier failures no longer count. */
    uint32_t recovered_registry_mask;
    bool should_run_registries;    /* The registries should run on this node. */
    bool is_readonly;              /* The registries should reject pushes. */
    bool is_stopped_for_storage;   /* The registries are stopped because of the storage. */
    struct monotime next_check_at; /* Evaluate again at this time even if no event occurs. */
};

/* State that role_evaluate() keeps between calls. Initially all zero. */
struct role_history {
    /* The first probe results after startup have arrived, or the wait for them has timed out. */
    bool is_startup_wait_over;
    /*
     * After a registry failure, this node advertises the lowest priority until this time; 0 if no
     * registry failed.
     */
    struct monotime failed_until;
    const struct role_recovery_attempts *failed_registry; /* Identifies the failed registry. */
    bool has_failure_expired; /* failed_until expired in the current evaluation. */
    /* The registry failed because of its storage or upstream, which all nodes use. */
    bool is_dependency_failure;
    bool has_failed_on_other_node; /* The registry has also failed on another node. */
    bool stays_active;             /* This node keeps the addresses despite the failure. */
    bool
        is_storage_failover_pending; /* This node has lowered its priority, because the storage fails only here. */
    struct monotime storage_failover_at; /* When is_yielding was last set; 0 means never. */
    /* When a storage peer was last unresponsive or being cut off; 0 means never. */
    struct monotime storage_unstable_at;
    bool is_readonly;            /* The registries reject pushes. */
    bool is_stopped_for_storage; /* The registries are stopped because of the storage. */
    /* `last_verdict` may be kept while the node is paused: it predates the pause or is healthy. */
    bool has_last_verdict;
    /* The last decision, which stays in effect while an operator has paused the node. */
    struct role_verdict last_verdict;
};

#endif
