/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/marker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"
#include "base/strbuf.h"

/* Writes or removes the marker file. Runs in a child process. Returns 0 or a positive errno. */
static int write_or_remove_marker_file(void *argument)
{
    const struct gc_marker *marker = argument;
    const struct file_replace_params replace_params = {.path = marker->name,
                                                       .mode = 0600,
                                                       .flags = FILE_REPLACE_FSYNC_FILE |
                                                                FILE_REPLACE_FSYNC_DIRECTORY};
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&gc_message_request_layout, &marker->request_being_written,
                                   bytes, sizeof(bytes));
    CLEANUP(cleanup_close)
    int dir_fd = open(marker->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd < 0 || length < 0)
        return dir_fd < 0 ? errno : -length;
    if (marker->request_being_written.id == 0)
        return unlinkat(dir_fd, marker->name, 0) < 0 && errno != ENOENT ? errno : 0;
    return -file_replace(dir_fd, &replace_params, bytes, (size_t)length);
}

bool gc_marker_is_written(const struct gc_marker *marker)
{
    return !child_job_is_busy(&marker->writer_process) && !marker->must_write_again &&
           marker->request_on_disk.id == marker->request_to_persist.id;
}

static void write_marker_file_if_outdated(struct gc_marker *marker, struct monotime now)
{
    if (child_job_is_busy(&marker->writer_process) || gc_marker_is_written(marker))
        return;
    marker->request_being_written = marker->request_to_persist;
    marker->error = -child_job_start(&marker->writer_process, now);
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    struct gc_marker *marker = argument;

    marker->error = status < 0 ? -status : status;
    if (status != 0)
        return;
    marker->request_on_disk = marker->request_being_written;
    marker->must_write_again = false;
    write_marker_file_if_outdated(marker, now);
}

void gc_marker_update(struct gc_marker *marker, const struct gc_request *request,
                      struct monotime now)
{
    marker->request_to_persist = request ? *request : (struct gc_request){.id = 0};
    marker->error = 0;
    write_marker_file_if_outdated(marker, now);
}

void gc_marker_init(struct gc_marker *marker, struct loop *loop, const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct file file;
    struct err ignored_error;

    *marker = (struct gc_marker){.dir = dir, .name = name};
    child_job_init(&marker->writer_process, loop, "gc's file");
    marker->writer_process.run = write_or_remove_marker_file;
    marker->writer_process.on_done = handle_write_result;
    marker->writer_process.argument = marker;
    marker->writer_process.locked_dir = dir;
    int r = strbuf_format_exact(path, sizeof(path), "%s/%s", dir, name);
    if (r == 0)
        r = file_read(path, WIRE_MESSAGE_BYTES_MAX, &file, &ignored_error);
    if (r == 0) {
        r = wire_decode(&gc_message_request_layout, (const uint8_t *)file.bytes, file.length_bytes,
                        &marker->request_on_disk, sizeof(marker->request_on_disk));
        file_free(&file);
    }
    if (r < 0 && r != -ENOENT)
        log_warning("ignoring the unreadable state file of gc", "path=%s", path);
    marker->request_to_persist = marker->request_on_disk;
    marker->must_write_again = marker->request_on_disk.id != 0;
}

void gc_marker_fini(struct gc_marker *marker)
{
    child_job_fini(&marker->writer_process);
}
