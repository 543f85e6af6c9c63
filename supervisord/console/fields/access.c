/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The metrics of the requests that real clients have sent to this node. */
#include "supervisord/world/access.h"
#include "supervisord/console/fields/fields.h"

static void visit_operations(struct field_iterator *iterator)
{
    const struct world *world = iterator->ctx.world;

    for (size_t i = 0; i < world->registry_count; i++)
        for (size_t operation = 0; operation < ACCESS_OPERATION_COUNT; operation++)
            field_visit_object(iterator, world->registries[i], operation);
}

static void add_operation_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_registry *registry = ctx->object;

    metric_add_label(labels, "registry", registry->settings.params.name);
    metric_add_label(labels, "operation",
                     access_route_operation_name((enum access_operation)ctx->index));
}

static void write_source_samples(const struct metric *metric, struct metric_labels labels,
                                 const struct field_context *ctx, enum access_source source)
{
    const struct world_registry *registry = ctx->object;
    const uint64_t *counts = registry->access.ledger.request_counts[source][ctx->index];

    metric_add_label(&labels, "source", access_record_source_name(source));
    for (enum access_result result = 0; result < ACCESS_RESULT_COUNT; result++)
        if (source == ACCESS_SOURCE_REGISTRY || access_result_can_come_from_proxy(result))
            metric_write_integer_with_label(metric, &labels, "result", access_result_name(result),
                                            counts[result]);
}

static void write_request_samples(const struct metric *metric, struct metric_labels *labels,
                                  const struct field_context *ctx)
{
    const struct world_registry *registry = ctx->object;

    if (world_access_has_counts(registry, ctx->now))
        write_source_samples(metric, *labels, ctx, ACCESS_SOURCE_REGISTRY);
    if (registry->settings.has_node_proxy)
        write_source_samples(metric, *labels, ctx, ACCESS_SOURCE_PROXY);
}

FIELD_DEFINE_NUMBER_GETTER(has_counts, world_registry, world_access_has_counts(object, ctx->now))
FIELD_DEFINE_NUMBER_GETTER(get_bytes, world_registry,
                           (int64_t)object->access.ledger.bytes[ctx->index])
FIELD_DEFINE_STRUCT_GETTER(get_durations, world_registry,
                           &object->access.ledger.durations[ctx->index])

static const struct field access_fields[] = {
    {FIELD_COUNTER_METRIC("regha_client_requests_total", "source, result",
                          .write_samples = write_request_samples),
     .help = "Requests of clients that the registry or the node proxy has answered."},
    {FIELD_FROM_GETTER(NUMBER, get_bytes), .valid_if = FIELD_IF_GETTER_NONZERO(has_counts),
     FIELD_COUNTER_METRIC("regha_client_bytes_total"),
     .help = "Bytes in the bodies of the registry's finished requests and responses."},
    {.kind = FIELD_KIND_QUANTILE,
     .get_containing_struct = get_durations,
     .valid_if = FIELD_IF_GETTER_NONZERO(has_counts),
     FIELD_HISTOGRAM_METRIC("regha_client_request_duration_seconds"),
     .help = "Time that the registry took for a successful request, including the transfer."},
    {.help = NULL},
};

const struct field_table access_field_table = {
    .title = "Requests of clients",
    .fields = access_fields,
    .for_each_object = visit_operations,
    .add_labels = add_operation_labels,
    .label_names = "registry, operation",
};
