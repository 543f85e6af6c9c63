/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "supervisord/cluster/requests.h"
#include "supervisord/console/fields.h"
#include "supervisord/console/trouble.h"
#include "supervisord/world/redact.h"

static void one_world(struct field_walk *walk)
{
    field_visit(walk, walk->of.world, 0);
}

FIELD_PART(settings_of, world, it->settings)
FIELD_PART(self_of, world,
           it->settings->self == SETTINGS_NO_NODE ? NULL : &it->settings->nodes[it->settings->self])
FIELD_PART(requests_of, world, it->requests)
FIELD_PART(lateness_of, world, it->probes ? probe_set_lateness(it->probes) : NULL)
FIELD_PART(moment_of, world, of)
FIELD_TEXT(write_version, world, REGHA_VERSION)
FIELD_TEXT(write_role, world, world_role(it))
FIELD_TEXT(write_reload, world,
           it->reload.attempts == 0    ? "never asked for"
           : it->reload.last_succeeded ? "done"
                                       : "refused")
FIELD_NUMBER(health, world, trouble_write(it, of->now, NULL))
FIELD_NAMES(health_name, trouble_health_name, trouble_level)
FIELD_NAMES(mode_name, operator_mode_name, operator_mode)
FIELD_NAMES(drop_name, request_frame_drop_name, request_frame_drop)
FIELD_NAMES(type_name, requests_type_name, requests_type)
FIELD_NAMES(outcome_name, requests_outcome_name, requests_outcome)

FIELD_NUMBER(mode_age_ns, world, it->wall_ns - it->operator.mode_wall_ns)
FIELD_NUMBER(is_paused, world, operator_is_paused(&it->operator, it->wall_ns))

FIELD_NUMBER(is_reloaded, world, it->reload.attempts == 0 || it->reload.last_succeeded)
FIELD_NUMBER(count_probes, world, it->probes ? (int64_t)probe_set_count(it->probes) : 0)

/* One that people disabled has a series, and the others have none. */
static void measure_disabled(const struct metric *metric, struct metric_labels *labels,
                             const struct field_of *of)
{
    const struct operator_state *state = &of->world->operator;

    for (size_t at = 0; at < state->probe_count; at++)
        metric_count_of(metric, labels, "probe", state->probes[at].name, 1);
}

static int64_t count_others(const struct world *world, bool reachable)
{
    int64_t count = 0;

    for (size_t at = 0; at < world->node_count; at++)
        count += !world->nodes[at]->self && (!reachable || world->nodes[at]->reachable);
    return count;
}

FIELD_NUMBER(expected_nodes, world, count_others(it, false))
FIELD_NUMBER(reachable_nodes, world, count_others(it, true))

static void write_processes(const struct field_of *of, FILE *out)
{
    int count = 0;

    for (int kind = 0; kind < WORLD_PROCESSES; kind++)
        count += of->world->processes[kind].connected;
    fprintf(out, "%d of %d", count, WORLD_PROCESSES);
}

/* Every verb has a series for "done" from the start, the other results once they occurred. */
static void measure_commands(const struct metric *metric, struct metric_labels *labels,
                             const struct field_of *of)
{
    const struct world *world = of->world;

    for (int i = 0; i < WORLD_COMMANDS_MAX * WORLD_RESULTS; i++) {
        const int at = i / WORLD_RESULTS, result = i % WORLD_RESULTS;
        const bool is_unknown = at == WORLD_COMMANDS_MAX - 1;
        const uint64_t count = world->command_results[at][result];

        if ((!world->command_words[at] && !is_unknown) ||
            (count == 0 && (result != WORLD_DONE || is_unknown)))
            continue;
        labels->used = 0;
        metric_label(labels, "verb", is_unknown ? "unknown" : world->command_words[at]);
        metric_count_of(metric, labels, "result", world_result_name((enum world_result)result),
                        count);
    }
}

/* A series for each type that was ever used, and each way it ended. */
static void measure_side(const struct metric *metric, const char *side,
                         const uint64_t counts[REQUESTS_TYPES + 1][REQUESTS_OUTCOMES])
{
    for (int i = 0; i < (REQUESTS_TYPES + 1) * REQUESTS_OUTCOMES; i++) {
        const int type = i / REQUESTS_OUTCOMES, outcome = i % REQUESTS_OUTCOMES;
        struct metric_labels labels = {0};

        if (counts[type][outcome] == 0 && outcome != REQUESTS_DONE)
            continue;
        metric_label(&labels, "side", side);
        metric_label(&labels, "type", type_name(type));
        metric_count_of(metric, &labels, "result", outcome_name(outcome), counts[type][outcome]);
    }
}

static void measure_requests(const struct metric *metric, struct metric_labels *labels,
                             const struct field_of *of)
{
    (void)labels; /* there are none yet */
    measure_side(metric, "asked", of->world->requests->sent);
    measure_side(metric, "served", of->world->requests->served);
}

#define IS(kind, member) FIELD_IS(kind, world, member)

static const struct field info_fields[] = {
    {"node", "node", FIELD_IS(TEXT, settings_node, name), .part = self_of,
     .help = "Name of this node."},
    {"cluster", "cluster", FIELD_IS(TEXT, settings, cluster.name), .part = settings_of,
     .help = "Name of the cluster."},
    {"version", "version", FIELD_WRITE(NAME, write_version),
     FIELD_INFO("regha_build_info", "version"), .help = "Version of reghad."},
    {"pid", "pid", IS(NUMBER, processes[WORLD_REGHAD].state.pid), .help = "Process ID of reghad."},
    {"role", "role", FIELD_WRITE(NAME, write_role),
     .help = "State that all virtual routers here have, or mixed."},
    {"health", "health", FIELD_GET(STATE, health), .name = health_name, .end = TROUBLE_DOWN + 1,
     FIELD_GAUGE("regha_health", "state"),
     .help = "Health of this node, as in reghactl show health."},
    {FIELD_GET(NUMBER, expected_nodes), FIELD_GAUGE("regha_peers_expected"),
     .help = "Other nodes in the configuration."},
    {FIELD_GET(NUMBER, reachable_nodes), FIELD_GAUGE("regha_peers_reachable"),
     .help = "Other nodes that are heard."},
    {"mode", "mode", FIELD_STATE(world, operator.mode, mode_name, OPERATOR_MODES),
     FIELD_GAUGE("regha_maintenance", "state"), .help = "Mode that an operator set for this node."},
    {"mode_seconds", "said, ago", FIELD_GET(SPAN, mode_age_ns),
     .known = FIELD_WHILE(world, operator.mode_wall_ns),
     .help = "Time since an operator set the mode."},
    {"mode_uid", "by uid", IS(NUMBER, operator.mode_uid),
     .known = FIELD_WHILE(world, operator.mode_wall_ns), .help = "User ID of that operator."},
    {FIELD_GET(FLAG, is_paused), FIELD_GAUGE("regha_paused"),
     .help = "Whether an operator paused automatic changes."},
    {"paused_until", "paused until", IS(TIME, operator.paused_until_wall_ns),
     .known = FIELD_IF(is_paused), .forever = "resumed",
     .help = "End of the pause, or the word resumed if it lasts until reghactl resume."},
    {"paused_uid", "paused by uid", IS(NUMBER, operator.paused_uid), .known = FIELD_IF(is_paused),
     .help = "User ID of the operator who paused automatic changes."},
    {"started", "started", IS(TIME, started_wall_ns), FIELD_GAUGE("process_start_time_seconds"),
     .help = "Time when reghad was started."},
    {"uptime_seconds", "running for", IS(SINCE, started), .help = "Time since reghad was started."},
    {"configuration", "configuration", IS(NAME, settings_path),
     .help = "Path of the configuration file."},
    {"last_reload", "last reload", FIELD_WRITE(NAME, write_reload),
     .help = "Result of the last reload of the configuration."},
    {FIELD_GET(FLAG, is_reloaded), FIELD_GAUGE("regha_reload_success"),
     .help = "Whether the last reload was applied."},
    {IS(NUMBER, reload.failures), FIELD_COUNTER("regha_reload_failures_total"),
     .help = "Reloads that were refused."},
    {"last_reload_time", "at", IS(TIME, reload.last_wall_ns), .help = "Time of the last reload."},
    {"routers", "virtual routers", IS(NUMBER, router_count),
     .help = "Virtual routers; one with IPv4 and IPv6 counts twice."},
    {"registries", "registries", IS(NUMBER, registry_count), .help = "Registries."},
    {"probes", "probes", FIELD_GET(NUMBER, count_probes), .help = "Probes."},
    {"probes_late_p99_seconds", "99 % asked late by", .kind = FIELD_KIND_QUANTILE, .percent = 99,
     .part = lateness_of, FIELD_HISTOGRAM("regha_probe_lateness_seconds"),
     .help = "Delay of probe attempts after the time they were due."},
    {FIELD_GAUGE("regha_probe_disabled", "probe", .measure = measure_disabled),
     .help = "Probes that an operator disabled; the others have no series."},
    {"nodes", "nodes", IS(NUMBER, node_count),
     .help = "Nodes in the configuration, including this one."},
    {"processes", "processes here", FIELD_WRITE(NAME, write_processes),
     .help = "Processes of regha on this node that run, out of all."},
    {IS(NUMBER, breakers.peer_count), FIELD_GAUGE("regha_breaker_peers"),
     .help = "Storage peers that the circuit breaker watches."},
    {"events", "events", IS(NUMBER, event_count), FIELD_COUNTER("regha_events_total"),
     .help = "Events of every kind."},
    {"commands_done", "commands done", IS(NUMBER, commands[0]),
     FIELD_COUNTER("regha_control_commands_total", "verb, result", .measure = measure_commands),
     .help = "Commands on the control socket, by result."},
    {"commands_refused", "commands refused", IS(NUMBER, commands[1]),
     .help = "Commands on the control socket that were refused or failed."},
    {.known = FIELD_WHILE(world, requests),
     FIELD_COUNTER("regha_requests_total", "side, type, result", .measure = measure_requests),
     .help = "Requests between this node and the others, by type and result."},
    {FIELD_COUNTS(COUNTS, requests_counters, rejected, drop_name, REQUEST_FRAME_ACCEPTED + 1,
                  REQUEST_FRAME_DROPS),
     .part = requests_of, FIELD_COUNTER("regha_requests_rejected_total", "reason"),
     .help = "Connections between nodes that were closed as invalid, by reason."},
    {IS(SPAN, processes[WORLD_REGHAD].state.cpu_ns), FIELD_COUNTER("process_cpu_seconds_total"),
     .help = "User and system time of reghad."},
    {IS(NUMBER, processes[WORLD_REGHAD].state.resident_bytes),
     FIELD_GAUGE("process_resident_memory_bytes"), .help = "Resident memory of reghad."},
    {FIELD_IS(NUMBER, field_of, open_files), .part = moment_of, FIELD_GAUGE("process_open_fds"),
     .help = "Files that reghad has open."},
    {FIELD_IS(NUMBER, field_of, most_files), .part = moment_of, FIELD_GAUGE("process_max_fds"),
     .help = "Files that reghad may have open."},
    {.help = NULL},
};

const struct field_table fields_info = {
    .title = "This node", .command = "show info", .fields = info_fields, .each = one_world};

static void write_kernel(const struct field_of *of, FILE *out)
{
    struct utsname host;

    (void)of; /* all programs of this host have the same */
    if (uname(&host) == 0)
        fprintf(out, "%s %s", host.sysname, host.release);
}

FIELD_TEXT(write_compiler, world, __VERSION__)

static const struct field version_fields[] = {
    {"reghad", "reghad", FIELD_WRITE(NAME, write_version), .help = "Version of reghad."},
    {"regha_vrrp", "regha-vrrp", IS(TEXT, processes[WORLD_VRRP].state.version),
     .help = "Version of regha-vrrp."},
    {"regha_net", "regha-net", IS(TEXT, processes[WORLD_NET].state.version),
     .help = "Version of regha-net."},
    {"regha_launcher", "regha-launcher", IS(TEXT, processes[WORLD_LAUNCHER].state.version),
     .help = "Version of regha-launcher."},
    {"kernel", "kernel", FIELD_WRITE(TEXT, write_kernel),
     .help = "Name and version of the kernel."},
    {"compiler", "compiler", FIELD_WRITE(NAME, write_compiler),
     .help = "The compiler that built reghad."},
    {.help = NULL},
};

const struct field_table fields_version = {
    .title = "Versions", .command = "show version", .fields = version_fields, .each = one_world};

static void each_variable(struct field_walk *walk)
{
    for (char **entry = environ; entry && *entry; entry++)
        field_visit(walk, *entry, strcspn(*entry, "="));
}

static void write_variable(const struct field_of *of, FILE *out)
{
    fprintf(out, "%.*s", (int)of->at, (const char *)of->object);
}

static void write_content(const struct field_of *of, FILE *out)
{
    const char *entry = of->object;

    if (redact_is_secret(entry, of->at))
        fputs(REDACT_HIDDEN, out);
    else
        fputs(entry[of->at] == '=' ? entry + of->at + 1 : "", out);
}

static const struct field environment_fields[] = {
    {"name", "NAME", FIELD_WRITE(NAME, write_variable), .help = "Name of the variable."},
    {"value", "VALUE", FIELD_WRITE(NAME, write_content),
     .help = "Its value, unless the name says that it may be a secret."},
    {.help = NULL},
};

const struct field_table fields_environment = {.title = "Environment of reghad",
                                               .command = "show env",
                                               .empty = "the environment is empty",
                                               .fields = environment_fields,
                                               .each = each_variable};
