/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fsm - the state machine of an election on one node: RFC 9568 section 6, RFC 3768 for version 2.
 *
 * Pure. vrrp/election owns it and is its only caller; vrrp/group gives it the time, sets the timer
 * to its `deadline`, and has the actions carried out that it returns. Routers have a `const` view
 * of it.
 *
 * Three functions, one for each state of the RFC, get every event. A timer that fires early or late
 * does nothing, so it need not be cancelled in time.
 *
 * Beyond the RFC it has:
 *
 * - Candidacy. reghad can withdraw it: then an Active resigns, and a Backup does not take over.
 * - Degraded priorities (vrrp/params.h). A node that has no registry, or no reghad, advertises one:
 *   a healthy Backup takes over after its Skew_Time even without preemption, and if there is none,
 *   the Active stays, because a degraded service is better than none.
 * - Handing over. With `yield` the addresses go first. The node stays Active until the kernel has
 *   removed them, a quarter of an interval at most, and then resigns. The successor, which reghad
 *   has named to both, is Active at once; other Backups wait for their Skew_Time. If reghad takes
 *   `yield` back before, the addresses are added again.
 * - Resuming. A regha-vrrp that was restarted goes on as Active if no peer can have taken over yet.
 * - Standing still. A process that was stopped for longer than peers wait, or a suspended machine,
 *   may have been replaced: it gives up the addresses and listens before it sends anything. A
 *   Backup that was stopped waits for another interval, because adverts may have been lost in a
 *   full queue. Where the clock stood still, too, only a peer can tell (vrrp/standstill).
 * - Two Actives. When a partition heals both have announced the addresses, and clients believe
 *   whoever did so last. The one that loses sends its own advert twice: at once, and when its
 *   addresses are gone. Its rank is lower, so no router changes its state, but the winner answers
 *   each time by another announcement, and makes one more a moment later. So the last announcement
 *   is the winner's.
 */
#ifndef VRRP_PROTOCOL_FSM_H
#define VRRP_PROTOCOL_FSM_H

#include <stdbool.h>

#include "base/monotime.h"
#include "vrrp/protocol/conditions.h"
#include "vrrp/protocol/packet.h"

struct vrrp_replies {
    struct monotime next_advert_reply;      /* when lesser routers may be answered again */
    struct monotime next_resignation_reply; /* the same of resignations */
    struct monotime first_seen;             /* when another router's adverts began to come */
    struct monotime last_seen;              /* the last one */
    struct monotime last_announcement; /* when one was last answered by an announcement; 0: never */
    struct monotime
        final_announcement_at; /* when to announce once more; MONOTIME_NEVER: it is done */
};

struct vrrp_reply {
    bool advert, announcement;
};

enum vrrp_event_kind {
    VRRP_EVENT_STARTUP,  /* the interface can be used */
    VRRP_EVENT_SHUTDOWN, /* it cannot, or must not, any longer; for `reason` */
    VRRP_EVENT_TIMER,
    VRRP_EVENT_ADVERT,
    VRRP_EVENT_CONDITIONS,
    VRRP_EVENT_RELEASED, /* the kernel has removed the addresses */
    VRRP_EVENT_REPLACED, /* our clock stood still, and a peer is Active */
};

struct vrrp_event {
    enum vrrp_event_kind kind;
    bool resume; /* of STARTUP: this node was Active a moment ago and still has the addresses */
    enum vrrp_reason reason;           /* of SHUTDOWN */
    struct vrrp_advert advert;         /* of ADVERT */
    struct vrrp_conditions conditions; /* of CONDITIONS */
    struct monotime last_advert_seen;  /* of REPLACED: our last advert that the peer had heard */
};

/* Work for the caller in the order of the bits; RFC 9568 section 6.4.2: the advert first. */
enum vrrp_action {
    VRRP_SEND_ADVERT = 1 << 0,
    VRRP_SEND_RESIGNATION = 1 << 1, /* an ADVERTISEMENT with priority 0 */
    VRRP_ADD_ADDRESSES = 1 << 2,
    VRRP_REMOVE_ADDRESSES = 1 << 3,
    VRRP_ANNOUNCE = 1 << 4, /* gratuitous ARP or unsolicited NA */
};

/* A Backup waits for one of these. */
enum vrrp_wait {
    VRRP_WAIT_DOWN,     /* Active_Down_Interval without an advert */
    VRRP_WAIT_SKEW,     /* Skew_Time: the Active has resigned, or is degraded */
    VRRP_WAIT_INTERVAL, /* the Active's interval and a skew: adverts may have been missed */
};

struct vrrp_fsm {
    struct vrrp_conditions conditions;
    enum vrrp_state state;
    enum vrrp_reason reason;           /* of the last change of state */
    struct monotime changed_at;        /* when that was */
    int64_t active_advert_interval_ns; /* the Active router's, learnt from it */
    struct monotime deadline;          /* when VRRP_EVENT_TIMER is due */
    enum vrrp_wait wait;
    enum vrrp_reason wait_reason; /* of the change of state at its end */
    struct monotime wait_since;
    struct monotime preempt_at;  /* preempt_delay; MONOTIME_NEVER: no lesser Active was heard yet */
    bool yielding;               /* Active still, while the kernel removes the addresses */
    bool conceding;              /* Backup again, while the kernel removes the addresses */
    struct vrrp_replies replies; /* to other routers that are Active */
    struct monotime last_sent;
    struct monotime last_periodic; /* the last advert of the Adver_Timer */
    struct monotime last_received; /* of the Active that is or was followed; 0: never */
    struct address active;         /* the Active that is followed; family 0: none was heard */
    uint8_t active_priority;
    uint64_t asserted;             /* adverts of lesser routers that were answered */
    uint64_t resignations_ignored; /* of routers that are not the followed Active */
};

void vrrp_fsm_init(struct vrrp_fsm *fsm, const struct vrrp_conditions *conditions);

/* Handle one event that happened at `now`; return the set of enum vrrp_action. */
unsigned vrrp_fsm_handle(struct vrrp_fsm *fsm, const struct vrrp_event *event, struct monotime now);

int64_t vrrp_fsm_skew_ns(const struct vrrp_fsm *fsm);

/* Active_Down_Interval, RFC 9568 section 6.1. */
int64_t vrrp_fsm_active_down_ns(const struct vrrp_fsm *fsm);

#endif
