/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/lb/lb.h"

#include "base/macro.h"

#define UNDAMPED_FLAPS         3
#define COMMIT_NS_PER_BYTE     50 /* 20 MB/s */
#define COMMIT_MAX_NS          (300 * NS_PER_S)
#define FLAP_COUNT_MAX         7
#define HOLD_PER_FLAP_NS       NS_PER_S
#define FLAP_DECAY_INTERVAL_NS (5 * NS_PER_S)

enum lb_node_state lb_evaluate_node(const struct lb_node_inputs *inputs)
{
    if (!inputs->has_forwarding_address)
        return LB_NODE_NOT_PARTICIPATING;
    if (inputs->forwarding_path_state == VRRP_LB_PATH_UNTESTED)
        return inputs->is_local_daemon_starting ? LB_NODE_SUSPECT : LB_NODE_NOT_PARTICIPATING;
    if (inputs->forwarding_path_state != VRRP_LB_PATH_WORKING && !inputs->is_reachable)
        return LB_NODE_UNREACHABLE;
    if (inputs->forwarding_path_state == VRRP_LB_PATH_BROKEN)
        return LB_NODE_FORWARDING_PATH_DOWN;
    if (inputs->is_supervisor_down)
        return LB_NODE_NOT_PARTICIPATING;
    if (inputs->forwarding_path_state == VRRP_LB_PATH_REPLY_OVERDUE || !inputs->is_reachable ||
        inputs->is_heartbeat_late || inputs->has_just_reconnected)
        return LB_NODE_SUSPECT;
    return inputs->is_reported_ready && !inputs->is_excluded_from_new_connections
               ? LB_NODE_TAKING_CONNECTIONS
               : LB_NODE_STANDBY;
}

void lb_drain_record_traffic(struct lb_drain_state *drain, uint64_t received_bytes,
                             struct monotime now)
{
    if (monotime_since(drain->last_traffic_at, now) > drain->commit_ns + LB_DRAIN_IDLE_TIMEOUT_NS)
        drain->commit_ns = 0;
    drain->commit_ns =
        MIN(drain->commit_ns + (int64_t)MIN(received_bytes, UINT32_MAX) * COMMIT_NS_PER_BYTE,
            COMMIT_MAX_NS);
    drain->last_traffic_at = now;
}

struct monotime lb_drain_deadline(const struct lb_drain_state *drain)
{
    const struct monotime last_activity_at =
        monotime_max(drain->last_traffic_at, drain->started_at);

    if (drain->started_at.ns == 0)
        return drain->started_at;
    return monotime_min(monotime_add(last_activity_at, LB_DRAIN_IDLE_TIMEOUT_NS),
                        monotime_add(drain->started_at, drain->timeout_ns));
}

bool lb_flap_damping_update(struct lb_flap_damping *damping, bool is_late, struct monotime now)
{
    const int64_t decay_steps = monotime_since(damping->decayed_at, now) / FLAP_DECAY_INTERVAL_NS;

    damping->flap_count -= (unsigned)MIN(decay_steps, (int64_t)damping->flap_count);
    damping->decayed_at = monotime_add(damping->decayed_at, decay_steps * FLAP_DECAY_INTERVAL_NS);
    if (is_late && !damping->was_late && damping->flap_count < FLAP_COUNT_MAX)
        damping->flap_count++;
    if (damping->was_late && damping->flap_count > UNDAMPED_FLAPS)
        damping->held_until =
            monotime_add(now, (damping->flap_count - UNDAMPED_FLAPS) * HOLD_PER_FLAP_NS);
    damping->was_late = is_late;
    return is_late || !monotime_is_deadline_reached(damping->held_until, now);
}

/* regha-net stops reporting when the limit is removed. */
#define ADMISSION_STATUS_LIFETIME_NS (3 * NS_PER_S)
#define SYN_RETRY_PAUSE_MAX_NS       (20 * NS_PER_S)

void lb_admission_record(struct lb_admission *admission,
                         const struct net_lb_admission_status *status, struct monotime now)
{
    admission->limit = status->limit;
    admission->full_until = monotime_add(now, status->is_full ? ADMISSION_STATUS_LIFETIME_NS : 0);
    /* A single burst is over at the first retransmission. */
    if (status->has_delayed && admission->delaying_until.ns > now.ns)
        admission->clients_wait_until = monotime_add(now, SYN_RETRY_PAUSE_MAX_NS);
    if (status->is_full || status->has_delayed)
        admission->delaying_until = monotime_add(now, SYN_RETRY_PAUSE_MAX_NS);
}

enum lb_admission_state lb_admission_get_state(const struct lb_admission *admission,
                                               struct monotime now)
{
    if (admission->full_until.ns > now.ns)
        return LB_ADMISSION_FULL;
    return admission->delaying_until.ns > now.ns ? LB_ADMISSION_DELAYING : LB_ADMISSION_OPEN;
}

void lb_prefer_nodes_with_room(enum lb_node_state *states, const bool *has_room, size_t count)
{
    bool has_alternative = false;

    for (size_t i = 0; i < count; i++)
        has_alternative |= states[i] == LB_NODE_TAKING_CONNECTIONS && has_room[i];
    for (size_t i = 0; i < count && has_alternative; i++)
        if (states[i] == LB_NODE_TAKING_CONNECTIONS && !has_room[i])
            states[i] = LB_NODE_STANDBY;
}

const char *lb_node_state_name(enum lb_node_state state)
{
    static const char *const names[LB_NODE_STATE_COUNT] = {"absent",  "unreached", "lost",
                                                           "doubted", "rests",     "serves"};

    return names[state];
}
