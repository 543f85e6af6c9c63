/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/check.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/cluster/request_crypto.h"
#include "supervisord/policy/backup/schedule.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/tools/backup/survey.h"
#include "supervisord/world/gc.h"

#define NAMED_SNAPSHOTS_MAX 3
#define ARCHIVED_MESSAGE                                                                           \
    "lists or blobs of the backup are in an archive storage class, and cannot be read; see backup-archived in regha-troubleshoot(7)"

static void collect_findings(struct admin_backup_task *task, const struct backup_archive *archive,
                             const struct backup_check_record *record)
{
    struct backup_findings *findings = &task->findings;

    *findings = (struct backup_findings){
        .is_misdated = backup_schedule_is_in_future(archive->snapshots[0].time_ns, wall_clock_ns()),
        .has_archived_blobs = task->job.has_archived_blobs,
        .found_wall_ns = wall_clock_ns(),
        .checked_wall_ns = record->pass.completed_s * NS_PER_S,
        .healed_wall_ns = record->healed_s * NS_PER_S,
        .shrunk_wall_ns = record->shrunk_s * NS_PER_S,
    };
    struct strbuf names =
        strbuf_from_buffer(findings->damaged_names, sizeof(findings->damaged_names));
    for (size_t i = 0; i < archive->count; i++)
        if (archive->snapshots[i].is_damaged && ++findings->damaged_count <= NAMED_SNAPSHOTS_MAX)
            strbuf_add_item(&names, ", ", "%s", archive->snapshots[i].name);
    if (findings->damaged_count > NAMED_SNAPSHOTS_MAX)
        strbuf_format(&names, " and %u more",
                      (unsigned)findings->damaged_count - NAMED_SNAPSHOTS_MAX);
}

static void print_warnings(struct admin_backup_task *task, const struct backup_archive *archive)
{
    if (task->findings.is_misdated)
        admin_backup_task_print(
            task,
            "Warning: snapshot %s is dated in the future; see backup-misdated in regha-troubleshoot(7)",
            archive->snapshots[0].name);
    if (task->findings.has_archived_blobs)
        admin_backup_task_print(task, "Warning: " ARCHIVED_MESSAGE);
    for (size_t i = 0; i < archive->count; i++)
        if (archive->snapshots[i].is_damaged)
            admin_backup_task_print(task, "Warning: snapshot %s is %s; see reghactl backup check",
                                    archive->snapshots[i].name,
                                    backup_archive_is_suspect(archive, i) ? "not authentic"
                                                                          : "damaged");
}

static int64_t get_pause_ns(const struct admin_backup_task *task)
{
    const struct settings_backup *settings = &task->store.registry->backup;

    if (backup_location_is_directory(&task->backup))
        return 0;
    return backup_review_get_read_pause_ns(settings->check_period_ns, settings->interval_ns);
}

bool admin_backup_check_is_due(const struct admin_backup_task *task, const struct backup_pass *pass)
{
    const int64_t now_s = wall_clock_ns() / NS_PER_S;

    if (!task->is_scheduled || task->store.registry->backup.check_period_ns == 0)
        return false;
    return pass->advanced_s > now_s || pass->advanced_s <= now_s - get_pause_ns(task) / NS_PER_S;
}

int admin_backup_check_continue(struct admin_backup_task *task, struct backup_archive *archive,
                                bool is_surveyed)
{
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    const struct settings_backup *settings = &task->store.registry->backup;
    const int64_t now_s = wall_clock_ns() / NS_PER_S;
    struct backup_pass_slice slice = {.length = 0};
    int r = backup_check_load_record(archive, &record);

    if (task->is_confirmed)
        record.shrunk_s = 0;
    if (is_surveyed && task->is_scheduled && settings->check_period_ns > 0)
        slice = backup_pass_advance(&record.pass, settings->check_period_ns / NS_PER_S,
                                    (settings->interval_ns + get_pause_ns(task)) / NS_PER_S, now_s);
    if (r == 0)
        r = backup_check_read(archive, &record, slice);
    if (r < 0)
        return r;
    /* The damage is then recorded, so the next run tries again. */
    if (backup_check_heal(archive, &task->store.location) < 0)
        admin_backup_task_print(task, "Warning: cannot heal the backup: %s", task->err->text);
    if (task->job.outcome_counts[BACKUP_OUTCOME_HEALED] > 0) {
        record.healed_s = now_s;
        task->call->is_changed = true;
    }
    r = backup_check_assess(archive, &record, false);
    if (r < 0)
        return r;
    collect_findings(task, archive, &record);
    print_warnings(task, archive);
    return backup_check_save_record(archive, &record);
}

static int read_everything(struct backup_archive *archive, struct backup_check_record *record)
{
    const struct backup_pass_slice all =
        backup_pass_advance(&record->pass, 0, 0, wall_clock_ns() / NS_PER_S);
    int r = backup_survey_run(archive);

    if (r == 0)
        r = backup_check_read(archive, record, all);
    return r < 0 ? r : backup_check_assess(archive, record, true);
}

static int conclude(struct admin_backup_task *task, const struct backup_archive *archive,
                    const char *advice)
{
    char size[WORLD_GC_SIZE_BYTES];
    size_t authentic_count = 0;

    if (task->job.outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(task->err, EIO, "the backup is damaged%s", advice);
    if (task->job.has_archived_blobs)
        return err_set(task->err, EIO, ARCHIVED_MESSAGE);
    admin_backup_task_print(task, "All snapshots are intact; read %s",
                            world_gc_format_size(task->job.read_bytes, size));
    for (size_t i = 0; i < archive->count; i++)
        authentic_count += archive->snapshots[i].trust == BACKUP_SNAPSHOT_AUTHENTIC;
    if (!task->job.list_key)
        admin_backup_task_print(
            task,
            "The recovery key was not tested, and no list was authenticated; --key-stdin does both");
    else if (authentic_count < archive->count)
        admin_backup_task_print(
            task,
            "%zu of %zu lists are authenticated; the others are from an earlier release or key",
            authentic_count, archive->count);
    return 0;
}

static void report_findings(const struct admin_backup_task *task)
{
    const char *name = task->store.registry->params.name;
    struct backup_report report = backup_report_load(name, false);
    const bool is_space_low = report.findings.is_space_low; /* Only a backup evaluates it. */

    report.findings = task->findings;
    report.findings.is_space_low = is_space_low;
    (void)backup_report_save(name, &report); /* Else the next backup reports them. */
}

static int check_own_backup(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_SOURCE};
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    int r = admin_backup_task_lock_archive(task, &archive);

    if (r == 0)
        r = backup_check_load_record(&archive, &record);
    if (r == 0)
        r = read_everything(&archive, &record);
    if (r == 0 && !task->call->is_dry_run) {
        collect_findings(task, &archive, &record);
        report_findings(task);
        r = backup_check_save_record(&archive, &record);
    }
    if (r == 0)
        r = backup_check_delete_corrupt(&archive);
    task->call->is_changed = task->job.freed_bytes > 0;
    return r < 0
               ? r
               : conclude(
                     task, &archive,
                     "; reghactl backup copies the damaged blobs again if the registry still has them");
}

static int open_newest_configuration(struct admin_backup_task *task, struct backup_archive *archive,
                                     const char *recovery_key)
{
    struct backup_inventory *inventory = &task->job.inventory;
    char *text = NULL;
    size_t length = 0, index;
    int r = backup_archive_find(archive, NULL, &index);

    if (r < 0)
        return r;
    while ((r = backup_archive_load(archive, index, inventory)) == -EBADMSG &&
           index + 1 < archive->count)
        index++;
    if (r == 0)
        r = admin_recovery_unseal(inventory->configuration ? inventory->configuration : "",
                                  recovery_key, &text, &length, task->err);
    request_crypto_wipe_and_free(text, length);
    if (r < 0)
        return err_set(task->err, -r, "snapshot %s: %s", archive->snapshots[index].name,
                       task->err->text);
    admin_backup_task_print(task, "The recovery key opens the configuration of snapshot %s",
                            archive->snapshots[index].name);
    return 0;
}

static int test_recovery_key(struct admin_backup_task *task, struct backup_archive *archive)
{
    char key[ADMIN_RECOVERY_INPUT_BYTES];
    int r = admin_recovery_read_key(key, &task->key, task->err);

    task->job.list_key = task->key.bytes;
    if (r == 0)
        r = open_newest_configuration(task, archive, key);
    explicit_bzero(key, sizeof(key));
    return r;
}

static int check_without_writing(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_SOURCE};
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    int r = admin_backup_task_locate_backup(task);

    if (r == 0)
        r = backup_archive_open(&archive, &task->backup);
    if (r == 0 && task->reads_key)
        r = test_recovery_key(task, &archive);
    if (r == 0)
        r = read_everything(&archive, &record);
    return r < 0 ? r : conclude(task, &archive, "");
}

int admin_backup_check_run(struct admin_backup_task *task)
{
    /* A rebuilt cluster has no key until it takes the backup over. */
    if (task->from || task->reads_key || admin_backup_task_load_key(task) < 0)
        return admin_backup_task_run(task, NULL, check_without_writing);
    return admin_backup_task_run(task, "backup", check_own_backup);
}
