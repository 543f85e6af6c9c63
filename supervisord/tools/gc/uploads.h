/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uploads - counts and removes abandoned uploads.
 *
 * An upload consists of a directory _uploads/ID/ and, in a bucket, of a multipart upload to the file
 * `data` in that directory. Either can outlive the other. A registry that dies while it copies a
 * finished upload leaves a multipart upload to the blob's own key.
 */
#ifndef SUPERVISORD_GC_UPLOADS_H
#define SUPERVISORD_GC_UPLOADS_H

#include "supervisord/tools/gc/lease.h"

/* Returns true if an upload that was last written at this time is abandoned. */
bool gc_uploads_is_abandoned(const struct gc_run *gc_run, int64_t written_ns);

/*
 * Counts the abandoned uploads, and removes them unless this is a dry run. If the
 * store does not list or abort multipart uploads, that is sent as a problem and is no error.
 */
int gc_uploads_remove_abandoned(struct gc_run *gc_run);

#endif
