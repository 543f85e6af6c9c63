/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share_clients.h"

#include <stdlib.h>

#include "vrrp/kernel/challenge.h"

#define PATHS_MAX  4096 /* clients beyond it have their keepalive */
#define PORT_BYTES 4    /* in a key: each part fills whole registers */

struct paths {
    const struct kernel_share_goal *goal;
    size_t count;
    struct kernel_challenge_path all[PATHS_MAX];
};

_Static_assert(sizeof(struct kernel_challenge_path) == 2 * (sizeof(struct address) + 2),
               "no padding: paths are compared as bytes");

static int compare(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct kernel_challenge_path));
}

/* The key is address and port of the client, then those that it connected to. */
static void take_key(void *owner, const uint8_t *key, size_t key_bytes)
{
    struct paths *paths = owner;
    const uint8_t family = paths->goal->addresses[0].family;
    const size_t length = address_bytes(&paths->goal->addresses[0]);

    if (key_bytes != 2 * (length + PORT_BYTES) || paths->count == PATHS_MAX)
        return;
    const uint8_t *peer = key + length + PORT_BYTES;
    const struct kernel_challenge_path path = {
        .asked = address_from_bytes(family, key),
        .peer = address_from_bytes(family, peer),
        .asked_port = (uint16_t)(key[length] << 8 | key[length + 1]),
        .peer_port = (uint16_t)(peer[length] << 8 | peer[length + 1]),
    };
    if (kernel_share_goal_has(paths->goal, &path.peer, path.peer_port))
        paths->all[paths->count++] = path;
}

/* NULL: no memory. A list that breaks off is better than none. */
static struct paths *list(const struct kernel_share_table *table,
                          const struct kernel_share_goal *goal, const char *name)
{
    const struct kernel_nft_query_object set = kernel_share_table_object(table, name);
    struct paths *paths = calloc(1, sizeof(*paths));

    if (paths == NULL)
        return NULL;
    paths->goal = goal;
    (void)kernel_nft_query_keys(table->queries, &set, take_key, paths);
    qsort(paths->all, paths->count, sizeof(paths->all[0]), compare);
    return paths;
}

size_t kernel_share_clients_challenge(const struct kernel_share_table *table,
                                      const struct kernel_share_goal *goal, const struct raw *raw)
{
    struct paths *clients = list(table, goal, KERNEL_SHARE_RULES_CLIENTS);
    struct paths *senders = list(table, goal, KERNEL_SHARE_RULES_SENDERS);
    size_t count = 0;
    int error;

    for (size_t at = 0; clients != NULL && senders != NULL && at < clients->count; at++)
        if (!bsearch(&clients->all[at], senders->all, senders->count, sizeof(senders->all[0]),
                     compare))
            count += kernel_challenge_send(raw, &clients->all[at], 1, &error);
    free(clients);
    free(senders);
    return count;
}
