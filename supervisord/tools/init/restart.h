/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restart - the restart backoff for a program that exited.
 *
 * Pure: no I/O, clock or global state. The first restart is immediate, and the delay grows while
 * the program keeps exiting early. It resets once the program has run long enough.
 */
#ifndef SUPERVISORD_INIT_RESTART_H
#define SUPERVISORD_INIT_RESTART_H

#include <stdint.h>

#include "base/monotime.h"

#define INIT_RESTART_INITIAL_DELAY_NS (100 * NS_PER_MS)
#define INIT_RESTART_MAX_DELAY_NS     (5 * NS_PER_S)
/* The backoff is reset if the program ran for at least this long. */
#define INIT_RESTART_BACKOFF_RESET_NS (10 * NS_PER_S)

/* Restart backoff state of one program; all zero until the program first exits. */
struct init_restart_backoff {
    /*
     * Number of consecutive exits that came less than INIT_RESTART_BACKOFF_RESET_NS after the
     * start.
     */
    uint32_t early_exit_count;
};

/* Returns the restart delay for a program that was started at `started_at` and exited at `now`. */
int64_t init_restart_next_delay_ns(struct init_restart_backoff *backoff, struct monotime started_at,
                                   struct monotime now);

#endif
