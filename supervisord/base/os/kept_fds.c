/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/kept_fds.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/os/system.h"

static void close_listed_fds(int first, int last)
{
    DIR *const dir = opendir("/proc/self/fd");

    if (!dir)
        return;
    for (const struct dirent *entry; (entry = readdir(dir));) {
        const long fd = strtol(entry->d_name, NULL, 10);

        if (fd >= first && fd <= last && fd != dirfd(dir))
            (void)close((int)fd);
    }
    (void)closedir(dir);
}

static void close_fds(int first, int last)
{
    /* Linux before 5.9 lacks close_range(). */
    if (first <= last && close_range((unsigned)first, (unsigned)last, 0) < 0)
        close_listed_fds(first, last);
}

/* Returns INT_MAX if no kept descriptor is above `fd`. */
static int find_next_kept_fd(const struct kept_fds *kept, int fd)
{
    int next = INT_MAX;

    for (size_t i = 0; i < kept->count; i++)
        if (kept->fds[i] > fd && kept->fds[i] < next)
            next = kept->fds[i];
    return next;
}

void kept_fds_close_others(struct kept_fds kept)
{
    for (int fd = STDERR_FILENO; fd != INT_MAX;) {
        const int next = find_next_kept_fd(&kept, fd);

        close_fds(fd + 1, next - 1);
        fd = next;
    }
}
