/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/backup.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/wall_clock.h"
#include "supervisord/policy/backup/schedule.h"
#include "supervisord/settings/backup_report.h"
#include "supervisord/tools/admin/backup/check.h"
#include "supervisord/tools/admin/backup/init.h"
#include "supervisord/tools/admin/backup/list.h"
#include "supervisord/tools/admin/backup/promote.h"
#include "supervisord/tools/admin/backup/site.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/admin/migration/config.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/tools/backup/create.h"
#include "supervisord/tools/backup/prune.h"
#include "supervisord/tools/backup/survey.h"
#include "supervisord/world/gc.h"

/* Returns `r`, the result of the prune. */
static int report_prune(struct admin_backup_task *task, int r)
{
    const struct backup_job *job = &task->job;
    char size[WORLD_GC_SIZE_BYTES];

    task->has_pruned |= job->freed_bytes > 0 || job->outcome_counts[BACKUP_OUTCOME_PRUNED] > 0;
    task->call->is_changed |= task->has_pruned;
    task->freed_bytes += job->freed_bytes;
    admin_backup_task_add_number(task, "freed_bytes", task->freed_bytes);
    if (r == 0)
        admin_backup_task_print(task, "%s %s", job->is_dry_run ? "Would free" : "Freed",
                                world_gc_format_size(job->freed_bytes, size));
    return r;
}

static int prune_archive(struct admin_backup_task *task, struct backup_archive *archive)
{
    return report_prune(task, backup_prune_run(archive, &task->store.registry->backup.retention));
}

static int prune(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_TARGET};

    task->job.may_be_full[BACKUP_TARGET] = true;
    int r = admin_backup_task_lock_archive(task, &archive);
    if (r == 0)
        r = backup_survey_run(&archive);
    return r < 0 ? r : prune_archive(task, &archive);
}

/* Returns the files that have passed their trial. */
static const struct admin_snapshot *get_files_to_save(const struct admin_change *change)
{
    const struct admin_snapshot *proven = admin_generation_get_proven(&change->state->generation);

    /* The trial may be that of `backup init`, without which a rebuilt cluster would have no backup. */
    return change->is_shared && !admin_snapshot_differs(proven, &change->files, ADMIN_BACKUP_DIR)
               ? proven
               : &change->files;
}

static int seal_configuration(const struct admin_backup_task *task, char **ret_sealed)
{
    struct admin_snapshot files = *get_files_to_save(task->change);
    const int r = admin_migration_config_stamp(&files, task->change->arena, task->err);

    return r < 0 ? r : admin_recovery_seal(&files, &task->key, ret_sealed, task->err);
}

static bool expires_untagged(const struct settings_gc *gc)
{
    for (size_t i = 0; i < gc->retention_rule_count; i++)
        if (gc->retention_rules[i].untagged_retention_ns > 0)
            return true;
    return gc->untagged_retention_ns > 0;
}

static int write_snapshot(struct admin_backup_task *task, struct backup_archive *archive)
{
    CLEANUP(cleanup_free_string) char *configuration = NULL;
    char size[WORLD_GC_SIZE_BYTES];
    int r = admin_backup_space_check_separate(&task->store, &task->backup, task->err);

    task->snapshot_time_ns = wall_clock_ns();
    task->job.expires_untagged = expires_untagged(&task->store.registry->gc);
    if (r == 0)
        r = seal_configuration(task, &configuration);
    if (r == 0)
        r = backup_create_snapshot(archive, &task->store.location, configuration);
    if (r < 0)
        return r;
    if (task->job.loss_warning.text[0] != '\0')
        admin_backup_task_print(task, "Warning: %s", task->job.loss_warning.text);
    const uint64_t tag_count =
        backup_inventory_count_tags(&task->job.inventory.names, BACKUP_NAME_COMPLETE);
    task->call->is_changed = true;
    admin_backup_task_add_number(task, "tags", tag_count);
    admin_backup_task_add_number(task, "copied_bytes", task->job.copied_bytes);
    world_gc_format_size(task->job.copied_bytes, size);
    if (task->call->is_dry_run) {
        admin_backup_task_print(task, "Would save %" PRIu64 " tags and copy %s", tag_count, size);
        return 0;
    }
    task->has_saved_snapshot = true;
    admin_backup_task_add_string(task, "snapshot", archive->snapshots[0].name);
    admin_backup_task_print(task, "Saved %" PRIu64 " tags as snapshot %s; copied %s", tag_count,
                            archive->snapshots[0].name, size);
    return 0;
}

static bool is_from_this_interval(const struct admin_backup_task *task,
                                  const struct backup_archive *archive, size_t index)
{
    const struct settings_backup *settings = &task->store.registry->backup;
    const int64_t now_ns = wall_clock_ns();

    return index < archive->count && archive->snapshots[index].written_ns <= now_ns &&
           archive->snapshots[index].written_ns >=
               backup_schedule_get_last_time(settings->interval_ns, settings->schedule_offset_ns,
                                             now_ns);
}

/*
 * reghad does not know the backups from before a restart of all nodes. An incomplete snapshot is
 * repeated only once, because lasting damage would otherwise displace those of earlier days.
 */
static int write_snapshot_if_due(struct admin_backup_task *task, struct backup_archive *archive)
{
    const struct settings_backup *settings = &task->store.registry->backup;
    const int64_t due_ns = backup_schedule_get_last_time(
        settings->interval_ns, settings->schedule_offset_ns, wall_clock_ns());
    int r = 0;

    /* A name is rounded down to seconds, but is otherwise never earlier than its snapshot. */
    if (archive->count > 0 && archive->snapshots[0].time_ns + NS_PER_S <= due_ns)
        return write_snapshot(task, archive);
    /* Only the lists have the times. The newest is loaded last, and stays in the inventory. */
    for (size_t i = MIN(archive->count, (size_t)2); i > 0; i--) {
        r = backup_archive_load(archive, i - 1, &task->job.inventory);
        if (r < 0 && !archive->snapshots[i - 1].is_unreadable)
            return r;
    }
    if (!is_from_this_interval(task, archive, 0))
        return write_snapshot(task, archive);
    if (r == -EBADMSG || backup_archive_is_suspect(archive, 0))
        return write_snapshot(task, archive);
    if (archive->snapshots[0].is_incomplete && !is_from_this_interval(task, archive, 1))
        return write_snapshot(task, archive);
    task->snapshot_time_ns = archive->snapshots[0].written_ns;
    return r;
}

static struct backup_space_demand get_demand(const struct backup_archive *archive)
{
    struct backup_space_demand demand = {.snapshot_count = 0};

    for (size_t i = 0; i < archive->count; i++)
        backup_space_count_snapshot(&demand, wall_clock_ns() - archive->snapshots[i].written_ns,
                                    archive->snapshots[i].added_bytes);
    return demand;
}

/* `demand` is from before the prune, which may leave only one snapshot. */
static int check_remaining_space(struct admin_backup_task *task, struct backup_archive *archive,
                                 struct backup_space_demand demand)
{
    const struct settings_backup *settings = &task->store.registry->backup;
    const struct backup_space space = admin_backup_space_measure(&task->backup);
    char free_size[WORLD_GC_SIZE_BYTES], usual_size[WORLD_GC_SIZE_BYTES];

    demand.freed_bytes = task->freed_bytes;
    if (!backup_space_is_low(space, &demand))
        return 0;
    const int r = backup_prune_measure_displaced(archive, &settings->retention,
                                                 wall_clock_ns() + settings->interval_ns,
                                                 &demand.displaced_bytes);
    task->findings.is_space_low = backup_space_is_low(space, &demand);
    if (task->findings.is_space_low)
        admin_backup_task_print(
            task,
            "Warning: the backup's file system has only %s free, and a snapshot adds %s; " ADMIN_BACKUP_SPACE_ADVICE,
            world_gc_format_size(space.free_bytes, free_size),
            world_gc_format_size(demand.usual_bytes, usual_size));
    return r;
}

static int prune_and_check(struct admin_backup_task *task, struct backup_archive *archive)
{
    int r = backup_survey_run(archive);

    if (r < 0)
        return r;
    const struct backup_space_demand demand = get_demand(archive);
    if (archive->count > task->store.registry->backup.retention.newest_count)
        r = prune_archive(task, archive);
    /* An unreadable list stops the prune, but must not stop the healing of the other snapshots. */
    if ((r < 0 && r != -EBADMSG && r != -ENODATA) || task->call->is_dry_run)
        return r;
    const struct err prune_err = *task->err;
    const int check_result = admin_backup_check_continue(task, archive, true);
    if (check_result < 0)
        return err_set(task->err, -check_result, "the snapshot is saved, but the check failed: %s",
                       task->err->text);
    *task->err = prune_err;
    return r < 0 ? r : check_remaining_space(task, archive, demand);
}

/* Only a bucket charges for downloads. The read-back and the healing need all lists. */
static bool needs_survey(const struct admin_backup_task *task, const struct backup_archive *archive)
{
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};

    if (backup_location_is_directory(&task->backup) || task->call->is_dry_run)
        return true;
    if (!task->is_scheduled && task->job.copied_bytes > 0)
        return true;
    return backup_check_load_record(archive, &record) < 0 || record.damaged.blobs ||
           admin_backup_check_is_due(task, &record.pass);
}

/* The review does not cover these two. A list that this run has written is read back. */
static bool are_newest_lists_authentic(struct backup_archive *archive)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory inventory = {.arena = NULL};

    for (size_t i = 0; i < MIN(archive->count, (size_t)2); i++) {
        const struct backup_archive_snapshot *snapshot = &archive->snapshots[i];

        if (snapshot->trust != BACKUP_SNAPSHOT_AUTHENTIC &&
            backup_archive_load(archive, i, &inventory) < 0)
            return false;
        if (snapshot->trust != BACKUP_SNAPSHOT_AUTHENTIC || snapshot->is_unreadable)
            return false;
    }
    return true;
}

static int postpone_prune(struct admin_backup_task *task, struct backup_archive *archive)
{
    if (archive->count > task->store.registry->backup.retention.newest_count) {
        admin_backup_task_add_number(task, "freed_bytes", task->freed_bytes);
        admin_backup_task_print(task,
                                "A bucket is pruned once a day; reghactl backup prune does it now");
    }
    backup_inventory_fini(&task->job.inventory);
    return admin_backup_check_continue(task, archive, false);
}

/* `fingerprint` is from before the new snapshot. */
static int maintain_archive(struct admin_backup_task *task, struct backup_archive *archive,
                            uint64_t fingerprint)
{
    struct backup_review review =
        backup_report_load(task->store.registry->params.name, false).findings.review;
    int r;

    if (backup_review_is_current(&review, fingerprint, wall_clock_ns()) &&
        !needs_survey(task, archive) && are_newest_lists_authentic(archive)) {
        r = postpone_prune(task, archive);
    } else {
        review.surveyed_wall_ns = wall_clock_ns();
        r = prune_and_check(task, archive);
    }
    review.fingerprint = backup_archive_hash_older_lists(archive);
    if (r == 0 && task->findings.damaged_count == 0 && !task->findings.has_archived_blobs)
        task->findings.review = review;
    return r;
}

static int back_up(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_TARGET};
    int r = admin_backup_task_lock_archive(task, &archive);
    const uint64_t fingerprint = backup_archive_hash_older_lists(&archive);

    if (r == 0)
        r = admin_backup_task_locate_store(task);
    if (r == 0 && !task->has_saved_snapshot) {
        r = task->is_scheduled ? write_snapshot_if_due(task, &archive)
                               : write_snapshot(task, &archive);
        task->is_snapshot_incomplete = task->job.inventory.damaged_count > 0;
    }
    /* Setup's schedule can precede the first image. reghad retries until the backup is overdue. */
    task->awaits_first_image =
        task->is_scheduled && task->job.is_source_empty && archive.count == 0;
    if (task->awaits_first_image) {
        admin_backup_task_print(
            task,
            "%s has no images yet, so the first backup waits; if it should have some, check its mount and rootdirectory",
            task->store.location.name);
        return 0;
    }
    task->findings.needs_other_node = r < 0 && r != -EPERM;
    if (r == 0 && archive.count > 0)
        r = maintain_archive(task, &archive, fingerprint);
    if (r == 0 && task->is_snapshot_incomplete)
        return err_set(
            task->err, EIO,
            "the snapshot lacks images that are damaged in the storage; see reghactl verify --deep");
    return r;
}

/* The storage must pass the guard first, so that an emptied one displaces no snapshot. */
static int make_room(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_TARGET};
    uint64_t missing_bytes = 0;

    task->job.may_be_full[BACKUP_TARGET] = true;
    int r = admin_backup_task_lock_archive(task, &archive);
    if (r < 0 || archive.count == 0)
        return r;
    r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = backup_create_measure(&archive, &task->store.location, &missing_bytes);
    if (r == 0)
        r = backup_survey_run_with_pending(&archive);
    if (r < 0)
        return r;
    const uint64_t shortfall_bytes =
        backup_space_get_shortfall(admin_backup_space_measure(&task->backup), missing_bytes);
    /* Without a shortfall, the limit is a quota, of which nothing may be left. */
    r = backup_prune_make_room(&archive, &task->store.registry->backup.retention,
                               shortfall_bytes > 0 ? shortfall_bytes : missing_bytes);
    return report_prune(task, r);
}

static int back_up_even_if_full(struct admin_backup_task *task)
{
    const int r = admin_backup_task_run(task, "backup", back_up);
    const struct err cause = *task->err;

    if (!store_is_out_of_space(r) || task->has_saved_snapshot || task->call->is_dry_run)
        return r;
    if (admin_backup_task_run(task, "backup", make_room) < 0)
        admin_backup_task_print(task, "Warning: cannot prune the full backup: %s", task->err->text);
    *task->err = cause;
    return task->has_pruned ? admin_backup_task_run(task, "backup", back_up) : r;
}

static int back_up_and_report(struct admin_backup_task *task)
{
    const struct settings_registry *registry = task->store.registry;
    const bool is_second_site =
        cluster_state_is(registry, CLI_STATE_SECOND_SITE) || task->begins_following;

    task->findings = (struct backup_findings){.is_misdated = false};
    task->has_saved_snapshot = task->has_pruned = false;
    task->freed_bytes = 0;
    task->awaits_first_image = false;
    const int r = is_second_site ? admin_site_update(task) : back_up_even_if_full(task);
    struct backup_report report = backup_report_load(registry->params.name, is_second_site);

    if (task->awaits_first_image)
        return r;
    /* After a timeout, the command that has the lock reports its own result. */
    if (task->call->is_dry_run || (r == -ETIMEDOUT && task->was_locked_out) ||
        (registry->backup.location[0] == '\0' && !task->is_scheduled && !is_second_site))
        return r;
    if (r == 0) {
        report =
            (struct backup_report){.success_wall_ns = task->snapshot_time_ns,
                                   .followed_wall_ns = is_second_site ? task->followed_time_ns : 0};
    } else {
        report.failure_wall_ns = wall_clock_ns();
        report.failure = *task->err;
    }
    /* A run that has failed before its check must not hide known damage. */
    if (task->findings.found_wall_ns != 0)
        report.findings = task->findings;
    report.findings.needs_other_node = task->findings.needs_other_node;
    report.is_of_second_site = is_second_site;
    (void)backup_report_save(registry->params.name, &report); /* Else the backup becomes overdue. */
    return r;
}

static int back_up_all_due(struct admin_backup_task *task)
{
    struct err cause = {""};
    int result = 0;

    for (size_t i = 0; i < task->settings->registry_count; i++) {
        task->store.registry = &task->settings->registries[i];
        const int r = task->store.registry->backup.interval_ns > 0 ? back_up_and_report(task) : 0;
        if (r < 0)
            result = err_set(&cause, -r, "registry %s: %s", task->store.registry->params.name,
                             task->err->text);
    }
    *task->err = cause;
    return result;
}

static int follow(struct admin_backup_task *task)
{
    task->begins_following = true;
    const int r = admin_site_follow(task);
    return r < 0 ? r : back_up_and_report(task);
}

/* An interrupted demotion can be repeated, because the backup is released last. */
static int save_and_release(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_TARGET};

    task->job.longest_pause_ns = admin_trial_get_timeout_ns(task->settings);
    int r = admin_backup_task_lock_archive(task, &archive);
    if (r == -EPERM && backup_archive_is_released(&archive) &&
        (cluster_state_is(task->store.registry, CLI_STATE_SECOND_SITE) || task->has_saved_snapshot))
        return 0;
    if (r == 0)
        r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = admin_site_stop_pushes(task);
    if (r < 0)
        return r;
    r = write_snapshot(task, &archive);
    if (r == 0 && task->job.inventory.damaged_count > 0 && !task->is_confirmed)
        r = err_set(task->err, EIO, "the snapshot lacks the damaged images");
    if (r == 0)
        r = backup_baseline_pass_on(&task->job);
    if (r == 0)
        r = backup_archive_release(&archive);
    if (r < 0 && !task->call->is_dry_run)
        admin_backup_task_print(
            task,
            "This site refuses pushes. Repeat the command, with --confirm if images are missing,\n"
            "or undo it with reghactl backup promote and reghactl backup init.");
    return r;
}

static int demote(struct admin_backup_task *task)
{
    int r = admin_backup_task_run(task, "backup", save_and_release);

    if (r < 0 || task->call->is_dry_run)
        return r;
    task->begins_following = task->is_confirmed = true; /* The snapshot has all images. */
    r = back_up_and_report(task);
    if (r == 0)
        admin_backup_task_print(
            task,
            "This is now a second site. Next, run reghactl restore --merge at the main site.");
    return r;
}

int admin_backup_save_now(struct admin_call *call, const char *registry_name, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call, .err = err, .registry_name = registry_name};
    const int r = admin_backup_task_load(&task);

    return r < 0 ? r : back_up_and_report(&task);
}

static int lock_and_prune(struct admin_backup_task *task)
{
    return admin_backup_task_run(task, "backup", prune);
}

typedef int backup_command(struct admin_backup_task *task);

static int run_command(struct admin_call *call, backup_command *command, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = admin_backup_task_from_call(call, err);
    /* A bare machine has no configuration, and must list and check a backup too. */
    const int r = task.from ? 0 : admin_backup_task_load(&task);

    if (call->line->argument_count > 0)
        task.from = call->line->arguments[0];
    return r < 0 ? r : command(&task);
}

/* The audit log is for changes of the configuration. */
static int run_without_audit(struct admin_call *call, backup_command *command, struct err *err)
{
    call->command[0] = '\0';
    return run_command(call, command, err);
}

int admin_backup_run(struct admin_call *call, struct err *err)
{
    return run_without_audit(
        call, cli_line_has(call->line, "--if-due") ? back_up_all_due : back_up_and_report, err);
}

int admin_backup_run_list(struct admin_call *call, struct err *err)
{
    return run_without_audit(call, admin_backup_list_run, err);
}

int admin_backup_run_check(struct admin_call *call, struct err *err)
{
    return run_without_audit(call, admin_backup_check_run, err);
}

int admin_backup_run_prune(struct admin_call *call, struct err *err)
{
    return run_without_audit(call, lock_and_prune, err);
}

int admin_backup_run_init(struct admin_call *call, struct err *err)
{
    return run_command(call, admin_backup_init_run, err);
}

int admin_backup_run_follow(struct admin_call *call, struct err *err)
{
    return run_command(call, follow, err);
}

int admin_backup_run_promote(struct admin_call *call, struct err *err)
{
    return run_command(call, admin_promote_run, err);
}

int admin_backup_run_demote(struct admin_call *call, struct err *err)
{
    return run_command(call, demote, err);
}
