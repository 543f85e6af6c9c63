/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/probe_image.h"

#include "supervisord/policy/storage_policy.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"

/* After a push or deletion of the image, the nodes disagree until their probes and statuses catch up. */
#define STATUS_DELAY_ALLOWANCE_NS (2 * NS_PER_S)

bool probe_image_is_found(const struct world *world, const struct world_registry *registry)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    return probe && probe->image_presence == PROBE_IMAGE_FOUND;
}

static bool is_found_by_peer(const struct world *world, const struct world_registry *registry,
                             struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, registry->settings.params.name);

        if (!node->is_local && node->is_reachable && world_node_has_recent_status(node, now) &&
            report && (report->flags & PEER_STATUS_REGISTRY_HAS_PROBE_IMAGE))
            return true;
    }
    return false;
}

/* Returns whether the image has been missing only on this node for long enough. */
static bool compare_with_peers(const struct world *world, struct world_registry *registry,
                               struct monotime now)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);
    struct world_image_comparison *comparison = &registry->image_comparison;

    /* An attempt that failed or timed out proves nothing about the image. */
    if (probe && probe->is_applicable && probe->image_presence == PROBE_IMAGE_UNKNOWN)
        return comparison->is_missing_locally;
    if (!probe || probe->image_presence != PROBE_IMAGE_NOT_FOUND ||
        !is_found_by_peer(world, registry, now)) {
        comparison->differs_since = (struct monotime){0};
        return false;
    }
    if (comparison->differs_since.ns == 0)
        comparison->differs_since = now;
    return monotime_since(comparison->differs_since, probe->attempt_started_at) >=
           probe->params.fall * probe->params.interval_ns + STATUS_DELAY_ALLOWANCE_NS;
}

void probe_image_handle_probe_result(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        const bool is_missing = compare_with_peers(&core->world, registry, now);
        const struct journal_entry entry = {WORLD_EVENT_PROBE,
                                            is_missing ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
                                            registry->settings.readiness_probe, "", ""};

        if (is_missing == registry->image_comparison.is_missing_locally)
            continue;
        registry->image_comparison.is_missing_locally = is_missing;
        core->needs_reconcile = true;
        journal_add(&core->world, now, &entry, "%s",
                    is_missing ? "the registry returns 404 for an image that other nodes can "
                                 "read, so this node gets no clients"
                               : "the registry on this node can read the missing image again");
    }
}

/* A read that may have begun before a deletion of the image does not count. */
static bool has_peer_read_missing_image(const struct world *world, const struct probe_state *probe,
                                        struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *report =
            peer_status_probe(&node->status, probe->params.name);

        if (node->is_local || !world_node_has_recent_status(node, now) || !report ||
            !report->has_image)
            continue;
        const struct monotime read_at =
            monotime_add(node->status_received_at, -report->last_success_age_ns);
        if (storage_policy_is_peer_success_newer(read_at, probe->image_missing_since))
            return true;
    }
    return false;
}

void probe_image_update_expectations(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe_params_reads_harbor_image(&probe->params))
            probe_set_update_image_expectation(world->probes, i,
                                               has_peer_read_missing_image(world, probe, now));
    }
}
