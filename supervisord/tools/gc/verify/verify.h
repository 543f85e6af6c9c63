/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify - finds the images that cannot be pulled whole, by tag or by digest.
 *
 * A scan is not a snapshot, so a push or a deletion in progress can look like damage. Everything that
 * seems damaged is therefore looked up a second time, and its image's links after that. An image
 * counts only if it still exists and has not been pushed again. Functions return 0, or a negative
 * errno with a message.
 */
#ifndef SUPERVISORD_GC_VERIFY_VERIFY_H
#define SUPERVISORD_GC_VERIFY_VERIFY_H

#include "supervisord/tools/gc/lease.h"

/* Checks the scanned storage, and sets `needs_repair` of each blob that an image cannot get. */
int gc_verify_find_damage(struct gc_run *gc_run);

/* Sends a gc_storage_problem for each finding, and counts images and findings in the report. */
int gc_verify_report(struct gc_run *gc_run);

#endif
