/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/fields.h"
#include "supervisord/world/ready.h"

static void visit_probes(struct field_walk *walk)
{
    const struct probe_set *probes = walk->ctx.world->probes;

    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *probe = probe_set_get_state(probes, i);

        if (!walk->ctx.name_filter || strcmp(walk->ctx.name_filter, probe->params.name) == 0)
            field_visit(walk, probe, i);
    }
}

static void label_name(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct probe_state *probe = ctx->object;

    metric_add_label(labels, "probe", probe->params.name);
}

static void label_probe(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct probe_state *probe = ctx->object;

    label_name(ctx, labels);
    metric_add_label(labels, "type", probe_params_type_name((enum probe_type)probe->params.type));
    metric_add_label(labels, "scope",
                     probe_params_scope_name((enum probe_failure_scope)probe->params.scope));
}

FIELD_DEFINE_NAMES(type_name, probe_params_type_name, probe_type)
FIELD_DEFINE_NAMES(scope_name, probe_params_scope_name, probe_failure_scope)
FIELD_DEFINE_NAMES(health_name, probe_health_name, probe_health)
FIELD_DEFINE_NAMES(reason_name, probe_verdict_reason_name, probe_failure_reason)

FIELD_DEFINE_TEXT(write_health, probe_state, world_ready_health_name(ctx->world, object))
FIELD_DEFINE_NUMBER(has_verdict, probe_state,
                    object->health == PROBE_UP || object->health == PROBE_DOWN)
FIELD_DEFINE_NUMBER(is_up, probe_state, object->health == PROBE_UP)

/* Writes the recent attempts, newest last: '+' passed, '!' failed, '?' inconclusive. */
static void write_history(const struct field_context *ctx, FILE *out)
{
    static const char outcome_marks[] = {[PROBE_OUTCOME_UNKNOWN] = '?',
                                         [PROBE_OUTCOME_SUCCESS] = '+',
                                         [PROBE_OUTCOME_FAILURE] = '!'};
    const struct probe_state *probe = ctx->object;

    for (unsigned i = 0; i < probe->history_count; i++) {
        const unsigned slot = probe->history_next + PROBE_HISTORY_LENGTH - probe->history_count + i;

        fputc(outcome_marks[probe->outcome_history[slot % PROBE_HISTORY_LENGTH]], out);
    }
}

static void write_read_target(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3)
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.read_key);
    else
        fputs(params->read_reference, out);
}

static void write_write_target(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3 && params->bucket.write_key[0] != '\0')
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.write_key);
}

/* Writes the expected response, such as "status 200-299 or 401-401, header X, body ...". */
static void write_expectations(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;
    const struct probe_expectation *expected = &params->expected;

    for (size_t i = 0; i < params->status_range_count; i++)
        fprintf(out, i > 0 ? " or %u-%u" : "status %u-%u", params->status_ranges[i].min,
                params->status_ranges[i].max);
    if (expected->header[0] != '\0')
        fprintf(out, ", header %s", expected->header);
    if (expected->body_pattern[0] != '\0')
        fprintf(out, ", body %s", expected->body_pattern);
    if (expected->json_pointer[0] != '\0')
        fprintf(out, ", json %s %s", expected->json_pointer, expected->json_value);
    for (size_t i = 0; i < params->components_bytes; i += strlen(params->components + i) + 1)
        fprintf(out, "%s%s", i > 0 ? " " : "components ", params->components + i);
}

static void write_required_by(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const char *separator = "";

    for (size_t i = 0; i < ctx->world->router_count; i++) {
        const struct settings_router *router = &ctx->world->routers[i]->settings;

        for (size_t j = 0; j < router->require_count; j++) {
            if (strcmp(router->requires[j], probe -> params.name) != 0)
                continue;
            fprintf(out, "%s%s", separator, router->params.name);
            separator = " ";
        }
    }
}

static int64_t ability_flag(enum probe_storage_access value)
{
    return value == PROBE_ACCESS_UNKNOWN ? FIELD_NONE : value == PROBE_ACCESS_WORKS;
}

FIELD_DEFINE_NUMBER(is_readable, probe_state, ability_flag(object->readable))
FIELD_DEFINE_NUMBER(is_writable, probe_state, ability_flag(object->writable))

/*
 * Returns whether the storage is readable or writable, or FIELD_NONE if the probe does not test
 * that. S3 and file probes test it directly (`observed`). A MinIO probe shows it only if it queries
 * the quorum endpoint `check`.
 */
static int64_t storage_flag(const struct field_context *ctx, enum probe_minio_check check,
                            int64_t observed_flag)
{
    const struct probe_state *probe = ctx->object;

    if (probe->params.type == PROBE_TYPE_S3 || probe->params.file.require_space)
        return observed_flag;
    return probe->params.type == PROBE_TYPE_MINIO && probe->params.minio_check == check &&
                   has_verdict(ctx)
               ? is_up(ctx)
               : FIELD_NONE;
}

static int64_t is_storage_readable(const struct field_context *ctx)
{
    return storage_flag(ctx, PROBE_MINIO_CHECK_CLUSTER_READ, is_readable(ctx));
}

static int64_t is_storage_writable(const struct field_context *ctx)
{
    return storage_flag(ctx, PROBE_MINIO_CHECK_CLUSTER, is_writable(ctx));
}

#define VALUE(kind, member) FIELD_VALUE(kind, probe_state, member)

static const struct field fields[] = {
    {"name", "NAME", "name", VALUE(NAME, params.name), .help = "Name of the probe."},
    {"type", "TYPE", "type", FIELD_ENUM(probe_state, params.type, type_name),
     .help = "Type of the probe."},
    {"scope", "SCOPE", "scope", FIELD_ENUM(probe_state, params.scope, scope_name),
     .help = "local for a service of this node, shared for the storage of all nodes."},
    {"health", "HEALTH", "health", FIELD_WRITE(NAME, write_health),
     .help = "Health of the probe: up, down, unknown, disabled or not-applicable."},
    {FIELD_GET(FLAG, is_up), .known = FIELD_IF(has_verdict), FIELD_GAUGE("regha_probe_up"),
     .help = "Whether the probe is up; absent while that is not known."},
    {FIELD_STATE(probe_state, health, health_name, PROBE_HEALTH_COUNT),
     FIELD_GAUGE("regha_probe_state", "state"), .help = "Health of the probe."},
    {"health_seconds", "FOR", "for", VALUE(AGO, health_changed_at),
     .help = "Time since the health last changed."},
    {"age_seconds", "ASKED", "asked, ago", VALUE(AGO, ended_at),
     .help = "Time since the last attempt ended."},
    {"duration_seconds", "TOOK", "took", VALUE(DURATION, duration_ns),
     .known = FIELD_IF_SET(probe_state, attempts), .help = "Duration of the last attempt."},
    {"shallow", "SHALLOW", "shallow", VALUE(FLAG, storage_untested),
     FIELD_GAUGE("regha_probe_shallow"),
     .help = "Whether the registry demanded credentials, so that nothing was read."},
    {"url", NULL, "url", VALUE(NAME, params.url), .help = "URL that the probe asks."},
    {"read", NULL, "reads", FIELD_WRITE(TEXT, write_read_target),
     .help = "Image or object that the probe reads."},
    {"write", NULL, "writes", FIELD_WRITE(TEXT, write_write_target),
     .help = "Object that the probe writes."},
    {"wants", NULL, "wants", FIELD_WRITE(TEXT, write_expectations),
     .help = "Conditions for the answer beyond those of the type."},
    {"credentials", NULL, "credentials", VALUE(TEXT, params.credential_name),
     .help = "Name of the credentials that the probe uses."},
    {"server_name", NULL, "TLS name", VALUE(TEXT, params.server_name),
     .help = "Server name for TLS, if it differs from the host of the URL."},
    {"cert_file", NULL, "certificate", VALUE(TEXT, params.cert_file),
     .help = "File of the client certificate for TLS."},
    {"depends", NULL, "depends on", VALUE(TEXT, params.storage_probe_name),
     .help = "Probe of the storage that this service reads from."},
    {"required_by", NULL, "required by", FIELD_WRITE(LIST, write_required_by),
     .help = "Virtual routers that require this probe."},
    {"interval_seconds", NULL, "interval", VALUE(DURATION, params.interval_ns),
     .help = "Time from one attempt to the next."},
    {"timeout_seconds", NULL, "timeout", VALUE(DURATION, params.timeout_ns),
     .help = "Time after which an attempt without an answer has failed."},
    {"rise", NULL, "rise", VALUE(NUMBER, params.rise),
     .help = "Successful attempts in a row after which the probe is up."},
    {"fall", NULL, "fall", VALUE(NUMBER, params.fall),
     .help = "Failed attempts in a row after which the probe is down."},
    {"streak", NULL, "equal in a row", VALUE(NUMBER, consecutive_count),
     .help = "Attempts in a row with the same result, up to now."},
    {"attempts", NULL, "attempts", VALUE(NUMBER, attempts),
     .help = "Attempts since reghad started the probe."},
    {"failures", NULL, "failures",
     FIELD_COUNTS(COUNTS, probe_state, failures, reason_name, PROBE_REASON_NONE + 1,
                  PROBE_REASON_COUNT),
     FIELD_COUNTER("regha_probe_failures_total", "reason"),
     .help = "Attempts that failed or had no clear result, by reason."},
    {"duration_p50_seconds", "P50", "half took at most",
     FIELD_QUANTILE(probe_state, duration_histogram, 50),
     FIELD_HISTOGRAM("regha_probe_duration_seconds"),
     .help = "Duration of attempts; half of them took at most this long."},
    {"duration_p95_seconds", "P95", "95 % took at most",
     FIELD_QUANTILE(probe_state, duration_histogram, 95),
     .help = "Duration that 95 of 100 attempts did not exceed."},
    {"duration_p99_seconds", "P99", "99 % took at most",
     FIELD_QUANTILE(probe_state, duration_histogram, 99),
     .help = "Duration that 99 of 100 attempts did not exceed."},
    {"history", "HISTORY", "history", FIELD_WRITE(TEXT, write_history),
     .help = "Last attempts, the newest at the right: + passed, ! failed, ? unclear."},
    {"late_seconds", NULL, "asked late by", VALUE(DURATION, start_delay_ns),
     .known = FIELD_IF_SET(probe_state, attempts),
     .help = "Delay of the last attempt after the time it was due."},
    {"last_success_seconds", NULL, "last success, ago", VALUE(AGO, success_started_at),
     .help = "Time since the last successful attempt."},
    {"first_failure_seconds", NULL, "failing for", VALUE(AGO, failure_started_at),
     .help = "Time since the first failure after that attempt."},
    {"readable", NULL, "readable", FIELD_GET(FLAG, is_readable),
     .help = "Whether the last attempt could read the storage, if the probe tests that."},
    {FIELD_GET(FLAG, is_storage_readable), FIELD_GAUGE("regha_store_readable", .label = label_name),
     .help = "Whether the storage can be read; its only label is probe."},
    {"writable", NULL, "writable", FIELD_GET(FLAG, is_writable),
     .help = "Whether the last attempt could write to the storage, if the probe tests that."},
    {FIELD_GET(FLAG, is_storage_writable), FIELD_GAUGE("regha_store_writable", .label = label_name),
     .help = "Whether the storage can be written to; its only label is probe."},
    {"write_quorum", NULL, "write quorum", VALUE(ID, write_quorum),
     .help = "Drives that MinIO needs for writing."},
    {"read_quorum", NULL, "read quorum", VALUE(ID, read_quorum),
     .help = "Drives that MinIO needs for reading."},
    {"server_status", NULL, "server status", VALUE(TEXT, server_status),
     .help = "Status that MinIO reports."},
    {"last_result", "LAST RESULT", "last result", VALUE(TEXT, text),
     .help = "Result of the last attempt in words."},
    {.help = NULL},
};

const struct field_table fields_probe = {
    .title = "Probes",
    .command = "show probes",
    .empty_message = "no probes",
    .fields = fields,
    .each = visit_probes,
    .label = label_probe,
    .labels = "probe, type, scope",
};
