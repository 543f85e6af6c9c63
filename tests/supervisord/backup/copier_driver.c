/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs one operation of tools/backup without a configuration and without root, for copier_test.py.
 *
 *     copier_driver OPERATION STORAGE BACKUP
 *
 * Options are variables of the environment. Each line of the output is "KIND SUBJECT".
 */
#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/tools/backup/create.h"
#include "supervisord/tools/backup/follow.h"
#include "supervisord/tools/backup/parser.h"
#include "supervisord/tools/backup/prune.h"
#include "supervisord/tools/backup/restore.h"
#include "supervisord/tools/backup/survey.h"
#include "tests/supervisord/replace.h"

/* This program is its own manifest parser, and that process keeps the user. */
REPLACE(privileges_drop);
REPLACE(privileges_lookup_user);
REPLACE(process_find_program);
REPLACE(setgroups);

int __wrap_process_find_program(const char *dir, const char *name, char ret_path[PATH_MAX],
                                struct err *err)
{
    (void)dir;
    return realpath("/proc/self/exe", ret_path) ? 0 : err_set_from_errno(err, "%s", name);
}

int __wrap_privileges_lookup_user(const char *user, uid_t *ret_uid, gid_t *ret_gid, struct err *err)
{
    (void)user;
    (void)err;
    *ret_uid = getuid();
    *ret_gid = getgid();
    return 0;
}

int __wrap_privileges_drop(const struct privileges_params *params, struct err *err)
{
    (void)params;
    (void)err;
    return 0;
}

int __wrap_setgroups(size_t count, const gid_t *groups)
{
    (void)count;
    (void)groups;
    return 0;
}

static struct backup_location storage, backup;
static struct backup_archive_marker marker;

static bool is_set(const char *option)
{
    return getenv(option) != NULL;
}

static void print_outcome(void *owner, enum backup_outcome outcome, const char *subject,
                          const char *detail)
{
    static const char *const names[BACKUP_OUTCOME_COUNT] = {
        [BACKUP_OUTCOME_DAMAGED] = "damaged", [BACKUP_OUTCOME_RESTORED] = "restored",
        [BACKUP_OUTCOME_MOVED] = "kept",      [BACKUP_OUTCOME_PRUNED] = "pruned",
        [BACKUP_OUTCOME_SKIPPED] = "skipped", [BACKUP_OUTCOME_DELETED] = "deleted",
        [BACKUP_OUTCOME_HEALED] = "healed",   [BACKUP_OUTCOME_CONFLICT] = "conflict",
        [BACKUP_OUTCOME_LEGACY] = "legacy",   [BACKUP_OUTCOME_PARTIAL] = "partial"};

    (void)owner;
    (void)detail;
    printf("%s %s\n", names[outcome], subject);
}

static int check_space(void *owner, uint64_t size_bytes, struct err *err)
{
    (void)owner;
    return is_set("full") && size_bytes > 0 ? err_set(err, ENOSPC, "the target is full") : 0;
}

static int init(struct backup_archive *archive)
{
    backup.create_mode = 0700;
    const int r = backup_archive_open(archive, &backup);

    return r < 0 && r != -ENOENT ? r : backup_archive_claim(archive, &marker);
}

static int save(struct backup_archive *archive)
{
    const int r = backup_create_snapshot(archive, &storage, "c2VhbGVk");

    if (r == 0 && !archive->job->is_dry_run)
        printf("snapshot %s\n", archive->snapshots[0].name);
    return r;
}

static int demote(struct backup_archive *archive)
{
    int r = save(archive);

    if (r == 0)
        r = backup_baseline_pass_on(archive->job);
    return r < 0 ? r : backup_archive_release(archive);
}

static int prune(struct backup_archive *archive)
{
    const struct backup_retention_rules rules = {.newest_count = 1};
    const int r = backup_survey_run(archive);

    return r < 0 ? r : backup_prune_run(archive, &rules);
}

/* Healing reads only the blobs that an earlier check has recorded as damaged. */
static int check(struct backup_archive *archive)
{
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    const bool heals = archive->side == BACKUP_TARGET;
    const struct backup_pass_slice slice = {.length = heals ? 0 : BACKUP_PASS_LENGTH};
    int r = backup_survey_run(archive);

    if (r == 0)
        r = backup_check_load_record(archive, &record);
    if (r == 0)
        r = backup_check_read(archive, &record, slice);
    if (r == 0 && heals)
        r = backup_check_heal(archive, &storage);
    if (r == 0)
        r = backup_check_assess(archive, &record, !heals);
    if (r == 0)
        r = backup_check_save_record(archive, &record);
    return r < 0 || heals ? r : backup_check_delete_corrupt(archive);
}

static int restore(struct backup_archive *archive)
{
    struct backup_restore request = {.source = &backup,
                                     .target = &storage,
                                     .may_import = true,
                                     .snapshot = getenv("snapshot"),
                                     .image = getenv("image"),
                                     .checks_space_first = true};

    storage.create_mode = 0755;
    return backup_restore_run(archive->job, &request);
}

static int follow(struct backup_archive *archive)
{
    struct backup_follow request = {
        .source = &backup, .target = &storage, .may_claim = true, .trusts_marker = true};

    storage.create_mode = 0755;
    return backup_follow_run(archive->job, &request);
}

static const struct operation {
    const char *name;
    int (*run)(struct backup_archive *archive);
    enum backup_side side; /* Of the backup. */
    bool needs_lock;
} operations[] = {
    {"init", init, BACKUP_TARGET, false},       {"save", save, BACKUP_TARGET, true},
    {"demote", demote, BACKUP_TARGET, true},    {"prune", prune, BACKUP_TARGET, true},
    {"heal", check, BACKUP_TARGET, true},       {"check", check, BACKUP_SOURCE, true},
    {"restore", restore, BACKUP_SOURCE, false}, {"follow", follow, BACKUP_SOURCE, false},
};

static int run(const struct operation *operation, char **paths, struct err *err)
{
    static const uint8_t key[BACKUP_SNAPSHOT_KEY_BYTES] = {1};
    CLEANUP(backup_job_fini)
    struct backup_job job = {.err = err,
                             .callbacks = {.on_outcome = print_outcome, .check_space = check_space},
                             .lock_holder = "driver",
                             .list_key = key,
                             .is_dry_run = is_set("dry_run"),
                             .is_confirmed = is_set("confirm"),
                             .is_merge = is_set("merge")};
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &job, .side = operation->side};
    int r = backup_location_from_path(paths[0], &storage, err);

    if (r == 0)
        r = backup_location_from_path(paths[1], &backup, err);
    if (r == 0 && operation->needs_lock)
        r = backup_archive_open(&archive, &backup);
    if (r == 0 && operation->needs_lock)
        r = backup_archive_lock(&archive, marker.owner);
    if (r == 0)
        r = operation->run(&archive);
    printf("copied %" PRIu64 "\n", job.copied_bytes);
    return r;
}

int main(int argc, char **argv)
{
    struct err err = {"unknown operation"};

    if (argc == 2 && strcmp(argv[1], BACKUP_PARSER_COMMAND) == 0)
        return backup_parser_serve();
    if (argc != 4 || sodium_init() < 0)
        return 2;
    memset(marker.owner, 'a', sizeof(marker.owner) - 1);
    memset(marker.key, 'b', sizeof(marker.key) - 1);
    for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
        if (strcmp(argv[1], operations[i].name) == 0 && run(&operations[i], argv + 2, &err) == 0)
            return 0;
    printf("error %s\n", err.text);
    return 1;
}
