/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/prune.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/wall_clock.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/tools/backup/pin.h"
#include "supervisord/tools/backup/survey.h"
#include "supervisord/tools/store/multipart.h"

/*
 * An unreadable list counts as complete, because it may be readable again later. A suspect one does not,
 * so that it displaces no other. `next_ns` is the time of a snapshot to count in advance, or 0.
 */
static int select_kept_snapshots(struct backup_archive *archive,
                                 const struct backup_retention_rules *rules, int64_t next_ns)
{
    struct backup_retention_snapshot *all = calloc(archive->count + 1, sizeof(*all));

    if (!all)
        return backup_job_fail_no_memory(archive->job);
    struct backup_retention_snapshot *candidates = all + 1;
    all[0] = (struct backup_retention_snapshot){.written_ns = next_ns, .is_complete = true};
    for (size_t i = 0; i < archive->count; i++) {
        candidates[i].written_ns = archive->snapshots[i].written_ns;
        candidates[i].is_complete =
            !archive->snapshots[i].is_incomplete && !backup_archive_is_suspect(archive, i);
    }
    if (next_ns != 0)
        backup_retention_select_ahead(rules, all, archive->count + 1);
    else
        backup_retention_select(rules, candidates, archive->count);
    for (size_t i = 0; i < archive->count; i++)
        archive->snapshots[i].is_kept = candidates[i].is_kept;
    free(all);
    return 0;
}

static int keep_pinned_snapshots(struct backup_archive *archive)
{
    bool has_unkept_pin;
    const int r = backup_pin_read_all(archive, &has_unkept_pin);

    for (size_t i = 0; r == 0 && i < archive->count; i++) {
        struct backup_archive_snapshot *snapshot = &archive->snapshots[i];

        if (snapshot->is_kept || !snapshot->is_pinned)
            continue;
        snapshot->is_kept = true;
        backup_job_report(archive->job, BACKUP_OUTCOME_SKIPPED, snapshot->name,
                          "it is being restored");
    }
    return r;
}

/* An unreadable list among the newest ones must not displace another. A second load gives the cause. */
static int check_newest_lists(struct backup_archive *archive, size_t count)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory inventory = {.arena = NULL};

    for (size_t i = 0; i < archive->count && i < count; i++) {
        if (!archive->snapshots[i].is_kept || !archive->snapshots[i].is_unreadable)
            continue;
        const int r = backup_archive_load(archive, i, &inventory);
        return r < 0 ? r
                     : err_set(archive->job->err, EIO, "snapshot %s is readable only at times",
                               archive->snapshots[i].name);
    }
    return 0;
}

static int delete_lists(struct backup_archive *archive)
{
    for (size_t i = 0; i < archive->count;) {
        const struct backup_archive_snapshot snapshot = archive->snapshots[i];

        if (snapshot.is_kept) {
            i++;
            continue;
        }
        int r = backup_survey_subtract(archive, i);
        if (r == 0)
            r = backup_archive_delete(archive, i);
        if (r < 0)
            return r;
        backup_job_report(archive->job, BACKUP_OUTCOME_PRUNED, snapshot.name, "");
    }
    return backup_job_flush(archive->job);
}

/* The blobs of such a list would seem unused. */
static bool has_unreadable_list(const struct backup_archive *archive)
{
    for (size_t i = 0; i < archive->count; i++)
        if (archive->snapshots[i].is_unreadable)
            return true;
    return false;
}

static bool is_used(const struct backup_job *job, const char *digest)
{
    const struct backup_blob *blob = backup_inventory_find_blob(&job->inventory, digest);

    return blob && blob->snapshot_count > 0;
}

static bool is_unfinished_upload(const char *key)
{
    const char *suffix = strrchr(key, '.');
    char blob_key[STORE_KEY_BYTES];

    if (!suffix || strcmp(suffix, STORE_UPLOAD_SUFFIX) != 0)
        return false;
    snprintf(blob_key, sizeof(blob_key), "%.*s", (int)(suffix - key), key);
    return store_key_parse(blob_key).kind == STORE_KEY_BLOB_DATA;
}

static int delete_if_unused(void *owner, const struct store_request *request,
                            const struct store_listing_entry *entry)
{
    struct backup_job *job = owner;
    const struct store_parsed_key parsed = store_key_parse(entry->key);
    const bool is_unused = parsed.kind == STORE_KEY_BLOB_DATA ? !is_used(job, parsed.digest)
                                                              : is_unfinished_upload(entry->key);

    (void)request;
    if (!is_unused)
        return 0;
    job->freed_bytes += entry->size_bytes;
    return job->is_dry_run
               ? 0
               : store_enqueue(job->stores[BACKUP_TARGET], STORE_DELETE, NULL, "%s", entry->key);
}

static int abort_upload(void *owner, struct store_listing_entry *entry)
{
    const struct store_multipart_upload upload = {.key = entry->key, .id = entry->upload_id};

    return store_key_parse(entry->key).kind == STORE_KEY_BLOB_DATA
               ? store_multipart_abort(owner, &upload)
               : 0;
}

/* A killed backup leaves them. The access key may lack the permission, which only costs space. */
static void abort_multipart_uploads(struct backup_job *job)
{
    struct store_multipart_client lister = {
        .http = {.store = job->stores[BACKUP_TARGET],
                 .config = &job->locations[BACKUP_TARGET]->storage.s3}};
    struct store_multipart_client aborter = lister;

    if (store_multipart_list(&lister, "", abort_upload, &aborter) < 0)
        backup_job_report(job, BACKUP_OUTCOME_SKIPPED, "unfinished uploads", job->err->text);
    store_http_fini(&lister.http);
    store_http_fini(&aborter.http);
}

static int prune(struct backup_archive *archive, const struct backup_retention_rules *rules,
                 int64_t next_ns)
{
    struct backup_job *job = archive->job;
    const struct store_handlers handlers = {.owner = job, .on_entry = delete_if_unused};
    struct store *store = job->stores[BACKUP_TARGET];
    bool has_unkept_pin = false;
    int r = select_kept_snapshots(archive, rules, next_ns);

    if (r == 0)
        r = keep_pinned_snapshots(archive);
    if (r == 0)
        r = check_newest_lists(archive, rules->newest_count);
    if (r < 0)
        return err_set(job->err, -r, "nothing was pruned: %s", job->err->text);
    r = delete_lists(archive);
    if (r == 0)
        r = backup_pin_read_all(archive, &has_unkept_pin);
    if (r == 0 && has_unkept_pin)
        backup_job_report(job, BACKUP_OUTCOME_SKIPPED, "unused blobs",
                          "a pruned snapshot is being restored");
    else if (r == 0 && has_unreadable_list(archive))
        backup_job_report(job, BACKUP_OUTCOME_SKIPPED, "unused blobs", "a list cannot be read");
    else if (r == 0)
        r = store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_BLOBS_DIR, &handlers);
    if (r == 0 && store->bucket && !job->is_dry_run)
        abort_multipart_uploads(job);
    return r;
}

int backup_prune_run(struct backup_archive *archive, const struct backup_retention_rules *rules)
{
    return prune(archive, rules, 0);
}

/* In a damaged backup, an older snapshot may be the newest good one. */
int backup_prune_measure_displaced(struct backup_archive *archive,
                                   const struct backup_retention_rules *rules, int64_t next_ns,
                                   uint64_t *ret_bytes)
{
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    const uint64_t used_bytes = backup_survey_get_used_bytes(archive);
    int r = backup_check_load_record(archive, &record);

    *ret_bytes = 0;
    if (r < 0 || record.damaged.blobs || has_unreadable_list(archive))
        return r;
    r = select_kept_snapshots(archive, rules, next_ns);
    for (size_t i = 0; i < archive->count && r == 0; i++)
        if (!archive->snapshots[i].is_kept && !archive->snapshots[i].is_pinned)
            r = backup_survey_subtract(archive, i);
    *ret_bytes = used_bytes - backup_survey_get_used_bytes(archive);
    for (size_t i = 0; i < archive->count && r == 0; i++)
        if (!archive->snapshots[i].is_kept && !archive->snapshots[i].is_pinned)
            r = backup_survey_add(archive, i);
    return r;
}

int backup_prune_make_room(struct backup_archive *archive,
                           const struct backup_retention_rules *rules, uint64_t shortfall_bytes)
{
    const struct backup_job *job = archive->job;
    const int64_t now_ns = wall_clock_ns();
    uint64_t displaced_bytes;
    int r = backup_prune_run(archive, rules);

    if (r < 0 || job->freed_bytes >= shortfall_bytes)
        return r;
    r = backup_prune_measure_displaced(archive, rules, now_ns, &displaced_bytes);
    if (r < 0 || job->freed_bytes + displaced_bytes < shortfall_bytes)
        return r;
    return prune(archive, rules, now_ns);
}
