/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The libev watcher of one descriptor.
 *
 * regha uses libev only for descriptors. libev's timers are not used, because they would run before
 * pending input is read and use their own clock readings. Signals use signalfd(2), which needs no
 * extra pipe.
 */
#include "base/loop.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <ev.h>

#include "base/cleanup.h"
#include "base/heap.h"

struct loop_io_watcher {
    ev_io watcher; /* Must be first, because libev's pointer is cast back to this struct. */
    struct loop *loop;
    struct loop_io *io;
};

/* A time earlier than every deadline, so that no timer counts as expired. */
#define EARLIEST_POSSIBLE_TIME ((struct monotime){INT64_MIN})

struct loop {
    struct ev_loop *libev_loop;
    ev_prepare prepare_watcher;
    struct heap timer_heap;
    int timer_fd;
    struct loop_io timer_io;
    struct monotime armed_deadline;
    /* Timers with a deadline up to this time had expired when the descriptors were last polled. */
    struct monotime timers_expired_up_to;
    /*
     * Set while timer handlers are running: only timers with a deadline up to this time run in this
     * iteration.
     */
    struct monotime timer_run_cutoff;
    int exit_status;
    struct histogram timer_lateness;
    struct loop_stalls stalls;
    int64_t stall_threshold_ns;
    void (*on_iteration_end)(void *owner, struct monotime now);
    void *iteration_end_owner;
    struct loop_io signal_io;
    loop_signal_handler *handle_signal;
    void *signal_owner;
};

static void count_stall_by_name(struct loop_stalls *stalls, const char *name)
{
    uint8_t i = 0;

    while (i < stalls->handler_count && strcmp(stalls->per_handler_counts[i].name, name) != 0)
        i++;
    if (i == LOOP_STALLED_HANDLERS_MAX)
        return;
    if (i == stalls->handler_count)
        stalls->per_handler_counts[stalls->handler_count++].name = name;
    stalls->per_handler_counts[i].count++;
}

static void count_stall_if_slow(struct loop *loop, const char *name, struct monotime started_at)
{
    const int64_t elapsed_ns = monotime_since(started_at, monotime_now());

    if (elapsed_ns <= loop->stall_threshold_ns)
        return;
    loop->stalls.count++;
    count_stall_by_name(&loop->stalls, name);
    if (elapsed_ns > loop->stalls.longest_stall_ns) {
        loop->stalls.longest_stall_ns = elapsed_ns;
        loop->stalls.slowest_handler_name = name;
    }
}

/*
 * Arms the timerfd for the earliest deadline. If that deadline has passed, the timerfd is armed for
 * the current time and fires at the next poll.
 */
static void arm_timerfd(struct loop *loop)
{
    const struct loop_timer *earliest_timer = heap_peek_earliest(&loop->timer_heap);
    struct monotime deadline = earliest_timer ? earliest_timer->deadline : MONOTIME_NEVER;
    const struct monotime now = monotime_now();
    struct itimerspec timer_spec = {0};

    if (monotime_is_deadline_reached(deadline, now))
        deadline = now;
    /*
     * Leave the timerfd alone if it already fires early enough. Deadlines are postponed far more
     * often than they expire, so one early wake-up is cheaper than rearming each time.
     */
    if (loop->armed_deadline.ns <= deadline.ns)
        return;
    if (earliest_timer) {
        /* Zero would disarm the timerfd. */
        const int64_t ns = deadline.ns > 0 ? deadline.ns : 1;
        timer_spec.it_value.tv_sec = ns / NS_PER_S;
        timer_spec.it_value.tv_nsec = ns % NS_PER_S;
    }
    const int r = timerfd_settime(loop->timer_fd, TFD_TIMER_ABSTIME, &timer_spec, NULL);
    assert(r == 0);
    (void)r;
    loop->armed_deadline = deadline;
}

/*
 * Runs the expired timers, but only after epoll has reported the timerfd. This guarantees that
 * input which arrived before a deadline is read before that timer fires.
 *
 * Comparing deadlines with the clock would not guarantee this: the process may have been stopped
 * since the last epoll call, with input waiting. A timer that a handler sets in the past runs in
 * the next iteration.
 */
static void run_expired_timers(struct loop *loop)
{
    struct loop_timer *timer;

    loop->timer_run_cutoff = loop->timers_expired_up_to;
    loop->timers_expired_up_to = EARLIEST_POSSIBLE_TIME;
    while ((timer = heap_peek_earliest(&loop->timer_heap)) &&
           monotime_is_deadline_reached(timer->deadline, loop->timer_run_cutoff)) {
        const struct monotime now = monotime_now();
        const char *name = timer->name;

        histogram_add(&loop->timer_lateness, monotime_since(timer->deadline, now));
        heap_remove(&loop->timer_heap, timer);
        timer->deadline = MONOTIME_NEVER;
        timer->handler(timer, now);
        count_stall_if_slow(loop, name, now);
    }
    loop->timer_run_cutoff = EARLIEST_POSSIBLE_TIME;
}

/*
 * libev calls this at the end of each iteration, after all ready descriptors were handled and
 * before it blocks again.
 */
static void handle_iteration_end(struct ev_loop *libev_loop, ev_prepare *prepare, int events)
{
    struct loop *loop = prepare->data;

    (void)events;
    run_expired_timers(loop);
    if (loop->on_iteration_end) {
        const struct monotime now = monotime_now();
        loop->on_iteration_end(loop->iteration_end_owner, now);
        count_stall_if_slow(loop, "pass end", now);
    }
    arm_timerfd(loop);
    if (loop->exit_status >= 0)
        ev_break(libev_loop, EVBREAK_ALL);
}

/*
 * Records that the timerfd has fired. The timers themselves run at the end of the loop iteration.
 */
static void handle_timer_fd(struct loop_io *io, unsigned events, struct monotime now)
{
    struct loop *loop = io->owner;
    uint64_t expirations;

    (void)events;
    (void)now;
    if (read(io->fd, &expirations, sizeof(expirations)) <= 0)
        return;
    loop->timers_expired_up_to = loop->armed_deadline;
    loop->armed_deadline = MONOTIME_NEVER;
}

static void handle_io_event(struct ev_loop *libev_loop, ev_io *watcher, int revents)
{
    struct loop_io_watcher *watch = (struct loop_io_watcher *)watcher;
    struct loop *loop = watch->loop;
    struct loop_io *io = watch->io;
    const char *name = io->name;
    const unsigned events = (revents & EV_READ ? (unsigned)LOOP_READ : 0) |
                            (revents & EV_WRITE ? (unsigned)LOOP_WRITE : 0);
    const struct monotime now = monotime_now();

    (void)libev_loop;
    io->handler(io, events, now);
    count_stall_if_slow(loop, name, now);
}

int loop_new(int64_t stall_threshold_ns, struct loop **ret_loop, struct err *err)
{
    struct loop *loop = calloc(1, sizeof(*loop));

    if (!loop)
        return err_set(err, ENOMEM, "cannot create the event loop: out of memory");
    *loop = (struct loop){
        .timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK),
        .armed_deadline = MONOTIME_NEVER,
        .timers_expired_up_to = EARLIEST_POSSIBLE_TIME,
        .timer_run_cutoff = EARLIEST_POSSIBLE_TIME,
        .exit_status = -1,
        .stall_threshold_ns = stall_threshold_ns,
        .signal_io.fd = -1,
    };
    if (loop->timer_fd < 0) {
        const int code = err_set_from_errno(err, "cannot create the event loop's timer");
        free(loop);
        return code;
    }
    loop->libev_loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
    if (!loop->libev_loop) {
        close(loop->timer_fd);
        free(loop);
        return err_set(err, EMFILE, "cannot create the event loop: epoll is not available");
    }
    ev_prepare_init(&loop->prepare_watcher, handle_iteration_end);
    loop->prepare_watcher.data = loop;
    ev_prepare_start(loop->libev_loop, &loop->prepare_watcher);
    loop->timer_io = (struct loop_io){
        .name = "deadlines", .fd = loop->timer_fd, .handler = handle_timer_fd, .owner = loop};
    const int r = loop_io_start(loop, &loop->timer_io, LOOP_READ);
    if (r < 0) {
        loop_free(loop);
        return err_set(err, -r, "cannot create the event loop: out of memory");
    }
    *ret_loop = loop;
    return 0;
}

void loop_free(struct loop *loop)
{
    if (!loop)
        return;
    loop_io_stop(loop, &loop->timer_io);
    loop_io_close(loop, &loop->signal_io);
    ev_prepare_stop(loop->libev_loop, &loop->prepare_watcher);
    ev_loop_destroy(loop->libev_loop);
    close(loop->timer_fd);
    free(loop->timer_heap.entries);
    free(loop);
}

int loop_run(struct loop *loop)
{
    ev_run(loop->libev_loop, 0);

    const int status = loop->exit_status;
    loop->exit_status = -1; /* Reset the status so that loop_run() can be called again. */
    return status;
}

void loop_stop(struct loop *loop, int status)
{
    /* The loop notices the status and stops at the end of the current iteration. */
    loop->exit_status = status;
}

int loop_io_start(struct loop *loop, struct loop_io *io, unsigned events)
{
    const int libev_events =
        (events & LOOP_READ ? EV_READ : 0) | (events & LOOP_WRITE ? EV_WRITE : 0);

    if (!io->watch) {
        io->watch = calloc(1, sizeof(*io->watch));
        if (!io->watch)
            return -ENOMEM;
        io->watch->loop = loop;
        io->watch->io = io;
        ev_init(&io->watch->watcher, handle_io_event);
    } else {
        ev_io_stop(loop->libev_loop, &io->watch->watcher);
    }
    ev_io_set(&io->watch->watcher, io->fd, libev_events);
    if (libev_events != 0)
        ev_io_start(loop->libev_loop, &io->watch->watcher);
    return 0;
}

void loop_io_stop(struct loop *loop, struct loop_io *io)
{
    if (!io->watch)
        return;
    ev_io_stop(loop->libev_loop, &io->watch->watcher);
    free(io->watch);
    io->watch = NULL;
}

void loop_io_close(struct loop *loop, struct loop_io *io)
{
    loop_io_stop(loop, io);
    cleanup_close_and_reset(&io->fd);
}

void loop_timer_init(struct loop_timer *timer, const char *name,
                     void (*handler)(struct loop_timer *timer, struct monotime now), void *owner)
{
    *timer = (struct loop_timer){
        .name = name,
        .handler = handler,
        .owner = owner,
        .deadline = MONOTIME_NEVER,
        .heap_index = HEAP_INDEX_NONE,
    };
}

static int grow_heap(struct heap *heap)
{
    if (heap->count < heap->capacity)
        return 0;
    const size_t capacity = heap->capacity > 0 ? 2 * heap->capacity : 16;
    struct heap_entry *entries = reallocarray(heap->entries, capacity, sizeof(*entries));
    if (!entries)
        return -ENOMEM;
    heap->entries = entries;
    heap->capacity = capacity;
    return 0;
}

int loop_timer_set(struct loop *loop, struct loop_timer *timer, struct monotime deadline)
{
    if (deadline.ns == MONOTIME_NEVER.ns) {
        loop_timer_cancel(loop, timer);
        return 0;
    }
    if (timer->heap_index == HEAP_INDEX_NONE && grow_heap(&loop->timer_heap) < 0)
        return -ENOMEM;
    timer->deadline = deadline.ns > loop->timer_run_cutoff.ns
                          ? deadline
                          : monotime_add(loop->timer_run_cutoff, 1);
    heap_insert_or_update(&loop->timer_heap, timer);
    return 0;
}

void loop_timer_cancel(struct loop *loop, struct loop_timer *timer)
{
    if (timer->heap_index != HEAP_INDEX_NONE)
        heap_remove(&loop->timer_heap, timer);
    timer->deadline = MONOTIME_NEVER;
}

void loop_set_iteration_end_callback(struct loop *loop,
                                     void (*handler)(void *owner, struct monotime now), void *owner)
{
    loop->on_iteration_end = handler;
    loop->iteration_end_owner = owner;
}

static void handle_signal_fd(struct loop_io *io, unsigned events, struct monotime now)
{
    struct loop *loop = io->owner;
    struct signalfd_siginfo info;

    (void)events;
    while (read(io->fd, &info, sizeof(info)) == (ssize_t)sizeof(info))
        loop->handle_signal(loop->signal_owner, (int)info.ssi_signo, now);
}

int loop_watch_signals(struct loop *loop, const int *signals, loop_signal_handler *handler,
                       void *owner)
{
    sigset_t signal_set;

    assert(loop->signal_io.fd < 0);
    sigemptyset(&signal_set);
    for (; *signals != 0; signals++)
        sigaddset(&signal_set, *signals);
    if (sigprocmask(SIG_BLOCK, &signal_set, NULL) < 0)
        return -errno;

    const int fd = signalfd(-1, &signal_set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (fd < 0)
        return -errno;
    loop->signal_io =
        (struct loop_io){.name = "signals", .fd = fd, .handler = handle_signal_fd, .owner = loop};
    loop->handle_signal = handler;
    loop->signal_owner = owner;
    return loop_io_start(loop, &loop->signal_io, LOOP_READ);
}

void loop_reset_signals(void)
{
    const struct sigaction default_action = {.sa_handler = SIG_DFL};
    sigset_t empty_set;

    /* sigaction() fails for signals such as SIGKILL, which is harmless. */
    for (int signal_number = 1; signal_number < SIGRTMAX; signal_number++)
        (void)sigaction(signal_number, &default_action, NULL);
    sigemptyset(&empty_set);
    (void)sigprocmask(SIG_SETMASK, &empty_set, NULL);
}

const struct histogram *loop_get_timer_lateness(const struct loop *loop)
{
    return &loop->timer_lateness;
}

const struct loop_stalls *loop_stalls(const struct loop *loop)
{
    return &loop->stalls;
}
