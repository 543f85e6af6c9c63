/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/retention.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/retention/guard.h"
#include "supervisord/tools/gc/retention/keep_file.h"
#include "supervisord/tools/gc/retention/rules.h"
#include "supervisord/tools/gc/untagged.h"

#define STATE_FILE_KEY "regha/gc-retention"
#define HEX_LENGTH     64
#define LINE_BYTES     (HEX_LENGTH + 1 + 19 + 1)

static bool deletes_on_request(const struct gc_job *job)
{
    return job->repository_to_delete[0] != '\0';
}

static bool has_rules(const struct gc_job *job)
{
    return job->settings.retention_rule_count > 0 && !deletes_on_request(job);
}

static void assign_rules(const struct settings_gc *settings, struct gc_repository *repository)
{
    for (size_t i = 0; i < settings->retention_rule_count; i++) {
        const struct settings_retention_rule *rule = &settings->retention_rules[i];

        if (!gc_rules_applies_to(rule, repository->name))
            continue;
        repository->allows_release = true;
        repository->rules_hash += gc_message_hash_rule(settings, rule);
        repository->untagged_retention_ns =
            MAX(repository->untagged_retention_ns, rule->untagged_retention_ns);
    }
}

/* The complement differs from the hash of a repository to which all rules apply. */
static uint64_t hash_rule_list(const struct settings_gc *settings)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < settings->retention_rule_count; i++)
        sum += gc_message_hash_rule(settings, &settings->retention_rules[i]);
    return ~sum;
}

int gc_retention_parse_file(void *owner, const char *bytes, size_t length)
{
    struct gc_retention *retention = owner;

    for (size_t i = 0; i + LINE_BYTES <= length; i += LINE_BYTES) {
        char line[LINE_BYTES + 1] = "", digest[STORE_KEY_DIGEST_BYTES] = STORE_KEY_SHA256_PREFIX,
                               time_text[20];
        char *hex = digest + strlen(STORE_KEY_SHA256_PREFIX);

        memcpy(line, bytes + i, LINE_BYTES);
        if (sscanf(line, "%64[0-9a-f] %19[0-9]", hex, time_text) != 2)
            break;
        const int64_t time_ns = strtoll(time_text, NULL, 10);
        const uint64_t hash = strtoull(hex, NULL, 16);
        struct gc_blob *blob = gc_graph_find_blob(retention->mark, digest);
        if (hash == 0)
            retention->trusted_until_ns = time_ns;
        else if (time_ns == 0 && hash == retention->rule_list_hash)
            retention->is_rule_list_confirmed = true;
        else if (blob && blob->written_ns <= time_ns)
            gc_plan_release_manifest(blob, NULL);
        for (struct gc_repository *repository = retention->mark->graph.repositories;
             repository && time_ns == 0 && hash != 0; repository = repository->next)
            repository->has_confirmed_rules |= repository->rules_hash == hash;
    }
    return 0;
}

/* Returns true if a tag such as "prod" kept the image after `expired`, until a client changed it. */
static bool was_left_by_later_tag(const struct gc_tag_record *record,
                                  const struct gc_tag_entry *expired)
{
    for (const struct gc_tag_entry *entry = record->entries; entry; entry = entry->next)
        if (entry->state != GC_TAG_EXPIRED && entry->ended_ns > expired->ended_ns &&
            strcmp(entry->digest, expired->digest) == 0 &&
            strcmp(entry->repository, expired->repository) == 0)
            return true;
    return false;
}

/* A manifest can outlive its expired tag by many runs, while another repository has a tag for it. */
static void release_manifests_of_former_tags(const struct gc_tag_record *record)
{
    for (const struct gc_tag_entry *entry = record->entries; entry; entry = entry->next) {
        struct gc_blob *manifest =
            entry->state == GC_TAG_EXPIRED ? gc_graph_find_blob(record->mark, entry->digest) : NULL;

        for (const struct gc_link_file *link = manifest ? manifest->links : NULL; link;
             link = link->next)
            if (link->kind == STORE_KEY_REVISION_LINK &&
                link->written_ns <= entry->link_written_ns &&
                strcmp(link->repository->name, entry->repository) == 0 &&
                !was_left_by_later_tag(record, entry))
                gc_plan_release_manifest(manifest, link->repository);
    }
}

/* A manifest that a client has deleted has no link to show that it was used again since its record. */
static void restart_undo_period_of_reused_manifests(const struct gc_tag_record *record)
{
    for (const struct gc_tag_entry *entry = record->entries; entry; entry = entry->next) {
        struct gc_blob *manifest = gc_graph_find_blob(record->mark, entry->digest);

        if (manifest && entry->ended_ns > manifest->last_recorded_ns)
            manifest->is_recorded = false;
    }
}

int gc_retention_load(struct gc_retention *retention)
{
    const struct gc_job *job = retention->job;
    struct gc_mark_state *mark = retention->mark;
    int r = job->settings.keep_file[0] ? gc_keep_file_load(mark, job->settings.keep_file) : 0;

    /* A report deletes nothing, so it can do without the list. */
    if (r == 0 || job->task != GC_TASK_COLLECT)
        r = gc_untagged_load_timestamps(mark);
    if (r < 0 || job->task != GC_TASK_COLLECT)
        return r;
    retention->record.mark = mark;
    r = gc_tag_record_load(&retention->record, retention->now_ns);
    restart_undo_period_of_reused_manifests(&retention->record);
    if (r < 0 || !has_rules(job))
        return r;
    for (struct gc_repository *repository = mark->graph.repositories; repository;
         repository = repository->next) {
        assign_rules(&job->settings, repository);
        repository->has_confirmed_rules = job->is_confirmed;
    }
    retention->rule_list_hash = hash_rule_list(&job->settings);
    retention->is_rule_list_confirmed = job->is_confirmed;
    release_manifests_of_former_tags(&retention->record);
    return store_read_file(mark->store, STATE_FILE_KEY, gc_retention_parse_file, retention);
}

/*
 * A tag that has returned may have been pushed again, so it stays as long as a new tag would. If it
 * is known to be restored, only a scheduled run spares it, because nobody reviews that run.
 */
static bool is_rejected_by_rules(const struct gc_retention *retention, const struct gc_tag *tag)
{
    const struct gc_tag_entry *entry = tag->entry;

    return entry && (entry->verdict == GC_VERDICT_EXPIRED ||
                     (entry->verdict == GC_VERDICT_KEPT_IF_NEW && entry->state == GC_TAG_RESTORED &&
                      !retention->job->is_scheduled));
}

static bool is_in_grace_period(const struct gc_retention *retention, const struct gc_tag *tag)
{
    const struct gc_tag_entry *entry = tag->entry;
    int64_t pushed_ns = tag->written_ns;

    if (entry && entry->has_survived_removal)
        pushed_ns = MAX(entry->pushed_ns, entry->returned_ns);
    return retention->now_ns - pushed_ns < retention->job->settings.min_blob_age_ns;
}

/* A new tag stays, because a running copy of the storage may not have written its revision link. */
static void expire_leftover_tags(const struct gc_retention *retention)
{
    for (struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next)
        if (tag->is_leftover)
            tag->is_expired = !tag->current_link.is_pinned && !is_in_grace_period(retention, tag);
}

/* The rest of the run goes on, because clients' ordinary deletions must not make it fail. */
static void skip_unconfirmed_leftovers(const struct gc_retention *retention)
{
    const struct gc_blob_graph *graph = &retention->mark->graph;
    char *warning = retention->report->retention_warning;
    char reason[ERR_TEXT_BYTES], earlier_reason[ERR_TEXT_BYTES];

    if (retention->job->is_confirmed ||
        !gc_guard_check_leftovers(graph, &retention->job->settings, reason))
        return;
    memcpy(earlier_reason, warning, sizeof(earlier_reason));
    strbuf_format_message(warning, ERR_TEXT_BYTES, "%s%s%s", reason,
                          earlier_reason[0] != '\0' ? "; " : "", earlier_reason);
    if (retention->job->dry_run)
        return;
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->is_leftover)
            tag->is_expired = false;
}

static int apply_rules(struct gc_retention *retention)
{
    const struct gc_job *job = retention->job;
    int r = gc_rules_evaluate(&retention->record, &job->settings);

    if (r == 0 && !job->is_confirmed)
        r = gc_guard_find_copied_tags(retention->mark, retention->trusted_until_ns);
    if (r < 0)
        return r;
    if (r == 0)
        retention->trusted_until_ns = retention->now_ns;
    for (struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next) {
        const bool is_rejected = is_rejected_by_rules(retention, tag),
                   is_new = is_in_grace_period(retention, tag);

        tag->is_expired = is_rejected && !is_new;
        retention->report->tags_in_grace_period += is_rejected && is_new;
    }
    return 0;
}

/* A tag with an empty link has no entry in the record, so its name comes from the key. */
static int refuse_pinned(const struct gc_link_file *link, struct err *err)
{
    const struct store_parsed_key parsed = store_key_parse(link->key);

    if (link->kind != STORE_KEY_TAG_CURRENT_LINK)
        return err_set(err, EPERM, "gc.keep_file lists %s@%s", link->repository->name,
                       link->blob->digest);
    return err_set(err, EPERM, "gc.keep_file lists %s:%.*s", link->repository->name,
                   (int)parsed.tag_length, link->key + parsed.tag_offset);
}

static int check_nothing_pinned_is_deleted(const struct gc_mark_state *mark)
{
    for (const struct gc_repository *repository = mark->graph.repositories; repository;
         repository = repository->next) {
        for (const struct gc_link_file *link = repository->links; link;
             link = link->next_in_repository) {
            const struct gc_tag *tag =
                link->kind == STORE_KEY_TAG_CURRENT_LINK ? (const struct gc_tag *)link : NULL;

            if (link->is_pinned && (tag ? tag->is_expired : repository->is_being_deleted))
                return refuse_pinned(link, mark->store->err);
        }
    }
    return 0;
}

/* A scheduled run leaves out the repositories that need a confirmation; any other run ends. */
static int skip_unconfirmed_removals(const struct gc_retention *retention)
{
    const struct gc_blob_graph *graph = &retention->mark->graph;

    if (!retention->job->is_scheduled) {
        const int r =
            gc_tag_record_save(&retention->record, retention->job->settings.keep_deleted_ns);

        return r < 0 ? r
                     : err_set(retention->mark->store->err, EPERM,
                               "%s; review them with --dry-run, then add --confirm",
                               retention->report->retention_warning);
    }
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        tag->is_expired &= tag->current_link.repository->has_confirmed_rules &&
                           !tag->current_link.repository->has_unknown_order;
    for (struct gc_repository *repository = graph->repositories; repository;
         repository = repository->next)
        if (!repository->has_confirmed_rules && repository->untagged_retention_ns > 0)
            repository->untagged_retention_ns = INT64_MAX;
    return 0;
}

static int check_confirmation(const struct gc_retention *retention)
{
    const struct gc_blob_graph *graph = &retention->mark->graph;

    if (gc_guard_check(graph, retention->job, retention->is_rule_list_confirmed,
                       retention->report->retention_warning))
        return retention->job->dry_run ? 0 : skip_unconfirmed_removals(retention);
    /* A later edit of other repositories' rules must not withdraw the confirmation. */
    for (struct gc_repository *each = graph->repositories; each; each = each->next)
        each->has_confirmed_rules |=
            retention->is_rule_list_confirmed && each->expired_tag_count > 0;
    return 0;
}

int gc_retention_expire_tags(struct gc_retention *retention)
{
    const struct gc_job *job = retention->job;
    const struct gc_blob_graph *graph = &retention->mark->graph;
    int r =
        has_rules(job) ? apply_rules(retention) : check_nothing_pinned_is_deleted(retention->mark);

    if (r == 0 && !job->is_confirmed)
        r = check_confirmation(retention);
    if (r < 0)
        return r;
    if (!deletes_on_request(job)) {
        expire_leftover_tags(retention);
        skip_unconfirmed_leftovers(retention);
    }
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (gc_plan_is_expired_tag(tag) && (!tag->is_leftover || deletes_on_request(job)))
            gc_plan_release_manifest(tag->target, tag->current_link.repository);
    return job->dry_run ? 0 : gc_untagged_save_timestamps(retention->mark);
}

int gc_retention_review(struct gc_retention *retention)
{
    if (deletes_on_request(retention->job))
        return 0;
    const int r = gc_rules_evaluate(&retention->record, &retention->job->settings);
    for (struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next)
        if (tag->is_expired && !tag->is_leftover)
            tag->is_expired = tag->entry->verdict == GC_VERDICT_EXPIRED ||
                              tag->entry->verdict == GC_VERDICT_KEPT_IF_NEW;
    return r;
}

static void write_line(FILE *out, uint64_t hash, int64_t time_ns)
{
    fprintf(out, "%0*" PRIx64 " %019" PRId64 "\n", HEX_LENGTH, hash, time_ns);
}

static void write_lines(const void *owner, FILE *out)
{
    const struct gc_retention *retention = owner;
    const struct gc_blob_graph *graph = &retention->mark->graph;
    const long length_max = (long)STORE_OBJECT_BYTES_MAX - LINE_BYTES;

    write_line(out, 0, retention->trusted_until_ns);
    if (retention->is_rule_list_confirmed)
        write_line(out, retention->rule_list_hash, 0);
    for (const struct gc_repository *repository = graph->repositories; repository;
         repository = repository->next) {
        const struct gc_repository *same = repository->next;

        if (repository->rules_hash == 0 || !repository->has_confirmed_rules)
            continue;
        while (same && !(same->has_confirmed_rules && same->rules_hash == repository->rules_hash))
            same = same->next;
        if (!same)
            write_line(out, repository->rules_hash, 0);
    }
    for (const struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        if (blob->is_untagged && gc_plan_is_released_everywhere(blob) &&
            store_key_is_sha256(blob->digest) && ftell(out) <= length_max)
            fprintf(out, "%s %019" PRId64 "\n", blob->digest + strlen(STORE_KEY_SHA256_PREFIX),
                    blob->written_ns);
}

int gc_retention_save(const struct gc_retention *retention)
{
    for (const struct gc_tag *tag = retention->mark->graph.tags; tag; tag = tag->next) {
        if (!tag->entry || tag->is_leftover ||
            !(gc_plan_is_removable_tag(tag) || (tag->is_signature && tag->signed_blob->is_garbage)))
            continue;
        tag->entry->state = GC_TAG_EXPIRED;
        tag->entry->is_removed_on_request = deletes_on_request(retention->job);
        tag->entry->ended_ns = retention->now_ns;
        tag->entry->link_written_ns = MAX(
            tag->written_ns, gc_plan_get_revision_time(tag->target, tag->current_link.repository));
    }
    int r = gc_tag_record_save(&retention->record, retention->job->settings.keep_deleted_ns);
    if (r == 0 && has_rules(retention->job))
        r = store_write_file(retention->mark->store, STATE_FILE_KEY, write_lines, retention);
    /* Retention is needed most if the storage is full, and a lost line only keeps a manifest. */
    return store_is_out_of_space(r) ? 0 : r;
}
