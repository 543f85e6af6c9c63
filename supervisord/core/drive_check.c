/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/drive_check.h"

#include "supervisord/world/spare_nodes.h"

/* Also the pause after another fault, in which a restarted server connects to all others. */
#define QUERY_INTERVAL_NS               (15 * NS_PER_S)
#define QUERY_INTERVAL_AFTER_REFUSAL_NS (5 * NS_PER_S)
/* MinIO logs an error for each refusal, and one that is too small always refuses. */
#define QUERY_INTERVAL_WITHOUT_SPARE_NS (2 * NS_PER_MINUTE)
#define QUICK_REFUSALS_WITHOUT_SPARE    12
#define SERVER_SILENCE_MAX_NS           (2 * NS_PER_S)
#define REQUIRED_REFUSAL_COUNT          2

void drive_check_init(struct drive_check *check, struct loop *loop)
{
    maintenance_query_init(&check->query, loop, &check->reply);
}

void drive_check_fini(struct drive_check *check)
{
    maintenance_query_fini(&check->query);
}

static bool is_own_server_working(const struct probe_set *probes)
{
    bool has_probe = false;

    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *probe = probe_set_get_state(probes, i);

        if (probe->params.type != PROBE_TYPE_MINIO ||
            probe->params.failure_scope != PROBE_FAILURE_SCOPE_LOCAL)
            continue;
        if (probe->health == PROBE_HEALTH_DOWN)
            return false;
        has_probe |= probe->health == PROBE_HEALTH_UP;
    }
    return has_probe;
}

/* A missing server causes refusals too, but has a health issue of its own. */
static bool are_all_servers_working(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];
        const bool is_silent = peer->verdict.is_suspect &&
                               monotime_since(peer->last_reply_at, now) > SERVER_SILENCE_MAX_NS;

        if (peer->last_reply_at.ns != 0 &&
            (peer->is_refusing_connections || is_silent || peer->verdict.state == BREAKER_OPEN))
            return false;
    }
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local && !node->settings.is_witness && !node->is_reachable)
            return false;
    }
    return is_own_server_working(world->probes) && !world_spare_nodes_is_warming_up(world, NULL);
}

static int64_t get_query_interval_ns(const struct drive_check *check)
{
    if (check->refusal_count == 0)
        return QUERY_INTERVAL_NS;
    return check->was_ever_spare || check->refusal_count < QUICK_REFUSALS_WITHOUT_SPARE
               ? QUERY_INTERVAL_AFTER_REFUSAL_NS
               : QUERY_INTERVAL_WITHOUT_SPARE_NS;
}

static void record_reply(struct drive_check *check, struct monotime now)
{
    const bool is_refusal = check->reply.kind == STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM;

    check->is_spare = check->reply.kind == STORAGE_MAINTENANCE_ALLOWED;
    check->was_ever_spare |= check->is_spare;
    check->refusal_count = is_refusal ? check->refusal_count + 1 : 0;
    check->next_query_at = monotime_add(now, get_query_interval_ns(check));
    check->reply.kind = STORAGE_MAINTENANCE_NOT_CHECKED;
}

static bool are_all_peers_needed(const struct world *world, struct monotime now)
{
    bool has_peer = false;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local || node->settings.is_witness)
            continue;
        if (!world_node_has_recent_status(node, now) ||
            node->status.health.spare != PEER_STATUS_SPARE_NO_QUORUM)
            return false;
        has_peer = true;
    }
    return has_peer;
}

void drive_check_run(struct drive_check *check, struct world *world, struct monotime now,
                     struct peer_status_health *health)
{
    if (!are_all_servers_working(world, now)) {
        /* This discards the earlier results, and a pending query ignores its reply. */
        check->reply.kind = STORAGE_MAINTENANCE_NOT_CHECKED;
        record_reply(check, now);
    } else if (check->reply.kind == STORAGE_MAINTENANCE_NOT_CHECKED) {
        if (monotime_is_deadline_reached(check->next_query_at, now))
            maintenance_query_start(&check->query, world, now);
    } else if (check->reply.kind != STORAGE_MAINTENANCE_PENDING) {
        record_reply(check, now);
    }
    const bool is_needed = check->refusal_count >= REQUIRED_REFUSAL_COUNT;

    if (is_needed && health->spare == PEER_STATUS_SPARE_UNKNOWN)
        health->spare = PEER_STATUS_SPARE_NO_QUORUM;
    if (is_needed && check->was_ever_spare)
        world->own_server.offline_drive = WORLD_OFFLINE_DRIVE_ELSEWHERE;
    else if (check->is_spare && are_all_peers_needed(world, now))
        world->own_server.offline_drive = WORLD_OFFLINE_DRIVE_HERE;
    else
        world->own_server.offline_drive = WORLD_OFFLINE_DRIVE_NONE;
}
