/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/permissions.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/config/disk.h"

/* Returns the permission bits that apply to `user` if that user is not the owner. */
static mode_t get_non_owner_access(const struct stat *status, const struct passwd *user)
{
    static gid_t groups[NGROUPS_MAX];
    int count = ARRAY_SIZE(groups);

    if (getgrouplist(user->pw_name, user->pw_gid, groups, &count) < 0)
        count = ARRAY_SIZE(groups);
    for (int i = 0; i < count; i++)
        if (groups[i] == status->st_gid)
            return status->st_mode >> 3 & S_IRWXO;
    return status->st_mode & S_IRWXO;
}

/* A user who can write a directory can replace its files, or link to a secret of root. */
static int check_directories(const char *path, struct err *err)
{
    const struct passwd *user = getpwnam(PROCESS_REGHAD_USER);
    char dir[PATH_MAX];
    struct stat status;

    for (const char *slash = path; user && (slash = strchr(slash + 1, '/'));) {
        snprintf(dir, sizeof(dir), "%.*s", (int)(slash - path), path);
        if (stat(dir, &status) < 0)
            continue;
        /* The sticky bit protects a subdirectory, but does not prevent a new file. */
        const bool is_protected = (status.st_mode & S_ISVTX) && strchr(slash + 1, '/');
        if (status.st_uid == user->pw_uid ||
            (!is_protected && (get_non_owner_access(&status, user) & S_IWOTH)))
            return err_set(err, EPERM,
                           "user " PROCESS_REGHAD_USER " can write %s; check its files and make it "
                           "writable only for root, or move it to " ADMIN_LOCAL_DIR,
                           dir);
    }
    return 0;
}

static int check_hook_access(const struct admin_file *file, const char *hook_user, struct err *err)
{
    const struct passwd *user = getpwnam(hook_user);
    struct stat status;

    if (!user || strcmp(file->user, "root") != 0 ||
        strcmp(file->group, ADMIN_REGISTRY_GROUP) == 0 || stat(file->path, &status) < 0 ||
        status.st_uid != user->pw_uid)
        return 0;
    const mode_t needed_access = status.st_mode >> 6 & (S_IROTH | S_IXOTH);
    if ((needed_access & ~get_non_owner_access(&status, user)) == 0)
        return 0;
    return err_set(err, EPERM,
                   "root will own %s, so hooks that run as %s would lose access; grant "
                   "access to that user's group, or move the file to " ADMIN_LOCAL_DIR,
                   file->path, hook_user);
}

int admin_permissions_check(const struct admin_snapshot *files, const struct admin_snapshot *base,
                            const struct settings *settings, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < files->count; i++) {
        const struct admin_file *file = &files->files[i];

        if (!admin_disk_is_writable_path(settings, file->path) ||
            admin_snapshot_has_file(base, file))
            continue;
        r = check_directories(file->path, err);
        if (r == 0)
            r = check_hook_access(file, settings->hooks.user, err);
    }
    for (size_t i = 0; r == 0 && i < base->count; i++)
        if (base->files[i].path[0] == '/' && !admin_snapshot_find(files, base->files[i].path))
            r = check_directories(base->files[i].path, err);
    return r;
}
