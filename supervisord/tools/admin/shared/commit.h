/* SPDX-License-Identifier: GPL-2.0-or-later */
/* commit - takes one change of the shared configuration through its trial. */
#ifndef SUPERVISORD_ADMIN_SHARED_COMMIT_H
#define SUPERVISORD_ADMIN_SHARED_COMMIT_H

#include "supervisord/tools/admin/shared/writer.h"

struct admin_commit {
    struct admin_call *call;
    struct admin_state *state;
    struct admin_writer *writer; /* Its cluster is the one on which the change is based. */
    const struct admin_snapshot *files;
    const struct settings *settings; /* Parsed from `files`. */
    bool has_local_edits;
    uint64_t base_serial; /* Of the generation from which `files` were made. */
    /* The nodes that need not be reachable and may leave, as a string list. */
    const char *excused_nodes;
    size_t excused_nodes_bytes;
};

/* Checks that the nodes which the change needs are reachable and can install it. */
int admin_commit_check(const struct admin_commit *commit, struct err *err);

/* Returns 0 only if the change has passed its trial and a majority has saved it as final. */
int admin_commit_run(const struct admin_commit *commit, struct err *err);

/* Installs the files on this node alone. The writer commits them once the new node list agrees. */
int admin_commit_force(const struct admin_commit *commit, struct err *err);

#endif
