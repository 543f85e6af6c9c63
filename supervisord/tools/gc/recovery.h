/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * recovery - completes the deletions of an older collector, which paused the registries to delete and
 * was interrupted on a replicated Garage.
 *
 * That collector wrote each batch of deletions to regha/gc-intent first. The first line of this record
 * is the ID of the pause in 16 hex digits, and each further line is "LENGTH KEY".
 *
 * A DELETE that reaches only one copy is invisible to the others, and spreads at any later time.
 * Repeating it with a quorum makes it harmless: clients no longer find the object, and a new upload
 * is younger than both deletions. No push relies on such an object, for these reasons:
 *
 * - Before the first DELETE, every node has saved GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED.
 *   A node that joins later adopts that request from its peers' heartbeats before it serves.
 * - A node accepts pushes again only after the record was emptied with a quorum: by the collector,
 *   which then resumes the nodes, or by a recovery on that node itself.
 * - Recoveries hold the gc lock, and each one empties the record even if it appears to be empty.
 *   Once a node accepts pushes, no recovery can therefore find the record and delete again.
 */
#ifndef SUPERVISORD_GC_RECOVERY_H
#define SUPERVISORD_GC_RECOVERY_H

#include "supervisord/tools/gc/state.h"

/* Needs the gc lock. Returns 0 if this node may accept pushes again, or a negative errno. */
int gc_recovery_run(struct gc_run *gc_run);

/* Queues the deletions of a record. Fails if a line is not the key of a blob or in a repository. */
int gc_recovery_queue_deletions(struct store *store, const char *record);

#endif
