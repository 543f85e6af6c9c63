/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_router - all that is known of a virtual router of one family.
 */
#ifndef SUPERVISORD_WORLD_ROUTER_H
#define SUPERVISORD_WORLD_ROUTER_H

#include "base/monotime.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/policy/handover.h"
#include "supervisord/policy/hook_state.h"
#include "supervisord/policy/role.h"
#include "supervisord/settings/settings.h"
#include "vrrp/kernel/message.h"
#include "vrrp/message.h"

/*
 * the other host that has a virtual address of ours, as far as is known.
 */

/* The conflict over one address; rival.count 0: no other host was met. */
struct world_conflict {
    struct vrrp_address_conflict host; /* the last one */
    int64_t previous_ns;               /* when it was met the time before; 0: it was not */
    struct monotime logged_at;         /* when the journal heard of it last */
};

/* The virtual router. */

#define WORLD_CONFLICTS (KERNEL_ADDRESSES + 1) /* the source of adverts, too */

/* The last goal to the launcher for the hooks of a virtual router or registry. */
struct world_hooks {
    struct hook_state state;
    bool is_goal_sent;
    struct registry_hook_goal last_goal;
};

struct world_router {
    struct settings_router settings; /* of one family: one of both is two, with one name */
    uint8_t alias; /* instead of a VRID that another one has, too, in another network; 0: none */
    struct world_router
        *leader;      /* of those that move as one (world_lead.h) the first; maybe itself */
    bool is_reported; /* regha-vrrp has reported it */
    struct vrrp_status status;
    struct vrrp_counters counters;
    struct monotime
        mismatch_at; /* an advert of a router with other settings was refused; 0: never */
    uint64_t transitions[VRRP_STATES][VRRP_STATES][VRRP_REASONS];
    struct kernel_link link; /* its interface, by regha-net; no name: not reported yet */
    bool kernel_known;
    struct kernel_status kernel;
    struct world_conflict conflicts[WORLD_CONFLICTS]; /* in any order */
    bool eligible;                                    /* the role's judgement */
    enum role_cause cause;                            /* of it */
    char ineligible_reason[128];                      /* why not, in words; "" if eligible */
    struct registry_hook_status hook; /* what came of its hooks; no name: nothing yet */
    struct handover handover;         /* from here, the last one */
    struct probe_set *test_reads;     /* through its address, while it is handed over; NULL: none */
    struct histogram failover_times;  /* from the last advert of the former Active to ready here */

    /* The policy's memory. */
    struct role_memory memory;
    struct role_verdict verdict;
    struct monotime verdict_changed_at; /* when the verdict became another one; 0: never */
    struct monotime pinned_until; /* an operator forced it here: health does not take it away */
    struct monotime preferred_node_since; /* a node that is to have it could take it; 0: none */
    bool drain_handover_started;     /* a hand-over was begun because the node is to be empty */
    bool is_decided;                 /* regha-vrrp knows whether it resumes: its state counts */
    struct monotime left_active_at;  /* 0: it is Active, or never was */
    int64_t last_transition_ns;      /* the newest one counted */
    int64_t previous_active_seen_ns; /* last advert of the Active before us; 0: no failover runs */
    uint8_t last_reason;             /* enum vrrp_reason, of the newest transition */

    struct world_hooks hooks;
    bool is_goal_sent;
    struct vrrp_goal last_goal; /* what regha-vrrp was told last */
};

/*
 * The reason why its interface keeps it out of the election, as half a sentence; NULL: none is known.
 */
const char *world_router_interface_issue(const struct world_router *router, char text[128]);

/* Why it may not become Active here; "" if it may. */
const char *world_router_ineligible_reason(const struct world_router *router, char text[128]);

#endif
