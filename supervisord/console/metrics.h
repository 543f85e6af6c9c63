/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * metrics - the samples of /metrics: of all fields that have a metric.
 *
 * A counter is that of the process it comes from, and begins again with it, as Prometheus expects
 * of counters.
 */
#ifndef SUPERVISORD_METRICS_H
#define SUPERVISORD_METRICS_H

#include "supervisord/console/format/field.h"

struct metrics_input {
    const struct world *world;
    struct monotime now;
    uint64_t open_files, max_files; /* of reghad: metrics_read_files() */
};

/* Asks the kernel how many files this process has open, and may have. */
void metrics_read_files(struct metrics_input *input);

/* Returns 0 or -ENOMEM. */
int metrics_write(const struct metrics_input *input, bool openmetrics, FILE *out);

#endif
