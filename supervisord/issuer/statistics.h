/* SPDX-License-Identifier: GPL-2.0-or-later */
/* statistics - counts the logins and the limits that clients reach, for reghad's metrics. */
#ifndef SUPERVISORD_ISSUER_STATISTICS_H
#define SUPERVISORD_ISSUER_STATISTICS_H

#include "base/log.h"
#include "base/loop.h"
#include "base/net/address.h"
#include "supervisord/issuer/message.h"

/* The owner sets `loop`, initializes `report_timer`, and zeroes the rest. */
struct issuer_statistics {
    struct loop *loop;
    struct loop_timer report_timer; /* Expires a second after the first unreported change. */
    bool has_unreported_change;     /* The handler of the timer clears it. */
    struct issuer_counters counters;
    struct log_limit log_limits[ISSUER_LIMIT_COUNT];
};

void issuer_statistics_count_outcome(struct issuer_statistics *statistics,
                                     enum issuer_outcome outcome);

/* Also logs the limit, at most once per minute. */
void issuer_statistics_count_limit(struct issuer_statistics *statistics, enum issuer_limit limit,
                                   const struct address *client);

#endif
