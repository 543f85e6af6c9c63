/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/world_clients.h"

#include <stdio.h>
#include <string.h>

#define NAMES_BYTES 128

static void add_name(char names[NAMES_BYTES], const char *name)
{
    const size_t used = strlen(names);

    snprintf(names + used, NAMES_BYTES - used, "%s%s", used > 0 ? ", " : "", name);
}

enum world_clients world_clients_judge(const struct world *world,
                                       const struct world_registry *registry, struct monotime now,
                                       char ret_names[NAMES_BYTES])
{
    char names[NAMES_BYTES] = "";
    size_t served = 0, refused = 0, obstructed = 0;

    for (size_t at = 0; at < world->node_count && registry->settings.vip_probe[0] != '\0'; at++) {
        const struct world_node *node = world->nodes[at];
        const struct peer_status_probe *asked =
            world_node_is_fresh(node, now)
                ? peer_status_probe(&node->news, registry->settings.vip_probe)
                : NULL;

        served += asked && asked->health == PROBE_UP;
        obstructed += asked && asked->blocker != PROBE_BLOCKER_NONE;
        refused += asked && asked->health == PROBE_DOWN;
        if (asked && asked->health == PROBE_DOWN)
            add_name(names, node->settings.name);
    }
    if (ret_names)
        memcpy(ret_names, names, sizeof(names));
    if (served == 0)
        return refused == 0 ? WORLD_CLIENTS_UNKNOWN : WORLD_CLIENTS_NONE;
    return refused + obstructed == 0 ? WORLD_CLIENTS_SERVED : WORLD_CLIENTS_SOME;
}

const struct world_node *world_clients_obstacle(const struct world *world,
                                                const struct world_registry *registry,
                                                struct monotime now, const char **ret_words)
{
    static const char *const words[PROBE_BLOCKER_COUNT] = {
        [PROBE_BLOCKER_BLOB] = "a manifest is read, but not its blob",
        [PROBE_BLOCKER_REDIRECT] = "blobs are redirected to a server that does not hand them out",
        [PROBE_BLOCKER_LOOPBACK] = "blobs are redirected to the loopback, the client itself",
        [PROBE_BLOCKER_NAME] = "its certificate lacks the name or address that clients use",
        [PROBE_BLOCKER_TOKEN] = "its token server is away, or fails",
    };

    for (size_t at = 0; at < world->node_count; at++) {
        const struct world_node *node = world->nodes[at];
        const struct peer_status_probe *asked =
            peer_status_probe(&node->news, registry->settings.vip_probe);

        if (!asked || asked->blocker == PROBE_BLOCKER_NONE || !world_node_is_fresh(node, now))
            continue;
        *ret_words = asked->blocker < PROBE_BLOCKER_COUNT ? words[asked->blocker] : "see its probe";
        return node;
    }
    return NULL;
}

const struct world_registry *world_clients_asked_by(const struct world *world, const char *probe)
{
    for (size_t at = 0; at < world->registry_count; at++)
        if (strcmp(world->registries[at]->settings.vip_probe, probe) == 0)
            return world->registries[at];
    return NULL;
}

const char *world_clients_name(enum world_clients clients)
{
    static const char *const names[] = {"unknown", "served", "partly", "not served"};

    return names[clients];
}
