/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/storage_watch.h"

#include <string.h>

#include "base/file.h"
#include "base/macro.h"
#include "base/net/issuer_names.h"
#include "supervisord/policy/storage_policy.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/readiness.h"

#define FAILED_BUCKET_PROBE_INTERVAL_NS (2 * NS_PER_S)

/*
 * Whether the nodes exchange and compare this probe's results. This applies to the storage probes
 * and to the probes through the virtual address.
 */
static bool is_cluster_wide_probe(const struct probe_state *state)
{
    return state->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED;
}

static bool is_cluster_wide_storage_probe(const struct probe_state *state)
{
    return is_cluster_wide_probe(state) && probe_params_is_storage_probe(&state->params);
}

static int find_s3_credentials(void *owner, const char *config_path, struct s3_config *ret_s3)
{
    return registry_cache_get_s3_config(owner, config_path, ret_s3);
}

void storage_watch_init(struct core *core)
{
    probe_set_use_s3_config_source(
        core->world.probes, (struct probe_s3_config_source){.owner = &core->registry_cache,
                                                            .get_s3_config = find_s3_credentials});
}

void storage_watch_run_probes_now(struct core *core, struct monotime now)
{
    struct probe_set *probes = core->world.probes;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);
        if (is_cluster_wide_probe(state) || world_own_server_is_quorum_probe(&state->params))
            probe_set_run_probe_now(probes, state->params.name, now);
    }
}

void storage_watch_handle_registry_ready(struct core *core, const struct world_registry *registry,
                                         struct monotime now)
{
    const struct probe_state *bucket_probe =
        world_readiness_find_bucket_probe(&core->world, registry);

    if (bucket_probe)
        probe_set_run_probe_now(core->world.probes, bucket_probe->params.name, now);
}

void storage_watch_handle_peer_status(struct core *core, const struct peer_status *previous_status,
                                      const struct peer_status *status, struct monotime now)
{
    for (size_t i = 0; i < status->probe_count; i++) {
        const struct peer_status_probe *old_probe = &previous_status->probes[i],
                                       *new_probe = &status->probes[i];

        if (i >= previous_status->probe_count || old_probe->name_hash != new_probe->name_hash ||
            (old_probe->health == new_probe->health &&
             (old_probe->failure_streak_age_ns < 0) == (new_probe->failure_streak_age_ns < 0)))
            continue;
        storage_watch_run_probes_now(core, now);
        return;
    }
}

/* Whether another node may need this node's quorum as the proof that its own server has failed. */
static bool may_peer_await_quorum(const struct world *world, const struct probe_state *state,
                                  struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *peer_probe =
            peer_status_probe(&node->status, state->params.name);

        if (peer_probe && peer_probe->failure_streak_age_ns >= 0 &&
            world_node_has_recent_status(node, now))
            return true;
    }
    return world->breakers.has_recent_peer_failure;
}

/*
 * A change in a related probe may indicate a change in the storage, so the cluster-wide storage
 * probes are run immediately. A probe is related if it tests one part of the storage or a service
 * that depends on the storage.
 */
void storage_watch_handle_probe_result(struct core *core, const struct probe_state *state,
                                       struct monotime now)
{
    /* A new mount can change which nodes serve, without a change of the probe's health. */
    core->needs_reconcile |= state->params.type == PROBE_TYPE_FILE;
    if (world_own_server_is_quorum_probe(&state->params) &&
        may_peer_await_quorum(&core->world, state, now)) {
        /* A repeated success would otherwise be sent up to a second later. */
        core->status_sent_at = (struct monotime){0};
        core->needs_reconcile = true;
    }
    if (state->outcome == PROBE_OUTCOME_FAILURE && is_cluster_wide_storage_probe(state))
        core->storage_probe_failed_at = now;
    if (state->outcome == PROBE_OUTCOME_UNKNOWN || state->streak_length != 1 ||
        is_cluster_wide_storage_probe(state))
        return;
    if (probe_params_is_storage_probe(&state->params) ||
        state->params.storage_probe_name[0] != '\0')
        storage_watch_run_probes_now(core, now);
}

/*
 * Whether a failed S3 bucket probe should run again. It runs more often than usual, so that the
 * affected registries recover promptly.
 */
static bool is_bucket_probe_retry_due(const struct probe_state *state, struct monotime now)
{
    return state->health == PROBE_HEALTH_DOWN && state->params.type == PROBE_TYPE_S3 &&
           monotime_since(state->attempt_started_at, now) >= FAILED_BUCKET_PROBE_INTERVAL_NS;
}

bool storage_watch_should_reprobe_for_peer(const struct world *world,
                                           const struct probe_state *state, struct monotime now)
{
    bool should_run_probe = false;

    for (size_t i = 0; i < world->node_count && state->health == PROBE_HEALTH_UP; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *peer_probe =
            node->is_local || !world_node_has_recent_status(node, now)
                ? NULL
                : peer_status_probe(&node->status, state->params.name);

        if (!peer_probe || peer_probe->failure_streak_age_ns < 0)
            continue;
        const struct monotime peer_failed_at_latest = monotime_add(
            node->status_received_at, PEER_STATUS_DELAY_MAX_NS - peer_probe->failure_streak_age_ns);
        should_run_probe |= monotime_since(peer_failed_at_latest, now) > 0 &&
                            state->last_success_started_at.ns <= peer_failed_at_latest.ns;
    }
    return should_run_probe;
}

void storage_watch_rerun_due_probes(struct core *core, struct monotime now)
{
    struct probe_set *probes = core->world.probes;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);
        const bool is_health_about_to_change =
            (state->health == PROBE_HEALTH_UP && state->streak_outcome == PROBE_OUTCOME_FAILURE) ||
            (state->health == PROBE_HEALTH_DOWN && state->streak_outcome == PROBE_OUTCOME_SUCCESS);

        const bool should_run_probe =
            is_health_about_to_change ||
            storage_watch_should_reprobe_for_peer(&core->world, state, now);

        if ((is_cluster_wide_probe(state) && should_run_probe) ||
            (is_cluster_wide_storage_probe(state) && is_bucket_probe_retry_due(state, now)))
            probe_set_run_probe_now(probes, state->params.name, now);
    }
}

static bool may_token_be_valid(const struct world *world, struct monotime issued_at,
                               struct monotime now)
{
    int64_t lifetime_ns = 0;

    for (size_t i = 0; i < world->registry_count; i++)
        lifetime_ns = MAX(lifetime_ns, world->registries[i]->settings.token_lifetime_ns);
    return monotime_since(issued_at, now) < lifetime_ns + ISSUER_TOKEN_LEEWAY_S * NS_PER_S;
}

bool storage_watch_has_push_tokens(const struct core *core, struct monotime now)
{
    /* A reboot erases the record of the tokens, but they stay valid. */
    if (core->has_push_report && may_token_be_valid(&core->world, core->world.started_at, now))
        return true;
    return !monotime_is_deadline_reached(core->push_tokens_expire_at, now);
}

/* A node of an older release reports no tokens, but its own write probe never rests. */
static enum push_activity_writer
find_writer_at_peer(const struct world *world, const struct world_node *node, struct monotime now)
{
    if (!world_node_has_recent_status(node, now))
        return may_token_be_valid(world, node->status_received_at, now)
                   ? PUSH_ACTIVITY_WRITER_UNANNOUNCED
                   : PUSH_ACTIVITY_WRITER_NONE;
    if (node->status.gc_removal_name_hash != 0)
        return PUSH_ACTIVITY_WRITER_UNANNOUNCED;
    return node->status.has_push_tokens ? PUSH_ACTIVITY_WRITER_TOKEN : PUSH_ACTIVITY_WRITER_NONE;
}

static enum push_activity_writer find_writer(const struct core *core, struct monotime now)
{
    const struct world *world = &core->world;
    enum push_activity_writer writer = storage_watch_has_push_tokens(core, now)
                                           ? PUSH_ACTIVITY_WRITER_TOKEN
                                           : PUSH_ACTIVITY_WRITER_NONE;

    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->is_local)
            writer = MAX(writer, find_writer_at_peer(world, world->nodes[i], now));
    return world->gc_removal_name_hash != 0 ? PUSH_ACTIVITY_WRITER_UNANNOUNCED : writer;
}

/* A store's first disk has image data. Its fullest disk may have only metadata. */
static uint64_t count_used_bytes(const struct world *world)
{
    uint64_t used_bytes = 0;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_space *space = &world->registries[i]->space;

        if (space->disk_count > 0 && space->disks[0].error[0] == '\0')
            used_bytes += space->disks[0].usage.bytes.total - space->disks[0].usage.bytes.free;
    }
    return used_bytes;
}

static bool has_failing_storage_probe(const struct probe_set *probes)
{
    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        if (state->outcome == PROBE_OUTCOME_FAILURE &&
            (probe_params_is_storage_probe(&state->params) ||
             state->params.type == PROBE_TYPE_GARAGE))
            return true;
    }
    return false;
}

int64_t storage_watch_evaluate_rest_ns(struct core *core, struct monotime now)
{
    const struct world *world = &core->world;
    const uint64_t used_bytes = count_used_bytes(world);
    const enum push_activity_level level =
        push_activity_update(&core->push_activity, find_writer(core, now), used_bytes, now);
    /* On other stores, the write probe can be the only one to notice a full or failed disk. */
    bool are_disks_watched = used_bytes > 0;

    if (level == PUSH_ACTIVITY_HEAVY || !core->has_push_report ||
        has_failing_storage_probe(world->probes))
        return 0;
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        if (registry->settings.issuer_port == 0 || registry->space.worst_level >= FREE_SPACE_LOW)
            return 0;
        are_disks_watched &= registry->settings.store.managed_directory[0] != '\0';
    }
    if (level == PUSH_ACTIVITY_IDLE)
        return STORAGE_WATCH_IDLE_REST_NS;
    return are_disks_watched ? STORAGE_WATCH_LIGHT_REST_NS : 0;
}

void storage_watch_read_pending_work(struct world *world)
{
    const struct settings *settings = world->settings;
    char *line = world->pending_store_work;

    line[0] = '\0';
    if (settings->registry_count > 0 && settings->registries[0].store.managed_directory[0] != '\0')
        (void)file_read_start(MANAGED_STORE_PENDING, line, sizeof(world->pending_store_work));
    line[strcspn(line, "\n")] = '\0';
}
