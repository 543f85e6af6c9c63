/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cleanup - removes empty repositories, and a repository that the operator names.
 *
 * A repository is empty if it has no tag, manifest or upload, and no link was written within gc.grace.
 * Its remaining links belong to blobs that other repositories use. Functions return 0, or a negative
 * errno with a message.
 */
#ifndef SUPERVISORD_GC_CLEANUP_H
#define SUPERVISORD_GC_CLEANUP_H

#include "supervisord/tools/gc/lease.h"

/* Expires the tags or the whole repository that the job's `repository_to_delete` names. */
int gc_cleanup_begin_deletion(struct gc_run *gc_run);

/* Fails if a push has interrupted the deletion of the repository. */
int gc_cleanup_check_deletion(const struct gc_run *gc_run);

bool gc_cleanup_has_removable_repository(const struct gc_run *gc_run);

/* Removes repositories until the pause is over. Call in a pause, once no garbage is left. */
int gc_cleanup_remove_repositories(struct gc_run *gc_run);

/* Reports the repositories that would be removed. Needs a preview by gc_plan_find_garbage(). */
int gc_cleanup_announce_repositories(struct gc_run *gc_run);

#endif
