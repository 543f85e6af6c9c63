/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/space.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/settings/managed_store.h"

#define MIB             (UINT64_C(1) << 20)
#define FREE_BYTES_MIN  (8 * MIB)
#define FREE_INODES_MIN 16U
#define ALLOCATED_BYTES MIB
/* Between these limits, the ballast takes 1 % of the disk. */
#define BALLAST_BYTES_MIN  (2 * FREE_BYTES_MIN)
#define BALLAST_BYTES_MAX  (256 * MIB)
#define BALLAST_FILE_COUNT 128U /* For a disk that runs out of inodes. */
/* The ballast must not take back what its deletion has freed, nor use the reserve for pushes. */
#define FREE_BALLASTS_MIN 32U

/* Allocates a file that vanishes again. */
static int try_allocation(int directory_fd, uint64_t bytes)
{
    CLEANUP(cleanup_close)
    const int fd = openat(directory_fd, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

    return fd < 0 || fallocate(fd, 0, 0, (off_t)bytes) < 0 ? -errno : 0;
}

/* A file system reports a total of 0 for what it does not count. */
static bool has_room(const struct statvfs *usage, uint64_t bytes, unsigned inode_count)
{
    return (usage->f_blocks == 0 || (uint64_t)usage->f_bavail * usage->f_frsize >= bytes) &&
           (usage->f_files == 0 || usage->f_favail >= inode_count);
}

int admin_space_check(int directory_fd, bool allocates)
{
    struct statvfs usage;

    if (fstatvfs(directory_fd, &usage) == 0 && !has_room(&usage, FREE_BYTES_MIN, FREE_INODES_MIN))
        return -ENOSPC;
    const int r = allocates ? try_allocation(directory_fd, ALLOCATED_BYTES) : 0;
    /* Some file systems support no such allocation, and the flushed write finds other faults. */
    return r == -ENOSPC || r == -EDQUOT ? r : 0;
}

static int allocate_ballast_file(int directory_fd, unsigned number, uint64_t bytes)
{
    char path[sizeof(MANAGED_STORE_BALLAST) + 16];

    snprintf(path, sizeof(path), MANAGED_STORE_BALLAST "/%u", number);
    CLEANUP(cleanup_close)
    const int fd = openat(directory_fd, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return fd < 0 || fallocate(fd, 0, 0, (off_t)bytes) < 0 ? -errno : 0;
}

void admin_space_keep_ballast(int directory_fd)
{
    struct statvfs usage;

    if (faccessat(directory_fd, MANAGED_STORE_BALLAST, F_OK, 0) == 0 ||
        fstatvfs(directory_fd, &usage) < 0)
        return;
    const uint64_t share_bytes = (uint64_t)usage.f_blocks * usage.f_frsize / 100;
    const uint64_t bytes = MIN(MAX(share_bytes, BALLAST_BYTES_MIN), BALLAST_BYTES_MAX);
    if (!has_room(&usage, FREE_BALLASTS_MIN * bytes, FREE_BALLASTS_MIN * BALLAST_FILE_COUNT))
        return;
    /* A quota must leave room too. */
    if (try_allocation(directory_fd, 2 * bytes) < 0 ||
        mkdirat(directory_fd, MANAGED_STORE_BALLAST, 0700) < 0)
        return;
    for (unsigned i = 0; i < BALLAST_FILE_COUNT; i++)
        if (allocate_ballast_file(directory_fd, i, bytes / BALLAST_FILE_COUNT) < 0)
            return;
}
