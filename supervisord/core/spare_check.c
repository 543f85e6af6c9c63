/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/spare_check.h"

#include "supervisord/world/spare_nodes.h"

#define REQUEST_LIFETIME_NS (2 * NS_PER_S)
/* A server that has just rejoined can count as online and still miss writes for a moment. */
#define REQUIRED_SUCCESS_COUNT 5

void spare_check_init(struct spare_check *check, struct loop *loop)
{
    maintenance_query_init(&check->query, loop, &check->reply);
}

void spare_check_fini(struct spare_check *check)
{
    maintenance_query_fini(&check->query);
}

void spare_check_request(struct spare_check *check, struct monotime now)
{
    check->requested_until = monotime_add(now, REQUEST_LIFETIME_NS);
}

static bool is_requested_by_peer(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local && world_node_has_recent_status(node, now) &&
            node->status.health.requests_spare_check)
            return true;
    }
    return false;
}

static enum peer_status_spare get_result(const struct spare_check *check)
{
    switch (check->reply.kind) {
    case STORAGE_MAINTENANCE_NOT_CHECKED:
    case STORAGE_MAINTENANCE_PENDING:
        return PEER_STATUS_SPARE_UNKNOWN;
    case STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED:
    case STORAGE_MAINTENANCE_NO_LOCAL_SERVER:
        return PEER_STATUS_SPARE_NOT_APPLICABLE;
    case STORAGE_MAINTENANCE_ALLOWED:
        return check->success_count >= REQUIRED_SUCCESS_COUNT ? PEER_STATUS_SPARE_YES
                                                              : PEER_STATUS_SPARE_UNKNOWN;
    case STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM:
        return PEER_STATUS_SPARE_NO_QUORUM;
    case STORAGE_MAINTENANCE_DRIVES_HEALING:
        return PEER_STATUS_SPARE_HEALING;
    case STORAGE_MAINTENANCE_INCONCLUSIVE:
        break;
    }
    return PEER_STATUS_SPARE_NO_REPLY;
}

void spare_check_run(struct spare_check *check, const struct world *world, struct monotime now,
                     struct peer_status_health *health)
{
    health->requests_spare_check = !monotime_is_deadline_reached(check->requested_until, now);
    if (!health->requests_spare_check && !is_requested_by_peer(world, now)) {
        /* A query that is still pending ignores its reply from now on. */
        check->reply.kind = STORAGE_MAINTENANCE_NOT_CHECKED;
        check->success_count = 0;
        health->spare = check->result = PEER_STATUS_SPARE_UNKNOWN;
        return;
    }
    if (check->reply.kind != STORAGE_MAINTENANCE_PENDING) {
        check->success_count = check->reply.kind == STORAGE_MAINTENANCE_ALLOWED &&
                                       !world_spare_nodes_is_warming_up(world, NULL)
                                   ? check->success_count + 1
                                   : 0;
        check->result = get_result(check);
    }
    health->spare = (uint8_t)check->result;
    maintenance_query_start(&check->query, world, now);
}
