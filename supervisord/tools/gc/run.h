/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run - one job of regha-gc, from taking the lock to the last report.
 *
 * A collection has these steps, during which the registries keep serving:
 *
 * 1. Scan the storage (mark.h), and finish what an interrupted collector has left (journal.h).
 * 2. Decide what is garbage (retention.h, plan.h), and list its keys (condemn.h).
 * 3. Remove the tags, manifests and links (removal.h).
 * 4. Delete the unused data whose undo period is over (reclaim.h).
 *
 * Steps 3 and 4 delete through sweep.h, which explains why no concurrent push is lost.
 *
 * `socket` is connected to reghad. Functions block, and return 0 or a negative errno with a
 * message.
 */
#ifndef SUPERVISORD_GC_RUN_H
#define SUPERVISORD_GC_RUN_H

#include "supervisord/cluster/gc_message.h"
#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/store/store.h"

/* Receives the job and its retention rules. The job then points to `ret_rules`. */
int gc_run_receive_job(int socket, struct gc_job *ret_job,
                       struct settings_retention_rule ret_rules[SETTINGS_GC_RETENTION_RULES_MAX],
                       struct err *err);

/* Runs the job's task. On failure the message is in `store->err`. */
int gc_run_execute(int socket, const struct gc_job *job, struct store *store,
                   const struct registry_storage *config, struct gc_report *report);

#endif
