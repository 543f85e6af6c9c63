/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/vip_health.h"

#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/world/client_ports.h"

#define NODE_NAMES_BYTES 128
/* Spans two probes of the VIP, which need that long to notice the end of the load. */
#define TRANSFER_EVIDENCE_NS (10 * NS_PER_S)
/* By then, each node has probed the VIP of a new Active node twice, and has sent the result. */
#define FAILOVER_GRACE_NS (7 * NS_PER_S)

static bool is_transferring_layers(const struct world *world, const struct world_registry *registry,
                                   struct monotime now)
{
    for (size_t i = 0; i < world->lb_port_count; i++) {
        const struct world_lb_port *port = &world->lb_ports[i];

        if (port->registry == registry && port->last_bulk_transfer_at.ns != 0 &&
            monotime_since(port->last_bulk_transfer_at, now) < TRANSFER_EVIDENCE_NS)
            return true;
    }
    return false;
}

bool world_vip_health_is_registry_busy(const struct world *world,
                                       const struct world_registry *registry, struct monotime now)
{
    if (registry->hang.verdict == HANG_VERDICT_HUNG)
        return false;
    return registry->hang.verdict == HANG_VERDICT_SLOW ||
           is_transferring_layers(world, registry, now);
}

/* Under a long load, the readiness probe passes now and then, which ends the verdict "slow". */
static bool has_recent_timeout(const struct world_registry *registry, struct monotime now)
{
    return registry->hang.last_timeout_at.ns != 0 &&
           monotime_since(registry->hang.last_timeout_at, now) < WORLD_VIP_HEALTH_BUSY_GRACE_NS;
}

/* Nodes do not report why their probe of the VIP is down. */
static bool is_failure_caused_by_load(const struct world *world,
                                      const struct world_registry *registry,
                                      const struct peer_status_probe *result, struct monotime now)
{
    const bool is_recent = result->failure_streak_age_ns == PEER_STATUS_AGE_NEVER ||
                           result->failure_streak_age_ns < WORLD_VIP_HEALTH_BUSY_GRACE_NS;

    return registry->hang.verdict == HANG_VERDICT_SLOW ||
           ((is_recent || has_recent_timeout(registry, now)) &&
            world_vip_health_is_registry_busy(world, registry, now));
}

/* The probe may have reached the former Active node, or a registry that was still starting. */
static bool is_failure_caused_by_failover(const struct world_router *router,
                                          const struct peer_status_probe *result,
                                          struct monotime now)
{
    return router && router->active_changed_at.ns != 0 &&
           monotime_since(router->active_changed_at, now) < FAILOVER_GRACE_NS &&
           result->failure_streak_age_ns < 2 * FAILOVER_GRACE_NS;
}

/*
 * The probe of the VIP reads a manifest and a blob within one timeout. It therefore runs out of
 * time on slow storage while the readiness probe, which reads only the manifest, still passes.
 */
static bool is_manifest_read_slow(const struct world *world, const struct world_registry *registry)
{
    const char *name = registry->settings.readiness_probe;
    const struct probe_state *probe =
        world->probes ? probe_set_find_state(world->probes, name) : NULL;

    return probe && probe->outcome == PROBE_OUTCOME_SUCCESS &&
           probe->duration_ns > probe->params.timeout_ns / 4;
}

bool world_vip_health_is_pull_failure(const struct world *world,
                                      const struct world_registry *registry, unsigned pull_error,
                                      struct monotime now)
{
    const bool may_be_timeout =
        pull_error == PROBE_PULL_ERROR_TOKEN_SERVER ||
        (pull_error == PROBE_PULL_ERROR_BLOB_UNAVAILABLE && registry->check.has_read_blob);
    const bool is_slow = world_vip_health_is_registry_busy(world, registry, now) ||
                         is_manifest_read_slow(world, registry);

    if (may_be_timeout && is_slow)
        return registry->check.pull.state != CHECK_VERDICT_WORKS;
    return pull_error != PROBE_PULL_ERROR_NONE;
}

enum world_vip_health world_vip_health_evaluate(const struct world *world,
                                                const struct world_registry *registry,
                                                struct monotime now,
                                                char ret_node_names[NODE_NAMES_BYTES])
{
    char names[NODE_NAMES_BYTES] = "";
    struct strbuf list = strbuf_from_buffer(names, sizeof(names));
    size_t reachable_count = 0, unreachable_count = 0, pull_failure_count = 0;

    for (size_t i = 0; i < world->node_count && registry->settings.vip_probe_name[0] != '\0'; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *result =
            world_node_has_recent_status(node, now)
                ? peer_status_probe(&node->status, registry->settings.vip_probe_name)
                : NULL;

        if (result && result->health == PROBE_HEALTH_DOWN &&
            (is_failure_caused_by_load(world, registry, result, now) ||
             is_failure_caused_by_failover(registry->tracked_router, result, now)))
            continue;
        reachable_count += result && result->health == PROBE_HEALTH_UP;
        pull_failure_count += result && world_vip_health_is_pull_failure(
                                            world, registry, result->image_pull_error, now);
        unreachable_count += result && result->health == PROBE_HEALTH_DOWN;
        if (result && result->health == PROBE_HEALTH_DOWN)
            strbuf_add_item(&list, ", ", "%s", node->settings.name);
    }
    if (ret_node_names)
        memcpy(ret_node_names, names, sizeof(names));
    /* The probes' established connections can outlive a firewall change. */
    if (world_client_ports_find_blocked_at_vip(world, registry, now) != 0)
        return WORLD_VIP_UNREACHABLE;
    if (reachable_count == 0)
        return unreachable_count == 0 ? WORLD_VIP_HEALTH_UNKNOWN : WORLD_VIP_UNREACHABLE;
    return unreachable_count + pull_failure_count == 0 ? WORLD_VIP_REACHABLE
                                                       : WORLD_VIP_PARTLY_REACHABLE;
}

const struct world_node *world_vip_health_find_pull_failure(const struct world *world,
                                                            const struct world_registry *registry,
                                                            struct monotime now,
                                                            const char **ret_reason)
{
    static const char *const reasons[PROBE_PULL_ERROR_COUNT] = {
        [PROBE_PULL_ERROR_BLOB_UNAVAILABLE] = "a manifest can be read, but its blob cannot",
        [PROBE_PULL_ERROR_REDIRECT_FAILED] =
            "blob downloads are redirected to a server that does not deliver them",
        [PROBE_PULL_ERROR_LOOPBACK_REDIRECT] =
            "blob downloads are redirected to a loopback address, "
            "which remote clients cannot use",
        [PROBE_PULL_ERROR_CERT_NAME_MISMATCH] =
            "the TLS certificate lacks the name or address that clients use",
        [PROBE_PULL_ERROR_TOKEN_SERVER] = "the token server is unreachable or returns errors",
        [PROBE_PULL_ERROR_FOREIGN_KEY] = "the server does not have the registry's TLS key",
    };

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *result =
            peer_status_probe(&node->status, registry->settings.vip_probe_name);

        if (!result || !world_node_has_recent_status(node, now) ||
            !world_vip_health_is_pull_failure(world, registry, result->image_pull_error, now))
            continue;
        *ret_reason = result->image_pull_error < PROBE_PULL_ERROR_COUNT
                          ? reasons[result->image_pull_error]
                          : "see reghactl show probes";
        return node;
    }
    return NULL;
}

const struct world_registry *world_vip_health_find_probed_registry(const struct world *world,
                                                                   const char *probe_name)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.vip_probe_name, probe_name) == 0)
            return world->registries[i];
    return NULL;
}

const char *world_vip_health_name(enum world_vip_health health)
{
    static const char *const names[] = {"unknown", "served", "partly", "not served"};

    return names[health];
}
