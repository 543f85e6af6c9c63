/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/stall.h"

/*
 * The two nodes' clocks may disagree by a quarter of the measured time without counting as a pause,
 * because adjtimex(2) can make each clock up to 10% faster or slower.
 */
#define CLOCK_DRIFT_TOLERANCE_DIVISOR 4
#define REPORTED_CLOCK_PAUSE_MIN_NS   (50 * NS_PER_MS)
#define PEER_CLOCK_VALUE_MAX_NS       (INT64_MAX / 2)

void vrrp_stall_record_peer_clock(struct vrrp_stall_detector *detector, uint64_t sender_instance_id,
                                  int64_t clock_ns, struct monotime received_at)
{
    if (clock_ns > 0 && clock_ns < PEER_CLOCK_VALUE_MAX_NS)
        detector->latest_reading =
            (struct vrrp_peer_clock_reading){sender_instance_id, clock_ns, received_at};
}

int64_t vrrp_stall_measure_clock_pause_ns(const struct vrrp_stall_timestamps *timestamps,
                                          struct monotime received_at)
{
    if (timestamps->echoed_clock_ns <= 0 || timestamps->echoed_clock_ns > received_at.ns ||
        timestamps->echo_delay_ns <= 0)
        return 0;
    const int64_t timestamp_age_ns = received_at.ns - timestamps->echoed_clock_ns;
    const int64_t clock_paused_ns = timestamps->echo_delay_ns - timestamp_age_ns -
                                    timestamp_age_ns / CLOCK_DRIFT_TOLERANCE_DIVISOR;

    return clock_paused_ns >= REPORTED_CLOCK_PAUSE_MIN_NS ? clock_paused_ns : 0;
}

/*
 * Each heartbeat echoes the peer's timestamp as it was one heartbeat ago, not the latest one. To
 * detect that it was paused, a peer needs the echo of a timestamp from before the pause, even if it
 * has sent a newer one since.
 */
struct vrrp_stall_timestamps vrrp_stall_build_timestamps(struct vrrp_stall_detector *detector,
                                                         uint64_t receiver_instance_id,
                                                         struct monotime last_advert_at,
                                                         struct monotime now)
{
    const struct vrrp_peer_clock_reading clock_reading = detector->reading_to_echo;
    struct vrrp_stall_timestamps timestamps = {.sender_clock_ns = now.ns};

    detector->reading_to_echo = detector->latest_reading;
    if (receiver_instance_id == 0 || receiver_instance_id != clock_reading.process_instance_id)
        return timestamps;
    timestamps.echoed_clock_ns = clock_reading.clock_ns;
    timestamps.echo_delay_ns = monotime_since(clock_reading.received_at, now);
    if (last_advert_at.ns != 0)
        timestamps.last_advert_received_ns =
            clock_reading.clock_ns + (last_advert_at.ns - clock_reading.received_at.ns);
    return timestamps;
}
