/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/marker - keeps a collector's request in a file, in its wire format, so that the node acts on it
 * after a restart or reboot. A child process writes and removes the file.
 */
#ifndef SUPERVISORD_CORE_GC_MARKER_H
#define SUPERVISORD_CORE_GC_MARKER_H

#include "base/os/child_job.h"
#include "supervisord/cluster/gc_message.h"

struct gc_marker {
    const char *dir, *name;
    struct child_job writer_process;
    /*
     * Contents of the marker file: desired, being written, and on disk. A `id` of 0 means no
     * file.
     */
    struct gc_request request_to_persist, request_being_written, request_on_disk;
    /*
     * `request_on_disk` was only read. The previous reghad's writer may have been killed before it
     * synced the file, or may still be removing it.
     */
    bool must_write_again;
    int error; /* errno of the last attempt to write or remove the file; 0 on success. */
};

/*
 * Reads an existing marker file in `dir` into `request_on_disk`. `dir` remains owned by the caller.
 */
void gc_marker_init(struct gc_marker *marker, struct loop *loop, const char *dir, const char *name);
void gc_marker_fini(struct gc_marker *marker);

/* Starts writing `request` to the marker file, or removing the file if `request` is NULL. */
void gc_marker_update(struct gc_marker *marker, const struct gc_request *request,
                      struct monotime now);

/* Whether the marker file on disk records the desired request. */
bool gc_marker_is_written(const struct gc_marker *marker);

#endif
