/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/legacy_pause - keeps the registry read-only while a collector of an older release, which relied
 * on a pause of all registries, may have deletions outstanding.
 *
 * The pause comes from the marker file that the older reghad wrote, or from a peer's heartbeat. It
 * ends at its deadline, except that GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED then awaits a recovery
 * on this node (tools/gc/recovery.h). This module only sets `gc_pause` in reghad's state.
 */
#ifndef SUPERVISORD_CORE_GC_LEGACY_PAUSE_H
#define SUPERVISORD_CORE_GC_LEGACY_PAUSE_H

#include "supervisord/core/gc/marker.h"
#include "supervisord/core/state/state.h"

struct gc_legacy_pause {
    struct core *core;
    struct gc_marker marker;
    struct gc_request request; /* Of the current pause, or else of the last one. */
};

/* `dir` is the directory of the marker file and remains owned by the caller. */
void gc_legacy_pause_init(struct gc_legacy_pause *pause, struct core *core, const char *dir,
                          struct monotime now);
void gc_legacy_pause_fini(struct gc_legacy_pause *pause);

/* Joins a pause that needs a recovery and that only a peer knows, as after `node add`. */
void gc_legacy_pause_adopt(struct gc_legacy_pause *pause, struct monotime now);

void gc_legacy_pause_check_deadline(struct gc_legacy_pause *pause, struct monotime now);

/* Resumes pushes if this pause is in effect, because its collector or a recovery has finished. */
void gc_legacy_pause_end(struct gc_legacy_pause *pause, uint64_t pause_id, struct monotime now);

#endif
