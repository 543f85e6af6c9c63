/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/stall - detects that this machine was paused together with its clock, as a virtual
 * machine can be.
 *
 * Pure. Each peer frame carries the sender's clock, echoes an earlier reading of the receiver's
 * clock, and states how long the sender kept that reading. A reading cannot have been kept for
 * longer than its age, unless the clock that it came from stopped. Network delay, loss and a pause
 * of the other node only increase the age.
 */
#ifndef VRRP_PROTOCOL_STALL_H
#define VRRP_PROTOCOL_STALL_H

#include "base/monotime.h"

/* Clock readings in a peer frame; all zero if not provided. */
struct vrrp_stall_times {
    int64_t clock_ns;    /* The sender's clock. */
    int64_t returned_ns; /* An earlier `clock_ns` from the receiver, echoed. */
    int64_t kept_ns;     /* Time since the sender received the echoed reading. */
    /* The last advert seen before the sender took over, on the receiver's clock. */
    int64_t followed_ns;
};

struct vrrp_stall_reading {
    uint64_t incarnation; /* Another incarnation may have a different clock. */
    int64_t clock_ns;
    struct monotime received_at;
};

/* Readings of one other node's clock. */
struct vrrp_stall {
    struct vrrp_stall_reading latest_reading, reading_to_echo;
};

/*
 * Records the clock reading of an accepted frame. Here and below, `received_at` must be sampled
 * after the frame was read.
 */
void vrrp_stall_record_reading(struct vrrp_stall *stall, uint64_t sender_incarnation,
                               int64_t clock_ns, struct monotime received_at);

/* Returns a lower bound on how long our clock stopped; 0 if there is no evidence of a stall. */
int64_t vrrp_stall_lost_ns(const struct vrrp_stall_times *times, struct monotime received_at);

/*
 * Returns the readings for a frame to incarnation `to`. `followed` is the last advert seen before
 * we took over, or 0.
 */
struct vrrp_stall_times vrrp_stall_make_times(struct vrrp_stall *stall,
                                              uint64_t receiver_incarnation,
                                              struct monotime last_advert_at, struct monotime now);

#endif
