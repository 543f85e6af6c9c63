/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/fields.h"

static void visit_processes(struct field_iterator *iterator)
{
    for (size_t kind = 0; kind < WORLD_PROCESS_COUNT; kind++)
        field_visit_object(iterator, &iterator->ctx.world->processes[kind], kind);
}

static const char *get_process_name(const struct field_context *ctx)
{
    return world_process_name((enum world_process_kind)ctx->index);
}

static void write_process_name(const struct field_context *ctx, FILE *out)
{
    fputs(get_process_name(ctx), out);
}

static void add_process_label(const struct field_context *ctx, struct metric_labels *labels)
{
    metric_add_label(labels, "process", get_process_name(ctx));
}

static struct histogram build_loop_lag_histogram(const struct field_context *ctx)
{
    const struct world_process *process = ctx->object;
    struct histogram histogram = {.count = process->stats.timer_lateness_count,
                                  .sum_ns = process->stats.timer_lateness_sum_ns};

    memcpy(histogram.bucket_counts, process->stats.timer_lateness_buckets,
           sizeof(histogram.bucket_counts));
    return histogram;
}

static int64_t get_loop_lag_p99_ns(const struct field_context *ctx)
{
    const struct histogram histogram = build_loop_lag_histogram(ctx);

    return field_get_percentile_ns(&histogram, 99);
}

static void write_loop_lag_samples(const struct metric *metric, struct metric_labels *labels,
                                   const struct field_context *ctx)
{
    const struct histogram histogram = build_loop_lag_histogram(ctx);

    metric_write_histogram(metric, labels, &histogram);
}

static void write_stalled_callback_samples(const struct metric *metric,
                                           struct metric_labels *labels,
                                           const struct field_context *ctx)
{
    const struct world_process *process = ctx->object;

    for (int i = 0; i < process->stats.stalled_callback_count; i++)
        metric_write_integer_with_label(metric, labels, "callback",
                                        process->stats.stalled_callbacks[i].name,
                                        process->stats.stalled_callbacks[i].count);
}

static const struct field process_fields[] = {
    {"name", "NAME", FIELD_FROM_TEXT_WRITER(STRING, write_process_name),
     .help = "Name of the program."},
    {"connected", "CONNECTED", FIELD_FROM_MEMBER(FLAG, world_process, is_connected),
     FIELD_GAUGE_METRIC("regha_process_up"), .help = "Whether reghad is connected to the process."},
    {"pid", "PID", FIELD_FROM_MEMBER(NUMBER, world_process, stats.pid), .help = "Process ID."},
    {"run_seconds", "FOR", FIELD_FROM_MEMBER(ELAPSED, world_process, stats.started_at_ns),
     .help = "Time since the process was started."},
    {"restarts", "RESTARTS", FIELD_FROM_MEMBER(NUMBER, world_process, restart_count),
     FIELD_COUNTER_METRIC("regha_process_restarts_total"), .help = "Restarts of the process."},
    {"cpu_seconds", "CPU", FIELD_FROM_MEMBER(DURATION, world_process, stats.cpu_time_ns),
     FIELD_COUNTER_METRIC("regha_process_cpu_seconds_total"),
     .help = "User and system time of the process."},
    {"resident_kibibytes", "RESIDENT KIB",
     FIELD_FROM_MEMBER(KIBIBYTES, world_process, stats.resident_memory_bytes),
     FIELD_GAUGE_METRIC("regha_process_resident_memory_bytes"),
     .help = "Resident memory of the process."},
    {"lag_p99_seconds", "LAG P99", FIELD_FROM_GETTER(DURATION, get_loop_lag_p99_ns),
     FIELD_HISTOGRAM_METRIC("regha_loop_lag_seconds", .write_samples = write_loop_lag_samples),
     .help = "Delay of timers in the event loop of the process."},
    {"stalls", "STALLS", FIELD_FROM_MEMBER(NUMBER, world_process, stats.loop_stall_count),
     FIELD_COUNTER_METRIC("regha_loop_stalls_total"),
     .help = "Callbacks that blocked the event loop for too long."},
    {FIELD_COUNTER_METRIC("regha_loop_stalled_callbacks_total", "callback",
                          .write_samples = write_stalled_callback_samples),
     .help = "Callbacks that blocked the event loop, by name; at most eight names per process."},
    {"worst_stall_seconds", "LONGEST STALL",
     FIELD_FROM_MEMBER(DURATION, world_process, stats.longest_stall_ns),
     .help = "Duration of the longest blocking callback."},
    {"worst_stall", "STALLED IN",
     FIELD_FROM_MEMBER(OPTIONAL_STRING, world_process, stats.longest_stall_handler),
     .help = "Name of the longest blocking callback."},
    {"version", "VERSION", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_process, stats.version),
     .help = "Version of the program."},
    {.help = NULL},
};

const struct field_table process_field_table = {
    .title = "Processes on this node",
    .show_command = "show processes",
    .fields = process_fields,
    .for_each_object = visit_processes,
    .add_labels = add_process_label,
    .label_names = "process",
};
