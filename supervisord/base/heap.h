/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * heap - a binary heap of timers, ordered by deadline.
 *
 * Pure: no I/O, clock or global state. The caller owns the array. Each timer stores its index, so
 * moving or removing one takes O(log n). The array also holds a copy of each deadline, so that
 * comparisons avoid a CPU cache miss on the timer itself.
 */
#ifndef BASE_HEAP_H
#define BASE_HEAP_H

#include <stddef.h>

#include "base/monotime.h"

/*
 * A one-shot timer. Setting an armed timer replaces its deadline. The timer is disarmed before its
 * handler runs.
 */
struct loop_timer {
    const char *name;
    void (*handler)(struct loop_timer *timer, struct monotime now);
    void *owner;
    struct monotime deadline; /* MONOTIME_NEVER while disarmed. */
    size_t heap_index;        /* Index in the timer heap; private to the event loop. */
};

#define HEAP_INDEX_NONE ((size_t)-1)

struct heap_entry {
    struct monotime deadline; /* Copy of the timer's deadline. */
    struct loop_timer *timer;
};

struct heap {
    struct heap_entry *entries;
    size_t count;
    size_t capacity;
};

/*
 * Inserts the timer, or moves it to match its deadline. The heap must have capacity for a new
 * timer.
 */
void heap_insert_or_update(struct heap *heap, struct loop_timer *timer);

/* The timer must be in this heap. */
void heap_remove(struct heap *heap, struct loop_timer *timer);

/* Returns the earliest timer, or NULL. */
struct loop_timer *heap_peek_earliest(const struct heap *heap);

#endif
