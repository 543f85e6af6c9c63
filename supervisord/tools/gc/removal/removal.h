/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * removal - removes the tags, manifests and links of a journal, from its record to its report.
 *
 * Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_REMOVAL_REMOVAL_H
#define SUPERVISORD_GC_REMOVAL_REMOVAL_H

#include "supervisord/tools/gc/state.h"

/* Returns an empty journal for this run, or NULL with a message if memory runs out. */
struct gc_journal *gc_removal_new_journal(struct gc_run *gc_run);

/* Removes the journal's keys and reports them. A dry run only reports them. */
int gc_removal_run(struct gc_run *gc_run, struct gc_journal *journal);

/* Finishes the removals in `gc_run->listing` that have a state. */
int gc_removal_resume(struct gc_run *gc_run);

/* For jobs that only read: updates the graph as if those removals were finished. */
int gc_removal_hide_unfinished(struct gc_run *gc_run);

#endif
