/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/requirements/placement.h"

#include <dirent.h>
#include <errno.h>
#include <mntent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/mount.h"
#include "base/os/process.h"
#include "supervisord/tools/setup/system/directory.h"

#define TIMEOUT_MS 15000

static const char *resolve(const char *path, char buffer[PATH_MAX])
{
    return realpath(path, buffer) ? buffer : path;
}

static bool has_closer_fstab_entry(const char *path, const char *mount_point)
{
    FILE *table = setmntent("/etc/fstab", "re");
    char buffer[PATH_MAX];
    bool is_found = false;

    if (!table)
        return false;
    path = resolve(path, buffer);
    for (const struct mntent *entry; !is_found && (entry = getmntent(table));)
        is_found = strlen(entry->mnt_dir) > strlen(mount_point) &&
                   setup_directory_is_same_or_below(path, entry->mnt_dir);
    endmntent(table);
    return is_found;
}

static bool is_empty_directory(const char *path)
{
    DIR *directory = opendir(path);
    bool is_empty = true;

    if (!directory)
        return false;
    for (const struct dirent *entry; is_empty && (entry = readdir(directory));)
        is_empty = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;
    closedir(directory);
    return is_empty;
}

static int inspect(void *argument)
{
    const char *path = *(const char **)argument;
    const bool is_empty = is_empty_directory(path); /* Comes first, to trigger an automount. */
    struct mount mount;

    if (mount_find_by_path(path, &mount) < 0)
        return SETUP_PLACEMENT_UNKNOWN;
    if (has_closer_fstab_entry(path, mount.entry.mount_point))
        return SETUP_PLACEMENT_UNMOUNTED;
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return SETUP_PLACEMENT_MISSING;
    if (strcmp(mount.entry.mount_point, "/") != 0)
        return SETUP_PLACEMENT_SEPARATE;
    return is_empty ? SETUP_PLACEMENT_EMPTY : SETUP_PLACEMENT_ROOT;
}

enum setup_placement setup_placement_inspect(const char *path)
{
    pid_t pid;
    struct pollfd child = {.fd = process_start_child(inspect, &path, KEPT_FDS_NONE, &pid),
                           .events = POLLIN};

    if (child.fd < 0)
        return SETUP_PLACEMENT_UNKNOWN;
    if (poll(&child, 1, TIMEOUT_MS) <= 0) {
        (void)kill(pid, SIGKILL);
        close(child.fd);
        return SETUP_PLACEMENT_UNRESPONSIVE;
    }
    const int status = process_reap_child(child.fd);
    return status >= 0 && status < SETUP_PLACEMENT_COUNT ? (enum setup_placement)status
                                                         : SETUP_PLACEMENT_UNKNOWN;
}
