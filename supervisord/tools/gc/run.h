/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run - one garbage collection run, from taking the lock to the last pause of the registries.
 *
 * The mark phase runs while clients push. Then this cycle repeats: pause the registries on all
 * nodes, rescan the storage, extend the pause, delete, and resume the registries. The requests are
 * listed in enum gc_request_kind.
 *
 * No manifest can reference a deleted blob, for these reasons:
 *
 * - Every node has acknowledged the pause before the rescan starts, and writing and listing a test
 *   object has shown that listings are up to date. The rescan therefore finds every manifest.
 * - Every node has acknowledged the extension before the first DELETE. No node has resumed in
 *   between, and none will until the duration in that request is over.
 * - regha-gc counts that duration from before it sent the request, and a node from when it received
 *   it, so no clocks are compared.
 * - A manifest that is pushed later is validated against the storage by a registry whose cache is
 *   empty.
 *
 * None of this depends on the lock, so a run continues while the storage has no space for it and no
 * other collector holds it. A node takes part in one pause at a time, so two such runs delete in
 * turns, and each sees the other's deletions as it would a client's. Every renewal tries to take
 * the lock, and ends the run if another collector has taken it.
 *
 * A pause ends in these steps:
 *
 * - After `pause_end_at`, no deletion starts.
 * - STORAGE_RESPONSE_GRACE_NS later, requests without a response are abandoned.
 * - SELF_KILL_DELAY_NS later, a timer kills regha-gc if it has not finished the pause.
 * - gc.settle later, the nodes resume their registries by themselves.
 *
 * regha-gc resumes the registries earlier only if the storage has answered every DELETE. On a
 * replicated Garage, waiting does not settle an unanswered DELETE; see recovery.h.
 *
 * regha-gc's clock stops while its virtual machine is suspended. It therefore has the nodes confirm
 * the pause before each batch of blobs, and also checks its deadline against the storage's clock.
 *
 * `socket` is connected to reghad. Functions block, and return 0 or a negative errno with a
 * message.
 */
#ifndef SUPERVISORD_GC_RUN_H
#define SUPERVISORD_GC_RUN_H

#include "supervisord/cluster/gc_message.h"
#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/gc/store/store.h"

/* Receives the job and its retention rules. The job then points to `ret_rules`. */
int gc_run_receive_job(int socket, struct gc_job *ret_job,
                       struct settings_retention_rule ret_rules[SETTINGS_GC_RETENTION_RULES_MAX],
                       struct err *err);

/* Runs the job's task. On failure the message is in `store->err`. */
int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage *config, struct gc_report *report);

#endif
