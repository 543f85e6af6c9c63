/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_file - checks whether another user can read a file.
 *
 * Only root can do this: a child process switches to that user and reads the file. The call blocks
 * until the child exits, so the daemon must not use it, and never needs to.
 */
#ifndef SUPERVISORD_SETTINGS_HOST_FILE_H
#define SUPERVISORD_SETTINGS_HOST_FILE_H

#include <stdint.h>

/*
 * Returns 0 if `user` can read the file, a negative errno such as -ENOENT, -EACCES or -EISDIR if
 * not, or -ENOSYS if the check is not possible. For a certificate that expires soon,
 * `ret_cert_validity_s` is its remaining validity, negative if it has expired; otherwise INT64_MAX.
 */
int host_file_check_as_user(const char *user, const char *path, int64_t *ret_cert_validity_s);

#endif
