/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_context - the state that the request client and server share: node addresses, keys and
 * counters.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CONTEXT_H
#define SUPERVISORD_CLUSTER_REQUEST_CONTEXT_H

#include "base/loop.h"
#include "supervisord/cluster/request_link.h"
#include "supervisord/cluster/request_types.h"
#include "supervisord/settings/settings.h"

struct request_context {
    struct loop *loop;
    /*
     * Encryption keys computed from the cluster keys. Without a cluster key, requests between nodes
     * are disabled.
     */
    struct request_link_keys keys;
    struct request_counters counters;
    uint16_t port;
    size_t self_index;
    size_t node_count;
    struct address node_addresses[SETTINGS_NODES_MAX];
};

/* Returns the index of the node with this address, or node_count if there is none. */
static inline size_t request_context_find_node(const struct request_context *context,
                                               const struct address *address)
{
    size_t i = 0;

    while (i < context->node_count && !address_is_same(&context->node_addresses[i], address))
        i++;
    return i;
}

#endif
