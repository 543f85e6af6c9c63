/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/histogram.h"

#include "base/monotime.h"

const int64_t histogram_bounds_ns[HISTOGRAM_BUCKET_COUNT] = {
    50 * NS_PER_US,   100 * NS_PER_US, 250 * NS_PER_US, 500 * NS_PER_US, 1 * NS_PER_MS,
    2500 * NS_PER_US, 5 * NS_PER_MS,   10 * NS_PER_MS,  25 * NS_PER_MS,  50 * NS_PER_MS,
    100 * NS_PER_MS,  250 * NS_PER_MS, 1 * NS_PER_S,    10 * NS_PER_S,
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
