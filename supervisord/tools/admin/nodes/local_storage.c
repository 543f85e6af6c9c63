/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/local_storage.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/os/mount.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"

bool admin_local_storage_is_on_own_disk(const char *directory)
{
    static const char *const disk_types[] = {"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"};
    struct mount mount;

    if (directory[0] != '/' || mount_find_by_path(directory, &mount) < 0)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(disk_types); i++)
        if (strcmp(mount.entry.type, disk_types[i]) == 0)
            return true;
    return strcmp(mount.entry.mount_point, "/") == 0;
}

int admin_local_storage_check_growth(const struct settings *settings, struct err *err)
{
    const struct admin_snapshot no_files = {.count = 0};
    struct registry_config_info info;
    struct err ignored_err;

    /* Only a node that shares the load must have the images in order to join. */
    if (settings->node_count > 1 || settings->registry_count == 0 ||
        !settings->registries[0].is_load_balanced)
        return 0;
    /* A move is prepared, for which the new node waits. */
    if (admin_garage_files_get_directory(settings))
        return 0;
    if (admin_stage_parse_registry(&no_files, &settings->registries[0].params, &info,
                                   &ignored_err) < 0 ||
        strcmp(info.storage_driver, "filesystem") != 0 ||
        !admin_local_storage_is_on_own_disk(info.root_directory))
        return 0;
    return err_set(
        err, EPERM,
        "the images are on this node's own disk, so the new node can join only if it mounts %s too; "
        "otherwise remove that node, and first run `reghactl store move`",
        info.root_directory);
}
