/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offender - finds and describes "offenders": objects in the storage that make deleting unsafe,
 * such as a damaged manifest.
 *
 * Descriptions are reduced to printable ASCII, because object keys are untrusted.
 */
#ifndef SUPERVISORD_GC_OFFENDER_H
#define SUPERVISORD_GC_OFFENDER_H

#include "supervisord/gc/mark.h"

/*
 * Called for each offending object. Returns 0, or a negative errno with a message in `store->err`.
 */
typedef int gc_offender_callback(void *owner, const struct gc_offender *offender);

/*
 * Reports every object that blocks garbage collection to `callback`. Call it after gc_plan_make().
 * Returns 0 if there is none. Otherwise returns a negative errno, with their number and the first
 * problem in `store->err`.
 */
int gc_offender_check(const struct gc_mark *mark, bool allow_dangling_tags,
                      gc_offender_callback *callback, void *owner);

/* Fails if a new manifest references a blob that this gc run has deleted. */
int gc_offender_check_deleted_references(const struct gc_mark *mark);

void gc_offender_describe_dangling_tag(const struct gc_tag *tag, const char *remedy,
                                       struct gc_offender *ret_offender);

#endif
