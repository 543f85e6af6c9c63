/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_look - a file as another user finds it.
 *
 * Root alone can look so: a child becomes that user and reads. It waits for that child, which the
 * daemon must not do, and never needs to.
 */
#ifndef SUPERVISORD_SETTINGS_HOST_FILE_H
#define SUPERVISORD_SETTINGS_HOST_FILE_H

#include <stdint.h>

/*
 * 0, or why the user cannot read the file: -ENOENT, -EACCES, -EISDIR; -ENOSYS: nobody can tell
 * here. `ret_left_s` is how long a certificate is still valid, below 0 if it is not; for others it
 * is INT64_MAX.
 */
int host_file_check_as_user(const char *user, const char *path, int64_t *ret_remaining_s);

#endif
