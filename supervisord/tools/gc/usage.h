/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * usage - computes how much space each repository or tagged image uses.
 *
 * A repository uses its manifests, tagged or not, and every stored blob that they lead to.
 */
#ifndef SUPERVISORD_GC_USAGE_H
#define SUPERVISORD_GC_USAGE_H

#include "supervisord/tools/gc/lease.h"

/* Sends a gc_repository_usage for each repository, and counts the tags. Call at most once. */
int gc_usage_report(struct gc_run *gc_run);

/* Sends a gc_image for each tag. */
int gc_usage_report_images(struct gc_run *gc_run);

#endif
