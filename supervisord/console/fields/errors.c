/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/errors.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/fields/router.h"

struct count {
    char kind[16], object[64], description[40];
    uint64_t count;
};

struct show_baseline {
    size_t used_count, capacity;
    struct count *counts;
    bool out_of_memory;
};

FIELD_DEFINE_NAMES(drop_name, vrrp_message_drop_name, vrrp_drop)
FIELD_DEFINE_NAMES(reason_name, probe_verdict_reason_name, probe_failure_reason)
FIELD_DEFINE_NAMES(cause_name, registry_message_cause_name, registry_exit_cause)
FIELD_DEFINE_NAMES(frame_drop_name, vrrp_message_frame_drop_name, vrrp_frame_drop)

static void write_router_name(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;

    fprintf(out, "%s/%s", router->settings.params.name,
            fields_router_family_name(router->settings.params.family));
}

static void visit_interfaces(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->stray_count; i++)
        field_visit(walk, &walk->ctx.world->strays[i], i);
}

static void write_nothing(const struct field_context *ctx, FILE *out)
{
    (void)ctx, (void)out; /* Counters of this node itself are shown without an object name. */
}

static const struct field interface_fields[] = {{FIELD_VALUE(NAME, vrrp_strays, interface)}};
static const struct field_table interfaces = {.fields = interface_fields, .each = visit_interfaces};

/* The objects that have error counters, and a description of each counter. */
static const struct source {
    const char *kind;
    const struct field_table *table;
    void (*write)(const struct field_context *ctx,
                  FILE *out); /* Writes the object's name; NULL uses its first field. */
    struct field counters[5];
} sources[] = {
    {"router", &fields_router, write_router_name,
     .counters = {{"discarded", FIELD_COUNTS(COUNTS, world_router, counters.discarded, drop_name,
                                             VRRP_ACCEPTED + 1, VRRP_DROP_REASONS)},
                  {"adverts late", FIELD_VALUE(NUMBER, world_router, counters.adverts_late)},
                  {"send errors", FIELD_VALUE(NUMBER, world_router, counters.send_errors)},
                  {"addresses restored",
                   FIELD_VALUE(NUMBER, world_router, kernel_status.restored_count)}}},
    {"interface", &interfaces,
     .counters = {{"discarded", FIELD_COUNTS(COUNTS, vrrp_strays, discarded, drop_name,
                                             VRRP_ACCEPTED + 1, VRRP_DROP_REASONS)}}},
    {"probe", &fields_probe,
     .counters = {{"failed", FIELD_COUNTS(COUNTS, probe_state, failures, reason_name,
                                          PROBE_REASON_NONE + 1, PROBE_REASON_COUNT)}}},
    {"registry", &fields_registry,
     .counters = {{"ended",
                   FIELD_COUNTS(COUNTS, world_registry, status.exit_counts, cause_name,
                                REGISTRY_EXIT_KILLED_BY_LAUNCHER, REGISTRY_EXIT_CAUSE_COUNT)}}},
    /*
     * The drop reasons RECEIVER and INCARNATION are skipped because they are not errors. They occur
     * normally after a restart, until two nodes have exchanged their incarnation numbers.
     */
    {"node", &fields_node,
     .counters = {{"frames rejected",
                   FIELD_COUNTS(COUNTS, world_node, rejected_counts, frame_drop_name,
                                VRRP_FRAME_ACCEPTED + 1, VRRP_FRAME_RECEIVER)},
                  {"frames rejected",
                   FIELD_COUNTS(COUNTS, world_node, rejected_counts, frame_drop_name,
                                VRRP_FRAME_INCARNATION + 1, VRRP_FRAME_DROPS)}}},
    {"process", &fields_process,
     .counters = {{"restarted", FIELD_VALUE(NUMBER, world_process, restarts)},
                  {"stalled", FIELD_VALUE(NUMBER, world_process, state.stall_count)}}},
    {"reload", &fields_info, write_nothing,
     .counters = {{"refused", FIELD_VALUE(NUMBER, world, reload.failures)}}},
    {"command", &fields_info, write_nothing,
     .counters = {{"refused", FIELD_VALUE(NUMBER, world, command_counts[1])}}},
};

struct counter {
    struct show_baseline *list;
    const struct source *source;
};

static void append_count(struct show_baseline *list, const struct count *count)
{
    struct count *counts = list->counts;

    if (count->count == 0 || list->out_of_memory)
        return;
    if (list->used_count == list->capacity) {
        counts = reallocarray(counts, 2 * list->capacity + 16, sizeof(*counts));
        list->out_of_memory = !counts;
        if (!counts)
            return;
        list->counts = counts;
        list->capacity = 2 * list->capacity + 16;
    }
    counts[list->used_count++] = *count;
}

static void count_object(struct field_walk *walk)
{
    const struct counter *counter = walk->owner;
    const struct field name_field = {FIELD_WRITE(NAME, counter->source->write)};
    struct count count = {.count = 0};

    snprintf(count.kind, sizeof(count.kind), "%s", counter->source->kind);
    snprintf(count.object, sizeof(count.object), "%s",
             field_read(walk, counter->source->write ? &name_field : counter->source->table->fields)
                 .text);
    for (const struct field *field = counter->source->counters; field->key; field++) {
        for (int counter_index = field->first_counter; counter_index < field->end;
             counter_index++) {
            snprintf(count.description, sizeof(count.description), "%s %s", field->key,
                     field->name(counter_index));
            count.count = field_count(&walk->ctx, field, counter_index);
            append_count(counter->list, &count);
        }
        if (field->kind != FIELD_KIND_NUMBER)
            continue;
        snprintf(count.description, sizeof(count.description), "%s", field->key);
        count.count = (uint64_t)field_read(walk, field).number;
        append_count(counter->list, &count);
    }
}

struct show_baseline *fields_errors_baseline(const struct world *world)
{
    struct show_baseline *list = calloc(1, sizeof(*list));
    const struct field_context ctx = {.world = world};
    struct counter counter = {.list = list};
    struct field_walk walk = {.visit = count_object, .owner = &counter};

    if (!list || field_walk_start(&walk, &ctx) < 0) {
        free(list);
        return NULL;
    }
    for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
        counter.source = &sources[i];
        sources[i].table->each(&walk);
    }
    if (field_walk_end(&walk) == 0 && !list->out_of_memory)
        return list;
    fields_errors_free(list);
    return NULL;
}

void fields_errors_free(struct show_baseline *baseline)
{
    if (!baseline)
        return;
    free(baseline->counts);
    free(baseline);
}

/*
 * Returns the value saved by `clear counters`, which is subtracted from `current`. Returns 0 if the
 * counter has since been reset by a process restart.
 */
static uint64_t baseline_count(const struct show_baseline *baseline, const struct count *current)
{
    for (size_t i = 0; baseline && i < baseline->used_count; i++) {
        const struct count *saved = &baseline->counts[i];

        if (strcmp(saved->kind, current->kind) == 0 &&
            strcmp(saved->object, current->object) == 0 &&
            strcmp(saved->description, current->description) == 0)
            return saved->count <= current->count ? saved->count : 0;
    }
    return 0;
}

static void visit_errors(struct field_walk *walk)
{
    struct show_baseline *list = fields_errors_baseline(walk->ctx.world);

    for (size_t i = 0; list && i < list->used_count; i++) {
        struct count count = list->counts[i];

        count.count -= baseline_count(walk->ctx.baseline, &count);
        if (count.count > 0)
            field_visit(walk, &count, 0);
    }
    fields_errors_free(list);
}

static const struct field fields[] = {
    {"count", "COUNT", FIELD_VALUE(NUMBER, count, count),
     .help = "Occurrences since the last clear counters."},
    {"kind", "KIND", FIELD_VALUE(NAME, count, kind),
     .help = "Kind of object: router, probe, registry and so on."},
    {"object", "NAME", FIELD_VALUE(TEXT, count, object), .help = "Name of the object."},
    {"what", "WHAT", FIELD_VALUE(NAME, count, description), .help = "The error."},
    {.help = NULL},
};

const struct field_table fields_errors = {
    .title = "Errors",
    .command = "show errors",
    .empty_message = "no errors",
    .fields = fields,
    .each = visit_errors,
};
