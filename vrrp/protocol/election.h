/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/election - the single election shared by a group of virtual routers that fail over
 * together.
 *
 * Pure: no I/O, clock or global state. vrrp/group owns the election. It has one state machine
 * (vrrp/protocol/fsm) and a list of members, one embedded in each virtual router. A router without
 * a group is an election with one member.
 *
 * An advert for any member is an event for the state machine, and the resulting actions apply to
 * all members. The Active router therefore times out only when it is silent on all network
 * segments. A node that loses on one segment loses on all, so a group is never split between two
 * nodes.
 *
 * This module resolves two things that differ between segments:
 *
 * - A node has a different address on each segment but must appear as one sender to the state
 *   machine. Each member stores the current Active router's address on its own segment.
 * - With equal priorities the greater address wins (RFC 9568 section 6.4.3). Two segments could
 *   pick different winners, and both nodes would step down repeatedly. Only one segment therefore
 *   breaks ties: the first one on which adverts arrive. Members are ordered by VRID and family,
 *   identically on all nodes.
 */
#ifndef VRRP_PROTOCOL_ELECTION_H
#define VRRP_PROTOCOL_ELECTION_H

#include "vrrp/protocol/fsm.h"

struct vrrp_election_member {
    uint8_t vrid;
    uint8_t family;
    const char *name; /* The router's name: VRRP_PARAMS_NAME_BYTES long, zero-padded; not owned. */
    void *owner;
    bool has_joined_election; /* The router takes part in the election and executes its actions. */
    struct monotime joined_at;
    /*
     * Address of the current Active router on this member's network segment; family 0 if not seen
     * there.
     */
    struct address active_router_address;
    /* Start of the current uninterrupted series of adverts from any router. */
    struct monotime adverts_seen_since;
    struct monotime last_advert_at; /* Time of the last advert from any router; 0 means never. */
    struct vrrp_election_member *next;
};

struct vrrp_election {
    struct vrrp_fsm fsm;
    struct vrrp_election_member
        *first_member; /* List of members, sorted by VRID, family and name. */
};

void vrrp_election_add_member(struct vrrp_election *election, struct vrrp_election_member *member);
void vrrp_election_remove_member(struct vrrp_election *election,
                                 struct vrrp_election_member *member);

/*
 * Handles any event except VRRP_EVENT_ADVERT. Returns actions like vrrp_fsm_handle_event(); they
 * apply to every member.
 */
unsigned vrrp_election_handle_event(struct vrrp_election *election, const struct vrrp_event *event,
                                    struct monotime now);

/* Handles an ADVERTISEMENT received for `member`. */
unsigned vrrp_election_handle_advert(struct vrrp_election *election,
                                     struct vrrp_election_member *member,
                                     const struct vrrp_advert *advert, struct monotime now);

/*
 * Handles a resignation that the Active node sent in a node-to-node heartbeat, because its link is
 * down and it cannot send a priority 0 advert.
 */
unsigned vrrp_election_handle_peer_resignation(struct vrrp_election *election, struct monotime now);

/*
 * Returns a member that has long received no advert while another member does receive adverts; NULL
 * if there is none. Either the member's network segment is partitioned, or the Active node runs
 * only part of the group.
 */
const struct vrrp_election_member *
vrrp_election_find_member_without_adverts(const struct vrrp_election *election,
                                          struct monotime now);

#endif
