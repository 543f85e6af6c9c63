/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/rebuild_pin.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* The file contains the snapshot's name. */
#define PENDING_PATH  ADMIN_LOCAL_DIR "/rebuild-pending"
#define RESTORED_PATH ADMIN_LOCAL_DIR "/rebuild-restored"

static bool names_snapshot(const char *path, const char *snapshot)
{
    char name[64];

    return file_read_start(path, name, sizeof(name)) > 0 && strcmp(name, snapshot) == 0;
}

int admin_rebuild_pin_begin(const char *snapshot, bool is_explicit, struct err *err)
{
    const struct file_replace_params params = {.path = PENDING_PATH, .mode = 0600};

    unlink(PENDING_PATH);
    unlink(RESTORED_PATH);
    if (is_explicit)
        return 0;
    int r = file_make_parent_dirs(PENDING_PATH);
    if (r == 0)
        r = file_replace(AT_FDCWD, &params, snapshot, strlen(snapshot));
    return r < 0 ? err_set(err, -r, "cannot write " PENDING_PATH ": %s", strerror(-r)) : 0;
}

int admin_rebuild_pin_release(const char *snapshot, struct err *err)
{
    if (names_snapshot(PENDING_PATH, snapshot) && rename(PENDING_PATH, RESTORED_PATH) < 0)
        return err_set_from_errno(err, "cannot rename " PENDING_PATH);
    return 0;
}

bool admin_rebuild_pin_is_released(const char *snapshot)
{
    return names_snapshot(RESTORED_PATH, snapshot);
}
