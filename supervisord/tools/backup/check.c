/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/backup/transfer.h"

static int handle_record(void *owner, const struct store_request *request, const char *bytes,
                         size_t length)
{
    return bytes && backup_check_record_parse(request->context, bytes, length) < 0
               ? backup_job_fail_no_memory(owner)
               : 0;
}

int backup_check_load_record(const struct backup_archive *archive,
                             struct backup_check_record *record)
{
    const struct store_handlers handlers = {.owner = archive->job,
                                            .on_read = handle_record,
                                            .on_read_error = backup_job_tolerate_damage};
    struct store *store = archive->job->stores[archive->side];
    const int r = store_enqueue(store, STORE_READ, record, BACKUP_CHECK_RECORD_KEY);

    return r < 0 ? r : store_run_requests(store, &handlers);
}

static uint32_t get_position(const struct backup_blob *blob)
{
    char hex[2 * sizeof(uint32_t) + 1] = "";

    memcpy(hex, blob->digest + strlen(STORE_KEY_SHA256_PREFIX), sizeof(hex) - 1);
    return (uint32_t)strtoul(hex, NULL, 16);
}

static bool is_damaged(const struct backup_archive *archive, const struct backup_blob *blob)
{
    const enum backup_presence presence = blob->in[archive->side].presence;

    return presence != BACKUP_PRESENCE_UNKNOWN && presence != BACKUP_PRESENCE_LISTED;
}

/* The first mismatch may have arisen on the way from the disk. */
static int read_corrupt_blobs_again(struct backup_job *job, enum backup_side side)
{
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next) {
        blob->is_wanted = blob->in[side].presence == BACKUP_PRESENCE_CORRUPT;
        if (blob->is_wanted)
            blob->in[side].presence = BACKUP_PRESENCE_LISTED;
    }
    return backup_transfer_verify(job, side);
}

int backup_check_read(const struct backup_archive *archive,
                      const struct backup_check_record *record, struct backup_pass_slice slice)
{
    struct backup_job *job = archive->job;

    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted =
            blob->snapshot_count > 0 &&
            (slice.length > 0 || backup_inventory_find_blob(&record->damaged, blob->digest));
    int r = backup_transfer_look_up(job, archive->side);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted = blob->is_wanted && !blob->is_archived &&
                          (backup_pass_is_in_slice(slice, get_position(blob)) ||
                           blob->in[archive->side].size_bytes != blob->size_bytes ||
                           backup_inventory_find_blob(&record->damaged, blob->digest));
    if (r == 0)
        r = backup_transfer_verify(job, archive->side);
    return r < 0 ? r : read_corrupt_blobs_again(job, archive->side);
}

int backup_check_heal(const struct backup_archive *archive, const struct backup_location *storage)
{
    struct backup_job *job = archive->job;
    bool has_damage = false;

    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next) {
        blob->is_wanted = is_damaged(archive, blob);
        has_damage |= blob->is_wanted;
    }
    if (!has_damage)
        return 0;
    int r = job->stores[BACKUP_SOURCE] ? 0 : backup_job_open(job, BACKUP_SOURCE, storage);
    if (r == 0)
        r = backup_transfer_look_up(job, BACKUP_SOURCE);
    if (r == 0)
        r = backup_transfer_run(job);
    if (r == 0)
        r = backup_job_flush(job);
    /* The cause of the damage, such as a bucket's policy, can affect the new copy too. */
    return r < 0 ? r : backup_transfer_verify(job, archive->side);
}

struct image_check {
    const struct backup_archive *archive;
    const char *snapshot;
    struct err cause;
};

static int check_blob(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct image_check *check = owner;
    const struct backup_archive *archive = check->archive;
    const struct backup_blob *result = backup_inventory_find_blob(
        &archive->job->inventory, backup_inventory_resolve(blob)->digest);

    if (!result || !is_damaged(archive, result))
        return 0;
    return err_set(&check->cause, EBADMSG, "in snapshot %s, %s %s %s", check->snapshot,
                   is_manifest ? "manifest" : "blob", blob->digest,
                   backup_inventory_describe_fault(result->in[archive->side].presence));
}

static void report_causes(const struct backup_archive *archive, size_t index,
                          struct backup_inventory *snapshot)
{
    struct backup_job *job = archive->job;
    struct image_check check = {archive, archive->snapshots[index].name, {""}};

    if (archive->snapshots[index].is_unreadable)
        backup_job_report(
            job, BACKUP_OUTCOME_DAMAGED, check.snapshot,
            "its image list is damaged; delete the list from " BACKUP_ARCHIVE_SNAPSHOTS_DIR);
    if (backup_archive_is_suspect(archive, index))
        backup_job_report(job, BACKUP_OUTCOME_DAMAGED, check.snapshot,
                          "its image list was altered, or was written without this backup's key");
    for (const struct backup_name *name = snapshot->names.first; name; name = name->next)
        if (backup_inventory_walk(snapshot, name->manifest, check_blob, &check) < 0)
            backup_job_report_name(job, BACKUP_OUTCOME_DAMAGED, name, check.cause.text);
}

/* A check without the lock can run beside a prune, which deletes a list before its blobs. */
static bool was_pruned(const struct backup_archive *archive, const char *name)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive current = {.job = archive->job, .side = archive->side};

    return backup_archive_check_not_pruned(&current, name) == -ESTALE;
}

static int assess_snapshot(struct backup_archive *archive, size_t index,
                           const struct backup_check_record *record, bool reports_causes)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory inventory = {.arena = NULL};
    struct backup_archive_snapshot *snapshot = &archive->snapshots[index];
    const bool was_unreadable = snapshot->is_unreadable;
    const int r = record->damaged.blobs || was_unreadable
                      ? backup_archive_load(archive, index, &inventory)
                      : 0;

    if (r == -ENODATA) /* The list is not damaged, and the job has `has_archived_blobs`. */
        return 0;
    if (r < 0 && r != -EBADMSG)
        return r;
    if (r < 0 && was_pruned(archive, snapshot->name))
        return 0;
    if (r == 0 && was_unreadable) /* Its blobs were not read. */
        return err_set(archive->job->err, EIO, "snapshot %s is readable only at times",
                       snapshot->name);
    snapshot->is_damaged = r < 0 || backup_archive_is_suspect(archive, index) ||
                           backup_check_record_affects(record, &inventory);
    if (snapshot->is_damaged && reports_causes)
        report_causes(archive, index, &inventory);
    return 0;
}

int backup_check_assess(struct backup_archive *archive, struct backup_check_record *record,
                        bool reports_causes)
{
    int r = 0;

    backup_inventory_fini(&record->damaged);
    for (const struct backup_blob *blob = archive->job->inventory.blobs; blob; blob = blob->next)
        if (is_damaged(archive, blob) && !backup_inventory_add_blob(&record->damaged, blob->digest))
            return backup_job_fail_no_memory(archive->job);
    for (size_t i = 0; i < archive->count && r == 0; i++)
        r = assess_snapshot(archive, i, record, reports_causes);
    return r;
}

int backup_check_delete_corrupt(const struct backup_archive *archive)
{
    struct backup_job *job = archive->job;
    struct store *store = job->stores[archive->side];
    int r = 0;

    for (const struct backup_blob *blob = job->inventory.blobs; blob && r == 0; blob = blob->next) {
        if (blob->in[archive->side].presence != BACKUP_PRESENCE_CORRUPT)
            continue;
        job->freed_bytes += blob->in[archive->side].size_bytes;
        if (!job->is_dry_run)
            r = store_enqueue_blob_request(store, STORE_DELETE, NULL, blob->digest);
    }
    return r < 0 ? r : store_run_requests(store, NULL);
}

int backup_check_save_record(const struct backup_archive *archive,
                             const struct backup_check_record *record)
{
    const int r = store_write_file(archive->job->stores[archive->side], BACKUP_CHECK_RECORD_KEY,
                                   backup_check_record_print, record);

    return store_is_out_of_space(r) ? 0 : r; /* The next run then reads the slice again. */
}
