/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bad_sectors - LD_PRELOAD library that fails each read of a file with the sticky bit, with EIO.
 *
 * While the file /run/mount-is-down exists, statvfs() fails too, as on a soft mount without its server.
 */
#include <dlfcn.h>
#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>

/* <unistd.h> is not included, because it may define these two as inline functions. */
ssize_t read(int fd, void *bytes, size_t length);
ssize_t pread(int fd, void *bytes, size_t length, off_t offset);

static bool should_fail(int fd)
{
    struct stat file_stat;

    if (fstat(fd, &file_stat) < 0 || !S_ISREG(file_stat.st_mode) || !(file_stat.st_mode & S_ISVTX))
        return false;
    errno = EIO;
    return true;
}

int statvfs(const char *path, struct statvfs *status)
{
    int (*next)(const char *, struct statvfs *);
    struct stat file_stat;

    if (stat("/run/mount-is-down", &file_stat) == 0) {
        errno = EIO;
        return -1;
    }
    *(void **)&next = dlsym(RTLD_NEXT, "statvfs");
    return next(path, status);
}

ssize_t read(int fd, void *bytes, size_t length)
{
    return should_fail(fd) ? -1 : readv(fd, &(struct iovec){bytes, length}, 1);
}

ssize_t pread(int fd, void *bytes, size_t length, off_t offset)
{
    return should_fail(fd) ? -1 : preadv(fd, &(struct iovec){bytes, length}, 1, offset);
}
