/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cleanup - selects empty repositories, and the repository or tags that the operator names.
 *
 * A repository is empty if it has no tag, manifest or upload, and no link was written within gc.grace.
 * Its remaining links belong to blobs that other repositories use. Functions return 0, or a negative
 * errno with a message.
 */
#ifndef SUPERVISORD_GC_CLEANUP_H
#define SUPERVISORD_GC_CLEANUP_H

#include "supervisord/tools/gc/state.h"

/* Expires the tags or the whole repository that the job's `repository_to_delete` names. */
int gc_cleanup_begin_deletion(struct gc_run *gc_run);

/* Fails if a push has prevented the deletion of the repository. `is_over`: the removal has ended. */
int gc_cleanup_check_deletion(const struct gc_run *gc_run, bool is_over);

/* Returns true if the repository is empty once its condemned tags and its garbage are gone. */
bool gc_cleanup_is_removable(const struct gc_run *gc_run, const struct gc_repository *repository);

/* Deletes the requested tags whose link is an empty file. They name no image, so they need no journal. */
int gc_cleanup_delete_empty_tags(struct gc_run *gc_run);

#endif
