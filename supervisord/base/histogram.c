/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/histogram.h"

#define MICROSECOND INT64_C(1000)
#define MILLISECOND INT64_C(1000000)
#define SECOND      INT64_C(1000000000)

const int64_t histogram_bounds_ns[HISTOGRAM_BUCKETS] = {
    50 * MICROSECOND,   100 * MICROSECOND, 250 * MICROSECOND, 500 * MICROSECOND, 1 * MILLISECOND,
    2500 * MICROSECOND, 5 * MILLISECOND,   10 * MILLISECOND,  25 * MILLISECOND,  50 * MILLISECOND,
    100 * MILLISECOND,  250 * MILLISECOND, 1 * SECOND,        10 * SECOND,
};

void histogram_add(struct histogram *histogram, int64_t duration_ns)
{
    int i = 0;

    while (i < HISTOGRAM_BUCKETS && duration_ns > histogram_bounds_ns[i])
        i++;
    histogram->bucket_counts[i]++;
    histogram->count++;
    histogram->sum_ns += duration_ns;
}

int64_t histogram_quantile_ns(const struct histogram *histogram, int percent)
{
    const uint64_t target_count = (histogram->count * (uint64_t)percent + 99) / 100;
    uint64_t cumulative_count = 0;

    if (histogram->count == 0)
        return 0;
    for (int i = 0; i < HISTOGRAM_BUCKETS; i++) {
        cumulative_count += histogram->bucket_counts[i];
        if (cumulative_count >= target_count)
            return histogram_bounds_ns[i];
    }
    return INT64_MAX;
}
