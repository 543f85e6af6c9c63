/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format/field - describes one value that regha displays, with everything needed to render it.
 *
 * Each kind of object (virtual router, address, registry, probe, node, process and so on) has one
 * table of fields in fields/, and a new field is one more row there. A row gives the field's names,
 * its location in the object, its type, the condition under which it has a value, its metric and a
 * help sentence. Three renderers read the rows: field_table_write() produces text, JSON and HTML,
 * metrics.c produces Prometheus samples, and manual/main.c produces the lists in regha-metrics(7).
 *
 * A renderer starts an iterator and calls the table's for_each_object(), which calls
 * field_visit_object() for every object. That calls back into the renderer, which gets the values
 * with field_read_value(). The objects are never modified, and nothing is kept between iterations.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_FIELD_H
#define SUPERVISORD_CONSOLE_FORMAT_FIELD_H

#include <stddef.h>

#include "supervisord/console/format/metric.h"
#include "supervisord/world/event.h"
#include "supervisord/world/world.h"

struct error_count_snapshot;

/*
 * Input for reading a field: the current object, reghad's state, and the options of the `show`
 * command or metrics request.
 */
struct field_context {
    const struct world *world;
    struct monotime now;
    const char *name_filter; /* Name of the single object to show; NULL shows all. */
    bool hides_names;        /* See health/privacy.h. */
    uint64_t max_events;     /* Maximum number of events to show. */
    /*
     * Error counts saved by `clear counters`, to be subtracted; NULL if the counters were never
     * cleared.
     */
    const struct error_count_snapshot *error_counts_at_last_clear;
    /* reghad's number of open file descriptors and its limit; see metrics_read_fd_usage(). */
    uint64_t open_fd_count, max_open_fds;
    const void *object; /* The current object; its type depends on the table. */
    /*
     * Index of the current element if the table has several rows per object, such as one per
     * address.
     */
    size_t index;
};

enum field_kind {
    FIELD_KIND_STRING,          /* String, shown even if empty. */
    FIELD_KIND_OPTIONAL_STRING, /* String; empty means no value. */
    FIELD_KIND_DIGEST,  /* Hash in hex, shortened in text and HTML output; empty means no value. */
    FIELD_KIND_ADDRESS, /* IP address without its prefix length. */
    /* Enum value, shown as the string that the field's get_enum_name() callback returns. */
    FIELD_KIND_ENUM,
    FIELD_KIND_LIST, /* Space-separated list. */
    /* Array with one counter per enum value; only nonzero counters are shown. */
    FIELD_KIND_COUNTER_ARRAY,

    /* Array with one counter per enum value, shown as the sum of all counters. */
    FIELD_KIND_COUNTER_SUM,
    FIELD_KIND_NUMBER,
    FIELD_KIND_NONZERO_NUMBER, /* Number; 0 means no value. */
    FIELD_KIND_BYTES,          /* Shown with a unit, such as "1.5 GiB". */
    FIELD_KIND_KIBIBYTES,      /* Shown in KiB, but stored and exported as a metric in bytes. */

    FIELD_KIND_FLAG,
    /*
     * Enum value that represents a state; shown as "unknown" if the field has no value. Its metric
     * has one Prometheus series per possible state, with the value 1 for the current state.
     */
    FIELD_KIND_STATE,

    FIELD_KIND_DURATION, /* Duration. This and all following kinds are in nanoseconds. */
    FIELD_KIND_ELAPSED,  /* CLOCK_MONOTONIC timestamp, shown as the elapsed time. */
    /* CLOCK_MONOTONIC timestamp, shown as the elapsed time; 0 means never. */
    FIELD_KIND_OPTIONAL_ELAPSED,
    /* Histogram of durations, shown as the percentile given by the field's `percentile`. */
    FIELD_KIND_QUANTILE,
    FIELD_KIND_WALL_TIME, /* CLOCK_REALTIME timestamp; 0 means never. */
};

/* Location and type of a value within its object. */
struct field_location {
    size_t offset, size_bytes;
    /* Type of the struct member: `is_signed` for an int, `is_pointer` for a pointer to a string. */
    bool is_signed, is_pointer;
};

/*
 * Condition under which a field has a value. It is met if evaluate() returns nonzero or, without
 * evaluate(), if the member at `location` is nonzero. An empty condition is always met.
 */
struct field_condition {
    int64_t (*evaluate)(const struct field_context *ctx);
    struct field_location location;
};

/* Returned by a numeric getter if there is no value. */
#define FIELD_NO_VALUE INT64_MIN

struct field_metric {
    enum metric_type type;
    const char *name; /* NULL if the field is not exported as a metric. */
    /*
     * Names of the metric's Prometheus labels in addition to those of the table, such as "device,
     * mac". If the field's value is a string or an enum name, it is exported as the last of these
     * labels.
     */
    const char *label_names;
    /* Condition for exporting the metric. If set, it is used instead of the field's `valid_if`. */
    struct field_condition export_if;
    /* Adds the metric's labels. If set, it is used instead of the table's add_labels() callback. */
    void (*add_labels)(const struct field_context *ctx, struct metric_labels *labels);
    /*
     * Optional callbacks for custom metric output. write_samples() writes the samples of one
     * object; write_global_samples() writes samples that belong to no object.
     */
    void (*write_samples)(const struct metric *metric, struct metric_labels *labels,
                          const struct field_context *ctx);
    void (*write_global_samples)(const struct metric *metric, const struct field_context *ctx);
};

struct field {
    const char *json_key; /* JSON key; NULL if the field is only a metric. */
    const char *title;    /* Column heading or label; NULL hides the field in text and HTML. */
    /*
     * The field's label when a single object is shown in detail. A field without `title` appears
     * only in that view.
     */
    const char *detail_title;
    enum field_kind kind;
    struct field_location location;
    /*
     * Optional: returns the struct that contains the value, or NULL if that struct does not exist.
     * Without this callback, `location` refers to the current object.
     */
    const void *(*get_containing_struct)(const struct field_context *ctx);
    /* Optional: computes a numeric value, instead of reading the member at `location`. */
    int64_t (*get_number)(const struct field_context *ctx);
    /* Optional: writes a string or list value, instead of reading the member at `location`. */
    void (*write_text)(const struct field_context *ctx, FILE *out);
    const char *(*get_enum_name)(int value);
    /* Range of the enum values that get_enum_name() accepts; `enum_end` is exclusive. */
    int enum_first, enum_end;
    int percentile;
    /* Text shown for the timestamp INT64_MAX, which means forever. */
    const char *infinite_time_text;
    /* Optional: writes the URL of a page about the object. */
    void (*write_url)(const struct field_context *ctx, FILE *out);
    struct field_condition valid_if;
    struct field_metric metric;
    const char *help; /* One sentence for the manual and the Prometheus HELP line. */
};

struct field_iterator {
    struct field_context ctx;
    /* Called for each object; set by the code that renders the table. */
    void (*visit)(struct field_iterator *iterator);
    void *owner;          /* User data for the visit() callback. */
    FILE *scratch_stream; /* Memory stream in which string values are built. */
    char *scratch_text;
    size_t scratch_bytes;
};

struct field_table {
    const char *title; /* Heading of the table, for example "Virtual routers". */
    /* The reghactl command that shows the table; NULL if the table has only metrics. */
    const char *show_command;
    const char *empty_message;  /* Message shown if there are no objects. */
    const struct field *fields; /* Terminated by a field whose `help` is NULL. */
    void (*for_each_object)(struct field_iterator *iterator);
    /* Adds the labels common to all metrics of the table; may be NULL. */
    void (*add_labels)(const struct field_context *ctx, struct metric_labels *labels);
    /* Names of the Prometheus labels that add_labels() adds, for the manual page. */
    const char *label_names;
    /* Export the table's metrics only if the setting metrics.compat is "keepalived". */
    bool is_keepalived_compat;
};

/* Result of field_read_value(). */
struct field_value {
    bool has_value;
    /* Numeric value. For elapsed times and percentiles it is a duration in nanoseconds. */
    int64_t number;
    const char *text; /* For strings and lists; valid until the next field_read_value(). */
};

/*
 * Starts an iteration over a table's objects. Returns 0 or -ENOMEM. `ctx->object` is ignored,
 * because field_visit_object() sets it for each object.
 */
int field_iterator_start(struct field_iterator *iterator, const struct field_context *ctx);
/* Ends the iteration. Returns -ENOMEM if any string could not be built during it, otherwise 0. */
int field_iterator_end(struct field_iterator *iterator);

/*
 * Passes the next object to the iterator's visit() callback. Called by a table's for_each_object().
 */
void field_visit_object(struct field_iterator *iterator, const void *object, size_t item_index);

/*
 * Returns true if the field has a value for the current object. That requires that `condition` is
 * met and that the field's get_containing_struct(), if set, does not return NULL.
 */
bool field_has_value(const struct field_context *ctx, const struct field *field,
                     const struct field_condition *condition);

/*
 * Reads the field's value for the current object. Call this only if field_has_value() returned
 * true.
 */
struct field_value field_read_value(struct field_iterator *iterator, const struct field *field);

/*
 * field_get_counter() returns one element of a field that is an array of counters.
 * field_get_histogram() returns the histogram of a percentile field.
 */
uint64_t field_get_counter(const struct field_context *ctx, const struct field *field,
                           int counter_index);
const struct histogram *field_get_histogram(const struct field_context *ctx,
                                            const struct field *field);

/*
 * Returns a percentile of the histogram, or FIELD_NO_VALUE if the histogram is empty or the
 * percentile is above the last bucket.
 */
int64_t field_get_percentile_ns(const struct histogram *histogram, int percent);

/*
 * Macros for writing the rows of a field table.
 *
 *     {"priority", "PRIORITY", FIELD_FROM_MEMBER(NUMBER, world_router, status.priority),
 *      .valid_if = FIELD_IF_MEMBER_NONZERO(world_router, has_vrrp_status),
 *      FIELD_GAUGE_METRIC("regha_vrrp_priority"),
 *      .help = "Priority that the virtual router advertises."},
 *
 * This row describes a number in each virtual router that is valid once `has_vrrp_status` is true.
 * It yields a column, a JSON key and a metric. A value that is not a plain struct member comes from
 * a function in the table's file.
 */

/*
 * Initializers that define where a field's value comes from. `member` may be nested, such as
 * status.priority.
 */
#define FIELD_MEMBER_EXPR(struct_tag, member) ((struct struct_tag *)0)->member
#define FIELD_MEMBER_LOCATION(struct_tag, member)                                                                     \
    {                                                                                                                 \
        .offset = offsetof(struct struct_tag, member), .size_bytes = sizeof(FIELD_MEMBER_EXPR(struct_tag, member)), \
        .is_signed = _Generic(&FIELD_MEMBER_EXPR(struct_tag, member), int * : true, default : false),        \
        .is_pointer = _Generic(&FIELD_MEMBER_EXPR(struct_tag, member), char ** : true, const char ** : true, \
                               default : false) \
    }
#define FIELD_FROM_MEMBER(kind_suffix, struct_tag, member)                                         \
    .kind = FIELD_KIND_##kind_suffix, .location = FIELD_MEMBER_LOCATION(struct_tag, member)
#define FIELD_FROM_ENUM_MEMBER(struct_tag, member, name_fn)                                        \
    FIELD_FROM_MEMBER(ENUM, struct_tag, member), .get_enum_name = (name_fn)
#define FIELD_FROM_STATE_MEMBER(struct_tag, member, name_fn, count)                                \
    FIELD_FROM_MEMBER(STATE, struct_tag, member), .get_enum_name = (name_fn), .enum_end = (count)
#define FIELD_FROM_COUNTER_ARRAY(kind_suffix, struct_tag, member, name_fn, first_value, count)     \
    FIELD_FROM_MEMBER(kind_suffix, struct_tag, member[0]),                                         \
        .get_enum_name = (name_fn), .enum_first = (first_value), .enum_end = (count)
#define FIELD_FROM_HISTOGRAM_MEMBER(struct_tag, member, percentile_rank)                           \
    FIELD_FROM_MEMBER(QUANTILE, struct_tag, member), .percentile = (percentile_rank)
#define FIELD_FROM_GETTER(kind_suffix, getter)                                                     \
    .kind = FIELD_KIND_##kind_suffix, .get_number = (getter)
#define FIELD_FROM_TEXT_WRITER(kind_suffix, writer)                                                \
    .kind = FIELD_KIND_##kind_suffix, .write_text = (writer)

/*
 * Initializers for struct field_condition: the field has a value if `member` is nonzero, or if
 * `function` returns nonzero.
 */
#define FIELD_IF_MEMBER_NONZERO(struct_tag, member)                                                \
    {                                                                                              \
        .location = FIELD_MEMBER_LOCATION(struct_tag, member)                                      \
    }
#define FIELD_IF_GETTER_NONZERO(function)                                                          \
    {                                                                                              \
        .evaluate = (function)                                                                     \
    }

/*
 * These export a field as a metric. The arguments are the metric's name, its extra labels, and then
 * any other members of struct field_metric.
 */
#define FIELD_GAUGE_METRIC(...)     .metric = {.type = METRIC_GAUGE, .name = __VA_ARGS__}
#define FIELD_COUNTER_METRIC(...)   .metric = {.type = METRIC_COUNTER, .name = __VA_ARGS__}
#define FIELD_HISTOGRAM_METRIC(...) .metric = {.type = METRIC_HISTOGRAM, .name = __VA_ARGS__}
#define FIELD_INFO_METRIC(...)      .metric = {.type = METRIC_INFO, .name = __VA_ARGS__}

/*
 * Define a getter from a single expression, which can refer to the object as `object` and to the
 * field context as `ctx`.
 */
#define FIELD_DEFINE_GETTER(type, name, struct_tag, expression)                                    \
    static type name(const struct field_context *ctx)                                              \
    {                                                                                              \
        const struct struct_tag *object = ctx->object;                                             \
        (void)object;                                                                              \
        return expression;                                                                         \
    }
#define FIELD_DEFINE_NUMBER_GETTER(name, struct_tag, expression)                                   \
    FIELD_DEFINE_GETTER(int64_t, name, struct_tag, expression)
#define FIELD_DEFINE_STRUCT_GETTER(name, struct_tag, expression)                                   \
    FIELD_DEFINE_GETTER(const void *, name, struct_tag, expression)
#define FIELD_DEFINE_TEXT_WRITER(name, struct_tag, expression)                                     \
    static void name(const struct field_context *ctx, FILE *out)                                   \
    {                                                                                              \
        const struct struct_tag *object = ctx->object;                                             \
        (void)object;                                                                              \
        fputs(expression, out);                                                                    \
    }

/*
 * Defines the function `wrapper_name`, which takes an int and calls the enum-to-string `function`.
 * Use it as a field's get_enum_name() callback.
 */
#define FIELD_DEFINE_ENUM_NAME_FN(wrapper_name, function, type)                                    \
    static const char *wrapper_name(int value)                                                     \
    {                                                                                              \
        return function((enum type)value);                                                         \
    }

#endif
