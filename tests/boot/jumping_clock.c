/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jumping_clock - preloaded library that shifts the wall clock and file times; see jumping_clock.py. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define TABLE_BYTES 16384

struct jump {
    int64_t real_ns; /* 0 ends the table. */
    int64_t offset_s;
};

static const volatile struct jump *jumps;
static int (*real_clock_gettime)(clockid_t, struct timespec *);

/* systemd's timers and regha-vrrp's packet timestamps come from the kernel, which has the real time. */
__attribute__((constructor)) static void map_table(void)
{
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    if (getpid() == 1 || strstr(program_invocation_short_name, "systemd") ||
        strcmp(program_invocation_short_name, "regha-vrrp") == 0)
        return;
    const int fd = open("/clock-jumps", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    const void *table = mmap(NULL, TABLE_BYTES, PROT_READ, MAP_SHARED, fd, 0);
    jumps = table == MAP_FAILED ? NULL : table;
    close(fd);
}

static void shift(struct timespec *real)
{
    const int64_t real_ns = real->tv_sec * 1000000000 + real->tv_nsec;
    int64_t offset_s = 0;

    for (size_t i = 0; jumps && jumps[i].real_ns != 0 && jumps[i].real_ns <= real_ns; i++)
        offset_s = jumps[i].offset_s;
    real->tv_sec += offset_s;
}

int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    const int r = real_clock_gettime ? real_clock_gettime(clock, ret_time)
                                     : (int)syscall(SYS_clock_gettime, clock, ret_time);

    if (r == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        shift(ret_time);
    return r;
}

int gettimeofday(struct timeval *ret_time, void *zone)
{
    struct timespec now;
    const int r = clock_gettime(CLOCK_REALTIME, &now);

    (void)zone;
    TIMESPEC_TO_TIMEVAL(ret_time, &now);
    return r;
}

time_t time(time_t *ret_time)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (ret_time)
        *ret_time = now.tv_sec;
    return now.tv_sec;
}

int fstatat(int fd, const char *path, struct stat *ret_status, int flags)
{
    if (syscall(SYS_newfstatat, fd, path, ret_status, flags) < 0)
        return -1;
    /* A later time was set by a program, from the shifted clock. */
    if (ret_status->st_mtime <= ret_status->st_ctime)
        shift(&ret_status->st_mtim);
    shift(&ret_status->st_ctim);
    return 0;
}

int stat(const char *path, struct stat *ret_status)
{
    return fstatat(AT_FDCWD, path, ret_status, 0);
}

int lstat(const char *path, struct stat *ret_status)
{
    return fstatat(AT_FDCWD, path, ret_status, AT_SYMLINK_NOFOLLOW);
}

int fstat(int fd, struct stat *ret_status)
{
    return fstatat(fd, "", ret_status, AT_EMPTY_PATH);
}
