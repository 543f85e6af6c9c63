/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/epoch.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/integer.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "supervisord/bundle/epoch.h"
#include "supervisord/tools/admin/shared/descent.h"

#define EPOCH_PATH    PROCESS_STATE_DIR "/bundles" BUNDLE_EPOCH_SUFFIX
#define OBSOLETE_PATH PROCESS_STATE_DIR "/bundles" BUNDLE_EPOCH_OBSOLETE_SUFFIX

static int write_file(const char *path, const char *text, struct err *err)
{
    const int r =
        file_save_text(path, text, 0644, FILE_SAVE_DURABLE | FILE_REPLACE_IGNORE_UMASK, err);

    return r == -ENOENT ? 0 : r;
}

int admin_epoch_publish(const struct admin_snapshot *files, struct err *err)
{
    const struct admin_file *id = admin_snapshot_find(files, ADMIN_GENERATION_ID_ENTRY);
    CLEANUP(file_free) struct file on_disk = {.bytes = NULL};
    struct admin_history history;
    uint8_t source[DIGEST_TEXT_BYTES + sizeof(history.epoch)];
    char epoch[DIGEST_TEXT_BYTES];
    struct err ignored_err;

    admin_descent_get_history(files, &history);
    digest_compute(id ? id->data : "", id ? id->length : 0, (char *)source);
    integer_put_le(source + DIGEST_TEXT_BYTES, sizeof(history.epoch), history.epoch);
    digest_compute(source, sizeof(source), epoch);
    if (file_read(EPOCH_PATH, DIGEST_TEXT_BYTES, &on_disk, &ignored_err) == 0 &&
        strcmp(on_disk.bytes, epoch) == 0)
        return 0;
    return write_file(EPOCH_PATH, epoch, err);
}

int admin_epoch_mark_votes_obsolete(struct err *err)
{
    return write_file(OBSOLETE_PATH, "", err);
}
