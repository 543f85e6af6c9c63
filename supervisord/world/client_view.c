/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/client_view.h"

#include <stdlib.h>
#include <string.h>

#include "base/wall_clock.h"
#include "supervisord/world/readiness.h"

#define CLOCK_TOLERANCE_NS (10 * NS_PER_MINUTE)

struct probe_client_view world_client_view_get(const struct world *world,
                                               const struct world_registry *registry)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);
    struct probe_client_view view = {.is_open = false};

    if (probe && probe->attempt_started_at.ns > registry->status.started_ns &&
        probe->outcome == PROBE_OUTCOME_SUCCESS)
        view = probe->client_view;
    view.is_open &= registry->settings.is_config_parsed && !registry->settings.is_open &&
                    strcmp(registry->status.running_config_digest, registry->bundle.digest) == 0;
    return view;
}

bool world_client_view_is_clock_outvoted(const struct world *world, int64_t wall_ns,
                                         struct monotime now)
{
    const int64_t ahead_ns = wall_ns - wall_clock_ns();
    size_t count = 0, disagreeing_count = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local &&
            (!world_node_has_recent_status(node, now) || node->status.wall_clock_s == 0))
            continue;
        count++;
        disagreeing_count += llabs(node->clock_ahead_ns - ahead_ns) > CLOCK_TOLERANCE_NS;
    }
    return disagreeing_count > 0 && 2 * disagreeing_count >= count;
}
