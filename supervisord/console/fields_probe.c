/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields.h"
#include "supervisord/world/world_ready.h"

static void each_probe(struct field_walk *walk)
{
    const struct probe_set *probes = walk->of.world->probes;

    for (size_t at = 0; probes && at < probe_set_count(probes); at++) {
        const struct probe_state *probe = probe_set_state(probes, at);

        if (!walk->of.only || strcmp(walk->of.only, probe->params.name) == 0)
            field_visit(walk, probe, at);
    }
}

static void label_name(const struct field_of *of, struct metric_labels *labels)
{
    const struct probe_state *probe = of->object;

    metric_label(labels, "probe", probe->params.name);
}

static void label_probe(const struct field_of *of, struct metric_labels *labels)
{
    const struct probe_state *probe = of->object;

    label_name(of, labels);
    metric_label(labels, "type", probe_params_type_name((enum probe_type)probe->params.type));
    metric_label(labels, "scope", probe_params_scope_name((enum probe_scope)probe->params.scope));
}

FIELD_NAMES(type_name, probe_params_type_name, probe_type)
FIELD_NAMES(scope_name, probe_params_scope_name, probe_scope)
FIELD_NAMES(health_name, probe_health_name, probe_health)
FIELD_NAMES(reason_name, probe_verdict_reason_name, probe_reason)

FIELD_TEXT(write_health, probe_state, world_ready_health(of->world, it))
FIELD_NUMBER(is_judged, probe_state, it->health == PROBE_UP || it->health == PROBE_DOWN)
FIELD_NUMBER(is_up, probe_state, it->health == PROBE_UP)

/* The last attempts, the latest one at the right: '+' passed, '!' failed, '?' unclear. */
static void write_history(const struct field_of *of, FILE *out)
{
    static const char marks[] = {[PROBE_OUTCOME_UNKNOWN] = '?',
                                 [PROBE_OUTCOME_SUCCESS] = '+',
                                 [PROBE_OUTCOME_FAILURE] = '!'};
    const struct probe_state *probe = of->object;

    for (unsigned at = 0; at < probe->history_count; at++) {
        const unsigned place = probe->history_next + PROBE_HISTORY - probe->history_count + at;

        fputc(marks[probe->history[place % PROBE_HISTORY]], out);
    }
}

static void write_read(const struct field_of *of, FILE *out)
{
    const struct probe_state *probe = of->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3)
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.read_key);
    else
        fputs(params->read, out);
}

static void write_written(const struct field_of *of, FILE *out)
{
    const struct probe_state *probe = of->object;
    const struct probe_params *params = &probe->params;

    if (params->type == PROBE_TYPE_S3 && params->bucket.write_key[0] != '\0')
        fprintf(out, "%s/%s", params->bucket.name, params->bucket.write_key);
}

/* "status 200-299 or 401-401, header X, body ..., json /a = b, all components" */
static void write_wants(const struct field_of *of, FILE *out)
{
    const struct probe_state *probe = of->object;
    const struct probe_params *params = &probe->params;
    const struct probe_expectation *wanted = &params->expected;

    for (size_t at = 0; at < params->status_count; at++)
        fprintf(out, at > 0 ? " or %u-%u" : "status %u-%u", params->status[at].min,
                params->status[at].max);
    if (wanted->header[0] != '\0')
        fprintf(out, ", header %s", wanted->header);
    if (wanted->body[0] != '\0')
        fprintf(out, ", body %s", wanted->body);
    if (wanted->json[0] != '\0')
        fprintf(out, ", json %s %s", wanted->json, wanted->json_value);
    for (size_t at = 0; at < params->components_bytes; at += strlen(params->components + at) + 1)
        fprintf(out, "%s%s", at > 0 ? " " : "components ", params->components + at);
}

static void write_required_by(const struct field_of *of, FILE *out)
{
    const struct probe_state *probe = of->object;
    const char *blank = "";

    for (size_t i = 0; i < of->world->router_count; i++) {
        const struct settings_router *router = &of->world->routers[i]->settings;

        for (size_t at = 0; at < router->require_count; at++) {
            if (strcmp(router->requires[at], probe -> params.name) != 0)
                continue;
            fprintf(out, "%s%s", blank, router->params.name);
            blank = " ";
        }
    }
}

static int64_t ability(enum probe_ability ability)
{
    return ability == PROBE_ABILITY_UNKNOWN ? FIELD_NONE : ability == PROBE_ABILITY_YES;
}

FIELD_NUMBER(is_readable, probe_state, ability(it->readable))
FIELD_NUMBER(is_writable, probe_state, ability(it->writable))

/* MinIO reports its quorum; an s3 probe has read and written itself. */
static int64_t store(const struct field_of *of, enum probe_check check, int64_t seen)
{
    const struct probe_state *probe = of->object;

    if (probe->params.type == PROBE_TYPE_S3 || probe->params.file.require_space)
        return seen;
    return probe->params.type == PROBE_TYPE_MINIO && probe->params.check == check && is_judged(of)
               ? is_up(of)
               : FIELD_NONE;
}

static int64_t is_store_readable(const struct field_of *of)
{
    return store(of, PROBE_CHECK_CLUSTER_READ, is_readable(of));
}

static int64_t is_store_writable(const struct field_of *of)
{
    return store(of, PROBE_CHECK_CLUSTER, is_writable(of));
}

#define IS(kind, member) FIELD_IS(kind, probe_state, member)

static const struct field fields[] = {
    {"name", "NAME", "name", IS(NAME, params.name), .help = "Name of the probe."},
    {"type", "TYPE", "type", FIELD_WORD(probe_state, params.type, type_name),
     .help = "Type of the probe."},
    {"scope", "SCOPE", "scope", FIELD_WORD(probe_state, params.scope, scope_name),
     .help = "local for a service of this node, shared for the storage of all nodes."},
    {"health", "HEALTH", "health", FIELD_WRITE(NAME, write_health),
     .help = "Health of the probe: up, down, unknown, disabled or not-applicable."},
    {FIELD_GET(FLAG, is_up), .known = FIELD_IF(is_judged), FIELD_GAUGE("regha_probe_up"),
     .help = "Whether the probe is up; absent while that is not known."},
    {FIELD_STATE(probe_state, health, health_name, PROBE_HEALTH_COUNT),
     FIELD_GAUGE("regha_probe_state", "state"), .help = "Health of the probe."},
    {"health_seconds", "FOR", "for", IS(AGO, health_changed_at),
     .help = "Time since the health last changed."},
    {"age_seconds", "ASKED", "asked, ago", IS(AGO, ended),
     .help = "Time since the last attempt ended."},
    {"duration_seconds", "TOOK", "took", IS(SPAN, duration_ns),
     .known = FIELD_WHILE(probe_state, attempts), .help = "Duration of the last attempt."},
    {"shallow", "SHALLOW", "shallow", IS(FLAG, shallow), FIELD_GAUGE("regha_probe_shallow"),
     .help = "Whether the registry demanded credentials, so that nothing was read."},
    {"url", NULL, "url", IS(NAME, params.url), .help = "URL that the probe asks."},
    {"read", NULL, "reads", FIELD_WRITE(TEXT, write_read),
     .help = "Image or object that the probe reads."},
    {"write", NULL, "writes", FIELD_WRITE(TEXT, write_written),
     .help = "Object that the probe writes."},
    {"wants", NULL, "wants", FIELD_WRITE(TEXT, write_wants),
     .help = "Conditions for the answer beyond those of the type."},
    {"credentials", NULL, "credentials", IS(TEXT, params.credentials),
     .help = "Name of the credentials that the probe uses."},
    {"server_name", NULL, "TLS name", IS(TEXT, params.server_name),
     .help = "Server name for TLS, if it differs from the host of the URL."},
    {"cert_file", NULL, "certificate", IS(TEXT, params.cert_file),
     .help = "File of the client certificate for TLS."},
    {"depends", NULL, "depends on", IS(TEXT, params.depends),
     .help = "Probe of the storage that this service reads from."},
    {"required_by", NULL, "required by", FIELD_WRITE(LIST, write_required_by),
     .help = "Virtual routers that require this probe."},
    {"interval_seconds", NULL, "interval", IS(SPAN, params.interval_ns),
     .help = "Time from one attempt to the next."},
    {"timeout_seconds", NULL, "timeout", IS(SPAN, params.timeout_ns),
     .help = "Time after which an attempt without an answer has failed."},
    {"rise", NULL, "rise", IS(NUMBER, params.rise),
     .help = "Successful attempts in a row after which the probe is up."},
    {"fall", NULL, "fall", IS(NUMBER, params.fall),
     .help = "Failed attempts in a row after which the probe is down."},
    {"streak", NULL, "equal in a row", IS(NUMBER, streak),
     .help = "Attempts in a row with the same result, up to now."},
    {"attempts", NULL, "attempts", IS(NUMBER, attempts),
     .help = "Attempts since reghad started the probe."},
    {"failures", NULL, "failures",
     FIELD_COUNTS(COUNTS, probe_state, failures, reason_name, PROBE_REASON_NONE + 1,
                  PROBE_REASON_COUNT),
     FIELD_COUNTER("regha_probe_failures_total", "reason"),
     .help = "Attempts that failed or had no clear result, by reason."},
    {"duration_p50_seconds", "P50", "half took at most", FIELD_QUANTILE(probe_state, durations, 50),
     FIELD_HISTOGRAM("regha_probe_duration_seconds"),
     .help = "Duration of attempts; half of them took at most this long."},
    {"duration_p95_seconds", "P95", "95 % took at most", FIELD_QUANTILE(probe_state, durations, 95),
     .help = "Duration that 95 of 100 attempts did not exceed."},
    {"duration_p99_seconds", "P99", "99 % took at most", FIELD_QUANTILE(probe_state, durations, 99),
     .help = "Duration that 99 of 100 attempts did not exceed."},
    {"history", "HISTORY", "history", FIELD_WRITE(TEXT, write_history),
     .help = "Last attempts, the newest at the right: + passed, ! failed, ? unclear."},
    {"late_seconds", NULL, "asked late by", IS(SPAN, late_ns),
     .known = FIELD_WHILE(probe_state, attempts),
     .help = "Delay of the last attempt after the time it was due."},
    {"last_success_seconds", NULL, "last success, ago", IS(AGO, success_started),
     .help = "Time since the last successful attempt."},
    {"first_failure_seconds", NULL, "failing for", IS(AGO, failure_started),
     .help = "Time since the first failure after that attempt."},
    {"readable", NULL, "readable", FIELD_GET(FLAG, is_readable),
     .help = "Whether the last attempt could read the storage, if the probe tests that."},
    {FIELD_GET(FLAG, is_store_readable), FIELD_GAUGE("regha_store_readable", .label = label_name),
     .help = "Whether the storage can be read; its only label is probe."},
    {"writable", NULL, "writable", FIELD_GET(FLAG, is_writable),
     .help = "Whether the last attempt could write to the storage, if the probe tests that."},
    {FIELD_GET(FLAG, is_store_writable), FIELD_GAUGE("regha_store_writable", .label = label_name),
     .help = "Whether the storage can be written to; its only label is probe."},
    {"write_quorum", NULL, "write quorum", IS(ID, write_quorum),
     .help = "Drives that MinIO needs for writing."},
    {"read_quorum", NULL, "read quorum", IS(ID, read_quorum),
     .help = "Drives that MinIO needs for reading."},
    {"server_status", NULL, "server status", IS(TEXT, server_status),
     .help = "Status that MinIO reports."},
    {"last_result", "LAST RESULT", "last result", IS(TEXT, text),
     .help = "Result of the last attempt in words."},
    {.help = NULL},
};

const struct field_table fields_probe = {
    .title = "Probes",
    .command = "show probes",
    .empty = "no probes",
    .fields = fields,
    .each = each_probe,
    .label = label_probe,
    .labels = "probe, type, scope",
};
