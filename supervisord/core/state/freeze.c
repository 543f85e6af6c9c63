/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/freeze.h"

#include <string.h>

bool freeze_is_registry_frozen(const struct core *core, const struct world_registry *registry)
{
    const struct registry_cache_entry *entry =
        registry_cache_find(&core->registry_cache, registry->settings.params.config_path);
    const struct registry_status *status = &registry->status;

    if (!entry || !entry->has_bundle_info || !entry->bundle_info.readonly ||
        strcmp(entry->bundle_digest, registry->bundle.digest) != 0)
        return false;
    return registry->has_launcher_status && status->draining_pid == 0 &&
           (status->pid == 0 || strcmp(status->running_config_digest, entry->bundle_digest) == 0);
}

const struct world_node *freeze_find_writer(const struct core *core,
                                            const struct world_registry *registry,
                                            struct monotime now)
{
    for (size_t i = 0; i < core->world.node_count; i++) {
        const struct world_node *node = core->world.nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, registry->settings.params.name);
        const bool is_frozen =
            node->is_local ? freeze_is_registry_frozen(core, registry)
                           : report && report->is_frozen && world_node_has_recent_status(node, now);

        if (!is_frozen && !node->settings.is_witness)
            return node;
    }
    return NULL;
}
