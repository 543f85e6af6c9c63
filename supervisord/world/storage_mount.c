/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/storage_mount.h"

const struct probe_state *world_storage_mount_find_probe(const struct world *world,
                                                         const struct world_registry *registry)
{
    const char *name = registry->settings.directory_probe_name;

    return world->probes && name[0] != '\0' ? probe_set_find_state(world->probes, name) : NULL;
}

struct nfs_policy_report world_storage_mount_get_report(const struct world *world,
                                                        const struct world_registry *registry,
                                                        const struct world_node *node)
{
    if (node && !node->is_local) {
        const struct peer_status_registry *status =
            peer_status_registry(&node->status, registry->settings.params.name);

        return status ? status->mount : (struct nfs_policy_report){.is_checked = false};
    }
    const struct probe_state *probe = world_storage_mount_find_probe(world, registry);
    if (!probe)
        return (struct nfs_policy_report){.is_checked = false};
    return (struct nfs_policy_report){.is_checked = probe->mount.is_known && probe->is_applicable,
                                      .is_nfs = probe->mount.nfs.is_nfs,
                                      .faults = probe->mount.nfs.faults,
                                      .is_sole_server = registry->is_sole_server};
}

bool world_storage_mount_is_hung(const struct probe_state *probe)
{
    return probe->health == PROBE_HEALTH_DOWN && probe->reason == PROBE_REASON_TIMEOUT;
}
