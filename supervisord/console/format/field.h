/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format/field - describes one value that regha displays, with everything needed to render it.
 *
 * Each kind of object (virtual router, address, registry, probe, node, process and so on) has one
 * table of fields in fields/, and a new field is one more row there. A row gives the field's names,
 * its location in the object, its unit, the condition under which it is known, its metric and a
 * help sentence. Three renderers read the rows: field_table_write() produces text, JSON and HTML,
 * metrics.c produces Prometheus samples, and manual/main.c produces the lists in regha-metrics(7).
 *
 * The objects belong to the world and are only read. A renderer starts a "walk" and calls the
 * table's each(), which calls field_visit() for every object. That calls back into the renderer,
 * which gets the values with field_read(). Nothing is kept between walks.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_FIELD_H
#define SUPERVISORD_CONSOLE_FORMAT_FIELD_H

#include <stddef.h>

#include "supervisord/console/format/metric.h"
#include "supervisord/world/event.h"
#include "supervisord/world/world.h"

struct show_baseline;

/* The object whose fields are being read, and the parameters of the request. */
struct field_context {
    const struct world *world;
    struct monotime now;
    const char *name_filter;              /* Name of the single object to show; NULL shows all. */
    uint64_t max_events;                  /* Maximum number of events to show. */
    const struct show_baseline *baseline; /* Error counts to subtract; NULL counts from startup. */
    uint64_t open_files, max_files; /* File descriptors of reghad; see metrics_read_files(). */
    const void *object;             /* The current object; its type depends on the table. */
    size_t index; /* Selects an element of the object, such as one of its addresses. */
};

enum field_kind {
    FIELD_KIND_NAME,    /* String, shown even if empty. */
    FIELD_KIND_TEXT,    /* String; empty means no value. */
    FIELD_KIND_DIGEST,  /* Like TEXT, but abbreviated for human readers. */
    FIELD_KIND_ADDRESS, /* IP address without its prefix length. */
    FIELD_KIND_ENUM,    /* Enum value, shown as the result of name(). */
    FIELD_KIND_LIST,    /* Space-separated list. */
    FIELD_KIND_COUNTS,  /* One counter per enum value; only nonzero counters are shown. */

    FIELD_KIND_SUM, /* Like COUNTS, but shown as the total. */
    FIELD_KIND_NUMBER,
    FIELD_KIND_ID,        /* Number; 0 means no value. */
    FIELD_KIND_KIBIBYTES, /* Shown in KiB, but stored and exported as a metric in bytes. */

    FIELD_KIND_FLAG,
    FIELD_KIND_STATE, /* Enum value or "unknown"; its metric has one series per state. */

    FIELD_KIND_DURATION, /* Duration. This and all following kinds are in nanoseconds. */
    FIELD_KIND_SINCE,    /* CLOCK_MONOTONIC timestamp, shown as the elapsed time. */
    FIELD_KIND_AGO,      /* Like SINCE, but 0 means never. */
    FIELD_KIND_QUANTILE, /* Histogram, shown as its percentile `percent`. */
    FIELD_KIND_TIME,     /* CLOCK_REALTIME timestamp; 0 means never. */
};

/* Location and type of a value within its object. */
struct field_location {
    size_t offset, size_bytes;
    bool is_signed, is_pointer; /* The member is an int; the member is a pointer to a string. */
};

/*
 * A value is known if holds() returns nonzero or if the member at `location` is nonzero. If neither
 * is set, it is always known.
 */
struct field_condition {
    int64_t (*evaluate)(const struct field_context *ctx);
    struct field_location location;
};

/* Returned by a numeric getter if there is no value. */
#define FIELD_NONE INT64_MIN

struct field_metric {
    enum metric_type type;
    const char *name; /* NULL if the field is not exported as a metric. */
    /*
     * Labels in addition to the table's, such as "device, mac". The last one carries the state,
     * counter name or text.
     */
    const char *labels;
    struct field_condition known; /* If set, overrides the field's condition. */
    void (*label)(const struct field_context *ctx,
                  struct metric_labels *labels); /* If set, overrides the table's label(). */
    /*
     * Optional custom output: emit() writes the series of one object, and emit_extra() writes
     * series that belong to no object.
     */
    void (*emit)(const struct metric *metric, struct metric_labels *labels,
                 const struct field_context *ctx);
    void (*emit_extra)(const struct metric *metric, const struct field_context *ctx);
};

struct field {
    const char *key;   /* JSON key; NULL if the field is only a metric. */
    const char *title; /* Column heading or label; NULL hides the field in text and HTML. */
    /* Label in the single-object view. Without `title`, the field appears only there. */
    const char *detail_title;
    enum field_kind kind;
    struct field_location location;
    /*
     * Optional: returns the struct that `location` refers to if that is not the object itself, or
     * NULL if the struct does not exist.
     */
    const void *(*container)(const struct field_context *ctx);
    /* Getter for a number, used instead of `location`. */
    int64_t (*get_number)(const struct field_context *ctx);
    /* Writer for a string or list, used instead of `location`. */
    void (*write)(const struct field_context *ctx, FILE *out);
    const char *(*name)(int value);
    int first_counter, end; /* Range of the enum values for name(); `end` is exclusive. */
    int percent;
    const char *forever_text; /* Text shown for the timestamp INT64_MAX. */
    void (*link)(const struct field_context *ctx,
                 FILE *out); /* Optional: writes the URL of a page about the object. */
    struct field_condition known;
    struct field_metric metric;
    const char *help; /* One sentence for the manual and the Prometheus HELP line. */
};

struct field_walk {
    struct field_context ctx;
    void (*visit)(struct field_walk *walk); /* The renderer's callback for each object. */
    void *owner;                            /* The renderer's state. */
    FILE *scratch;                          /* Memory stream in which string values are built. */
    char *text;
    size_t text_bytes;
};

struct field_table {
    const char *title;          /* For example "Virtual routers". */
    const char *command;        /* Command that shows the table; NULL if it has only metrics. */
    const char *empty_message;  /* Message shown if there are no objects. */
    const struct field *fields; /* Terminated by a field whose `help` is NULL. */
    void (*each)(struct field_walk *walk);
    /* Adds the labels common to all metrics of the table; may be NULL. */
    void (*label)(const struct field_context *ctx, struct metric_labels *labels);
    const char *labels; /* Names of those labels, for the manual. */
    bool is_compat;     /* Export the metrics only if metrics.compat is "keepalived". */
};

/* Result of field_read(). */
struct field_value {
    bool is_known;
    int64_t number;   /* For SINCE, AGO and QUANTILE this is a duration. */
    const char *text; /* For strings and lists; valid until the next field_read(). */
};

/* Starts a walk. Returns 0 or -ENOMEM. The object in `ctx` is ignored, because each() sets it. */
int field_walk_start(struct field_walk *walk, const struct field_context *ctx);
/* Ends a walk. Returns -ENOMEM if building any string failed during the walk, otherwise 0. */
int field_walk_end(struct field_walk *walk);

/* Passes the next object to the renderer; called by a table's each(). */
void field_visit(struct field_walk *walk, const void *object, size_t item_index);

/*
 * Returns true if the struct that contains the field exists and `condition`, of the field or of its
 * metric, holds.
 */
bool field_is_known(const struct field_context *ctx, const struct field *field,
                    const struct field_condition *condition);

/* Reads the value. Call this only if field_is_known() returned true. */
struct field_value field_read(struct field_walk *walk, const struct field *field);

/* Return one counter of a COUNTS or SUM field, and the histogram of a QUANTILE field. */
uint64_t field_count(const struct field_context *ctx, const struct field *field, int counter_index);
const struct histogram *field_histogram(const struct field_context *ctx, const struct field *field);

/* Returns FIELD_NONE if the histogram is empty or the percentile is above the last bucket. */
int64_t field_quantile_ns(const struct histogram *histogram, int percent);

/*
 * Macros for writing the rows of a field table.
 *
 *     {"priority", "PRIORITY", FIELD_VALUE(NUMBER, world_router, status.priority),
 *      .known = FIELD_IF_SET(world_router, known), FIELD_GAUGE("regha_vrrp_priority"),
 *      .help = "Priority that the virtual router advertises."},
 *
 * This row describes a number in each virtual router that is valid once `known` is true. It yields
 * a column, a JSON key and a metric. A value that is not a plain struct member comes from a
 * function in the table's file.
 */

/* Building blocks of a row. `member` may be nested, such as status.priority. */
#define FIELD_MEMBER_EXPR(struct_tag, member) ((struct struct_tag *)0)->member
#define FIELD_LOCATION(struct_tag, member)                                                                            \
    {                                                                                                                 \
        .offset = offsetof(struct struct_tag, member), .size_bytes = sizeof(FIELD_MEMBER_EXPR(struct_tag, member)), \
        .is_signed = _Generic(&FIELD_MEMBER_EXPR(struct_tag, member), int * : true, default : false),        \
        .is_pointer = _Generic(&FIELD_MEMBER_EXPR(struct_tag, member), char ** : true, const char ** : true, \
                               default : false) \
    }
#define FIELD_VALUE(kind_suffix, struct_tag, member)                                               \
    .kind = FIELD_KIND_##kind_suffix, .location = FIELD_LOCATION(struct_tag, member)
#define FIELD_ENUM(struct_tag, member, names) FIELD_VALUE(ENUM, struct_tag, member), .name = (names)
#define FIELD_STATE(struct_tag, member, names, count)                                              \
    FIELD_VALUE(STATE, struct_tag, member), .name = (names), .end = (count)
#define FIELD_COUNTS(kind_suffix, struct_tag, member, names, first_value, count)                   \
    FIELD_VALUE(kind_suffix, struct_tag, member[0]),                                               \
        .name = (names), .first_counter = (first_value), .end = (count)
#define FIELD_QUANTILE(struct_tag, member, percentile)                                             \
    FIELD_VALUE(QUANTILE, struct_tag, member), .percent = (percentile)
#define FIELD_GET(kind_suffix, getter)   .kind = FIELD_KIND_##kind_suffix, .get_number = (getter)
#define FIELD_WRITE(kind_suffix, writer) .kind = FIELD_KIND_##kind_suffix, .write = (writer)

/* Conditions for `.known`. */
#define FIELD_IF_SET(struct_tag, member)                                                           \
    {                                                                                              \
        .location = FIELD_LOCATION(struct_tag, member)                                             \
    }
#define FIELD_IF(function)                                                                         \
    {                                                                                              \
        .evaluate = (function)                                                                     \
    }

/*
 * Metrics. The arguments are the name, the labels and then any other members of struct
 * field_metric.
 */
#define FIELD_GAUGE(...)     .metric = {.type = METRIC_GAUGE, .name = __VA_ARGS__}
#define FIELD_COUNTER(...)   .metric = {.type = METRIC_COUNTER, .name = __VA_ARGS__}
#define FIELD_HISTOGRAM(...) .metric = {.type = METRIC_HISTOGRAM, .name = __VA_ARGS__}
#define FIELD_INFO(...)      .metric = {.type = METRIC_INFO, .name = __VA_ARGS__}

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
#define FIELD_DEFINE_NUMBER(name, struct_tag, expression)                                          \
    FIELD_DEFINE_GETTER(int64_t, name, struct_tag, expression)
#define FIELD_DEFINE_CONTAINER(name, struct_tag, expression)                                       \
    FIELD_DEFINE_GETTER(const void *, name, struct_tag, expression)
#define FIELD_DEFINE_TEXT(name, struct_tag, expression)                                            \
    static void name(const struct field_context *ctx, FILE *out)                                   \
    {                                                                                              \
        const struct struct_tag *object = ctx->object;                                             \
        (void)object;                                                                              \
        fputs(expression, out);                                                                    \
    }

/* Defines the name() function of a row from a function that takes an enum. */
#define FIELD_DEFINE_NAMES(names, function, type)                                                  \
    static const char *names(int value)                                                            \
    {                                                                                              \
        return function((enum type)value);                                                         \
    }

#endif
