/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/gc_message.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/fnv.h"
#include "supervisord/policy/cache/cache.h"

enum {
    MESSAGE_TYPE_JOB = 64,
    MESSAGE_TYPE_REQUEST,
    MESSAGE_TYPE_REPLY,
    MESSAGE_TYPE_REPORT,
    MESSAGE_TYPE_STORAGE_PROBLEM,
    MESSAGE_TYPE_RETENTION_RULE,
    MESSAGE_TYPE_REMOVAL,
    MESSAGE_TYPE_USAGE,
    MESSAGE_TYPE_IMAGE,
};

static const struct wire_field job_fields[] = {
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.untagged_retention_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.min_blob_age_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.registry_pause_duration_ns, GC_MESSAGE_DURATION_MAX_NS),
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.unanswered_request_wait_ns, GC_MESSAGE_DURATION_MAX_NS),
    WIRE_INT_FIELD(gc_job, settings.max_requests_per_s),
    WIRE_BOOL_FIELD(gc_job, dry_run),
    WIRE_BOOL_FIELD(gc_job, reserved_flag),
    WIRE_BOOL_FIELD(gc_job, has_other_nodes),
    WIRE_BOUNDED_INT_FIELD(gc_job, lease_timeout_ns, GC_MESSAGE_DURATION_MAX_NS),
    WIRE_TEXT_FIELD(gc_job, node_name),
    WIRE_TEXT_FIELD(gc_job, node_list_digest),
    WIRE_BOOL_FIELD(gc_job, settings.has_consistent_listing),
    WIRE_BOOL_FIELD(gc_job, remove_dangling_tags),
    WIRE_BOUNDED_INT_FIELD(gc_job, task, GC_TASK_IMAGES),
    WIRE_BOOL_FIELD(gc_job, is_deep),
    WIRE_BOOL_FIELD(gc_job, should_repair),
    WIRE_BOOL_FIELD(gc_job, is_confirmed),
    WIRE_BOOL_FIELD(gc_job, is_scheduled),
    WIRE_INT_FIELD(gc_job, settings.verify_mib_per_s),
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.retention_rule_count, SETTINGS_GC_RETENTION_RULES_MAX),
    WIRE_TEXT_FIELD(gc_job, repository_to_delete),
    WIRE_BOOL_FIELD(gc_job, has_single_copy),
    WIRE_INT_FIELD(gc_job, reserved),
    WIRE_BOOL_FIELD(gc_job, applies_grace_to_uploads),
    WIRE_BOOL_FIELD(gc_job, should_remove_unreadable),
    WIRE_BOUNDED_INT_FIELD(gc_job, settings.keep_deleted_ns, INT64_MAX),
    WIRE_TEXT_FIELD(gc_job, settings.keep_file),
    WIRE_TEXT_FIELD(gc_job, restore.repository),
    WIRE_TEXT_FIELD(gc_job, restore.tag),
    WIRE_TEXT_FIELD(gc_job, restore.digest),
    WIRE_BOUNDED_INT_FIELD(gc_job, restore.run_s, INT64_MAX),
    WIRE_TEXT_FIELD(gc_job, report_pattern),
    WIRE_BOOL_FIELD(gc_job, is_traced),
    WIRE_INT_FIELD(gc_job, cache_limit_bytes),
    WIRE_BOUNDED_INT_FIELD(gc_job, cache_trim, CACHE_TRIM_HALF),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field request_fields[] = {
    WIRE_BOUNDED_INT_FIELD(gc_request, kind, GC_REQUEST_CHECK_REPLICAS),
    WIRE_BOOL_FIELD(gc_request, reserved),
    WIRE_INT_FIELD(gc_request, id),
    WIRE_BOUNDED_INT_FIELD(gc_request, duration_ns, GC_MESSAGE_DURATION_MAX_NS),
    WIRE_TEXT_FIELD(gc_request, registry),
    WIRE_TEXT_FIELD(gc_request, bundle_digest),
    WIRE_TEXT_FIELD(gc_request, node_list_digest),
    WIRE_INT_FIELD(gc_request, retention_hash),
    WIRE_INT_FIELD(gc_request, storage_hash),
    WIRE_INT_FIELD(gc_request, outcome),
    WIRE_BOOL_FIELD(gc_request, broken_tags.is_known),
    WIRE_INT_FIELD(gc_request, broken_tags.count),
    WIRE_TEXT_FIELD(gc_request, broken_tags.name),
    WIRE_TEXT_FIELD(gc_request, broken_tags.image_to_restore),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field reply_fields[] = {WIRE_TEXT_FIELD(gc_reply, refusal_reason),
                                                 WIRE_END_OF_FIELDS};

#define BLOB_TOTALS_WIRE_FIELDS(name)                                                              \
    WIRE_INT_FIELD(gc_report, name.blobs), WIRE_INT_FIELD(gc_report, name.bytes),                  \
        WIRE_INT_FIELD(gc_report, name.manifests)

static const struct wire_field report_fields[] = {
    WIRE_BOUNDED_INT_FIELD(gc_report, phase, GC_PHASE_COUNT - 1),
    BLOB_TOTALS_WIRE_FIELDS(stored),
    BLOB_TOTALS_WIRE_FIELDS(garbage),
    BLOB_TOTALS_WIRE_FIELDS(deleted),
    WIRE_INT_FIELD(gc_report, blobs_in_grace_period),
    WIRE_INT_FIELD(gc_report, untagged_manifests),
    WIRE_INT_FIELD(gc_report, request_count),
    WIRE_INT_FIELD(gc_report, reserved[0]),
    WIRE_INT_FIELD(gc_report, reserved[1]),
    WIRE_BOOL_FIELD(gc_report, may_have_deleted_objects),
    WIRE_BOOL_FIELD(gc_report, is_bucket_versioned),
    WIRE_TEXT_FIELD(gc_report, reason),
    WIRE_INT_FIELD(gc_report, tag_count),
    WIRE_INT_FIELD(gc_report, removed_tag_count),
    WIRE_INT_FIELD(gc_report, removed_repository_count),
    WIRE_INT_FIELD(gc_report, abandoned_upload_count),
    WIRE_INT_FIELD(gc_report, abandoned_upload_bytes),
    WIRE_INT_FIELD(gc_report, damaged_tag_count),
    WIRE_INT_FIELD(gc_report, finding_count),
    WIRE_INT_FIELD(gc_report, checksummed_bytes),
    WIRE_INT_FIELD(gc_report, bytes_to_checksum),
    WIRE_TEXT_FIELD(gc_report, retention_warning),
    WIRE_INT_FIELD(gc_report, tags_in_grace_period),
    BLOB_TOTALS_WIRE_FIELDS(undoable),
    WIRE_INT_FIELD(gc_report, restored_key_count),
    WIRE_BOUNDED_INT_FIELD(gc_report, waiting_ns, INT64_MAX),
    WIRE_INT_FIELD(gc_report, damaged_untagged_count),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field storage_problem_fields[] = {
    WIRE_TEXT_FIELD(gc_storage_problem, repository),
    WIRE_TEXT_FIELD(gc_storage_problem, tag),
    WIRE_TEXT_FIELD(gc_storage_problem, description),
    WIRE_TEXT_FIELD(gc_storage_problem, remedy),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field retention_rule_fields[] = {
    WIRE_TEXT_FIELD(settings_retention_rule, repository_pattern),
    WIRE_INT_FIELD(settings_retention_rule, keep_last),
    WIRE_BOUNDED_INT_FIELD(settings_retention_rule, keep_younger_than_ns, INT64_MAX),
    WIRE_VARIABLE_BYTES_FIELD(settings_retention_rule, tag_patterns, tag_patterns_bytes),
    WIRE_INT_FIELD(settings_retention_rule, keep_images),
    WIRE_BOUNDED_INT_FIELD(settings_retention_rule, untagged_retention_ns, INT64_MAX),
    WIRE_VARIABLE_BYTES_FIELD(settings_retention_rule, selected_tags, selected_tags_bytes),
    WIRE_VARIABLE_BYTES_FIELD(settings_retention_rule, excluded_repositories,
                              excluded_repositories_bytes),
    WIRE_TEXT_FIELD(settings_retention_rule, group_separator),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field removal_fields[] = {
    WIRE_TEXT_FIELD(gc_removal, repository),
    WIRE_TEXT_FIELD(gc_removal, tag),
    WIRE_TEXT_FIELD(gc_removal, digest),
    WIRE_TEXT_FIELD(gc_removal, reason),
    WIRE_BOUNDED_INT_FIELD(gc_removal, deleted_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(gc_removal, kept_until_ns, INT64_MAX),
    WIRE_BOOL_FIELD(gc_removal, is_by_gc),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field usage_fields[] = {
    WIRE_TEXT_FIELD(gc_repository_usage, name),
    WIRE_INT_FIELD(gc_repository_usage, tag_count),
    WIRE_INT_FIELD(gc_repository_usage, bytes),
    WIRE_INT_FIELD(gc_repository_usage, exclusive_bytes),
    WIRE_BOUNDED_INT_FIELD(gc_repository_usage, last_push_ns, INT64_MAX),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field image_fields[] = {
    WIRE_TEXT_FIELD(gc_image, repository),
    WIRE_TEXT_FIELD(gc_image, tag),
    WIRE_TEXT_FIELD(gc_image, digest),
    WIRE_INT_FIELD(gc_image, bytes),
    WIRE_BOUNDED_INT_FIELD(gc_image, pushed_ns, INT64_MAX),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout gc_message_image_layout = {MESSAGE_TYPE_IMAGE, 1, sizeof(struct gc_image),
                                                    image_fields, "gc image"};
const struct wire_layout gc_message_retention_rule_layout = {
    MESSAGE_TYPE_RETENTION_RULE, 1, sizeof(struct settings_retention_rule), retention_rule_fields,
    "gc retention rule"};
const struct wire_layout gc_message_removal_layout = {
    MESSAGE_TYPE_REMOVAL, 1, sizeof(struct gc_removal), removal_fields, "gc removal"};
const struct wire_layout gc_message_usage_layout = {
    MESSAGE_TYPE_USAGE, 1, sizeof(struct gc_repository_usage), usage_fields, "gc usage"};
const struct wire_layout gc_message_job_layout = {MESSAGE_TYPE_JOB, 1, sizeof(struct gc_job),
                                                  job_fields, "gc job"};
const struct wire_layout gc_message_request_layout = {
    MESSAGE_TYPE_REQUEST, 1, sizeof(struct gc_request), request_fields, "gc order"};
const struct wire_layout gc_message_reply_layout = {MESSAGE_TYPE_REPLY, 1, sizeof(struct gc_reply),
                                                    reply_fields, "gc answer"};
const struct wire_layout gc_message_report_layout = {
    MESSAGE_TYPE_REPORT, 1, sizeof(struct gc_report), report_fields, "gc report"};
const struct wire_layout gc_message_storage_problem_layout = {
    MESSAGE_TYPE_STORAGE_PROBLEM, 1, sizeof(struct gc_storage_problem), storage_problem_fields,
    "gc offender"};

int gc_message_send(int socket, const struct wire_layout *layout, const void *value)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(layout, value, bytes, sizeof(bytes));

    if (length < 0)
        return length;
    return send(socket, bytes, (size_t)length, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -errno : 0;
}

static uint64_t hash_bytes(uint64_t hash, const char *bytes, size_t length)
{
    return fnv64_add(fnv64_add_value(hash, length), bytes, length);
}

uint64_t gc_message_hash_rule(const struct settings_gc *settings,
                              const struct settings_retention_rule *rule)
{
    uint64_t hash = hash_bytes(FNV64_INIT, settings->keep_file, strlen(settings->keep_file));

    hash = fnv64_add_value(hash, rule->keep_last);
    hash = fnv64_add_value(hash, rule->keep_images);
    hash = fnv64_add_value(hash, (uint64_t)rule->keep_younger_than_ns);
    hash = fnv64_add_value(hash, (uint64_t)rule->untagged_retention_ns);
    hash = fnv64_add_value(hash, (uint8_t)rule->group_separator[0]);
    hash = hash_bytes(hash, rule->tag_patterns, rule->tag_patterns_bytes);
    hash = hash_bytes(hash, rule->selected_tags, rule->selected_tags_bytes);
    hash = hash_bytes(hash, rule->excluded_repositories, rule->excluded_repositories_bytes);
    hash = hash_bytes(hash, rule->repository_pattern, strlen(rule->repository_pattern));
    /* FNV is nearly linear, so without this step different sets of rules could have equal sums. */
    return fnv64_add_value(hash, hash >> 32);
}

bool gc_message_needs_lease(const struct gc_job *job)
{
    return !job->dry_run && !gc_message_is_eviction(job);
}

const char *gc_message_phase_name(enum gc_phase phase)
{
    static const char *const names[GC_PHASE_COUNT] = {"none",     "starting", "marking",
                                                      "sweeping", "done",     "failed"};

    return names[phase];
}
