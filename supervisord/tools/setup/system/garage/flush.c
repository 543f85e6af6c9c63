/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/garage/flush.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "base/strbuf.h"

#define SAMPLES_MAX   21
#define TIME_LIMIT_NS NS_PER_S
#define PAGE_BYTES    4096
/* With this, the flushes of a small push add up to more than two seconds. */
#define SLOW_FLUSH_NS (4 * NS_PER_MS)

/* Opens a file without a name, in the nearest directory that exists. */
static int open_test_file(const char *directory)
{
    char buffer[PATH_MAX];
    char *path = buffer;

    if (strbuf_format_exact(buffer, sizeof(buffer), "%s", directory) < 0)
        return -ENAMETOOLONG;
    while (path[0] == '/' && path[1] != '\0' && access(path, F_OK) < 0)
        path = dirname(path);
    const int fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    return fd < 0 ? -errno : fd;
}

/* Overwrites a page, as LMDB does. A file that grows would also flush the file system's journal. */
static int time_flush(int fd, char content, int64_t *ret_duration_ns)
{
    const char page[PAGE_BYTES] = {content};
    const struct monotime started_at = monotime_now();

    if (pwrite(fd, page, sizeof(page), 0) < 0 || fdatasync(fd) < 0)
        return -errno;
    *ret_duration_ns = monotime_since(started_at, monotime_now());
    return 0;
}

static int compare_durations(const void *a, const void *b)
{
    const int64_t first = *(const int64_t *)a, second = *(const int64_t *)b;

    return (first > second) - (first < second);
}

int setup_garage_flush_measure(const char *directory, int64_t *ret_median_ns)
{
    CLEANUP(cleanup_close) const int fd = open_test_file(directory);
    int64_t durations_ns[SAMPLES_MAX], total_ns = 0;
    size_t count = 0;
    /* The first write allocates the page, so the next one replaces its sample. */
    int r = fd < 0 ? fd : time_flush(fd, 'x', &durations_ns[0]);

    for (; r == 0 && count < SAMPLES_MAX && total_ns < TIME_LIMIT_NS; count++) {
        r = time_flush(fd, (char)(count + 1), &durations_ns[count]);
        total_ns += r == 0 ? durations_ns[count] : 0;
    }
    if (r < 0)
        return r;
    qsort(durations_ns, count, sizeof(durations_ns[0]), compare_durations);
    *ret_median_ns = durations_ns[count / 2];
    return 0;
}

void setup_garage_flush_warn_if_slow(const char *directory, FILE *out)
{
    int64_t median_ns;

    if (setup_garage_flush_measure(directory, &median_ns) < 0 || median_ns < SLOW_FLUSH_NS)
        return;
    fprintf(out,
            "Warning: a flush to the disk of %s takes %.1f ms, and Garage needs hundreds for each "
            "push.\nPushes will be slow, and probes can time out. Put the metadata on an SSD with "
            "--metadata-directory.\n",
            directory, (double)median_ns / NS_PER_MS);
}
