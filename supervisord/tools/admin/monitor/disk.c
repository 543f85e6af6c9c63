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
    int root_fd, working_directory_fd; /* The server may have its own mounts. */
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
    const int base_fd = directory[0] == '/' ? target->root_fd : target->working_directory_fd;
    char path[PATH_MAX];
    struct stat status;
    const int r = strbuf_format_exact(path, sizeof(path), "./%s/" FILE_NAME, directory);

    if (r < 0)
        return r;
    CLEANUP(cleanup_close)
    const int fd = openat(base_fd, path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || fstat(fd, &status) < 0)
        return -errno;
    if (!S_ISREG(status.st_mode))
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

static int open_process_link(int pid, const char *name)
{
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
    return open(path, O_PATH | O_CLOEXEC);
}

/*
 * Any user can start a process that looks like Garage, so the test has only that user's rights. The
 * disks of a managed server are also tested while it is stopped.
 */
static int enter_server_context(bool is_managed, struct target *target, struct err *err)
{
    const struct garage_server *server = &target->server;
    int r = garage_server_inspect(is_managed ? GARAGE_TOML_PATH : NULL, &target->server);
    uid_t uid = (uid_t)-1;
    gid_t gid = NO_GROUP;

    if (r < 0)
        return err_set(err, -r, "%s %s", server->config_path, server->error.text);
    if (is_managed)
        r = privileges_lookup_user(MANAGED_STORE_USER, &uid, &gid, err);
    else if (server->pid > 0)
        uid = server_process_read_real_uid(server->pid);
    if (r < 0)
        return r;
    if (uid == (uid_t)-1)
        return err_set(err, ESRCH, "no Garage server is running");
    const int pid = is_managed ? getpid() : server->pid;
    target->root_fd = open_process_link(pid, "root");
    target->working_directory_fd = open_process_link(pid, "cwd");
    if (target->root_fd < 0 || target->working_directory_fd < 0)
        return err_set_from_errno(err, "cannot open the root directory of Garage's process");
    if (setgroups(0, NULL) < 0 || setgid(gid) < 0 || setuid(uid) < 0)
        return err_set_from_errno(err, "cannot change to Garage's user");
    return 0;
}

enum replica_test admin_monitor_disk_test(bool is_managed, struct err *err)
{
    struct target target = {.root_fd = -1, .working_directory_fd = -1};
    const struct garage_toml *toml = &target.server.toml;
    enum replica_test result = REPLICA_TEST_IMPOSSIBLE;

    (void)err_set(err, ETIME, "reading Garage's configuration does not finish");
    if (enter_server_context(is_managed, &target, err) == 0)
        result = test_directory(&target, toml->metadata_dir, err);
    for (size_t i = 0; i < toml->data_dir_count && result == REPLICA_TEST_PASSED; i++)
        if (!toml->data_dirs[i].is_read_only)
            result = test_directory(&target, toml->data_dirs[i].path, err);
    cleanup_close(&target.root_fd);
    cleanup_close(&target.working_directory_fd);
    return result;
}
