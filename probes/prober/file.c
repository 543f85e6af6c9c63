/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs file probes.
 *
 * A process that accesses a file on an unreachable file server sleeps in the kernel and cannot even
 * be killed. A helper process therefore does the check, one request at a time, and reghad waits for
 * the reply asynchronously. The helper is double-forked and so a child of init; reghad does not
 * need to reap it. It exits when its socket is closed, or as soon as the kernel wakes it after
 * that.
 *
 * Each probe starts one helper at its first attempt. While the helper is stuck, no further request
 * is sent and no second helper is started; the attempts simply time out.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/os/mount.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "probes/prober/prober.h"
#include "probes/target_url.h"

/* With less free space than this, a file system counts as full. */
#define FREE_SPACE_MIN_BYTES (1024 * 1024)

struct request {
    uint32_t request_id;
    char path[PROBE_URL_BYTES]; /* NUL-terminated. */
};

struct reply {
    uint32_t request_id; /* ID of the request being answered. */
    struct probe_file_observation observation;
};

struct file_prober {
    struct probe_prober prober;
    struct loop_io io; /* Socket to the helper; fd < 0 if there is no helper. */
    struct request request;
    bool helper_busy;  /* The helper is working on a request, possibly from a previous attempt. */
    bool awaits_reply; /* An attempt is waiting for the reply to `request`. */
    struct probe_file_observation observation;
    struct err err; /* Why the attempt could not run, or "". */
};

/*
 * Returns true if the file system is read-only for the registry. In reghad's systemd unit
 * (ProtectSystem=strict) every mount looks read-only, including the root. In that case only the
 * superblock's read-only flag counts.
 */
static bool is_readonly(const char *path, const struct statvfs *fs)
{
    struct statvfs root_fs;
    struct mount mount;

    if (!(fs->f_flag & ST_RDONLY))
        return false;
    if (statvfs("/", &root_fs) == 0 && !(root_fs.f_flag & ST_RDONLY))
        return true;
    return mount_find_by_path(path, &mount) == 0 && mountinfo_has_option(mount.entry.options, "ro");
}

/*
 * Examines the path, bypassing the attribute cache of network file systems. Detecting a mount point
 * needs Linux 5.8.
 */
static void check_path(const char *path, struct probe_file_observation *ret_observation)
{
    struct timespec now;
    struct statx status;
    struct statvfs fs;

    *ret_observation = (struct probe_file_observation){0};
    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_MTIME, &status) < 0) {
        ret_observation->error = errno;
        return;
    }
    if (statvfs(path, &fs) == 0) {
        /*
         * Use the free block and inode counts available to unprivileged users. Some file systems
         * report no inode counts.
         */
        ret_observation->is_full = fs.f_bavail * fs.f_frsize < FREE_SPACE_MIN_BYTES ||
                                   (fs.f_files > 0 && fs.f_favail == 0);
        ret_observation->disk_usage = (struct probe_disk_usage){
            {fs.f_bavail * fs.f_frsize, (fs.f_blocks - fs.f_bfree + fs.f_bavail) * fs.f_frsize},
            {fs.f_favail, fs.f_files}};
        ret_observation->is_readonly = is_readonly(path, &fs);
    }
    clock_gettime(CLOCK_REALTIME, &now); /* File timestamps use the wall clock. */
    ret_observation->is_mount_point =
        (status.stx_attributes & status.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0;
    ret_observation->age_ns = (now.tv_sec - status.stx_mtime.tv_sec) * NS_PER_S +
                              (now.tv_nsec - (int64_t)status.stx_mtime.tv_nsec);
}

/*
 * The registry's probes keep the attributes of these directories in the NFS cache, and with them
 * every name that was ever missing there. Without a refresh, a node that takes over would not find
 * new repositories and layers for up to a minute.
 */
static void refresh_top_directories(const char *root)
{
    static const char *const names[] = {"", "repositories", "blobs", "blobs/sha256"};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        char path[PATH_MAX];
        struct strbuf buf = strbuf_from_buffer(path, sizeof(path));
        struct statx status;

        strbuf_add_strings(&buf, root, "/docker/registry/v2/", names[i], NULL);
        (void)statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_MTIME, &status);
    }
}

static void check_mount(const char *path, struct probe_file_observation *observation)
{
    struct probe_mount *mount = &observation->mount;

    /* A sandbox or container can hide a mount together with the path. */
    mount->is_known = mount_evaluate_storage(path, &mount->nfs) == 0 &&
                      (observation->error == 0 || mount->nfs.is_nfs);
    if (mount->nfs.faults & NFS_FAULTS_STALE_CACHE)
        refresh_top_directories(path);
}

/*
 * Main loop of the helper. Makes only calls that are safe after fork() in a threaded program, so it
 * allocates no memory.
 */
static int helper_main(void *unused)
{
    struct request request;
    struct reply reply;

    (void)unused;
    /* A reader of this program's output must not wait for a helper that is stuck. */
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    (void)prctl(PR_SET_NAME, "reghad-file", 0, 0, 0);
    loop_reset_signals();
    while (recv(STDIN_FILENO, &request, sizeof(request), 0) == (ssize_t)sizeof(request)) {
        reply = (struct reply){.request_id = request.request_id};
        check_path(request.path, &reply.observation);
        check_mount(request.path, &reply.observation);
        if (send(STDIN_FILENO, &reply, sizeof(reply), MSG_NOSIGNAL) < 0)
            break;
    }
    return 0;
}

/* Runs in the intermediate child. */
static int fork_detached_helper(void *socket)
{
    if (dup2(*(const int *)socket, STDIN_FILENO) < 0)
        return 1;
    return process_start_child(helper_main, NULL, KEPT_FDS_NONE, NULL) < 0;
}

/*
 * Returns a non-blocking SOCK_SEQPACKET socket to the helper (one reply per request), or a negative
 * errno.
 */
static int start_helper(void)
{
    int fds[2], child, r;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0)
        return -errno;
    child = process_start_child(fork_detached_helper, &fds[1], KEPT_FDS(fds[1]), NULL);
    close(fds[1]);
    /* The intermediate child forks and exits at once, so this wait is short. */
    r = child < 0 ? child : process_reap_child(child);
    if (r == 0 && fcntl(fds[0], F_SETFL, O_NONBLOCK) < 0)
        r = -errno;
    if (r == 0)
        return fds[0];
    close(fds[0]);
    return r < 0 ? r : -EAGAIN;
}

static void disconnect_helper(struct file_prober *file_prober)
{
    loop_io_close(file_prober->prober.loop, &file_prober->io);
    file_prober->helper_busy = false;
}

static int send_request(struct file_prober *file_prober)
{
    if (send(file_prober->io.fd, &file_prober->request, sizeof(file_prober->request),
             MSG_NOSIGNAL) < 0)
        return -errno;
    file_prober->helper_busy = true;
    return 0;
}

static void finish_step(struct file_prober *file_prober, enum probe_transfer_result transfer,
                        struct monotime now)
{
    file_prober->awaits_reply = false;
    file_prober->prober.on_step_done(file_prober->prober.owner, transfer, now);
}

static void handle_helper_exit(struct file_prober *file_prober, struct monotime now)
{
    disconnect_helper(file_prober);
    if (!file_prober->awaits_reply)
        return;
    (void)err_set(&file_prober->err, ECHILD, "the file check process exited");
    finish_step(file_prober, PROBE_TRANSFER_LOCAL_ERROR, now);
}

static void handle_helper_reply(struct loop_io *io, unsigned events, struct monotime now)
{
    struct file_prober *const file_prober = io->owner;
    struct reply reply;
    const ssize_t bytes = recv(io->fd, &reply, sizeof(reply), 0);

    (void)events;
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (bytes != (ssize_t)sizeof(reply)) {
        handle_helper_exit(file_prober, now);
        return;
    }
    file_prober->helper_busy = false;
    if (!file_prober->awaits_reply)
        return;
    /* The helper was stuck, and this reply belongs to a previous attempt. */
    if (reply.request_id != file_prober->request.request_id) {
        if (send_request(file_prober) < 0)
            handle_helper_exit(file_prober, now);
        return;
    }
    file_prober->observation = reply.observation;
    finish_step(file_prober, PROBE_TRANSFER_DONE, now);
}

static int start_and_watch_helper(struct file_prober *file_prober)
{
    const int fd = start_helper();

    if (fd < 0)
        return fd;
    file_prober->io.fd = fd;
    return loop_io_start(file_prober->prober.loop, &file_prober->io, LOOP_READ);
}

static int file_prober_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct file_prober *const file_prober = (struct file_prober *)prober;
    int r = file_prober->io.fd < 0 ? start_and_watch_helper(file_prober) : 0;

    (void)step;
    (void)now;
    file_prober->err.text[0] = '\0';
    file_prober->request.request_id++;
    snprintf(file_prober->request.path, sizeof(file_prober->request.path), "%s",
             probe_target_url_get_file_path(prober->params));
    if (r == 0 && !file_prober->helper_busy)
        r = send_request(file_prober);
    if (r < 0) {
        disconnect_helper(file_prober);
        return err_set(&file_prober->err, -r, "cannot start the file check process: %s",
                       strerror(-r));
    }
    file_prober->awaits_reply = true;
    return 0;
}

static void file_prober_get_observation(const struct probe_prober *prober,
                                        struct probe_observation *observation)
{
    const struct file_prober *const file_prober = (const struct file_prober *)prober;

    observation->stage = PROBE_STAGE_ACCESS_FILE;
    observation->detail = file_prober->err.text;
    observation->file = &file_prober->observation;
}

static void file_prober_stop(struct probe_prober *prober, struct monotime now)
{
    (void)now;
    ((struct file_prober *)prober)->awaits_reply = false;
}

static void file_prober_close(struct probe_prober *prober, struct monotime now)
{
    (void)now;
    disconnect_helper((struct file_prober *)prober);
}

static int file_prober_open(struct probe_prober *prober)
{
    struct file_prober *const file_prober = (struct file_prober *)prober;

    file_prober->io = (struct loop_io){
        .name = "probe file", .fd = -1, .handler = handle_helper_reply, .owner = file_prober};
    return 0;
}

const struct probe_prober_ops probe_file_prober_ops = {
    .prober_size_bytes = sizeof(struct file_prober),
    .open = file_prober_open,
    .start = file_prober_start,
    .get_observation = file_prober_get_observation,
    .stop = file_prober_stop,
    .close = file_prober_close};
