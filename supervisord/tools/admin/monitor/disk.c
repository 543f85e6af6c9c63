/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/privileges.h"
#include "base/strbuf.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/server_process.h"

#define FILE_NAME   ".regha-disk-test"
#define BLOCK_BYTES 4096
#define NO_GROUP    65534

struct target {
    struct garage_server server;
    uid_t uid;
    gid_t gid;
    dev_t last_written_device;
};

static int write_and_read_back(int fd)
{
    char block[BLOCK_BYTES] = "regha rewrites this file to test the disk.\n";
    const int r = file_write_all(fd, block, sizeof(block));

    if (r < 0)
        return r;
    if (fdatasync(fd) < 0)
        return -errno;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return pread(fd, block, sizeof(block), 0) < 0 ? -errno : 0;
}

static int test_file(struct target *target, const char *directory)
{
    char path[PATH_MAX];
    struct stat status;
    const int r = strbuf_format_exact(path, sizeof(path), "%s/" FILE_NAME, directory);

    if (r < 0)
        return r;
    CLEANUP(cleanup_close)
    const int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || fstat(fd, &status) < 0)
        return -errno;
    if (!S_ISREG(status.st_mode) || status.st_nlink > 1)
        return -EEXIST;
    if (status.st_dev == target->last_written_device)
        return 0;
    target->last_written_device = status.st_dev;
    return write_and_read_back(fd);
}

static enum replica_test test_directory(struct target *target, const char *directory,
                                        struct err *err)
{
    (void)err_set(err, ETIME, "%s: a write does not finish", directory);
    const int r = test_file(target, directory);
    if (r < 0)
        (void)err_set(err, -r, "%s: %s", directory, strerror(-r));
    return replica_classify_test(-r);
}

static int read_config(const char *path, struct garage_server *server, struct err *err)
{
    const int r = garage_server_inspect(path, server);

    return r < 0 ? err_set(err, -r, "%s %s", server->config_path, server->error.text) : 0;
}

/* The disks of a managed server are also tested while it is stopped. */
static int find_managed_server(struct target *target, struct err *err)
{
    const int r = read_config(GARAGE_TOML_PATH, &target->server, err);

    return r < 0 ? r : privileges_lookup_user(MANAGED_STORE_USER, &target->uid, &target->gid, err);
}

/* The server may have its own mounts, and symbolic links must lead where they do for the server. */
static int enter_directories(int process_fd, struct err *err)
{
    CLEANUP(cleanup_close) const int root_fd = openat(process_fd, "root", O_PATH | O_CLOEXEC);
    CLEANUP(cleanup_close) const int cwd_fd = openat(process_fd, "cwd", O_PATH | O_CLOEXEC);

    if (root_fd < 0 || cwd_fd < 0 || fchdir(root_fd) < 0 || chroot(".") < 0 || fchdir(cwd_fd) < 0)
        return err_set_from_errno(err, "cannot enter the root directory of Garage's process");
    return 0;
}

/*
 * Any user can start a process that looks like Garage, so the paths and the user must be those of one
 * process. A descriptor of /proc/PID stops working when its process ends, even if the PID is reused.
 */
static int enter_running_server(struct target *target, struct err *err)
{
    const int pid = server_process_find("garage");
    struct stat program;
    char path[32];

    snprintf(path, sizeof(path), "/proc/%d", pid);
    CLEANUP(cleanup_close) const int process_fd = open(path, O_PATH | O_CLOEXEC);
    if (process_fd < 0)
        return err_set(err, ESRCH, "no Garage server is running");
    target->uid = server_process_read_real_uid(pid);
    target->gid = NO_GROUP;
    const int r = read_config(NULL, &target->server, err);
    if (r < 0)
        return r;
    if (target->server.pid != pid || server_process_read_real_uid(pid) != target->uid ||
        fstatat(process_fd, "exe", &program, 0) < 0)
        return err_set(err, ESRCH, "Garage's process has changed");
    if (program.st_mode & S_ISUID)
        return err_set(err, EPERM, "process %d is named garage, but runs a setuid program", pid);
    return enter_directories(process_fd, err);
}

static int enter_server_context(bool is_managed, struct target *target, struct err *err)
{
    const int r = is_managed ? find_managed_server(target, err) : enter_running_server(target, err);

    if (r == 0 && (setgroups(0, NULL) < 0 || setgid(target->gid) < 0 || setuid(target->uid) < 0))
        return err_set_from_errno(err, "cannot change to Garage's user");
    return r;
}

enum replica_test admin_monitor_disk_test(bool is_managed, struct err *err)
{
    struct target target = {.last_written_device = 0};
    const struct garage_toml *toml = &target.server.toml;

    (void)err_set(err, ETIME, "reading Garage's configuration does not finish");
    if (enter_server_context(is_managed, &target, err) < 0)
        return REPLICA_TEST_IMPOSSIBLE;
    enum replica_test result = test_directory(&target, toml->metadata_dir, err);
    for (size_t i = 0; i < toml->data_dir_count && result == REPLICA_TEST_PASSED; i++)
        if (!toml->data_dirs[i].is_read_only)
            result = test_directory(&target, toml->data_dirs[i].path, err);
    return result;
}
