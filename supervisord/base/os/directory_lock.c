/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/directory_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "base/cleanup.h"

static int open_and_lock(const char *path, int operation)
{
    CLEANUP(cleanup_close) int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0 || flock(fd, operation) < 0)
        return errno == EWOULDBLOCK ? -EBUSY : -errno;
    return cleanup_take_fd(&fd);
}

int directory_lock_wait(const char *path)
{
    return open_and_lock(path, LOCK_EX);
}

int directory_lock_try(const char *path)
{
    return open_and_lock(path, LOCK_EX | LOCK_NB);
}

bool directory_lock_is_held(const char *path)
{
    CLEANUP(cleanup_close) const int fd = directory_lock_try(path);

    return fd == -EBUSY;
}
