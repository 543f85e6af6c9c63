/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_node - another node, as its frames tell of it.
 */
#ifndef SUPERVISORD_WORLD_NODE_H
#define SUPERVISORD_WORLD_NODE_H

#include "base/monotime.h"
#include "registry-launcher/message.h"
#include "supervisord/cluster/peer_status.h"
#include "supervisord/settings/settings.h"
#include "vrrp/message.h"

/* A virtual router that a node says it is Active for. */
struct world_node_active {
    uint8_t vrid, family;
    struct monotime since; /* of the first frame that said so */
};

/* A node, as its own news describe it; for `self` reghad fills it in. */
struct world_node {
    struct settings_node settings;
    bool self;
    bool reachable;
    bool is_overdue;           /* a frame or advert of it is overdue */
    bool leaving;              /* it said so: its silence is none */
    struct monotime since;     /* of the last change of reachable; 0: never */
    struct monotime last_seen; /* 0: never */
    char version[32];
    uint8_t role;                          /* enum vrrp_state of the first router */
    char digest[PEER_STATUS_DIGEST_BYTES]; /* of its first registry */
    uint8_t registry_state;
    struct peer_status status; /* all of it */
    struct monotime status_at; /* when its serial was first seen; 0: never */
    int64_t clock_ahead_ns;    /* of ours, then */
    struct monotime
        contradicts_since[PEER_STATUS_PROBES]; /* each probe of news: that ours fails alone */
    uint64_t rejected[VRRP_FRAME_DROPS];       /* its frames that did not count; self: strangers' */
    struct monotime wrong_key_at; /* when a frame of it that has another key came last; 0: never */
    struct address
        unlisted_sender; /* self: has our key, and is no node; the last one that was heard */
    struct monotime unlisted_sender_at; /* 0: never */
    size_t active_count;
    struct world_node_active active[VRRP_PEER_ROUTERS]; /* by its frames */
};

/* Take from regha-vrrp which frames of the node it rejected, and for what the node is Active. */
void world_node_update(struct world_node *node, const struct vrrp_peer_state *state,
                       struct monotime now);

/* Whether its news are of now. */
bool world_node_is_fresh(const struct world_node *node, struct monotime now);

/*
 * Since when it has said that it is Active for this one; 0: it does not, is not heard, or has
 * several of that VRID.
 */
struct monotime world_node_active_since(const struct world_node *node,
                                        const struct vrrp_params *params);

/* Whether that is an address of it, by the configuration or by its own word. */
bool world_node_sends_from(const struct world_node *node, const struct address *source);

#endif
