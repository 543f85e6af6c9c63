/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_evidence - what is known of one virtual router, as role judges it.
 */
#ifndef SUPERVISORD_POLICY_ROLE_EVIDENCE_H
#define SUPERVISORD_POLICY_ROLE_EVIDENCE_H

#include "base/monotime.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "vrrp/message.h"

#define ROLE_REQUIREMENTS 64 /* of all that move as one */
#define ROLE_REGISTRIES   16
#define ROLE_STORES       64
#define ROLE_PEERS        32
#define ROLE_NO_REGISTRY  (-1)

/* A probe of something that all nodes share, here and as the best of the other nodes sees it. */
struct role_shared_probe {
    enum probe_health health;
    struct monotime changed;         /* of health; 0: never */
    struct monotime failure_started; /* the first since the last success; 0: it does not fail */
    struct monotime
        failed_attempt_start; /* when the last attempt that failed began; 0: the last one did not */
    bool is_up_elsewhere;     /* by the last word of another node */
    struct monotime
        contradicted_since; /* since when a success there contradicts ours; 0: it does not */
    int64_t interval_ns, timeout_ns;
    bool is_refused; /* the last attempt here: nobody listens, which is known at once */
    bool is_hanging; /* or no answer came in time */
};

/* A required probe, as it stands. */
struct role_requirement {
    enum probe_health health;
    enum probe_scope scope;
    bool is_storage;       /* it asks the object store itself */
    bool reads_storage;    /* it asks something that reads from the store */
    bool storage_in_doubt; /* the storage read behind it is not UP: its failure is everybody's */
    int registry;          /* the service it judges, or ROLE_NO_SERVICE */
    struct role_shared_probe shared;
    enum probe_fault fault; /* of the last failure */
};

/* Earlier attempts to mend a registry, which still count. It lives as long as the registry. */
struct role_recovery {
    struct monotime retried_at;   /* when it was tried again after it had failed; 0: never */
    struct monotime restarted_at; /* when it last was, for its probe; 0: never */
};

/* A service that follows the router. */
struct role_registry {
    struct role_recovery *recovery;
    bool is_known;      /* the launcher has reported it since it was last lost */
    bool is_lost;       /* it is to run and does not, and there is no launcher to start it */
    bool is_unreadable; /* its configuration cannot be read here */
    enum registry_state state;
    struct monotime started; /* of the process that runs; 0: none */
    int64_t start_timeout_ns;
    bool is_stopped_by_operator; /* by people, on this node */
    bool is_healthy;             /* it has served without a failure for some time */
    bool is_cache;               /* it starts only while the registry that it asks answers */
};

/* Another node that could hold the address, as it said last. */
struct role_peer {
    bool is_reachable, is_active; /* its news are fresh; it is heard to hold the address */
    bool is_out_of_service;       /* drained or in maintenance, and does not hold the address */
    uint32_t failed_mask, stopped_mask; /* bit per service: within forget; by people */
    uint32_t ready_mask;                /* bit per service: it has served since it was started */
};

enum role_store_use {
    ROLE_STORE_READ = 1 << 0,
    ROLE_STORE_WRITE = 1 << 1,
};

/* A probe of the object store, whether or not it is required. */
struct role_store {
    unsigned uses; /* what it shows: enum role_store_use */
    struct role_shared_probe shared;
};

/* How registries go on when the store fails on all nodes; policy.on_store_*. */
enum role_on_store {
    ROLE_ON_STORE_READONLY, /* refuse pushes, in words; only where reads still work */
    ROLE_ON_STORE_KEEP,
    ROLE_ON_STORE_STOP,
};

/* policy.on_isolated */
enum role_on_isolated {
    ROLE_ON_ISOLATED_HOLD_IF_GATEWAY,
    ROLE_ON_ISOLATED_RELEASE,
    ROLE_ON_ISOLATED_HOLD,
};

struct role_policy {
    int64_t startup_hold_ns;
    int64_t forget_ns;
    int64_t readonly_hold_ns;
    enum role_on_store on_store_readonly, on_store_down;
    enum role_on_isolated on_isolated;
};

/* The mode that an operator gave this node. */
enum role_mode {
    ROLE_MODE_READY,
    ROLE_MODE_DRAINED,
    ROLE_MODE_MAINTENANCE,
};

/* A hand-over of the router that is under way. */
enum role_handover {
    ROLE_HANDOVER_NONE,
    ROLE_HANDOVER_GIVE,      /* from here, and the other one is ready for it */
    ROLE_HANDOVER_TAKE,      /* to here: be ready */
    ROLE_HANDOVER_RETURN,    /* to here, back: the node that took it does not serve */
    ROLE_HANDOVER_ELSEWHERE, /* between two others: stay out of the way */
};

struct role_evidence {
    size_t requirement_count;
    struct role_requirement requirements[ROLE_REQUIREMENTS];
    size_t registry_count;
    struct role_registry registries[ROLE_REGISTRIES];
    size_t store_count;
    struct role_store stores[ROLE_STORES];
    bool store_unsettled; /* one of its peers is silent, or being cut: reads stall for a while */
    size_t peer_count;
    struct role_peer peers[ROLE_PEERS];
    bool is_alone;             /* other nodes were heard, and all are silent without a farewell */
    enum probe_health gateway; /* UNKNOWN, too, where there is none */
    enum vrrp_state state;     /* of the router, here */
    uint8_t priority;          /* configured */
    size_t higher_priority_nodes; /* nodes whose configured priority is higher */
    bool is_witness, vrid_in_use; /* a keepalived of this machine holds the VRID */
    /*
     * No network of this host holds the addresses, so that nothing but a guess says on which interface
     * they belong; and whether adverts of another node come there.
     */
    bool interface_guessed, receives_adverts;
    bool interface_missing; /* there is no such interface at all */
    enum role_mode mode;
    bool is_forced; /* the mode, even if nobody takes over */
    bool is_paused;
    enum role_handover handover;
    bool is_pinned; /* an operator forced it here: health does not take it away for a while */
    struct monotime probing_since; /* when reghad began to ask its probes and processes */
    struct role_policy policy;
};

#endif
