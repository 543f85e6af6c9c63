/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * random_delays - LD_PRELOAD library that pauses a program at random, as a busy machine would.
 *
 * It exposes tests that depend on the machine's speed; see tests/README.md. Before and after each
 * intercepted call, the program pauses with a chance of DELAY_PERCENT for up to DELAY_MAX_MS.
 */
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#define DEFAULT_PERCENT 10
#define DEFAULT_MAX_MS  30

static unsigned get_setting(const char *name, unsigned default_value)
{
    const char *text = getenv(name);

    return text ? (unsigned)strtoul(text, NULL, 10) : default_value;
}

/* Unlike rand(), this gives a forked process other numbers than its parent. */
static unsigned get_random_below(unsigned limit)
{
    unsigned number;

    if (limit == 0 || getrandom(&number, sizeof(number), 0) != (ssize_t)sizeof(number))
        return 0;
    return number % limit;
}

static void pause_at_random(void)
{
    const int saved_errno = errno;

    if (get_random_below(100) < get_setting("DELAY_PERCENT", DEFAULT_PERCENT))
        (void)poll(NULL, 0, (int)get_random_below(get_setting("DELAY_MAX_MS", DEFAULT_MAX_MS) + 1));
    errno = saved_errno;
}

static int pause_after(int result)
{
    pause_at_random();
    return result;
}

int epoll_wait(int fd, struct epoll_event *events, int event_count, int timeout_ms)
{
    int (*const next)(int, struct epoll_event *, int, int) = dlsym(RTLD_NEXT, __func__);

    pause_at_random();
    return pause_after(next(fd, events, event_count, timeout_ms));
}

pid_t fork(void)
{
    pid_t (*const next)(void) = dlsym(RTLD_NEXT, __func__);

    pause_at_random();
    return pause_after(next());
}

int fsync(int fd)
{
    int (*const next)(int) = dlsym(RTLD_NEXT, __func__);

    pause_at_random();
    return pause_after(next(fd));
}

int shutdown(int fd, int how)
{
    int (*const next)(int, int) = dlsym(RTLD_NEXT, __func__);

    pause_at_random();
    return pause_after(next(fd, how));
}
