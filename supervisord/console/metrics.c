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
    struct rlimit fd_limit = {0};
    DIR *dir = opendir("/proc/self/fd");

    input->open_fd_count = 0;
    while (dir && readdir(dir))
        input->open_fd_count++;
    if (dir)
        closedir(dir);
    /* Exclude ".", ".." and the descriptor of the directory itself. */
    input->open_fd_count -= MIN(input->open_fd_count, 3);
    if (getrlimit(RLIMIT_NOFILE, &fd_limit) == 0)
        input->max_open_fds = fd_limit.rlim_cur;
}

/* State for writing all series of one metric. */
struct metric_series_writer {
    struct metric metric;
    const struct field_table *table;
    const struct field *field;
    /*
     * Name of the metric's last label, whose value is the field's state name, counter name or text.
     */
    const char *value_label_name;
};

static void write_value_sample(struct field_iterator *iterator,
                               const struct metric_series_writer *writer,
                               struct metric_labels *labels)
{
    const struct field *field = writer->field;
    const struct metric *metric = &writer->metric;
    const struct field_value value = field_read_value(iterator, field);

    if (!value.has_value)
        return;
    if (field->kind >= FIELD_KIND_DURATION)
        metric_write_seconds(metric, labels, value.number);
    else if (field->kind < FIELD_KIND_COUNTER_ARRAY)
        metric_write_integer_with_label(metric, labels, writer->value_label_name, value.text, 1);
    else if (field->kind != FIELD_KIND_STATE)
        metric_write_integer(metric, labels, (uint64_t)value.number);
    for (int state = field->enum_first; field->kind == FIELD_KIND_STATE && state < field->enum_end;
         state++)
        metric_write_integer_with_label(metric, labels, writer->value_label_name,
                                        field->get_enum_name(state), state == value.number);
}

static void write_enum_counter_samples(const struct field_context *ctx,
                                       const struct metric_series_writer *writer,
                                       struct metric_labels *labels)
{
    const struct field *field = writer->field;

    for (int counter_index = field->enum_first; counter_index < field->enum_end; counter_index++)
        metric_write_integer_with_label(&writer->metric, labels, writer->value_label_name,
                                        field->get_enum_name(counter_index),
                                        field_get_counter(ctx, field, counter_index));
}

static void write_object_samples(struct field_iterator *iterator)
{
    const struct metric_series_writer *writer = iterator->owner;
    const struct field *field = writer->field;
    const struct field_condition *metric_condition = &field->metric.export_if;
    const bool has_metric_condition =
        metric_condition->evaluate || metric_condition->location.size_bytes > 0;
    struct metric_labels labels;

    labels.used_bytes = 0;
    if (!field_has_value(&iterator->ctx, field,
                         has_metric_condition ? metric_condition : &field->valid_if))
        return;
    if (field->metric.add_labels)
        field->metric.add_labels(&iterator->ctx, &labels);
    else if (writer->table->add_labels)
        writer->table->add_labels(&iterator->ctx, &labels);
    if (field->metric.write_samples)
        field->metric.write_samples(&writer->metric, &labels, &iterator->ctx);
    else if (field->kind == FIELD_KIND_COUNTER_ARRAY || field->kind == FIELD_KIND_COUNTER_SUM)
        write_enum_counter_samples(&iterator->ctx, writer, &labels);
    else if (field->kind == FIELD_KIND_QUANTILE)
        metric_write_histogram(&writer->metric, &labels,
                               field_get_histogram(&iterator->ctx, field));
    else
        write_value_sample(iterator, writer, &labels);
}

static void write_metric(struct field_iterator *iterator, struct metric_series_writer *writer)
{
    const struct field_metric *metric = &writer->field->metric;
    const char *label = metric->label_names ? strrchr(metric->label_names, ' ') : NULL;

    writer->metric.name = metric->name;
    writer->value_label_name = label ? label + 1 : metric->label_names;
    metric_write_header(&writer->metric, metric->type, writer->field->help);
    writer->table->for_each_object(iterator);
    if (metric->write_global_samples)
        metric->write_global_samples(&writer->metric, &iterator->ctx);
}

int metrics_write(const struct metrics_input *input, bool use_openmetrics, FILE *out)
{
    const struct field_context ctx = {.world = input->world,
                                      .now = input->now,
                                      .open_fd_count = input->open_fd_count,
                                      .max_open_fds = input->max_open_fds};
    struct metric_series_writer writer = {.metric = {out, use_openmetrics, NULL}};
    struct field_iterator iterator = {.visit = write_object_samples, .owner = &writer};

    if (field_iterator_start(&iterator, &ctx) < 0)
        return -ENOMEM;
    for (size_t i = 0; (writer.table = fields_get_table_by_index(i)) != NULL; i++) {
        if (writer.table->is_keepalived_compat && !input->world->settings->metrics.compat_mode)
            continue;
        for (writer.field = writer.table->fields; writer.field->help; writer.field++)
            if (writer.field->metric.name)
                write_metric(&iterator, &writer);
    }
    if (use_openmetrics)
        metric_write_eof(out);
    return field_iterator_end(&iterator);
}
