/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * election - the one election of virtual routers that move together, on one node.
 *
 * Pure. vrrp/group owns an election. It has one state machine (vrrp/fsm) and a list of members, one
 * for each virtual router, which are embedded in the routers. An advert for any member is an event
 * for the state machine, and its actions are carried out for all of them. So an Active is lost only
 * when it is silent on all segments, and a node that loses on one segment loses on all: never do
 * two nodes hold parts of what belongs together. A router without a group is an election of one
 * member.
 *
 * Two things are different on each segment, and settled here:
 *
 * - A node has another address on each segment, but must be one sender to the state machine. Each
 *   member keeps the address by which the followed Active is known on its own segment.
 * - Between equal priorities the greater address wins (RFC 9568 section 6.4.3), and on two segments
 *   that can be two nodes: both would give way, again and again. So only one segment decides ties,
 *   the first one on which adverts arrive. The order of members, by VRID and family, is the same on
 *   all nodes.
 */
#ifndef VRRP_PROTOCOL_ELECTION_H
#define VRRP_PROTOCOL_ELECTION_H

#include "vrrp/protocol/fsm.h"

struct vrrp_election_member {
    uint8_t vrid;
    uint8_t family;
    const char *name; /* VRRP_PARAMS_NAME_BYTES, filled up with zeros; borrowed */
    void *owner;
    bool joined; /* actions are carried out for it */
    struct monotime joined_at;
    struct address active; /* of the followed Active on this segment; family 0: not heard here */
    struct monotime seen_since; /* adverts of any router have arrived without a pause */
    struct monotime last_seen;  /* the last advert of any router; 0: never */
    struct vrrp_election_member *next;
};

struct vrrp_election {
    struct vrrp_fsm fsm;
    struct vrrp_election_member *first; /* in order */
};

void vrrp_election_add(struct vrrp_election *election, struct vrrp_election_member *member);
void vrrp_election_remove(struct vrrp_election *election, struct vrrp_election_member *member);

/* An event of any kind but ADVERT. Returns actions like vrrp_fsm_handle(), for each member. */
unsigned vrrp_election_handle(struct vrrp_election *election, const struct vrrp_event *event,
                              struct monotime now);

/* An ADVERTISEMENT for `member`. */
unsigned vrrp_election_handle_advert(struct vrrp_election *election,
                                     struct vrrp_election_member *member,
                                     const struct vrrp_advert *advert, struct monotime now);

/* The followed Active has resigned, and said so in a peer frame. */
unsigned vrrp_election_peer_resigned(struct vrrp_election *election, struct monotime now);

/*
 * A member for which no advert has arrived for long, while an Active is heard for another one: its
 * segment is cut, or that Active holds a part only. NULL: there is none.
 */
const struct vrrp_election_member *
vrrp_election_find_silent_member(const struct vrrp_election *election, struct monotime now);

#endif
