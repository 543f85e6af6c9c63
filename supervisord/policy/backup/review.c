/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/review.h"

#include "base/macro.h"
#include "base/monotime.h"

/* Less than a day, so that each daily backup prunes, even if the previous one took hours longer. */
#define LIFETIME_NS (20 * NS_PER_HOUR)

#define SLICES_PER_PERIOD_MIN 8

int64_t backup_review_get_read_pause_ns(int64_t check_period_ns, int64_t interval_ns)
{
    const int64_t pause_ns = MIN(check_period_ns / SLICES_PER_PERIOD_MIN, LIFETIME_NS);

    return pause_ns > interval_ns ? pause_ns : 0;
}

bool backup_review_is_current(const struct backup_review *review, uint64_t fingerprint,
                              int64_t now_wall_ns)
{
    const int64_t age_ns = now_wall_ns - review->surveyed_wall_ns;

    return review->fingerprint == fingerprint && age_ns >= 0 && age_ns < LIFETIME_NS;
}
