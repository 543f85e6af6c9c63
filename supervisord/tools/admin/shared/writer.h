/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writer - the root writer: makes this node's files follow the cluster's generation.
 *
 * It installs a generation only if the admin key has sealed it and its serial is newer. While a
 * generation is on trial, it keeps running, and undoes the change if the trial does not end:
 * - With a majority, it commits the former files after a timeout.
 * - Without one, it restores them on this node. The others may have confirmed the change meanwhile,
 *   so it then alternates between both versions until it reaches a majority.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_WRITER_H
#define SUPERVISORD_ADMIN_SHARED_WRITER_H

#include "base/monotime.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/shared/cluster.h"

/* The time in which every node must install a generation and be reachable again. */
#define ADMIN_WRITER_INSTALL_TIMEOUT_NS (25 * NS_PER_S)

struct admin_writer {
    struct admin_cluster cluster; /* The result of the last query. */
    uint64_t trial_serial;        /* The generation to which the following members apply. */
    struct monotime trial_seen_at, majority_seen_at;
    struct err failure; /* Why the trial has failed on this node, or "". */
};

void admin_writer_free(struct admin_writer *writer);

/* Installs a stable generation, after a delay in which the other nodes learn that it is stable. */
int admin_writer_install(struct admin_state *state, const struct admin_generation *generation,
                         struct err *err);

/*
 * Runs until this node has the cluster's final generation, or has been without a majority for
 * `isolation_timeout_ns`, which returns -EPERM.
 */
int admin_writer_catch_up(struct admin_writer *writer, struct admin_state *state,
                          int64_t isolation_timeout_ns, struct err *err);

/* `regha-admin sync [--offline]`, which systemd or regha-init runs. */
admin_call_handler admin_writer_run;

#endif
