/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/stall - detects that this machine was paused together with its clock, as a virtual
 * machine can be.
 *
 * Pure: no I/O, clock or global state. Each heartbeat carries the sender's clock and echoes an
 * earlier timestamp of the receiver. It also states the echo delay: how long ago the sender
 * received that timestamp. The receiver compares the echo delay with the timestamp's age on its own
 * clock. The delay can exceed the age only if the receiver's clock has stopped. Network delay,
 * packet loss and a pause of the other node only increase the age.
 */
#ifndef VRRP_PROTOCOL_STALL_H
#define VRRP_PROTOCOL_STALL_H

#include "base/monotime.h"

/* The timestamps in a heartbeat that reveal a stopped clock; all zero if not provided. */
struct vrrp_stall_timestamps {
    int64_t sender_clock_ns; /* The sender's clock. */
    /* Echo of a `sender_clock_ns` that this heartbeat's receiver sent earlier. */
    int64_t echoed_clock_ns;
    int64_t echo_delay_ns; /* Time since the sender received the echoed timestamp. */
    /*
     * When the sender last received an advert before it took over as Active, converted to the clock
     * of this heartbeat's receiver.
     */
    int64_t last_advert_received_ns;
};

struct vrrp_peer_clock_reading {
    /* ID of the process that sent the timestamp; another process may use a different clock. */
    uint64_t process_instance_id;
    int64_t clock_ns;
    struct monotime received_at;
};

/* The latest timestamp from another node's clock, and the earlier one that is echoed next. */
struct vrrp_stall_detector {
    struct vrrp_peer_clock_reading latest_reading, reading_to_echo;
};

/*
 * Records the sender's timestamp from an accepted heartbeat. `received_at`, here and in
 * vrrp_stall_measure_clock_pause_ns(), must be sampled after the heartbeat was read.
 */
void vrrp_stall_record_peer_clock(struct vrrp_stall_detector *detector, uint64_t sender_instance_id,
                                  int64_t clock_ns, struct monotime received_at);

/*
 * Returns a lower bound on how long this machine's clock was stopped; 0 if the timestamps show no
 * stall.
 */
int64_t vrrp_stall_measure_clock_pause_ns(const struct vrrp_stall_timestamps *timestamps,
                                          struct monotime received_at);

/*
 * Returns the timestamps for a heartbeat to the process with the ID `receiver_instance_id`.
 * `last_advert_at` is when this node last received an advert before it became Active, or 0.
 */
struct vrrp_stall_timestamps vrrp_stall_build_timestamps(struct vrrp_stall_detector *detector,
                                                         uint64_t receiver_instance_id,
                                                         struct monotime last_advert_at,
                                                         struct monotime now);

#endif
