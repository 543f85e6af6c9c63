/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offender - finds and describes all objects in the graph that make deleting unsafe.
 *
 * Descriptions contain only printable ASCII, because keys are written by others.
 */
#ifndef SUPERVISORD_GC_OFFENDER_H
#define SUPERVISORD_GC_OFFENDER_H

#include "supervisord/gc/mark.h"

/* Returns 0, or a negative errno with a message in the store's `err`. */
typedef int gc_offender_callback(void *owner, const struct gc_offender *offender);

/*
 * Reports every offender to `callback`. Returns 0 if there is none. Otherwise returns a negative
 * errno, with the count and the first offender in the store's `err`. Call it after gc_plan_make().
 */
int gc_offender_check(const struct gc_mark *mark, bool allow_dangling_tags,
                      gc_offender_callback *callback, void *owner);

/* Fails if a new manifest references a blob that this gc run has deleted. */
int gc_offender_check_deleted(const struct gc_mark *mark);

void gc_offender_describe_dangling(const struct gc_tag *tag, const char *remedy,
                                   struct gc_offender *ret_offender);

#endif
