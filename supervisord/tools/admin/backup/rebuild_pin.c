/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/rebuild_pin.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file_save.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* The file contains the snapshot's name. */
#define PENDING_PATH  ADMIN_LOCAL_DIR "/rebuild-pending"
#define RESTORED_PATH ADMIN_LOCAL_DIR "/rebuild-restored"

static bool names_snapshot(const char *path, const char *snapshot)
{
    char name[64];

    return file_read_start(path, name, sizeof(name)) > 0 && strcmp(name, snapshot) == 0;
}

struct admin_rebuild_pin admin_rebuild_pin_read(void)
{
    struct admin_rebuild_pin pin = {.snapshot = ""};

    if (file_read_start(PENDING_PATH, pin.snapshot, sizeof(pin.snapshot)) <= 0)
        pin.is_released = file_read_start(RESTORED_PATH, pin.snapshot, sizeof(pin.snapshot)) > 0;
    return pin;
}

int admin_rebuild_pin_write(const char *snapshot, bool is_released, struct err *err)
{
    unlink(PENDING_PATH);
    unlink(RESTORED_PATH);
    if (snapshot[0] == '\0')
        return 0;
    return file_save_text(is_released ? RESTORED_PATH : PENDING_PATH, snapshot, 0600,
                          FILE_SAVE_MAKE_PARENTS, err);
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
