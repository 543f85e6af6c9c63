/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * checksum - reads blobs and links, and compares them with the digests in their paths.
 *
 * Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_VERIFY_CHECKSUM_H
#define SUPERVISORD_GC_VERIFY_CHECKSUM_H

#include "supervisord/tools/gc/lease.h"

/*
 * Reads each blob in the state GC_CHECKSUM_REQUESTED, and sets its `checksum_state`. A blob is wrong
 * only if all its listed bytes were read. gc.verify_rate applies.
 */
int gc_checksum_read_blobs(struct gc_run *gc_run);

/* Call after a read of `length` bytes. Sleeps as gc.verify_rate requires. */
void gc_checksum_limit_rate(struct gc_run *gc_run, size_t length);

bool gc_checksum_is_unreadable(const struct gc_blob *blob);

/* Queues a read of a layer or revision link, unless its path has another digest than a sha256. */
int gc_checksum_queue_link(struct store *store, struct gc_link_file *link);

/* Reads the queued links, and sets their `is_damaged` and `read_failure`. */
int gc_checksum_read_links(struct gc_mark_state *mark);

#endif
