/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/push_activity - estimates how much clients push, which sets the pace of the write probe.
 *
 * Pure: no I/O, clock or global state. With roles, a push needs a token from one of the nodes. An
 * upload can outlast its token, so the activity continues for as long as the store keeps growing.
 */
#ifndef SUPERVISORD_CORE_STATE_PUSH_ACTIVITY_H
#define SUPERVISORD_CORE_STATE_PUSH_ACTIVITY_H

#include <stdint.h>

#include "base/monotime.h"

/* The activity ends when there was no writer for this long, and the store grew by less than this. */
#define PUSH_ACTIVITY_QUIET_NS     (2 * NS_PER_MINUTE)
#define PUSH_ACTIVITY_GROWTH_BYTES (UINT64_C(4) << 20)

/* The activity is heavy for one window after the store has grown by this much within one window. */
#define PUSH_ACTIVITY_WINDOW_NS   (30 * NS_PER_S)
#define PUSH_ACTIVITY_HEAVY_BYTES (UINT64_C(32) << 20)

enum push_activity_writer {
    PUSH_ACTIVITY_WRITER_NONE,
    PUSH_ACTIVITY_WRITER_TOKEN,       /* A token permits pushes. */
    PUSH_ACTIVITY_WRITER_UNANNOUNCED, /* gc, or possibly the clients of a silent peer. */
};

enum push_activity_level { PUSH_ACTIVITY_IDLE, PUSH_ACTIVITY_LIGHT, PUSH_ACTIVITY_HEAVY };

/* Initially all zero. */
struct push_activity {
    struct monotime ends_at;
    uint64_t used_bytes; /* The lowest value since the activity was last extended. */
    struct monotime heavy_until, window_ends_at;
    uint64_t window_used_bytes; /* The lowest value in the window. */
};

/* `used_bytes` is the usage of the store's disk, or 0 if it is unknown. */
enum push_activity_level push_activity_update(struct push_activity *activity,
                                              enum push_activity_writer writer, uint64_t used_bytes,
                                              struct monotime now);

#endif
