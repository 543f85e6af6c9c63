/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/stamps.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/strbuf.h"

static int format_path(const char *dir, const struct world_registry *registry,
                       enum world_gc_stamp kind, char ret_path[PATH_MAX])
{
    static const char *const names[WORLD_GC_STAMP_COUNT] = {"gc-stamp", "gc-completed", "gc-due"};

    return strbuf_format_exact(ret_path, PATH_MAX, "%s/%s.%s", dir, names[kind],
                               registry->settings.params.name);
}

/* Runs in a child process. Returns 0 or a positive errno. */
static int write_stamp(void *argument)
{
    const struct gc_stamps *stamps = argument;
    /* Rounded up, because some file systems store only seconds. */
    const struct timespec stamp = {.tv_sec = (time_t)((stamps->wall_ns + NS_PER_S - 1) / NS_PER_S)};
    const struct timespec times[] = {stamp, stamp};
    CLEANUP(cleanup_close)
    int fd = open(stamps->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    return fd < 0 || futimens(fd, times) < 0 || fsync(fd) < 0 ? errno : 0;
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    const struct gc_stamps *stamps = argument;

    (void)now;
    if (status != 0)
        log_warning("cannot save the time of the last scheduled gc", "path=%s error=%s",
                    stamps->path, strerror(status < 0 ? -status : status));
}

void gc_stamps_save(struct gc_stamps *stamps, struct world_registry *registry,
                    enum world_gc_stamp kind, int64_t wall_ns, struct monotime now)
{
    if (!stamps->dir || wall_ns == registry->gc.stamps_wall_ns[kind] ||
        child_job_is_busy(&stamps->writer_process))
        return;
    stamps->wall_ns = registry->gc.stamps_wall_ns[kind] = wall_ns;
    int r = format_path(stamps->dir, registry, kind, stamps->path);
    if (r == 0)
        r = child_job_start(&stamps->writer_process, now);
    if (r < 0)
        handle_write_result(stamps, r, now);
}

void gc_stamps_load(const struct gc_stamps *stamps, struct world_registry *registry)
{
    char path[PATH_MAX];
    struct stat status;

    for (enum world_gc_stamp kind = 0; kind < WORLD_GC_STAMP_COUNT; kind++) {
        if (format_path(stamps->dir, registry, kind, path) < 0 || stat(path, &status) < 0)
            continue;
        const int64_t wall_s = status.st_mtime;
        if (wall_s > 0 && wall_s < INT64_MAX / NS_PER_S)
            registry->gc.stamps_wall_ns[kind] = wall_s * NS_PER_S;
    }
}

void gc_stamps_init(struct gc_stamps *stamps, struct loop *loop, const char *dir)
{
    *stamps = (struct gc_stamps){.dir = dir};
    child_job_init(&stamps->writer_process, loop, "gc's stamp");
    stamps->writer_process.run = write_stamp;
    stamps->writer_process.on_done = handle_write_result;
    stamps->writer_process.argument = stamps;
    stamps->writer_process.locked_dir = dir;
}

void gc_stamps_fini(struct gc_stamps *stamps)
{
    child_job_fini(&stamps->writer_process);
}
