/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/init.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/config.h"

#define DEFAULT_INTERVAL "24h"

static int claim_location(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_TARGET};

    task->backup.create_mode = task->call->is_dry_run ? 0 : 0700;
    const int r = backup_archive_open(&archive, &task->backup);
    if (r < 0 && r != -ENOENT)
        return r;
    if (!task->job.stores[BACKUP_TARGET])
        return task->call->is_dry_run ? 0 : r;
    if (strcmp(archive.owner, task->key.fingerprint) == 0)
        return backup_archive_test_deletion(&archive);
    if (archive.count > 0 && !task->call->is_forced && !task->keeps_key)
        return err_set(
            task->err, EPERM,
            "%s has the snapshots of another cluster or key; with --keep-key, or --force for a new recovery key, this cluster takes them over and will prune them",
            task->backup.name);
    task->call->is_changed = true;
    memcpy(task->former_owner, archive.owner, sizeof(task->former_owner));
    return backup_archive_claim(&archive, task->key.fingerprint);
}

static void return_to_former_owner(struct admin_backup_task *task)
{
    const struct err cause = *task->err;

    memcpy(task->key.fingerprint, task->former_owner, sizeof(task->key.fingerprint));
    if (admin_backup_task_run(task, "backup", claim_location) < 0)
        fprintf(stderr, "Warning: backups fail until this command succeeds: %s\n", task->err->text);
    *task->err = cause;
}

static int commit_settings(struct admin_target *target, const void *argument, struct err *err)
{
    const struct admin_backup_task *task = argument;
    char path[PATH_MAX];
    int r = admin_change_put(target->change, admin_backup_task_format_path(task, ".key", path),
                             task->key.text, ADMIN_ACCESS_ROOT, err);

    if (r == 0)
        r = admin_backup_config_set_location(target, task, DEFAULT_INTERVAL);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static void print_recovery_key(struct admin_backup_task *task, const char *key)
{
    if (key[0] == '\0')
        admin_backup_task_print(
            task, "The recovery key stays the same. If it is lost, --force creates a new one.");
    else if (task->call->json)
        admin_backup_task_add_string(task, "recovery_key", key);
    else
        admin_backup_task_print(
            task,
            "Recovery key: %s\nKeep it outside the cluster. It is not shown again, and only it restores the configuration.",
            key);
}

static void warn_if_not_mounted(const struct backup_location *backup)
{
    struct stat root_stat, backup_stat;

    if (backup_location_is_directory(backup) && stat("/", &root_stat) == 0 &&
        stat(backup->storage.directory, &backup_stat) == 0 &&
        root_stat.st_dev == backup_stat.st_dev)
        fprintf(
            stderr,
            "Warning: %s is on this node's root file system, and would be lost with the node.\n"
            "Mount a file system from outside the cluster there, and run reghactl backup init again.\n",
            backup->name);
}

int admin_backup_init_run(struct admin_backup_task *task)
{
    char recovery_key[ADMIN_RECOVERY_TEXT_BYTES] = "";

    task->fails_fast = true;
    const bool has_key = admin_backup_task_load_key(task) == 0;
    if (task->keeps_key && !has_key)
        return err_set(task->err, EPERM, "this cluster has no key to keep; --force creates one");
    if (!has_key || (task->call->is_forced && !task->keeps_key))
        admin_recovery_create_key(recovery_key, &task->key);
    int r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = admin_backup_task_locate_backup(task);
    if (r == 0)
        r = admin_backup_space_check_separate(&task->store, &task->backup, task->err);
    if (r == 0)
        r = admin_backup_task_run(task, "backup", claim_location);
    if (r < 0)
        return r;
    warn_if_not_mounted(&task->backup);
    r = admin_target_run(task->call, task->registry_name, commit_settings, task, task->err);
    /* After a timeout the change may still take effect. */
    if ((r == 0 || r == -ETIMEDOUT) && !task->call->is_dry_run)
        print_recovery_key(task, recovery_key);
    else if (r < 0 && task->former_owner[0] != '\0')
        return_to_former_owner(task);
    explicit_bzero(recovery_key, sizeof(recovery_key));
    return r;
}
