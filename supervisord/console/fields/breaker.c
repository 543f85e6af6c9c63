/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

static void visit_storage_peers(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->breakers.peer_count; i++)
        field_visit_object(iterator, &iterator->ctx.world->breakers.peers[i], i);
}

static void add_storage_peer_label(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct breaker_view_peer *peer = ctx->object;

    metric_add_label(labels, "peer", peer->label);
}

FIELD_DEFINE_ENUM_NAME_FN(get_breaker_state_name, breaker_state_name, breaker_state)
FIELD_DEFINE_ENUM_NAME_FN(get_breaker_reason_name, breaker_reason_name, breaker_reason)

static const char *get_host_reachability_name(int host)
{
    static const char *const names[] = {
        [BREAKER_HOST_UNKNOWN] = "unknown",
        [BREAKER_HOST_REACHABLE] = "heard",
        [BREAKER_HOST_HEARTBEATS_MISSING] = "silent",
    };

    return names[host];
}

FIELD_DEFINE_TEXT_WRITER(write_probe_result, breaker_view_peer,
                         object->is_refusing_connections ? "refuses"
                         : object->unanswered_since.ns != 0 && object->verdict.is_suspect ? "silent"
                         : object->last_reply_at.ns != 0 ? "answers"
                                                         : "unknown")
FIELD_DEFINE_NUMBER_GETTER(is_breaker_status_known, breaker_view_peer,
                           ctx->world->breakers.has_kernel_status)
FIELD_DEFINE_NUMBER_GETTER(would_open_breaker_block_traffic, breaker_view_peer,
                           world_would_breaker_affect_peer(&ctx->world->breakers, object))
FIELD_DEFINE_NUMBER_GETTER(is_peer_answering_probes, breaker_view_peer,
                           object->last_reply_at.ns != 0 && !object->is_refusing_connections &&
                               !object->verdict.is_suspect)

static void write_breaker_reason(const struct field_context *ctx, FILE *out)
{
    const struct breaker_view *breakers = &ctx->world->breakers;
    const struct breaker_view_peer *peer = ctx->object;

    if (peer->verdict.reason != BREAKER_REASON_NONE)
        fputs(breaker_reason_name(peer->verdict.reason), out);
    else if (breakers->is_disabled)
        fputs(breakers->disabled_reason, out);
}

static void write_blocked_ports(const struct field_context *ctx, FILE *out)
{
    const struct breaker_view_peer *peer = ctx->object;

    fprintf(out, "%u", peer->port);
    for (size_t i = 0; i < STORE_KIND_PEER_PORTS_MAX && peer->other_ports[i] != 0; i++)
        fprintf(out, ",%u", peer->other_ports[i]);
}

static void write_traffic_blocked_if_open(const struct field_context *ctx, FILE *out)
{
    const struct breaker_view_peer *peer = ctx->object;

    if (!ctx->world->breakers.is_supported)
        fputs("not supported here", out);
    else if (would_open_breaker_block_traffic(ctx))
        fputs(peer->net_status.has_forwarded_traffic ? "forwarded" : "connections", out);
    else
        fputs("no effect here", out);
}

static const struct field breaker_fields[] = {
    {"peer", "PEER", FIELD_FROM_MEMBER(STRING, breaker_view_peer, label),
     .help = "Address and port of the storage peer."},
    {"node", "NODE", FIELD_FROM_MEMBER(OPTIONAL_STRING, breaker_view_peer, node_name),
     .help = "Node that the storage peer runs on."},
    {"state", "STATE",
     FIELD_FROM_STATE_MEMBER(breaker_view_peer, verdict.state, get_breaker_state_name,
                             BREAKER_STATE_COUNT),
     FIELD_GAUGE_METRIC("regha_breaker_state", "state"),
     .help = "State of the circuit breaker of the storage peer."},
    {"state_seconds", "FOR",
     FIELD_FROM_MEMBER(OPTIONAL_ELAPSED, breaker_view_peer, state_entered_at),
     .help = "Time since the circuit breaker last changed its state."},
    {"probe", "PROBE", FIELD_FROM_TEXT_WRITER(STRING, write_probe_result),
     .help = "Result of probing the storage peer: answers, refuses, silent or unknown."},
    {FIELD_FROM_GETTER(FLAG, is_peer_answering_probes),
     FIELD_GAUGE_METRIC("regha_breaker_peer_answering"),
     .help = "Whether the storage peer answers its probes."},
    {"answered_seconds", "LAST ANSWER",
     FIELD_FROM_MEMBER(OPTIONAL_ELAPSED, breaker_view_peer, last_reply_at),
     .help = "Time since the peer last answered a probe."},
    {"host", "HOST",
     FIELD_FROM_STATE_MEMBER(breaker_view_peer, host_reachability, get_host_reachability_name,
                             BREAKER_HOST_HEARTBEATS_MISSING + 1),
     .help = "Whether heartbeats arrive from the peer's host: heard, silent or unknown."},
    {"reason", "REASON", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_breaker_reason),
     .help = "Why the circuit breaker is open, or why it stays closed for an unresponsive "
             "peer."},
    {"effect", "AFFECTS", FIELD_FROM_TEXT_WRITER(STRING, write_traffic_blocked_if_open),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_breaker_status_known),
     .help = "Which connections an open circuit breaker would reset: this host's own, forwarded "
             "ones, or none."},
    {FIELD_FROM_GETTER(FLAG, would_open_breaker_block_traffic),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_breaker_status_known),
     FIELD_GAUGE_METRIC("regha_breaker_effective"),
     .help = "Whether opening the circuit breaker would reset any connection on this node."},
    {"sockets", "SOCKETS", FIELD_FROM_MEMBER(NUMBER, breaker_view_peer, net_status.socket_count),
     .help = "Open connections from this host to the peer."},
    {"opened", "TRIPS",
     FIELD_FROM_COUNTER_ARRAY(COUNTER_SUM, breaker_view_peer, breaker_open_counts,
                              get_breaker_reason_name, BREAKER_REASON_HOST_SILENT,
                              BREAKER_REASON_NO_ANSWER + 1),
     FIELD_COUNTER_METRIC("regha_breaker_opened_total", "reason"),
     .help = "Times that the circuit breaker of the storage peer opened, by reason."},
    {"destroyed", NULL,
     FIELD_FROM_MEMBER(NUMBER, breaker_view_peer, net_status.destroyed_socket_count),
     .help = "Connections that the open circuit breaker has reset."},
    {"ports", NULL, FIELD_FROM_TEXT_WRITER(STRING, write_blocked_ports),
     .help = "Ports of the peer that an open circuit breaker blocks."},
    {.help = NULL},
};

const struct field_table breaker_field_table = {
    .title = "Storage peers",
    .show_command = "show breakers",
    .empty_message = "the circuit breaker monitors no storage servers",
    .fields = breaker_fields,
    .for_each_object = visit_storage_peers,
    .add_labels = add_storage_peer_label,
    .label_names = "peer",
};
