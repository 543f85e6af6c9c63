/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/own_server.h"

#include <string.h>

/* A new status leaves with the next heartbeat, which may be lost. */
#define STATUS_DELAY_HEARTBEATS 2

bool world_own_server_is_quorum_probe(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_MINIO && params->failure_scope == PROBE_FAILURE_SCOPE_LOCAL &&
           (params->minio_check == PROBE_MINIO_CHECK_CLUSTER ||
            params->minio_check == PROBE_MINIO_CHECK_CLUSTER_READ);
}

static bool is_liveness_probe_for(const struct probe_params *params,
                                  const struct probe_params *quorum_probe)
{
    return params->type == PROBE_TYPE_MINIO && params->failure_scope == PROBE_FAILURE_SCOPE_LOCAL &&
           params->minio_check == PROBE_MINIO_CHECK_LIVE &&
           strcmp(params->url, quorum_probe->url) == 0;
}

static const struct probe_state *find_liveness_probe(const struct world *world,
                                                     const struct probe_params *quorum_probe)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (is_liveness_probe_for(&probe->params, quorum_probe))
            return probe;
    }
    return NULL;
}

static bool is_liveness_down(const struct world *world, const struct probe_params *quorum_probe)
{
    const struct probe_state *probe = find_liveness_probe(world, quorum_probe);

    return probe && probe->health == PROBE_HEALTH_DOWN;
}

bool world_own_server_is_reported_probe(const struct world *world,
                                        const struct probe_params *params)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_params *other = &probe_set_get_state(world->probes, i)->params;

        if (world_own_server_is_quorum_probe(other) && is_liveness_probe_for(params, other))
            return true;
    }
    return world_own_server_is_quorum_probe(params);
}

/* Writes need more than half of the servers, and reads at least half. */
static bool is_cut_off(const struct breaker_view *breakers, const struct probe_params *quorum_probe)
{
    const size_t server_count = breakers->peer_count + 1;
    size_t lost_count = 0;

    for (size_t i = 0; i < breakers->peer_count; i++)
        lost_count +=
            breakers->peers[i].verdict.is_suspect || breakers->peers[i].is_refusing_connections;
    return quorum_probe->minio_check == PROBE_MINIO_CHECK_CLUSTER ? 2 * lost_count >= server_count
                                                                  : 2 * lost_count > server_count;
}

static bool is_storage_peer(const struct world_node *node)
{
    return !node->is_local && !node->settings.is_witness;
}

static void add_peer_result(struct quorum_peers *peers, const struct world_node *node,
                            const char *probe_name)
{
    const struct peer_status_probe *result = peer_status_probe(&node->status, probe_name);

    /* The result stays unknown if the store is no MinIO, or if a proxy hides the endpoint. */
    if (!result || (result->health != PROBE_HEALTH_UP && result->health != PROBE_HEALTH_DOWN)) {
        peers->has_unreporting_peer = true;
        return;
    }
    peers->reporting_count++;
    peers->failing_count += result->failure_streak_age_ns >= 0;
    if (peer_status_is_probe_healthy(result))
        peers->success_started_at =
            monotime_max(peers->success_started_at,
                         monotime_add(node->status_received_at, -result->last_success_age_ns));
}

static struct quorum_inputs collect_inputs(const struct world *world,
                                           const struct probe_state *probe, struct monotime now)
{
    const struct settings *settings = world->settings;
    struct quorum_inputs inputs = {
        .health = probe->health,
        .failing_since = probe->first_failure_started_at,
        .succeeded_at = probe->outcome == PROBE_OUTCOME_SUCCESS ? probe->attempt_ended_at
                                                                : probe->last_success_started_at,
        .interval_ns = probe->params.interval_ns,
        .answer_timeout_ns = settings->breaker.response_timeout_ns,
        .is_liveness_down = is_liveness_down(world, &probe->params),
        .is_cut_off = is_cut_off(&world->breakers, &probe->params),
        .peers = {.has_unreporting_peer = world->lacks_cluster_key,
                  .status_delay_ns =
                      STATUS_DELAY_HEARTBEATS * settings->cluster.heartbeat_interval_ns},
    };

    for (size_t i = 0; i < world->node_count; i++)
        if (is_storage_peer(world->nodes[i]) && world_node_has_recent_status(world->nodes[i], now))
            add_peer_result(&inputs.peers, world->nodes[i], probe->params.name);
    return inputs;
}

static struct quorum_state get_state(const struct world_own_server *server,
                                     const struct probe_state *probe)
{
    for (size_t i = 0; i < server->quorum_count; i++)
        if (strcmp(server->quorums[i].probe_name, probe->params.name) == 0)
            return server->quorums[i].state;
    return (struct quorum_state){.verdict = QUORUM_UNKNOWN};
}

struct monotime world_own_server_update(struct world *world, struct monotime now)
{
    struct world_own_server *server = &world->own_server;
    /* A reload may have changed the list of probes. */
    const struct world_own_server previous = *server;
    struct monotime next_update_at = MONOTIME_NEVER;

    server->quorum_count = 0;
    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (!world_own_server_is_quorum_probe(&probe->params) ||
            server->quorum_count == WORLD_OWN_SERVER_QUORUMS_MAX)
            continue;
        struct world_quorum *quorum = &server->quorums[server->quorum_count++];
        const struct quorum_inputs inputs = collect_inputs(world, probe, now);

        memcpy(quorum->probe_name, probe->params.name, sizeof(quorum->probe_name));
        quorum->state = get_state(&previous, probe);
        next_update_at = monotime_min(next_update_at, quorum_update(&quorum->state, &inputs, now));
    }
    return next_update_at;
}

enum probe_health world_own_server_get_required_health(const struct world *world,
                                                       const struct probe_state *probe,
                                                       bool is_active)
{
    const bool is_down = probe->health == PROBE_HEALTH_DOWN;
    bool has_verdict = false;

    if (probe->health == PROBE_HEALTH_NOT_APPLICABLE)
        return probe->health;
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *other = probe_set_get_state(world->probes, i);

        if (!world_own_server_is_quorum_probe(&other->params) ||
            !is_liveness_probe_for(&probe->params, &other->params))
            continue;
        if (quorum_demands_failover(get_state(&world->own_server, other).verdict, is_down,
                                    is_active))
            return PROBE_HEALTH_DOWN;
        has_verdict = true;
    }
    return is_down && has_verdict ? PROBE_HEALTH_UP : probe->health;
}

const struct probe_state *world_own_server_find_cut_off(const struct world *world)
{
    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);
        /* A server that is stopped, starting or hung has another fault. */
        const bool is_running = probe->reason != PROBE_REASON_CONNECTION_REFUSED &&
                                probe->minio_server_status[0] == '\0';

        if (get_state(&world->own_server, probe).verdict == QUORUM_MISSING_LOCALLY && is_running &&
            !is_liveness_down(world, &probe->params))
            return probe;
    }
    return NULL;
}

bool world_own_server_has_peer_quorum(const struct world_node *node,
                                      const struct probe_state *probe, struct monotime now)
{
    const struct peer_status_probe *result = peer_status_probe(&node->status, probe->params.name);

    return result && world_node_has_recent_status(node, now) &&
           peer_status_is_probe_healthy(result);
}

static bool has_peer_lost_quorum(const struct world *world, const struct world_node *node,
                                 const struct probe_params *quorum_probe)
{
    const struct probe_state *liveness_probe = find_liveness_probe(world, quorum_probe);
    const struct peer_status_probe *quorum = peer_status_probe(&node->status, quorum_probe->name);
    const struct peer_status_probe *liveness =
        liveness_probe ? peer_status_probe(&node->status, liveness_probe->params.name) : NULL;

    return quorum && liveness && peer_status_is_probe_healthy(liveness) &&
           quorum->health != PROBE_HEALTH_NOT_APPLICABLE &&
           quorum->last_success_age_ns >
               quorum_probe->interval_ns + world->settings->breaker.response_timeout_ns;
}

bool world_own_server_is_peer_cut_off(const struct world *world, const struct world_node *node,
                                      struct monotime now)
{
    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const struct probe_params *params = &probe_set_get_state(world->probes, i)->params;

        if (world_own_server_is_quorum_probe(params) && world_node_has_recent_status(node, now) &&
            has_peer_lost_quorum(world, node, params))
            return true;
    }
    return false;
}

static bool have_all_peers_quorum(const struct world *world, const struct probe_state *probe,
                                  struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++)
        if (is_storage_peer(world->nodes[i]) &&
            !world_own_server_has_peer_quorum(world->nodes[i], probe, now))
            return false;
    return true;
}

bool world_own_server_is_outside_quorum(const struct world *world, struct monotime now)
{
    bool has_write_probe = false;

    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (!world_own_server_is_quorum_probe(&probe->params) ||
            probe->params.minio_check != PROBE_MINIO_CHECK_CLUSTER)
            continue;
        if (get_state(&world->own_server, probe).verdict != QUORUM_MISSING_LOCALLY ||
            !have_all_peers_quorum(world, probe, now))
            return false;
        has_write_probe = true;
    }
    return has_write_probe;
}
