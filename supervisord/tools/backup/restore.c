/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/restore.h"

#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/links.h"
#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/pin.h"
#include "supervisord/tools/backup/scan.h"

#define MIB             (UINT64_C(1) << 20)
#define BATCH_BYTES_MIN (16 * MIB)
#define BATCHES_MAX     50 /* Each batch lists its repositories again. */

static int read_storage(struct backup_job *job, const struct backup_location *source)
{
    int r = job->stores[BACKUP_SOURCE] ? backup_scan_read_names(job) : 0;

    if (r < 0 || job->inventory.names.first)
        return r;
    r = err_set(job->err, ENOENT,
                "%s has neither a backup nor images in docker/registry/v2; is %s?", source->name,
                backup_location_is_directory(source) ? "its file system mounted"
                                                     : "rootdirectory correct");
    if (backup_location_is_directory(source))
        backup_location_explain_saved_images(source->storage.directory, job->err);
    return r;
}

/* Anyone who can write to the backup can remove a list's MAC, or give it that of another key. */
static bool counts_as_altered(const struct backup_job *job, const struct backup_restore *restore)
{
    if (restore->trust == BACKUP_SNAPSHOT_UNAUTHENTICATED)
        return job->list_key != NULL;
    if (restore->trust == BACKUP_SNAPSHOT_UNKNOWN_KEY)
        return job->list_key && restore->is_own_backup;
    return restore->trust == BACKUP_SNAPSHOT_ALTERED;
}

static int read_source(struct backup_job *job, struct backup_restore *restore)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = job, .side = BACKUP_SOURCE};
    size_t index;
    int r = backup_archive_open(&archive, restore->source);

    if (r == -ENOENT && restore->may_import && !restore->snapshot)
        return read_storage(job, restore->source);
    if (r == 0)
        r = backup_archive_find(&archive, restore->snapshot, &index);
    if (r != 0)
        return r;
    memcpy(restore->used_snapshot, archive.snapshots[index].name, sizeof(restore->used_snapshot));
    memcpy(restore->newest_snapshot, archive.snapshots[0].name, sizeof(restore->newest_snapshot));
    if (!restore->is_source_read_only)
        backup_pin_snapshot(job, restore->used_snapshot);
    r = backup_archive_load(&archive, index, &job->inventory);
    if (r == 0)
        r = backup_archive_distrust_if_suspect(&archive, index);
    restore->trust = archive.snapshots[index].trust;
    if (r == 0 && counts_as_altered(job, restore) && !restore->accepts_altered_list)
        return err_set(
            job->err, EPERM,
            "snapshot %s was altered, or written without this cluster's key; --snapshot selects another one, and --force accepts it",
            restore->used_snapshot);
    if (r == -EBADMSG &&
        backup_archive_check_not_pruned(&archive, restore->used_snapshot) == -ESTALE)
        return -ESTALE;
    if (r == 0 && !job->inventory.names.first)
        return err_set(job->err, ENOENT, "snapshot %s is empty; --snapshot selects an earlier one",
                       restore->used_snapshot);
    return r;
}

static bool matches_repository(const char *image, const struct backup_name *name)
{
    char pattern[STORE_KEY_BYTES];

    snprintf(pattern, sizeof(pattern), "%.*s", (int)strcspn(image, ":@"), image);
    return fnmatch(pattern, name->repository, 0) == 0;
}

static bool matches(const char *image, const struct backup_name *name)
{
    const char *separator = strpbrk(image, ":@");

    if (!matches_repository(image, name))
        return false;
    return !separator ||
           (name->is_tag == (*separator == ':') && fnmatch(separator + 1, name->reference, 0) == 0);
}

/* Only its manifest shows that a revision of a storage is a referrer. */
static int read_repositories(struct backup_job *job, const char *image)
{
    for (struct backup_name *name = job->inventory.names.first; name; name = name->next)
        if (name->state == BACKUP_NAME_PENDING && !matches_repository(image, name))
            name->state = BACKUP_NAME_EXCLUDED;
    return backup_manifests_read(job);
}

static int select_names(struct backup_job *job, const struct backup_restore *restore)
{
    const int r = read_repositories(job, restore->image);
    bool has_match = false;

    if (r < 0)
        return r;
    for (struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (name->state == BACKUP_NAME_PENDING && !matches(restore->image, name))
            name->state = BACKUP_NAME_EXCLUDED;
        has_match |= name->state == BACKUP_NAME_PENDING;
    }
    if (has_match)
        return 0;
    if (restore->used_snapshot[0] == '\0')
        return err_set(job->err, ENOENT, "%s has no image %s", restore->source->name,
                       restore->image);
    return err_set(job->err, ENOENT,
                   "snapshot %s has no image %s; --snapshot selects an earlier one",
                   restore->used_snapshot, restore->image);
}

/* Returns the image that a signature's tag or a referrer's revision belongs to, or NULL. */
static struct backup_blob *find_subject(const struct backup_inventory *inventory,
                                        const struct backup_name *name)
{
    char digest[STORE_KEY_DIGEST_BYTES];
    const char *subject = NULL;

    if (!name->is_tag)
        subject = backup_inventory_resolve(name->manifest)->subject;
    else if (store_key_parse_signature_tag(name->reference, strlen(name->reference), digest))
        subject = digest;
    return subject ? backup_inventory_find_blob(inventory, subject) : NULL;
}

/* Selects the signatures and referrers of the complete images. Returns false if none is left. */
static bool select_signatures(struct backup_inventory *inventory, const char *image)
{
    bool has_selected = false;

    backup_inventory_want_images(inventory, BACKUP_NAME_COMPLETE);
    for (struct backup_name *name = inventory->names.first; name; name = name->next) {
        if (name->state != BACKUP_NAME_EXCLUDED || !matches_repository(image, name))
            continue;
        struct backup_blob *subject = find_subject(inventory, name);
        if (subject && backup_inventory_resolve(subject)->is_wanted) {
            name->state = BACKUP_NAME_PENDING;
            has_selected = true;
        }
    }
    return has_selected;
}

/* A snapshot of a half-restored storage would become the one that a repeated restore uses. */
static int set_marker(const struct backup_job *job, const struct backup_restore *restore,
                      bool is_running)
{
    struct store *target = job->stores[BACKUP_TARGET];

    if (job->is_dry_run || restore->image || restore->used_snapshot[0] == '\0')
        return 0;
    const int r =
        is_running
            ? store_enqueue_write(target, BACKUP_LAYOUT_RESTORE_MARKER, restore->used_snapshot)
            : store_enqueue(target, STORE_DELETE, NULL, BACKUP_LAYOUT_RESTORE_MARKER);
    return r < 0 ? r : store_run_requests(target, NULL);
}

/* A read-only backup takes no pin. */
static int check_not_pruned(struct backup_job *job, const char *snapshot)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = job, .side = BACKUP_SOURCE};

    return snapshot[0] != '\0' && backup_copy_has_damage(job)
               ? backup_archive_check_not_pruned(&archive, snapshot)
               : 0;
}

static int check_space(const struct backup_job *job)
{
    const int r = job->callbacks.check_space(job->callbacks.owner, job->bytes_to_read, job->err);

    if (r == 0)
        return 0;
    return err_set(job->err, -r,
                   "%s; the images need %" PRIu64 " MiB, and --force restores those that fit",
                   job->err->text, (job->bytes_to_read + MIB - 1) / MIB);
}

static void change_states(struct backup_inventory *inventory, enum backup_name_state from,
                          enum backup_name_state to)
{
    for (struct backup_name *name = inventory->names.first; name; name = name->next)
        if (name->state == from)
            name->state = to;
}

static int add_missing_bytes(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct backup_blob *data = backup_inventory_resolve(blob);

    (void)is_manifest;
    if (!data->is_wanted && !backup_inventory_is_in_target(data))
        *(uint64_t *)owner += data->in[BACKUP_SOURCE].size_bytes;
    data->is_wanted = true;
    return 0;
}

/* Makes deferred tags or revisions pending. Returns false if the batch became full first. */
static bool fill_batch(struct backup_job *job, bool takes_tags, uint64_t *batch_bytes)
{
    const uint64_t limit_bytes = MAX(job->bytes_to_read / BATCHES_MAX, BATCH_BYTES_MIN);

    for (struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (name->state != BACKUP_NAME_DEFERRED || name->is_tag != takes_tags)
            continue;
        if (*batch_bytes >= limit_bytes)
            return false;
        name->state = BACKUP_NAME_PENDING;
        (void)backup_inventory_walk(&job->inventory, name->manifest, add_missing_bytes,
                                    batch_bytes);
    }
    return true;
}

/* Clients can pull each batch while the next is copied. The caller writes the links of the last one. */
static int copy_in_batches(struct backup_job *job)
{
    change_states(&job->inventory, BACKUP_NAME_PENDING, BACKUP_NAME_DEFERRED);
    for (;;) {
        uint64_t batch_bytes = 0;

        backup_inventory_want_images(&job->inventory, BACKUP_NAME_PENDING);
        const bool is_last =
            fill_batch(job, true, &batch_bytes) && fill_batch(job, false, &batch_bytes);
        int r = backup_copy_images(job);
        if (r < 0 || is_last)
            return r;
        r = backup_links_restore(job);
        if (r < 0)
            return r;
        change_states(&job->inventory, BACKUP_NAME_COMPLETE, BACKUP_NAME_EXCLUDED);
    }
}

static int copy_images(struct backup_job *job, const struct backup_restore *restore)
{
    const bool is_import = restore->used_snapshot[0] == '\0';
    int r;

    if (!is_import && !restore->image && !job->is_dry_run)
        return copy_in_batches(job);
    do
        r = is_import ? backup_copy_live_images(job) : backup_copy_images(job);
    while (r == 0 && restore->image && select_signatures(&job->inventory, restore->image));
    return r;
}

/* The next merge starts from this snapshot, unless some of its images have not arrived. */
static int finish_merge(struct backup_job *job, struct backup_restore *restore)
{
    const char *snapshot = restore->used_snapshot;
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = job, .side = BACKUP_SOURCE};
    size_t index = 0;

    if (job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return 0;
    int r = backup_archive_list(&archive);
    /* Only a demotion passes the right baseline on. An older one shows conflicts that are none. */
    restore->is_merge_early = !restore->was_promoted && !backup_archive_is_released(&archive);
    if (r < 0 || restore->is_merge_early)
        return r;
    r = backup_archive_find(&archive, snapshot, &index);
    if (r == 0)
        r = backup_baseline_add(&archive, index);
    return r < 0 ? r : backup_baseline_advance(job, snapshot);
}

int backup_restore_run(struct backup_job *job, struct backup_restore *restore)
{
    int r = backup_job_open(job, BACKUP_TARGET, restore->target);

    if (r == 0)
        r = backup_job_exclude_gc(job, BACKUP_TARGET);
    if (r == 0)
        r = read_source(job, restore);
    if (r == 0 && job->is_merge)
        r = backup_baseline_load_common(job);
    if (r == 0 && restore->image)
        r = select_names(job, restore);
    if (r == 0)
        r = backup_copy_measure(job, &job->bytes_to_read);
    if (r == 0 && restore->checks_space_first && job->bytes_to_read > 0)
        r = check_space(job);
    if (r == 0)
        r = set_marker(job, restore, true);
    if (r == 0)
        r = copy_images(job, restore);
    if (r == 0)
        r = check_not_pruned(job, restore->used_snapshot);
    if (r < 0)
        return r;
    backup_copy_report_damage(job);
    r = restore->used_snapshot[0] != '\0' ? backup_links_restore(job) : backup_links_write(job);
    if (r == 0 && job->is_merge)
        r = finish_merge(job, restore);
    return r < 0 ? r : set_marker(job, restore, false);
}
