/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * repair - removes what keeps a new push from healing an image: corrupt blobs, dangling tags, and the
 * Redis entries of blobs that are gone. It also rewrites damaged links.
 *
 * A blob is deleted only if two complete reads gave the same wrong checksum, and a last listing shows
 * it unchanged. The registry never replaces existing data, so this deletion cannot hit a push.
 * Objects that cannot be read are deleted only on request, under the conditions in unreadable.h.
 */
#ifndef SUPERVISORD_GC_VERIFY_REPAIR_H
#define SUPERVISORD_GC_VERIFY_REPAIR_H

#include "supervisord/tools/gc/lease.h"

/* Call after gc_verify_find_damage(), with the lock unless this is a dry run. Returns 0, or a negative errno with a message. */
int gc_repair_run(struct gc_run *gc_run);

#endif
