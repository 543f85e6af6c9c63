/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run - one garbage collection run, from taking the lock to the last pause of the registries.
 *
 * The mark phase runs while clients push. Then this cycle repeats: send PAUSE to all nodes, update
 * the marks, send EXTEND, delete, send RESUME (see enum gc_request_kind).
 *
 * No manifest can reference a deleted blob, for these reasons:
 *
 * - Every node has acknowledged PAUSE before the update starts, and a marker object has shown that
 *   listings are up to date. The update therefore finds every manifest.
 * - Every node has acknowledged EXTEND before the first DELETE. No node has resumed in between, and
 *   none will until the duration in that request is over.
 * - regha-gc counts that duration from before it sent the request, and a node from when it received
 *   it, so no clocks are compared.
 * - A manifest that is pushed later is validated against the storage by a registry whose cache is
 *   empty.
 *
 *     PAUSE    EXTEND     pause_end   + RESPONSE_WAIT  + KILL_DELAY  + gc.settle
 *       | update | delete ... | responses only | abandoned  | process killed | nodes resume
 *
 * RESUME ends the pause early. It is sent only if the storage has answered every DELETE.
 *
 * regha-gc's clock stops while its virtual machine is suspended. EXTEND is therefore repeated
 * before each batch of blobs, and no request starts once the storage's clock is past the response
 * wait.
 *
 * `socket` is connected to reghad. Functions block, and return 0 or a negative errno with a
 * message.
 */
#ifndef SUPERVISORD_GC_RUN_H
#define SUPERVISORD_GC_RUN_H

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/gc/message.h"
#include "supervisord/gc/store.h"

int gc_run_receive_job(int socket, struct gc_job *ret_job, struct err *err);
int gc_run_send_report(int socket, const struct gc_report *report, struct err *err);

/* Runs the garbage collection. On failure the message is in `store->err`. */
int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report);

#endif
