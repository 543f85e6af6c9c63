/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/move.h"

#include <errno.h>
#include <inttypes.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/mirror.h"
#include "supervisord/tools/backup/scan.h"
#include "supervisord/world/gc.h"

/* The second pass copies what was pushed during the first, which can take hours. */
#define LIVE_PASS_COUNT 2

struct mover {
    /* Must be first. As in an import, `backup` is the source and `store` the target. */
    struct admin_backup_task task;
    const struct admin_move *move;
    struct settings *new_settings;
    uint64_t tag_count;    /* Of the last pass. */
    bool may_listings_lag; /* In the old store. */
};

static int commit(struct admin_backup_task *task, admin_target_handler *handler)
{
    task->call->is_brief = true;
    const int r = admin_target_run(task->call, task->registry_name, handler, task, task->err);
    task->call->is_brief = false;
    return r;
}

/* A registry that the operator has made read-only stays so. */
static int commit_freeze(struct admin_target *target, const void *argument, struct err *err)
{
    static const struct admin_target_key mark[] = {
        {ADMIN_FREEZE_SECTION "." REGISTRY_YAML_MOVE_KEY, "true", true}, {.path = NULL}};

    (void)argument;
    if (target->info.readonly)
        return 0;
    int r = admin_freeze_set(target, true, err);
    if (r == 0)
        r = admin_target_set_keys(target, mark, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int commit_thaw(struct admin_target *target, const void *argument, struct err *err)
{
    (void)argument;
    if (!cluster_state_is(target->registry, CLI_STATE_MOVE))
        return 0;
    const int r = admin_freeze_set(target, false, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int commit_switch(struct admin_target *target, const void *argument, struct err *err)
{
    const struct mover *mover = argument;
    struct registry_storage storage;
    int r = admin_stage_parse_storage(&target->change->files, &target->registry->params,
                                      &target->info, &storage, err);

    if (r < 0)
        return r;
    if (!target->info.readonly ||
        registry_storage_hash(&storage) != registry_storage_hash(&mover->task.backup.storage))
        return err_set(err, EPERM,
                       "another command has changed the storage's settings during the move");
    r = mover->move->stage(mover->move->owner, target->change, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int locate_new_store(struct mover *mover)
{
    struct admin_backup_task *task = &mover->task;
    const ptrdiff_t index = task->store.registry - task->settings->registries;
    struct s3_config *s3 = &task->store.location.storage.s3;
    /* The task's change is never committed. */
    int r = mover->move->stage(mover->move->owner, task->change, task->err);

    if (r == 0)
        r = admin_stage_validate(&task->change->files, stderr, &mover->new_settings, task->err);
    if (r < 0)
        return r;
    mover->may_listings_lag = !task->store.registry->gc.has_consistent_listing;
    task->backup = task->store.location;
    task->store.settings = mover->new_settings;
    task->store.registry = &mover->new_settings->registries[index];
    task->store.is_unwatched = true;
    r = admin_backup_task_locate_store(task);
    if (r == 0 && mover->move->ca_path &&
        strbuf_format_exact(s3->ca_file, sizeof(s3->ca_file), "%s", mover->move->ca_path) < 0)
        return err_set(task->err, ENAMETOOLONG, "the path of the storage's CA is too long");
    return r;
}

static int open_stores(struct admin_backup_task *task)
{
    struct backup_job *job = &task->job;
    char vip[ADDRESS_TEXT_BYTES], origin[ADDRESS_TEXT_BYTES + S3_URL_BYTES + PATH_MAX];
    struct backup_mirror mirror = {.job = job, .origin = origin};

    snprintf(origin, sizeof(origin), "%s %s %s",
             address_format_host(&task->store.registry->vip, vip), task->backup.storage.s3.endpoint,
             task->backup.name);
    job->longest_pause_ns = admin_trial_get_timeout_ns(task->settings);
    job->may_be_full[BACKUP_SOURCE] = true;
    int r = backup_job_open(job, BACKUP_SOURCE, &task->backup);
    if (r == -ENOENT)
        return err_set(task->err, ENOENT,
                       "%s has no images on this node; is its file system mounted?",
                       task->backup.name);
    if (r == 0)
        r = backup_job_open(job, BACKUP_TARGET, &task->store.location);
    if (r == 0)
        r = backup_mirror_check_target(&mirror);
    if (r == 0)
        r = backup_job_exclude_gc(job, BACKUP_SOURCE);
    if (r == 0)
        r = backup_job_exclude_gc(job, BACKUP_TARGET);
    /* A move on another node may have ended just before the locks were taken. */
    if (r == 0)
        r = backup_mirror_check_target(&mirror);
    return r < 0 ? r : backup_mirror_write_marker(&mirror);
}

/* The new store may have the only copy of what an emptied one has lost. */
static int check_for_loss(const struct mover *mover)
{
    const struct admin_backup_task *task = &mover->task;
    const struct backup_inventory *inventory = &task->job.inventory;
    const uint64_t count = backup_inventory_count_tags(&inventory->names, BACKUP_NAME_PENDING);

    if (!inventory->names.first)
        return err_set(task->err, EPERM, "%s has no images; check its mount and rootdirectory",
                       task->backup.name);
    if (2 * count < mover->tag_count)
        return err_set(
            task->err, EPERM,
            "%s has lost more than half of its tags during the move; if that is intended, repeat the command",
            task->backup.name);
    return 0;
}

static int copy_changes(struct admin_backup_task *task)
{
    struct mover *mover = (struct mover *)task;
    struct backup_job *job = &task->job;
    char size[WORLD_GC_SIZE_BYTES];

    backup_inventory_begin_update(&job->inventory);
    int r = backup_scan_read_names(job);
    if (r == 0)
        r = check_for_loss(mover);
    if (r == 0)
        r = backup_copy_live_images(job);
    if (r < 0)
        return r;
    backup_copy_report_damage(job);
    if (job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(
            task->err, EIO,
            "the listed images are damaged; repair or delete them first (see reghactl verify --deep, and gc --delete-tag)");
    mover->tag_count = backup_inventory_count_tags(&job->inventory.names, BACKUP_NAME_COMPLETE);
    r = backup_mirror_write_names(job);
    if (r == 0)
        r = backup_baseline_pass_on(job);
    if (r == 0)
        admin_backup_task_print(task, "The new store has %" PRIu64 " tags; copied %s so far",
                                mover->tag_count, world_gc_format_size(job->copied_bytes, size));
    return r;
}

static int freeze_and_copy(struct admin_backup_task *task)
{
    admin_backup_task_print(task, "Refusing pushes for the last copy");
    int r = commit(task, commit_freeze);
    if (r == 0)
        r = admin_freeze_wait(task);
    if (r == 0)
        r = copy_changes(task);
    return r < 0 ? r : admin_freeze_wait(task);
}

static int fail_frozen(const struct admin_backup_task *task, int error)
{
    return err_set(
        task->err, -error,
        "pushes may be refused until you repeat this command, or run `reghactl store move --end`: %s",
        task->err->text);
}

static int give_up(struct admin_backup_task *task, int error)
{
    const struct err cause = *task->err;
    const int r = commit(task, commit_thaw);

    *task->err = cause;
    return r < 0 ? fail_frozen(task, error) : error;
}

static int accept_pushes(struct admin_backup_task *task)
{
    int r = backup_mirror_delete_marker(&task->job);

    if (r == 0)
        r = commit(task, commit_thaw);
    return r < 0 ? fail_frozen(task, r) : 0;
}

static int move_images(struct admin_backup_task *task)
{
    struct mover *mover = (struct mover *)task;
    const struct admin_move *move = mover->move;
    int r = open_stores(task);

    for (int i = 0; i < LIVE_PASS_COUNT && r == 0; i++)
        r = copy_changes(task);
    if (r == 0)
        r = admin_freeze_check_nodes(task);
    if (r < 0)
        return r;
    mover->may_listings_lag &=
        task->job.stores[BACKUP_SOURCE]->kind->listing == STORE_LISTING_NOT_GUARANTEED;
    r = freeze_and_copy(task);
    if (r < 0)
        return give_up(task, r);
    admin_backup_task_print(task, "Switching to %s", task->store.location.name);
    r = commit(task, commit_switch);
    if (r < 0) /* After a timeout the switch may still take effect. */
        return r == -ETIMEDOUT ? fail_frozen(task, r) : give_up(task, r);
    task->job.is_locked[BACKUP_SOURCE] = false; /* The old store may fail from now on. */
    r = move->on_switched(move->owner, task->err);
    return r < 0 ? fail_frozen(task, r) : accept_pushes(task);
}

static int load_task(struct admin_backup_task *task)
{
    const int r = admin_backup_task_load(task);

    return r < 0 ? r : admin_backup_task_locate_store(task);
}

int admin_move_run(struct admin_call *call, const struct admin_move *move, struct err *err)
{
    struct mover mover = {.task = {.call = call,
                                   .err = err,
                                   .registry_name = move->registry_name,
                                   .lists_only_damage = true},
                          .move = move};
    struct admin_backup_task *task = &mover.task;
    int r = load_task(task);

    if (r == 0)
        r = admin_freeze_check_nodes(task);
    if (r == 0)
        r = locate_new_store(&mover);
    if (r == 0)
        r = admin_backup_task_run(task, "restore", move_images);
    if (r == 0)
        admin_backup_task_print(task, "The images have moved. The old store, %s, is kept.",
                                task->backup.name);
    if (r == 0 && mover.may_listings_lag)
        admin_backup_task_print(
            task,
            "Warning: its listings may lag, so the last pushes may be missing. `reghactl import FILE`\nadds them, if FILE is a config.yml for the old store.");
    if (r == 0 && task->store.registry->backup.location[0] != '\0')
        admin_backup_task_print(
            task, "Run `reghactl backup`, because the saved configuration names the old store.");
    settings_free(mover.new_settings);
    admin_backup_task_fini(task);
    return r;
}

/* The lock shows that no other node is still moving the images. */
static int end_move(struct admin_backup_task *task)
{
    int r = backup_job_open(&task->job, BACKUP_TARGET, &task->store.location);

    task->job.may_be_full[BACKUP_TARGET] = true;
    if (r == 0)
        r = backup_job_exclude_gc(&task->job, BACKUP_TARGET);
    return r < 0 ? r : accept_pushes(task);
}

int admin_move_end(struct admin_call *call, const char *registry_name, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call, .err = err, .registry_name = registry_name};
    int r = load_task(&task);

    if (r == 0)
        r = admin_backup_task_run(&task, "restore", end_move);
    if (r == 0)
        admin_backup_task_print(&task, "The registry accepts pushes again, in %s.",
                                task.store.location.name);
    return r;
}
