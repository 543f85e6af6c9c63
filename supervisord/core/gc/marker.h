/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_note - the order KEEP on the disk, so that a node stays closed through a restart or a reboot.
 *
 * A child writes and removes the file. Its bytes are those of the order on the wire.
 */
#ifndef SUPERVISORD_CORE_GC_MARKER_H
#define SUPERVISORD_CORE_GC_MARKER_H

#include "base/os/work.h"
#include "supervisord/gc/message.h"

struct gc_marker {
    const char *dir;
    struct work work;
    struct gc_order wanted, writing, written; /* token 0: no file */
    int error;                                /* errno of the last attempt; 0: none */
};

/* Reads the file into `written`. `folder` stays the caller's. */
void gc_marker_init(struct gc_marker *marker, struct loop *loop, const char *dir);
void gc_marker_fini(struct gc_marker *marker);

/* `order` NULL: remove the file. */
void gc_marker_set(struct gc_marker *marker, const struct gc_order *order, struct monotime now);

/* The disk has the close that is wanted, with at least its span. */
bool gc_marker_is_written(const struct gc_marker *marker);

#endif
