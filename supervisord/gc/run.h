/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run - one garbage collection run, from taking the lock to the last pause.
 *
 * The run marks while clients write. Then it repeats: CLOSE, update the marks, KEEP, delete, OPEN.
 *
 * No manifest references a deleted blob. Every node has acknowledged CLOSE before the update starts,
 * and a marker has shown that listings are current, so the update finds every manifest. Every node
 * has acknowledged KEEP before the first DELETE, so none has resumed in between, and none will until
 * the duration of that order is over. The collector counts that duration from before it sent the
 * order and a node from when it received it, so no clocks are compared. A later manifest is validated
 * against the store by a registry whose cache is empty.
 *
 *     CLOSE     KEEP          `end`           + FINISH     + KILL          + settle
 *       | update | delete ...   | responses only | abandoned | process killed | nodes resume
 *
 * OPEN ends the pause early, and is sent only if the store has answered every DELETE.
 *
 * The collector's clock stops in a suspended virtual machine. KEEP is therefore repeated before each
 * batch of blobs, and no request starts once the store time is beyond FINISH.
 *
 * `socket` leads to reghad. Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_RUN_H
#define SUPERVISORD_GC_RUN_H

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/gc/message.h"
#include "supervisord/gc/store.h"

int gc_run_receive_job(int socket, struct gc_job *ret_job, struct err *err);
int gc_run_send_report(int socket, const struct gc_report *report, struct err *err);

/* The message is in the store's `err`. */
int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report);

#endif
