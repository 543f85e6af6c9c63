/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/host_look.h"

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

struct answer {
    int result;
    int64_t left_s;
};

struct look {
    const struct passwd *user;
    const char *path;
    int to; /* where the answer goes */
};

static int look(void *argument)
{
    const struct look *look = argument;
    struct answer answer = {-ENOSYS, INT64_MAX};
    struct file file;
    struct err err;

    if (initgroups(look->user->pw_name, look->user->pw_gid) < 0 || setgid(look->user->pw_gid) < 0 ||
        setuid(look->user->pw_uid) < 0)
        return 1;
    answer.result = file_read(look->path, FILE_BYTES_MAX, &file, &err);
    const int64_t end_s =
        answer.result == 0 ? certificate_expiry(file.bytes, file.length_bytes) : 0;
    if (end_s != 0)
        answer.left_s = end_s - (int64_t)time(NULL);
    return write(look->to, &answer, sizeof(answer)) !=
           sizeof(answer); /* the child ends, and frees */
}

int host_look_at(const char *user, const char *path, int64_t *ret_left_s)
{
    struct answer answer = {-ENOSYS, INT64_MAX};
    int ends[2];

    *ret_left_s = INT64_MAX;
    struct look asked = {geteuid() == 0 ? getpwnam(user) : NULL, path, -1};
    if (!asked.user || pipe(ends) < 0)
        return -ENOSYS;
    CLEANUP(cleanup_close)
    int from = ends[0];
    CLEANUP(cleanup_close)
    int to = ends[1];
    asked.to = to;
    const int child = process_child_start(look, &asked);
    if (child < 0 || process_child_reap(child) != 0 ||
        read(from, &answer, sizeof(answer)) != sizeof(answer))
        return -ENOSYS;
    *ret_left_s = answer.left_s;
    return answer.result;
}
