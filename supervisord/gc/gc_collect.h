/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_collect - one collection, from the lock to the last close.
 *
 * It marks while clients write. Then, as often as it takes: CLOSE, update the marks, KEEP, delete, OPEN.
 *
 * No deleted blob is named by a manifest. Every node has answered CLOSE before the update begins, so
 * the update finds all manifests that there are. Every node has answered KEEP before the first request
 * to delete, so none has opened in between, and none will before the span of that order is over. The
 * collector counts that span from before it asked and a node from when it heard, so no clocks are
 * compared. A later manifest is checked against the store by a registry that has no cache yet.
 *
 *     CLOSE     KEEP          `end`         + FINISH      + KILL        + settle
 *       | update | delete ...   | answers only  | given up   | process dead | nodes open by themselves
 *
 * OPEN cuts that short, and is sent only if the store has answered every request to delete.
 *
 * The collector's clock stands still in a paused virtual machine. So KEEP is repeated before each batch
 * of blobs, and no request begins once the store has told a time beyond FINISH.
 */
#ifndef SUPERVISORD_GC_GC_COLLECT_H
#define SUPERVISORD_GC_GC_COLLECT_H

#include "supervisord/gc/gc_message.h"
#include "supervisord/gc/gc_store.h"
#include "supervisord/settings/registry_storage.h"

/* `socket` leads to reghad. Returns 0, or a negative errno with a sentence in the store's `err`. */
int gc_collect_run(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report);

#endif
