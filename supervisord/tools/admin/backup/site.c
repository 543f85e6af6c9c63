/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/site.h"

#include <errno.h>

#include "base/wall_clock.h"
#include "supervisord/policy/backup/schedule.h"
#include "supervisord/tools/admin/backup/config.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/backup/follow.h"
#include "supervisord/world/gc.h"

#define DEFAULT_INTERVAL "5m"

static bool takes_pushes(const struct admin_backup_task *task)
{
    struct registry_config_info info;

    return admin_stage_parse_registry(&task->change->files, &task->store.registry->params, &info,
                                      task->err) < 0 ||
           !info.readonly;
}

static int check_no_retention(const struct admin_backup_task *task)
{
    const struct settings_gc *gc = &task->store.registry->gc;

    if (gc->retention_rule_count > 0 || gc->untagged_retention_ns > 0)
        return err_set(
            task->err, EPERM,
            "gc.retention or gc.untagged would delete images of the main site; remove them from regha.conf");
    return 0;
}

static int run_with_stores(struct admin_backup_task *task,
                           int (*step)(struct admin_backup_task *task))
{
    int r = check_no_retention(task);

    if (r == 0)
        r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = admin_backup_task_locate_backup(task);
    /* Later, a missing tree means a missing mount. */
    task->store.location.create_mode = task->begins_following ? 0755 : 0;
    return r < 0 ? r : admin_backup_task_run(task, "restore", step);
}

static int commit_following(struct admin_target *target, const void *argument, struct err *err)
{
    int r = admin_backup_config_set_location(target, argument, DEFAULT_INTERVAL);

    if (r == 0)
        r = admin_target_set_conf(target, "backup.follow", "true", err);
    if (r == 0)
        r = admin_freeze_set(target, true, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

/* The storage is claimed only afterwards, because a client may push until it is frozen. */
static int begin_following(struct admin_backup_task *task)
{
    const struct backup_follow follow = {.source = &task->backup,
                                         .target = &task->store.location,
                                         .may_claim = true,
                                         .took_pushes = takes_pushes(task)};

    task->job.longest_pause_ns = admin_trial_get_timeout_ns(task->settings);
    int r = backup_follow_check(&task->job, &follow);
    if (r == 0)
        r = admin_target_run(task->call, task->registry_name, commit_following, task, task->err);
    return r < 0 || task->call->is_dry_run ? r : admin_freeze_wait(task);
}

int admin_site_follow(struct admin_backup_task *task)
{
    const struct settings_registry *registry = task->store.registry;

    if (registry->backup.location[0] != '\0' && !cluster_state_is(registry, CLI_STATE_SECOND_SITE))
        return err_set(
            task->err, EPERM,
            "this cluster writes a backup; to keep its pushes, see \"Return to the main site\" in regha-recover(7), or else remove the group `backup` from regha.conf first");
    const int r = admin_freeze_check_nodes(task);
    return r < 0 ? r : run_with_stores(task, begin_following);
}

static int copy_newest_snapshot(struct admin_backup_task *task)
{
    struct backup_job *job = &task->job;
    struct backup_follow follow = {.source = &task->backup,
                                   .target = &task->store.location,
                                   .may_claim = task->begins_following,
                                   .trusts_marker = task->is_scheduled};
    char size[WORLD_GC_SIZE_BYTES];

    task->snapshot_time_ns = wall_clock_ns();
    const int r = backup_follow_run(job, &follow);
    task->call->is_changed |= job->copied_bytes > 0 || job->written_link_count > 0 ||
                              job->outcome_counts[BACKUP_OUTCOME_DELETED] > 0;
    if (r < 0)
        return r;
    if (job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(task->err, EIO, "%s is damaged; run reghactl backup check at the main site",
                       task->backup.name);
    if (backup_schedule_is_in_future(follow.snapshot.written_ns, wall_clock_ns()))
        return err_set(
            task->err, ERANGE,
            "the copied snapshot %s is dated in the future, so the lag is unknown; check the clocks of both sites",
            follow.snapshot.name);
    task->followed_time_ns = follow.snapshot.written_ns;
    admin_backup_task_add_string(task, "snapshot", follow.snapshot.name);
    if (!follow.was_current)
        admin_backup_task_print(task, "%s snapshot %s, with %s of new data",
                                job->is_dry_run ? "Would copy" : "Copied", follow.snapshot.name,
                                world_gc_format_size(job->copied_bytes, size));
    if (job->inventory.damaged_count > 0)
        admin_backup_task_print(task,
                                "Warning: this snapshot is incomplete, so nothing was deleted");
    return 0;
}

int admin_site_update(struct admin_backup_task *task)
{
    /* After admin_site_follow(), the task has the files from before its change. */
    if (!task->begins_following && takes_pushes(task))
        return err_set(
            task->err, EPERM,
            "config.yml allows pushes, which a second site would delete; run reghactl backup promote");
    return run_with_stores(task, copy_newest_snapshot);
}

static int commit_demotion(struct admin_target *target, const void *unused, struct err *err)
{
    int r = admin_target_set_conf(target, "backup.follow", "true", err);

    (void)unused;
    if (r == 0)
        r = admin_target_set_conf_string(target, "backup.every", DEFAULT_INTERVAL, err);
    if (r == 0)
        r = admin_freeze_set(target, true, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

int admin_site_stop_pushes(struct admin_backup_task *task)
{
    int r = check_no_retention(task);

    if (r == 0)
        r = admin_freeze_check_nodes(task);
    if (r == 0)
        r = admin_target_run(task->call, task->registry_name, commit_demotion, NULL, task->err);
    return r < 0 || task->call->is_dry_run ? r : admin_freeze_wait(task);
}
