/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/reports.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/bundle/replication.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/breaker/breakers.h"
#include "supervisord/core/exec_probes.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/core/gc/coordinator.h"
#include "supervisord/core/handover/syn_hold.h"
#include "supervisord/core/hooks.h"
#include "supervisord/core/host_watch.h"
#include "supervisord/core/inputs/probe_image.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/core/peers.h"
#include "supervisord/world/journal.h"

/* Minimum interval between log messages about the same conflicting host. */
#define ADDRESS_CONFLICT_LOG_INTERVAL_NS (60 * 10 * NS_PER_S)
/*
 * How long the last reported VRRP states stay valid after regha-vrrp exits. By then this node has
 * lost its virtual addresses: regha-net notices the exit within 3 s, and the addresses expire at
 * most 9 s later.
 */
#define ROUTER_STATUS_EXPIRY_NS (15 * NS_PER_S)

const struct wire_layout *const reports_vrrp_message_layouts[] = {
    &process_stats_layout,
    &vrrp_message_status,
    &vrrp_message_transition,
    &vrrp_message_counters,
    &vrrp_message_unmatched_counters,
    &vrrp_message_peer,
    &vrrp_message_address_conflict,
    &vrrp_message_lb_state,
    &vrrp_message_lb_test_loss,
    NULL,
};
const struct wire_layout *const reports_net_message_layouts[] = {
    &process_stats_layout,
    &net_message_address_status,
    &net_message_link_status,
    &net_message_breaker_status,
    &net_message_syn_hold_status,
    &net_message_filter_status,
    &net_message_mac_addresses,
    &net_message_lb_status,
    &net_message_lb_measurements,
    &net_message_lb_admission_status,
    NULL,
};
const struct wire_layout *const reports_launcher_message_layouts[] = {
    &process_stats_layout,
    &registry_message_hook_status_layout,
    &registry_message_exec_probe_status_layout,
    &registry_message_status_layout,
    &registry_message_drain_status_layout,
    &registry_message_bundle_layout,
    NULL};

static void handle_process_stats(struct core *core, enum world_process_kind process_kind,
                                 const struct process_stats *stats, struct monotime now)
{
    struct world_process *process = &core->world.processes[process_kind];

    if (process->stats.pid != 0 && (process->stats.pid != stats->pid ||
                                    process->stats.started_at_ns != stats->started_at_ns)) {
        const struct journal_entry entry = {WORLD_EVENT_PROCESS, LOG_LEVEL_WARNING,
                                            world_process_name(process_kind), "", ""};
        process->restart_count++;
        journal_add(&core->world, now, &entry,
                    "the process was restarted (new pid %lld, previous pid %lld)",
                    (long long)stats->pid, (long long)process->stats.pid);
    }
    process->stats = *stats;
}

/* Reports from regha-vrrp. */

/*
 * Immediately runs the probes that connect to the router's virtual address, because their results
 * for the previous Active node do not apply to the new one.
 */
static void run_vip_probes_now(struct core *core, const struct world_router *router,
                               struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++)
        if (core->world.registries[i]->tracked_router == router)
            probe_set_run_probe_now(core->world.probes,
                                    core->world.registries[i]->settings.vip_probe_name, now);
}

static void handle_router_status(struct core *core, const struct vrrp_status *status,
                                 struct monotime now)
{
    struct world_router *router = world_find_router(&core->world, status->name, status->family);

    if (!router)
        return; /* A reload has removed the router in the meantime. */
    if (status->state == VRRP_ACTIVE)
        router->left_active_at = (struct monotime){0};
    else if (router->has_vrrp_status && router->status.state == VRRP_ACTIVE)
        router->left_active_at = now;
    /*
     * Initialize does not count as a known state, because a restarted regha-vrrp reports only later
     * whether it resumes as Active.
     */
    router->is_initial_state_known |= status->state != VRRP_INITIALIZE;
    if (!address_is_same(&router->status.active_address, &status->active_address)) {
        router->active_changed_at = now;
        run_vip_probes_now(core, router, now);
    }
    router->status = *status;
    router->has_vrrp_status = true;
    core->needs_reconcile = true;
}

static void handle_vrrp_transition(struct core *core, const struct vrrp_transition *transition)
{
    struct world_router *router =
        world_find_router(&core->world, transition->name, transition->family);

    if (!router || transition->from_state >= VRRP_STATE_COUNT ||
        transition->to_state >= VRRP_STATE_COUNT || transition->reason >= VRRP_REASON_COUNT)
        return;
    if (transition->occurred_at_ns <= router->last_transition_ns)
        return; /* regha-vrrp has sent this transition again after reconnecting. */
    router->last_transition_ns = transition->occurred_at_ns;
    router->last_transition_reason = transition->reason;
    router->previous_active_seen_ns =
        transition->to_state == VRRP_ACTIVE ? transition->last_advert_ns : 0;
    router->transition_counts[transition->from_state][transition->to_state][transition->reason]++;
    const struct journal_entry entry = {WORLD_EVENT_ROUTER, LOG_LEVEL_INFO, transition->name,
                                        vrrp_message_state_name(transition->from_state),
                                        vrrp_message_state_name(transition->to_state)};
    journal_add(&core->world, (struct monotime){transition->occurred_at_ns}, &entry, "%s",
                vrrp_message_reason_name(transition->reason));
}

static void record_unknown_vrid_adverts(struct world *world,
                                        const struct vrrp_unmatched_counters *advert_counters)
{
    const size_t capacity = ARRAY_SIZE(world->unmatched_counters);
    size_t i = 0;

    while (i < world->unmatched_interface_count &&
           strcmp(world->unmatched_counters[i].interface, advert_counters->interface) != 0)
        i++;
    if (i == capacity)
        return;
    world->unmatched_counters[i] = *advert_counters;
    if (i == world->unmatched_interface_count)
        world->unmatched_interface_count++;
}

/*
 * Returns the record of the address conflict for this virtual address. If there is none, reuses the
 * least recently seen record.
 */
static struct world_address_conflict *
get_address_conflict_entry(struct world_router *router, const struct vrrp_address_conflict *report)
{
    struct world_address_conflict *oldest = &router->conflicts[0];

    for (size_t i = 0; i < WORLD_CONFLICTS_MAX; i++) {
        struct world_address_conflict *conflict = &router->conflicts[i];

        if (address_is_same(&conflict->last_report.address, &report->address))
            return conflict;
        if (conflict->last_report.detected_ns < oldest->last_report.detected_ns)
            oldest = conflict;
    }
    *oldest = (struct world_address_conflict){0};
    return oldest;
}

static void log_address_conflict(struct world *world, const struct vrrp_address_conflict *report,
                                 struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_ADDRESS, LOG_LEVEL_WARNING, report->name, "",
                                        ""};
    const uint8_t *mac = report->mac;
    char address[ADDRESS_TEXT_BYTES], source[ADDRESS_TEXT_BYTES] = "",
                                      count_text[DISPLAY_DURATION_TEXT_BYTES];

    if (report->source.family != 0)
        (void)address_format_host(&report->source, source);
    journal_add(
        world, now, &entry,
        "address conflict: another host uses VIP %s, which %s: "
        "%02x:%02x:%02x:%02x:%02x:%02x%s%s on %s, %s",
        address_format_host(&report->address, address),
        report->was_local_address ? "is assigned to this node" : "is assigned to no regha node",
        mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], source[0] != '\0' ? " " : "", source,
        report->interface, display_format_occurrence_count(report->count, count_text));
}

/*
 * Records that another host uses a virtual address. A new host is logged at once, and the same host
 * at most every ADDRESS_CONFLICT_LOG_INTERVAL_NS.
 */
static void handle_address_conflict(struct world *world, const struct vrrp_address_conflict *report,
                                    struct monotime now)
{
    struct world_router *router = world_find_router(world, report->name, report->family);
    struct world_address_conflict *conflict;

    if (!router || report->address.family == 0)
        return;
    conflict = get_address_conflict_entry(router, report);
    const bool is_same_host =
        memcmp(conflict->last_report.mac, report->mac, sizeof(report->mac)) == 0;
    /* regha-vrrp sends its last conflict report again after reconnecting. */
    const bool is_duplicate = conflict->last_report.detected_ns == report->detected_ns;
    if (!is_duplicate)
        conflict->previous_report_ns = conflict->last_report.detected_ns;
    conflict->last_report = *report;
    if (is_duplicate ||
        (is_same_host && conflict->logged_at.ns != 0 &&
         monotime_since(conflict->logged_at, now) < ADDRESS_CONFLICT_LOG_INTERVAL_NS))
        return;
    conflict->logged_at = now;
    log_address_conflict(world, report, now);
}

void reports_handle_vrrp_message(void *owner, struct channel_message *message, struct monotime now)
{
    struct core *core = owner;

    if (message->layout == &process_stats_layout) {
        handle_process_stats(core, WORLD_PROCESS_VRRP, message->value, now);
    } else if (message->layout == &vrrp_message_status) {
        handle_router_status(core, message->value, now);
    } else if (message->layout == &vrrp_message_transition) {
        handle_vrrp_transition(core, message->value);
    } else if (message->layout == &vrrp_message_peer) {
        peers_handle_peer_state(core, message->value, now);
    } else if (message->layout == &vrrp_message_address_conflict) {
        handle_address_conflict(&core->world, message->value, now);
    } else if (message->layout == &vrrp_message_lb_state) {
        lb_ports_handle_forwarding_test_results(core, message->value);
    } else if (message->layout == &vrrp_message_lb_test_loss) {
        lb_ports_handle_test_loss(core, message->value);
    } else if (message->layout == &vrrp_message_unmatched_counters) {
        record_unknown_vrid_adverts(&core->world, message->value);
    } else if (message->layout == &vrrp_message_counters) {
        const struct vrrp_counters *counters = message->value;
        struct world_router *router =
            world_find_router(&core->world, counters->name, counters->family);
        if (router)
            world_update_router_counters(router, counters, now);
    }
}

/* Reports from regha-net. */

static void log_address_status_change(struct world *world, const struct net_status *previous_status,
                                      const struct net_status *status, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_ADDRESS, LOG_LEVEL_WARNING, status->name, "",
                                        ""};

    if (status->readded_address_count > previous_status->readded_address_count)
        journal_add(world, now, &entry,
                    "another program removed a VIP from %s; the VIP was restored",
                    status->interface);
    if (previous_status->has_self_fencing && !status->has_self_fencing &&
        status->should_own_addresses)
        journal_add(world, now, &entry, "self-fencing is no longer active for the VIPs on %s",
                    status->interface);
    if (status->fencing_rebuild_count > previous_status->fencing_rebuild_count)
        journal_add(world, now, &entry,
                    "another program removed the self-fencing rules on %s; the rules were restored",
                    status->interface);
    if (status->error != 0 && status->error != previous_status->error)
        journal_add(world, now, &entry, "the kernel refused a change to the VIPs on %s: %s",
                    status->interface, strerror(status->error));
}

static void handle_address_status(struct world *world, const struct net_status *status,
                                  struct monotime now)
{
    struct world_router *router = world_find_router(world, status->name, status->family);

    if (!router)
        return;
    if (router->has_address_status)
        log_address_status_change(world, &router->address_status, status, now);
    router->address_status = *status;
    router->has_address_status = true;
}

static void handle_link_status(struct world *world, const struct net_link *link)
{
    for (size_t i = 0; i < world->router_count; i++)
        if (strcmp(world->routers[i]->settings.params.interface, link->interface) == 0)
            world->routers[i]->link = *link;
}

void reports_handle_net_message(void *owner, struct channel_message *message, struct monotime now)
{
    struct core *core = owner;

    if (message->layout == &process_stats_layout)
        handle_process_stats(core, WORLD_PROCESS_NET, message->value, now);
    else if (message->layout == &net_message_address_status)
        handle_address_status(&core->world, message->value, now);
    else if (message->layout == &net_message_breaker_status)
        breakers_handle_kernel_status(core, message->value);
    else if (message->layout == &net_message_syn_hold_status)
        syn_hold_handle_status(core, message->value);
    else if (message->layout == &net_message_filter_status)
        filter_link_handle_status(core, message);
    else if (message->layout == &net_message_lb_status)
        lb_ports_handle_kernel_status(core, message->value, now);
    else if (message->layout == &net_message_lb_measurements)
        lb_ports_handle_measurements(core, message->value, now);
    else if (message->layout == &net_message_lb_admission_status)
        lb_ports_handle_admission_status(core, message->value, now);
    else if (message->layout == &net_message_link_status)
        handle_link_status(&core->world, message->value);
    else if (message->layout == &net_message_mac_addresses)
        host_watch_schedule_network_scan(core, now);
}

/* Reports from regha-launcher. */

static enum log_level log_level_for_registry_state(enum registry_state state)
{
    return state == REGISTRY_FAILED || state == REGISTRY_BACKOFF ? LOG_LEVEL_WARNING
                                                                 : LOG_LEVEL_INFO;
}

/* Whether the registry process has exited unexpectedly between the two statuses. */
static bool has_registry_exited_unexpectedly(const struct registry_status *previous_status,
                                             const struct registry_status *status)
{
    return status->exit_cause != REGISTRY_EXIT_STOP_REQUESTED &&
           status->exit_counts[status->exit_cause] !=
               previous_status->exit_counts[status->exit_cause];
}

/*
 * Describes why the registry changed to a state other than RUNNING. The last exit status is not
 * mentioned for a requested start or stop.
 */
static const char *describe_registry_state_change(const struct world_registry *registry,
                                                  const struct registry_status *status)
{
    const bool is_normal_start = status->state == REGISTRY_STARTING &&
                                 !has_registry_exited_unexpectedly(&registry->status, status);

    if (status->state == REGISTRY_STOPPING && registry->should_run)
        return "stopping for a restart";
    if (status->state == REGISTRY_STOPPING || is_normal_start)
        return registry->run_decision_reason;
    return status->detail[0] != '\0' ? status->detail : "as requested";
}

/* Logs a change of state. `registry` still holds the previous status. */
static void log_registry_change(struct world *world, const struct world_registry *registry,
                                const struct registry_status *status, struct monotime now)
{
    const struct registry_status *previous_status = &registry->status;
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY,
                                        log_level_for_registry_state(status->state), status->name,
                                        registry_message_state_name(previous_status->state),
                                        registry_message_state_name(status->state)};

    if (previous_status->state == status->state && previous_status->pid == status->pid &&
        strcmp(previous_status->detail, status->detail) == 0)
        return;
    if (status->state == REGISTRY_RUNNING)
        journal_add(world, now, &entry, "pid %lld", (long long)status->pid);
    else
        journal_add(world, now, &entry, "%s", describe_registry_state_change(registry, status));
}

/* The trial of a bundle that took effect without a restart needs a probe from after that moment. */
static void note_replaced_users(struct core *core, struct world_registry *registry,
                                const struct registry_status *status, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO, status->name, "", ""};

    if (status->pid == 0 || status->pid != registry->status.pid) {
        registry->bundle.users_replaced_at = (struct monotime){0};
        return;
    }
    if (strcmp(status->running_config_digest, registry->status.running_config_digest) == 0)
        return;
    registry->bundle.users_replaced_at = now;
    probe_set_run_probe_now(core->world.probes, registry->settings.readiness_probe, now);
    bundle_replication_request_evaluation(registry);
    journal_add(&core->world, now, &entry,
                "took the users of configuration %.12s without a restart",
                status->running_config_digest);
}

static void handle_registry_status(struct core *core, const struct registry_status *status,
                                   struct monotime now)
{
    struct world_registry *registry = world_find_registry(&core->world, status->name);

    if (!registry)
        return;
    /*
     * Log the change even after a reconnect, because the registry's state may have changed while
     * the launcher was disconnected.
     */
    if (registry->status.name[0] != '\0')
        log_registry_change(&core->world, registry, status, now);
    note_replaced_users(core, registry, status, now);
    registry->status = *status;
    registry->has_launcher_status = true;
    core->needs_reconcile = true;
}

static void handle_drain_status(struct core *core, const struct registry_drain_status *status)
{
    struct world_registry *registry = world_find_registry(&core->world, status->name);

    if (!registry)
        return;
    if (strcmp(status->restart_digest, registry->drain_status.restart_digest) != 0)
        bundle_replication_request_evaluation(registry);
    registry->drain_status = *status;
}

static void handle_registry_config_files(struct core *core,
                                         const struct registry_bundle_info *config_files, int fd,
                                         struct monotime now)
{
    struct world_registry *registry = world_find_registry(&core->world, config_files->name);
    struct world *world = &core->world;
    struct err err;

    if (!registry || strcmp(config_files->path, registry->settings.params.config_path) != 0)
        return;
    const int update_result = registry_cache_update(&core->registry_cache, config_files->path, fd,
                                                    config_files->bundle_bytes, &err);
    /*
     * Reevaluate even if the update failed, because an invalid registry configuration also affects
     * failover.
     */
    core->needs_reconcile = true;
    if (update_result < 0) {
        const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_ERR, config_files->name,
                                            "", ""};
        strbuf_format_message(registry->config_error, sizeof(registry->config_error), "%s",
                              err.text);
        journal_add(world, now, &entry, "%s: %s", config_files->path, err.text);
    } else {
        registry->is_config_read = true;
        registry->config_error[0] = '\0';
        core->are_settings_stale |= update_result > 0;
    }
    bundle_replication_handle_local_files(registry, config_files, fd);
}

void reports_handle_launcher_message(void *owner, struct channel_message *message,
                                     struct monotime now)
{
    struct core *core = owner;

    if (message->layout == &process_stats_layout)
        handle_process_stats(core, WORLD_PROCESS_LAUNCHER, message->value, now);
    else if (message->layout == &registry_message_status_layout)
        handle_registry_status(core, message->value, now);
    else if (message->layout == &registry_message_drain_status_layout)
        handle_drain_status(core, message->value);
    else if (message->layout == &registry_message_hook_status_layout)
        hooks_handle_launcher_status(core, message->value, now);
    else if (message->layout == &registry_message_exec_probe_status_layout)
        exec_probes_handle_status(core, message->value, now);
    else if (message->layout == &registry_message_bundle_layout)
        handle_registry_config_files(core, message->value, message->fd, now);
}

/* Handling of probe results. */

/*
 * Ends the measurement of the failover time for virtual router `name`. The time is added to the
 * histogram only if `is_duration_known` is set.
 */
static void record_failover_duration(struct core *core, const char *name, struct monotime ready_at,
                                     bool is_duration_known)
{
    for (size_t i = 0; i < core->world.router_count; i++) {
        struct world_router *router = core->world.routers[i];

        if (router->previous_active_seen_ns == 0 || strcmp(router->settings.params.name, name) != 0)
            continue;
        if (is_duration_known)
            histogram_add(&router->failover_durations,
                          ready_at.ns - router->previous_active_seen_ns);
        router->previous_active_seen_ns = 0;
    }
}

/*
 * Records the startup and failover times when a registry's readiness probe first succeeds after a
 * start.
 */
static void record_registry_startup_time(struct core *core, struct world_registry *registry,
                                         const struct probe_state *state)
{
    if (strcmp(registry->settings.readiness_probe, state->params.name) != 0 ||
        state->outcome != PROBE_OUTCOME_SUCCESS || registry->status.pid == 0 ||
        state->attempt_started_at.ns < registry->status.started_ns)
        return;
    /*
     * The time until readiness is unknown if the registry was already running before the failover
     * or before reghad started.
     */
    const bool is_duration_known = registry->ready_pid != registry->status.pid &&
                                   registry->status.started_ns >= core->world.started_at.ns;
    if (registry->ready_pid != registry->status.pid)
        storage_watch_handle_registry_ready(core, registry, state->attempt_ended_at);
    registry->ready_pid = registry->status.pid;
    if (is_duration_known)
        histogram_add(&registry->time_to_ready,
                      state->attempt_ended_at.ns - registry->status.started_ns);
    record_failover_duration(core, registry->settings.router_name, state->attempt_ended_at,
                             is_duration_known);
}

/* Returns the name of the probe's previous health state in the event history, or "". */
static const char *find_previous_probe_health(const struct world *world, const char *probe)
{
    const struct world_event *event;

    for (uint64_t event_number = world->event_count;
         (event = world_event_find(world, event_number)); event_number = event->number - 1)
        if (event->kind == WORLD_EVENT_PROBE && strcmp(event->object_name, probe) == 0 &&
            event->to_state[0] != '\0')
            return event->to_state;
    return "";
}

void reports_handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                 struct monotime now)
{
    struct core *core = owner;

    for (size_t i = 0; i < core->world.registry_count; i++)
        record_registry_startup_time(core, core->world.registries[i], state);
    storage_watch_handle_probe_result(core, state, now);
    probe_image_handle_probe_result(core, now);
    /*
     * Log a probe that repeatedly gives no usable result, for example because it is misconfigured.
     * Its health never changes, so it would otherwise go unnoticed. Unexpected response content is
     * not logged, because the storage may be a product other than MinIO.
     */
    const bool is_inconclusive = state->consecutive_config_errors > 0 &&
                                 state->consecutive_config_errors == state->params.fall &&
                                 state->reason != PROBE_REASON_BAD_CONTENT;
    if (!health_changed && !is_inconclusive)
        return;
    const struct journal_entry entry = {
        WORLD_EVENT_PROBE,
        state->health == PROBE_HEALTH_DOWN || is_inconclusive ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        state->params.name,
        health_changed ? find_previous_probe_health(&core->world, state->params.name) : "",
        health_changed ? probe_health_name(state->health) : ""};
    core->world.probe_health_change_count += health_changed;
    core->needs_reconcile |= health_changed;
    journal_add(&core->world, now, &entry, "%s%s", is_inconclusive ? "needs attention: " : "",
                state->text);
}

void reports_handle_ipc_connection_change(struct core *core, enum world_process_kind process_kind,
                                          bool is_connected, struct monotime now)
{
    struct world_process *process = &core->world.processes[process_kind];
    const struct journal_entry entry = {
        WORLD_EVENT_PROCESS, is_connected ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING,
        world_process_name(process_kind), "", is_connected ? "connected" : "away"};

    process->is_connected = is_connected;
    process->connection_changed_at = now;
    breakers_handle_ipc_connection_change(core, process_kind, is_connected, now);
    core->needs_reconcile = true;
    journal_add(&core->world, now, &entry, "%s",
                is_connected ? ""
                             : "the process is not connected to reghad; its last state "
                               "stays in effect until it reconnects");
    /*
     * A restarted regha-vrrp may resume as Active, so each router's VRRP state is unknown until the
     * next status report.
     */
    for (size_t i = 0; i < core->world.router_count && process_kind == WORLD_PROCESS_VRRP; i++)
        if (is_connected || core->world.routers[i]->status.state == VRRP_ACTIVE)
            core->world.routers[i]->is_initial_state_known = false;
    if (is_connected)
        return;
    for (size_t i = 0; i < core->world.router_count && process_kind == WORLD_PROCESS_NET; i++)
        core->world.routers[i]->has_address_status = false;
    for (size_t i = 0; i < core->world.registry_count && process_kind == WORLD_PROCESS_LAUNCHER;
         i++)
        core->world.registries[i]->has_launcher_status = false;
}

/*
 * After regha-vrrp has been down for ROUTER_STATUS_EXPIRY_NS, the virtual addresses have expired
 * and may be on another node. The routers are reset to Initialize, so that their registries stop on
 * this node.
 */
void reports_expire_stale_vrrp_states(struct core *core, struct monotime now)
{
    const struct world_process *process = &core->world.processes[WORLD_PROCESS_VRRP];

    if (process->is_connected || process->connection_changed_at.ns == 0 ||
        monotime_since(process->connection_changed_at, now) < ROUTER_STATUS_EXPIRY_NS)
        return;
    for (size_t i = 0; i < core->world.router_count; i++) {
        struct vrrp_status status = core->world.routers[i]->status;

        if (!core->world.routers[i]->has_vrrp_status ||
            core->world.routers[i]->is_initial_state_known)
            continue;
        status.state = VRRP_INITIALIZE;
        status.active_address = (struct address){0};
        status.state_changed_ns = now.ns;
        handle_router_status(core, &status, now);
        core->world.routers[i]->is_initial_state_known = true;
    }
}
