/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/server_process.h"
#include "supervisord/tools/admin/monitor/space.h"
#include "supervisord/tools/admin/monitor/test_file.h"

#define NO_GROUP 65534

struct target {
    const struct admin_monitor_disk_task *task;
    struct admin_monitor_disk_result *result;
    struct garage_server server;
    uid_t uid;
    gid_t gid;
    dev_t last_written_device;
};

static int update_record(const struct target *target, int directory_fd, int fd)
{
    const struct admin_monitor_disk_task *task = target->task;
    struct admin_monitor_disk_result *result = target->result;
    struct admin_record record;
    int r = admin_test_file_read(directory_fd, fd, task->peers, &record);

    if (r < 0)
        return r;
    result->is_new_server = record.is_new_server;
    result->added_work = admin_record_exchange_work(&record, task->known_work, task->is_first);
    r = admin_test_file_write(fd, &record);
    result->is_record_saved = r == 0;
    result->sequence = record.sequence;
    return r;
}

static int test_file(struct target *target, int directory_fd, bool has_record)
{
    CLEANUP(cleanup_close) const int fd = admin_test_file_open(directory_fd);
    struct stat status;

    if (fd < 0)
        return fd;
    if (fstat(fd, &status) < 0)
        return -errno;
    if (status.st_dev == target->last_written_device)
        return 0;
    target->last_written_device = status.st_dev;
    if (has_record)
        return update_record(target, directory_fd, fd);
    return admin_test_file_write(fd, &(struct admin_record){.sequence = 0});
}

static int test_metadata(struct target *target, int directory_fd)
{
    const struct admin_monitor_disk_task *task = target->task;
    int r = test_file(target, directory_fd, task->is_managed);

    if (r == 0)
        r = admin_space_check(directory_fd, task->allocates);
    if (r == 0 && task->is_managed && task->keeps_ballast)
        admin_space_keep_ballast(directory_fd);
    return r;
}

/* A server whose data disk is full still records deletions, so gc may free that disk. */
static int test_data(struct target *target, int directory_fd)
{
    const int r = test_file(target, directory_fd, false);

    return replica_classify_test(-r) == REPLICA_TEST_NO_SPACE ? 0 : r;
}

static enum replica_test test_directory(struct target *target, const char *directory,
                                        int (*test)(struct target *, int directory_fd))
{
    struct err *err = &target->result->problem;

    (void)err_set(err, ETIME, "%s: a write does not finish", directory);
    CLEANUP(cleanup_close)
    const int directory_fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    const int r = directory_fd < 0 ? -errno : test(target, directory_fd);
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

enum replica_test admin_monitor_disk_test(const struct admin_monitor_disk_task *task,
                                          struct admin_monitor_disk_result *result)
{
    struct target target = {.task = task, .result = result};
    const struct garage_toml *toml = &target.server.toml;

    (void)err_set(&result->problem, ETIME, "reading Garage's configuration does not finish");
    if (enter_server_context(task->is_managed, &target, &result->problem) < 0)
        return REPLICA_TEST_IMPOSSIBLE;
    enum replica_test verdict = test_directory(&target, toml->metadata_dir, test_metadata);
    for (size_t i = 0; i < toml->data_dir_count && verdict == REPLICA_TEST_PASSED; i++)
        if (!toml->data_dirs[i].is_read_only)
            verdict = test_directory(&target, toml->data_dirs[i].path, test_data);
    return verdict;
}
