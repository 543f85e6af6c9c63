/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shifted_clock - LD_PRELOAD library that adds $SHIFTED_CLOCK_DAYS to the wall clock. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    const char *days = getenv("SHIFTED_CLOCK_DAYS");
    const int r = (int)syscall(SYS_clock_gettime, clock, ret_time);

    if (r == 0 && clock == CLOCK_REALTIME && days)
        ret_time->tv_sec += strtol(days, NULL, 10) * 24 * 3600;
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
