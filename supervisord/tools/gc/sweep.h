/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sweep - deletes tags, links and blobs while the registries are paused.
 *
 * The order of the deletions leaves every tagged image complete, wherever the run stops.
 */
#ifndef SUPERVISORD_GC_SWEEP_H
#define SUPERVISORD_GC_SWEEP_H

#include "supervisord/tools/gc/lease.h"

/* Deletes what was selected for this pause, until the pause is over. */
int gc_sweep_delete(struct gc_run *gc_run);

/* Removes the tags of a list linked by `next_in_batch`, unless the pause is over first. */
int gc_sweep_remove_tags(struct gc_run *gc_run, struct gc_tag *tags);

/* Counts the tag as removed, and reports it with its digest and the reason. */
int gc_sweep_announce_tag(struct gc_run *gc_run, const struct gc_tag *tag);

#endif
