/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/marker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"

#define MARKER_FILE "gc-closed"

/* Writes or removes the marker file. Runs in a child process. Returns 0 or a positive errno. */
static int write_file(void *argument)
{
    static const struct file_replace_params target = {
        .path = MARKER_FILE, .mode = 0600, .flags = FILE_SYNC | FILE_SYNC_DIRECTORY};
    const struct gc_marker *marker = argument;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length =
        wire_encode(&gc_message_request, &marker->pending_order, bytes, sizeof(bytes));
    CLEANUP(cleanup_close)
    int dir_fd = open(marker->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd < 0 || length < 0)
        return dir_fd < 0 ? errno : -length;
    if (marker->pending_order.pause_id == 0)
        return unlinkat(dir_fd, MARKER_FILE, 0) < 0 && errno != ENOENT ? errno : 0;
    return -file_replace(dir_fd, &target, bytes, (size_t)length);
}

bool gc_marker_is_written(const struct gc_marker *marker)
{
    return !child_job_is_busy(&marker->work) &&
           marker->written_order.pause_id == marker->desired_order.pause_id &&
           marker->written_order.duration_ns >= marker->desired_order.duration_ns;
}

static void write_if_needed(struct gc_marker *marker, struct monotime now)
{
    if (child_job_is_busy(&marker->work) || gc_marker_is_written(marker))
        return;
    marker->pending_order = marker->desired_order;
    marker->error = -child_job_start(&marker->work, now);
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    struct gc_marker *marker = argument;

    marker->error = status < 0 ? -status : status;
    if (status != 0)
        return;
    marker->written_order = marker->pending_order;
    write_if_needed(marker, now);
}

void gc_marker_set(struct gc_marker *marker, const struct gc_request *order, struct monotime now)
{
    marker->desired_order = order ? *order : (struct gc_request){.pause_id = 0};
    marker->error = 0;
    write_if_needed(marker, now);
}

void gc_marker_init(struct gc_marker *marker, struct loop *loop, const char *dir)
{
    char path[PATH_MAX];
    struct file file;
    struct err ignored_error;

    *marker = (struct gc_marker){.dir = dir};
    child_job_init(&marker->work, loop, "gc's file");
    marker->work.run = write_file;
    marker->work.on_done = handle_write_result;
    marker->work.argument = marker;
    snprintf(path, sizeof(path), "%s/" MARKER_FILE, dir);
    int r = file_read(path, WIRE_MESSAGE_BYTES_MAX, &file, &ignored_error);
    if (r == 0) {
        r = wire_decode(&gc_message_request, (const uint8_t *)file.bytes, file.length_bytes,
                        &marker->written_order, sizeof(marker->written_order));
        file_free(&file);
    }
    if (r < 0 && r != -ENOENT)
        log_warning("the note of a close for gc cannot be read, and is ignored", "path=%s", path);
    marker->desired_order = marker->written_order;
}

void gc_marker_fini(struct gc_marker *marker)
{
    child_job_fini(&marker->work);
}
