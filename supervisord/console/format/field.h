/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * field - a value of an object that regha shows, and everything needed to show it.
 *
 * Objects are of kinds: virtual routers, their addresses, registries, probes, nodes, processes and
 * so on. Each kind has one table of fields (fields_*.c), and a new field is one row in it. A row
 * says what the field is called, where in the object it is, its unit, when it is known, its metric
 * and, in a sentence, its meaning. Three renderers read the rows: field_table.c writes text,
 * JSON and HTML, metrics.c samples for Prometheus, manual/main.c the lists in regha-metrics(7).
 *
 * The objects belong to the world and are only read. A renderer begins a walk and calls each() of
 * the table; that calls field_visit() for one object after the other, which calls the renderer back,
 * and there field_read() gets the values. Nothing is kept from one walk to the next.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_FIELD_H
#define SUPERVISORD_CONSOLE_FORMAT_FIELD_H

#include <stddef.h>

#include "supervisord/console/format/metric.h"
#include "supervisord/world/event.h"
#include "supervisord/world/world.h"

struct show_baseline;

/* The object whose fields are read, and the moment. */
struct field_context {
    const struct world *world;
    struct monotime now;
    const char *name_filter;              /* name of the one object to show; NULL: all */
    uint64_t max_events;                  /* events to show */
    const struct show_baseline *baseline; /* what errors are counted from; NULL: from the start */
    uint64_t open_files, max_files;       /* of reghad; metrics_read_files() */
    const void *object;                   /* of the kind of its table */
    size_t index;                         /* which part of the object, where it has several */
};

enum field_kind {
    FIELD_KIND_NAME,    /* text, shown even if it is empty */
    FIELD_KIND_TEXT,    /* text; an empty one is no value */
    FIELD_KIND_DIGEST,  /* the same; people see the first characters */
    FIELD_KIND_ADDRESS, /* without its prefix */
    FIELD_KIND_ENUM,    /* one of those that name() has */
    FIELD_KIND_LIST,    /* words with a blank between them */
    FIELD_KIND_COUNTS,  /* a number for each that name() has; shown are those above 0 */

    FIELD_KIND_SUM, /* the same numbers, added up */
    FIELD_KIND_NUMBER,
    FIELD_KIND_ID,        /* a number; 0 is none */
    FIELD_KIND_KIBIBYTES, /* kept, and a metric, in bytes */

    FIELD_KIND_FLAG,
    FIELD_KIND_STATE, /* a word, and "unknown" while it is not known; a series for each */

    FIELD_KIND_DURATION, /* in nanoseconds, as are all that follow */
    FIELD_KIND_SINCE,    /* an instant of CLOCK_MONOTONIC, shown as the time since then */
    FIELD_KIND_AGO,      /* the same; 0: never */
    FIELD_KIND_QUANTILE, /* a histogram, shown as the span that `percent` of it do not exceed */
    FIELD_KIND_TIME,     /* CLOCK_REALTIME; 0: never */
};

/* Where in the object a value is. */
struct field_location {
    size_t offset, size_bytes;
    bool is_signed, is_pointer; /* an int; text that is elsewhere */
};

/* A value is known while holds() is not 0, or while this member is not 0. With neither: always. */
struct field_condition {
    int64_t (*holds)(const struct field_context *ctx);
    struct field_location location;
};

/* A getter of a number returns this if there is none. */
#define FIELD_NONE INT64_MIN

struct field_metric {
    enum metric_type type;
    const char *name;   /* NULL: the field is no metric */
    const char *labels; /* beyond the table's: "device, mac"; states, counts, texts have the last */
    struct field_condition known; /* instead of the field's own */
    void (*label)(const struct field_context *ctx,
                  struct metric_labels *labels); /* and the table's */
    /* Writes the series of an object that are not simply the value; and those of no object. */
    void (*emit)(const struct metric *metric, struct metric_labels *labels,
                 const struct field_context *ctx);
    void (*emit_extra)(const struct metric *metric, const struct field_context *ctx);
};

struct field {
    const char *key;   /* in JSON; NULL: only a metric */
    const char *title; /* above the column or beside the value; NULL: not for people */
    const char
        *detail_title; /* instead, where one object is shown alone; without a title: only there */
    enum field_kind kind;
    struct field_location location;
    /* Returns the struct that the place is in, if that is not the object; NULL: there is none. */
    const void *(*container)(const struct field_context *ctx);
    int64_t (*get_number)(const struct field_context *ctx);    /* or where it comes from */
    void (*write)(const struct field_context *ctx, FILE *out); /* or what writes the text or list */
    const char *(*name)(int value);
    int first, end; /* of those names */
    int percent;
    const char *forever_text; /* a time that never comes */
    void (*link)(const struct field_context *ctx,
                 FILE *out); /* the URL of a page about it; or nothing */
    struct field_condition known;
    struct field_metric metric;
    const char *help; /* a sentence, for the manual and for Prometheus */
};

struct field_walk {
    struct field_context ctx;
    void (*visit)(struct field_walk *walk); /* the renderer's */
    void *owner;                            /* the renderer */
    FILE *scratch;                          /* texts that are put together */
    char *text;
    size_t text_bytes;
};

struct field_table {
    const char *title;          /* "Virtual routers" */
    const char *command;        /* that shows it; NULL: there are only metrics */
    const char *empty_message;  /* what people read if there is no object */
    const struct field *fields; /* ended by one without help */
    void (*each)(struct field_walk *walk);
    /* Labels of every metric of the table; NULL: none. */
    void (*label)(const struct field_context *ctx, struct metric_labels *labels);
    const char *labels; /* their names, for the manual */
    bool is_compat;     /* metrics only with metrics.compat = "keepalived" */
};

/* A value as it was read. */
struct field_value {
    bool is_known;
    int64_t number;   /* spans, not instants, of SINCE, AGO and QUANTILE */
    const char *text; /* of texts and lists; until the next one is read */
};

/* Returns 0 or -ENOMEM. What `of` names of the object is set by each(). */
int field_start(struct field_walk *walk, const struct field_context *ctx);
/* Returns 0, or -ENOMEM if a text did not fit since the start. */
int field_end(struct field_walk *walk);

/* For each(): here is the next object. */
void field_visit(struct field_walk *walk, const void *object, size_t item_index);

/* Whether the part that it is in is there, and the condition holds: the field's or its metric's. */
bool field_is_known(const struct field_context *ctx, const struct field *field,
                    const struct field_condition *condition);

/* Only after that. */
struct field_value field_read(struct field_walk *walk, const struct field *field);

/* One of the numbers of a COUNTS or SUM, and what a QUANTILE is of. */
uint64_t field_count(const struct field_context *ctx, const struct field *field, int counter_index);
const struct histogram *field_histogram(const struct field_context *ctx, const struct field *field);

/* FIELD_NONE if there is no value yet, or it is above the last bound. */
int64_t field_quantile_ns(const struct histogram *histogram, int percent);

/*
 * how a row of a table of fields is written.
 *
 *     {"priority", "PRIORITY", FIELD_IS(NUMBER, world_router, status.priority),
 *      .known = FIELD_WHILE(world_router, known), FIELD_GAUGE("regha_vrrp_priority"),
 *      .help = "Priority that the virtual router advertises."},
 *
 * is a number of each virtual router that is known once `known` is true; a column, a key of JSON and
 * a metric. A value that is not simply there comes from a function of the table's file.
 */

/* The parts of a row. `member` may be a path: status.priority. */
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
    FIELD_VALUE(kind_suffix, struct_tag, member[0]), .name = (names), .first = (first_value),      \
                                                     .end = (count)
#define FIELD_QUANTILE(struct_tag, member, percentile)                                             \
    FIELD_VALUE(QUANTILE, struct_tag, member), .percent = (percentile)
#define FIELD_GET(kind_suffix, getter)   .kind = FIELD_KIND_##kind_suffix, .get_number = (getter)
#define FIELD_WRITE(kind_suffix, writer) .kind = FIELD_KIND_##kind_suffix, .write = (writer)

/* Conditions. */
#define FIELD_IF_SET(struct_tag, member)                                                           \
    {                                                                                              \
        .location = FIELD_LOCATION(struct_tag, member)                                             \
    }
#define FIELD_IF(function)                                                                         \
    {                                                                                              \
        .holds = (function)                                                                        \
    }

/* Metrics: name, labels, then other members of struct field_metric. */
#define FIELD_GAUGE(...)     .metric = {.type = METRIC_GAUGE, .name = __VA_ARGS__}
#define FIELD_COUNTER(...)   .metric = {.type = METRIC_COUNTER, .name = __VA_ARGS__}
#define FIELD_HISTOGRAM(...) .metric = {.type = METRIC_HISTOGRAM, .name = __VA_ARGS__}
#define FIELD_INFO(...)      .metric = {.type = METRIC_INFO, .name = __VA_ARGS__}

/* Functions for a row that are one expression. It reads the object as `it`, and the moment as `of`. */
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

/* name() of a row, made of a function that names the values of an enum. */
#define FIELD_DEFINE_NAMES(names, function, type)                                                  \
    static const char *names(int value)                                                            \
    {                                                                                              \
        return function((enum type)value);                                                         \
    }

#endif
