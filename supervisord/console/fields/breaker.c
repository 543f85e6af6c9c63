/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

static void visit_storage_peers(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->breakers.peer_count; i++)
        field_visit(walk, &walk->ctx.world->breakers.peers[i], i);
}

static void label_peer(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct breaker_view_peer *peer = ctx->object;

    metric_add_label(labels, "peer", peer->label);
}

FIELD_DEFINE_NAMES(state_name, breaker_state_name, breaker_state)
FIELD_DEFINE_NAMES(reason_name, breaker_reason_name, breaker_reason)

static const char *host_state_name(int host)
{
    static const char *const names[] = {
        [BREAKER_HOST_UNKNOWN] = "unknown",
        [BREAKER_HOST_REACHABLE] = "heard",
        [BREAKER_HOST_SILENT] = "silent",
    };

    return names[host];
}

FIELD_DEFINE_TEXT(write_probe_result, breaker_view_peer,
                  object->is_refusing                                              ? "refuses"
                  : object->unanswered_since.ns != 0 && object->verdict.is_suspect ? "silent"
                  : object->answered_at.ns != 0                                    ? "answers"
                                                                                   : "unknown")
FIELD_DEFINE_NUMBER(is_breaker_status_known, breaker_view_peer, ctx->world->breakers.is_known)
FIELD_DEFINE_NUMBER(has_effect, breaker_view_peer,
                    world_breaker_has_effect(&ctx->world->breakers, object))
FIELD_DEFINE_NUMBER(is_answering, breaker_view_peer,
                    object->answered_at.ns != 0 && !object->is_refusing &&
                        !object->verdict.is_suspect)

static void write_reason(const struct field_context *ctx, FILE *out)
{
    const struct breaker_view *view = &ctx->world->breakers;
    const struct breaker_view_peer *peer = ctx->object;

    if (peer->verdict.reason != BREAKER_REASON_NONE)
        fputs(breaker_reason_name(peer->verdict.reason), out);
    else if (view->is_disabled)
        fputs(view->disabled_reason, out);
}

static void write_effect(const struct field_context *ctx, FILE *out)
{
    const struct breaker_view_peer *peer = ctx->object;

    if (!ctx->world->breakers.is_supported)
        fputs("not supported here", out);
    else if (has_effect(ctx))
        fputs(peer->kernel_status.has_forwarded_traffic ? "forwarded" : "connections", out);
    else
        fputs("no effect here", out);
}

static const struct field fields[] = {
    {"peer", "PEER", FIELD_VALUE(NAME, breaker_view_peer, label),
     .help = "Address and port of the storage peer."},
    {"node", "NODE", FIELD_VALUE(TEXT, breaker_view_peer, node),
     .help = "Node that the storage peer runs on."},
    {"state", "STATE",
     FIELD_STATE(breaker_view_peer, verdict.state, state_name, BREAKER_STATE_COUNT),
     FIELD_GAUGE("regha_breaker_state", "state"),
     .help = "State of the circuit breaker of the storage peer."},
    {"state_seconds", "FOR", FIELD_VALUE(AGO, breaker_view_peer, state_entered_at),
     .help = "Time since the circuit breaker last changed its state."},
    {"probe", "PROBE", FIELD_WRITE(NAME, write_probe_result),
     .help = "Result of probing the peer: answers, refuses, silent or unknown."},
    {FIELD_GET(FLAG, is_answering), FIELD_GAUGE("regha_breaker_peer_answering"),
     .help = "Whether the storage peer answers its probes."},
    {"answered_seconds", "ANSWERED, AGO", FIELD_VALUE(AGO, breaker_view_peer, answered_at),
     .help = "Time since the peer last answered a probe."},
    {"host", "HOST",
     FIELD_STATE(breaker_view_peer, host_reachability, host_state_name, BREAKER_HOST_SILENT + 1),
     .help = "Whether regha hears the peer's host: heard, silent or unknown."},
    {"reason", "REASON", FIELD_WRITE(TEXT, write_reason),
     .help = "Why the peer is cut off, or why a silent peer is not."},
    {"effect", "A CUT CHANGES", FIELD_WRITE(NAME, write_effect),
     .known = FIELD_IF(is_breaker_status_known),
     .help = "Connections that a cut would end: this host's, forwarded ones, or none."},
    {FIELD_GET(FLAG, has_effect), .known = FIELD_IF(is_breaker_status_known),
     FIELD_GAUGE("regha_breaker_effective"),
     .help = "Whether cutting off the storage peer would end any connection here."},
    {"sockets", "SOCKETS", FIELD_VALUE(NUMBER, breaker_view_peer, kernel_status.sockets),
     .help = "Open connections from this host to the peer."},
    {"opened", "OPENED",
     FIELD_COUNTS(SUM, breaker_view_peer, open_counts, reason_name, BREAKER_REASON_HOST_SILENT,
                  BREAKER_REASON_NO_ANSWER + 1),
     FIELD_COUNTER("regha_breaker_opened_total", "reason"),
     .help = "Times that the storage peer was cut off, by reason."},
    {"destroyed", NULL, FIELD_VALUE(NUMBER, breaker_view_peer, kernel_status.destroyed_sockets),
     .help = "Connections closed because the peer was cut off."},
    {.help = NULL},
};

const struct field_table fields_breaker = {
    .title = "Storage peers",
    .command = "show breakers",
    .empty_message = "no storage peers are watched",
    .fields = fields,
    .each = visit_storage_peers,
    .label = label_peer,
    .labels = "peer",
};
