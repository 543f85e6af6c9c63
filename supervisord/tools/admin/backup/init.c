/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/init.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/config.h"
#include "supervisord/tools/admin/backup/saved.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/backup/baseline.h"

#define DEFAULT_INTERVAL "24h"

/* The demoted site follows the next snapshot, and would delete the images that only it has. */
static int check_merged(struct admin_backup_task *task, const char *snapshot)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive copies = {.job = &task->job, .side = BACKUP_SOURCE};
    int r = backup_job_open(&task->job, BACKUP_SOURCE, &task->store.location);

    if (r == 0)
        r = backup_baseline_list(&copies);
    if (r < 0 || (copies.count == 1 && strcmp(copies.snapshots[0].name, snapshot) == 0))
        return r;
    return err_set(
        task->err, EPERM,
        "snapshot %s has the pushes of a demoted site; first run reghactl restore --merge, or add --force to drop them",
        snapshot);
}

static int check_takeover(struct admin_backup_task *task, const struct backup_archive *archive)
{
    /* With a mistyped key, nobody could open the later snapshots. */
    if (task->reads_key && strcmp(archive->marker.key, task->marker.key) != 0)
        return err_set(task->err, EPERM, "%s has no backup with this recovery key",
                       task->backup.name);
    if (archive->count > 0 && !task->call->is_forced && !task->keeps_key && !task->reads_key)
        return err_set(
            task->err, EPERM,
            "%s has the snapshots of another cluster or key; --key-stdin, --keep-key or, with a new recovery key, --force takes them over, and will prune them",
            task->backup.name);
    if (archive->count > 0 && backup_archive_is_released(archive) && !task->call->is_forced)
        return check_merged(task, archive->snapshots[0].name);
    return 0;
}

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
    if (memcmp(&archive.marker, &task->marker, sizeof(task->marker)) == 0)
        return backup_archive_test_deletion(&archive);
    if (check_takeover(task, &archive) < 0)
        return -EPERM;
    task->call->is_changed = true;
    task->former_marker = archive.marker;
    return backup_archive_claim(&archive, &task->marker);
}

static void return_to_former_owner(struct admin_backup_task *task)
{
    const struct err cause = *task->err;

    task->marker = task->former_marker;
    if (admin_backup_task_run(task, "backup", claim_location) < 0)
        fprintf(stderr, "Warning: backups fail until this command succeeds: %s\n", task->err->text);
    *task->err = cause;
}

static int put_owner(const struct admin_target *target, const struct admin_backup_task *task)
{
    char path[PATH_MAX];

    admin_backup_task_format_path(task, ADMIN_BACKUP_TASK_OWNER_SUFFIX, path);
    if (strcmp(task->marker.owner, task->marker.key) != 0)
        return admin_change_put(target->change, path, task->marker.owner, ADMIN_ACCESS_ROOT,
                                task->err);
    admin_change_remove(target->change, path);
    return 0;
}

static int commit_settings(struct admin_target *target, const void *argument, struct err *err)
{
    const struct admin_backup_task *task = argument;
    char path[PATH_MAX];
    int r = admin_change_put(target->change, admin_backup_task_format_path(task, ".key", path),
                             task->key.text, ADMIN_ACCESS_ROOT, err);

    if (r == 0)
        r = put_owner(target, task);
    if (r == 0 && task->saved_settings.retention.newest_count > 0)
        r = admin_backup_config_inherit(target, &task->saved_settings, err);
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

/* check_takeover() reports a wrong key. */
static int load_saved_settings(struct admin_backup_task *task, const char *recovery_key)
{
    CLEANUP(backup_job_fini) struct backup_job job = {.err = task->err};
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &job, .side = BACKUP_SOURCE};
    CLEANUP(admin_saved_fini) struct admin_saved saved = {.config = NULL};
    int r = backup_archive_open(&archive, &task->backup);

    if (r < 0 || archive.count == 0 || strcmp(archive.marker.key, task->key.fingerprint) != 0)
        return r;
    r = admin_saved_open(&saved, &archive, 0, recovery_key);
    if (r < 0)
        return task->call->is_forced
                   ? 0
                   : err_set(task->err, -r,
                             "%s; with --force, this cluster's own rules prune the snapshots",
                             task->err->text);
    const struct settings *settings = saved.config->settings;
    const char *only_name = admin_stage_find_default_registry(&saved.config->files, settings);
    const char *name = only_name ? only_name : task->store.registry->params.name;
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.name, name) == 0)
            task->saved_settings = settings->registries[i].backup;
    return 0;
}

/* The cluster that had the key may return, so this one gets an owner's ID of its own. */
static int read_key(struct admin_backup_task *task)
{
    char recovery_key[ADMIN_RECOVERY_INPUT_BYTES];
    uint8_t id[DIGEST_TEXT_BYTES / 2];
    int r = admin_recovery_read_key(recovery_key, &task->key, task->err);

    if (r == 0)
        r = load_saved_settings(task, recovery_key);
    explicit_bzero(recovery_key, sizeof(recovery_key));
    if (r < 0 || strcmp(task->key.fingerprint, task->marker.key) == 0)
        return r;
    randombytes_buf(id, sizeof(id));
    sodium_bin2hex(task->marker.owner, sizeof(task->marker.owner), id, sizeof(id));
    memcpy(task->marker.key, task->key.fingerprint, sizeof(task->marker.key));
    return 0;
}

/* Sets `ret_recovery_key` only if the key is new. */
static int select_key(struct admin_backup_task *task,
                      char ret_recovery_key[ADMIN_RECOVERY_TEXT_BYTES])
{
    const bool has_key = admin_backup_task_load_key(task) == 0;

    if (task->reads_key)
        return read_key(task);
    if (task->keeps_key && !has_key)
        return err_set(
            task->err, EPERM,
            "this cluster has no key to keep; --key-stdin reads the backup's recovery key, and --force creates one");
    if (has_key && (task->keeps_key || !task->call->is_forced))
        return 0;
    admin_recovery_create_key(ret_recovery_key, &task->key);
    memcpy(task->marker.key, task->key.fingerprint, sizeof(task->marker.key));
    memcpy(task->marker.owner, task->key.fingerprint, sizeof(task->marker.owner));
    return 0;
}

int admin_backup_init_run(struct admin_backup_task *task)
{
    char recovery_key[ADMIN_RECOVERY_TEXT_BYTES] = "";

    task->fails_fast = true;
    int r = admin_backup_task_locate_backup(task);
    if (r == 0)
        r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = select_key(task, recovery_key);
    if (r == 0)
        r = admin_backup_space_check_separate(&task->store, &task->backup, task->err);
    /* After a disaster, a copy of the backup may have no other place. Health reports it. */
    if (r == 0 && !task->reads_key)
        r = backup_location_check_mounted(&task->backup, task->err);
    if (r == 0)
        r = admin_backup_task_run(task, "backup", claim_location);
    if (r < 0)
        return r;
    r = admin_target_run(task->call, task->registry_name, commit_settings, task, task->err);
    /* After a timeout the change may still take effect. */
    if ((r == 0 || r == -ETIMEDOUT) && !task->call->is_dry_run)
        print_recovery_key(task, recovery_key);
    else if (r < 0 && task->former_marker.owner[0] != '\0')
        return_to_former_owner(task);
    explicit_bzero(recovery_key, sizeof(recovery_key));
    return r;
}
