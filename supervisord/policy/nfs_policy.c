/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/nfs_policy.h"

static bool has_stale_cache(const struct nfs_policy_node *node)
{
    return (node->report.faults & NFS_FAULTS_STALE_CACHE) != 0;
}

static bool is_better_sole_server(const struct nfs_policy_node *a, const struct nfs_policy_node *b)
{
    if (a->is_on_trial != b->is_on_trial)
        return b->is_on_trial;
    if (a->report.is_sole_server != b->report.is_sole_server)
        return a->report.is_sole_server;
    return a->id < b->id;
}

void nfs_policy_restrict_serving(struct nfs_policy_node *nodes, size_t count)
{
    const struct nfs_policy_node *sole_server = NULL;
    bool has_safe_server = false;

    for (size_t i = 0; i < count; i++) {
        if (!nodes[i].is_serving)
            continue;
        /* A local directory does not count as safe, because it may be an empty mount point. */
        if (!has_stale_cache(&nodes[i]))
            has_safe_server |= nodes[i].report.is_nfs && !nodes[i].is_on_trial;
        else if (!sole_server || is_better_sole_server(&nodes[i], sole_server))
            sole_server = &nodes[i];
    }
    for (size_t i = 0; sole_server && i < count; i++)
        nodes[i].is_serving &= has_safe_server
                                   ? nodes[i].report.is_nfs && !has_stale_cache(&nodes[i])
                                   : &nodes[i] == sole_server;
}

int nfs_policy_find_gc_blocker(const struct nfs_policy_report *reports, size_t count)
{
    int unchecked_index = -1;
    bool uses_nfs = false;

    for (size_t i = 0; i < count; i++) {
        if (reports[i].faults != 0)
            return (int)i;
        uses_nfs |= reports[i].is_nfs;
        if (!reports[i].is_checked)
            unchecked_index = (int)i;
    }
    return uses_nfs ? unchecked_index : -1;
}
