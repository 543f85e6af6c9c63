/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loop - the event loop of every regha process: descriptors, timers and signals.
 *
 * Each process has one struct loop, created by main(). Modules embed their loop_io and loop_timer
 * objects in their own structs and start and stop them here; the loop only links them.
 *
 * One iteration waits for descriptors and calls the handlers of all that are ready. It then runs
 * the timers that had expired when the wait ended, and finally the end-of-iteration callback, which
 * sends queued output. Pending input is thus read before a timeout takes effect.
 *
 * All timers use one absolute CLOCK_MONOTONIC timerfd, so wall clock changes have no effect. Each
 * handler is passed the current time and must not block; the loop measures how late handlers start
 * and how long they run.
 */
#ifndef BASE_LOOP_H
#define BASE_LOOP_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/heap.h"
#include "base/histogram.h"
#include "base/monotime.h"

struct loop;

enum loop_events {
    LOOP_READ = 1 << 0,
    LOOP_WRITE = 1 << 1,
};

/* A descriptor to watch. The caller owns both the struct and the descriptor. */
struct loop_io {
    /*
     * Identifies the handler in the statistics on slow handlers; must stay valid as long as the
     * loop_io.
     */
    const char *name;
    int fd;
    void (*handler)(struct loop_io *io, unsigned events, struct monotime now);
    void *owner;
    struct loop_io_watcher *watch; /* Private to the loop; NULL while stopped. */
};

#define LOOP_STALLED_HANDLERS_MAX 8

/* Statistics on handlers that ran longer than the loop's stall limit. */
struct loop_stalls {
    uint64_t count;
    int64_t longest_stall_ns;
    /* Name of the slowest of these handlers; NULL if there was none. */
    const char *slowest_handler_name;
    uint8_t handler_count;
    struct loop_handler_stall_count {
        const char *name;
        uint64_t count;
        /*
         * Stall counts for the first LOOP_STALLED_HANDLERS_MAX handlers that stalled. Further
         * handlers are counted only in the total.
         */
    } per_handler_counts[LOOP_STALLED_HANDLERS_MAX];
};

/*
 * Creates the event loop. A handler that runs longer than `stall_threshold_ns` is counted as a
 * stall.
 */
int loop_new(int64_t stall_threshold_ns, struct loop **ret_loop, struct err *err);
void loop_free(struct loop *loop);

/*
 * Runs the loop until loop_stop() is called, and returns the status given to loop_stop(). The loop
 * may be run again afterwards.
 */
int loop_run(struct loop *loop);
void loop_stop(struct loop *loop, int status);

/*
 * Starts watching the descriptor, or changes the watched `events` (enum loop_events). Returns 0 or
 * a negative errno.
 */
int loop_io_start(struct loop *loop, struct loop_io *io, unsigned events);
void loop_io_stop(struct loop *loop, struct loop_io *io);
/* Stops watching the descriptor, closes it if it is open, and sets it to -1. */
void loop_io_close(struct loop *loop, struct loop_io *io);

void loop_timer_init(struct loop_timer *timer, const char *name,
                     void (*handler)(struct loop_timer *timer, struct monotime now), void *owner);
/*
 * Arms the timer. Returns 0 or -ENOMEM. If the deadline has already passed, the loop first polls
 * the descriptors without blocking and then runs the timer.
 */
int loop_timer_set(struct loop *loop, struct loop_timer *timer, struct monotime deadline);
void loop_timer_cancel(struct loop *loop, struct loop_timer *timer);

/*
 * Sets the hook that runs at the end of each loop iteration, after the descriptor and timer
 * handlers.
 */
void loop_set_iteration_end_callback(struct loop *loop,
                                     void (*handler)(void *owner, struct monotime now),
                                     void *owner);

typedef void loop_signal_handler(void *owner, int signal_number, struct monotime now);

/*
 * Blocks these signals (a 0-terminated list) and handles them through a signalfd. There is one
 * handler per loop. Children must call loop_reset_signals(). Returns 0 or a negative errno.
 */
int loop_watch_signals(struct loop *loop, const int *signals, loop_signal_handler *handler,
                       void *owner);

/* Restores default signal dispositions and an empty mask; for a child between fork and exec. */
void loop_reset_signals(void);

/* Returns the histogram of timer lateness since the loop was created. */
const struct histogram *loop_get_timer_lateness(const struct loop *loop);
const struct loop_stalls *loop_stalls(const struct loop *loop);

#endif
