/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_untagged - since when no tag leads to a manifest, kept in the store between collections.
 *
 * A registry does not record when a tag went, and the time of the push says nothing of it. So the age
 * counts from the first collection that saw the manifest without one. Tagging writes the manifest's
 * link again, by which its line no longer fits. A line that is lost only keeps a manifest longer.
 *
 * A line for each manifest: "DIGEST WRITTEN SINCE", both in nanoseconds of the store's clock, 19 digits.
 */
#ifndef SUPERVISORD_GC_GC_UNTAGGED_H
#define SUPERVISORD_GC_GC_UNTAGGED_H

#include "supervisord/gc/gc_mark.h"

/* Set `untagged_ns` of the manifests that these bytes, or those in the store, have a line for. */
void gc_untagged_parse(const struct gc_mark *mark, const char *bytes, size_t length_bytes);
int gc_untagged_load(struct gc_mark *mark);

/* Write those that are untagged by the plan. */
int gc_untagged_save(const struct gc_mark *mark);

#endif
