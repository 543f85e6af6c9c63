/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/restore.h"

#include <errno.h>
#include <inttypes.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/rebuild_pin.h"
#include "supervisord/tools/admin/backup/task.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/check/check.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/restore.h"
#include "supervisord/world/gc.h"

static void print_summary(struct admin_backup_task *task, const char *snapshot)
{
    const struct backup_job *job = &task->job;
    const bool is_import = snapshot[0] == '\0';
    char size[WORLD_GC_SIZE_BYTES];

    admin_backup_task_add_number(task, "copied_bytes", job->copied_bytes);
    if (!is_import)
        admin_backup_task_add_string(task, "snapshot", snapshot);
    admin_backup_task_print(task, "%s %" PRIu64 " tags, %" PRIu64 " links and %s from %s%s",
                            job->is_dry_run ? "Would restore" : "Restored",
                            job->outcome_counts[BACKUP_OUTCOME_RESTORED], job->written_link_count,
                            world_gc_format_size(job->copied_bytes, size),
                            is_import ? task->backup.name : "snapshot ", snapshot);
    if (job->outcome_counts[BACKUP_OUTCOME_CONFLICT] > 0)
        admin_backup_task_print(
            task,
            "Conflicting tags keep this site's image. To take the other one, run:\n"
            "  reghactl restore REPOSITORY:TAG --confirm --snapshot %s%s%s",
            snapshot, task->from ? " --from " : "", task->from ? task->from : "");
    if (task->store.registry->major_version == 3 &&
        backup_manifests_report_legacy(&task->job, BACKUP_TARGET) > 0)
        admin_backup_task_print(
            task,
            "Warning: Distribution 3 cannot serve the legacy images; see \"Move to Distribution 3\" in regha-operate(7)");
    if (job->inventory.damaged_count > 0)
        admin_backup_task_print(
            task, "Warning: this snapshot lacks images that were damaged when it was written");
}

/* The lock that the restore has waited for may have been that of a move. */
static int check_store_is_in_use(struct admin_backup_task *task)
{
    struct admin_change *change = NULL;
    struct registry_config_info info;
    struct registry_storage storage;
    int r = admin_change_begin(&task->reading_call, &change, task->err);

    if (r == 0)
        r = admin_stage_parse_storage(&change->files, &task->store.registry->params, &info,
                                      &storage, task->err);
    admin_change_free(change);
    if (r == 0 &&
        registry_storage_hash(&storage) != registry_storage_hash(&task->store.location.storage))
        return err_set(task->err, ESTALE,
                       "the registry has moved to another store meanwhile; repeat the command");
    return r;
}

static bool is_rebuilt(const struct admin_backup_task *task)
{
    return cluster_state_is(task->store.registry, CLI_STATE_REBUILD) ||
           cluster_state_is(task->store.registry, CLI_STATE_DRILL);
}

static const char *select_snapshot(const struct admin_backup_task *task)
{
    const struct settings_backup *settings = &task->store.registry->backup;

    if (task->restored_snapshot[0] != '\0')
        return task->restored_snapshot;
    if (task->snapshot || task->from || task->merges || !is_rebuilt(task))
        return task->snapshot;
    return admin_rebuild_pin_is_released(settings->rebuild_snapshot) ? NULL
                                                                     : settings->rebuild_snapshot;
}

static int restore_images(struct admin_backup_task *task)
{
    struct backup_job *job = &task->job;
    struct backup_restore restore = {
        .source = &task->backup,
        .target = &task->store.location,
        .may_import = task->from && !task->merges,
        .snapshot = select_snapshot(task),
        .image = task->image,
        .is_own_backup = !task->from && !task->merges && !is_rebuilt(task),
        .accepts_altered_list = task->call->is_forced,
        .is_source_read_only = cluster_state_is(task->store.registry, CLI_STATE_DRILL),
        .was_promoted = task->store.registry->backup.location[0] == '\0',
        .checks_space_first =
            !task->call->is_forced && admin_backup_space_is_predictable(&task->store),
    };
    const bool has_key = admin_backup_task_load_key(task) == 0; /* A rebuilt cluster has none. */

    job->is_merge = task->merges;
    int r = backup_restore_run(job, &restore);

    if (r != -EBUSY && restore.used_snapshot[0] != '\0')
        memcpy(task->restored_snapshot, restore.used_snapshot, sizeof(task->restored_snapshot));
    task->call->is_changed |= job->copied_bytes > 0 || job->written_link_count > 0;
    if (r == 0)
        r = check_store_is_in_use(task);
    if (r < 0)
        return r;
    print_summary(task, restore.used_snapshot);
    if (!task->snapshot && strcmp(restore.used_snapshot, restore.newest_snapshot) != 0)
        admin_backup_task_print(task,
                                "The backup has the newer snapshot %s; --snapshot selects it.",
                                restore.newest_snapshot);
    if (restore.is_merge_early)
        admin_backup_task_print(
            task,
            "Warning: the other site is not demoted, so the tags that it has moved can show as conflicts.\n"
            "If it runs, run reghactl backup demote there, and repeat this command.");
    if (restore.used_snapshot[0] != '\0' && restore.trust != BACKUP_SNAPSHOT_AUTHENTIC &&
        (has_key || restore.trust != BACKUP_SNAPSHOT_UNKNOWN_KEY))
        admin_backup_task_print(
            task, "Warning: this snapshot is not authenticated with this cluster's key");
    if (job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(task->err, EIO, "the listed images are damaged in %s, and were left out",
                       task->backup.name);
    if (job->inventory.damaged_count > 0 && cluster_state_is(task->store.registry, CLI_STATE_DRILL))
        return err_set(task->err, EIO, "the drill has failed, because the snapshot is incomplete");
    if (job->outcome_counts[BACKUP_OUTCOME_MOVED] > 0 && !job->is_dry_run)
        return err_set(task->err, EPERM,
                       "the kept tags point to other images; --confirm moves them");
    return job->is_dry_run || task->image
               ? 0
               : admin_rebuild_pin_release(restore.used_snapshot, task->err);
}

static int locate_source(struct admin_backup_task *task)
{
    const int r = admin_backup_task_locate_backup(task);

    if (r < 0 && task->from)
        backup_location_explain_saved_images(task->from, task->err);
    return r;
}

static int run_task(struct admin_backup_task *task)
{
    task->call->command[0] = '\0'; /* The audit log is for changes of the configuration. */
    int r = admin_backup_task_load(task);
    if (r == 0)
        r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = locate_source(task);
    task->store.location.create_mode = 0755; /* The registry does that only with the first push. */
    return r < 0 ? r : admin_backup_task_run(task, "restore", restore_images);
}

static void print_client_check(struct admin_backup_task *task)
{
    const struct admin_check_request request = {.registry = task->store.registry->params.name};
    struct probe_check_result result;
    struct err ignored_err;

    if (!task->call->is_dry_run && admin_daemon_is_running(task->store.settings) &&
        admin_check_run(&request, &result, &ignored_err) == 0)
        admin_backup_task_print(task, "From this node: %s",
                                probe_check_result_summarize(&result).text);
}

int admin_restore_run(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = admin_backup_task_from_call(call, err);

    task.image = call->line->arguments[0];
    if (task.merges && (task.image || task.snapshot || task.is_confirmed))
        return err_set(
            err, EINVAL,
            "--merge takes the whole newest snapshot; omit the image, --snapshot and --confirm");
    const int r = run_task(&task);
    if (r == 0)
        print_client_check(&task);
    return r;
}

int admin_restore_run_import(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = admin_backup_task_from_call(call, err);

    task.from = call->line->arguments[0];
    task.image = call->line->arguments[1];
    return run_task(&task);
}
