/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * broken - finds the tags whose index lists a manifest that a client has deleted.
 *
 * A deletion by digest removes the manifest's revision link, even if an index needs that link. The
 * data stays as long as the index does, so undelete can repair the tag.
 */
#ifndef SUPERVISORD_GC_BROKEN_H
#define SUPERVISORD_GC_BROKEN_H

#include "supervisord/tools/gc/state.h"

/* Whether the repository links the parts of an index's intact child, but not the child itself. */
bool gc_broken_is_deleted_child(const struct gc_repository *repository, struct gc_blob *child);

/* Whether the graph shows such a child below the tag. A concurrent push can look the same. */
bool gc_broken_is_suspect(const struct gc_tag *tag);

/*
 * Sends a problem for each broken tag, and counts them in `damaged_tag_count`. Call last in a job,
 * because reghad takes its advice from the last problem. Returns 0, or a negative errno.
 */
int gc_broken_report_tags(struct gc_run *gc_run);

#endif
