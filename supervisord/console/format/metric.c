/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/metric.h"

#include <string.h>

#include "base/monotime.h"

const char *metric_type_name(enum metric_type type)
{
    static const char *const names[] = {"counter", "gauge", "histogram", "info"};

    return names[type];
}

/*
 * Returns the length of the metric family's name. In OpenMetrics, that name omits the suffix
 * "_total" or "_info".
 */
static int get_metric_family_name_length(const struct metric *metric, enum metric_type type)
{
    const size_t length = strlen(metric->name);

    if (metric->use_openmetrics && type == METRIC_COUNTER)
        return (int)(length - strlen("_total"));
    if (metric->use_openmetrics && type == METRIC_INFO)
        return (int)(length - strlen("_info"));
    return (int)length;
}

void metric_write_header(const struct metric *metric, enum metric_type type, const char *help)
{
    const int length = get_metric_family_name_length(metric, type);
    const bool export_info_as_gauge = type == METRIC_INFO && !metric->use_openmetrics;

    fprintf(metric->out, "# HELP %.*s %s\n# TYPE %.*s %s\n", length, metric->name, help, length,
            metric->name, metric_type_name(export_info_as_gauge ? METRIC_GAUGE : type));
}

void metric_write_eof(FILE *out)
{
    fputs("# EOF\n", out);
}

static const char *get_label_escape_sequence(char character)
{
    switch (character) {
    case '\\':
        return "\\\\";
    case '"':
        return "\\\"";
    case '\n':
        return "\\n";
    default:
        return NULL;
    }
}

void metric_add_label(struct metric_labels *labels, const char *name, const char *value)
{
    const size_t name_bytes = strlen(name);
    char *const text = labels->text;
    size_t length = labels->used_bytes;

    if (value[0] == '\0' || length + name_bytes + 4 > METRIC_LABELS_BYTES)
        return;
    if (length > 0)
        text[length++] = ',';
    memcpy(text + length, name, name_bytes);
    length += name_bytes;
    text[length++] = '=';
    text[length++] = '"';
    for (; *value != '\0' && length + 3 < METRIC_LABELS_BYTES; value++) {
        const char *escape = get_label_escape_sequence(*value);

        if (escape)
            text[length++] = escape[0];
        text[length++] = escape ? escape[1] : *value;
    }
    if (*value != '\0')
        return;
    text[length++] = '"';
    labels->used_bytes = length;
}

/*
 * Output lines are written piece by piece instead of with fprintf(), which is three times slower.
 * Speed matters because a thousand probes produce 30,000 lines. Only one thread uses the stream, so
 * it needs no locking.
 */
static void write_text(FILE *out, const char *text)
{
    (void)fputs_unlocked(text, out); /* Errors are detected when the memory stream is closed. */
}

static void write_number(FILE *out, uint64_t number)
{
    char digits[24];
    size_t i = sizeof(digits);

    do
        digits[--i] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    (void)fwrite_unlocked(digits + i, 1, sizeof(digits) - i, out);
}

static void write_sample_name_and_labels(const struct metric *metric, const char *suffix,
                                         const struct metric_labels *labels)
{
    write_text(metric->out, metric->name);
    write_text(metric->out, suffix);
    if (labels && labels->used_bytes > 0) {
        write_text(metric->out, "{");
        (void)fwrite_unlocked(labels->text, 1, labels->used_bytes, metric->out);
        write_text(metric->out, "}");
    }
    write_text(metric->out, " ");
}

void metric_write_integer(const struct metric *metric, const struct metric_labels *labels,
                          uint64_t value)
{
    write_sample_name_and_labels(metric, "", labels);
    write_number(metric->out, value);
    write_text(metric->out, "\n");
}

void metric_write_integer_with_label(const struct metric *metric, struct metric_labels *labels,
                                     const char *name, const char *value, uint64_t count)
{
    const size_t saved_length = labels->used_bytes;

    metric_add_label(labels, name, value);
    metric_write_integer(metric, labels, count);
    labels->used_bytes = saved_length;
}

/* Writes seconds with nanosecond precision and without trailing zeros. */
static void write_seconds(FILE *out, int64_t duration_ns)
{
    const uint64_t absolute_ns = duration_ns < 0 ? (uint64_t)-duration_ns : (uint64_t)duration_ns;
    char fraction[] = ".000000000";
    uint64_t remainder_ns = absolute_ns % (uint64_t)NS_PER_S;
    size_t digits = sizeof(fraction) - 1;

    for (size_t i = digits - 1; i > 0; i--, remainder_ns /= 10)
        fraction[i] = (char)('0' + remainder_ns % 10);
    while (digits > 0 && (fraction[digits - 1] == '0' || fraction[digits - 1] == '.'))
        digits--;
    if (duration_ns < 0)
        write_text(out, "-");
    write_number(out, absolute_ns / (uint64_t)NS_PER_S);
    (void)fwrite_unlocked(fraction, 1, digits, out);
}

void metric_write_seconds(const struct metric *metric, const struct metric_labels *labels,
                          int64_t duration_ns)
{
    write_sample_name_and_labels(metric, "", labels);
    write_seconds(metric->out, duration_ns);
    write_text(metric->out, "\n");
}

static void write_histogram_bucket(const struct metric *metric, const struct metric_labels *labels,
                                   int64_t upper_bound_ns, uint64_t count)
{
    write_text(metric->out, metric->name);
    write_text(metric->out, "_bucket{");
    if (labels && labels->used_bytes > 0) {
        (void)fwrite_unlocked(labels->text, 1, labels->used_bytes, metric->out);
        write_text(metric->out, ",");
    }
    write_text(metric->out, "le=\"");
    if (upper_bound_ns == INT64_MAX)
        write_text(metric->out, "+Inf");
    else
        write_seconds(metric->out, upper_bound_ns);
    /* OpenMetrics requires bucket bounds to be floats, such as "1.0". */
    if (metric->use_openmetrics && upper_bound_ns != INT64_MAX && upper_bound_ns % NS_PER_S == 0)
        write_text(metric->out, ".0");
    write_text(metric->out, "\"} ");
    write_number(metric->out, count);
    write_text(metric->out, "\n");
}

void metric_write_histogram(const struct metric *metric, const struct metric_labels *labels,
                            const struct histogram *histogram)
{
    uint64_t cumulative_count = 0;

    for (int i = 0; i < HISTOGRAM_BUCKET_COUNT; i++) {
        cumulative_count += histogram->bucket_counts[i];
        write_histogram_bucket(metric, labels, histogram_bounds_ns[i], cumulative_count);
    }
    write_histogram_bucket(metric, labels, INT64_MAX, histogram->count);
    write_sample_name_and_labels(metric, "_sum", labels);
    write_seconds(metric->out, histogram->sum_ns);
    write_text(metric->out, "\n");
    write_sample_name_and_labels(metric, "_count", labels);
    write_number(metric->out, histogram->count);
    write_text(metric->out, "\n");
}
