/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/policy_inputs.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/membership.h"
#include "supervisord/policy/storage_policy.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/sync_group.h"

/*
 * How long the storage counts as possibly stalled. A storage node that stops responding may stall
 * reads for 18 to 38 s; the rest is a margin.
 */
#define STORAGE_STALL_WINDOW_NS (60 * NS_PER_S)

/* A registry counts as recovered after serving for this long. */
#define REGISTRY_MIN_HEALTHY_DURATION_NS (5 * NS_PER_S)

/* Time that the nodes need to agree on rolling back a registry configuration. */
#define CONFIG_ROLLBACK_DELAY_NS (3 * NS_PER_S)

#define GATEWAY_PROBE_NAME "gateway"

static_assert(FAILOVER_REGISTRIES_MAX >= SETTINGS_REGISTRIES_MAX,
              "all registries may follow one router");
static_assert(FAILOVER_REQUIRED_PROBES_MAX >= SETTINGS_GROUP_REQUIRED_PROBES_MAX,
              "all required probes of a group are evaluated");
static_assert(FAILOVER_PEERS_MAX >= SETTINGS_NODES_MAX, "every node may be a peer");
static_assert((int)FAILOVER_NODE_DRAINED == OPERATOR_MODE_DRAINED &&
                  (int)FAILOVER_NODE_IN_MAINTENANCE == OPERATOR_MODE_MAINTENANCE,
              "both enums use the same values for operator modes");

/*
 * Records whether `probe` succeeds on another node. If the probe fails on this node, also records
 * the earliest time at which another node was seen to succeed during that failure.
 */
static void add_peer_probe_results(struct cluster_wide_probe_state *cluster_probe,
                                   const struct world *world, const char *probe,
                                   struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *peer_probe = NULL;

        if (!node->is_local && world_node_has_recent_status(node, now))
            peer_probe = peer_status_probe(&node->status, probe);
        if (!peer_probe || !peer_status_is_probe_healthy(peer_probe))
            continue;
        const struct monotime peer_success_at =
            monotime_add(node->status_received_at, -peer_probe->last_success_age_ns);
        const struct monotime peer_succeeding_since =
            node->probe_ok_on_peer_since[peer_probe - node->status.probes];

        cluster_probe->is_up_on_other_node = true;
        if (peer_succeeding_since.ns != 0 &&
            storage_policy_is_peer_success_newer(peer_success_at, cluster_probe->failing_since) &&
            (cluster_probe->peer_success_seen_at.ns == 0 ||
             peer_succeeding_since.ns < cluster_probe->peer_success_seen_at.ns))
            cluster_probe->peer_success_seen_at = peer_succeeding_since;
    }
}

static struct cluster_wide_probe_state
collect_cluster_wide_probe_state(const struct core *core, const struct probe_state *state,
                                 struct monotime now)
{
    struct cluster_wide_probe_state cluster_probe = {
        .health = state->health,
        .changed_at = state->health_changed_at,
        .failing_since = state->first_failure_started_at,
        .failed_attempt_start = {state->outcome == PROBE_OUTCOME_FAILURE
                                     ? state->attempt_started_at.ns
                                     : 0},
        .interval_ns = state->params.interval_ns,
        .timeout_ns = state->params.timeout_ns,
        .was_connection_refused = state->outcome == PROBE_OUTCOME_FAILURE &&
                                  state->reason == PROBE_REASON_CONNECTION_REFUSED,
        .has_timed_out =
            state->outcome == PROBE_OUTCOME_FAILURE && state->reason == PROBE_REASON_TIMEOUT,
    };

    add_peer_probe_results(&cluster_probe, &core->world, state->params.name, now);
    return cluster_probe;
}

/*
 * Whether the registry has been running and passing its readiness probe for at least
 * REGISTRY_MIN_HEALTHY_DURATION_NS. A restart alone does not make it healthy.
 */
static bool is_registry_healthy(const struct world *world, const struct world_registry *registry,
                                struct monotime now)
{
    const struct probe_state *readiness_probe = world_readiness_find_probe(world, registry);
    const struct monotime started_at = {registry->status.started_ns};
    const bool is_up = !readiness_probe || (readiness_probe->health == PROBE_HEALTH_UP &&
                                            readiness_probe->first_failure_started_at.ns == 0);

    return is_up && world_readiness_is_registry_alive(registry) &&
           world_readiness_has_passed_probe(world, registry) &&
           monotime_since(started_at, now) >= REGISTRY_MIN_HEALTHY_DURATION_NS &&
           (!readiness_probe || monotime_since(readiness_probe->health_changed_at, now) >=
                                    REGISTRY_MIN_HEALTHY_DURATION_NS);
}

/*
 * Returns the registry's start timeout. The timeout is longer while a new configuration is being
 * tested, so that a bad configuration is rolled back before it causes a failover.
 */
static int64_t get_registry_start_timeout_ns(const struct world_registry *registry)
{
    const uint8_t config_trial_state = registry->bundle.config_trial.state;
    const bool is_config_on_trial = config_trial_state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS ||
                                    config_trial_state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK;

    return registry->settings.start_timeout_ns +
           (is_config_on_trial ? CONFIG_ROLLBACK_DELAY_NS : 0);
}

/* Whether it is this node's turn to restart its hung registry. */
static bool has_restart_turn(const struct world *world, const struct world_registry *registry,
                             struct monotime now)
{
    bool is_peer_earlier = true;

    if (!hang_is_restart_announced(&registry->hang, now))
        return false;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, registry->settings.params.name);

        if (node->is_local)
            is_peer_earlier = false;
        else if (report && world_node_has_recent_status(node, now) &&
                 hang_has_peer_precedence(peer_status_get_hang_report(report), is_peer_earlier))
            return false;
    }
    return true;
}

static void gather_registry_inputs(const struct core *core, const struct world_router *router,
                                   struct monotime now,
                                   struct collected_failover_inputs *collected_failover_inputs)
{
    struct failover_inputs *inputs = &collected_failover_inputs->inputs;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        if (!world_sync_group_needs_registry(router, registry) ||
            inputs->registry_count == FAILOVER_REGISTRIES_MAX)
            continue;
        collected_failover_inputs->registries[inputs->registry_count] = registry;
        inputs->registries[inputs->registry_count++] = (struct failover_registry_status){
            .recovery_attempts = &registry->recovery_attempts,
            .is_state_known = registry->has_launcher_status &&
                              core->world.processes[WORLD_PROCESS_LAUNCHER].is_connected,
            .is_down_without_launcher =
                world_readiness_is_registry_unstartable(&core->world, registry, now),
            .is_config_unreadable =
                registry->bundle.generation == 0 && world_has_bad_registry_config(registry),
            .lacks_filter = registry->filter.failure != NULL,
            .state = registry->status.state,
            .started_at = {registry->status.started_ns},
            .start_timeout_ns = get_registry_start_timeout_ns(registry),
            .is_stopped_by_operator = operator_has_stopped_registry(&core->world.overrides,
                                                                    registry->settings.params.name),
            .is_healthy = is_registry_healthy(&core->world, registry, now),
            .is_pull_through_cache = registry->settings.is_pull_through_cache,
            .is_spawning = registry->status.state == REGISTRY_STARTING && registry->status.pid == 0,
            .hang_verdict = registry->hang.verdict,
            .has_restart_turn = has_restart_turn(&core->world, registry, now),
        };
    }
}

static int find_registry_by_probe(const struct collected_failover_inputs *collected_failover_inputs,
                                  const char *probe)
{
    for (size_t i = 0; i < collected_failover_inputs->inputs.registry_count; i++) {
        const struct world_registry *registry = collected_failover_inputs->registries[i];
        if (strcmp(registry->settings.readiness_probe, probe) == 0)
            return (int)i;
    }
    return FAILOVER_NO_REGISTRY;
}

/*
 * Infers the storage's health from the other nodes' probe results. This is used if the storage
 * probe that `state` depends on is disabled on this node.
 */
static void infer_storage_health_from_peers(const struct core *core,
                                            const struct probe_state *state, struct monotime now,
                                            struct storage_read_probe_state *storage)
{
    struct cluster_wide_probe_state cluster_probe = {.failing_since =
                                                         state->first_failure_started_at};

    add_peer_probe_results(&cluster_probe, &core->world, state->params.storage_probe_name, now);
    storage->health =
        cluster_probe.peer_success_seen_at.ns != 0 ? PROBE_HEALTH_UP : PROBE_HEALTH_UNKNOWN;
    storage->changed_at = storage->success_started_at = cluster_probe.peer_success_seen_at;
}

/* Whether a probe's failure may be caused by the storage that the probed service depends on. */
static bool may_storage_have_caused_failure(const struct core *core,
                                            const struct probe_state *state, struct monotime now)
{
    const struct probe_params *params = &state->params;
    const struct probe_state *storage_probe =
        params->storage_probe_name[0] != '\0'
            ? probe_set_find_state(core->world.probes, params->storage_probe_name)
            : NULL;

    if (!storage_probe)
        return false;
    struct storage_read_probe_state storage = {
        storage_probe->health, storage_probe->health_changed_at,
        storage_probe->last_success_started_at, core->storage_probe_failed_at};
    if (storage_probe->health == PROBE_HEALTH_NOT_APPLICABLE)
        infer_storage_health_from_peers(core, state, now, &storage);
    const int64_t recovery_time_ns =
        params->interval_ns * (params->rise + params->fall) + params->timeout_ns;
    return storage_policy_may_be_storage_fault(&storage, state->first_failure_started_at,
                                               recovery_time_ns, now);
}

static bool
is_required_probe_listed(const struct collected_failover_inputs *collected_failover_inputs,
                         const char *name)
{
    for (size_t i = 0; i < collected_failover_inputs->inputs.required_probe_count; i++)
        if (strcmp(collected_failover_inputs->required_probe_names[i], name) == 0)
            return true;
    return false;
}

/*
 * A registry that lacks the probe's image counts as a local storage failure. That lowers the node's
 * priority but does not restart the registry, which would not help.
 */
static void apply_missing_image(const struct collected_failover_inputs *collected_failover_inputs,
                                struct required_probe_status *required)
{
    if (required->health == PROBE_HEALTH_UP && required->registry_index != FAILOVER_NO_REGISTRY &&
        collected_failover_inputs->registries[required->registry_index]
            ->image_comparison.is_missing_locally)
        *required = (struct required_probe_status){.health = PROBE_HEALTH_DOWN,
                                                   .scope = PROBE_FAILURE_SCOPE_LOCAL,
                                                   .is_storage_probe = true,
                                                   .registry_index = FAILOVER_NO_REGISTRY};
}

static void gather_required_probes(const struct core *core, const struct world_router *router,
                                   struct collected_failover_inputs *collected_failover_inputs,
                                   struct monotime now)
{
    struct failover_inputs *inputs = &collected_failover_inputs->inputs;

    for (size_t i = 0; i < router->settings.required_probe_count; i++) {
        const char *name = router->settings.required_probes[i];
        const struct probe_state *state = probe_set_find_state(core->world.probes, name);

        if (!state || inputs->required_probe_count == FAILOVER_REQUIRED_PROBES_MAX ||
            is_required_probe_listed(collected_failover_inputs, name))
            continue;
        collected_failover_inputs->required_probe_names[inputs->required_probe_count] = name;
        inputs->required_probes[inputs->required_probe_count++] = (struct required_probe_status){
            .health = world_own_server_get_required_health(&core->world, state,
                                                           inputs->state == VRRP_ACTIVE),
            .scope = state->params.failure_scope,
            .is_storage_probe = probe_params_is_storage_probe(&state->params),
            .reads_storage = state->params.storage_probe_name[0] != '\0',
            .may_be_storage_failure = may_storage_have_caused_failure(core, state, now),
            .registry_index = find_registry_by_probe(collected_failover_inputs, name),
            .cluster_wide_state = collect_cluster_wide_probe_state(core, state, now),
            .failure_origin = state->failure_origin,
        };
        apply_missing_image(collected_failover_inputs,
                            &inputs->required_probes[inputs->required_probe_count - 1]);
    }
}

static unsigned get_tested_storage_operations(const struct probe_params *params)
{
    if (params->type == PROBE_TYPE_FILE)
        return STORAGE_OPERATION_READ | STORAGE_OPERATION_WRITE;
    if (params->type == PROBE_TYPE_S3)
        return params->bucket.write_key[0] ? STORAGE_OPERATION_READ | STORAGE_OPERATION_WRITE
                                           : STORAGE_OPERATION_READ;
    if (params->type != PROBE_TYPE_MINIO)
        return 0;
    if (params->minio_check == PROBE_MINIO_CHECK_CLUSTER)
        return STORAGE_OPERATION_WRITE;
    return params->minio_check == PROBE_MINIO_CHECK_CLUSTER_READ ? STORAGE_OPERATION_READ : 0;
}

static void add_storage_probe(struct collected_failover_inputs *collected_failover_inputs,
                              const char *name, unsigned tested_operations,
                              const struct cluster_wide_probe_state *cluster_probe)
{
    struct failover_inputs *inputs = &collected_failover_inputs->inputs;

    if (inputs->storage_probe_count == FAILOVER_STORAGE_PROBES_MAX)
        return;
    collected_failover_inputs->storage_probe_names[inputs->storage_probe_count] = name;
    inputs->storage_probes[inputs->storage_probe_count++] =
        (struct storage_probe_status){tested_operations, *cluster_probe};
}

/*
 * Adds a storage probe to the policy inputs. An S3 bucket probe is DOWN as soon as writes fail,
 * even if reads still work. Reads and writes are then added as separate entries.
 *
 * Writes that the storage refuses because it is full are not counted. They would make the
 * registries read-only, which would also block the clients' deletions. Neither are timeouts and
 * throttling, which load alone can cause: clients wait longer than the probe, and retry.
 */
static void gather_storage_probe(const struct core *core,
                                 struct collected_failover_inputs *collected_failover_inputs,
                                 const struct probe_state *state, struct monotime now)
{
    const unsigned tested_operations = get_tested_storage_operations(&state->params);
    struct cluster_wide_probe_state cluster_probe =
        collect_cluster_wide_probe_state(core, state, now);

    if (tested_operations != (STORAGE_OPERATION_READ | STORAGE_OPERATION_WRITE) ||
        state->health != PROBE_HEALTH_DOWN || state->read_access == PROBE_STORAGE_ACCESS_UNKNOWN) {
        add_storage_probe(collected_failover_inputs, state->params.name, tested_operations,
                          &cluster_probe);
        return;
    }
    const bool is_unwritable = state->has_refused_write && !state->is_storage_full;
    add_storage_probe(collected_failover_inputs, state->params.name,
                      is_unwritable ? STORAGE_OPERATION_WRITE : 0, &cluster_probe);
    cluster_probe.health = PROBE_HEALTH_DOWN;
    cluster_probe.changed_at = cluster_probe.failing_since = state->read_access_changed_at;
    if (state->read_access == PROBE_STORAGE_ACCESS_WORKS) {
        cluster_probe.health = PROBE_HEALTH_UP;
        cluster_probe.failing_since = (struct monotime){0};
    }
    add_storage_probe(collected_failover_inputs, state->params.name, STORAGE_OPERATION_READ,
                      &cluster_probe);
}

static void gather_storage_probes(const struct core *core,
                                  struct collected_failover_inputs *collected_failover_inputs,
                                  struct monotime now)
{
    const struct probe_set *probes = core->world.probes;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        /*
         * policy/free_space handles lost writes. They must not move the VIPs to a node of an older
         * release, whose probe succeeds because it reads nothing back.
         */
        if (state->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED &&
            probe_params_is_storage_probe(&state->params) &&
            !settings_is_auxiliary_storage_probe(core->world.settings, &state->params) &&
            state->lost_write_count < FREE_SPACE_LOST_WRITES_LIMIT)
            gather_storage_probe(core, collected_failover_inputs, state, now);
    }
}

/*
 * Extracts from a peer node's status which registries of the router group are failed, stopped or
 * ready there.
 */
static void gather_peer_registry_states(
    const struct core *core, const struct collected_failover_inputs *collected_failover_inputs,
    const struct world_node *node, struct monotime now, struct failover_peer_status *peer)
{
    const int64_t status_age_ns = monotime_since(node->status_received_at, now);

    for (size_t i = 0; i < collected_failover_inputs->inputs.registry_count; i++) {
        const struct world_registry *registry = collected_failover_inputs->registries[i];
        const struct peer_status_registry *peer_registry =
            peer_status_registry(&node->status, registry->settings.params.name);

        if (peer_registry && peer_registry->last_failure_age_ns >= 0 &&
            peer_registry->last_failure_age_ns + status_age_ns <
                core->world.settings->policy.failure_expiry_ns)
            peer->failed_registry_mask |= UINT32_C(1) << i;
        if (peer_registry && peer_registry->flags & PEER_STATUS_REGISTRY_STOPPED)
            peer->stopped_registry_mask |= UINT32_C(1) << i;
        if (peer_registry && peer_registry->flags & PEER_STATUS_REGISTRY_READY)
            peer->ready_registry_mask |= UINT32_C(1) << i;
        if (peer_registry && peer_status_get_hang_report(peer_registry) != HANG_REPORT_NONE)
            peer->timing_out_registry_mask |= UINT32_C(1) << i;
    }
}

/*
 * Whether a storage node is unresponsive or cut off by the circuit breaker. A cluster node that has
 * just become unreachable counts too, because nearly every cluster node also runs a storage node.
 */
static bool is_any_storage_node_unresponsive(const struct world *world, struct monotime now)
{
    bool is_any_unresponsive = world->breakers.has_recent_peer_failure;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        is_any_unresponsive |= !node->is_local && !node->settings.is_witness &&
                               !node->is_reachable && !node->is_shutting_down &&
                               node->last_seen_at.ns != 0 &&
                               monotime_since(node->last_seen_at, now) < STORAGE_STALL_WINDOW_NS;
    }
    return is_any_unresponsive;
}

/* Whether `node` is Active for the router, according to its heartbeats or its adverts. */
static bool is_node_vrrp_active(const struct world_router *router, const struct world_node *node)
{
    const struct vrrp_status *status = &router->status;

    return world_node_active_since(node, &router->settings.params).ns != 0 ||
           (status->state != VRRP_ACTIVE && status->active_address.family != 0 &&
            world_node_has_source_address(node, &status->active_address));
}

static void gather_peer_node_inputs(const struct core *core, const struct world_router *router,
                                    struct monotime now,
                                    struct collected_failover_inputs *collected_failover_inputs)
{
    const struct world *world = &core->world;
    struct failover_inputs *inputs = &collected_failover_inputs->inputs;
    size_t unresponsive_count = 0;

    inputs->is_storage_unstable = world->breakers.has_recent_peer_failure;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local)
            continue;
        collected_failover_inputs->other_node_count++;
        collected_failover_inputs->reachable_node_count += node->is_reachable;
        const bool is_unresponsive =
            !node->is_reachable && !node->is_shutting_down && node->last_seen_at.ns != 0;
        unresponsive_count += is_unresponsive;
        if (node->settings.is_witness || inputs->peer_count == FAILOVER_PEERS_MAX)
            continue;
        struct failover_peer_status *peer = &inputs->peers[inputs->peer_count++];
        const bool is_active = is_node_vrrp_active(router, node);
        *peer = (struct failover_peer_status){
            .is_reachable = world_node_has_recent_status(node, now),
            .is_active = is_active,
            .is_out_of_service = node->status.operator_mode != OPERATOR_MODE_READY && !is_active,
        };
        gather_peer_registry_states(core, collected_failover_inputs, node, now, peer);
    }
    inputs->is_storage_unstable |= is_any_storage_node_unresponsive(world, now);
    inputs->are_all_peers_lost =
        unresponsive_count > 0 && collected_failover_inputs->reachable_node_count == 0;
}

/* Counts the non-witness nodes with a higher priority than this one. */
static size_t count_higher_priority_nodes(const struct settings *settings,
                                          const struct settings_router *router)
{
    size_t count = 0;

    for (size_t i = 0; i < settings->node_count; i++)
        count +=
            !settings->nodes[i].is_witness &&
            *router_family_get_node_priority(router, &settings->nodes[i]) > router->params.priority;
    return count;
}

static struct failover_policy convert_policy_settings(const struct settings_failover_policy *policy)
{
    return (struct failover_policy){
        .startup_wait_ns = policy->startup_wait_ns,
        .failure_expiry_ns = policy->failure_expiry_ns,
        .readonly_delay_ns = policy->readonly_delay_ns,
        .on_storage_readonly = policy->on_storage_readonly,
        .on_storage_down = policy->on_storage_down == SETTINGS_STORAGE_DOWN_STOP_REGISTRY
                               ? ON_STORAGE_FAILURE_STOP_REGISTRY
                               : ON_STORAGE_FAILURE_KEEP_RUNNING,
        .on_isolated = policy->on_isolated,
    };
}

/*
 * Collects the inputs of all virtual routers in a group, which fail over together. A required probe
 * or a VRID conflict with a local keepalived affects the whole group, even if it concerns only one
 * router.
 */
static void gather_sync_group_inputs(const struct core *core, const struct world_router *router,
                                     struct collected_failover_inputs *collected_failover_inputs,
                                     struct monotime now)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->router_count; i++) {
        if (world->routers[i]->group_leader != router)
            continue;
        gather_required_probes(core, world->routers[i], collected_failover_inputs, now);
        collected_failover_inputs->inputs.vrid_in_use |= keepalived_other_daemon_uses_vrid(
            &world->other_vrrp_daemon, &world->routers[i]->settings.params);
    }
}

void policy_inputs_gather(const struct core *core, const struct world_router *router,
                          struct monotime now, struct collected_failover_inputs *ret_inputs)
{
    const struct settings *settings = core->world.settings;
    const struct operator_overrides *overrides = &core->world.overrides;
    const struct probe_state *gateway_probe =
        probe_set_find_state(core->world.probes, GATEWAY_PROBE_NAME);

    *ret_inputs = (struct collected_failover_inputs){
        .inputs =
            {
                .state = router->status.state,
                .priority = router->settings.params.priority,
                .higher_priority_node_count =
                    count_higher_priority_nodes(settings, &router->settings),
                .is_witness = settings_is_local_node_witness(settings),
                .is_interface_guessed = router->settings.is_interface_guessed,
                .interface_missing = router->settings.interface_missing,
                .receives_adverts = router->status.active_address.family != 0,
                .gateway_health = gateway_probe ? gateway_probe->health : PROBE_HEALTH_UNKNOWN,
                .mode = (enum failover_node_mode)overrides->mode,
                .is_drain_forced = core->world.is_override_forced,
                .is_paused = operator_is_paused(overrides, core->world.wall_ns),
                .outdated_action = membership_decide(&core->world, router, now),
                .is_yielding = router->yield.is_yielding,
                .probes_started_at = core->probes_started_at,
                .policy = convert_policy_settings(&settings->policy),
            },
    };
    gather_registry_inputs(core, router, now, ret_inputs);
    gather_sync_group_inputs(core, router, ret_inputs, now);
    gather_storage_probes(core, ret_inputs, now);
    gather_peer_node_inputs(core, router, now, ret_inputs);
    /* This node is not isolated if it receives adverts from another Active node. */
    ret_inputs->inputs.are_all_peers_lost &=
        router->status.state == VRRP_ACTIVE || router->status.active_address.family == 0;
}

const char *policy_inputs_get_decision_cause_name(
    const struct collected_failover_inputs *collected_failover_inputs,
    const struct failover_decision *verdict)
{
    const size_t cause_index = (size_t)verdict->cause_index,
                 storage_probe_count = collected_failover_inputs->inputs.storage_probe_count;

    if (verdict->cause_index < 0)
        return "";
    if (verdict->cause == FAILOVER_REASON_STORAGE_UNREACHABLE)
        return cause_index < storage_probe_count
                   ? collected_failover_inputs->storage_probe_names[cause_index]
                   : collected_failover_inputs
                         ->required_probe_names[cause_index - storage_probe_count];
    if (verdict->cause == FAILOVER_REASON_REQUIRED_PROBE_DOWN ||
        verdict->cause == FAILOVER_REASON_LOCAL_STORAGE_DOWN)
        return collected_failover_inputs->required_probe_names[cause_index];
    return collected_failover_inputs->registries[cause_index]->settings.params.name;
}

/* Describing the policy inputs as text. */

static void append_probe_health(struct strbuf *buffer, const char *name,
                                const struct cluster_wide_probe_state *probe, struct monotime now)
{
    const struct monotime since = storage_policy_get_state_start_time(probe);
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (probe->health == PROBE_HEALTH_UP || probe->health == PROBE_HEALTH_NOT_APPLICABLE)
        return;
    strbuf_format(buffer, " %s=%s", name, probe_health_name(probe->health));
    if (since.ns != 0)
        strbuf_format(buffer, "(%s)",
                      display_format_duration(monotime_since(since, now), duration));
    if (probe->is_up_on_other_node && probe->health == PROBE_HEALTH_DOWN)
        strbuf_format(buffer, "(elsewhere up)");
}

static void
append_registry_states(struct strbuf *buffer,
                       const struct collected_failover_inputs *collected_failover_inputs)
{
    for (size_t i = 0; i < collected_failover_inputs->inputs.registry_count; i++) {
        const struct failover_registry_status *registry =
            &collected_failover_inputs->inputs.registries[i];

        strbuf_format(
            buffer, " %s=%s", collected_failover_inputs->registries[i]->settings.params.name,
            registry->is_state_known ? registry_message_state_name(registry->state) : "unknown");
    }
}

void policy_inputs_describe(const struct collected_failover_inputs *collected_failover_inputs,
                            struct monotime now, char *text, size_t size_bytes)
{
    const struct failover_inputs *inputs = &collected_failover_inputs->inputs;
    struct strbuf buffer = strbuf_from_buffer(text, size_bytes);

    strbuf_format(&buffer, "%s", vrrp_message_state_name(inputs->state));
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        append_probe_health(&buffer, collected_failover_inputs->required_probe_names[i],
                            &inputs->required_probes[i].cluster_wide_state, now);
    for (size_t i = 0; i < inputs->storage_probe_count; i++)
        append_probe_health(&buffer, collected_failover_inputs->storage_probe_names[i],
                            &inputs->storage_probes[i].cluster_wide_state, now);
    append_registry_states(&buffer, collected_failover_inputs);
    strbuf_format(&buffer, " nodes=%zu/%zu", collected_failover_inputs->reachable_node_count,
                  collected_failover_inputs->other_node_count);
    if (inputs->is_storage_unstable)
        strbuf_format(&buffer, " store=unsettled");
    if (inputs->are_all_peers_lost)
        strbuf_format(&buffer, " gateway=%s", probe_health_name(inputs->gateway_health));
    if (inputs->mode != FAILOVER_NODE_READY)
        strbuf_format(&buffer, " mode=%s", operator_mode_name((enum operator_mode)inputs->mode));
}
