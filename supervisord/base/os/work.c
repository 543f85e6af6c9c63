/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/work.h"

#include <assert.h>
#include <signal.h>
#include <unistd.h>

#include "base/os/process.h"
#include "base/os/system.h"

static int reap_child(struct work *work)
{
    const int fd = work->child.fd;

    loop_io_stop(work->loop, &work->child);
    loop_timer_cancel(work->loop, &work->limit_timer);
    work->child.fd = -1;
    return process_child_reap(fd);
}

static void handle_child_exit(struct loop_io *io, unsigned events, struct monotime now)
{
    struct work *work = io->owner;
    const int status = reap_child(work);

    (void)events;
    work->done(work->argument, status, now);
}

static void handle_time_limit(struct loop_timer *timer, struct monotime now)
{
    const struct work *work = timer->owner;

    (void)now;
    /* Kill the child; handle_child_exit() reaps it and reports the result. */
    (void)pidfd_send_signal(work->child.fd, SIGKILL, NULL, 0);
}

void work_init(struct work *work, struct loop *loop, const char *name)
{
    *work = (struct work){.loop = loop};
    work->child =
        (struct loop_io){.name = name, .fd = -1, .handle = handle_child_exit, .owner = work};
    loop_timer_init(&work->limit_timer, name, handle_time_limit, work);
}

void work_fini(struct work *work)
{
    if (!work->loop || !work_is_busy(work))
        return;
    if (work->limit_ns == WORK_NO_LIMIT) {
        (void)reap_child(work);
        return;
    }
    (void)pidfd_send_signal(work->child.fd, SIGKILL, NULL, 0);
    loop_io_stop(work->loop, &work->child);
    loop_timer_cancel(work->loop, &work->limit_timer);
    close(work->child.fd); /* Do not wait for the killed child; init reaps it. */
    work->child.fd = -1;
}

bool work_is_busy(const struct work *work)
{
    return work->child.fd >= 0;
}

int work_begin(struct work *work, struct monotime now)
{
    assert(!work_is_busy(work));
    const int fd = process_child_start(work->run, work->argument);

    if (fd < 0)
        return fd;
    work->child.fd = fd;
    int r = loop_io_start(work->loop, &work->child, LOOP_READ);
    if (r == 0 && work->limit_ns != WORK_NO_LIMIT)
        r = loop_timer_set(work->loop, &work->limit_timer, monotime_add(now, work->limit_ns));
    if (r < 0) {
        if (work->limit_ns != WORK_NO_LIMIT)
            (void)pidfd_send_signal(fd, SIGKILL, NULL, 0);
        /* Block until the child exits, because the event loop is not watching it. */
        (void)reap_child(work);
    }
    return r;
}
