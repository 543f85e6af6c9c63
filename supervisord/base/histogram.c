/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/histogram.h"

#define MICROSECOND_NS INT64_C(1000)
#define MILLISECOND_NS INT64_C(1000000)
#define SECOND_NS      INT64_C(1000000000)

const int64_t histogram_bounds_ns[HISTOGRAM_BUCKET_COUNT] = {
    50 * MICROSECOND_NS, 100 * MICROSECOND_NS,  250 * MICROSECOND_NS, 500 * MICROSECOND_NS,
    1 * MILLISECOND_NS,  2500 * MICROSECOND_NS, 5 * MILLISECOND_NS,   10 * MILLISECOND_NS,
    25 * MILLISECOND_NS, 50 * MILLISECOND_NS,   100 * MILLISECOND_NS, 250 * MILLISECOND_NS,
    1 * SECOND_NS,       10 * SECOND_NS,
};

void histogram_add(struct histogram *histogram, int64_t duration_ns)
{
    int i = 0;

    while (i < HISTOGRAM_BUCKET_COUNT && duration_ns > histogram_bounds_ns[i])
        i++;
    histogram->bucket_counts[i]++;
    histogram->count++;
    histogram->sum_ns += duration_ns;
}

int64_t histogram_get_percentile_ns(const struct histogram *histogram, int percentile)
{
    const uint64_t percentile_rank = (histogram->count * (uint64_t)percentile + 99) / 100;
    uint64_t cumulative_count = 0;

    if (histogram->count == 0)
        return 0;
    for (int i = 0; i < HISTOGRAM_BUCKET_COUNT; i++) {
        cumulative_count += histogram->bucket_counts[i];
        if (cumulative_count >= percentile_rank)
            return histogram_bounds_ns[i];
    }
    return INT64_MAX;
}
