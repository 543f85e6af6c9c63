/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * histogram - counts durations in fixed buckets, for Prometheus.
 *
 * Pure: no I/O, clock or global state. All histograms have the same bounds.
 */
#ifndef BASE_HISTOGRAM_H
#define BASE_HISTOGRAM_H

#include <stdint.h>

#define HISTOGRAM_BUCKET_COUNT 14

struct histogram {
    /* Not cumulative; the last bucket counts values above every bound. */
    uint64_t bucket_counts[HISTOGRAM_BUCKET_COUNT + 1];
    uint64_t count;
    int64_t sum_ns;
};

/* Upper bounds of the buckets, from 50 us to 10 s in steps of about 2.5. */
extern const int64_t histogram_bounds_ns[HISTOGRAM_BUCKET_COUNT];

void histogram_add(struct histogram *histogram, int64_t duration_ns);

/*
 * Returns the upper bound of the bucket that contains the given percentile. Returns 0 if the
 * histogram is empty, and INT64_MAX if the percentile is above the last bound.
 */
int64_t histogram_get_percentile_ns(const struct histogram *histogram, int percentile);

#endif
