/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/aside.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/process.h"
#include "base/strbuf.h"

int setup_aside_join_path(char path[PATH_MAX], const char *directory, const char *name,
                          struct err *err)
{
    if (strbuf_format_exact(path, PATH_MAX, "%s/%s", directory, name) < 0)
        return err_set(err, ENAMETOOLONG, "a path in %s is too long", directory);
    return 0;
}

static int make_private_directory(const char *path, struct err *err)
{
    int r = file_make_parent_dirs(path);

    if (r == 0 && mkdir(path, 0700) < 0 && errno != EEXIST)
        r = -errno;
    return r < 0 ? err_set(err, -r, "cannot create %s: %s", path, strerror(-r)) : 0;
}

int setup_aside_move(const char *target_directory, const char *path, struct err *err)
{
    char target[PATH_MAX];
    const char *const command[] = {"mv", "-T", path, target, NULL};
    struct stat status;

    if (lstat(path, &status) < 0 && errno == ENOENT)
        return 0;
    int r = setup_aside_join_path(target, target_directory, path + 1, err);
    if (r == 0)
        r = make_private_directory(target_directory, err);
    if (r < 0)
        return r;
    if (file_make_parent_dirs(target) < 0 ||
        process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot move %s to %s", path, target);
    return 0;
}

int setup_aside_rename(const char *directory, const char *name, const char *target_directory,
                       struct err *err)
{
    char source[PATH_MAX], target[PATH_MAX];
    int r = setup_aside_join_path(source, directory, name, err);

    if (r < 0)
        return r;
    r = setup_aside_join_path(target, target_directory, name, err);
    if (r == 0)
        r = make_private_directory(target_directory, err);
    if (r < 0 || rename(source, target) == 0 || errno == ENOENT)
        return r;
    if (errno == EBUSY)
        return err_set(err, EBUSY, "%s is a mount point; unmount it, and repeat this command",
                       source);
    return err_set_from_errno(err, "cannot move %s", source);
}
