/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/core.h"
#include "supervisord/bundle/client_check.h"
#include "supervisord/core/renewal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/os/privileges.h"
#include "base/wall_clock.h"
#include "supervisord/bundle/replication.h"
#include "supervisord/bundle/server.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/cluster/requirements_report.h"
#include "supervisord/console/health/health.h"
#include "supervisord/core/backup.h"
#include "supervisord/core/breaker/breakers.h"
#include "supervisord/core/check/watch.h"
#include "supervisord/core/exec_probes.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/core/gc/coordinator.h"
#include "supervisord/core/gc/trimmer.h"
#include "supervisord/core/host_watch.h"
#include "supervisord/core/inputs/access_watch.h"
#include "supervisord/core/inputs/ca_watch.h"
#include "supervisord/core/inputs/hang_watch.h"
#include "supervisord/core/inputs/name_watch.h"
#include "supervisord/core/inputs/oom_watch.h"
#include "supervisord/core/inputs/proxy_watch.h"
#include "supervisord/core/inputs/replica_watch.h"
#include "supervisord/core/inputs/space_watch.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "supervisord/core/inputs/upstream_watch.h"
#include "supervisord/core/issuer_link.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/core/membership.h"
#include "supervisord/core/operator.h"
#include "supervisord/core/other_vrrp_daemon.h"
#include "supervisord/core/peers.h"
#include "supervisord/core/reconcile.h"
#include "supervisord/core/reports.h"
#include "supervisord/core/runtime_state.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/core/vip_ping.h"
#include "supervisord/core/yield/port_checks.h"
#include "supervisord/settings/allowlist.h"
#include "supervisord/settings/applied.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/own_server.h"

#define PERIODIC_TASKS_INTERVAL_NS (1 * NS_PER_S)
#define READINESS_POLL_INTERVAL_NS (20 * NS_PER_MS)

/* Loading and reloading the settings, and recomputing their defaults. */

/* A memory stream from open_memstream() and its buffer; `text` is NULL if out of memory. */
struct memory_stream {
    char *text;
    size_t length;
    FILE *out;
};

static bool open_memory_stream(struct memory_stream *memory_stream)
{
    memory_stream->out = open_memstream(&memory_stream->text, &memory_stream->length);
    return memory_stream->out;
}

/* Logs each line as a separate warning, escaping the quotes that would end the log field. */
static void log_warnings(char *text)
{
    char *rest = text, *line, quoted_line[1024];

    while ((line = strsep(&rest, "\n")))
        if (line[0] != '\0')
            log_warning("configuration warning", "text=\"%s\"",
                        log_quote(line, quoted_line, sizeof(quoted_line)));
}

/*
 * Reads and parses regha.conf. If `expected_hash` is nonzero, returns -ESTALE unless the file's
 * text still has that hash.
 */
static int read_settings(struct core *core, bool takes_edits, uint32_t expected_hash, FILE *errors,
                         struct settings **ret_settings)
{
    const char *path = core->world.settings_path;
    struct memory_stream warnings = {0};

    if (!open_memory_stream(&warnings))
        return -ENOMEM;
    int r = registry_cache_read_settings(&core->registry_cache,
                                         takes_edits ? path : settings_applied_select(path), errors,
                                         warnings.out, ret_settings);
    fclose(warnings.out);
    if (r == 0 && expected_hash != 0 && (*ret_settings)->config_text_hash != expected_hash) {
        settings_free(*ret_settings);
        r = -ESTALE;
    }
    if (r == 0 && warnings.length > 0)
        log_warnings(warnings.text);
    free(warnings.text);
    return r;
}

static void run_config_replication_step(struct core *core, struct monotime now)
{
    const struct bundle_replication_changes changes =
        bundle_replication_evaluate(core->bundles, now);

    core->needs_reconcile |= changes.must_resend_desired_state;
    core->are_settings_stale |= changes.must_recompute_default_settings;
}

static int apply_settings(struct core *core, struct settings *settings, struct err *err)
{
    const int r = runtime_state_rebuild_from_settings(core, settings, err);

    if (r < 0) {
        settings_free(settings);
        return r;
    }
    core->settings_update_postponed_reason[0] = '\0';
    membership_apply_settings(core);
    peers_read_cluster_key(core);
    storage_watch_read_pending_work(&core->world);
    access_watch_apply_settings(core);
    lb_ports_apply_settings(core, monotime_now());
    breakers_apply_settings(core, monotime_now());
    garage_watch_poll(&core->world.garage, core->world.settings, monotime_now());
    space_watch_find_disks(core, monotime_now());
    replica_watch_poll(&core->world, monotime_now());
    bundle_replication_apply_settings(core->bundles, core->heartbeat_key_count > 0, monotime_now());
    run_config_replication_step(core, monotime_now());
    reconcile_run(core, monotime_now());
    reconcile_resend_desired_state(core);
    if (core->on_settings_changed)
        core->on_settings_changed(core->owner);
    return 0;
}

static void save_reload_errors(struct world_reload_stats *reload, struct memory_stream *errors)
{
    free(reload->errors);
    reload->errors = errors->text;
    errors->text = NULL;
}

static void record_reload_result(struct core *core, bool succeeded, struct monotime now)
{
    struct world_reload_stats *reload = &core->world.reload_stats;
    const struct journal_entry entry = {
        WORLD_EVENT_RELOAD, succeeded ? LOG_LEVEL_INFO : LOG_LEVEL_ERR, core->world.settings_path,
        "", succeeded ? "applied" : "refused"};

    reload->attempt_count++;
    reload->failure_count += !succeeded;
    reload->last_succeeded = succeeded;
    reload->last_attempt_wall_ns = wall_clock_ns();
    journal_add(&core->world, now, &entry, "%s",
                succeeded ? "the configuration was reloaded"
                          : "the reload failed; the previous configuration stays active");
}

/* Root has replaced files. The launcher's next periodic read would come after a report of drift. */
static void reread_shared_files(struct core *core)
{
    struct err ignored_err;
    uint32_t ignored_serial;

    if (!bundle_shared_is_in_force(core->bundles))
        return;
    for (size_t i = 0; i < core->world.registry_count; i++)
        (void)launcher_request_config_reread(core, core->world.registries[i], &ignored_serial,
                                             &ignored_err);
}

static int reload_config(struct core *core, bool takes_edits, struct monotime now, struct err *err)
{
    struct memory_stream errors = {0};
    struct settings *settings;

    if (!open_memory_stream(&errors))
        return err_set(err, ENOMEM, "cannot read the configuration: out of memory");
    int r = read_settings(core, takes_edits, 0, errors.out, &settings);
    if (r == 0 && !allowlist_check(settings, core->allowlist_path, errors.out)) {
        settings_free(settings);
        r = -EPERM;
    }
    fclose(errors.out);
    if (r < 0)
        err_set(err, EINVAL, "reload refused; the previous configuration stays active:\n%s",
                errors.text);
    else
        r = apply_settings(core, settings, err);
    if (r == 0) {
        core->has_loaded_edits = takes_edits && settings_applied_has_edits();
        reread_shared_files(core);
    }
    record_reload_result(core, r == 0, now);
    save_reload_errors(&core->world.reload_stats, &errors);
    free(errors.text);
    return r;
}

int core_reload_config(struct core *core, struct monotime now, struct err *err)
{
    return reload_config(core, true, now, err);
}

int core_reload_applied_config(struct core *core, struct monotime now, struct err *err)
{
    return reload_config(core, false, now, err);
}

int core_check_config(struct core *core, FILE *out)
{
    struct settings *settings;
    const int r = registry_cache_read_settings(&core->registry_cache, core->world.settings_path,
                                               out, out, &settings);

    if (r < 0)
        return r;
    /*
     * regha-launcher only accepts settings that are on a root-owned allowlist. Violations are
     * printed here but do not fail the check, although a reload is refused until root extends the
     * allowlist.
     */
    (void)allowlist_check(settings, core->allowlist_path, out);
    settings_free(settings);
    return 0;
}

/*
 * Logs why the default settings cannot be recomputed now. The same reason is logged only once,
 * because the attempt is repeated every second while this node's address is missing from the host.
 */
static void log_defaults_update_postponed(struct core *core, const char *reason,
                                          struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_RELOAD, LOG_LEVEL_WARNING,
                                        core->world.settings_path, "", "postponed"};

    if (strncmp(core->settings_update_postponed_reason, reason,
                sizeof(core->settings_update_postponed_reason) - 1) == 0)
        return;
    snprintf(core->settings_update_postponed_reason, sizeof(core->settings_update_postponed_reason),
             "%s", reason);
    journal_add(&core->world, now, &entry, "%s", reason);
}

void core_recompute_default_settings(struct core *core, struct monotime now)
{
    struct memory_stream errors = {0};
    struct settings *settings;
    struct err err;

    core->are_settings_stale = false;
    if (!open_memory_stream(&errors))
        return;
    const int r = read_settings(core, core->has_loaded_edits,
                                core->world.settings->config_text_hash, errors.out, &settings);
    fclose(errors.out);
    if (r == -ESTALE) {
        log_defaults_update_postponed(
            core,
            "derived defaults are out of date, but regha.conf was also edited; run reghactl "
            "reload to apply both changes",
            now);
    } else if (r < 0) {
        log_defaults_update_postponed(core, errors.text, now);
        save_reload_errors(&core->world.reload_stats, &errors);
    } else if (apply_settings(core, settings, &err) < 0) {
        log_defaults_update_postponed(core, err.text, now);
    }
    free(errors.text);
}

/* Timer and event loop callbacks. */

static void handle_reevaluation_timer(struct loop_timer *timer, struct monotime now)
{
    struct core *core = timer->owner;

    (void)now;
    core->needs_reconcile = true;
}

static void poll_starting_registries(struct loop_timer *timer, struct monotime now)
{
    struct core *core = timer->owner;
    bool is_any_registry_starting = false;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        const struct world_registry *registry = core->world.registries[i];
        const struct monotime start_deadline = {registry->status.started_ns +
                                                registry->settings.start_timeout_ns};

        if (registry->status.pid == 0 || registry->settings.readiness_probe[0] == '\0' ||
            core->world.registries[i]->ready_pid == registry->status.pid ||
            monotime_is_deadline_reached(start_deadline, now))
            continue;
        probe_set_run_probe_now(core->world.probes, registry->settings.readiness_probe, now);
        is_any_registry_starting = true;
    }
    if (is_any_registry_starting)
        (void)loop_timer_set(core->loop, timer, monotime_add(now, READINESS_POLL_INTERVAL_NS));
}

static void notify_systemd_status(struct core *core)
{
    const struct world *world = &core->world;
    size_t running_count = 0;

    for (size_t i = 0; i < world->registry_count; i++)
        running_count += world->registries[i]->status.state == REGISTRY_RUNNING;
    if (world->is_waiting_for_node_address)
        systemd_notify_status(&core->systemd_notifier,
                              "waiting: this host has none of the addresses in the node list");
    else
        systemd_notify_status(&core->systemd_notifier, "%s, %zu of %zu registries running",
                              world_overall_vrrp_state_name(world), running_count,
                              world->registry_count);
}

static void run_periodic_tasks(struct loop_timer *timer, struct monotime now)
{
    struct core *core = timer->owner;
    struct process_stats state;

    core->world.wall_ns = wall_clock_ns();
    core_operator_handle_clock_jump(core, core->world.wall_ns, now);
    process_read_stats(core->loop, &state);
    core->world.processes[WORLD_PROCESS_REGHAD].stats = state;
    core->world.replaced_programs =
        node_programs_load_replaced(NODE_PROGRAMS_REPORT, core->world.replica.request.is_managed);
    host_watch_poll_missing_address(core);
    proxy_watch_poll(&core->world);
    requirements_report_load(&core->world.requirements);
    host_watch_poll_edits(core, now);
    name_watch_poll(core, now);
    check_watch_poll(core, now);
    oom_watch_poll(core, now);
    storage_watch_rerun_due_probes(core, now);
    core_renewal_poll(core, now);
    ca_watch_poll(core, now);
    gc_coordinator_run_periodic_checks(core, now);
    upstream_watch_poll(core, now);
    gc_trimmer_run_periodic_checks(core, now);
    core_backup_poll(&core->world, now);
    other_vrrp_daemon_poll(core, now);
    boot_ruleset_poll(&core->world.boot_ruleset, now);
    garage_watch_poll(&core->world.garage, core->world.settings, now);
    reports_expire_stale_vrrp_states(core, now);
    vip_ping_update(core);
    port_checks_run(core, now);
    breakers_check_removed_nodes(core, now);
    space_watch_find_disks(core, now);
    replica_watch_poll(&core->world, now);
    access_watch_poll(core, now);
    health_summarize(&core->world, now, &core->health_summary);
    spare_check_run(&core->spare_check, &core->world, now, &core->health_summary);
    drive_check_run(&core->drive_check, &core->world, now, &core->health_summary);
    /*
     * Recompute the desired state once per second even if nothing changed. This also refreshes the
     * status sent to the other nodes.
     */
    core->needs_reconcile = true;
    notify_systemd_status(core);
    (void)loop_timer_set(core->loop, timer, monotime_add(now, PERIODIC_TASKS_INTERVAL_NS));
}

static void run_deferred_updates(void *owner, struct monotime now)
{
    struct core *core = owner;

    run_config_replication_step(core, now);
    if (core->are_settings_stale)
        core_recompute_default_settings(core, now);
    if (!core->needs_reconcile)
        return;
    core_schedule_evaluation(core, world_own_server_update(&core->world, now));
    reconcile_run(core, now);
}

/* IPC channels to regha-vrrp, regha-net and regha-launcher. */

static void handle_channel_connected(struct core *core, enum world_process_kind kind,
                                     struct monotime now)
{
    reports_handle_ipc_connection_change(core, kind, true, now);
    core->needs_full_state_resend[kind] = true;
    core->is_sent_lb_state_current = false;
}

static void handle_vrrp_channel_connected(void *owner, struct monotime now)
{
    handle_channel_connected(owner, WORLD_PROCESS_VRRP, now);
}

static void handle_net_channel_connected(void *owner, struct monotime now)
{
    handle_channel_connected(owner, WORLD_PROCESS_NET, now);
}

static void handle_launcher_channel_connected(void *owner, struct monotime now)
{
    handle_channel_connected(owner, WORLD_PROCESS_LAUNCHER, now);
}

static void handle_vrrp_channel_lost(void *owner, struct monotime now)
{
    reports_handle_ipc_connection_change(owner, WORLD_PROCESS_VRRP, false, now);
}

static void handle_net_channel_lost(void *owner, struct monotime now)
{
    reports_handle_ipc_connection_change(owner, WORLD_PROCESS_NET, false, now);
}

static void handle_launcher_channel_lost(void *owner, struct monotime now)
{
    reports_handle_ipc_connection_change(owner, WORLD_PROCESS_LAUNCHER, false, now);
}

static int open_ipc_channels(struct core *core, struct err *err)
{
    const struct {
        enum world_process_kind kind;
        const char *user;
        struct channel_client_params params;
    } ipc_channel_configs[] = {
        {WORLD_PROCESS_VRRP,
         PROCESS_VRRP_DAEMON_USER,
         {.path = PROCESS_VRRP_DAEMON_SOCKET,
          .actual_state_layouts = reports_vrrp_message_layouts,
          .on_actual_state_received = reports_handle_vrrp_message,
          .on_ready = handle_vrrp_channel_connected,
          .on_disconnected = handle_vrrp_channel_lost}},
        {WORLD_PROCESS_NET,
         PROCESS_NET_DAEMON_USER,
         {.path = PROCESS_NET_DAEMON_SOCKET,
          .actual_state_layouts = reports_net_message_layouts,
          .on_actual_state_received = reports_handle_net_message,
          .on_ready = handle_net_channel_connected,
          .on_disconnected = handle_net_channel_lost}},
        {WORLD_PROCESS_LAUNCHER,
         PROCESS_LAUNCHER_USER,
         {.path = PROCESS_LAUNCHER_SOCKET,
          .actual_state_layouts = reports_launcher_message_layouts,
          .on_actual_state_received = reports_handle_launcher_message,
          .on_ready = handle_launcher_channel_connected,
          .on_disconnected = handle_launcher_channel_lost}},
    };

    for (size_t i = 0; i < ARRAY_SIZE(ipc_channel_configs); i++) {
        struct channel_client_params params = ipc_channel_configs[i].params;
        gid_t group;
        int r =
            privileges_lookup_user(ipc_channel_configs[i].user, &params.server_uid, &group, err);

        params.owner = core;
        if (r == 0)
            r = channel_client_open(core->loop, &params,
                                    &core->ipc_clients[ipc_channel_configs[i].kind], err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* Startup and shutdown. */

static void init_runtime_state(struct core *core, const char *path)
{
    core->probes_started_at = monotime_now();
    core->world.settings_path = path;
    core->world.started_at = core->probes_started_at;
    core->world.started_wall_ns = core->world.wall_ns = wall_clock_ns();
    core->world.reload_stats.last_succeeded = true;
    core->world.processes[WORLD_PROCESS_REGHAD].is_connected = true;
    core->world.processes[WORLD_PROCESS_REGHAD].connection_changed_at = core->probes_started_at;
}

static void dispatch_peer_request(void *owner, const struct incoming_request *request,
                                  struct monotime now)
{
    struct core *core = owner;
    const struct core_request_handler *handler = &core->request_handlers[request->type];

    if (handler->handle)
        handler->handle(handler->owner, request, now);
    else
        request_transport_send_reply(core->requests, request->call_id, -EOPNOTSUPP, NULL, 0);
}

static int open_request_transport(struct core *core, struct err *err)
{
    const int r =
        request_transport_new(core->loop, dispatch_peer_request, core, &core->requests, err);

    if (r == 0)
        core->world.request_counters = request_transport_get_counters(core->requests);
    return r;
}

static int start_config_replication(struct core *core, struct err *err)
{
    core->bundles =
        bundle_replication_new(core->loop, &core->world, core->requests, &core->registry_cache);
    if (!core->bundles)
        return err_set(err, ENOMEM, "cannot set up configuration replication: out of memory");
    for (int type = REQUEST_TYPE_BUNDLE_STATE; type <= REQUEST_TYPE_BUNDLE_COMMIT; type++)
        core->request_handlers[type] =
            (struct core_request_handler){bundle_server_handle_request, core->bundles};
    return 0;
}

static int open_subsystems(struct core *core, struct err *err)
{
    core->world.events = calloc(WORLD_EVENTS_MAX, sizeof(*core->world.events));
    if (!core->world.events)
        return err_set(err, ENOMEM, "cannot allocate the event log: out of memory");
    int r = probe_set_new(core->loop, reports_handle_probe_result, core, &core->world.probes, err);
    if (r == 0) {
        exec_probes_register_runner(core);
        storage_watch_init(core);
        bundle_client_check_register(core->world.probes, &core->world);
        r = open_request_transport(core, err);
    }
    if (r == 0)
        r = breakers_new(core, err);
    if (r == 0)
        r = start_config_replication(core, err);
    if (r == 0)
        r = gc_coordinator_new(core, err);
    if (r == 0)
        r = gc_trimmer_new(core, err);
    if (r == 0)
        r = issuer_link_new(core, err);
    if (r == 0)
        r = filter_link_new(core, err);
    if (r == 0)
        r = port_checks_new(core, err);
    if (r == 0)
        r = check_watch_new(core, err);
    return r < 0 ? r : open_ipc_channels(core, err);
}

int core_open(struct core *core, struct loop *loop, const char *path, FILE *errors)
{
    struct settings *settings;
    struct err err;

    *core = (struct core){.loop = loop, .allowlist_path = REGISTRY_ALLOWLIST_PATH};
    init_runtime_state(core, path);
    loop_timer_init(&core->evaluation_timer, "judge again", handle_reevaluation_timer, core);
    loop_timer_init(&core->once_per_second_timer, "tick", run_periodic_tasks, core);
    loop_timer_init(&core->readiness_poll_timer, "ready probe", poll_starting_registries, core);
    host_watch_init(core);
    name_watch_init(core);
    int r = read_settings(core, false, 0, errors, &settings);
    if (r < 0)
        return r;
    r = open_subsystems(core, &err);
    if (r == 0)
        r = runtime_state_rebuild_from_settings(core, settings, &err);
    if (r < 0) {
        fprintf(errors, "%s\n", err.text);
        settings_free(settings);
        return r;
    }
    maintenance_query_init(&core->maintenance_query, loop, &core->world.storage_maintenance_check);
    spare_check_init(&core->spare_check, loop);
    drive_check_init(&core->drive_check, loop);
    boot_ruleset_init(&core->world.boot_ruleset, loop);
    core_operator_load_overrides(core, PROCESS_STATE_DIR "/operator");
    gc_coordinator_load_schedules(core, PROCESS_STATE_DIR);
    check_watch_load_history(core);
    membership_init(core);
    membership_apply_settings(core);
    peers_read_cluster_key(core);
    storage_watch_read_pending_work(&core->world);
    access_watch_apply_settings(core);
    lb_ports_apply_settings(core, core->probes_started_at);
    breakers_apply_settings(core, core->probes_started_at);
    bundle_replication_apply_settings(core->bundles, core->heartbeat_key_count > 0,
                                      core->probes_started_at);
    core->needs_reconcile = true;
    loop_set_iteration_end_callback(loop, run_deferred_updates, core);
    systemd_notify_init(&core->systemd_notifier, loop);
    (void)loop_timer_set(loop, &core->once_per_second_timer, core->probes_started_at);
    return 0;
}

void core_close(struct core *core)
{
    for (int i = 0; i < WORLD_PROCESS_COUNT; i++)
        channel_client_close(core->ipc_clients[i]);
    issuer_link_free(core);
    filter_link_free(core);
    gc_coordinator_free(core);
    gc_trimmer_free(core);
    upstream_watch_free(core);
    ca_watch_free(core);
    core->world.request_counters = NULL;
    request_transport_free(core->requests);
    loop_timer_cancel(core->loop, &core->evaluation_timer);
    loop_timer_cancel(core->loop, &core->once_per_second_timer);
    loop_timer_cancel(core->loop, &core->readiness_poll_timer);
    host_watch_fini(core);
    name_watch_fini(core);
    check_watch_free(core);
    access_watch_stop(core);
    oom_watch_fini(core);
    loop_set_iteration_end_callback(core->loop, NULL, NULL);
    bundle_replication_free(core->bundles);
    breakers_free(core);
    probe_set_free(core->world.probes);
    core_operator_fini(core);
    membership_fini(core);
    maintenance_query_fini(&core->maintenance_query);
    spare_check_fini(&core->spare_check);
    drive_check_fini(&core->drive_check);
    vip_ping_stop(core);
    port_checks_free(core);
    hang_watch_stop(core);
    probe_set_free(core->space_probes);
    boot_ruleset_fini(&core->world.boot_ruleset);
    runtime_state_free(core);
    explicit_bzero(core->heartbeat_keys, sizeof(core->heartbeat_keys));
    explicit_bzero(&core->registry_cache, sizeof(core->registry_cache));
    explicit_bzero(&core->sent_heartbeat_config, sizeof(core->sent_heartbeat_config));
    free(core->world.reload_stats.errors);
    free(core->world.events);
}
