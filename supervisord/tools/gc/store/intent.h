/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intent - the record of the deletions that are in progress on a store whose failed writes persist.
 *
 * The record is one object. Its first line is the ID of the pause in 16 hex digits, and each further
 * line is "LENGTH KEY". Each batch of deletions replaces the record, and an empty object means that
 * no deletion is in progress. gc/recovery.h explains its purpose.
 *
 * Garage's quotas allow any write that does not enlarge the bucket, so a refused record is written
 * as the metadata of an empty object. That fails only under a limit on the number of objects, if the
 * object does not exist yet. Such a pause has an even ID, and deletes without a record until the
 * object can be created. As long as the object is missing, no node can recover from that pause.
 *
 * Functions block, and return 0 or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_STORE_INTENT_H
#define SUPERVISORD_GC_STORE_INTENT_H

#include "supervisord/tools/gc/store/store.h"

#define GC_INTENT_KEY "regha/gc-intent"

/* Clears the lowest bit of the ID of the next pause if that pause may be unable to write a record. */
int gc_intent_prepare_pause(struct gc_store *store, uint64_t *pause_id);

/* Executes the queue, which has only deletions. Records them first unless `intent_pause_id` is 0. */
int gc_intent_run_deletions(struct gc_store *store);

/* Empties the record. Call only if the store has answered every deletion in it. */
int gc_intent_clear(struct gc_store *store);

/*
 * Returns the record as a string that the caller frees, or NULL unless it belongs to this pause.
 * Fails if the pause may have deleted without a record.
 */
int gc_intent_read(struct gc_store *store, uint64_t pause_id, char **ret_record);

/* Queues the deletions of a record. Fails if a line is not the key of a blob or in a repository. */
int gc_intent_queue_deletions(struct gc_store *store, const char *record);

#endif
