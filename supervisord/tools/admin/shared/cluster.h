/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster - queries reghad for the cluster's generation, and proposes a new one.
 *
 * reghad is not trusted: only the content of a generation that passes admin_seal_open() is used.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_CLUSTER_H
#define SUPERVISORD_ADMIN_SHARED_CLUSTER_H

#include "base/digest.h"
#include "base/file.h"
#include "supervisord/tools/admin/shared/state.h"

struct admin_cluster {
    bool has_majority;
    bool is_stable;  /* A majority has saved `sealed`, so no later change can bypass it. */
    bool is_serving; /* Each registry is ready on some node. */
    struct file sealed;
    char digest[DIGEST_TEXT_BYTES]; /* Of `sealed`; "-" if the cluster has no generation. */
    struct json_object *status;
};

/* Replaces the content of `cluster`, which is initially zero. On failure it has no majority. */
int admin_cluster_query(const struct admin_state *state, struct admin_cluster *cluster,
                        struct err *err);
void admin_cluster_free(struct admin_cluster *cluster);

bool admin_cluster_is_reachable(const struct admin_cluster *cluster, const char *node);
bool admin_cluster_has_installed(const struct admin_cluster *cluster, const char *node);

/*
 * Proposes `generation` as the successor of the one in `cluster`, and waits until it is stable.
 * Returns -EAGAIN if another one has won. After other errors it may still become current.
 */
int admin_cluster_commit(const struct admin_state *state, struct admin_cluster *cluster,
                         const struct admin_generation *generation, struct err *err);

/* Reports that this node has installed the generation in `cluster`. */
int admin_cluster_report_installed(const struct admin_state *state,
                                   const struct admin_cluster *cluster, struct err *err);

#endif
