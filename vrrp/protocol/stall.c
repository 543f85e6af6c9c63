/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/stall.h"

/*
 * A quarter of the measured time is tolerated, because adjtimex(2) can make each of the two clocks
 * up to 10% faster or slower.
 */
#define CLOCK_DRIFT_TOLERANCE_DIVISOR 4
#define STALL_MIN_NS                  (50 * NS_PER_MS)
#define CLOCK_MAX_NS                  (INT64_MAX / 2)

void vrrp_stall_record_peer_clock(struct vrrp_stall_detector *detector, uint64_t sender_incarnation,
                                  int64_t clock_ns, struct monotime received_at)
{
    if (clock_ns > 0 && clock_ns < CLOCK_MAX_NS)
        detector->latest_reading =
            (struct vrrp_peer_clock_reading){sender_incarnation, clock_ns, received_at};
}

int64_t vrrp_stall_clock_stopped_ns(const struct vrrp_stall_timestamps *timestamps,
                                    struct monotime received_at)
{
    if (timestamps->echoed_clock_ns <= 0 || timestamps->echoed_clock_ns > received_at.ns ||
        timestamps->echo_delay_ns <= 0)
        return 0;
    const int64_t age_ns = received_at.ns - timestamps->echoed_clock_ns;
    const int64_t stopped_ns =
        timestamps->echo_delay_ns - age_ns - age_ns / CLOCK_DRIFT_TOLERANCE_DIVISOR;

    return stopped_ns >= STALL_MIN_NS ? stopped_ns : 0;
}

/*
 * Each heartbeat echoes the peer's timestamp as it was one heartbeat ago, not the latest one. A
 * peer that sends a heartbeat right after being paused thus still gets back a timestamp from before
 * the pause, which it needs to detect the pause.
 */
struct vrrp_stall_timestamps vrrp_stall_build_timestamps(struct vrrp_stall_detector *detector,
                                                         uint64_t receiver_incarnation,
                                                         struct monotime last_advert_at,
                                                         struct monotime now)
{
    const struct vrrp_peer_clock_reading reading = detector->reading_to_echo;
    struct vrrp_stall_timestamps timestamps = {.clock_ns = now.ns};

    detector->reading_to_echo = detector->latest_reading;
    if (receiver_incarnation == 0 || receiver_incarnation != reading.incarnation)
        return timestamps;
    timestamps.echoed_clock_ns = reading.clock_ns;
    timestamps.echo_delay_ns = monotime_since(reading.received_at, now);
    if (last_advert_at.ns != 0)
        timestamps.last_advert_received_ns =
            reading.clock_ns + (last_advert_at.ns - reading.received_at.ns);
    return timestamps;
}
