/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * condemn - lists the keys that a run removes, each with its round; sweep.h explains the rounds.
 *
 * Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_REMOVAL_CONDEMN_H
#define SUPERVISORD_GC_REMOVAL_CONDEMN_H

#include "supervisord/tools/gc/state.h"

/* Appends the tag's links to the journal. */
int gc_condemn_tag(struct gc_run *gc_run, struct gc_journal *journal, struct gc_tag *tag);

/*
 * Appends the revision links of a manifest that has no data, unless an index lists it. Needs
 * gc_plan_find_parents().
 */
int gc_condemn_lost_manifest(struct gc_run *gc_run, struct gc_journal *journal,
                             struct gc_blob *manifest);

/*
 * Appends the removable tags, the garbage and the repositories that would then be empty. Needs a
 * preview by gc_plan_find_garbage().
 */
int gc_condemn_garbage(struct gc_run *gc_run, struct gc_journal *journal);

#endif
