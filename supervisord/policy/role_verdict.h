/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role_verdict - what role says of one virtual router, and what it remembers of it.
 */
#ifndef SUPERVISORD_POLICY_ROLE_VERDICT_H
#define SUPERVISORD_POLICY_ROLE_VERDICT_H

#include "supervisord/policy/role_evidence.h"

enum role_cause {
    ROLE_HEALTHY,
    ROLE_WITNESS,             /* votes, holds nothing */
    ROLE_VRID_IN_USE,         /* a keepalived of this machine holds the VRID */
    ROLE_STARTING,            /* first results are awaited */
    ROLE_REQUIREMENT_DOWN,    /* a required local probe */
    ROLE_STORAGE_DOWN,        /* the same, and it is the object store here */
    ROLE_STORAGE_LOST,        /* what all share fails here, and works elsewhere */
    ROLE_REGISTRY_FAILED,     /* crash loop, or its probe fails although it was restarted */
    ROLE_FAILED_EVERYWHERE,   /* the same, and every other node failed the same way: stays */
    ROLE_REGISTRY_UNKNOWN,    /* the launcher is away: nothing could be started */
    ROLE_REGISTRY_UNREADABLE, /* its configuration cannot be read here */
    ROLE_REGISTRY_STOPPED,    /* people keep it stopped here */
    ROLE_ISOLATED,            /* nobody is heard */
    ROLE_WRONG_NETWORK,       /* another node is Active, in a network that is not here (yet) */
    ROLE_DRAINED,
    ROLE_MAINTENANCE,
    ROLE_HANDING_OVER,   /* another node is ready to take over */
    ROLE_STEPPING_ASIDE, /* two other nodes hand over to each other */
    ROLE_READS_FAIL,     /* the service does not serve for want of what all share: stays */
    ROLE_CAUSES,
};

struct role_verdict {
    bool candidate;   /* may become Active at all */
    bool yield;       /* of no candidate: the address goes first, to the one that was named */
    bool successor;   /* the one that was named: takes over at once */
    uint8_t priority; /* to be advertised */
    enum role_cause cause;
    int cause_index;            /* requirement, store or service that decided; -1: none */
    uint32_t restart_mask;      /* bit per service: restart it, its probe fails */
    uint32_t retry_mask;        /* bit per service: forget that it failed, try again */
    uint32_t failed_mask;       /* bit per service: it has just failed here */
    uint32_t recovered_mask;    /* bit per service: it serves again, and no failure counts */
    bool run;                   /* the services shall run here */
    bool readonly;              /* and refuse pushes */
    bool store_stop;            /* they do not run because of the store */
    struct monotime next_check; /* judge again then, even if nothing happens */
};

/* Earlier judgements that still count. All zero at first. */
struct role_memory {
    bool startup_hold_over;       /* the first results are in, or the wait for them is over */
    struct monotime failed_until; /* a service failed here: rank last until then; 0: none did */
    const struct role_recovery *failed_registry; /* the one of that service */
    bool failure_expired;                        /* that has just ended */
    bool is_dependency_failure;       /* it fails for want of what all share; see role_tried.h */
    bool failed_elsewhere;            /* by another node, where it fails the same way */
    bool stays_active;                /* with the address */
    bool is_yielding;                 /* because what all share fails here only */
    struct monotime yielded_at;       /* when that last began; 0: never */
    struct monotime last_unsettled;   /* when the store last was; 0: never */
    bool readonly;                    /* the services refuse pushes */
    bool store_stop;                  /* or do not run, for the store's sake */
    bool has_last_verdict;            /* it is from before the pause, or good: the pause keeps it */
    struct role_verdict last_verdict; /* for a pause */
};

#endif
