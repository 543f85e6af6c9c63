/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * metrics - writes the Prometheus /metrics response from all displayed fields that define a metric.
 *
 * A counter belongs to the process that maintains it and resets when that process restarts, as
 * Prometheus expects.
 */
#ifndef SUPERVISORD_METRICS_H
#define SUPERVISORD_METRICS_H

#include "supervisord/console/format/field.h"

struct metrics_input {
    const struct world *world;
    struct monotime now;
    /* reghad's number of open file descriptors and its limit; see metrics_read_fd_usage(). */
    uint64_t open_fd_count, max_open_fds;
};

/* Fills in the number of open file descriptors of this process and its limit. */
void metrics_read_fd_usage(struct metrics_input *input);

/* Writes all metrics in Prometheus or OpenMetrics format. Returns 0 or -ENOMEM. */
int metrics_write(const struct metrics_input *input, bool use_openmetrics, FILE *out);

#endif
