/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/lb.h"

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

struct monotime lb_drain_deadline(const struct lb_drain_state *drain)
{
    const struct monotime last_activity_at =
        monotime_max(drain->last_traffic_at, drain->started_at);

    if (drain->started_at.ns == 0)
        return drain->started_at;
    return monotime_min(monotime_add(last_activity_at, LB_DRAIN_IDLE_TIMEOUT_NS),
                        monotime_add(drain->started_at, drain->timeout_ns));
}

bool lb_syn_backoff_update(struct lb_syn_backoff *backoff, uint64_t unanswered_syns,
                           struct monotime now)
{
    if (unanswered_syns < backoff->last_unanswered_syn_count)
        *backoff = (struct lb_syn_backoff){.last_unanswered_syn_count = 0};
    if (!monotime_is_deadline_reached(backoff->ends_at, now))
        backoff->last_unanswered_syn_count = unanswered_syns;
    if (unanswered_syns - backoff->last_unanswered_syn_count < LB_SYN_BACKOFF_THRESHOLD)
        return false;
    if (backoff->backoff_ns < LB_SYN_BACKOFF_MAX_NS)
        backoff->backoff_ns =
            backoff->backoff_ns == 0 ? LB_SYN_BACKOFF_INITIAL_NS : 2 * backoff->backoff_ns;
    backoff->ends_at = monotime_add(now, backoff->backoff_ns);
    backoff->last_unanswered_syn_count = unanswered_syns;
    return true;
}

const char *lb_node_state_name(enum lb_node_state state)
{
    static const char *const names[LB_NODE_STATE_COUNT] = {"absent",  "unreached", "lost",
                                                           "doubted", "rests",     "serves"};

    return names[state];
}
