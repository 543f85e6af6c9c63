/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router - the state of a virtual router in one address family.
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

/* What is known about another host that uses one of our virtual addresses. */

/* The conflict over one address. host.count is 0 if no other host was seen. */
struct world_conflict {
    struct vrrp_address_conflict host; /* The conflicting host seen last. */
    int64_t previously_seen_ns;        /* Time of the previous sighting; 0 if there was none. */
    struct monotime logged_at;         /* When the conflict was last recorded in the journal. */
};

/* The virtual router. */

/* One extra for the source address of the adverts. */
#define WORLD_CONFLICTS_MAX (KERNEL_ADDRESSES_MAX + 1)

/* The hook state of a virtual router or registry, and the last hook goal sent to the launcher. */
struct world_hooks {
    struct hook_state state;
    bool is_goal_sent;
    struct registry_hook_goal last_goal;
};

struct world_router {
    /* For one family. A dual-stack router is two objects with the same name. */
    struct settings_router settings;
    /*
     * Replaces the VRID between nodes if a router in another network has the same one; 0 if unused.
     */
    uint8_t vrid_alias;
    /* Leader of the routers that fail over together (world_leader.h); may be this router. */
    struct world_router *leader;
    bool is_reported; /* regha-vrrp has reported this router. */
    struct vrrp_status status;
    struct vrrp_counters counters;
    /* When an advert with mismatching parameters was last dropped; 0 means never. */
    struct monotime mismatch_at;
    uint64_t transition_counts[VRRP_STATES][VRRP_STATES][VRRP_REASONS];
    /* The interface as reported by regha-net; its name is empty until then. */
    struct kernel_link link;
    bool is_kernel_status_known;
    struct kernel_status kernel_status;
    struct world_conflict conflicts[WORLD_CONFLICTS_MAX]; /* Unordered. */
    bool eligible;               /* The role verdict allows this node to be Active. */
    enum role_cause cause;       /* Cause of that verdict. */
    char ineligible_reason[128]; /* Why the node is not eligible; empty if it is. */
    /* Results of the router's hooks; the name is empty until there is one. */
    struct registry_hook_status hook_status;
    struct handover handover; /* The last handover from this node. */
    /* Test reads through the virtual address during a handover; otherwise NULL. */
    struct probe_set *test_reads;
    /* Time from the previous Active node's last advert until ready here. */
    struct histogram failover_times;

    /* State that the policy keeps between evaluations. */
    struct role_memory role_memory;
    struct role_verdict verdict;
    struct monotime verdict_changed_at; /* When the verdict last changed; 0 means never. */
    /*
     * An operator forced the router onto this node; until this time, bad health does not move it.
     */
    struct monotime pinned_until;
    /* Since when a preferred node has been able to take over; 0 if none is. */
    struct monotime preferred_node_since;
    bool drain_handover_started; /* A handover was started because the node is being drained. */
    bool is_decided; /* regha-vrrp has decided whether to resume, so its state is valid. */
    /* When the router left the Active state; 0 if it is Active or never was. */
    struct monotime left_active_at;
    int64_t last_transition_ns; /* Time of the newest transition that was counted. */
    /* Last advert from the previous Active node; 0 if no failover is in progress. */
    int64_t previous_active_seen_ns;
    uint8_t last_reason; /* The enum vrrp_reason of the newest transition. */

    struct world_hooks hooks;
    bool is_goal_sent;
    struct vrrp_goal last_goal; /* The last goal sent to regha-vrrp. */
};

/*
 * Returns a phrase on why the interface keeps the router out of the election, or NULL if no such
 * reason is known.
 */
const char *world_router_interface_issue(const struct world_router *router, char text[128]);

/* Returns why the router may not become Active on this node; empty if it may. */
const char *world_router_ineligible_reason(const struct world_router *router, char text[128]);

#endif
