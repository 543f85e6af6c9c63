/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format/metric - writes samples in the Prometheus (0.0.4) and OpenMetrics (1.0.0) exposition
 * formats.
 *
 * Writes one sample at a time and keeps no state. Label values are escaped.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_METRIC_H
#define SUPERVISORD_CONSOLE_FORMAT_METRIC_H

#include <stdint.h>
#include <stdio.h>

#include "base/histogram.h"

enum metric_type {
    METRIC_COUNTER, /* A counter; its name ends in _total. */
    /* A gauge. An enum state is exported as one series per state, with the value 0 or 1. */
    METRIC_GAUGE,
    METRIC_HISTOGRAM, /* A histogram of durations in seconds. */
    METRIC_INFO,      /* An info metric: its value is always 1 and its name ends in _info. */
};

/* The metric that is currently being written. */
struct metric {
    FILE *out;
    bool use_openmetrics;
    const char *name;
};

#define METRIC_LABELS_BYTES 1024

struct metric_labels {
    size_t used_bytes; /* Bytes used in `text`; 0 if there are no labels. */
    char text[METRIC_LABELS_BYTES];
};

/* Writes the HELP and TYPE lines. */
void metric_write_header(const struct metric *metric, enum metric_type type, const char *help);
void metric_write_eof(FILE *out); /* Writes the "# EOF" line of OpenMetrics. */

/* Appends a label, unless `value` is empty or the label does not fit. */
void metric_add_label(struct metric_labels *labels, const char *name, const char *value);

/* Writes an integer sample. `labels` may be NULL. */
void metric_write_integer(const struct metric *metric, const struct metric_labels *labels,
                          uint64_t value);
/* Like metric_write_integer(), with one additional label. */
void metric_write_integer_with_label(const struct metric *metric, struct metric_labels *labels,
                                     const char *name, const char *value, uint64_t count);
void metric_write_seconds(const struct metric *metric, const struct metric_labels *labels,
                          int64_t duration_ns);
void metric_write_histogram(const struct metric *metric, const struct metric_labels *labels,
                            const struct histogram *histogram);

/* Returns the type's name for the TYPE line, for example "counter". */
const char *metric_type_name(enum metric_type type);

#endif
