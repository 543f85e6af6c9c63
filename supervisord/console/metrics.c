/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/metrics.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/resource.h>

#include "base/macro.h"
#include "supervisord/console/fields/fields.h"

void metrics_read_fd_usage(struct metrics_input *input)
{
    struct rlimit limit = {0};
    DIR *dir = opendir("/proc/self/fd");

    input->open_files = 0;
    while (dir && readdir(dir))
        input->open_files++;
    if (dir)
        closedir(dir);
    /* Exclude ".", ".." and the descriptor of the directory itself. */
    input->open_files -= MIN(input->open_files, 3);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        input->max_files = limit.rlim_cur;
}

/* State for writing all series of one metric. */
struct series {
    struct metric metric;
    const struct field_table *table;
    const struct field *field;
    const char *label; /* Name of the label that carries the state, counter name or text. */
};

static void write_value_sample(struct field_walk *walk, const struct series *series,
                               struct metric_labels *labels)
{
    const struct field *field = series->field;
    const struct metric *metric = &series->metric;
    const struct field_value value = field_read(walk, field);

    if (!value.is_known)
        return;
    if (field->kind >= FIELD_KIND_DURATION)
        metric_write_seconds(metric, labels, value.number);
    else if (field->kind < FIELD_KIND_COUNTS)
        metric_write_count_with_label(metric, labels, series->label, value.text, 1);
    else if (field->kind != FIELD_KIND_STATE)
        metric_write_count(metric, labels, (uint64_t)value.number);
    for (int state = 0; field->kind == FIELD_KIND_STATE && state < field->end; state++)
        metric_write_count_with_label(metric, labels, series->label, field->name(state),
                                      state == value.number);
}

static void write_counts(const struct field_context *ctx, const struct series *series,
                         struct metric_labels *labels)
{
    const struct field *field = series->field;

    for (int counter_index = field->first_counter; counter_index < field->end; counter_index++)
        metric_write_count_with_label(&series->metric, labels, series->label,
                                      field->name(counter_index),
                                      field_count(ctx, field, counter_index));
}

static void write_object(struct field_walk *walk)
{
    const struct series *series = walk->owner;
    const struct field *field = series->field;
    const struct field_condition *metric_condition = &field->metric.known;
    const bool has_metric_condition =
        metric_condition->evaluate || metric_condition->location.size_bytes > 0;
    struct metric_labels labels;

    labels.used_bytes = 0;
    if (!field_is_known(&walk->ctx, field, has_metric_condition ? metric_condition : &field->known))
        return;
    if (field->metric.label)
        field->metric.label(&walk->ctx, &labels);
    else if (series->table->label)
        series->table->label(&walk->ctx, &labels);
    if (field->metric.emit)
        field->metric.emit(&series->metric, &labels, &walk->ctx);
    else if (field->kind == FIELD_KIND_COUNTS || field->kind == FIELD_KIND_SUM)
        write_counts(&walk->ctx, series, &labels);
    else if (field->kind == FIELD_KIND_QUANTILE)
        metric_write_histogram(&series->metric, &labels, field_histogram(&walk->ctx, field));
    else
        write_value_sample(walk, series, &labels);
}

static void write_metric(struct field_walk *walk, struct series *series)
{
    const struct field_metric *metric = &series->field->metric;
    const char *label = metric->labels ? strrchr(metric->labels, ' ') : NULL;

    series->metric.name = metric->name;
    series->label = label ? label + 1 : metric->labels;
    metric_write_header(&series->metric, metric->type, series->field->help);
    series->table->each(walk);
    if (metric->emit_extra)
        metric->emit_extra(&series->metric, &walk->ctx);
}

int metrics_write(const struct metrics_input *input, bool openmetrics, FILE *out)
{
    const struct field_context ctx = {.world = input->world,
                                      .now = input->now,
                                      .open_files = input->open_files,
                                      .max_files = input->max_files};
    struct series series = {.metric = {out, openmetrics, NULL}};
    struct field_walk walk = {.visit = write_object, .owner = &series};

    if (field_walk_start(&walk, &ctx) < 0)
        return -ENOMEM;
    for (size_t i = 0; (series.table = fields_at(i)) != NULL; i++) {
        if (series.table->is_compat && !input->world->settings->metrics.compat)
            continue;
        for (series.field = series.table->fields; series.field->help; series.field++)
            if (series.field->metric.name)
                write_metric(&walk, &series);
    }
    if (openmetrics)
        metric_write_eof(out);
    return field_walk_end(&walk);
}
