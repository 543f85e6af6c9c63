/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/sealed_memfd.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"

/*
 * The seals that make a memfd immutable. The kernel may add F_SEAL_EXEC, depending on the sysctl
 * vm.memfd_noexec.
 */
#define IMMUTABLE_SEALS (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE)

int sealed_memfd_new(const void *bytes, size_t length_bytes)
{
    CLEANUP(cleanup_close)
    int fd = memfd_create("regha-sealed", MFD_CLOEXEC | MFD_ALLOW_SEALING);

    if (fd < 0)
        return -errno;
    const int r = file_write_all(fd, bytes, length_bytes);
    if (r < 0)
        return r;
    return fcntl(fd, F_ADD_SEALS, IMMUTABLE_SEALS) < 0 ? -errno : cleanup_take_fd(&fd);
}

bool sealed_memfd_is_valid(int fd, size_t length_bytes)
{
    const int seals = fcntl(fd, F_GET_SEALS);
    struct stat stat;

    return length_bytes > 0 && seals >= 0 && (seals & IMMUTABLE_SEALS) == IMMUTABLE_SEALS &&
           fstat(fd, &stat) == 0 && stat.st_size == (off_t)length_bytes;
}

void *sealed_memfd_map(int fd, size_t length_bytes)
{
    void *bytes = mmap(NULL, length_bytes, PROT_READ, MAP_PRIVATE, fd, 0);

    return bytes == MAP_FAILED ? NULL : bytes;
}
