/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/push_activity - decides whether a client may be pushing, or the write probe can rest.
 *
 * Pure: no I/O, clock or global state. With roles, a push needs a token from one of the nodes. An
 * upload can outlast its token, so the activity continues for as long as the store keeps growing.
 */
#ifndef SUPERVISORD_CORE_STATE_PUSH_ACTIVITY_H
#define SUPERVISORD_CORE_STATE_PUSH_ACTIVITY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/monotime.h"

/* The activity ends when there was no writer for this long, and the store grew by less than this. */
#define PUSH_ACTIVITY_QUIET_NS     (2 * NS_PER_MINUTE)
#define PUSH_ACTIVITY_GROWTH_BYTES (UINT64_C(4) << 20)

/* Initially all zero. */
struct push_activity {
    struct monotime ends_at;
    uint64_t used_bytes; /* The lowest value since the activity was last extended. */
};

/*
 * Returns true while a client may be pushing. `has_writer` means that a token permits pushes, or
 * that gc writes. `used_bytes` is the usage of the store's disk, or 0 if it is unknown.
 */
bool push_activity_update(struct push_activity *activity, bool has_writer, uint64_t used_bytes,
                          struct monotime now);

#endif
