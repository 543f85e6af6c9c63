/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_verdict - the result of role_evaluate() for one virtual router, and the state kept between
 * evaluations.
 */
#ifndef SUPERVISORD_POLICY_ROLE_VERDICT_H
#define SUPERVISORD_POLICY_ROLE_VERDICT_H

#include "supervisord/policy/role_inputs.h"

enum role_cause {
    ROLE_HEALTHY,
    ROLE_WITNESS,          /* A witness votes but never becomes Active. */
    ROLE_VRID_IN_USE,      /* A keepalived on this host uses the VRID. */
    ROLE_STARTING,         /* Waiting for the first results. */
    ROLE_REQUIREMENT_DOWN, /* A required local probe is down. */
    ROLE_STORAGE_DOWN,     /* A required probe of the local object storage is down. */
    ROLE_STORAGE_LOST,     /* A shared resource fails here but works on another node. */
    ROLE_REGISTRY_FAILED,  /* The registry crash-loops, or its probe still fails after a restart. */
    ROLE_FAILED_EVERYWHERE,   /* The registry has failed on all nodes, so the addresses stay. */
    ROLE_REGISTRY_UNKNOWN,    /* The launcher is unavailable, so nothing can be started. */
    ROLE_REGISTRY_UNREADABLE, /* The registry's configuration cannot be read on this node. */
    ROLE_REGISTRY_STOPPED,    /* An operator stopped the registry on this node. */
    ROLE_ISOLATED,            /* No other node is reachable. */
    ROLE_WRONG_NETWORK,       /* The addresses' network is not (yet) configured on this host. */
    ROLE_DRAINED,
    ROLE_MAINTENANCE,
    ROLE_HANDING_OVER,   /* Another node is ready to take over. */
    ROLE_STEPPING_ASIDE, /* A handover between two other nodes is in progress. */
    ROLE_READS_FAIL, /* The registry fails because of a shared dependency; the addresses stay. */
    ROLE_CAUSE_COUNT,
};

struct role_verdict {
    bool is_candidate; /* This node may become Active. */
    /* Only if not a candidate: release the addresses first, to the announced successor. */
    bool should_yield;
    bool is_successor; /* This node is the announced successor and takes over at once. */
    uint8_t priority;  /* Priority to advertise. */
    enum role_cause cause;
    int cause_index; /* Index of the deciding requirement, storage probe or registry; -1 if none. */
    uint32_t restart_mask; /* Bit per registry: restart it because its probe fails. */
    uint32_t retry_mask;   /* Bit per registry: clear its failure and start it again. */
    uint32_t failed_mask;  /* Bit per registry: it has just failed on this node. */
    /* Bit per registry: it serves again, and earlier failures no longer count. */
    uint32_t recovered_mask;
    bool should_run_registries;  /* The registries should run on this node. */
    bool readonly;               /* The registries should reject pushes. */
    bool is_stopped_for_storage; /* The registries are stopped because of the storage. */
    struct monotime next_check;  /* Evaluate again at this time even if no event occurs. */
};

/* State kept between evaluations. Initially all zero. */
struct role_memory {
    /* The first results have arrived, or the wait for them has timed out. */
    bool is_startup_wait_over;
    /* After a registry failure, this node ranks last until this time; 0 if none failed. */
    struct monotime failed_until;
    const struct role_recovery *failed_registry; /* Identifies the failed registry. */
    bool failure_expired;                        /* The failure has just expired. */
    /* The failure is caused by a shared dependency; see role_dependency.h. */
    bool is_dependency_failure;
    bool failed_elsewhere;      /* Another node has tried and failed in the same way. */
    bool stays_active;          /* This node keeps the addresses despite the failure. */
    bool is_yielding;           /* Yielding because a shared resource fails on this node only. */
    struct monotime yielded_at; /* When this node last began to yield; 0 means never. */
    struct monotime storage_unsettled_at; /* When the storage was last unsettled; 0 means never. */
    bool readonly;                        /* The registries reject pushes. */
    bool is_stopped_for_storage;          /* The registries are stopped because of the storage. */
    /* `last_verdict` predates the pause or is healthy, so the pause keeps it. */
    bool has_last_verdict;
    struct role_verdict last_verdict; /* The last verdict, kept for use during a pause. */
};

#endif
