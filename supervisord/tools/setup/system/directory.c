/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/mount.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/snapshot.h"

#define REGISTRY_TREE   "docker/registry/v2"
#define CHECK_TIMEOUT_S 120 /* Longer than the grace period of a restarted NFS server. */

/* systemd gives the registry its own copy of these, or they are lost at a reboot. */
static const char *const volatile_directories[] = {"/dev", "/proc", "/run",
                                                   "/sys", "/tmp",  "/var/tmp"};

static const char *const reserved_directories[] = {PROCESS_STATE_DIR, ADMIN_REGHA_DIR};

typedef int child_function(struct setup_directory *directory, struct err *err);

/* In memory that is shared with the child process. */
struct child_call {
    child_function *function;
    struct setup_directory directory;
    struct err err;
    int result;
};

bool setup_directory_is_same_or_below(const char *path, const char *directory)
{
    const size_t length = strcmp(directory, "/") == 0 ? 0 : strlen(directory);

    return strncmp(path, directory, length) == 0 && (path[length] == '\0' || path[length] == '/');
}

static int switch_user(const char *user, struct err *err)
{
    uid_t uid;
    gid_t gid;
    const int r = privileges_lookup_user(user, &uid, &gid, err);

    if (r == 0 && (initgroups(user, gid) < 0 || setgid(gid) < 0 || setuid(uid) < 0))
        return err_set_from_errno(err, "cannot switch to the user %s", user);
    return r;
}

static int run_child(void *argument)
{
    struct child_call *call = argument;
    const int r = switch_user(call->directory.user, &call->err);

    alarm(CHECK_TIMEOUT_S);
    call->result = r < 0 ? r : call->function(&call->directory, &call->err);
    return 0;
}

/* Runs `function` in a child process as the registry's user, and copies its results back. */
static int run_as_user(child_function *function, struct setup_directory *directory, struct err *err)
{
    struct child_call *call =
        mmap(NULL, sizeof(*call), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (call == MAP_FAILED)
        return err_set(err, ENOMEM, "out of memory");
    call->function = function;
    call->directory = *directory;
    call->result =
        err_set(&call->err, EIO, "the check of %s did not finish; does its file server respond?",
                directory->path);
    const int fd = process_start_child(run_child, call, KEPT_FDS_NONE, NULL);
    if (fd >= 0)
        (void)process_reap_child(fd);
    const int r = call->result;
    *directory = call->directory;
    *err = call->err;
    (void)munmap(call, sizeof(*call));
    return r;
}

static int fail_no_access(const struct setup_directory *directory, const char *path,
                          struct err *err)
{
    const int error = errno;

    return err_set(err, error, "the user %s (UID %u) cannot write to %s: %s%s", directory->user,
                   getuid(), path, strerror(error),
                   error == EACCES ? "; use chown, and give that user the same UID on all nodes"
                                   : "");
}

/* The last part of the path is missing, so its parent is resolved instead. */
static int resolve_missing_path(struct setup_directory *directory, struct err *err)
{
    const char *name = strrchr(directory->path, '/');
    char parent[PATH_MAX], real_parent[PATH_MAX];

    if (strbuf_format_exact(parent, sizeof(parent), "%.*s/", (int)(name - directory->path),
                            directory->path) < 0 ||
        !realpath(parent, real_parent))
        return err_set(err, ENOENT, "%s does not exist; is its file system mounted?", parent);
    if (strbuf_format_exact(directory->real_path, sizeof(directory->real_path), "%s%s",
                            strcmp(real_parent, "/") == 0 ? "" : real_parent, name) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", directory->path);
    return 0;
}

static int inspect_as_user(struct setup_directory *directory, struct err *err)
{
    if (chdir(directory->path) < 0)
        return errno == ENOENT ? resolve_missing_path(directory, err)
                               : fail_no_access(directory, directory->path, err);
    directory->has_registry_tree = access(REGISTRY_TREE, F_OK) == 0;
    if (access(directory->has_registry_tree ? REGISTRY_TREE : ".", W_OK | X_OK) < 0 ||
        !getcwd(directory->real_path, sizeof(directory->real_path)))
        return fail_no_access(directory, directory->path, err);
    return 0;
}

static int find_mount_point(struct setup_directory *directory, struct err *err)
{
    struct mount mount;
    const int r = mount_find_by_path(directory->real_path, &mount);

    /* In a chroot, the table does not list the root. */
    if (r < 0 && r != -ENOENT)
        return err_set(err, -r, "cannot read /proc/self/mountinfo: %s", strerror(-r));
    snprintf(directory->mount_point, sizeof(directory->mount_point), "%s",
             r < 0 ? "/" : mount.entry.mount_point);
    return 0;
}

/* The path is written into unit files, whose settings differ in how they escape characters. */
static int check_path_characters(const char *path, struct err *err)
{
    for (const char *p = path; *p; p++)
        if ((unsigned char)*p < ' ' || strchr("\"\\%", *p) || (*p == ' ' && (!p[1] || p[1] == '/')))
            return err_set(
                err, EINVAL,
                "the directory's path must not contain \", \\, %%, a control character or a name that ends with a space");
    return 0;
}

int setup_directory_check_not_reserved(const char *path, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(reserved_directories); i++)
        if (setup_directory_is_same_or_below(path, reserved_directories[i]))
            return err_set(
                err, EINVAL,
                "a purge of regha deletes %s, so keep the images elsewhere, such as in /srv/registry",
                reserved_directories[i]);
    return 0;
}

int setup_directory_check_persistent(const char *path, const char *real_path, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(volatile_directories); i++)
        if (setup_directory_is_same_or_below(real_path, volatile_directories[i]))
            return err_set(
                err, EINVAL,
                "%s is in %s, which is not persistent storage; use /srv/registry, for example",
                path, volatile_directories[i]);
    return 0;
}

int setup_directory_inspect(struct setup_directory *directory, struct err *err)
{
    if (directory->path[0] != '/')
        return err_set(err, EINVAL, "the directory %s must be an absolute path", directory->path);
    int r = setup_directory_check_not_reserved(directory->path, err);
    if (r == 0)
        r = run_as_user(inspect_as_user, directory, err);
    if (r == 0)
        r = check_path_characters(directory->real_path, err);
    if (r == 0)
        r = setup_directory_check_persistent(directory->path, directory->real_path, err);
    return r < 0 ? r : find_mount_point(directory, err);
}

static int create_as_user(struct setup_directory *directory, struct err *err)
{
    char path[PATH_MAX + sizeof("/" REGISTRY_TREE "/regha-setup-XXXXXX")];

    snprintf(path, sizeof(path), "%s/" REGISTRY_TREE "/regha-setup-XXXXXX", directory->real_path);
    errno = -file_make_parent_dirs(path);
    CLEANUP(cleanup_close) const int fd = errno != 0 ? -1 : mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return fail_no_access(directory, directory->path, err);
    const int r = write(fd, "test", 4) != 4 || fsync(fd) < 0
                      ? fail_no_access(directory, directory->path, err)
                      : 0;
    (void)unlink(path);
    return r;
}

int setup_directory_create(const struct setup_directory *directory, struct err *err)
{
    struct setup_directory copy = *directory;
    uid_t uid;
    gid_t gid;
    const int r = privileges_lookup_user(directory->user, &uid, &gid, err);

    if (r < 0)
        return r;
    /* If root may not create the directory, as on NFS, the user may still be able to. */
    if (mkdir(directory->real_path, 0750) == 0 && lchown(directory->real_path, uid, gid) < 0)
        (void)rmdir(directory->real_path);
    return run_as_user(create_as_user, &copy, err);
}

bool setup_directory_is_same(const char *a, const char *b)
{
    struct stat first, second;

    if (stat(a, &first) < 0 || stat(b, &second) < 0)
        return a[0] != '\0' && strcmp(a, b) == 0;
    return first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}
