/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/registry.h"

#include "supervisord/world/clients.h"

void fields_registry_visit_all(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->registry_count; i++)
        field_visit(walk, walk->ctx.world->registries[i], i);
}

void fields_registry_label(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_registry *registry = ctx->object;

    metric_add_label(labels, "registry", registry->settings.params.name);
}

void fields_registry_write_bundle(const struct field_context *ctx, FILE *out)
{
    const struct world_registry *registry = ctx->object;
    const struct world_bundle *bundle = &registry->bundle;

    if (!bundle->is_ready)
        fputs("awaited", out);
    else if (bundle->generation == 0)
        fputs("own files", out);
    else
        fputs(bundle->is_confirmed ? "confirmed" : "unconfirmed", out);
}

FIELD_DEFINE_NUMBER(is_running, world_registry, object->is_reported && object->status.pid != 0)
FIELD_DEFINE_NAMES(state_name, registry_message_state_name, registry_state)
FIELD_DEFINE_NAMES(cause_name, registry_message_cause_name, registry_exit_cause)

static const char *mode_name(int mode)
{
    return mode == RUN_MODE_ACTIVE_ACTIVE ? "active-active" : "active-standby";
}

static const char *backend_name(int backend)
{
    return backend == REGISTRY_BACKEND_SYSTEMD ? "systemd" : "exec";
}

static const char *hook_state_name(int state)
{
    return registry_message_hook_state_name((unsigned)state);
}

FIELD_DEFINE_NUMBER(is_purging_enabled, world_registry, !object->status.no_upload_purging)

/*
 * Writes the bundle info metric. Its digest label is that of the running registry's configuration,
 * or of the local files if no registry runs.
 */
static void emit_bundle(const struct metric *metric, struct metric_labels *labels,
                        const struct field_context *ctx)
{
    const struct world_registry *registry = ctx->object;
    const char *digest =
        registry->status.pid ? registry->status.digest : registry->status.local_config_digest;
    char generation[24];

    if (digest[0] == '\0')
        return;
    snprintf(generation, sizeof(generation), "%llu",
             (unsigned long long)registry->bundle.generation);
    metric_add_label(labels, "digest", digest);
    metric_write_count_with_label(metric, labels, "generation", generation, 1);
}

static enum world_clients_status client_reachability_of(const struct field_context *ctx)
{
    return world_clients_evaluate(ctx->world, ctx->object, ctx->now, NULL);
}

static void write_clients(const struct field_context *ctx, FILE *out)
{
    fputs(world_clients_name(client_reachability_of(ctx)), out);
}

/*
 * Writes whether clients are served at the virtual address. The series is omitted if no other node
 * probes the registry, so that a single node does not trigger an alert.
 */
static void emit_clients(const struct metric *metric, struct metric_labels *labels,
                         const struct field_context *ctx)
{
    const enum world_clients_status clients = client_reachability_of(ctx);

    if (clients != WORLD_CLIENTS_UNKNOWN)
        metric_write_count(metric, labels, clients != WORLD_CLIENTS_NOT_SERVED);
}

#define VALUE(kind, member) FIELD_VALUE(kind, world_registry, member)
#define IF_STATUS_REPORTED  FIELDS_REGISTRY_IF_REPORTED

static const struct field fields[] = {
    {"name", "NAME", VALUE(NAME, settings.params.name), .help = "Name of the registry."},
    {"follows", "FOLLOWS", VALUE(NAME, settings.follows),
     .help = "Virtual router that the registry follows."},
    {"mode", NULL, FIELD_ENUM(world_registry, settings.mode, mode_name),
     .help = "active-active if it runs everywhere, active-standby if with the Active only."},
    {"state", "STATE", FIELD_STATE(world_registry, status.state, state_name, REGISTRY_STATE_COUNT),
     .known = IF_STATUS_REPORTED, FIELD_GAUGE("regha_registry_state", "state"),
     .help = "State of the registry on this node."},
    {"pid", "PID", VALUE(ID, status.pid), .known = IF_STATUS_REPORTED,
     .help = "Process ID of the registry."},
    {"run_seconds", "FOR", VALUE(AGO, status.started_ns), .known = FIELD_IF(is_running),
     .help = "Time since the process was started."},
    {"starts", "STARTS", VALUE(NUMBER, status.start_count), .known = IF_STATUS_REPORTED,
     FIELD_COUNTER("regha_registry_starts_total"), .help = "Starts of the registry."},
    {"clients", "CLIENTS", FIELD_WRITE(NAME, write_clients),
     FIELD_GAUGE("regha_registry_clients_served", .emit = emit_clients),
     .help = "Whether other nodes are served there: served, partly, not served."},
    {"exits", "ENDS",
     FIELD_COUNTS(COUNTS, world_registry, status.exit_counts, cause_name,
                  REGISTRY_EXIT_CAUSE_NONE + 1, REGISTRY_EXIT_CAUSE_COUNT),
     .known = IF_STATUS_REPORTED, FIELD_COUNTER("regha_registry_exits_total", "cause"),
     .help = "Exits of the registry, by cause."},
    {FIELD_QUANTILE(world_registry, time_to_ready, 99), .known = IF_STATUS_REPORTED,
     FIELD_HISTOGRAM("regha_registry_ready_seconds"),
     .help = "Time from a start to the first successful probe."},
    {"backend", "BACKEND", FIELD_ENUM(world_registry, status.backend, backend_name),
     .known = IF_STATUS_REPORTED,
     .help = "exec if regha-launcher starts it, systemd if it is a unit."},
    {"digest", "RUNS", VALUE(DIGEST, status.digest), .known = IF_STATUS_REPORTED,
     FIELD_INFO("regha_bundle_info", "digest, generation", .emit = emit_bundle),
     .help = "Digest of the configuration that the registry runs or would start with."},
    {"captured_digest", "FILES", VALUE(DIGEST, status.local_config_digest),
     .known = IF_STATUS_REPORTED,
     .help = "Digest of the configuration files that a start would use."},
    {"captured_error", NULL, VALUE(TEXT, status.config_read_error), .known = IF_STATUS_REPORTED,
     .help = "Error of reading these configuration files."},
    {"readonly", "READONLY", VALUE(FLAG, status.readonly), .known = IF_STATUS_REPORTED,
     .help = "Whether the registry refuses pushes."},
    {"purges", NULL, FIELD_GET(FLAG, is_purging_enabled), .known = IF_STATUS_REPORTED,
     .help = "Whether this registry removes abandoned uploads, as one node does for all."},
    {"draining_pid", "DRAINS", VALUE(ID, status.draining_pid), .known = IF_STATUS_REPORTED,
     .help = "Process ID of the former process while it completes its requests."},
    {"drifted", "DRIFTED", VALUE(FLAG, has_config_drift),
     FIELD_GAUGE("regha_bundle_drift", .known = IF_STATUS_REPORTED),
     .help = "Whether the configuration differs from another node's or from the files."},
    {"drift", NULL, VALUE(TEXT, drift_description), .help = "Description of the difference."},
    {"generation", NULL, VALUE(NUMBER, bundle.generation),
     .help = "Number of the bundle that the nodes agreed on; 0 if there is none."},
    {"bundle", NULL, FIELD_WRITE(NAME, fields_registry_write_bundle),
     .help = "State of the agreement: confirmed, unconfirmed, own files or awaited."},
    {"bundle_error", NULL, VALUE(TEXT, status.bundle_write_error),
     .help = "Why the registry cannot be started with this bundle."},
    {"config", NULL, VALUE(NAME, settings.params.config_path),
     .help = "Path of the registry's configuration file."},
    {"config_error", NULL, VALUE(TEXT, config_error),
     .help = "Error in the registry's configuration file."},
    {"hook_state", NULL, FIELD_ENUM(world_registry, hook_status.state, hook_state_name),
     .known = FIELD_IF_SET(world_registry, hook_status.name),
     .help = "State that was last passed to the programs of on_transition."},
    {"hook_running", NULL, VALUE(FLAG, hook_status.running),
     .known = FIELD_IF_SET(world_registry, hook_status.name),
     .help = "Whether a program of on_transition is running."},
    {VALUE(NUMBER, hook_status.run_count),
     FIELD_COUNTER("regha_registry_hook_runs_total", .known = IF_STATUS_REPORTED),
     .help = "Programs of the registry's on_transition that were started."},
    {"hook_failures", NULL, VALUE(NUMBER, hook_status.failures),
     .known = FIELD_IF_SET(world_registry, hook_status.name),
     FIELD_COUNTER("regha_registry_hook_failures_total", .known = IF_STATUS_REPORTED),
     .help = "Programs of the registry's on_transition that failed, hung or did not start."},
    {"hook_error", NULL, VALUE(TEXT, hook_status.last_error),
     .known = FIELD_IF_SET(world_registry, hook_status.name),
     .help = "Error of the last program of on_transition that failed."},
    {"last_end", "LAST END", VALUE(TEXT, status.detail), .known = IF_STATUS_REPORTED,
     .help = "How the registry last ended, or why it was not started."},
    {"wanted", "WANTED", VALUE(FLAG, should_run),
     FIELD_GAUGE("regha_registry_wanted", .known = IF_STATUS_REPORTED),
     .help = "Whether the registry is to run on this node."},
    {"why", "WHY", VALUE(TEXT, reason), .help = "Why the registry is to run on this node, or not."},
    {.help = NULL},
};

const struct field_table fields_registry = {
    .title = "Registries",
    .command = "show registries",
    .empty_message = "no registries",
    .fields = fields,
    .each = fields_registry_visit_all,
    .label = fields_registry_label,
    .labels = "registry",
};
