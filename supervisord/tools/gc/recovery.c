/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/recovery.h"

#include <stdlib.h>

#include "supervisord/tools/gc/store/intent.h"

/*
 * All nodes already refuse pushes, so reghad confirms this read-only pause by itself. The pause
 * provides the deadlines for the deletions. It also begins with a wait of gc.settle, in which the
 * store executes or drops the requests that an earlier recovery left unanswered.
 */
static int repeat_deletions(struct gc_run *gc_run, const char *record)
{
    int r = gc_lease_begin(gc_run);

    if (r == 0)
        r = gc_intent_queue_deletions(gc_run->store, record);
    if (r == 0)
        r = gc_store_run_requests(gc_run->store, NULL);
    gc_store_discard_queue(gc_run->store);
    return gc_lease_end(gc_run, r);
}

int gc_recovery_run(struct gc_run *gc_run)
{
    struct gc_store *store = gc_run->store;
    char *record;
    int r = gc_intent_read(store, gc_run->job->interrupted_pause_id, &record);

    if (r == 0 && record)
        r = repeat_deletions(gc_run, record);
    free(record);
    return r < 0 ? r : store->driver->write_object(store, GC_INTENT_KEY, "");
}
