/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/review.h"

#include "base/monotime.h"

/* Less than a day, so that each daily backup prunes, even if the previous one took hours longer. */
#define LIFETIME_NS (20 * NS_PER_HOUR)

bool backup_review_is_current(const struct backup_review *review, uint64_t fingerprint,
                              int64_t now_wall_ns)
{
    const int64_t age_ns = now_wall_ns - review->surveyed_wall_ns;

    return review->fingerprint == fingerprint && age_ns >= 0 && age_ns < LIFETIME_NS;
}
