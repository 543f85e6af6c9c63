/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * undelete - lists the deleted images whose data still exists, and restores them.
 *
 * A restore writes what a push would, in the same order, and holds the gc lock, so no collector
 * deletes the data meanwhile. It deletes nothing, and can therefore be repeated after a crash.
 */
#ifndef SUPERVISORD_GC_UNDELETE_UNDELETE_H
#define SUPERVISORD_GC_UNDELETE_UNDELETE_H

#include "supervisord/tools/gc/state.h"

/*
 * Runs GC_TASK_UNDELETE after a scan with `is_verifying`. An image that cannot be restored counts in
 * `finding_count` of the report. Returns 0, or a negative errno with a message.
 */
int gc_undelete_run(struct gc_run *gc_run);

#endif
