/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/applied.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/file.h"
#include "supervisord/settings/syntax/text.h"

#define SHARED_REGHA_CONF "/etc/regha/regha.conf"

static bool has_changed(const char *path, const char *applied_digest)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char digest[DIGEST_TEXT_BYTES];
    struct err ignored_err;
    const int r = file_read(path, SETTINGS_TEXT_BYTES_MAX, &file, &ignored_err);

    if (r < 0)
        return r != -EACCES || strcmp(path, SHARED_REGHA_CONF) == 0;
    digest_compute(file.bytes, file.length_bytes, digest);
    return strcmp(digest, applied_digest) != 0;
}

bool settings_applied_has_edits(void)
{
    CLEANUP(cleanup_fclose) FILE *copy = fopen(SETTINGS_APPLIED_PATH, "re");
    char digest[DIGEST_TEXT_BYTES], path[1025];

    while (copy && fscanf(copy, "# %64s %1024[^\n] ", digest, path) == 2)
        if (has_changed(path, digest))
            return access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0;
    return false;
}

const char *settings_applied_select(const char *path)
{
    return strcmp(path, SHARED_REGHA_CONF) == 0 && settings_applied_has_edits()
               ? SETTINGS_APPLIED_PATH
               : path;
}
