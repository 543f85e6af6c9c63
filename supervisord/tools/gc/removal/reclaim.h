/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reclaim - deletes the data that removals have left unused, once their undo period is over.
 *
 * The registry discards an upload if the blob's data exists, so a push can come to rely on any data
 * at any time. Each blob is therefore copied to the trash before sweep.h deletes it.
 *
 * If the storage is too full for a blob's copy while the trash is empty, that blob is deleted without
 * one. Only an upload of the blob could link it again, and the storage has no space for that either.
 *
 * Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_REMOVAL_RECLAIM_H
#define SUPERVISORD_GC_REMOVAL_RECLAIM_H

#include "supervisord/tools/gc/state.h"

/* Sets `is_named_by_record`, `is_recorded` and `is_undoable` of the blobs from the listed records. */
int gc_reclaim_read_records(struct gc_run *gc_run);

/* Calls gc_plan_find_garbage(), and counts the data of the undo period separately in the report. */
void gc_reclaim_find_garbage(struct gc_run *gc_run);

/* Deletes the unused data of the expired records, and then those records. */
int gc_reclaim_run(struct gc_run *gc_run);

/* Finishes the deletion of the blobs that have a copy in the trash. */
int gc_reclaim_resume(struct gc_run *gc_run);

#endif
