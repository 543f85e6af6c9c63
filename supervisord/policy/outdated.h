/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outdated - decides whether this node's shared configuration is older than that of another node.
 *
 * Pure: no I/O, clock or global state. An outdated node leaves the election of a virtual router
 * while a newer node can serve it. A low priority would not do, because the two nodes may no longer
 * accept each other's adverts. A node yields only to strictly newer ones, so one always remains.
 */
#ifndef SUPERVISORD_POLICY_OUTDATED_H
#define SUPERVISORD_POLICY_OUTDATED_H

#include <stddef.h>

#include "base/monotime.h"

#define OUTDATED_NODES_MAX 32
/* A starting node waits at most this long for the first replies of its peers. */
#define OUTDATED_STARTUP_WAIT_NS (3 * NS_PER_S)
/* In an ordinary change, every node installs a generation within this time. */
#define OUTDATED_INSTALL_GRACE_NS (15 * NS_PER_S)

/* The last report of a node on its shared configuration. */
struct outdated_node {
    uint64_t generation;
    bool is_installed;    /* Root has confirmed `generation` since that reghad started. */
    bool is_checked;      /* The node has replied, or a request to it has failed. */
    bool has_retired_key; /* The node has replied that our cluster key is retired. */
};

struct outdated_inputs {
    struct outdated_node self;
    bool has_majority;       /* A majority replies, and can vote with this node. */
    bool reaches_majority;   /* The heartbeats of a majority arrive. */
    bool is_stable;          /* Root may install this node's generation. */
    bool is_on_trial;        /* This node's generation is on trial. */
    bool has_conflict;       /* The cluster's generation is of another branch than this node's. */
    bool has_install_failed; /* Root or reghad has reported that, so waiting is useless. */
    bool is_removed;
    size_t node_count;
    struct outdated_node
        peers[OUTDATED_NODES_MAX]; /* The generation is 0 if a node is unreachable. */
};

enum outdated_state {
    OUTDATED_NO,
    OUTDATED_GENERATION,
    OUTDATED_KEY,
    OUTDATED_REMOVED,
};

/* The result of outdated_evaluate(), and its history. Initially all zero. */
struct outdated {
    enum outdated_state state;
    uint32_t newer_mask; /* Bit per node: it has a newer configuration. */
    bool is_starting;    /* A peer has yet to reply, or a newer one may be about to serve. */
    bool was_current, was_cut_off, is_behind;
    uint32_t ahead_mask; /* Bit per node: it was ahead since this node was last current. */
    uint64_t installed_generation;
    struct monotime started_at, lagging_since, confirmed_at;
};

enum outdated_action {
    OUTDATED_SERVE,
    OUTDATED_WAIT,  /* A starting node does not enter the election yet. */
    OUTDATED_YIELD, /* The node leaves the election. */
};

void outdated_evaluate(struct outdated *outdated, const struct outdated_inputs *inputs,
                       struct monotime now);

/* `serving_mask` has a bit for each node that can serve the virtual router. */
enum outdated_action outdated_decide(const struct outdated *outdated, uint32_t serving_mask);

#endif
