/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router - the state of a virtual router in one address family.
 */
#ifndef SUPERVISORD_WORLD_ROUTER_H
#define SUPERVISORD_WORLD_ROUTER_H

#include "base/monotime.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/policy/failover.h"
#include "supervisord/policy/handover.h"
#include "supervisord/policy/hook_state.h"
#include "supervisord/policy/yield.h"
#include "supervisord/settings/settings.h"
#include "vrrp/message.h"
#include "vrrp/net/message.h"

/*
 * An address conflict: another host uses one of our addresses. last_report.count is 0 if no other
 * host was seen.
 */
struct world_address_conflict {
    struct vrrp_address_conflict last_report; /* regha-vrrp's latest report of the conflict. */
    int64_t previous_report_ns; /* Time of the report before `last_report`; 0 if there was none. */
    struct monotime logged_at;  /* When the conflict was last recorded in the journal. */
};

/* One conflict slot per virtual address, plus one for the source address of the adverts. */
#define WORLD_CONFLICTS_MAX (NET_ADDRESSES_MAX + 1)

/*
 * The state reported to hook scripts for a virtual router or registry, and the last hook request
 * sent to regha-launcher.
 */
struct world_hook_tracker {
    struct hook_state state;
    bool is_desired_state_sent;
    struct registry_hook_desired_state last_desired_state;
};

/* What a Backup has found by pinging the VIP of a virtual router that has no registry. */
struct world_vip_ping {
    /* Consecutive pings of the VIP that got no reply while the Active node's own address did. */
    unsigned miss_count;
    bool has_replied; /* The VIP has replied before, so pings to it are not filtered. */
};

struct world_router {
    /*
     * Settings for one address family. A dual-stack virtual router has two of these structs with
     * the same name.
     */
    struct settings_router settings;
    /*
     * ID used instead of the VRID in messages between nodes, if a virtual router on another network
     * has the same VRID; 0 if unused.
     */
    uint8_t vrid_alias;
    /*
     * The virtual router that represents this router's sync group (the routers that fail over
     * together); may be this router itself.
     */
    struct world_router *group_leader;
    bool has_vrrp_status; /* regha-vrrp has sent a status for this router. */
    struct vrrp_status status;
    struct vrrp_counters counters;
    /* When an advert with mismatching parameters was last dropped; 0 means never. */
    struct monotime last_advert_mismatch_at;
    uint64_t transition_counts[VRRP_STATE_COUNT][VRRP_STATE_COUNT][VRRP_REASON_COUNT];
    /* The interface as reported by regha-net; its name is empty until the first report. */
    struct net_link link;
    bool has_address_status;
    struct net_status address_status;
    /* Address conflicts with other hosts, in no particular order. */
    struct world_address_conflict conflicts[WORLD_CONFLICTS_MAX];
    bool is_eligible; /* This node may become Active for this virtual router. */
    enum failover_reason eligibility_cause; /* Why this node may or may not become Active. */
    char ineligible_reason[128];            /* Why the node is not eligible; empty if it is. */
    /* Results of the virtual router's hook scripts; the name is empty until a result arrives. */
    struct registry_hook_status hook_status;
    struct handover handover; /* The last handover from this node. */
    /*
     * During a handover, probes that read from the registry through the virtual address; otherwise
     * NULL.
     */
    struct probe_set *handover_probes;
    struct world_vip_ping vip_ping;
    struct yield_state yield; /* Used only in the group leader. */
    /* Failover durations, from the previous Active node's last advert until this node was ready. */
    struct histogram failover_durations;

    /*
     * State that failover_evaluate() keeps between its decisions whether this node may be Active.
     */
    struct failover_history eligibility_history;
    struct failover_decision eligibility_verdict;
    /* When `eligibility_verdict` last changed; 0 means never. */
    struct monotime verdict_changed_at;
    /*
     * After an operator forced the virtual router onto this node, it stays here until this time,
     * even if probes fail or another node is preferred.
     */
    struct monotime pinned_until;
    /*
     * Since when a node that is preferred over this one has been able to take over; 0 if there is
     * no such node.
     */
    struct monotime preferred_node_ready_since;
    /* A handover to another node was started because an operator is draining this node. */
    bool drain_handover_started;
    /*
     * After starting, regha-vrrp has decided whether to resume its previous state, so `status` is
     * valid.
     */
    bool is_initial_state_known;
    /* When the router left the Active state; 0 if it is Active or never was. */
    struct monotime left_active_at;
    struct monotime active_changed_at; /* When the Active node last changed; 0 means never. */
    /* Time of the newest state transition that is included in `transition_counts`. */
    int64_t last_transition_ns;
    /*
     * When the last advert from the previous Active node arrived; 0 if no failover is in progress.
     */
    int64_t previous_active_seen_ns;
    uint8_t last_transition_reason; /* The enum vrrp_transition_reason of the newest transition. */

    struct world_hook_tracker hooks;
    bool is_desired_state_sent;
    struct vrrp_desired_state last_desired_state; /* The last desired state sent to regha-vrrp. */
};

/*
 * Describes an interface problem that keeps the virtual router out of the election. Returns NULL if
 * none is known.
 */
const char *world_router_interface_issue(const struct world_router *router, char text[128]);

/* Returns why the router may not become Active on this node; empty if it may. */
const char *world_router_ineligible_reason(const struct world_router *router, char text[128]);

/* Whether this node is eligible for the virtual router, and has a link and regha-net to add VIPs. */
bool world_router_can_serve(const struct world_router *router);

#endif
