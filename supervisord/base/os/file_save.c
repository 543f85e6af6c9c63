/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/file_save.h"

#include <fcntl.h>
#include <string.h>

int file_save_bytes(const struct file_replace_params *params, const void *bytes, size_t length,
                    struct err *err)
{
    int r = params->flags & FILE_SAVE_MAKE_PARENTS ? file_make_parent_dirs(params->path) : 0;

    if (r == 0)
        r = file_replace(AT_FDCWD, params, bytes, length);
    return r < 0 ? err_set(err, -r, "cannot write %s: %s", params->path, strerror(-r)) : 0;
}

int file_save_text(const char *path, const char *text, mode_t mode, unsigned flags, struct err *err)
{
    const struct file_replace_params params = {.path = path, .mode = mode, .flags = flags};

    return file_save_bytes(&params, text, strlen(text), err);
}
