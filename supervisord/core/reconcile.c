/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/reconcile.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/bundle/replication.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/advert_sources.h"
#include "supervisord/core/exec_probes.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/handover/outlier.h"
#include "supervisord/core/handover/preempt.h"
#include "supervisord/core/handover/restart_hold.h"
#include "supervisord/core/handover/syn_hold.h"
#include "supervisord/core/hooks.h"
#include "supervisord/core/inputs/hang_watch.h"
#include "supervisord/core/inputs/policy_inputs.h"
#include "supervisord/core/inputs/probe_image.h"
#include "supervisord/core/inputs/space_watch.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "supervisord/core/issuer_link.h"
#include "supervisord/core/lb/outliers.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/core/membership.h"
#include "supervisord/core/operator.h"
#include "supervisord/core/peers.h"
#include "supervisord/core/start_options.h"
#include "supervisord/core/yield/decision.h"
#include "supervisord/policy/cache/cache.h"
#include "supervisord/policy/run_policy.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/storage_mount.h"
#include "supervisord/world/sync_group.h"

/* Sending the desired state to regha-vrrp and regha-launcher. */

/*
 * Builds the desired state of a virtual router for regha-vrrp. `is_handing_over` makes an Active
 * node remove the virtual addresses before it resigns, so that they are free when another node
 * takes over.
 */
static struct vrrp_desired_state build_router_desired_state(const struct core *core,
                                                            const struct world_router *router)
{
    const struct failover_decision *verdict = &router->eligibility_verdict;
    struct vrrp_desired_state desired_state = {
        .params = router->settings.params,
        .priority = verdict->priority,
        .may_be_active = verdict->may_become_active,
        .is_handing_over = verdict->should_hand_over,
        .is_handover_target = verdict->is_successor,
        .reghad_loss_grace_ns = core->world.settings->policy.supervisor_loss_grace_ns,
    };

    desired_state.params.preempt =
        desired_state.params.preempt && core_preempt_uses_plain_vrrp(core, router) &&
        lb_outliers_may_preempt(&core->world, router, (size_t)core->world.settings->self_index);
    desired_state.params.announce_interval_ns =
        yield_decision_get_announce_interval_ns(&core->world, router);
    yield_decision_apply(router, &desired_state);
    advert_sources_update_allowed_peers(&core->world, &desired_state.params);
    return desired_state;
}

/*
 * Sends regha-vrrp the heartbeat configuration and payload if they have changed or `send_all` is
 * set. Returns whether a message was sent.
 */
static bool send_heartbeat_config(struct core *core, bool send_all, struct monotime now)
{
    struct vrrp_cluster_desired_state desired_state;

    if (!peers_build_heartbeat_config(core, &desired_state, now) ||
        (!send_all && core->is_heartbeat_config_sent &&
         memcmp(&desired_state, &core->sent_heartbeat_config, sizeof(desired_state)) == 0) ||
        channel_client_send_desired_state(core->ipc_clients[WORLD_PROCESS_VRRP],
                                          &vrrp_message_cluster, &desired_state) < 0)
        return false;
    core->sent_heartbeat_config = desired_state;
    core->is_heartbeat_config_sent = true;
    return true;
}

/*
 * Sends the desired state of the virtual routers to regha-vrrp. Changes are detected with memcmp(),
 * so a difference in padding may cause a redundant message, which is harmless.
 */
static void send_router_desired_states(struct core *core, bool send_all, struct monotime now)
{
    struct channel_client *client = core->ipc_clients[WORLD_PROCESS_VRRP];
    size_t sent_count = 0;

    if (!channel_client_is_ready(client))
        return;
    sent_count += send_heartbeat_config(core, send_all, now);
    for (size_t i = 0; i < core->world.router_count; i++) {
        struct world_router *router = core->world.routers[i];
        const struct vrrp_desired_state desired_state = build_router_desired_state(core, router);

        if (router->settings.interface_missing ||
            (!send_all && router->is_desired_state_sent &&
             memcmp(&desired_state, &router->last_desired_state, sizeof(desired_state)) == 0))
            continue;
        if (channel_client_send_desired_state(client, &vrrp_message_desired_state, &desired_state) <
            0)
            return; /* The channel is lost; everything is sent again after reconnecting. */
        router->last_desired_state = desired_state;
        router->is_desired_state_sent = true;
        sent_count++;
    }
    if (sent_count > 0 || send_all)
        (void)channel_client_commit_desired_states(client, !send_all);
}

/*
 * Until a restarted reghad knows the cluster's bundle, a registry that crashes gets the one that it
 * had. The local files may still list a user who was removed on another node.
 */
static const char *get_bundle_digest(const struct core *core, const struct world_registry *registry)
{
    if (!core->bundles || registry->bundle.is_startup_bundle_known)
        return registry->bundle.digest;
    return registry->last_desired_state.bundle_digest[0] != '\0'
               ? registry->last_desired_state.bundle_digest
               : registry->status.running_config_digest;
}

/*
 * Sends the desired state of the registries to regha-launcher. The launcher ignores restart
 * requests in the first update after connecting, so a pending restart is sent in the next update.
 *
 * A registry's replicated configuration files (its bundle) are sent too, unless the local files
 * have the same content.
 */
static void send_registry_desired_states(struct core *core, bool send_all, struct monotime now)
{
    struct channel_client *client = core->ipc_clients[WORLD_PROCESS_LAUNCHER];
    bool is_restart_postponed = false;
    size_t sent_count = 0;

    if (!channel_client_is_ready(client))
        return;
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        struct registry_desired_state desired_state = {
            .params = registry->settings.params,
            .should_run = registry->should_run,
            .restart_generation = send_all ? registry->last_desired_state.restart_generation
                                           : registry->restart_serial,
            .readonly = registry->should_be_readonly,
            .disable_upload_purging = registry->is_upload_purging_disabled,
            .disable_descriptor_cache = registry->settings.is_cache_disabled,
            .wants_drain_status = true,
            .users_item = registry->bundle.users_item,
            .disable_redirects = registry->bundle.must_disable_redirects,
            .unanswered_ns = registry->hang.unanswered_at.ns,
        };

        if (space_watch_must_end_drain(registry) || registry->filter.failure)
            desired_state.params.drain_timeout_ns = 0;
        else if (core->world.is_override_forced && !registry->should_run)
            desired_state.params.drain_timeout_ns =
                MIN(desired_state.params.drain_timeout_ns, REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS);
        is_restart_postponed |= desired_state.restart_generation != registry->restart_serial;
        memcpy(desired_state.bundle_digest, get_bundle_digest(core, registry),
               sizeof(desired_state.bundle_digest));
        if (send_all || !registry->is_desired_state_sent ||
            strcmp(desired_state.bundle_digest, registry->last_desired_state.bundle_digest) != 0)
            registry->must_send_bundle = true;
        const bool should_send_config =
            registry->must_send_bundle &&
            strcmp(desired_state.bundle_digest, registry->bundle.digest) == 0 &&
            strcmp(desired_state.bundle_digest, registry->status.local_config_digest) != 0;
        if (!send_all && registry->is_desired_state_sent && !should_send_config &&
            memcmp(&desired_state, &registry->last_desired_state, sizeof(desired_state)) == 0)
            continue;
        if (channel_client_send_desired_state(client, &registry_message_desired_state_layout,
                                              &desired_state) < 0 ||
            (should_send_config && bundle_replication_send_to_launcher(registry, client) < 0))
            return;
        registry->must_send_bundle &= !should_send_config;
        registry->last_desired_state = desired_state;
        registry->is_desired_state_sent = true;
        sent_count++;
    }
    const int hook_message_count = hooks_send_states_to_launcher(core, send_all);
    if (hook_message_count < 0 || (send_all && exec_probes_resend_pending(core) < 0))
        return;
    if (sent_count > 0 || hook_message_count > 0 || send_all)
        (void)channel_client_commit_desired_states(client, !send_all);
    if (is_restart_postponed)
        (void)loop_timer_set(core->loop, &core->evaluation_timer, now);
}

/*
 * Makes regha-vrrp and regha-launcher drop all routers and registries, by committing an empty
 * desired state.
 */
static void send_empty_desired_state(struct core *core)
{
    static const enum world_process_kind process_kinds[] = {WORLD_PROCESS_VRRP,
                                                            WORLD_PROCESS_LAUNCHER};

    for (size_t i = 0; i < ARRAY_SIZE(process_kinds); i++) {
        struct channel_client *client = core->ipc_clients[process_kinds[i]];

        if (core->needs_full_state_resend[process_kinds[i]] && channel_client_is_ready(client))
            core->needs_full_state_resend[process_kinds[i]] =
                channel_client_commit_desired_states(client, false) < 0;
    }
}

/* A start or restart could open a port that is not filtered yet. */
static bool must_launcher_await_filter(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->should_run && world->registries[i]->filter.is_pending)
            return true;
    return false;
}

/*
 * Sends the changes of the desired state, and clears `needs_full_state_resend`. A process that has
 * just connected gets its complete desired state. At startup nothing is sent until the processes
 * have reported their current state.
 */
static void send_desired_state_changes(struct core *core, struct monotime now)
{
    if (core->is_removed_from_cluster)
        send_empty_desired_state(core);
    if (!core->may_send_desired_state || core->world.is_waiting_for_node_address)
        return;
    send_router_desired_states(core, core->needs_full_state_resend[WORLD_PROCESS_VRRP], now);
    core->needs_full_state_resend[WORLD_PROCESS_VRRP] = false;
    if (must_launcher_await_filter(&core->world))
        return;
    send_registry_desired_states(core, core->needs_full_state_resend[WORLD_PROCESS_LAUNCHER], now);
    memset(core->needs_full_state_resend, 0, sizeof(core->needs_full_state_resend));
}

void reconcile_resend_desired_state(struct core *core)
{
    core->needs_full_state_resend[WORLD_PROCESS_VRRP] =
        core->needs_full_state_resend[WORLD_PROCESS_LAUNCHER] = true;
    send_desired_state_changes(core, monotime_now());
}

/* Evaluation of virtual routers and registries. */

/*
 * A registry keeps running this long after the node stops being Active, so that a brief VRRP flap
 * does not restart it.
 */
#define REGISTRY_STOP_DELAY_NS (250 * NS_PER_MS)

/*
 * Logs a changed decision of the failover policy for a virtual router, with the inputs that led to
 * it.
 */
static void log_failover_decision(struct core *core, struct world_router *router,
                                  const struct collected_failover_inputs *failover_inputs,
                                  const struct failover_decision *verdict, struct monotime now)
{
    const struct failover_decision *previous_verdict = &router->eligibility_verdict;
    const char *cause_name = policy_inputs_get_decision_cause_name(failover_inputs, verdict);
    const struct monotime previous_change_at = router->verdict_changed_at;
    const struct journal_entry entry = {
        WORLD_EVENT_ELIGIBILITY_DECISION,
        verdict->cause > FAILOVER_REASON_STARTING ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        router->settings.params.name, failover_reason_text(previous_verdict->cause),
        failover_reason_text(verdict->cause)};
    char inputs_text[160], duration[DISPLAY_DURATION_TEXT_BYTES];

    policy_inputs_describe(failover_inputs, now, inputs_text, sizeof(inputs_text));
    journal_add(&core->world, now, &entry, "%s%scandidate=%s priority=%u after=\"%s\": %s",
                cause_name, cause_name[0] ? " " : "", verdict->may_become_active ? "yes" : "no",
                verdict->priority,
                previous_change_at.ns != 0
                    ? display_format_duration(monotime_since(previous_change_at, now), duration)
                    : "start",
                inputs_text);
    router->verdict_changed_at = now;
}

/*
 * Whether the virtual router may be handed over to this node. That requires a healthy node. A
 * handover in progress between two other nodes does not make this node ineligible.
 */
static bool is_eligible_as_successor(const struct failover_decision *verdict)
{
    return verdict->may_become_active && (verdict->cause == FAILOVER_REASON_HEALTHY ||
                                          verdict->cause == FAILOVER_REASON_PEER_HANDOVER);
}

static void record_failover_decision(struct core *core, struct world_router *router,
                                     const struct collected_failover_inputs *failover_inputs,
                                     const struct failover_decision *verdict, struct monotime now)
{
    const struct failover_decision *previous_verdict = &router->eligibility_verdict;
    const char *cause_name = policy_inputs_get_decision_cause_name(failover_inputs, verdict);

    router->is_eligible = is_eligible_as_successor(verdict);
    router->eligibility_cause = verdict->cause;
    strbuf_format_message(router->ineligible_reason, sizeof(router->ineligible_reason), "%s%s%s",
                          router->is_eligible ? "" : failover_reason_text(verdict->cause),
                          cause_name[0] ? ": " : "", cause_name);
    if (verdict->cause != previous_verdict->cause ||
        verdict->may_become_active != previous_verdict->may_become_active)
        log_failover_decision(core, router, failover_inputs, verdict, now);
    router->eligibility_verdict = *verdict;
}

/*
 * Whether the registry should be read-only. An operator's override takes precedence over the state
 * of the storage, unless the storage is about to lose pushes.
 */
static bool should_registry_be_readonly(struct core *core, const struct world_registry *registry,
                                        const struct failover_decision *verdict,
                                        struct monotime now)
{
    const char *name = registry->settings.params.name;
    const struct operator_registry_override *override =
        operator_registry_override(&core->world.overrides, name);
    const bool is_unwritable = verdict->is_readonly || registry->space.decision.refuses_pushes;

    if (!override || override->write_override == OPERATOR_WRITE_OVERRIDE_AUTO)
        return is_unwritable;
    if (override->write_override == OPERATOR_WRITE_OVERRIDE_READONLY)
        return true;
    /* The operator's override that forced read-write mode is no longer needed, or no longer safe. */
    if (!is_unwritable || registry->space.decision.ends_uploads)
        core_operator_clear_readonly_override(core, name, now);
    return registry->space.decision.ends_uploads;
}

/* Switches a registry between read-only and read-write by restarting it. */
static void apply_readonly_mode(struct core *core, struct world_registry *registry,
                                const struct collected_failover_inputs *failover_inputs,
                                const struct failover_decision *verdict, struct monotime now)
{
    const char *name = registry->settings.params.name;
    const bool readonly = should_registry_be_readonly(core, registry, verdict, now);
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_WARNING, name,
                                        readonly ? "read-write" : "read-only",
                                        readonly ? "read-only" : "read-write"};
    char inputs_text[160];

    registry->should_be_readonly = readonly;
    if (!registry->has_launcher_status || registry->status.pid == 0 ||
        registry->status.readonly == readonly) {
        registry->readonly_switch_pid = 0;
        return;
    }
    if (registry->readonly_switch_pid == registry->status.pid)
        return; /* The restart has already been requested. */
    policy_inputs_describe(failover_inputs, now, inputs_text, sizeof(inputs_text));
    if (registry->space.decision.refuses_pushes)
        snprintf(inputs_text, sizeof(inputs_text),
                 "the storage is full or loses writes, or a server is stale");
    journal_add(&core->world, now, &entry, "restarted: %s", inputs_text);
    registry->readonly_switch_pid = registry->status.pid;
    /* Pushes must end at once if the storage cannot keep them. */
    if (readonly && (verdict->is_readonly || registry->space.decision.refuses_pushes))
        registry->restart_serial++;
    else
        world_plan_registry_restart(registry, now);
}

/*
 * At reghad's startup, records which running registries are already read-only. Such a registry
 * stays read-only until the storage has been probed.
 */
static void adopt_existing_readonly_mode(struct world_router *router,
                                         const struct collected_failover_inputs *failover_inputs)
{
    for (size_t registry_index = 0; registry_index < failover_inputs->inputs.registry_count;
         registry_index++) {
        struct world_registry *registry = failover_inputs->registries[registry_index];

        if (registry->is_readonly_mode_adopted || !registry->has_launcher_status)
            continue;
        registry->is_readonly_mode_adopted = true;
        router->eligibility_history.is_readonly |=
            registry->status.readonly && registry->status.pid != 0;
    }
}

/*
 * Applies the failover policy's decision to each registry of the router group: restarts it, records
 * or clears its failure, and sets its read-only mode.
 */
static void
apply_failover_decision_to_registries(struct core *core,
                                      const struct collected_failover_inputs *failover_inputs,
                                      const struct failover_decision *verdict, struct monotime now)
{
    for (size_t i = 0; i < failover_inputs->inputs.registry_count; i++) {
        struct world_registry *registry = failover_inputs->registries[i];
        const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_WARNING,
                                            registry->settings.params.name, "", "restarted"};
        const uint32_t registry_bit = UINT32_C(1) << i;

        hang_set_awaits_restart(&registry->hang, verdict->awaiting_restart_mask & registry_bit,
                                now);
        if (verdict->restart_registry_mask & registry_bit) {
            hang_record_restart(&registry->hang, registry->settings.start_timeout_ns, now);
            journal_add(&core->world, now, &entry,
                        "the registry is running, but fails its health check");
        }
        if (verdict->retry_registry_mask & registry_bit)
            journal_add(&core->world, now, &entry,
                        "retrying the registry after its earlier failure");
        if ((verdict->restart_registry_mask | verdict->retry_registry_mask) & registry_bit)
            registry->restart_serial++;
        if (verdict->recovered_registry_mask & registry_bit)
            registry->failed_at = (struct monotime){0};
        if (verdict->failed_registry_mask & registry_bit)
            registry->failed_at = now;
        apply_readonly_mode(core, registry, failover_inputs, verdict, now);
    }
}

/* The failover policy does not know an auxiliary cache, so it does not restart one either. */
static void supervise_auxiliary_cache(struct core *core, struct world_registry *registry,
                                      const struct collected_failover_inputs *failover_inputs,
                                      struct monotime now)
{
    const struct probe_state *probe = world_readiness_find_probe(&core->world, registry);
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "", "restarted"};
    const bool is_hung = probe && probe->health == PROBE_HEALTH_DOWN &&
                         !world_readiness_is_registry_slow(&core->world, registry);
    const bool is_failing = registry->should_run && !failover_inputs->inputs.is_paused &&
                            (registry->status.state == REGISTRY_FAILED || is_hung);

    if (cache_is_restart_due(&registry->cache.failing_since, is_failing, now)) {
        journal_add(&core->world, now, &entry, "the cache has failed, or fails its health check");
        registry->restart_serial++;
    }
    apply_readonly_mode(core, registry, failover_inputs,
                        &(struct failover_decision){.is_readonly = false}, now);
}

/* A node that has joined for a move to Garage would answer 404 for every image. */
static bool awaits_move(const struct world *world, const struct world_registry *registry)
{
    const struct probe_state *probe = world_storage_mount_find_probe(world, registry);

    return registry->settings.store.managed_directory[0] != '\0' && probe &&
           probe->read_access == PROBE_STORAGE_ACCESS_FAILS;
}

static struct run_policy_inputs collect_run_policy_inputs(const struct core *core,
                                                          const struct world_registry *registry,
                                                          struct monotime now)
{
    const struct world_router *router = registry->tracked_router->group_leader;

    return (struct run_policy_inputs){
        .mode = registry->settings.mode,
        .is_router_state_known = router->is_initial_state_known,
        .is_election_pending =
            router->status.state != VRRP_ACTIVE && router->status.active_address.family == 0,
        .is_in_startup_wait = router->eligibility_verdict.cause == FAILOVER_REASON_STARTING,
        .is_active_or_taking_over = router->eligibility_verdict.should_run_registries,
        /* A yielding node keeps its registry for established connections and as a last resort. */
        .may_become_active = router->eligibility_verdict.may_become_active ||
                             router->eligibility_cause == FAILOVER_REASON_CLIENTS_BLOCKED,
        .is_stopped_for_storage = router->eligibility_verdict.is_stopped_for_storage ||
                                  awaits_move(&core->world, registry),
        .was_recently_active =
            router->handover.phase == HANDOVER_VERIFYING ||
            (router->left_active_at.ns != 0 &&
             !monotime_is_deadline_reached(
                 monotime_add(router->left_active_at, REGISTRY_STOP_DELAY_NS), now)),
        .is_config_pending =
            (!registry->is_config_read && !world_has_bad_registry_config(registry)) ||
            registry->filter.is_pending || space_watch_is_pending(&core->world, registry, now),
        .is_bundle_unconfirmed = core->bundles && !registry->bundle.is_startup_bundle_known,
        .lacks_login = registry->settings.is_open && registry->settings.requires_login,
        .is_stopped_by_operator =
            operator_has_stopped_registry(&core->world.overrides, registry->settings.params.name),
        .lacks_filter = registry->filter.failure != NULL,
        .must_stop_for_handover =
            router->handover.must_stop_registries && !registry->settings.cache.is_ignored_by_router,
        .must_stop_for_space = space_watch_must_stop_cache(registry),
        .is_draining_connections = lb_ports_find_draining_port(&core->world, registry),
        .previous_should_run = registry->should_run,
        .was_already_started = registry->has_launcher_status && registry->status.should_run,
    };
}

/*
 * Schedules an evaluation for the time when the registry must stop, which is REGISTRY_STOP_DELAY_NS
 * after this node left the Active state. A handover has its own, later deadlines.
 */
static void schedule_delayed_registry_stop(struct core *core, const struct world_router *router,
                                           struct monotime now)
{
    const struct monotime stop_at = monotime_add(router->left_active_at, REGISTRY_STOP_DELAY_NS);

    if (!monotime_is_deadline_reached(stop_at, now))
        core_schedule_evaluation(core, stop_at);
}

static void describe_vrrp_state_as_reason(const struct world_registry *registry, char *text,
                                          size_t size_bytes)
{
    const struct world_router *router = registry->tracked_router->group_leader;
    const struct failover_decision *verdict = &router->eligibility_verdict;
    const bool is_active_active = registry->settings.mode == RUN_MODE_ACTIVE_ACTIVE;

    if (is_active_active && !registry->should_run && !verdict->may_become_active)
        strbuf_format_message(text, size_bytes, "this node cannot become Active: %s",
                              failover_reason_text(verdict->cause));
    else
        strbuf_format_message(
            text, size_bytes, "%s%s is %s on this node%s",
            is_active_active && registry->should_run ? "runs on every node; " : "",
            registry->settings.router_name, vrrp_message_state_name(router->status.state),
            verdict->is_stopped_for_storage ? "; the storage is down"
            : registry->config_error[0]     ? "; the registry's configuration is invalid"
                                            : "");
}

/*
 * Writes to `registry->run_decision_reason` a human-readable explanation of why the registry runs
 * or is stopped.
 */
static void describe_why_registry_runs_or_stops(const struct core *core,
                                                struct world_registry *registry,
                                                enum registry_run_reason reason)
{
    const char *name = registry->settings.params.name,
               *router_name = registry->settings.router_name;
    char *text = registry->run_decision_reason;
    const size_t size_bytes = sizeof(registry->run_decision_reason);

    switch (reason) {
    case RUN_REASON_STOPPED_BY_OPERATOR:
        strbuf_format_message(
            text, size_bytes, "stopped by uid %u; undo with reghactl registry %s start",
            (unsigned)operator_registry_override(&core->world.overrides, name)->set_by_uid, name);
        return;
    case RUN_REASON_NO_FILTER:
        strbuf_format_message(text, size_bytes, "allowed_networks is not in effect");
        return;
    case RUN_REASON_STOPPED_FOR_HANDOVER:
        strbuf_format_message(text, size_bytes, "virtual router %s is being handed over",
                              router_name);
        return;
    case RUN_REASON_STOPPED_FOR_SPACE:
        strbuf_format_message(text, size_bytes, "the remaining space is kept for pushes");
        return;
    case RUN_REASON_UNCHANGED_DURING_STARTUP:
        strbuf_format_message(text, size_bytes,
                              "left unchanged until virtual router %s has elected an Active node",
                              router_name);
        return;
    case RUN_REASON_WAITING_FOR_CONFIG:
        strbuf_format_message(text, size_bytes, "the registry's configuration is being read");
        return;
    case RUN_REASON_WAITING_FOR_ELECTION:
        strbuf_format_message(text, size_bytes,
                              "virtual router %s has not elected an Active node yet", router_name);
        return;
    case RUN_REASON_WAITING_FOR_BUNDLE:
        strbuf_format_message(
            text, size_bytes,
            "waiting for a majority of the nodes to confirm the current configuration bundle");
        return;
    case RUN_REASON_WAITING_FOR_LOGIN:
        strbuf_format_message(
            text, size_bytes,
            "config.yml requires no login; add auth, or set require_login = false");
        return;
    case RUN_REASON_DRAINING_CONNECTIONS:
        strbuf_format_message(text, size_bytes,
                              "this node is draining its established connections");
        return;
    case RUN_REASON_RECENTLY_ACTIVE:
        return; /* The registry is about to stop; keep the previous explanation until it does. */
    case RUN_REASON_FOLLOWS_VRRP_STATE:
        describe_vrrp_state_as_reason(registry, text, size_bytes);
        return;
    }
}

static void update_registry_should_run(struct core *core, struct world_registry *registry,
                                       struct monotime now)
{
    const struct run_policy_inputs inputs = collect_run_policy_inputs(core, registry, now);
    const struct registry_run_decision decision = run_policy_evaluate(&inputs);

    registry->should_run = decision.should_run;
    describe_why_registry_runs_or_stops(core, registry, decision.reason);
    if (decision.reason == RUN_REASON_RECENTLY_ACTIVE)
        schedule_delayed_registry_stop(core, registry->tracked_router->group_leader, now);
}

/*
 * Ensures that only the Active node's registry purges stale uploads. Changing this setting needs a
 * registry restart, which happens some time after a failover unless gc is scheduled.
 */
static void update_upload_purging(struct core *core, struct world_registry *registry,
                                  struct monotime now)
{
    const struct world_router *router = registry->tracked_router->group_leader;
    const bool is_active = router->status.state == VRRP_ACTIVE;
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO,
                                        registry->settings.params.name, "", "restarted"};
    const struct monotime last_restart_at = registry->purge_switch_restart_at;
    const struct monotime router_state_since = {router->status.state_changed_ns};
    const struct run_policy_upload_purge_inputs purging_inputs = {
        .mode = registry->settings.mode,
        .is_active = is_active,
        .is_running = registry->has_launcher_status && registry->should_run &&
                      registry->status.state == REGISTRY_RUNNING,
        .is_upload_purge_disabled = registry->status.disable_upload_purging,
        .restarts_gracefully = registry->settings.params.supports_overlapping_restart,
        .is_slow = hang_get_report(&registry->hang, now) != HANG_REPORT_NONE,
        .has_active_transfers = lb_ports_have_recent_traffic(&core->world, registry, now),
        .is_paused = operator_is_paused(&core->world.overrides, core->world.wall_ns),
        .is_gc_scheduled = world_is_gc_scheduled(registry),
        .router_state_since = monotime_max(last_restart_at, router_state_since),
    };
    struct monotime next_check_at;

    registry->is_upload_purging_disabled =
        run_policy_must_disable_upload_purge(registry->settings.mode, is_active);
    if (run_policy_needs_restart_for_upload_purge(&purging_inputs, now, &next_check_at)) {
        world_plan_registry_restart(registry, now);
        registry->purge_switch_restart_at = now;
        journal_add(&core->world, now, &entry, "%s now purges abandoned uploads",
                    is_active ? "the registry on this node" : "the registry on another node");
    }
    core_schedule_evaluation(core, next_check_at);
}

/*
 * The virtual routers of a sync group fail over together, so the failover policy is evaluated for
 * only one of them (`group_leader`). This copies that router's result to `router`.
 */
static void copy_sync_group_failover_decision(struct world_router *router)
{
    const struct world_router *group_leader = router->group_leader;

    router->is_eligible = group_leader->is_eligible;
    router->eligibility_cause = group_leader->eligibility_cause;
    memcpy(router->ineligible_reason, group_leader->ineligible_reason,
           sizeof(router->ineligible_reason));
    router->eligibility_verdict = group_leader->eligibility_verdict;
}

static void evaluate_router(struct core *core, struct world_router *router, struct monotime now)
{
    struct collected_failover_inputs failover_inputs;

    if (router->group_leader != router) {
        copy_sync_group_failover_decision(router);
        return;
    }
    yield_decision_update(&core->world, router, now);
    policy_inputs_gather(core, router, now, &failover_inputs);
    adopt_existing_readonly_mode(router, &failover_inputs);
    core_preempt_start_handover_if_due(core, router, now);
    core_outlier_start_handover_if_due(core, router, now);
    core_handover_advance(core, router, &failover_inputs, now);
    const struct failover_decision verdict =
        failover_evaluate(&failover_inputs.inputs, &router->eligibility_history, now);
    record_failover_decision(core, router, &failover_inputs, &verdict, now);
    apply_failover_decision_to_registries(core, &failover_inputs, &verdict, now);
    core_schedule_evaluation(core, verdict.next_check_at);
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        if (!world_sync_group_has_registry(router, registry))
            continue;
        if (registry->settings.cache.is_ignored_by_router)
            supervise_auxiliary_cache(core, registry, &failover_inputs, now);
        update_registry_should_run(core, registry, now);
        start_options_track_cache_use(registry);
        if (!router->is_initial_state_known ||
            world_readiness_awaits_upstream(&core->world, registry))
            continue;
        update_upload_purging(core, registry, now);
        start_options_restart_if_outdated(core, registry, now);
    }
}

static void update_probe_schedules(struct core *core, struct monotime now)
{
    struct probe_set *probes = core->world.probes;

    probe_set_update_rest(probes, storage_watch_evaluate_rest_ns(core, now), now);
    probe_image_update_expectations(&core->world, now);
    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_params *params = &probe_set_get_state(probes, i)->params;

        probe_set_update_applicability(
            probes, i,
            world_readiness_should_run_probe(&core->world, params->name) &&
                world_readiness_is_write_probe_allowed(&core->world, params) &&
                !world_readiness_is_probed_server_absent(&core->world, params),
            now);
    }
    for (size_t i = 0; i < core->world.registry_count; i++) {
        const struct world_registry *registry = core->world.registries[i];

        /*
         * Tolerate failures of the virtual address probe at first, because a starting cluster does
         * not serve clients yet.
         */
        probe_set_start_grace_period(
            probes, registry->settings.vip_probe_name,
            monotime_add(core->world.started_at, registry->settings.start_timeout_ns));
        if (registry->settings.readiness_probe[0] == '\0')
            continue;
        probe_set_start_grace_period(core->world.probes, registry->settings.readiness_probe,
                                     monotime_add((struct monotime){registry->status.started_ns},
                                                  registry->settings.start_timeout_ns));
        /* Without a readiness probe, a registry counts as ready once it is in the running state. */
        if (registry->status.state == REGISTRY_RUNNING &&
            !world_readiness_find_probe(&core->world, registry))
            core->world.registries[i]->ready_pid = registry->status.pid;
        if (world_readiness_is_registry_alive(registry) &&
            core->world.registries[i]->ready_pid != registry->status.pid)
            (void)loop_timer_set(core->loop, &core->readiness_poll_timer, now);
    }
}

/*
 * Whether reghad may start sending desired state: regha-vrrp and regha-launcher have reported their
 * current state, or the time in the setting `startup_hold` has passed.
 */
static bool is_startup_wait_over(const struct core *core, struct monotime now)
{
    const struct monotime deadline =
        monotime_add(core->probes_started_at, core->world.settings->policy.startup_wait_ns);

    return (channel_client_is_ready(core->ipc_clients[WORLD_PROCESS_VRRP]) &&
            channel_client_is_ready(core->ipc_clients[WORLD_PROCESS_LAUNCHER])) ||
           monotime_is_deadline_reached(deadline, now);
}

/* The probe of an NFS directory refreshes the cache of a node that is about to get clients. */
static void probe_directories_at_takeover(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        const bool had_clients = registry->has_clients;

        registry->has_clients =
            registry->settings.is_load_balanced
                ? registry->is_sole_server
                : registry->tracked_router && registry->tracked_router->status.state == VRRP_ACTIVE;
        if (registry->has_clients && !had_clients &&
            (world_storage_mount_get_report(&core->world, registry, NULL).faults &
             NFS_FAULTS_STALE_CACHE))
            probe_set_run_probe_now(core->world.probes, registry->settings.directory_probe_name,
                                    now);
    }
}

void reconcile_run(struct core *core, struct monotime now)
{
    core->needs_reconcile = false;
    core->may_send_desired_state = core->may_send_desired_state || is_startup_wait_over(core, now);
    core_schedule_evaluation(core, membership_evaluate(core, now));
    filter_link_reconcile(core, now);
    lb_ports_update_drain_state(core, now);
    space_watch_evaluate(core, now);
    hang_watch_update(core, now);
    for (size_t i = 0; i < core->world.router_count; i++)
        evaluate_router(core, core->world.routers[i], now);
    update_probe_schedules(core, now);
    lb_ports_reconcile(core, now);
    probe_directories_at_takeover(core, now);
    restart_hold_update(core, now);
    syn_hold_send_request(core, now);
    issuer_link_reconcile(core, now);
    core_schedule_evaluation(core, peers_check_config_drift(core, now));
    send_desired_state_changes(core, now);
}
