/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/registry.h"

#define GC_FIELD(kind, member) FIELD_FROM_MEMBER(kind, world_registry, gc.member)
#define LAST_GC_RUN_FIELD(kind, member)                                                            \
    GC_FIELD(kind, report.member),                                                                 \
        .valid_if = FIELD_IF_MEMBER_NONZERO(world_registry, gc.report.phase)

FIELD_DEFINE_ENUM_NAME_FN(get_gc_phase_name, gc_message_phase_name, gc_phase)
FIELD_DEFINE_NUMBER_GETTER(is_gc_postponed, world_registry,
                           object->gc.postponement_reason[0] != '\0')
FIELD_DEFINE_NUMBER_GETTER(is_removal_unfinished, world_registry, object->gc.interrupted_at.ns != 0)

FIELD_DEFINE_NUMBER_GETTER(get_cache_bytes, world_registry, (int64_t)object->cache.size_mib << 20)
FIELD_DEFINE_NUMBER_GETTER(get_cache_limit_bytes, world_registry,
                           (int64_t)object->settings.cache.size_mib << 20)

static void write_gc_summary(const struct field_context *ctx, FILE *out)
{
    const struct world_registry *registry = ctx->object;
    char summary[WORLD_GC_SUMMARY_BYTES];

    if (registry->gc.interrupted_at.ns != 0 && !registry->gc.is_running)
        fprintf(out, "an interrupted run is not finished yet%s%s",
                registry->gc.resume_error[0] != '\0' ? ": " : "", registry->gc.resume_error);
    else
        fputs(world_gc_format_summary(&registry->gc, summary), out);
}

static void write_repository_samples(const struct metric *metric, struct metric_labels *labels,
                                     const struct field_context *ctx,
                                     uint64_t (*get_value)(const struct gc_repository_usage *usage))
{
    const struct world_gc *gc = &((const struct world_registry *)ctx->object)->gc;

    if (!ctx->world->settings->metrics.shows_names)
        return;
    for (size_t i = 0; i < gc->largest_repository_count; i++)
        metric_write_integer_with_label(metric, labels, "repository",
                                        gc->largest_repositories[i].name,
                                        get_value(&gc->largest_repositories[i]));
}

/* Defines write_NAME_samples() for an expression of a repository's `usage`. */
#define DEFINE_REPOSITORY_SAMPLES(name, expression)                                                \
    static uint64_t get_##name(const struct gc_repository_usage *usage)                            \
    {                                                                                              \
        return expression;                                                                         \
    }                                                                                              \
    static void write_##name##_samples(const struct metric *metric, struct metric_labels *labels,  \
                                       const struct field_context *ctx)                            \
    {                                                                                              \
        write_repository_samples(metric, labels, ctx, get_##name);                                 \
    }

DEFINE_REPOSITORY_SAMPLES(size, usage->bytes)
DEFINE_REPOSITORY_SAMPLES(exclusive_size, usage->exclusive_bytes)
DEFINE_REPOSITORY_SAMPLES(tag_count, usage->tag_count)
DEFINE_REPOSITORY_SAMPLES(last_push, (uint64_t)(usage->last_push_ns / NS_PER_S))

static const struct field gc_fields[] = {
    {"registry", "REGISTRY", FIELD_FROM_MEMBER(STRING, world_registry, settings.params.name),
     .help = "Name of the registry."},
    {"phase", "PHASE", FIELD_FROM_ENUM_MEMBER(world_registry, gc.report.phase, get_gc_phase_name),
     .help = "Phase of the latest garbage collection: none, starting, marking, sweeping, done or "
             "failed."},
    {"running", NULL, GC_FIELD(FLAG, is_running), FIELD_GAUGE_METRIC("regha_gc_running"),
     .help = "Whether garbage collection is running on this node."},
    {"dry_run", NULL, GC_FIELD(FLAG, dry_run),
     .help = "Whether the latest collection is a dry run."},
    {"unfinished", NULL, FIELD_FROM_GETTER(FLAG, is_removal_unfinished),
     FIELD_GAUGE_METRIC("regha_gc_unfinished"),
     .help = "Whether an interrupted garbage collection on any node has yet to be finished."},
    {"resume_error", NULL, GC_FIELD(OPTIONAL_STRING, resume_error),
     .help = "Why this node's last attempt to finish an interrupted collection failed."},
    {"stored_blobs", NULL, LAST_GC_RUN_FIELD(NUMBER, stored.blobs),
     .help = "Blobs that the latest collection found."},
    {"stored_bytes", NULL, LAST_GC_RUN_FIELD(NUMBER, stored.bytes),
     FIELD_GAUGE_METRIC("regha_gc_stored_bytes"),
     .help = "Size of the blobs that the latest collection found."},
    {"garbage_blobs", NULL, LAST_GC_RUN_FIELD(NUMBER, garbage.blobs),
     .help = "Blobs that the latest collection found to be garbage."},
    {"garbage_manifests", NULL, LAST_GC_RUN_FIELD(NUMBER, garbage.manifests),
     .help = "Untagged manifests that the latest garbage collection found to be garbage."},
    {"garbage_bytes", NULL, LAST_GC_RUN_FIELD(NUMBER, garbage.bytes),
     FIELD_GAUGE_METRIC("regha_gc_garbage_bytes"),
     .help = "Size of the garbage that the latest collection found."},
    {"deleted_blobs", NULL, LAST_GC_RUN_FIELD(NUMBER, deleted.blobs),
     .help = "Blobs that the latest collection deleted."},
    {"deleted_bytes", NULL, LAST_GC_RUN_FIELD(NUMBER, deleted.bytes),
     .help = "Size of the blobs that the latest collection deleted."},
    {"spared_blobs", NULL, LAST_GC_RUN_FIELD(NUMBER, blobs_in_grace_period),
     .help = "Unreferenced blobs that were kept because they are within the grace period."},
    {"untagged_manifests", NULL, LAST_GC_RUN_FIELD(NUMBER, untagged_manifests),
     .help = "Untagged manifests that were kept."},
    {"requests", NULL, LAST_GC_RUN_FIELD(NUMBER, request_count),
     .help = "Requests that the latest garbage collection sent to the storage."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_registry, gc.outcome_counts, get_gc_phase_name,
                              GC_PHASE_DONE, GC_PHASE_COUNT),
     FIELD_COUNTER_METRIC("regha_gc_collections_total", "result"),
     .help = "Garbage collections on this node, excluding dry runs, by result."},
    {GC_FIELD(NUMBER, freed_bytes), FIELD_COUNTER_METRIC("regha_gc_freed_bytes_total"),
     .help = "Size of the blobs that collections on this node deleted."},
    {GC_FIELD(NUMBER, removed_tag_count), FIELD_COUNTER_METRIC("regha_gc_removed_tags_total"),
     .help = "Tags that collections on this node removed."},
    {"removed_tags", NULL, LAST_GC_RUN_FIELD(NUMBER, removed_tag_count),
     .help = "Tags that the latest collection removed, or would remove."},
    {"abandoned_upload_bytes", NULL, LAST_GC_RUN_FIELD(NUMBER, abandoned_upload_bytes),
     FIELD_GAUGE_METRIC("regha_gc_abandoned_upload_bytes"),
     .help = "Size of the abandoned uploads that the latest collection found."},
    {"retention_skipped", NULL, GC_FIELD(FLAG, is_retention_skipped),
     FIELD_GAUGE_METRIC("regha_gc_retention_skipped"),
     .help = "Whether the last garbage collection skipped deleting old tags, because that needs "
             "reghactl gc --confirm."},
    {FIELD_GAUGE_METRIC("regha_repository_bytes", "repository",
                        .write_samples = write_size_samples),
     .help = "Size of each of the 20 largest repositories, as of the last garbage collection or "
             "reghactl usage on this node. All metrics of repositories need metrics.names."},
    {FIELD_GAUGE_METRIC("regha_repository_exclusive_bytes", "repository",
                        .write_samples = write_exclusive_size_samples),
     .help = "Size of the blobs that only this repository uses."},
    {FIELD_GAUGE_METRIC("regha_repository_tags", "repository",
                        .write_samples = write_tag_count_samples),
     .help = "Tags in the repository."},
    {FIELD_GAUGE_METRIC("regha_repository_last_push_timestamp_seconds", "repository",
                        .write_samples = write_last_push_samples),
     .help = "When a manifest or tag was last pushed to the repository."},
    {"cache_bytes", NULL, FIELD_FROM_GETTER(NUMBER, get_cache_bytes),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world_registry, cache.measured_s),
     FIELD_GAUGE_METRIC("regha_cache_bytes"),
     .help = "Size of a pull-through cache at its latest measurement, rounded up to MiB."},
    {"cache_limit_bytes", NULL, FIELD_FROM_GETTER(NUMBER, get_cache_limit_bytes),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world_registry, settings.cache.size_mib),
     FIELD_GAUGE_METRIC("regha_cache_limit_bytes"),
     .help = "Size above which a pull-through cache removes images."},
    {"last_success", NULL, GC_FIELD(WALL_TIME, last_success_wall_ns),
     FIELD_GAUGE_METRIC("regha_gc_last_success_timestamp_seconds"),
     .help = "When a garbage collection on this node last succeeded."},
    {"last_complete", "LAST SUCCESS", GC_FIELD(WALL_TIME, lag.completed_ns),
     FIELD_GAUGE_METRIC("regha_gc_last_complete_timestamp_seconds"),
     .help = "When any node last collected the whole storage without skipping retention."},
    {"next", "NEXT", GC_FIELD(WALL_TIME, next_run_wall_ns),
     .help = "When the Active node begins the next scheduled collection."},
    {"postponed", "POSTPONED", GC_FIELD(OPTIONAL_STRING, postponement_reason),
     .help = "Why a scheduled garbage collection has not started although it is due."},
    {FIELD_FROM_GETTER(FLAG, is_gc_postponed), FIELD_GAUGE_METRIC("regha_gc_postponed"),
     .help = "Whether a scheduled garbage collection is due but cannot start."},
    {"text", "RESULT", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_gc_summary),
     .help = "Progress or result of the latest collection."},
    {.help = NULL},
};

const struct field_table gc_field_table = {
    .title = "Garbage collection",
    .show_command = "show gc",
    .empty_message = "no registries",
    .fields = gc_fields,
    .for_each_object = fields_registry_visit_all_registries,
    .add_labels = fields_registry_add_metric_label,
    .label_names = "registry",
};
