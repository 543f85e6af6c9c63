/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/host_file.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/certificate.h"
#include "base/os/process.h"

#define FILE_BYTES_MAX ((size_t)1024 * 1024)

struct file_check_reply {
    int result;
    int64_t cert_validity_s;
};

struct file_read_check {
    const struct passwd *user;
    const char *path;
    int reply_fd; /* Pipe to which the child writes its reply. */
};

static int file_read_check(void *argument)
{
    const struct file_read_check *request = argument;
    struct file_check_reply reply = {-ENOSYS, INT64_MAX};
    struct file file;
    struct err err;

    if (initgroups(request->user->pw_name, request->user->pw_gid) < 0 ||
        setgid(request->user->pw_gid) < 0 || setuid(request->user->pw_uid) < 0)
        return 1;
    reply.result = file_read(request->path, FILE_BYTES_MAX, &file, &err);
    const int64_t expiry_s =
        reply.result == 0 ? certificate_read_expiry(file.bytes, file.length_bytes) : 0;
    const int64_t remaining_s = expiry_s - (int64_t)time(NULL);
    if (expiry_s != 0 && remaining_s < certificate_get_warning_s(certificate_read_lifetime(
                                           file.bytes, file.length_bytes)))
        reply.cert_validity_s = remaining_s;
    /* The child exits now, which frees the file's buffer. */
    return write(request->reply_fd, &reply, sizeof(reply)) != sizeof(reply);
}

int host_file_check_as_user(const char *user, const char *path, int64_t *ret_cert_validity_s)
{
    struct file_check_reply reply = {-ENOSYS, INT64_MAX};
    int fds[2];

    *ret_cert_validity_s = INT64_MAX;
    struct file_read_check request = {geteuid() == 0 ? getpwnam(user) : NULL, path, -1};
    if (!request.user || pipe(fds) < 0)
        return -ENOSYS;
    CLEANUP(cleanup_close)
    int read_fd = fds[0];
    CLEANUP(cleanup_close)
    int reply_fd = fds[1];
    request.reply_fd = reply_fd;
    const int child = process_start_child(file_read_check, &request, KEPT_FDS(reply_fd), NULL);
    if (child < 0 || process_reap_child(child) != 0 ||
        read(read_fd, &reply, sizeof(reply)) != sizeof(reply))
        return -ENOSYS;
    *ret_cert_validity_s = reply.cert_validity_s;
    return reply.result;
}
