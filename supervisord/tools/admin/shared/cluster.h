/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster - queries reghad for the cluster's generation, and offers a new one.
 *
 * reghad is not trusted: only the content of a generation that passes admin_seal_open() is used.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_CLUSTER_H
#define SUPERVISORD_ADMIN_SHARED_CLUSTER_H

#include "base/digest.h"
#include "base/file.h"
#include "base/monotime.h"
#include "supervisord/policy/bundle_install.h"
#include "supervisord/tools/admin/shared/state.h"

struct admin_cluster {
    bool has_majority;
    struct monotime majority_at; /* A majority has answered requests that were sent since then. */
    bool is_stable;  /* A majority has saved the generation, so no later change can bypass it. */
    bool is_serving; /* Each registry is ready on some node. */
    struct json_object *status;

    /* The last generation that reghad has reported. A failed query leaves it in place. */
    struct file sealed, plain;
    char digest[DIGEST_TEXT_BYTES];     /* Of `sealed`; "-" if the cluster has no generation. */
    struct admin_generation generation; /* Points into `plain`. Its serial is 0 if there is none. */
    struct err forgery;                 /* Why `sealed` cannot be verified, or "". */
};

/* Updates `cluster`, which is initially zero. On failure it has no majority. */
int admin_cluster_query(const struct admin_state *state, struct admin_cluster *cluster,
                        struct err *err);
void admin_cluster_free(struct admin_cluster *cluster);

bool admin_cluster_is_reachable(const struct admin_cluster *cluster, const char *node);
/* A node counts as reachable for some seconds after it has failed, but stops answering at once. */
bool admin_cluster_is_silent(const struct admin_cluster *cluster, const char *node);
struct bundle_install admin_cluster_get_install(const struct admin_cluster *cluster,
                                                const char *node);

/*
 * Offers `generation` as the successor of the one in `cluster`. Returns 0 if a majority has voted
 * for it, which does not yet make it stable. After an error it may still become current.
 */
int admin_cluster_offer(const struct admin_state *state, const struct admin_cluster *cluster,
                        const struct admin_generation *generation, struct err *err);

/* Reports what this node has done with the generation in `cluster`, unless reghad knows that. */
void admin_cluster_report(const struct admin_state *state, const struct admin_cluster *cluster,
                          struct bundle_install install);

#endif
