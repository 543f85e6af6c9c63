/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/marker - persists a GC_ORDER_KEEP in a marker file, so that the node stays paused across a
 * restart or reboot.
 *
 * A child process writes and removes the file, which contains the order in its wire format.
 */
#ifndef SUPERVISORD_CORE_GC_MARKER_H
#define SUPERVISORD_CORE_GC_MARKER_H

#include "base/os/work.h"
#include "supervisord/gc/message.h"

struct gc_marker {
    const char *dir;
    struct work work;
    struct gc_request desired_order, pending_order, written_order; /* A token of 0 means no file. */
    int error; /* errno of the last attempt; 0 on success. */
};

/* Reads the file into `written`. `dir` remains owned by the caller. */
void gc_marker_init(struct gc_marker *marker, struct loop *loop, const char *dir);
void gc_marker_fini(struct gc_marker *marker);

/* Starts writing `order` to the file, or removing the file if `order` is NULL. */
void gc_marker_set(struct gc_marker *marker, const struct gc_request *order, struct monotime now);

/* Whether the file holds the wanted pause, with at least its duration. */
bool gc_marker_is_written(const struct gc_marker *marker);

#endif
