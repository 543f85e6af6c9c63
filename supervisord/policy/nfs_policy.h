/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs_policy - decides which nodes may serve together, and whether gc may delete, from the way in
 * which each node has mounted a registry's directory.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_NFS_POLICY_H
#define SUPERVISORD_POLICY_NFS_POLICY_H

#include "base/nfs.h"

/* What a node reports about its mount. All zero if it runs an older release or stores in S3. */
struct nfs_policy_report {
    bool is_checked; /* The node monitors the mount, so the next two members are current. */
    bool is_nfs;
    uint8_t faults;      /* A mask of enum nfs_fault. */
    bool is_sole_server; /* The node has stale caches, and takes all new connections. */
};

struct nfs_policy_node {
    uint32_t id;
    bool is_serving;  /* The node takes new connections of a load-balanced port. */
    bool is_on_trial; /* It takes only a part of its share, so it cannot replace other nodes. */
    struct nfs_policy_report report;
};

/*
 * Clears `is_serving` so that a node with stale caches never serves beside another node. Nodes with
 * safe NFS mounts are preferred. Otherwise the sole server keeps its role, even in a switchover,
 * because the names that it has cached would be outdated if the role came back.
 */
void nfs_policy_restrict_serving(struct nfs_policy_node *nodes, size_t count);

/*
 * Returns the index of a node that makes deletions unsafe, or -1. If any node uses NFS, that
 * includes a node whose mount is not checked.
 */
int nfs_policy_find_gc_blocker(const struct nfs_policy_report *reports, size_t count);

#endif
