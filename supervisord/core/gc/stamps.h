/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/stamps - keeps each registry's times of enum world_gc_stamp across a reboot.
 *
 * A stamp is the modification time of an empty file, so a full disk does not prevent an update. A
 * child process writes it. The next run corrects a lost update.
 */
#ifndef SUPERVISORD_CORE_GC_STAMPS_H
#define SUPERVISORD_CORE_GC_STAMPS_H

#include <limits.h>

#include "base/os/child_job.h"
#include "supervisord/world/world.h"

/* A zeroed struct saves nothing. */
struct gc_stamps {
    const char *dir;
    struct child_job writer_process;
    /* What the child process writes. */
    char path[PATH_MAX];
    int64_t wall_ns;
};

/* `dir` remains owned by the caller. */
void gc_stamps_init(struct gc_stamps *stamps, struct loop *loop, const char *dir);
void gc_stamps_fini(struct gc_stamps *stamps);

/* Sets the registry's `gc.stamps_wall_ns`. Blocks, so call it only at startup. */
void gc_stamps_load(const struct gc_stamps *stamps, struct world_registry *registry);

/* Starts saving a changed stamp. Does nothing during another write, so call it periodically. */
void gc_stamps_save(struct gc_stamps *stamps, struct world_registry *registry,
                    enum world_gc_stamp kind, int64_t wall_ns, struct monotime now);

#endif
