/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/error_counters.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/console/fields/router.h"

struct count {
    char kind[16], object[64], description[40];
    uint64_t count;
};

struct error_count_snapshot {
    size_t used_count, capacity;
    struct count *counts;
    bool is_out_of_memory;
};

FIELD_DEFINE_ENUM_NAME_FN(get_advert_drop_reason_name, vrrp_message_drop_name, vrrp_drop_reason)
FIELD_DEFINE_ENUM_NAME_FN(get_probe_failure_reason_name, probe_verdict_reason_name,
                          probe_failure_reason)
FIELD_DEFINE_ENUM_NAME_FN(get_registry_exit_cause_name, registry_message_exit_cause_name,
                          registry_exit_cause)
FIELD_DEFINE_ENUM_NAME_FN(get_heartbeat_drop_reason_name, vrrp_message_heartbeat_drop_name,
                          vrrp_heartbeat_drop)

static void write_router_name(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;

    fprintf(out, "%s/%s", router->settings.params.name,
            fields_router_get_ip_family_name(router->settings.params.family));
}

static void visit_interfaces(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->unmatched_interface_count; i++)
        field_visit_object(iterator, &iterator->ctx.world->unmatched_counters[i], i);
}

static void write_no_object_name(const struct field_context *ctx, FILE *out)
{
    (void)ctx, (void)out; /* Counters of this node itself are shown without an object name. */
}

static const struct field interface_fields[] = {
    {FIELD_FROM_MEMBER(STRING, vrrp_unmatched_counters, interface)}};
static const struct field_table interface_field_table = {.fields = interface_fields,
                                                         .for_each_object = visit_interfaces};

/* The kinds of objects that have error counters, and a description of each counter. */
static const struct error_counter_group {
    const char *object_kind;
    const struct field_table *table;
    /* Writes the object's name. If NULL, the first field of `table` is the name. */
    void (*write_object_name)(const struct field_context *ctx, FILE *out);
    struct field counters[5];
} error_counter_groups[] = {
    {"router", &router_field_table, write_router_name,
     .counters = {{"discarded",
                   FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_router, counters.discarded,
                                            get_advert_drop_reason_name, VRRP_ACCEPTED + 1,
                                            VRRP_DROP_REASON_COUNT)},
                  {"adverts late", FIELD_FROM_MEMBER(NUMBER, world_router, counters.adverts_late)},
                  {"send errors", FIELD_FROM_MEMBER(NUMBER, world_router, counters.send_errors)},
                  {"addresses restored",
                   FIELD_FROM_MEMBER(NUMBER, world_router, address_status.readded_address_count)}}},
    {"interface", &interface_field_table,
     .counters = {{"discarded",
                   FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, vrrp_unmatched_counters, discarded,
                                            get_advert_drop_reason_name, VRRP_ACCEPTED + 1,
                                            VRRP_DROP_REASON_COUNT)}}},
    {"probe", &probe_field_table,
     .counters = {{"failed", FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, probe_state, failure_counts,
                                                      get_probe_failure_reason_name,
                                                      PROBE_REASON_NONE + 1, PROBE_REASON_COUNT)}}},
    {"registry", &registry_field_table,
     .counters = {{"ended", FIELD_FROM_COUNTER_ARRAY(
                                COUNTER_ARRAY, world_registry, status.exit_counts,
                                get_registry_exit_cause_name, REGISTRY_EXIT_KILLED_BY_LAUNCHER,
                                REGISTRY_EXIT_CAUSE_COUNT)}}},
    /*
     * Two ranges of drop reasons are listed, to leave out VRRP_HEARTBEAT_WRONG_RECEIVER and
     * VRRP_HEARTBEAT_UNVERIFIED_SENDER. Such drops are normal for a short time after either node
     * restarts, so they are not errors.
     */
    {"node", &node_field_table,
     .counters = {{"frames rejected",
                   FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_node, rejected_heartbeat_counts,
                                            get_heartbeat_drop_reason_name,
                                            VRRP_HEARTBEAT_ACCEPTED + 1,
                                            VRRP_HEARTBEAT_WRONG_RECEIVER)},
                  {"frames rejected",
                   FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_node, rejected_heartbeat_counts,
                                            get_heartbeat_drop_reason_name,
                                            VRRP_HEARTBEAT_UNVERIFIED_SENDER + 1,
                                            VRRP_HEARTBEAT_DROP_REASON_COUNT)}}},
    {"process", &process_field_table,
     .counters = {{"restarted", FIELD_FROM_MEMBER(NUMBER, world_process, restart_count)},
                  {"stalled", FIELD_FROM_MEMBER(NUMBER, world_process, stats.loop_stall_count)}}},
    {"reload", &node_info_field_table, write_no_object_name,
     .counters = {{"refused", FIELD_FROM_MEMBER(NUMBER, world, reload_stats.failure_count)}}},
    {"command", &node_info_field_table, write_no_object_name,
     .counters = {{"refused", FIELD_FROM_MEMBER(NUMBER, world, command_counts[1])}}},
};

struct error_collector {
    struct error_count_snapshot *snapshot;
    const struct error_counter_group *counter_group;
};

static void append_error_count(struct error_count_snapshot *snapshot, const struct count *count)
{
    struct count *counts = snapshot->counts;

    if (count->count == 0 || snapshot->is_out_of_memory)
        return;
    if (snapshot->used_count == snapshot->capacity) {
        counts = reallocarray(counts, 2 * snapshot->capacity + 16, sizeof(*counts));
        snapshot->is_out_of_memory = !counts;
        if (!counts)
            return;
        snapshot->counts = counts;
        snapshot->capacity = 2 * snapshot->capacity + 16;
    }
    counts[snapshot->used_count++] = *count;
}

static void collect_object_error_counts(struct field_iterator *iterator)
{
    const struct error_collector *collector = iterator->owner;
    const struct field name_field = {
        FIELD_FROM_TEXT_WRITER(STRING, collector->counter_group->write_object_name)};
    struct count count = {.count = 0};

    snprintf(count.kind, sizeof(count.kind), "%s", collector->counter_group->object_kind);
    strbuf_format_message(count.object, sizeof(count.object), "%s",
                          field_read_value(iterator, collector->counter_group->write_object_name
                                                         ? &name_field
                                                         : collector->counter_group->table->fields)
                              .text);
    for (const struct field *field = collector->counter_group->counters; field->json_key; field++) {
        for (int counter_index = field->enum_first; counter_index < field->enum_end;
             counter_index++) {
            strbuf_format_message(count.description, sizeof(count.description), "%s %s",
                                  field->json_key, field->get_enum_name(counter_index));
            count.count = field_get_counter(&iterator->ctx, field, counter_index);
            append_error_count(collector->snapshot, &count);
        }
        if (field->kind != FIELD_KIND_NUMBER)
            continue;
        strbuf_format_message(count.description, sizeof(count.description), "%s", field->json_key);
        count.count = (uint64_t)field_read_value(iterator, field).number;
        append_error_count(collector->snapshot, &count);
    }
}

struct error_count_snapshot *error_counters_take_snapshot(const struct world *world)
{
    struct error_count_snapshot *snapshot = calloc(1, sizeof(*snapshot));
    const struct field_context ctx = {.world = world};
    struct error_collector collector = {.snapshot = snapshot};
    struct field_iterator iterator = {.visit = collect_object_error_counts, .owner = &collector};

    if (!snapshot || field_iterator_start(&iterator, &ctx) < 0) {
        free(snapshot);
        return NULL;
    }
    for (size_t i = 0; i < ARRAY_SIZE(error_counter_groups); i++) {
        collector.counter_group = &error_counter_groups[i];
        error_counter_groups[i].table->for_each_object(&iterator);
    }
    if (field_iterator_end(&iterator) == 0 && !snapshot->is_out_of_memory)
        return snapshot;
    error_counters_free_snapshot(snapshot);
    return NULL;
}

void error_counters_free_snapshot(struct error_count_snapshot *snapshot)
{
    if (!snapshot)
        return;
    free(snapshot->counts);
    free(snapshot);
}

/*
 * Returns the value that the counter `current` had at the last `clear counters`. Returns 0 if a
 * process restart has reset the counter since.
 */
static uint64_t get_count_at_last_clear(const struct error_count_snapshot *snapshot,
                                        const struct count *current)
{
    for (size_t i = 0; snapshot && i < snapshot->used_count; i++) {
        const struct count *saved_entry = &snapshot->counts[i];

        if (strcmp(saved_entry->kind, current->kind) == 0 &&
            strcmp(saved_entry->object, current->object) == 0 &&
            strcmp(saved_entry->description, current->description) == 0)
            return saved_entry->count <= current->count ? saved_entry->count : 0;
    }
    return 0;
}

static void visit_nonzero_error_counters(struct field_iterator *iterator)
{
    struct error_count_snapshot *snapshot = error_counters_take_snapshot(iterator->ctx.world);

    for (size_t i = 0; snapshot && i < snapshot->used_count; i++) {
        struct count count = snapshot->counts[i];

        count.count -= get_count_at_last_clear(iterator->ctx.error_counts_at_last_clear, &count);
        if (count.count > 0)
            field_visit_object(iterator, &count, 0);
    }
    error_counters_free_snapshot(snapshot);
}

static const struct field error_count_fields[] = {
    {"count", "COUNT", FIELD_FROM_MEMBER(NUMBER, count, count),
     .help = "Occurrences since the process started, or since an operator ran reghactl clear "
             "counters."},
    {"kind", "KIND", FIELD_FROM_MEMBER(STRING, count, kind),
     .help = "Kind of object: router, probe, registry and so on."},
    {"object", "NAME", FIELD_FROM_MEMBER(OPTIONAL_STRING, count, object),
     .help = "Name of the object."},
    {"what", "ERROR", FIELD_FROM_MEMBER(STRING, count, description), .help = "The error."},
    {.help = NULL},
};

const struct field_table error_count_field_table = {
    .title = "Errors",
    .show_command = "show errors",
    .empty_message = "no errors",
    .fields = error_count_fields,
    .for_each_object = visit_nonzero_error_counters,
};
