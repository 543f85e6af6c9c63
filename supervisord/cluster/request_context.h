/* SPDX-License-Identifier: GPL-2.0-or-later */
/* request_party - the nodes that may ask each other, and what both sides of requests share. */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CONTEXT_H
#define SUPERVISORD_CLUSTER_REQUEST_CONTEXT_H

#include "base/loop.h"
#include "supervisord/cluster/request_link.h"
#include "supervisord/cluster/request_types.h"
#include "supervisord/settings/settings.h"

struct request_context {
    struct loop *loop;
    struct request_link_keys keys; /* count 0: nobody asks */
    struct requests_counters counters;
    uint16_t port;
    size_t self;
    size_t node_count;
    struct address nodes[SETTINGS_NODES_MAX];
};

/* The index of the node with this address; node_count: none. */
size_t request_context_find_node(const struct request_context *context,
                                 const struct address *address);

/* `type` as an index of counters. */
size_t request_context_type_index(uint8_t type);

#endif
