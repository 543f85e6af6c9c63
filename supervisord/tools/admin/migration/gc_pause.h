/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * migration/gc_pause - completes the deletions of a collector of early 0.2.0, which paused the
 * registries to delete and was interrupted.
 *
 * Each node of such a run has the file gc-closed, and the store has the last batch of deletions in
 * regha/gc-intent. The first line of that record is the ID of the pause in 16 hex digits, and each
 * further line is "LENGTH KEY".
 *
 * On a replicated Garage, a DELETE that has reached only one copy spreads at any later time. Repeating
 * it with a quorum makes it harmless: clients no longer find the object, and a new upload is younger
 * than both deletions. No push relies on such an object, because a node starts its registries only
 * after it has emptied the record while it held the store's lock.
 */
#ifndef SUPERVISORD_ADMIN_MIGRATION_GC_PAUSE_H
#define SUPERVISORD_ADMIN_MIGRATION_GC_PAUSE_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/store/store.h"

/* `regha-admin finish-gc`. reghad must not start until this has succeeded. */
int admin_migration_gc_pause_finish(struct admin_call *call, struct err *err);

/* Queues the deletions of a record. Fails if a line is not the key of a blob or in a repository. */
int admin_migration_gc_pause_queue_deletions(struct store *store, const char *record);

#endif
