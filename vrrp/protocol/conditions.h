/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/conditions - the inputs of an election other than adverts and time, and predicates on
 * them.
 *
 * Pure: no I/O, clock or global state. Each router of a group has its own conditions (vrrp/router),
 * and the group merges them into one set.
 */
#ifndef VRRP_PROTOCOL_CONDITIONS_H
#define VRRP_PROTOCOL_CONDITIONS_H

#include "vrrp/params.h"

struct vrrp_election_conditions {
    int64_t advert_interval_ns;
    int64_t preempt_delay_ns;
    /* Wait after a link comes up, because a new link may not forward packets yet. */
    int64_t link_up_delay_ns;
    uint8_t priority; /* Effective priority. */
    uint8_t version;  /* VRRP version; selects the Skew_Time formula (RFC 3768 for version 2). */
    bool preempt_mode;
    bool is_allowed_to_be_active;
    /*
     * If this node may no longer be Active, it first removes the addresses and only then resigns.
     */
    bool should_hand_over_gracefully;
    /*
     * This node is the target of a handover and takes over immediately when the Active router
     * resigns.
     */
    bool is_handover_target;
    bool is_regha_net_ready; /* regha-net is connected and can move the addresses. */
    /* This node was Active for too long without any of its virtual addresses. */
    bool has_failed_to_add_addresses;
    /* reghad is disconnected or has only just reconnected, so this node must not preempt. */
    bool is_reghad_unavailable;
};

bool vrrp_conditions_equal(const struct vrrp_election_conditions *a,
                           const struct vrrp_election_conditions *b);

/*
 * Merges the election inputs of two routers of a group. A restriction on either router applies to
 * both, and the argument order does not matter. While a group migrates from version 2 to 3, the
 * longer Skew_Time of version 2 applies.
 */
struct vrrp_election_conditions vrrp_conditions_merge(const struct vrrp_election_conditions *a,
                                                      const struct vrrp_election_conditions *b);

/* Whether this node may become Active at all. */
bool vrrp_conditions_may_take_over(const struct vrrp_election_conditions *conditions);

/*
 * Whether this node may take over from an Active router that advertises a degraded priority (1 to
 * 8), which means that its registry or reghad is down.
 */
bool vrrp_conditions_may_preempt_degraded_router(const struct vrrp_election_conditions *conditions);

/*
 * Whether this node is the address owner, which takes over without waiting (RFC 9568 section
 * 6.4.1).
 */
bool vrrp_conditions_is_address_owner(const struct vrrp_election_conditions *conditions);

#endif
