/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

#define BACKUPS_MAX 1000

/* Makes the backup as a hard link next to the file, so that the file itself is never missing. */
static int make_backup(const char *path, char ret_backup_path[PATH_MAX], struct err *err)
{
    ret_backup_path[0] = '\0';
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return 0;
    for (int number = 1; number < BACKUPS_MAX; number++) {
        snprintf(ret_backup_path, PATH_MAX, "%s.before-setup%.0d", path, number > 1 ? number : 0);
        if (link(path, ret_backup_path) == 0)
            return 0;
        if (errno != EEXIST)
            break;
    }
    return err_set_from_errno(err, "cannot keep a copy of %s", path);
}

static int make_parent_dirs(const char *path, struct err *err)
{
    char dir[PATH_MAX];

    snprintf(dir, sizeof(dir), "%s", path);
    for (char *slash = strchr(dir + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(dir, 0755) < 0 && errno != EEXIST)
            return err_set_from_errno(err, "cannot make the folder %s", dir);
        *slash = '/';
    }
    return 0;
}

int setup_file_write(const struct setup_file *file, char ret_backup_path[PATH_MAX], struct err *err)
{
    const struct file_replace_params replace_params = {
        .path = file->path,
        .mode = file->mode,
        .flags = FILE_REPLACE_FSYNC_FILE | FILE_REPLACE_SET_OWNER | FILE_REPLACE_IGNORE_UMASK,
        .owner = file->owner,
        .group = file->group};
    int r = make_parent_dirs(file->path, err);

    if (r == 0)
        r = make_backup(file->path, ret_backup_path, err);
    if (r < 0)
        return r;
    r = file_replace(AT_FDCWD, &replace_params, file->text, strlen(file->text));
    if (r == 0)
        return 0;
    if (ret_backup_path[0])
        (void)unlink(
            ret_backup_path); /* Remove the backup, because the old file is still in place. */
    ret_backup_path[0] = '\0';
    return err_set(err, -r, "cannot write %s: %s", file->path, strerror(-r));
}
