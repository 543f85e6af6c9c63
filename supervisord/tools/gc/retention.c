/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/retention.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "supervisord/tools/gc/untagged.h"

#define STATE_FILE_KEY "regha/gc-retention"
#define HEX_LENGTH     64
#define LINE_BYTES     (HEX_LENGTH + 1 + 19 + 1)
/* A tag from further in the future has a wrong timestamp, and must not displace other tags. */
#define CLOCK_SKEW_MAX_NS NS_PER_MINUTE
/* Up to this many manifests or tags can be out of order because of concurrent pushes. */
#define CONCURRENT_PUSHES_MAX 3

/* The combined effect of all rules that match a tag's repository. */
struct policy {
    bool has_rule, has_patterns, is_kept_by_pattern;
    uint32_t keep_last;
    int64_t keep_younger_than_ns;
};

static bool applies_to(const struct settings_retention_rule *rule,
                       const struct gc_repository *repository)
{
    /* An error of fnmatch() counts as a mismatch here, and as a match in get_policy(). */
    return fnmatch(rule->repository_pattern, repository->name, 0) == 0;
}

static struct policy get_policy(const struct settings_gc *settings, const struct gc_tag *tag)
{
    const struct gc_parsed_key key = gc_key_parse(tag->current_link.key);
    struct policy policy = {.has_rule = false};
    char name[GC_KEY_BYTES];

    snprintf(name, sizeof(name), "%.*s", (int)key.tag_length,
             tag->current_link.key + key.tag_offset);
    for (size_t i = 0; i < settings->retention_rule_count; i++) {
        const struct settings_retention_rule *rule = &settings->retention_rules[i];

        if (!applies_to(rule, tag->current_link.repository))
            continue;
        policy.has_rule = true;
        policy.has_patterns |= rule->tag_patterns_bytes > 0;
        policy.keep_last = MAX(policy.keep_last, rule->keep_last);
        policy.keep_younger_than_ns = MAX(policy.keep_younger_than_ns, rule->keep_younger_than_ns);
        for (size_t j = 0; j < rule->tag_patterns_bytes; j += strlen(rule->tag_patterns + j) + 1)
            policy.is_kept_by_pattern |= fnmatch(rule->tag_patterns + j, name, 0) != FNM_NOMATCH;
    }
    return policy;
}

/* Returns true unless the tag is named like a signature, is dangling, or was not in the last scan. */
static bool is_ordinary_tag(const struct gc_mark_state *mark, const struct gc_tag *tag)
{
    return tag->target && !tag->signed_blob && tag->current_link.fingerprint != 0 &&
           tag->current_link.last_seen_scan_number == mark->scan_number &&
           gc_plan_resolve_digest_alias(tag->target)->content_state == GC_CONTENT_VALID_MANIFEST;
}

static int compare_newest_first(const void *a, const void *b)
{
    const struct gc_tag *left = *(struct gc_tag *const *)a, *right = *(struct gc_tag *const *)b;

    return (left->written_ns < right->written_ns) - (left->written_ns > right->written_ns);
}

/* Returns the ordinary tags, newest first, in an array that the caller frees; NULL without memory. */
static struct gc_tag **sort_tags(const struct gc_mark_state *mark, size_t *ret_count)
{
    size_t count = 0;

    for (const struct gc_tag *tag = mark->graph.tags; tag; tag = tag->next)
        count++;
    struct gc_tag **tags = calloc(count + 1, sizeof(struct gc_tag *));
    if (!tags)
        return NULL;
    count = 0;
    for (struct gc_tag *tag = mark->graph.tags; tag; tag = tag->next)
        if (is_ordinary_tag(mark, tag))
            tags[count++] = tag;
    qsort(tags, count, sizeof(struct gc_tag *), compare_newest_first);
    for (struct gc_repository *repository = mark->graph.repositories; repository;
         repository = repository->next)
        repository->newest_tag_count = 0;
    *ret_count = count;
    return tags;
}

/*
 * Counts the tag, and returns true if a rule keeps it. Call for the tags in sorted order. A tag with the
 * same timestamp as the last of the newest is kept too, because their order is unknown.
 */
static bool count_and_check_if_kept(const struct gc_retention *retention, const struct gc_tag *tag)
{
    const struct policy policy = get_policy(&retention->job->settings, tag);
    struct gc_repository *repository = tag->current_link.repository;
    const int64_t age_ns = retention->now_ns - tag->written_ns;

    if (!policy.has_rule || age_ns < -CLOCK_SKEW_MAX_NS)
        return true;
    if (repository->newest_tag_count < policy.keep_last) {
        repository->newest_tag_count++;
        repository->oldest_counted_tag_ns = tag->written_ns;
    }
    return (policy.keep_last > 0 && tag->written_ns == repository->oldest_counted_tag_ns) ||
           policy.is_kept_by_pattern ||
           (policy.keep_younger_than_ns > 0 && age_ns < policy.keep_younger_than_ns);
}

static bool is_in_grace_period(const struct gc_retention *retention, const struct gc_tag *tag)
{
    return retention->now_ns - tag->written_ns < retention->job->settings.min_blob_age_ns;
}

/*
 * A push writes a manifest just before its first tag, so manifests and tags alternate in time. A
 * copy writes the manifests before all tags, or after many of them.
 */
static bool is_out_of_push_order(struct gc_tag *const *tags, size_t count, size_t i)
{
    const int64_t manifest_ns = gc_plan_resolve_digest_alias(tags[i]->target)->data_written_ns;

    return manifest_ns <= tags[count - 1]->written_ns ||
           manifest_ns >
               tags[i > CONCURRENT_PUSHES_MAX ? i - CONCURRENT_PUSHES_MAX : 0]->written_ns;
}

static bool has_reset_timestamps(const struct gc_retention *retention, struct gc_tag *const *tags,
                                 size_t count)
{
    size_t manifest_count = 0;
    bool affects_expired_tag = false;

    for (size_t i = 0; i < count; i++) {
        if (tags[i]->written_ns <= retention->confirmed_until_ns ||
            !is_out_of_push_order(tags, count, i))
            continue;
        affects_expired_tag |= tags[i]->is_expired;
        manifest_count += !tags[i]->target->is_visited;
        tags[i]->target->is_visited = true;
    }
    for (size_t i = 0; i < count; i++)
        tags[i]->target->is_visited = false;
    return affects_expired_tag && manifest_count > CONCURRENT_PUSHES_MAX;
}

static bool has_rules(const struct gc_job *job)
{
    return job->settings.retention_rule_count > 0 && job->repository_to_delete[0] == '\0';
}

static int apply_rules(struct gc_retention *retention)
{
    const struct settings_gc *settings = &retention->job->settings;
    size_t count;
    struct gc_tag **tags = sort_tags(retention->mark, &count);

    if (!tags)
        return gc_graph_fail_no_memory(retention->mark);
    for (struct gc_repository *repository = retention->mark->graph.repositories; repository;
         repository = repository->next)
        for (size_t i = 0; i < settings->retention_rule_count; i++)
            repository->allows_release |= applies_to(&settings->retention_rules[i], repository);
    for (size_t i = 0; i < count; i++) {
        const bool is_kept = count_and_check_if_kept(retention, tags[i]),
                   is_new = is_in_grace_period(retention, tags[i]);

        tags[i]->is_expired = !is_kept && !is_new;
        retention->report->tags_in_grace_period += !is_kept && is_new;
    }
    retention->has_reset_timestamps = has_reset_timestamps(retention, tags, count);
    free(tags);
    return 0;
}

/* Sets the report's warning if removing the expired tags needs the operator's confirmation. */
static void warn_of_risky_expiry(const struct gc_retention *retention)
{
    struct gc_report *report = retention->report;
    unsigned long long tag_count = 0, expired_count = 0;

    for (const struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next) {
        tag_count += tag->target && !tag->signed_blob;
        expired_count += gc_plan_is_expired_tag(tag) && !tag->signed_blob;
    }
    if (retention->has_reset_timestamps)
        snprintf(
            report->retention_warning, sizeof(report->retention_warning),
            "copying the storage seems to have reset the tags' timestamps, so the %llu expired "
            "tags might not be the oldest",
            expired_count);
    else if (2 * expired_count > tag_count)
        snprintf(report->retention_warning, sizeof(report->retention_warning),
                 "%llu of all %llu tags would be removed", expired_count, tag_count);
}

int gc_retention_expire_tags(struct gc_retention *retention)
{
    const struct gc_job *job = retention->job;
    const char *warning = retention->report->retention_warning;
    const int r = has_rules(job) ? apply_rules(retention) : 0;

    if (r < 0)
        return r;
    if (!job->is_confirmed)
        warn_of_risky_expiry(retention);
    else if (retention->has_reset_timestamps)
        retention->confirmed_until_ns = retention->now_ns;
    if (warning[0] != '\0' && !job->dry_run && !job->is_scheduled)
        return err_set(retention->mark->store->err, EPERM,
                       "%.160s; review them with --dry-run, then add --confirm", warning);
    for (struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next) {
        tag->is_expired &= warning[0] == '\0' || job->dry_run;
        if (gc_plan_is_expired_tag(tag))
            tag->target->is_released = true;
    }
    return job->dry_run ? 0 : gc_untagged_save_timestamps(retention->mark);
}

int gc_retention_review(struct gc_retention *retention)
{
    if (!has_rules(retention->job))
        return 0;
    size_t count;
    struct gc_tag **tags = sort_tags(retention->mark, &count);

    if (!tags)
        return gc_graph_fail_no_memory(retention->mark);
    for (struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next)
        tag->is_expired &= is_ordinary_tag(retention->mark, tag);
    for (size_t i = 0; i < count; i++)
        tags[i]->is_expired &=
            !count_and_check_if_kept(retention, tags[i]) && !is_in_grace_period(retention, tags[i]);
    free(tags);
    return 0;
}

void gc_retention_explain(const struct settings_gc *settings, const struct gc_tag *tag, char *text,
                          size_t size_bytes)
{
    const struct policy policy = get_policy(settings, tag);
    const struct duration age = duration_from_ns(policy.keep_younger_than_ns);
    char rank[48] = "", older[48] = "", all[128];

    if (policy.keep_last > 0)
        snprintf(rank, sizeof(rank), ", not among the newest %u", (unsigned)policy.keep_last);
    if (policy.keep_younger_than_ns > 0)
        snprintf(older, sizeof(older), ", older than %lld%s", (long long)age.count, age.unit);
    snprintf(all, sizeof(all), "%s%s%s", rank, older,
             policy.has_patterns ? ", not in keep_tags" : "");
    snprintf(text, size_bytes, "retention:%s", all + (all[0] == ','));
}

void gc_retention_parse_file(struct gc_retention *retention, const char *bytes, size_t length)
{
    for (size_t i = 0; i + LINE_BYTES <= length; i += LINE_BYTES) {
        char line[LINE_BYTES + 1] = "", digest[GC_KEY_DIGEST_BYTES] = GC_KEY_SHA256_PREFIX,
                               time_text[20];
        char *hex = digest + strlen(GC_KEY_SHA256_PREFIX);

        memcpy(line, bytes + i, LINE_BYTES);
        if (sscanf(line, "%64[0-9a-f] %19[0-9]", hex, time_text) != 2)
            return;
        const int64_t time_ns = strtoll(time_text, NULL, 10);
        struct gc_blob *blob = gc_graph_find_blob(retention->mark, digest);
        if (strspn(hex, "0") == HEX_LENGTH)
            retention->confirmed_until_ns = time_ns;
        else if (blob && blob->written_ns <= time_ns)
            blob->is_released = true;
    }
}

static int handle_file_content(void *owner, const struct gc_store_request *request,
                               const char *bytes, size_t length)
{
    (void)request;
    if (bytes)
        gc_retention_parse_file(owner, bytes, length);
    return 0;
}

int gc_retention_load(struct gc_retention *retention)
{
    struct gc_store *store = retention->mark->store;
    const struct gc_store_handlers handlers = {.owner = retention, .on_read = handle_file_content};
    int r = gc_untagged_load_timestamps(retention->mark);

    if (r < 0 || retention->job->task != GC_TASK_COLLECT)
        return r;
    retention->record.mark = retention->mark;
    r = gc_tag_record_load(&retention->record, retention->now_ns);
    if (r < 0 || !has_rules(retention->job))
        return r;
    r = gc_store_enqueue(store, GC_STORE_READ, NULL, STATE_FILE_KEY);
    return r < 0 ? r : gc_store_run_requests(store, &handlers);
}

static void write_lines(const struct gc_retention *retention, FILE *out)
{
    size_t lines_left = GC_STORE_OBJECT_BYTES_MAX / LINE_BYTES - 1;

    fprintf(out, "%0*d %019lld\n", HEX_LENGTH, 0, (long long)retention->confirmed_until_ns);
    for (const struct gc_blob *blob = retention->mark->graph.blobs; blob && lines_left > 0;
         blob = blob->next) {
        if (!blob->is_released || !blob->is_untagged || !gc_key_is_sha256(blob->digest))
            continue;
        fprintf(out, "%s %019lld\n", blob->digest + strlen(GC_KEY_SHA256_PREFIX),
                (long long)blob->written_ns);
        lines_left--;
    }
}

static int save_state(const struct gc_retention *retention)
{
    struct gc_store *store = retention->mark->store;
    char *content = NULL;
    size_t length;
    FILE *out = open_memstream(&content, &length);

    if (out)
        write_lines(retention, out);
    const int r = !out || fclose(out) != 0
                      ? err_set(store->err, ENOMEM, "out of memory")
                      : store->driver->write_object(store, STATE_FILE_KEY, content);
    free(content);
    /* Retention is needed most if the storage is full, and a lost line only keeps a manifest. */
    return gc_store_is_out_of_space(r) ? 0 : r;
}

int gc_retention_save(const struct gc_retention *retention)
{
    for (const struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next) {
        if (tag->entry && (gc_plan_is_removable_tag(tag) ||
                           (tag->is_signature && tag->signed_blob->is_garbage))) {
            tag->entry->state = GC_TAG_EXPIRED;
            tag->entry->ended_ns = retention->now_ns;
        }
    }
    const int r = gc_tag_record_save(&retention->record, 0);
    return r < 0 || !has_rules(retention->job) ? r : save_state(retention);
}
