/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/metrics.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/resource.h>

#include "base/macro.h"
#include "supervisord/console/fields.h"

void metrics_read_files(struct metrics_input *input)
{
    struct rlimit limit = {0};
    DIR *folder = opendir("/proc/self/fd");

    input->open_files = 0;
    while (folder && readdir(folder))
        input->open_files++;
    if (folder)
        closedir(folder);
    input->open_files -= MIN(input->open_files, 3); /* ".", "..", the folder */
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        input->most_files = limit.rlim_cur;
}

/* The series of one metric. */
struct series {
    struct metric metric;
    const struct field_table *table;
    const struct field *field;
    const char *label; /* of a state, count or text */
};

static void write_value(struct field_walk *walk, const struct series *series,
                        struct metric_labels *labels)
{
    const struct field *field = series->field;
    const struct metric *metric = &series->metric;
    const struct field_value value = field_read(walk, field);

    if (!value.is_known)
        return;
    if (field->kind >= FIELD_KIND_SPAN)
        metric_seconds(metric, labels, value.number);
    else if (field->kind < FIELD_KIND_COUNTS)
        metric_count_of(metric, labels, series->label, value.text, 1);
    else if (field->kind != FIELD_KIND_STATE)
        metric_count(metric, labels, (uint64_t)value.number);
    for (int state = 0; field->kind == FIELD_KIND_STATE && state < field->end; state++)
        metric_count_of(metric, labels, series->label, field->name(state), state == value.number);
}

static void write_counts(const struct field_of *of, const struct series *series,
                         struct metric_labels *labels)
{
    const struct field *field = series->field;

    for (int which = field->first; which < field->end; which++)
        metric_count_of(&series->metric, labels, series->label, field->name(which),
                        field_count(of, field, which));
}

static void write_object(struct field_walk *walk)
{
    const struct series *series = walk->owner;
    const struct field *field = series->field;
    const struct field_condition *own = &field->metric.known;
    const bool has_own = own->holds || own->place.size_bytes > 0;
    struct metric_labels labels;

    labels.used = 0;
    if (!field_is_known(&walk->of, field, has_own ? own : &field->known))
        return;
    if (field->metric.label)
        field->metric.label(&walk->of, &labels);
    else if (series->table->label)
        series->table->label(&walk->of, &labels);
    if (field->metric.measure)
        field->metric.measure(&series->metric, &labels, &walk->of);
    else if (field->kind == FIELD_KIND_COUNTS || field->kind == FIELD_KIND_SUM)
        write_counts(&walk->of, series, &labels);
    else if (field->kind == FIELD_KIND_QUANTILE)
        metric_histogram(&series->metric, &labels, field_histogram(&walk->of, field));
    else
        write_value(walk, series, &labels);
}

static void write_metric(struct field_walk *walk, struct series *series)
{
    const struct field_metric *metric = &series->field->metric;
    const char *label = metric->labels ? strrchr(metric->labels, ' ') : NULL;

    series->metric.name = metric->name;
    series->label = label ? label + 1 : metric->labels;
    metric_head(&series->metric, metric->type, series->field->help);
    series->table->each(walk);
    if (metric->measure_rest)
        metric->measure_rest(&series->metric, &walk->of);
}

int metrics_write(const struct metrics_input *input, bool openmetrics, FILE *out)
{
    const struct field_of of = {.world = input->world,
                                .now = input->now,
                                .open_files = input->open_files,
                                .most_files = input->most_files};
    struct series series = {.metric = {out, openmetrics, NULL}};
    struct field_walk walk = {.visit = write_object, .owner = &series};

    if (field_start(&walk, &of) < 0)
        return -ENOMEM;
    for (size_t at = 0; (series.table = fields_at(at)) != NULL; at++) {
        if (series.table->is_compat && !input->world->settings->metrics.compat)
            continue;
        for (series.field = series.table->fields; series.field->help; series.field++)
            if (series.field->metric.name)
                write_metric(&walk, &series);
    }
    if (openmetrics)
        metric_end(out);
    return field_end(&walk);
}
