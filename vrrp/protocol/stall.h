/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standstill - whether this machine stood still together with its clock, as a paused guest does.
 *
 * Pure. Each peer frame has the sender's clock, returns a reading of the receiver's, and says how
 * long the sender has kept that. A reading cannot have been kept for longer than it is old, unless
 * the clock that it came from stood still. Delay, loss and a pause of the other node only make it
 * older.
 */
#ifndef VRRP_PROTOCOL_STALL_H
#define VRRP_PROTOCOL_STALL_H

#include "base/monotime.h"

/* In a peer frame. All zero: not said. */
struct vrrp_stall_times {
    int64_t clock_ns;    /* the sender's */
    int64_t returned_ns; /* a `clock_ns` of the receiver */
    int64_t kept_ns;     /* since the sender got that */
    int64_t followed_ns; /* by the receiver's clock: the last advert before the sender took over */
};

struct vrrp_stall_reading {
    uint64_t incarnation; /* another one may have another clock */
    int64_t clock_ns;
    struct monotime received_at;
};

/* Readings of one other node's clock. */
struct vrrp_stall {
    struct vrrp_stall_reading last, to_echo;
};

/* Keep the clock of an accepted frame. Here and below `got` is read after the frame was. */
void vrrp_stall_record_reading(struct vrrp_stall *stall, uint64_t from, int64_t clock_ns,
                               struct monotime received_at);

/* For how long our clock stood still at least; 0: nothing shows that it did. */
int64_t vrrp_stall_lost_ns(const struct vrrp_stall_times *times, struct monotime received_at);

/* For a frame to the incarnation `to`. `followed`: the last advert before we took over; 0: none. */
struct vrrp_stall_times vrrp_stall_make_times(struct vrrp_stall *stall, uint64_t to,
                                              struct monotime followed, struct monotime now);

#endif
