/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The asker of file probes.
 *
 * A process that looks at a file of a server that is gone sleeps in the kernel and cannot even be
 * killed. So a helper process looks, one question at a time, and reghad waits for its answer as for
 * any other. It is a child of init, for its parent ends at once, so reghad need not reap it. It
 * ends when its socket is closed, at the latest when the kernel wakes it.
 *
 * Each probe makes one helper, at its first attempt. While that is stuck no second question and no
 * second helper is sent after it; the attempts end at their deadlines.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/os/system.h"
#include "probes/asker.h"
#include "probes/locator.h"

#define ROOM_BYTES (1024 * 1024) /* with less a file system is full */

struct question {
    uint32_t number;
    char path[PROBE_URL_BYTES]; /* ends in NUL */
};

struct answer {
    uint32_t number; /* of the question */
    struct probe_file_facts facts;
};

struct file {
    struct probe_asker asker;
    struct loop_io io; /* of the helper; fd < 0: there is none */
    struct question question;
    bool is_out;     /* the helper has a question, perhaps of a former attempt */
    bool is_waiting; /* an attempt waits for the answer to `question` */
    struct probe_file_facts facts;
    char detail[64];
};

/* A line of mountinfo, proc(5): "ID ... - TYPE SOURCE ro,...", with the superblock's options last. */
static bool says_readonly(const char *line, uint64_t mount_id)
{
    const char *at = strtoull(line, NULL, 10) == mount_id ? strstr(line, " - ") : NULL;

    for (int word = 0; word < 3 && at != NULL; word++)
        at = strchr(at + 1, ' ');
    return at != NULL && strncmp(at, " ro", 3) == 0;
}

/* The file system itself, and not only this mount of it. */
static bool is_superblock_readonly(uint64_t mount_id)
{
    CLEANUP(cleanup_close)
    int fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    char bytes[4096], line[4096]; /* of a longer line the beginning */
    size_t used = 0;
    ssize_t length;

    while (fd >= 0 && (length = read(fd, bytes, sizeof(bytes))) > 0) {
        for (ssize_t at = 0; at < length; at++) {
            if (used < sizeof(line))
                line[used++] = bytes[at];
            if (bytes[at] != '\n')
                continue;
            line[used - 1] = '\0';
            used = 0;
            if (says_readonly(line, mount_id))
                return true;
        }
    }
    return false;
}

/*
 * In the unit of reghad (ProtectSystem=strict) each mount from the root down is read-only, though
 * the registry can write there. Then only the file system's own state counts.
 */
static bool is_readonly(const struct statx *status, const struct statvfs *system)
{
    struct statvfs root;

    if (!(system->f_flag & ST_RDONLY))
        return false;
    if (statvfs("/", &root) == 0 && !(root.f_flag & ST_RDONLY))
        return true;
    return (status->stx_mask & STATX_MNT_ID) && is_superblock_readonly(status->stx_mnt_id);
}

/*
 * Asks the file's server, not the cache. Whether the path is a mount point is known since Linux
 * 5.8.
 */
static void look(const char *path, struct probe_file_facts *ret_facts)
{
    struct timespec now;
    struct statx status;
    struct statvfs system;

    *ret_facts = (struct probe_file_facts){0};
    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_MTIME | STATX_MNT_ID, &status) < 0) {
        ret_facts->error = errno;
        return;
    }
    if (statvfs(path, &system) == 0) {
        /* As for who is not root; some file systems count no files. */
        ret_facts->is_full = system.f_bavail * system.f_frsize < ROOM_BYTES ||
                             (system.f_files > 0 && system.f_favail == 0);
        ret_facts->is_readonly = is_readonly(&status, &system);
    }
    clock_gettime(CLOCK_REALTIME, &now); /* a file's times are of this clock */
    ret_facts->is_mount =
        (status.stx_attributes & status.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0;
    ret_facts->age_ns = (now.tv_sec - status.stx_mtime.tv_sec) * NS_PER_S +
                        (now.tv_nsec - (int64_t)status.stx_mtime.tv_nsec);
}

/* Only calls that are safe behind fork() in a program with threads: no memory is asked for. */
static int serve(void *nothing)
{
    struct question question;
    struct answer answer;

    (void)nothing;
    (void)prctl(PR_SET_NAME, "reghad-file", 0, 0, 0);
    loop_signals_reset();
    while (recv(STDIN_FILENO, &question, sizeof(question), 0) == (ssize_t)sizeof(question)) {
        answer = (struct answer){.number = question.number};
        look(question.path, &answer.facts);
        if (send(STDIN_FILENO, &answer, sizeof(answer), MSG_NOSIGNAL) < 0)
            break;
    }
    return 0;
}

/* The socket becomes the only descriptor: no other of the parent's may stay open because of us. */
static int make_orphan(void *socket)
{
    if (dup2(*(const int *)socket, STDIN_FILENO) < 0 ||
        close_range(STDIN_FILENO + 1, UINT_MAX, 0) < 0)
        return 1;
    return process_child_start(serve, NULL) < 0;
}

/*
 * Returns its socket (SOCK_SEQPACKET: a question in, an answer out; it does not block), or a
 * negative errno.
 */
static int start_helper(void)
{
    int ends[2], child, failed;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
        return -errno;
    child = process_child_start(make_orphan, &ends[1]);
    close(ends[1]);
    /* It forks and ends, so this does not last. */
    failed = child < 0 ? child : process_child_reap(child);
    if (failed == 0 && fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0)
        failed = -errno;
    if (failed == 0)
        return ends[0];
    close(ends[0]);
    return failed < 0 ? failed : -EAGAIN;
}

static void drop_helper(struct file *file)
{
    if (file->io.fd < 0)
        return;
    loop_io_stop(file->asker.loop, &file->io);
    close(file->io.fd);
    file->io.fd = -1;
    file->is_out = false;
}

static int ask(struct file *file)
{
    if (send(file->io.fd, &file->question, sizeof(file->question), MSG_NOSIGNAL) < 0)
        return -errno;
    file->is_out = true;
    return 0;
}

static void end(struct file *file, enum probe_transfer transfer, struct monotime now)
{
    file->is_waiting = false;
    file->asker.ended(file->asker.owner, transfer, now);
}

static void lose_helper(struct file *file, struct monotime now)
{
    drop_helper(file);
    if (!file->is_waiting)
        return;
    snprintf(file->detail, sizeof(file->detail), "the process that looks at files ended");
    end(file, PROBE_TRANSFER_OURS, now);
}

static void handle_helper(struct loop_io *io, unsigned events, struct monotime now)
{
    struct file *const file = io->owner;
    struct answer answer;
    const ssize_t bytes = recv(io->fd, &answer, sizeof(answer), 0);

    (void)events;
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (bytes != (ssize_t)sizeof(answer)) {
        lose_helper(file, now);
        return;
    }
    file->is_out = false;
    if (!file->is_waiting)
        return;
    /* The helper was stuck, and its answer is too old for this attempt. */
    if (answer.number != file->question.number) {
        if (ask(file) < 0)
            lose_helper(file, now);
        return;
    }
    file->facts = answer.facts;
    end(file, PROBE_TRANSFER_DONE, now);
}

static int make_helper(struct file *file)
{
    const int fd = start_helper();
    int failed;

    if (fd < 0)
        return fd;
    file->io.fd = fd;
    failed = loop_io_start(file->asker.loop, &file->io, LOOP_READ);
    if (failed < 0)
        drop_helper(file);
    return failed;
}

static int start(struct probe_asker *asker, unsigned step, struct monotime now)
{
    struct file *const file = (struct file *)asker;
    int failed = file->io.fd < 0 ? make_helper(file) : 0;

    (void)step;
    (void)now;
    file->detail[0] = '\0';
    file->question.number++;
    snprintf(file->question.path, sizeof(file->question.path), "%s",
             probe_locator_path(asker->params));
    if (failed == 0 && !file->is_out)
        failed = ask(file);
    if (failed < 0) {
        drop_helper(file);
        snprintf(file->detail, sizeof(file->detail), "no process to look at files: %s",
                 strerror(-failed));
        return failed;
    }
    file->is_waiting = true;
    return 0;
}

static void tell(const struct probe_asker *asker, struct probe_facts *facts)
{
    const struct file *const file = (const struct file *)asker;

    facts->stage = PROBE_STAGE_FILE;
    facts->detail = file->detail;
    facts->file = &file->facts;
}

static void stop(struct probe_asker *asker, struct monotime now)
{
    (void)now;
    ((struct file *)asker)->is_waiting = false;
}

static void close_file(struct probe_asker *asker, struct monotime now)
{
    (void)now;
    drop_helper((struct file *)asker);
}

static int open_file(struct probe_asker *asker)
{
    struct file *const file = (struct file *)asker;

    file->io =
        (struct loop_io){.name = "probe file", .fd = -1, .handle = handle_helper, .owner = file};
    return 0;
}

const struct probe_asker_kind probe_file_kind = {.size_bytes = sizeof(struct file),
                                                 .open = open_file,
                                                 .start = start,
                                                 .tell = tell,
                                                 .stop = stop,
                                                 .close = close_file};
