/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/fsm - the VRRP state machine of one election: RFC 9568 section 6, RFC 3768 for version
 * 2.
 *
 * Pure: no I/O, clock or global state. election.c is its only caller. vrrp/group supplies the time,
 * arms the timer for `deadline` and executes the returned actions. One function per RFC state
 * handles every event. A timer that fires early or late has no effect, so it need not be cancelled
 * promptly.
 *
 * Extensions to the RFC:
 *
 * - Candidacy. reghad can forbid a node to be Active. An Active router then resigns, and a Backup
 *   does not take over.
 * - Degraded priorities (vrrp/params.h). A node without a working registry or reghad advertises
 *   one. A healthy Backup then takes over after its Skew_Time even without preemption. If there is
 *   no such Backup the Active router stays, because a degraded service is better than none.
 * - Graceful handover. The node stays Active until the kernel has removed the addresses, for at
 *   most a quarter of an interval, and then resigns. The successor, which reghad has named to both
 *   nodes, becomes Active immediately; other Backups wait for their Skew_Time. If reghad cancels
 *   the handover before that, the addresses are added again.
 * - Resumption. A restarted regha-vrrp continues as Active if no peer can have taken over yet.
 * - Stalls. A process or machine that was stopped for longer than peers wait may have been
 *   replaced, so it releases the addresses and listens before it sends anything. A stalled Backup
 *   waits for one more interval, because a full queue may have lost adverts. If the clock stopped
 *   as well, only a peer can detect the stall (stall.h).
 * - Split brain. When a partition heals, both routers have announced the addresses, and clients use
 *   the last announcement. The loser sends its own advert twice: immediately, and after its
 *   addresses are removed. Its rank is lower, so no router changes state, but the winner replies to
 *   each advert with an announcement and sends one more shortly afterwards. The last announcement
 *   is therefore the winner's.
 */
#ifndef VRRP_PROTOCOL_FSM_H
#define VRRP_PROTOCOL_FSM_H

#include "base/monotime.h"
#include "vrrp/protocol/conditions.h"
#include "vrrp/protocol/packet.h"

struct vrrp_reply_rate_limits {
    /* Rate limit state for replies to another Active router that loses the election. */
    struct monotime next_advert_reply_at;
    /* Rate limit state for replies to adverts with priority 0. */
    struct monotime next_resignation_reply_at;
    /* Start of the current uninterrupted series of adverts from another router. */
    struct monotime other_router_first_seen_at;
    struct monotime other_router_last_seen_at; /* Time of the last advert from another router. */
    /*
     * When the addresses were last announced (gratuitous ARP or NA) in reply to an advert; 0 means
     * never.
     */
    struct monotime last_announcement_at;
    /*
     * When to announce the addresses once more after a split brain; MONOTIME_NEVER if not pending.
     */
    struct monotime final_announcement_at;
};

struct vrrp_advert_response {
    bool should_send_advert, should_announce_addresses;
};

enum vrrp_event_kind {
    VRRP_EVENT_STARTUP,  /* The interface is usable. */
    VRRP_EVENT_SHUTDOWN, /* The interface cannot or must not be used any longer; see `reason`. */
    VRRP_EVENT_TIMER,
    VRRP_EVENT_ADVERT,
    VRRP_EVENT_CONDITIONS_CHANGED,
    VRRP_EVENT_ADDRESSES_REMOVED, /* The kernel has removed the addresses. */
    /* This machine was paused (as a VM can be), and a peer has become Active in the meantime. */
    VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE,
};

struct vrrp_event {
    enum vrrp_event_kind kind;
    /*
     * For VRRP_EVENT_STARTUP: this node was Active just before a restart and still has the
     * addresses.
     */
    bool should_resume_as_active;
    enum vrrp_transition_reason reason;         /* Valid for VRRP_EVENT_SHUTDOWN. */
    struct vrrp_advert advert;                  /* Valid for VRRP_EVENT_ADVERT. */
    struct vrrp_election_conditions conditions; /* Valid for VRRP_EVENT_CONDITIONS_CHANGED. */
    /*
     * For VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE: when that peer last received an advert from this
     * node, converted to our clock.
     */
    struct monotime last_advert_delivered_at;
};

/* Actions for the caller, executed in bit order: the advert goes first (RFC 9568 section 6.4.2). */
enum vrrp_action {
    VRRP_SEND_ADVERT = 1 << 0,
    VRRP_SEND_RESIGNATION = 1 << 1, /* An ADVERTISEMENT with priority 0. */
    VRRP_ADD_ADDRESSES = 1 << 2,
    VRRP_REMOVE_ADDRESSES = 1 << 3,
    VRRP_ANNOUNCE_ADDRESSES = 1 << 4, /* Gratuitous ARP or unsolicited NA. */
};

/* The timeout that a Backup is waiting for. */
enum vrrp_backup_timeout {
    VRRP_WAIT_ACTIVE_DOWN_INTERVAL, /* Active_Down_Interval without an advert. */
    /*
     * Skew_Time, because the Active router has resigned or advertises that it is unhealthy (a
     * degraded priority).
     */
    VRRP_WAIT_SKEW_TIME,
    /* One advert interval plus Skew_Time, because adverts may have been missed. */
    VRRP_WAIT_ONE_INTERVAL_PLUS_SKEW,
};

struct vrrp_fsm {
    struct vrrp_election_conditions conditions;
    enum vrrp_state state;
    enum vrrp_transition_reason reason; /* Reason for the last state change. */
    struct monotime changed_at;         /* Time of the last state change. */
    int64_t active_advert_interval_ns;  /* Learned from the Active router's adverts. */
    struct monotime deadline;           /* When VRRP_EVENT_TIMER is due. */
    enum vrrp_backup_timeout backup_timeout_kind;
    /* Reason to report for the state change if the Backup's timeout expires. */
    enum vrrp_transition_reason takeover_reason;
    struct monotime backup_timeout_started_at;
    /* End of preempt_delay; MONOTIME_NEVER until a lower-priority Active router is seen. */
    struct monotime preempt_at;
    /*
     * During a graceful handover: this node is still Active while the kernel removes the addresses.
     */
    bool is_handing_over;
    /*
     * This node has lost an election and is Backup, but the kernel is still removing the addresses.
     */
    bool is_stepping_down;
    /* Rate limits for replies to other Active routers. */
    struct vrrp_reply_rate_limits reply_limits;
    struct monotime last_advert_sent_at;
    /* Time of the last advert triggered by the Adver_Timer. */
    struct monotime last_periodic_advert_at;
    /* When the last advert from the current or previous Active router arrived; 0 means never. */
    struct monotime last_advert_received_at;
    /* Address of the Active router that this Backup tracks; family 0 if none was seen. */
    struct address active_router_address;
    uint8_t active_router_priority;
    /* Number of adverts sent in reply to another Active router that loses the election. */
    uint64_t reply_advert_count;
    /* Number of adverts with priority 0 from routers other than the tracked Active router. */
    uint64_t ignored_resignation_count;
};

void vrrp_fsm_init(struct vrrp_fsm *fsm, const struct vrrp_election_conditions *conditions);

/* Handles one event that happened at `now`. Returns a mask of enum vrrp_action. */
unsigned vrrp_fsm_handle_event(struct vrrp_fsm *fsm, const struct vrrp_event *event,
                               struct monotime now);

int64_t vrrp_fsm_skew_ns(const struct vrrp_fsm *fsm);

/* Active_Down_Interval, RFC 9568 section 6.1. */
int64_t vrrp_fsm_active_down_interval_ns(const struct vrrp_fsm *fsm);

#endif
