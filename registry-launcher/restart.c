/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/restart.h"

#include <string.h>

#include "base/duration.h"
#include "base/macro.h"

static void drop_expired_restarts(struct registry_restart_history *history, int64_t window_ns,
                                  struct monotime now)
{
    size_t expired_count = 0;

    while (expired_count < history->count &&
           monotime_since(history->restart_times[expired_count], now) > window_ns)
        expired_count++;
    history->count -= expired_count;
    memmove(history->restart_times, history->restart_times + expired_count,
            history->count * sizeof(history->restart_times[0]));
}

/* The first restart is immediate. */
static int64_t backoff_delay_ns(const struct registry_restart_policy *policy, size_t restart_count)
{
    if (restart_count == 0)
        return 0;
    return duration_nth_backoff_ns((unsigned)restart_count - 1,
                                   MIN(policy->initial_delay_ns, policy->max_delay_ns),
                                   policy->max_delay_ns);
}

int64_t registry_restart_record_crash(struct registry_restart_history *history,
                                      const struct registry_restart_policy *policy,
                                      struct monotime now)
{
    drop_expired_restarts(history, policy->window_ns, now);
    if (history->count >= policy->max_restarts || history->count >= REGISTRY_RESTART_LIMIT_MAX)
        return -1;

    const int64_t wait_ns = backoff_delay_ns(policy, history->count);

    history->restart_times[history->count++] = monotime_add(now, wait_ns);
    return wait_ns;
}

void registry_restart_reset_history(struct registry_restart_history *history)
{
    history->count = 0;
}
