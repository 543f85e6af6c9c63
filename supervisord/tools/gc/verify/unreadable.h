/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unreadable - establishes that blobs and links which are listed but cannot be read are lost.
 *
 * A failed read can also mean that a storage node is down or that the store is overloaded. Deleting
 * the object would then destroy data that can still return. An object therefore counts as lost only
 * if, in each of several rounds:
 *
 * - the read that failed fails again, in a way that suggests damage (enum store_failure_kind);
 * - reads of the largest intact blob succeed before and after that, each at the first attempt;
 * - reghad finds all storage nodes up, before and after the reads.
 *
 * Functions return 0, or a negative errno with a message. One differing result fails them all.
 */
#ifndef SUPERVISORD_GC_VERIFY_UNREADABLE_H
#define SUPERVISORD_GC_VERIFY_UNREADABLE_H

#include "supervisord/tools/gc/lease.h"

/* Runs the rounds, and then sets `is_permanent` in the objects' read failures. */
int gc_unreadable_confirm(struct gc_run *gc_run);

/*
 * Garage keeps a damaged block file when the same data is written again, and discards the file only
 * when a read finds the damage. This reads the rest of each lost blob, so that a push can heal it.
 */
int gc_unreadable_expose_damaged_blocks(struct gc_run *gc_run);

/* Just before a deletion: fails if a lost object of these blobs can be read now, or a storage node is down. */
int gc_unreadable_recheck(struct gc_run *gc_run, struct gc_blob *const *blobs, size_t count);

bool gc_unreadable_is_lost_blob(const struct gc_blob *blob);
bool gc_unreadable_is_lost_link(const struct gc_link_file *link);

#endif
