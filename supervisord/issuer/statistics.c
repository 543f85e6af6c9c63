/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/statistics.h"

#define REPORT_INTERVAL_NS NS_PER_S

static void schedule_report(struct issuer_statistics *statistics, struct monotime now)
{
    const struct monotime deadline = monotime_add(now, REPORT_INTERVAL_NS);

    if (!statistics->has_unreported_change &&
        loop_timer_set(statistics->loop, &statistics->report_timer, deadline) == 0)
        statistics->has_unreported_change = true;
}

void issuer_statistics_count_outcome(struct issuer_statistics *statistics,
                                     enum issuer_outcome outcome)
{
    statistics->counters.outcomes[outcome]++;
    schedule_report(statistics, monotime_now());
}

void issuer_statistics_count_limit(struct issuer_statistics *statistics, enum issuer_limit limit,
                                   const struct address *client)
{
    const struct monotime now = monotime_now();
    char address[ADDRESS_TEXT_BYTES];

    statistics->counters.limits[limit]++;
    schedule_report(statistics, now);
    log_limited(LOG_LEVEL_WARNING, &statistics->log_limits[limit], NS_PER_MINUTE, now,
                "a client has reached a limit of the issuer", "limit=%s address=%s",
                issuer_message_get_limit_name((int)limit), address_format_host(client, address));
}
