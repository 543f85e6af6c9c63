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

bool probe_image_is_missing_everywhere(const struct world *world,
                                       const struct world_registry *registry, struct monotime now)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    return probe && probe->image_presence == PROBE_IMAGE_NOT_FOUND &&
           !is_found_by_peer(world, registry, now);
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

/*
 * Returns what the peers prove about an image that this node misses. A read that may have begun
 * before a deletion proves nothing, and neither does a peer that is failing itself.
 */
static enum probe_image_presence find_presence_on_peers(const struct world *world,
                                                        const struct probe_state *probe,
                                                        struct monotime now)
{
    enum probe_image_presence presence = PROBE_IMAGE_UNKNOWN;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *report =
            peer_status_probe(&node->status, probe->params.name);

        if (node->is_local || !world_node_has_recent_status(node, now) || !report)
            continue;
        const struct monotime read_at =
            monotime_add(node->status_received_at, -report->last_success_age_ns);
        if (report->image_presence == PROBE_IMAGE_FOUND &&
            storage_policy_is_peer_success_newer(read_at, probe->image_missing_since))
            return PROBE_IMAGE_FOUND;
        if (report->image_presence == PROBE_IMAGE_NOT_FOUND && report->health != PROBE_HEALTH_DOWN)
            presence = PROBE_IMAGE_NOT_FOUND;
    }
    return presence;
}

void probe_image_update_expectations(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (!probe_params_reads_harbor_image(&probe->params))
            continue;
        if (probe->image_missing_since.ns == 0) {
            probe_set_update_image_expectation(world->probes, i, false);
            continue;
        }
        const enum probe_image_presence presence = find_presence_on_peers(world, probe, now);
        if (presence != PROBE_IMAGE_UNKNOWN)
            probe_set_update_image_expectation(world->probes, i, presence == PROBE_IMAGE_FOUND);
    }
}
