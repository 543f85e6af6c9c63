/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/conflict - decides whether another host's claim to a virtual address is an address
 * conflict.
 *
 * Pure: no I/O, clock or global state. A claim is an ARP packet or Neighbor Advertisement in which
 * a host names the address as its own. During a failover both the old and the new Active node
 * legitimately claim the address. A claim therefore counts only if the address was stable for a
 * while before and after it: either on this node, or on none of our nodes.
 *
 * A conflict is reported at most once per DEFEND_INTERVAL. If this node has the address, it also
 * defends it with one announcement (RFC 5227 section 2.4 (c)).
 *
 * A conflicting host is probed again after DEFEND_INTERVAL. reghad shows this node as `down` only
 * if the host still has the address at that time.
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

/*
 * Whether this node has a virtual router's addresses, and whether conflicts for them are detected.
 */
struct vrrp_conflict_address_ownership {
    /*
     * Conflict detection is on. It is off while another of our nodes has the addresses, because
     * that node's ARP packets are legitimate.
     */
    bool is_detection_enabled;
    bool is_owned_by_this_node; /* This node has the addresses. */
    /* When `is_detection_enabled` or `is_owned_by_this_node` last changed. */
    struct monotime changed_at;
    /*
     * The self-fencing timeout, which is about as long as a Backup needs to notice that the Active
     * router has stopped advertising.
     */
    int64_t fencing_timeout_ns;
};

/* One virtual address that another host has claimed in an ARP packet or Neighbor Advertisement. */
struct vrrp_conflict {
    /*
     * The most recent ARP packet or Neighbor Advertisement in which another host used the address.
     */
    struct vrrp_address_claim claim;
    bool is_claim_pending;      /* `claim` has not been evaluated yet. */
    struct monotime claimed_at; /* When `claim` was read from the socket. */
    uint64_t count; /* Number of conflicts so far; the members below describe the last one. */
    bool was_owned_by_this_node; /* This node had the address at the time of the conflict. */
    struct monotime detected_at;
    struct monotime next_probe_at; /* When to probe whether the other host still has the address. */
    struct vrrp_conflict *next;
};

/* Conflict detection state for the addresses of one virtual router. */
struct vrrp_conflict_detector {
    struct vrrp_conflict_address_ownership ownership;
    struct monotime last_probed_at; /* When all addresses were last probed. */
    struct vrrp_conflict
        *first_conflict; /* List of the addresses that another host has ever claimed. */
    /* Source address of our adverts if it is also watched for conflicts; otherwise family 0. */
    struct address advert_source_address;
};

/*
 * Records another host's claim to the address. The packet arrived between `arrived_after` and
 * `now`.
 */
void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_address_ownership *ownership,
                                const struct vrrp_address_claim *claim,
                                struct monotime arrived_after, struct monotime now);

/*
 * Evaluates the recorded claim once enough time has passed. Returns true, and counts it, if it is
 * an address conflict.
 */
bool vrrp_conflict_evaluate_claim(struct vrrp_conflict *conflict,
                                  const struct vrrp_conflict_address_ownership *ownership,
                                  struct monotime now);

/* Returns the time at which the router's addresses should next be probed for conflicts. */
struct monotime vrrp_conflict_next_probe_time(const struct vrrp_conflict_detector *detector);

#endif
