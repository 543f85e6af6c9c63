/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/restart.h"

#include "base/duration.h"

/* Limits how often the delay is doubled, so that the count cannot overflow. */
#define DELAY_DOUBLINGS_MAX 16

int64_t init_restart_next_delay_ns(struct init_restart_backoff *backoff, struct monotime started_at,
                                   struct monotime now)
{
    if (monotime_since(started_at, now) >= INIT_RESTART_BACKOFF_RESET_NS)
        backoff->early_exit_count = 0;
    if (backoff->early_exit_count < DELAY_DOUBLINGS_MAX)
        backoff->early_exit_count++;
    if (backoff->early_exit_count == 1)
        return 0;
    return duration_nth_backoff_ns(backoff->early_exit_count - 2, INIT_RESTART_INITIAL_DELAY_NS,
                                   INIT_RESTART_MAX_DELAY_NS);
}
