/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_gc - the collections of garbage that this node has run, and whether it is closed for one.
 */
#ifndef SUPERVISORD_WORLD_GC_H
#define SUPERVISORD_WORLD_GC_H

#include "supervisord/gc/message.h"

#define WORLD_GC_SUMMARY_BYTES 512

/* Garbage collections of one registry: the current one, totals and the schedule. */
struct world_gc {
    struct gc_report report; /* of the one that runs, or the last one */
    bool is_running, dry_run;
    uint64_t outcomes[GC_PHASES];   /* DONE and FAILED count; dry runs do not */
    uint64_t freed_bytes;           /* by all of them */
    int64_t done_wall_ns;           /* the last one that went well; 0: none */
    int64_t next_wall_ns;           /* by the schedule; 0: there is none */
    char postponed[ERR_TEXT_BYTES]; /* why that one waits; "": it does not */
};

enum world_gc_effect {
    WORLD_GC_HELD = 1 << 0, /* new connections wait */
    WORLD_GC_STOPPED = 1 << 1,
    WORLD_GC_READONLY = 1 << 2,
};

/* By name, so that it outlives a reload that takes the registry out and one that puts it back. */
struct world_gc_pause {
    char registry[REGISTRY_NAME_BYTES];
    unsigned effects; /* 0: open */
    struct monotime until;
};

bool world_gc_has_effect(const struct world_gc_pause *gc_pause, const char *registry,
                         unsigned effects);

/* Its progress or result in a sentence. */
const char *world_gc_summary(const struct world_gc *gc, char text[WORLD_GC_SUMMARY_BYTES]);

#endif
