/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/images.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/mirror.h"
#include "supervisord/tools/backup/scan.h"
#include "supervisord/tools/setup/adopt/compare.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"
#include "supervisord/world/gc.h"

#define MIRROR_ORIGIN "adoption"

/* One reading of the old storage. */
struct pass {
    struct admin_backup_task task; /* Must be first. `backup` is the old storage. */
    const struct setup_adopt_images *images;
    /* Its keys are the broken images that the operator has not yet seen. */
    struct json_object *new_broken_images;
    struct setup_adopt_images_summary summary;
    struct backup_inventory old_inventory; /* Of a comparison. */
};

static void free_pass(struct pass *pass)
{
    admin_backup_task_fini(&pass->task);
    json_object_put(pass->new_broken_images);
    backup_inventory_fini(&pass->old_inventory);
    explicit_bzero(pass, sizeof(*pass));
}

static int init_pass(struct pass *pass, const struct setup_adopt_images *images, struct err *err)
{
    pass->task =
        (struct admin_backup_task){.call = images->call, .err = err, .lists_only_damage = true};
    pass->images = images;
    pass->new_broken_images = json_object_new_object();
    if (!pass->new_broken_images)
        return err_set(err, ENOMEM, "out of memory");
    return setup_adopt_record_locate_storage(images->record, &pass->task.backup, err);
}

static int init_pass_with_cluster(struct pass *pass, const struct setup_adopt_images *images,
                                  struct err *err)
{
    int r = init_pass(pass, images, err);

    if (r == 0)
        r = admin_backup_task_load(&pass->task);
    return r < 0 ? r : admin_backup_task_locate_store(&pass->task);
}

/* Reading a storage. */

static int read_names(struct backup_job *job, const struct backup_location *location)
{
    int r = backup_job_open(job, BACKUP_SOURCE, location);

    if (r == 0) {
        job->stores[BACKUP_SOURCE]->policy.requires_all_objects = true;
        r = backup_scan_read_names(job);
    }
    if (r == 0 && job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(
            job->err, ENOTSUP,
            "the listed entries of %s can hide images; replace each link with what it points to",
            location->name);
    if (r == -ENOENT || (r == 0 && !job->inventory.names.first))
        return err_set(job->err, ENOENT, "%s has no images in docker/registry/v2; is %s?",
                       location->name,
                       backup_location_is_directory(location) ? "its file system mounted"
                                                              : "rootdirectory correct");
    return r;
}

static int copy_images(struct backup_job *job)
{
    const int r = backup_copy_live_images(job);

    return r == -ENOTDIR || r == -ELOOP
               ? err_set(job->err, -r, "%s; adopt follows no symbolic link", job->err->text)
               : r;
}

/* Like an import without a target: the intact images become complete. */
static int inspect(struct backup_job *job, const struct backup_location *location)
{
    job->is_dry_run = true;
    const int r = read_names(job, location);
    return r < 0 ? r : copy_images(job);
}

/* Broken images. */

static bool is_broken(struct backup_job *job, const struct backup_name *name, struct err *cause)
{
    if (name->state == BACKUP_NAME_PENDING)
        return backup_copy_check_image(job, name, cause) < 0;
    (void)err_set(cause, ENOENT, "its manifest was deleted");
    return name->state == BACKUP_NAME_DELETED && name->is_tag && name->manifest;
}

/* A skipped image counts as deleted. The others are listed. */
static int sort_out_broken_images(struct pass *pass)
{
    struct backup_job *job = &pass->task.job;
    char image[STORE_KEY_BYTES];
    struct err cause;

    for (struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (!is_broken(job, name, &cause))
            continue;
        backup_inventory_format_name(name, image);
        if (setup_adopt_record_is_skipped(pass->images->record, image)) {
            name->state = BACKUP_NAME_DELETED;
            continue;
        }
        if (json_object_object_length(pass->new_broken_images) == 0)
            admin_backup_task_print(&pass->task,
                                    "\nClients cannot pull these images from the old registry:");
        admin_backup_task_print(&pass->task, "  %s: %s", image, cause.text);
        if (json_object_object_add(pass->new_broken_images, image, NULL) < 0)
            return backup_job_fail_no_memory(job);
    }
    return 0;
}

static int confirm_skipping(const struct pass *pass, struct err *err)
{
    const struct setup_options *options = pass->images->options;
    const struct json_object_iterator end = json_object_iter_end(pass->new_broken_images);
    int r = 0;

    if (json_object_object_length(pass->new_broken_images) > 0 &&
        !options->adopt.skips_broken_images && !options->dry_run &&
        !setup_prompt_confirm_if_interactive(options, "Skip them?", false))
        return err_set(
            err, EPERM,
            "the listed images are broken; push them again, or skip them with --skip-broken");
    for (struct json_object_iterator i = json_object_iter_begin(pass->new_broken_images);
         r == 0 && !json_object_iter_equal(&i, &end); json_object_iter_next(&i))
        r = setup_adopt_record_skip(pass->images->record, json_object_iter_peek_name(&i), err);
    return r;
}

/* The check. */

static int run_check(struct admin_backup_task *task)
{
    struct pass *pass = (struct pass *)task;
    struct setup_adopt_record *record = pass->images->record;
    char size[WORLD_GC_SIZE_BYTES];
    const int r = inspect(&task->job, &task->backup);

    if (r < 0)
        return r;
    pass->summary.size_bytes = task->job.copied_bytes;
    record->tag_count =
        backup_inventory_count_tags(&task->job.inventory.names, BACKUP_NAME_COMPLETE);
    admin_backup_task_print(task, "It has %" PRIu64 " tags and %s in %s.", record->tag_count,
                            world_gc_format_size(pass->summary.size_bytes, size),
                            task->backup.name);
    pass->summary.has_legacy_images = backup_manifests_report_legacy(&task->job, BACKUP_TARGET) > 0;
    return sort_out_broken_images(pass);
}

int setup_adopt_images_check(const struct setup_adopt_images *images,
                             struct setup_adopt_images_summary *ret_summary, struct err *err)
{
    CLEANUP(free_pass) struct pass pass = {.images = NULL};
    int r = init_pass(&pass, images, err);

    if (r == 0)
        r = admin_backup_task_run(&pass.task, NULL, run_check);
    *ret_summary = pass.summary;
    return r < 0 ? r : confirm_skipping(&pass, err);
}

static int run_move_check(struct admin_backup_task *task)
{
    const int r = inspect(&task->job, &task->backup);

    if (r < 0)
        return r;
    backup_copy_report_damage(&task->job);
    if (task->job.outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(task->err, EIO,
                       "the listed images are damaged; push them again, or delete them with "
                       "`reghactl gc --delete-tag` once regha runs");
    return 0;
}

void setup_adopt_images_warn_before_move(void)
{
    struct admin_call call = {.out = stdout};
    struct err err;
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = &call, .err = &err, .lists_only_damage = true};

    /* The move itself reports these failures. */
    if (admin_backup_task_load(&task) < 0 || admin_backup_task_locate_store(&task) < 0)
        return;
    task.backup = task.store.location;
    if (admin_backup_task_run(&task, NULL, run_move_check) < 0)
        fprintf(stderr, "Warning: the move would fail: %s.\n", err.text);
}

/* The import. */

static int lock_cluster_store(struct admin_backup_task *task)
{
    task->store.location.create_mode = 0755;
    const int r = backup_job_open(&task->job, BACKUP_TARGET, &task->store.location);
    return r < 0 ? r : backup_job_exclude_gc(&task->job, BACKUP_TARGET);
}

static int claim_cluster_store(struct admin_backup_task *task)
{
    struct backup_mirror mirror = {.job = &task->job, .origin = MIRROR_ORIGIN};
    int r = lock_cluster_store(task);

    if (r == 0)
        r = backup_mirror_check_target(&mirror);
    return r < 0 || mirror.is_claimed ? r : backup_mirror_write_marker(&mirror);
}

/* The cluster may have the only copy of what an emptied storage has lost. */
static int check_for_loss(const struct pass *pass)
{
    struct setup_adopt_record *record = pass->images->record;
    const struct backup_job *job = &pass->task.job;
    const uint64_t count = backup_inventory_count_tags(&job->inventory.names, BACKUP_NAME_COMPLETE);
    const bool is_loss = 2 * count < record->tag_count;

    record->tag_count = count;
    const int r = setup_adopt_record_save(record, job->err);
    if (r < 0 || !is_loss)
        return r;
    return err_set(
        job->err, EPERM,
        "%s has lost more than half of its tags; if that is intended, repeat the command",
        pass->task.backup.name);
}

/* After the stop, only the same image gives a comparable pull, because rights can differ. */
static void choose_sample_image(const struct backup_job *job, struct setup_adopt_record *record)
{
    const bool is_fixed =
        record->phase != SETUP_ADOPT_PHASE_IMPORTING && record->sample_image[0] != '\0';
    char image[STORE_KEY_BYTES] = "";

    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (!name->is_tag || name->state != BACKUP_NAME_COMPLETE)
            continue;
        backup_inventory_format_name(name, image);
        if (!is_fixed || strcmp(image, record->sample_image) == 0) {
            memcpy(record->sample_image, image, sizeof(image));
            return;
        }
    }
    record->sample_image[0] = '\0';
}

static int run_import(struct admin_backup_task *task)
{
    struct pass *pass = (struct pass *)task;
    struct backup_job *job = &task->job;
    char size[WORLD_GC_SIZE_BYTES];
    int r = claim_cluster_store(task);

    if (r == 0)
        r = read_names(job, &task->backup);
    if (r == 0)
        r = copy_images(job);
    if (r == 0)
        r = check_for_loss(pass);
    if (r == 0)
        r = sort_out_broken_images(pass);
    if (r == 0)
        choose_sample_image(job, pass->images->record);
    if (r == 0)
        r = backup_mirror_write_names(job);
    if (r == 0)
        admin_backup_task_print(
            task, "The cluster has %" PRIu64 " tags; this import has copied %s.",
            pass->images->record->tag_count, world_gc_format_size(job->copied_bytes, size));
    return r;
}

/* Returns 1 if the operator has skipped more images, whose earlier versions the cluster may have. */
static int import_once(const struct setup_adopt_images *images, struct err *err)
{
    CLEANUP(free_pass) struct pass pass = {.images = NULL};
    int r = init_pass_with_cluster(&pass, images, err);

    if (r == 0 && !cluster_state_is(pass.task.store.registry, CLI_STATE_ADOPTION))
        return err_set(
            err, EPERM,
            "the cluster no longer refuses pushes, so an import could overwrite a newer tag");
    if (r == 0)
        r = admin_backup_task_run(&pass.task, "restore", run_import);
    if (r < 0 || json_object_object_length(pass.new_broken_images) == 0)
        return r;
    /* The job has ended, because its lock would expire during the prompt. */
    r = confirm_skipping(&pass, err);
    if (r == 0)
        r = setup_adopt_record_save(images->record, err);
    return r < 0 ? r : 1;
}

int setup_adopt_images_import(const struct setup_adopt_images *images, struct err *err)
{
    int r;

    do
        r = import_once(images, err);
    while (r == 1);
    return r;
}

/* The comparison. */

static int read_old_inventory(struct admin_backup_task *task)
{
    struct pass *pass = (struct pass *)task;
    const int r = inspect(&task->job, &task->backup);

    if (r < 0)
        return r;
    pass->old_inventory = task->job.inventory;
    task->job.inventory = (struct backup_inventory){.arena = NULL};
    return 0;
}

static bool is_skipped(const void *record, const char *image)
{
    return setup_adopt_record_is_skipped(record, image);
}

static int compare_with_cluster(struct admin_backup_task *task)
{
    const struct pass *pass = (struct pass *)task;
    struct setup_adopt_comparison comparison = {.owner = pass->images->record,
                                                .may_be_missing = is_skipped};
    const int r = inspect(&task->job, &task->store.location);

    if (r < 0)
        return r;
    if (setup_adopt_compare_run(&pass->old_inventory, &task->job.inventory, &comparison,
                                task->err) < 0)
        return err_set(task->err, EIO,
                       "the cluster differs from the old registry, which may still take pushes: %s",
                       task->err->text);
    admin_backup_task_print(task, "All %" PRIu64 " tags and %" PRIu64 " digests are equal.",
                            comparison.tag_count, comparison.digest_count);
    return 0;
}

int setup_adopt_images_compare(const struct setup_adopt_images *images, struct err *err)
{
    CLEANUP(free_pass) struct pass pass = {.images = NULL};
    int r = init_pass_with_cluster(&pass, images, err);

    if (r == 0)
        r = admin_backup_task_run(&pass.task, NULL, read_old_inventory);
    return r < 0 ? r : admin_backup_task_run(&pass.task, NULL, compare_with_cluster);
}

/* The end. */

static int delete_marker(struct admin_backup_task *task)
{
    const int r = lock_cluster_store(task);

    return r < 0 ? r : backup_mirror_delete_marker(&task->job);
}

int setup_adopt_images_end_mirror(const struct setup_adopt_images *images, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = images->call, .err = err};
    int r = admin_backup_task_load(&task);

    if (r == 0)
        r = admin_backup_task_locate_store(&task);
    return r < 0 ? r : admin_backup_task_run(&task, "restore", delete_marker);
}
