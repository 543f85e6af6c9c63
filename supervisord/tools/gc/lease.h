/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lease - coordinates a run with the nodes and with other collectors.
 *
 * run.h describes the protocol. Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_LEASE_H
#define SUPERVISORD_GC_LEASE_H

#include "supervisord/tools/gc/channel.h"

#define GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS NS_PER_S

/* From now on, storage requests also renew the lock and send progress reports. */
int gc_lease_init(struct gc_run *gc_run);
void gc_lease_fini(struct gc_run *gc_run);

/* Fails unless deleting from the storage is safe and no other collector runs. */
int gc_lease_acquire_lock(struct gc_run *gc_run);

int gc_lease_begin(struct gc_run *gc_run);
/* Renews the gc lock and has every node extend its pause, so that deleting is safe until `end`. */
int gc_lease_extend(struct gc_run *gc_run, struct monotime end);
/* Fails unless all registries are still paused. Call before each batch of deletions. */
int gc_lease_confirm(struct gc_run *gc_run);
/* Call even if gc_lease_begin() failed. Returns `result` if that is an error, else its own. */
int gc_lease_end(struct gc_run *gc_run, int result);

/* Sets the error for a pause that was too short. Returns -EAGAIN if another pause may succeed. */
int gc_lease_fail_timeout(const struct gc_run *gc_run);

/* Returns true if no further deletion may start in this pause. */
bool gc_lease_is_over(const struct gc_run *gc_run);

/* Lets the registries serve the clients that have waited for the last pause. */
int gc_lease_wait_for_next(struct gc_run *gc_run);

/* Sleeps, and keeps renewing the lock meanwhile. */
int gc_lease_sleep(struct gc_run *gc_run, int64_t duration_ns);

#endif
