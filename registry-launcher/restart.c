/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/restart.h"

#include <string.h>

#include "base/macro.h"

static void drop_expired_restarts(struct registry_restart_history *history, int64_t window_ns,
                                  struct monotime now)
{
    size_t expired_count = 0;

    while (expired_count < history->count &&
           monotime_since(history->times[expired_count], now) > window_ns)
        expired_count++;
    history->count -= expired_count;
    memmove(history->times, history->times + expired_count,
            history->count * sizeof(history->times[0]));
}

/*
 * Returns the delay after `previous_count` earlier restarts: 0 at first, then first_delay_ns,
 * doubling up to max_delay_ns.
 */
static int64_t backoff_delay_ns(const struct registry_restart_policy *params, size_t previous_count)
{
    int64_t wait_ns = params->first_delay_ns;

    if (previous_count == 0)
        return 0;
    for (size_t i = 1; i < previous_count && wait_ns < params->max_delay_ns; i++)
        if (__builtin_mul_overflow(wait_ns, 2, &wait_ns))
            return params->max_delay_ns;
    return MIN(wait_ns, params->max_delay_ns);
}

int64_t registry_restart_record_crash(struct registry_restart_history *history,
                                      const struct registry_restart_policy *params,
                                      struct monotime now)
{
    drop_expired_restarts(history, params->window_ns, now);
    if (history->count >= params->max_restarts || history->count >= REGISTRY_RESTART_LIMIT_MAX)
        return -1;

    const int64_t wait_ns = backoff_delay_ns(params, history->count);

    history->times[history->count++] = monotime_add(now, wait_ns);
    return wait_ns;
}

void registry_restart_reset_history(struct registry_restart_history *history)
{
    history->count = 0;
}
