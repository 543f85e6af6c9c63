/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/config.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "supervisord/settings/syntax/value_origin.h"

#define REBUILD_BUCKET_SUFFIX ".rebuild.yml"

/* All nodes need the description of a bucket, but the registry's user must not read its keys. */
static int put_bucket_file(const struct admin_target *target, const char *source, const char *path,
                           struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(source, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err);

    if (r < 0)
        return err_set(err, -r, "%s %s", source, err->text);
    if (strlen(file.bytes) != file.length_bytes)
        return err_set(err, EINVAL, "%s must be encoded in UTF-8", source);
    return admin_change_put(target->change, path, file.bytes, ADMIN_ACCESS_ROOT, err);
}

static int end_rebuild(const struct admin_target *target, const struct admin_backup_task *task)
{
    char path[PATH_MAX];

    if (!cluster_state_is(target->registry, CLI_STATE_REBUILD))
        return 0;
    admin_change_remove(target->change,
                        admin_backup_task_format_path(task, REBUILD_BUCKET_SUFFIX, path));
    const int r = admin_target_set_conf(target, "backup.rebuild_from", NULL, task->err);
    return r < 0 ? r : admin_target_set_conf(target, "backup.rebuild_snapshot", NULL, task->err);
}

int admin_backup_config_set_location(const struct admin_target *target,
                                     const struct admin_backup_task *task,
                                     const char *default_interval)
{
    const struct settings_backup *former = &target->registry->backup;
    const bool is_directory = backup_location_is_directory(&task->backup);
    char path[PATH_MAX];
    int r = end_rebuild(target, task);

    if (r < 0)
        return r;
    admin_backup_task_format_path(task, ".yml", path);
    if (is_directory)
        admin_change_remove(target->change, path);
    else
        r = put_bucket_file(target, task->from, path, task->err);
    if (r == 0)
        r = admin_target_set_conf_string(
            target, "backup.to", is_directory ? task->backup.storage.directory : path, task->err);
    if (r == 0 && former->location[0] == '\0' && former->interval_ns == 0)
        r = admin_target_set_conf_string(target, "backup.every", default_interval, task->err);
    return r;
}

int admin_backup_config_begin_rebuild(const struct admin_target *target, const char *source,
                                      const char *snapshot, struct err *err)
{
    struct backup_location location;
    char path[PATH_MAX];
    int r = backup_location_from_path(source, &location, err);

    if (r < 0)
        return r;
    if (backup_location_is_directory(&location)) {
        snprintf(path, sizeof(path), "%s", location.storage.directory);
    } else {
        snprintf(path, sizeof(path), ADMIN_BACKUP_DIR "/%s" REBUILD_BUCKET_SUFFIX,
                 target->registry->params.name);
        r = put_bucket_file(target, source, path, err);
    }
    explicit_bzero(&location, sizeof(location));
    if (r == 0)
        r = admin_target_set_conf_string(target, "backup.rebuild_from", path, err);
    return r < 0 ? r
                 : admin_target_set_conf_string(target, "backup.rebuild_snapshot", snapshot, err);
}

int admin_backup_config_remove(const struct admin_target *target, struct err *err)
{
    static const char *const keys[] = {"backup.to", "backup.every", "backup.follow",
                                       "backup.max_lag"};
    int r = 0;

    for (size_t i = 0; i < ARRAY_SIZE(keys) && r == 0; i++)
        r = admin_target_set_conf(target, keys[i], NULL, err);
    return r;
}

static bool has_own_retention(const struct admin_target *target)
{
    const struct backup_retention_rules *rules = &target->registry->backup.retention;

    for (size_t i = 0; i < BACKUP_PERIOD_COUNT; i++)
        if (value_origin_is_set_in_file(target->settings->origins, &rules->period_counts[i]))
            return true;
    return value_origin_is_set_in_file(target->settings->origins, &rules->newest_count);
}

static int set_count(const struct admin_target *target, const char *key, uint32_t count,
                     struct err *err)
{
    char text[16];

    snprintf(text, sizeof(text), "%u", (unsigned)count);
    return admin_target_set_conf(target, key, text, err);
}

int admin_backup_config_inherit(const struct admin_target *target,
                                const struct settings_backup *saved, struct err *err)
{
    static const char *const keys[BACKUP_PERIOD_COUNT] = {"backup.keep_daily", "backup.keep_weekly",
                                                          "backup.keep_monthly"};
    const struct backup_retention_rules *own = &target->registry->backup.retention;
    struct backup_retention_rules rules = saved->retention;

    /* The own rules may stem from an earlier takeover, and must not prune a longer history. */
    if (has_own_retention(target)) {
        rules.newest_count = MAX(rules.newest_count, own->newest_count);
        for (size_t i = 0; i < BACKUP_PERIOD_COUNT; i++)
            rules.period_counts[i] = MAX(rules.period_counts[i], own->period_counts[i]);
    }
    if (memcmp(&rules, own, sizeof(rules)) == 0)
        return 0;
    int r = set_count(target, "backup.keep", rules.newest_count, err);
    for (size_t i = 0; i < BACKUP_PERIOD_COUNT && r == 0; i++)
        r = set_count(target, keys[i], rules.period_counts[i], err);
    return r;
}
