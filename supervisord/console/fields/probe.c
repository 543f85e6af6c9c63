/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/string_list.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/redact.h"

static void visit_probes(struct field_iterator *iterator)
{
    const struct probe_set *probes = iterator->ctx.world->probes;

    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *probe = probe_set_get_state(probes, i);

        if (!iterator->ctx.name_filter ||
            strcmp(iterator->ctx.name_filter, probe->params.name) == 0)
            field_visit_object(iterator, probe, i);
    }
}

static void add_probe_name_label(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct probe_state *probe = ctx->object;

    metric_add_label(labels, "probe", probe->params.name);
}

static void add_probe_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct probe_state *probe = ctx->object;

    add_probe_name_label(ctx, labels);
    metric_add_label(labels, "type", probe_params_type_name((enum probe_type)probe->params.type));
    metric_add_label(
        labels, "scope",
        probe_params_scope_name((enum probe_failure_scope)probe->params.failure_scope));
}

FIELD_DEFINE_ENUM_NAME_FN(get_probe_type_name, probe_params_type_name, probe_type)
FIELD_DEFINE_ENUM_NAME_FN(get_probe_scope_name, probe_params_scope_name, probe_failure_scope)
FIELD_DEFINE_ENUM_NAME_FN(get_probe_health_name, probe_health_name, probe_health)
FIELD_DEFINE_ENUM_NAME_FN(get_probe_failure_reason_name, probe_verdict_reason_name,
                          probe_failure_reason)

FIELD_DEFINE_TEXT_WRITER(write_probe_health, probe_state,
                         world_readiness_probe_health_name(ctx->world, object))
FIELD_DEFINE_NUMBER_GETTER(is_probe_health_known, probe_state,
                           object->health == PROBE_HEALTH_UP || object->health == PROBE_HEALTH_DOWN)
FIELD_DEFINE_NUMBER_GETTER(is_probe_up, probe_state, object->health == PROBE_HEALTH_UP)

/* Writes the recent attempts, newest last: '+' passed, '!' failed, '?' inconclusive. */
static void write_probe_attempt_history(const struct field_context *ctx, FILE *out)
{
    static const char outcome_symbols[] = {[PROBE_OUTCOME_UNKNOWN] = '?',
                                           [PROBE_OUTCOME_SUCCESS] = '+',
                                           [PROBE_OUTCOME_FAILURE] = '!'};
    const struct probe_state *probe = ctx->object;

    for (unsigned i = 0; i < probe->history_count; i++) {
        const unsigned slot =
            probe->history_next_index + PROBE_HISTORY_LENGTH - probe->history_count + i;

        fputc(outcome_symbols[probe->outcome_history[slot % PROBE_HISTORY_LENGTH]], out);
    }
}

static void write_url(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;

    redact_write(probe->params.url, out);
}

static void write_read_test_object_name(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3)
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.read_key);
    else if (!ctx->hides_names)
        fputs(params->image_reference, out);
}

static void write_upload_test_object_name(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3 && params->bucket.write_key[0] != '\0')
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.write_key);
}

/* Writes the expected response, such as "status 200-299 or 401-401, header X, body ...". */
static void write_expected_response(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const struct probe_params *params = &probe->params;
    const struct probe_expected_response *expectation = &params->expected;

    for (size_t i = 0; i < params->status_range_count; i++)
        fprintf(out, i > 0 ? " or %u-%u" : "status %u-%u", params->status_ranges[i].min,
                params->status_ranges[i].max);
    if (expectation->header[0] != '\0')
        fprintf(out, ", header %s", expectation->header);
    if (expectation->body_pattern[0] != '\0')
        fprintf(out, ", body %s", expectation->body_pattern);
    if (expectation->json_pointer[0] != '\0')
        fprintf(out, ", json %s %s", expectation->json_pointer, expectation->json_value);
    STRING_LIST_FOR_EACH (name, params->harbor_components, params->harbor_components_bytes)
        fprintf(out, "%s%s", name > params->harbor_components ? " " : "components ", name);
}

static void write_routers_requiring_probe(const struct field_context *ctx, FILE *out)
{
    const struct probe_state *probe = ctx->object;
    const char *separator = "";

    for (size_t i = 0; i < ctx->world->router_count; i++) {
        const struct settings_router *router = &ctx->world->routers[i]->settings;

        /* A dual-stack virtual router has one entry per address family; list only the first. */
        if (world_find_router(ctx->world, router->params.name, AF_UNSPEC) != ctx->world->routers[i])
            continue;
        for (size_t j = 0; j < router->required_probe_count; j++) {
            if (strcmp(router->required_probes[j], probe->params.name) != 0)
                continue;
            fprintf(out, "%s%s", separator, router->params.name);
            separator = " ";
        }
    }
}

static int64_t convert_access_result_to_field_value(enum probe_storage_access value)
{
    return value == PROBE_STORAGE_ACCESS_UNKNOWN ? FIELD_NO_VALUE
                                                 : value == PROBE_STORAGE_ACCESS_WORKS;
}

FIELD_DEFINE_NUMBER_GETTER(did_last_storage_read_succeed, probe_state,
                           convert_access_result_to_field_value(object->read_access))
FIELD_DEFINE_NUMBER_GETTER(did_last_storage_write_succeed, probe_state,
                           convert_access_result_to_field_value(object->write_access))

/*
 * Returns 1 if the probe shows that one kind of storage access (reading or writing) works, 0 if it
 * fails, and FIELD_NO_VALUE if the probe does not test it. For S3 and file probes the answer is
 * `last_access_result`. For a MinIO probe it is the probe's health, provided that the probe queries
 * the health endpoint `check`.
 */
static int64_t get_storage_access_result(const struct field_context *ctx,
                                         enum probe_minio_check check, int64_t last_access_result)
{
    const struct probe_state *probe = ctx->object;

    if (probe->params.type == PROBE_TYPE_S3 || probe->params.file.require_free_space)
        return last_access_result;
    return probe->params.type == PROBE_TYPE_MINIO && probe->params.minio_check == check &&
                   is_probe_health_known(ctx)
               ? is_probe_up(ctx)
               : FIELD_NO_VALUE;
}

static int64_t is_storage_readable(const struct field_context *ctx)
{
    return get_storage_access_result(ctx, PROBE_MINIO_CHECK_CLUSTER_READ,
                                     did_last_storage_read_succeed(ctx));
}

static int64_t is_storage_writable(const struct field_context *ctx)
{
    return get_storage_access_result(ctx, PROBE_MINIO_CHECK_CLUSTER,
                                     did_last_storage_write_succeed(ctx));
}

#define PROBE_FIELD(kind, member) FIELD_FROM_MEMBER(kind, probe_state, member)

static const struct field probe_fields[] = {
    {"name", "NAME", "name", PROBE_FIELD(STRING, params.name), .help = "Name of the probe."},
    {"type", "TYPE", "type", FIELD_FROM_ENUM_MEMBER(probe_state, params.type, get_probe_type_name),
     .help = "Type of the probe."},
    {"scope", "SCOPE", "scope",
     FIELD_FROM_ENUM_MEMBER(probe_state, params.failure_scope, get_probe_scope_name),
     .help = "Scope of the probe: local for a service of this node, shared for one that all nodes "
             "use."},
    {"health", "HEALTH", "health", FIELD_FROM_TEXT_WRITER(STRING, write_probe_health),
     .help = "Health of the probe: up, down, unknown, disabled or not-applicable."},
    {FIELD_FROM_GETTER(FLAG, is_probe_up),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_probe_health_known),
     FIELD_GAUGE_METRIC("regha_probe_up"),
     .help = "Whether the probe is up; absent while that is not known."},
    {FIELD_FROM_STATE_MEMBER(probe_state, health, get_probe_health_name, PROBE_HEALTH_COUNT),
     FIELD_GAUGE_METRIC("regha_probe_state", "state"), .help = "Health of the probe."},
    {"health_seconds", "FOR", "for", PROBE_FIELD(OPTIONAL_ELAPSED, health_changed_at),
     .help = "Time since the health last changed."},
    {"age_seconds", "LAST CHECK", "last check", PROBE_FIELD(OPTIONAL_ELAPSED, attempt_ended_at),
     .help = "Time since the last attempt ended."},
    {"duration_seconds", "DURATION", "duration", PROBE_FIELD(DURATION, duration_ns),
     .valid_if = FIELD_IF_MEMBER_NONZERO(probe_state, attempt_count),
     .help = "Duration of the last attempt."},
    {"shallow", "SHALLOW", "shallow", PROBE_FIELD(FLAG, storage_test_skipped),
     FIELD_GAUGE_METRIC("regha_probe_shallow"),
     .help = "Whether the probe could not test the storage, because the registry requires "
             "a login."},
    {"url", NULL, "url", FIELD_FROM_TEXT_WRITER(STRING, write_url),
     .help = "URL of the probe, without secrets."},
    {"read", NULL, "reads", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_read_test_object_name),
     .help = "Image or object that the probe reads."},
    {"write", NULL, "writes",
     FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_upload_test_object_name),
     .help = "Object that the probe writes."},
    {"wants", NULL, "wants", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_expected_response),
     .help = "Conditions on the response, in addition to those of the probe type."},
    {"credentials", NULL, "credentials", PROBE_FIELD(OPTIONAL_STRING, params.credential_name),
     .help = "Name of the credentials that the probe uses."},
    {"server_name", NULL, "TLS name", PROBE_FIELD(OPTIONAL_STRING, params.server_name),
     .help = "Server name for TLS, if it differs from the host of the URL."},
    {"cert_file", NULL, "certificate", PROBE_FIELD(OPTIONAL_STRING, params.cert_file),
     .help = "File of the client certificate for TLS."},
    {"depends", NULL, "depends on", PROBE_FIELD(OPTIONAL_STRING, params.storage_probe_name),
     .help = "Probe that checks the storage behind the probed service."},
    {"required_by", NULL, "required by",
     FIELD_FROM_TEXT_WRITER(LIST, write_routers_requiring_probe),
     .help = "Virtual routers that require this probe."},
    {"interval_seconds", NULL, "interval", PROBE_FIELD(DURATION, params.interval_ns),
     .help = "Time from one attempt to the next."},
    {"timeout_seconds", NULL, "timeout", PROBE_FIELD(DURATION, params.timeout_ns),
     .help = "Time after which an attempt without a response fails."},
    {"rise", NULL, "rise", PROBE_FIELD(NUMBER, params.rise),
     .help = "Successful attempts in a row after which the probe is up."},
    {"fall", NULL, "fall", PROBE_FIELD(NUMBER, params.fall),
     .help = "Failed attempts in a row after which the probe is down."},
    {"streak", NULL, "same result in a row", PROBE_FIELD(NUMBER, streak_length),
     .help = "Attempts in a row with the same result, up to now."},
    {"attempts", NULL, "attempts", PROBE_FIELD(NUMBER, attempt_count),
     .help = "Attempts since reghad started the probe."},
    {"failures", NULL, "failures",
     FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, probe_state, failure_counts,
                              get_probe_failure_reason_name, PROBE_REASON_NONE + 1,
                              PROBE_REASON_COUNT),
     FIELD_COUNTER_METRIC("regha_probe_failures_total", "reason"),
     .help = "Attempts that failed or were inconclusive, by reason."},
    {"duration_p50_seconds", "P50", "duration p50",
     FIELD_FROM_HISTOGRAM_MEMBER(probe_state, duration_histogram, 50),
     FIELD_HISTOGRAM_METRIC("regha_probe_duration_seconds"),
     .help = "Median duration of the probe's attempts."},
    {"duration_p95_seconds", "P95", "duration p95",
     FIELD_FROM_HISTOGRAM_MEMBER(probe_state, duration_histogram, 95),
     .help = "95th percentile of the duration of attempts."},
    {"duration_p99_seconds", "P99", "duration p99",
     FIELD_FROM_HISTOGRAM_MEMBER(probe_state, duration_histogram, 99),
     .help = "99th percentile of the duration of attempts."},
    {"history", "HISTORY", "history",
     FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_probe_attempt_history),
     .help = "Last attempts, the newest on the right: + passed, ! failed, ? inconclusive."},
    {"late_seconds", NULL, "start delay", PROBE_FIELD(DURATION, start_delay_ns),
     .valid_if = FIELD_IF_MEMBER_NONZERO(probe_state, attempt_count),
     .help = "How late the last attempt started, compared with its schedule."},
    {"last_success_seconds", NULL, "last success",
     PROBE_FIELD(OPTIONAL_ELAPSED, last_success_started_at),
     .help = "Time since the last successful attempt."},
    {"first_failure_seconds", NULL, "failing for",
     PROBE_FIELD(OPTIONAL_ELAPSED, first_failure_started_at),
     .help = "Time since the first failure after the last success."},
    {"readable", NULL, "readable", FIELD_FROM_GETTER(FLAG, did_last_storage_read_succeed),
     .help = "Whether the last attempt could read the storage, if the probe tests that."},
    {FIELD_FROM_GETTER(FLAG, is_storage_readable),
     FIELD_GAUGE_METRIC("regha_store_readable", .add_labels = add_probe_name_label),
     .help =
         "Whether the storage can be read; this metric is labelled only with the probe's name."},
    {"writable", NULL, "writable", FIELD_FROM_GETTER(FLAG, did_last_storage_write_succeed),
     .help = "Whether the last attempt could write to the storage, if the probe tests that."},
    {FIELD_FROM_GETTER(FLAG, is_storage_writable),
     FIELD_GAUGE_METRIC("regha_store_writable", .add_labels = add_probe_name_label),
     .help = "Whether the storage can be written to; this metric is labelled only with the probe's "
             "name."},
    {"write_quorum", NULL, "write quorum", PROBE_FIELD(NONZERO_NUMBER, write_quorum),
     .help = "Drives that MinIO needs for writing."},
    {"read_quorum", NULL, "read quorum", PROBE_FIELD(NONZERO_NUMBER, read_quorum),
     .help = "Drives that MinIO needs for reading."},
    {"server_status", NULL, "server status", PROBE_FIELD(OPTIONAL_STRING, minio_server_status),
     .help = "Status that MinIO reports."},
    {"last_result", "LAST RESULT", "last result", PROBE_FIELD(OPTIONAL_STRING, text),
     .help = "Description of the last attempt's result."},
    {.help = NULL},
};

const struct field_table probe_field_table = {
    .title = "Probes",
    .show_command = "show probes",
    .empty_message = "no probes",
    .fields = probe_fields,
    .for_each_object = visit_probes,
    .add_labels = add_probe_labels,
    .label_names = "probe, type, scope",
};
