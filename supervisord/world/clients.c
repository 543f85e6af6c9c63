/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/clients.h"

#include <stdio.h>
#include <string.h>

#define NAMES_BYTES 128

static void append_name(char names[NAMES_BYTES], const char *name)
{
    const size_t used_bytes = strlen(names);

    snprintf(names + used_bytes, NAMES_BYTES - used_bytes, "%s%s", used_bytes > 0 ? ", " : "",
             name);
}

enum world_clients_status world_clients_evaluate(const struct world *world,
                                                 const struct world_registry *registry,
                                                 struct monotime now, char ret_names[NAMES_BYTES])
{
    char names[NAMES_BYTES] = "";
    size_t served_count = 0, unserved_count = 0, blocked_count = 0;

    for (size_t i = 0; i < world->node_count && registry->settings.vip_probe[0] != '\0'; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *result =
            world_node_is_fresh(node, now)
                ? peer_status_probe(&node->status, registry->settings.vip_probe)
                : NULL;

        served_count += result && result->health == PROBE_UP;
        blocked_count += result && result->pull_blocker != PROBE_PULL_ERROR_NONE;
        unserved_count += result && result->health == PROBE_DOWN;
        if (result && result->health == PROBE_DOWN)
            append_name(names, node->settings.name);
    }
    if (ret_names)
        memcpy(ret_names, names, sizeof(names));
    if (served_count == 0)
        return unserved_count == 0 ? WORLD_CLIENTS_UNKNOWN : WORLD_CLIENTS_NOT_SERVED;
    return unserved_count + blocked_count == 0 ? WORLD_CLIENTS_SERVED : WORLD_CLIENTS_PARTLY_SERVED;
}

const struct world_node *world_clients_find_blocked(const struct world *world,
                                                    const struct world_registry *registry,
                                                    struct monotime now, const char **ret_reason)
{
    static const char *const reasons[PROBE_PULL_ERROR_COUNT] = {
        [PROBE_PULL_ERROR_BLOB] = "a manifest is read, but not its blob",
        [PROBE_PULL_ERROR_REDIRECT] =
            "blobs are redirected to a server that does not hand them out",
        [PROBE_PULL_ERROR_LOOPBACK] = "blobs are redirected to the loopback, the client itself",
        [PROBE_PULL_ERROR_CERT_NAME] = "its certificate lacks the name or address that clients use",
        [PROBE_PULL_ERROR_TOKEN_SERVER] = "its token server is away, or fails",
    };

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *result =
            peer_status_probe(&node->status, registry->settings.vip_probe);

        if (!result || result->pull_blocker == PROBE_PULL_ERROR_NONE ||
            !world_node_is_fresh(node, now))
            continue;
        *ret_reason = result->pull_blocker < PROBE_PULL_ERROR_COUNT ? reasons[result->pull_blocker]
                                                                    : "see its probe";
        return node;
    }
    return NULL;
}

const struct world_registry *world_clients_registry_of_probe(const struct world *world,
                                                             const char *probe)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.vip_probe, probe) == 0)
            return world->registries[i];
    return NULL;
}

const char *world_clients_name(enum world_clients_status clients)
{
    static const char *const names[] = {"unknown", "served", "partly", "not served"};

    return names[clients];
}
