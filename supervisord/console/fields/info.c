/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/os/version.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/console/health/health.h"
#include "supervisord/world/redact.h"

static void visit_local_node(struct field_iterator *iterator)
{
    field_visit_object(iterator, iterator->ctx.world, 0);
}

FIELD_DEFINE_STRUCT_GETTER(get_settings, world, object->settings)
FIELD_DEFINE_STRUCT_GETTER(get_local_node_settings, world,
                           settings_get_local_node(object->settings))
FIELD_DEFINE_STRUCT_GETTER(get_request_counters, world, object->request_counters)
FIELD_DEFINE_STRUCT_GETTER(get_probe_start_delay_histogram, world,
                           object->probes ? probe_set_get_start_delay_histogram(object->probes)
                                          : NULL)
FIELD_DEFINE_STRUCT_GETTER(get_field_context, world, ctx)
FIELD_DEFINE_TEXT_WRITER(write_version, world, version_get())
FIELD_DEFINE_TEXT_WRITER(write_overall_vrrp_state, world, world_overall_vrrp_state_name(object))
FIELD_DEFINE_TEXT_WRITER(write_reload_result, world,
                         object->reload_stats.attempt_count == 0 ? "no reload yet"
                         : object->reload_stats.last_succeeded   ? "done"
                                                                 : "refused")
FIELD_DEFINE_NUMBER_GETTER(get_node_health_level, world,
                           health_write_issues(object, ctx->now, NULL))
FIELD_DEFINE_NUMBER_GETTER(get_own_health_level, world, health_evaluate_own(object, ctx->now))
FIELD_DEFINE_ENUM_NAME_FN(get_health_status_name, health_status_name, health_level)
FIELD_DEFINE_ENUM_NAME_FN(get_operator_mode_name, operator_mode_name, operator_mode)
FIELD_DEFINE_ENUM_NAME_FN(get_request_drop_reason_name, request_frame_drop_reason_name,
                          request_frame_drop_reason)
FIELD_DEFINE_ENUM_NAME_FN(get_request_type_name, request_transport_type_name, request_type)
FIELD_DEFINE_ENUM_NAME_FN(get_request_outcome_name, request_transport_outcome_name, request_outcome)

FIELD_DEFINE_NUMBER_GETTER(get_time_in_operator_mode_ns, world,
                           object->wall_ns - object->overrides.mode_set_at_wall_ns)
FIELD_DEFINE_NUMBER_GETTER(is_automation_paused, world,
                           operator_is_paused(&object->overrides, object->wall_ns))

FIELD_DEFINE_NUMBER_GETTER(did_last_reload_succeed, world,
                           object->reload_stats.attempt_count == 0 ||
                               object->reload_stats.last_succeeded)
FIELD_DEFINE_NUMBER_GETTER(count_probes, world,
                           object->probes ? (int64_t)probe_set_count(object->probes) : 0)

/* Writes one Prometheus series for each probe that an operator has disabled. */
static void write_disabled_probe_samples(const struct metric *metric, struct metric_labels *labels,
                                         const struct field_context *ctx)
{
    const struct operator_overrides *state = &ctx->world->overrides;

    for (size_t i = 0; i < state->disabled_probe_count; i++)
        metric_write_integer_with_label(metric, labels, "probe", state->disabled_probes[i].name, 1);
}

static int64_t count_peers(const struct world *world, bool only_reachable)
{
    int64_t count = 0;

    for (size_t i = 0; i < world->node_count; i++)
        count += !world->nodes[i]->is_local && (!only_reachable || world->nodes[i]->is_reachable);
    return count;
}

FIELD_DEFINE_NUMBER_GETTER(count_configured_peers, world, count_peers(object, false))
FIELD_DEFINE_NUMBER_GETTER(count_reachable_peers, world, count_peers(object, true))

static void write_connected_process_count(const struct field_context *ctx, FILE *out)
{
    int count = 0;

    for (int kind = 0; kind < WORLD_PROCESS_COUNT; kind++)
        count += ctx->world->processes[kind].is_connected;
    fprintf(out, "%d of %d", count, WORLD_PROCESS_COUNT);
}

/*
 * Writes the Prometheus counters of control commands. The series for the result "done" always
 * exists; series for other results appear when they first occur.
 */
static void write_command_counter_samples(const struct metric *metric, struct metric_labels *labels,
                                          const struct field_context *ctx)
{
    const struct world *world = ctx->world;

    for (int i = 0; i < WORLD_COMMANDS_MAX * WORLD_COMMAND_RESULT_COUNT; i++) {
        const int command_index = i / WORLD_COMMAND_RESULT_COUNT,
                  result = i % WORLD_COMMAND_RESULT_COUNT;
        const bool is_unknown = command_index == WORLD_COMMANDS_MAX - 1;
        const uint64_t count = world->command_result_counts[command_index][result];

        if ((!world->command_names[command_index] && !is_unknown) ||
            (count == 0 && (result != WORLD_COMMAND_DONE || is_unknown)))
            continue;
        labels->used_bytes = 0;
        metric_add_label(labels, "verb",
                         is_unknown ? "unknown" : world->command_names[command_index]);
        metric_write_integer_with_label(
            metric, labels, "result", world_command_result_name((enum world_command_result)result),
            count);
    }
}

/*
 * Writes the Prometheus counters of requests between nodes for one direction, outgoing or incoming.
 * The series for the outcome "done" always exists; others appear when they first occur.
 */
static void write_request_samples_for_direction(
    const struct metric *metric, const char *direction,
    const uint64_t counts[REQUEST_TYPE_COUNT + 1][REQUEST_OUTCOME_COUNT])
{
    for (int i = 0; i < (REQUEST_TYPE_COUNT + 1) * REQUEST_OUTCOME_COUNT; i++) {
        const int type = i / REQUEST_OUTCOME_COUNT, outcome = i % REQUEST_OUTCOME_COUNT;
        struct metric_labels labels = {0};

        if (counts[type][outcome] == 0 && outcome != REQUEST_OUTCOME_SUCCEEDED)
            continue;
        metric_add_label(&labels, "side", direction);
        metric_add_label(&labels, "type", get_request_type_name(type));
        metric_write_integer_with_label(metric, &labels, "result",
                                        get_request_outcome_name(outcome), counts[type][outcome]);
    }
}

static void write_request_counter_samples(const struct metric *metric, struct metric_labels *labels,
                                          const struct field_context *ctx)
{
    (void)labels; /* Unused, because write_request_samples_for_direction() builds its own labels. */
    write_request_samples_for_direction(metric, "asked",
                                        ctx->world->request_counters->outgoing_counts);
    write_request_samples_for_direction(metric, "served",
                                        ctx->world->request_counters->incoming_counts);
}

/* Every code has a series, so that a series exists before and after its issue. */
static void write_issue_count_samples(const struct metric *metric, struct metric_labels *labels,
                                      const struct field_context *ctx)
{
    uint64_t counts[HEALTH_CODE_COUNT];

    health_count_issues(ctx->world, ctx->now, counts);
    for (enum health_code code = 0; code < HEALTH_CODE_COUNT; code++)
        metric_write_integer_with_label(metric, labels, "code", health_code_name(code),
                                        counts[code]);
}

#define DAEMON_STATE_FIELD(kind, member) FIELD_FROM_MEMBER(kind, world, member)

static const struct field node_info_fields[] = {
    {"node", "node", FIELD_FROM_MEMBER(OPTIONAL_STRING, settings_node, name),
     .get_containing_struct = get_local_node_settings, .help = "Name of this node."},
    {"cluster", "cluster", FIELD_FROM_MEMBER(OPTIONAL_STRING, settings, cluster.name),
     .get_containing_struct = get_settings, .help = "Name of the cluster."},
    {"version", "version", FIELD_FROM_TEXT_WRITER(STRING, write_version),
     FIELD_INFO_METRIC("regha_build_info", "version"), .help = "Version of reghad."},
    {"pid", "pid", DAEMON_STATE_FIELD(NUMBER, processes[WORLD_PROCESS_REGHAD].stats.pid),
     .help = "Process ID of reghad."},
    {"role", "role", FIELD_FROM_TEXT_WRITER(STRING, write_overall_vrrp_state),
     .help = "VRRP state of this node's virtual routers, or mixed if they differ."},
    {"health", "health", FIELD_FROM_GETTER(STATE, get_node_health_level),
     .get_enum_name = get_health_status_name, .enum_end = HEALTH_DOWN + 1,
     FIELD_GAUGE_METRIC("regha_cluster_health", "state"),
     .help = "Overall health as reghactl show health reports it, including the problems of other "
             "nodes."},
    {"own_health", NULL, FIELD_FROM_GETTER(STATE, get_own_health_level),
     .get_enum_name = get_health_status_name, .enum_end = HEALTH_DOWN + 1,
     FIELD_GAUGE_METRIC("regha_health", "state"),
     .help = "Health of this node, without the problems that other nodes report."},
    {FIELD_GAUGE_METRIC("regha_health_issues", "code", .write_samples = write_issue_count_samples),
     .help = "Problems and notes that this node has found itself, by health code."},
    {FIELD_FROM_GETTER(NUMBER, count_configured_peers), FIELD_GAUGE_METRIC("regha_peers_expected"),
     .help = "Other nodes in the configuration."},
    {FIELD_FROM_GETTER(NUMBER, count_reachable_peers), FIELD_GAUGE_METRIC("regha_peers_reachable"),
     .help = "Other nodes that are reachable."},
    {"mode", "mode",
     FIELD_FROM_STATE_MEMBER(world, overrides.mode, get_operator_mode_name, OPERATOR_MODE_COUNT),
     FIELD_GAUGE_METRIC("regha_maintenance", "state"),
     .help = "Mode that an operator set for this node."},
    {"mode_seconds", "mode set", FIELD_FROM_GETTER(DURATION, get_time_in_operator_mode_ns),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world, overrides.mode_set_at_wall_ns),
     .help = "Time since an operator set the mode."},
    {"mode_uid", "mode set by uid", DAEMON_STATE_FIELD(NUMBER, overrides.mode_set_by_uid),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world, overrides.mode_set_at_wall_ns),
     .help = "User ID of the operator who set the mode."},
    {FIELD_FROM_GETTER(FLAG, is_automation_paused), FIELD_GAUGE_METRIC("regha_paused"),
     .help = "Whether an operator paused automatic reactions to probes."},
    {"paused_until", "paused until", DAEMON_STATE_FIELD(WALL_TIME, overrides.paused_until_wall_ns),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_automation_paused), .infinite_time_text = "resumed",
     .help = "Time when the pause ends, or the value resumed if the pause lasts until reghactl "
             "resume is run."},
    {"paused_uid", "paused by uid", DAEMON_STATE_FIELD(NUMBER, overrides.paused_by_uid),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_automation_paused),
     .help = "User ID of the operator who paused automatic reactions to probes."},
    {"started", "started", DAEMON_STATE_FIELD(WALL_TIME, started_wall_ns),
     FIELD_GAUGE_METRIC("process_start_time_seconds"), .help = "Time when reghad was started."},
    {"uptime_seconds", "running for", DAEMON_STATE_FIELD(ELAPSED, started_at),
     .help = "Time since reghad was started."},
    {"configuration", "configuration", DAEMON_STATE_FIELD(STRING, settings_path),
     .help = "Path of the configuration file."},
    {"last_reload", "last reload", FIELD_FROM_TEXT_WRITER(STRING, write_reload_result),
     .help = "Result of the last reload of the configuration."},
    {FIELD_FROM_GETTER(FLAG, did_last_reload_succeed), FIELD_GAUGE_METRIC("regha_reload_success"),
     .help = "Whether the last reload was applied."},
    {DAEMON_STATE_FIELD(NUMBER, reload_stats.failure_count),
     FIELD_COUNTER_METRIC("regha_reload_failures_total"), .help = "Reloads that were refused."},
    {"last_reload_time", "last reload at",
     DAEMON_STATE_FIELD(WALL_TIME, reload_stats.last_attempt_wall_ns),
     .help = "Time of the last reload."},
    {"routers", "virtual routers", DAEMON_STATE_FIELD(NUMBER, router_count),
     .help = "Virtual routers; one with IPv4 and IPv6 counts twice."},
    {"registries", "registries", DAEMON_STATE_FIELD(NUMBER, registry_count),
     .help = "Number of configured registries."},
    {"probes", "probes", FIELD_FROM_GETTER(NUMBER, count_probes),
     .help = "Number of configured probes."},
    {"probes_late_p99_seconds", "probe delay p99", .kind = FIELD_KIND_QUANTILE, .percentile = 99,
     .get_containing_struct = get_probe_start_delay_histogram,
     FIELD_HISTOGRAM_METRIC("regha_probe_lateness_seconds"),
     .help = "How late probe attempts started, compared with their schedule."},
    {FIELD_GAUGE_METRIC("regha_probe_disabled", "probe",
                        .write_samples = write_disabled_probe_samples),
     .help = "Probes that an operator disabled; enabled probes are not listed."},
    {"nodes", "nodes", DAEMON_STATE_FIELD(NUMBER, node_count),
     .help = "Nodes in the configuration, including this one."},
    {"processes", "processes running",
     FIELD_FROM_TEXT_WRITER(STRING, write_connected_process_count),
     .help = "Running and expected regha processes on this node."},
    {DAEMON_STATE_FIELD(NUMBER, breakers.peer_count), FIELD_GAUGE_METRIC("regha_breaker_peers"),
     .help = "Storage peers that the circuit breaker watches."},
    {"events", "events", DAEMON_STATE_FIELD(NUMBER, event_count),
     FIELD_COUNTER_METRIC("regha_events_total"), .help = "Events recorded since reghad started."},
    {"commands_done", "commands done", DAEMON_STATE_FIELD(NUMBER, command_counts[0]),
     FIELD_COUNTER_METRIC("regha_control_commands_total", "verb, result",
                          .write_samples = write_command_counter_samples),
     .help = "Commands on the control socket, by result."},
    {"commands_refused", "commands refused", DAEMON_STATE_FIELD(NUMBER, command_counts[1]),
     .help = "Commands on the control socket that were refused or failed."},
    {.valid_if = FIELD_IF_MEMBER_NONZERO(world, request_counters),
     FIELD_COUNTER_METRIC("regha_requests_total", "side, type, result",
                          .write_samples = write_request_counter_samples),
     .help = "Requests between this node and the others, by type and result."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, request_counters, rejected_connection_counts,
                              get_request_drop_reason_name, REQUEST_FRAME_ACCEPTED + 1,
                              REQUEST_FRAME_DROP_REASON_COUNT),
     .get_containing_struct = get_request_counters,
     FIELD_COUNTER_METRIC("regha_requests_rejected_total", "reason"),
     .help = "Connections between nodes that were closed as invalid, by reason."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world, issuer_counters.outcomes,
                              issuer_message_get_outcome_name, 0, ISSUER_OUTCOME_COUNT),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world, has_issuer_counters),
     FIELD_COUNTER_METRIC("regha_logins_total", "result"),
     .help = "Token requests, by result. A wrong password is first rejected, then repeated."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world, issuer_counters.limits,
                              issuer_message_get_limit_name, 0, ISSUER_LIMIT_COUNT),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world, has_issuer_counters),
     FIELD_COUNTER_METRIC("regha_issuer_limits_reached_total", "limit"),
     .help = "Connections that reached a load limit of regha-issuer."},
    {DAEMON_STATE_FIELD(DURATION, processes[WORLD_PROCESS_REGHAD].stats.cpu_time_ns),
     FIELD_COUNTER_METRIC("process_cpu_seconds_total"), .help = "User and system time of reghad."},
    {DAEMON_STATE_FIELD(NUMBER, processes[WORLD_PROCESS_REGHAD].stats.resident_memory_bytes),
     FIELD_GAUGE_METRIC("process_resident_memory_bytes"), .help = "Resident memory of reghad."},
    {FIELD_FROM_MEMBER(NUMBER, field_context, open_fd_count),
     .get_containing_struct = get_field_context, FIELD_GAUGE_METRIC("process_open_fds"),
     .help = "Files that reghad has open."},
    {FIELD_FROM_MEMBER(NUMBER, field_context, max_open_fds),
     .get_containing_struct = get_field_context, FIELD_GAUGE_METRIC("process_max_fds"),
     .help = "Limit on reghad's open files."},
    {FIELD_FROM_MEMBER(NONZERO_NUMBER, world, previous_ca_expiry_s),
     FIELD_GAUGE_METRIC("regha_previous_ca_expiry_timestamp_seconds"),
     .help = "When the previous certificate of regha's CA expires, which clients may still have."},
    {.help = NULL},
};

const struct field_table node_info_field_table = {.title = "This node",
                                                  .show_command = "show info",
                                                  .fields = node_info_fields,
                                                  .for_each_object = visit_local_node};

static void write_kernel_version(const struct field_context *ctx, FILE *out)
{
    struct utsname host;

    (void)ctx; /* Unused: the kernel version comes from uname(). */
    if (uname(&host) == 0)
        fprintf(out, "%s %s", host.sysname, host.release);
}

FIELD_DEFINE_TEXT_WRITER(write_compiler_version, world, __VERSION__)

static const struct field version_fields[] = {
    {"reghad", "reghad", FIELD_FROM_TEXT_WRITER(STRING, write_version),
     .help = "Version of reghad."},
    {"regha_vrrp", "regha-vrrp",
     DAEMON_STATE_FIELD(OPTIONAL_STRING, processes[WORLD_PROCESS_VRRP].stats.version),
     .help = "Version of regha-vrrp."},
    {"regha_net", "regha-net",
     DAEMON_STATE_FIELD(OPTIONAL_STRING, processes[WORLD_PROCESS_NET].stats.version),
     .help = "Version of regha-net."},
    {"regha_launcher", "regha-launcher",
     DAEMON_STATE_FIELD(OPTIONAL_STRING, processes[WORLD_PROCESS_LAUNCHER].stats.version),
     .help = "Version of regha-launcher."},
    {"kernel", "kernel", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_kernel_version),
     .help = "Name and version of the kernel."},
    {"compiler", "compiler", FIELD_FROM_TEXT_WRITER(STRING, write_compiler_version),
     .help = "The compiler that built reghad."},
    {.help = NULL},
};

const struct field_table version_field_table = {.title = "Versions",
                                                .show_command = "show version",
                                                .fields = version_fields,
                                                .for_each_object = visit_local_node};

static void visit_environment_variables(struct field_iterator *iterator)
{
    for (char **entry = environ; entry && *entry; entry++)
        field_visit_object(iterator, *entry, strcspn(*entry, "="));
}

static void write_env_variable_name(const struct field_context *ctx, FILE *out)
{
    fprintf(out, "%.*s", (int)ctx->index, (const char *)ctx->object);
}

static void write_env_variable_value(const struct field_context *ctx, FILE *out)
{
    const char *entry = ctx->object;

    if (redact_is_secret_name(entry, ctx->index))
        fputs(REDACT_REPLACEMENT_TEXT, out);
    else
        fputs(entry[ctx->index] == '=' ? entry + ctx->index + 1 : "", out);
}

static const struct field environment_fields[] = {
    {"name", "NAME", FIELD_FROM_TEXT_WRITER(STRING, write_env_variable_name),
     .help = "Name of the variable."},
    {"value", "VALUE", FIELD_FROM_TEXT_WRITER(STRING, write_env_variable_value),
     .help = "Value of the variable; hidden if the name suggests a secret."},
    {.help = NULL},
};

const struct field_table environment_field_table = {.title = "Environment of reghad",
                                                    .show_command = "show env",
                                                    .empty_message = "the environment is empty",
                                                    .fields = environment_fields,
                                                    .for_each_object = visit_environment_variables};
