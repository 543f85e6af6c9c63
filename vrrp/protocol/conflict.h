/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/conflict - decides whether another host's claim to a virtual address is an address
 * conflict.
 *
 * Pure. A claim is an ARP packet or Neighbor Advertisement in which a host names the address as its
 * own. During a failover both the old and the new Active node legitimately claim the address, until
 * the election ends. A claim therefore counts only if the state of the address (held here, or held
 * by none of our nodes) was stable for a while both before and after the claim. The conflict is
 * then reported and, if this node holds the address, defended with one announcement, at most once
 * per DEFEND_INTERVAL (RFC 5227 section 2.4 (c)).
 *
 * A conflicting host is probed again after DEFEND_INTERVAL. reghad shows this node as `down` only
 * if the host still has the address then.
 */
#ifndef VRRP_PROTOCOL_CONFLICT_H
#define VRRP_PROTOCOL_CONFLICT_H

#include "base/monotime.h"
#include "vrrp/conflict/arp_packet.h"

/*
 * DEFEND_INTERVAL (RFC 5227 section 1.1): minimum time between two reports or defences of one
 * address.
 */
#define VRRP_CONFLICT_DEFEND_INTERVAL_NS (10 * NS_PER_S)
/* Interval of the probes that find hosts which have the address but do not announce it. */
#define VRRP_CONFLICT_PROBE_INTERVAL_NS (60 * NS_PER_S)

/* Who holds the addresses of a virtual router. */
struct vrrp_conflict_ownership {
    bool is_watched;       /* The addresses are held by this node, or by none of our nodes. */
    bool is_local;         /* The addresses are held by this node. */
    struct monotime since; /* When `watched` or `held` last changed. */
    int64_t guard_ns;      /* Time an election needs to detect a silent Active router. */
};

/* One address that another host has claimed. */
struct vrrp_conflict {
    struct vrrp_address_claim claim; /* The most recent claim. */
    bool is_claim_pending;           /* The claim has not been evaluated yet. */
    struct monotime claimed_at;      /* When the claim was read. */
    uint64_t count; /* Number of conflicts so far; the members below describe the last one. */
    bool was_local; /* This node held the address. */
    struct monotime detected_at;
    struct monotime probe_at; /* When to probe whether the host still has the address. */
    struct vrrp_conflict *next;
};

/* Conflict detection state for the addresses of one virtual router. */
struct vrrp_conflict_watch {
    struct vrrp_conflict_ownership ownership;
    struct monotime probed_at;   /* When all addresses were last probed. */
    struct vrrp_conflict *first; /* List of the addresses that were ever claimed. */
    /* Source address of our adverts if it is also watched; otherwise family 0. */
    struct address source;
};

/* Records a claim that arrived between `after` and `now`. */
void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_ownership *ownership,
                                const struct vrrp_address_claim *claim,
                                struct monotime arrived_after, struct monotime now);

/* Evaluates a pending claim. Returns true, and counts it, if it is a conflict. */
bool vrrp_conflict_evaluate(struct vrrp_conflict *conflict,
                            const struct vrrp_conflict_ownership *ownership, struct monotime now);

/* Returns when the addresses should next be probed. */
struct monotime vrrp_conflict_next_probe_time(const struct vrrp_conflict_watch *watch);

#endif
