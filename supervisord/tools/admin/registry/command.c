/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/registry/command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/task.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/scan.h"

#define GUIDE "\"Move to Distribution 3\" in regha-operate(7)"

struct request {
    const struct registry_version *version;
    bool is_confirmed;
    bool may_lose_images; /* The version cannot serve an image, or an image is unchecked. */
};

static int check_programs(const struct settings_registry *registry,
                          const struct registry_version *version, struct err *err)
{
    const int current = admin_registry_program_get_version(registry);

    if (current == 0)
        return err_set(
            err, EPERM,
            "registry \"%s\" has a command of its own; edit registries.command, and run reghactl apply",
            registry->params.name);
    if (current == version->major && access(registry->params.argv, X_OK) == 0)
        return 0;
    if (!admin_registry_program_is_installed(version->major))
        return err_set(err, EPERM, "this node lacks %s; install %s on every node", version->name,
                       version->package);
    return 0;
}

/* The stored images. */

/* Returns 1 if there are legacy images. */
static int scan_images(struct admin_backup_task *task)
{
    struct backup_job *job = &task->job;
    int r = backup_job_open(job, BACKUP_SOURCE, &task->store.location);

    /* The registry creates its tree in a directory with the first push. */
    if (r == -ENOENT && access(task->store.location.storage.directory, F_OK) == 0)
        return 0;
    if (r < 0)
        return r;
    job->stores[BACKUP_SOURCE]->policy.requires_all_objects = true;
    r = backup_scan_read_names(job);
    if (r == 0)
        r = backup_manifests_read(job);
    if (r < 0)
        return r;
    if (backup_manifests_report_legacy(job, BACKUP_SOURCE) > 0) {
        admin_backup_task_print(task, "Distribution 3 cannot serve the legacy images.");
        return 1;
    }
    if (job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return err_set(task->err, EIO, "the listed entries can hide images");
    return 0;
}

static bool can_version_3_serve_all_images(struct admin_backup_task *task)
{
    admin_backup_task_print(task, "Checking the stored images.");
    int r = admin_backup_task_locate_store(task);
    if (r == 0)
        r = admin_backup_task_run(task, NULL, scan_images);
    if (r < 0)
        admin_backup_task_print(task, "Cannot check the images: %s", task->err->text);
    return r == 0;
}

/* Runs before the change begins, because a large store would keep its lock for minutes. */
static int inspect(struct admin_call *call, const char *name, struct request *request,
                   struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call,
                                     .err = err,
                                     .registry_name = name,
                                     .lists_only_damage = true,
                                     .fails_fast = true};
    int r = admin_backup_task_load(&task);

    if (r == 0)
        r = check_programs(task.store.registry, request->version, err);
    if (r < 0 || request->version->major != 3 || task.store.registry->is_pull_through_cache)
        return r;
    /* After a restore, a dry run is the way to find legacy images. */
    if (call->is_dry_run || admin_registry_program_get_version(task.store.registry) != 3) {
        request->may_lose_images = !can_version_3_serve_all_images(&task);
        admin_backup_task_print(&task, "Note: " ADMIN_REGISTRY_PROGRAM_BUILD_CACHE_HINT);
    }
    return 0;
}

/* The change. */

/* A node that lacks the program rejects the change, but only if it takes part in the trial. */
static int check_nodes(const struct admin_target *target, struct err *err)
{
    const struct admin_change *change = target->change;
    const char *unreachable = admin_change_find_unreachable_node(change);

    if (!change->is_shared && target->settings->node_count > 1 && !change->call->is_dry_run &&
        admin_daemon_is_running(target->settings))
        return err_set(
            err, EPERM,
            "this command needs a shared configuration; create it with reghactl setup --shared-config");
    if (unreachable && !change->call->is_forced)
        return err_set(
            err, EPERM,
            "node %s is not reachable, and may lack the program; wait for it, or add --force",
            unreachable);
    return 0;
}

static int commit(const struct admin_target *target, const struct registry_version *version,
                  struct err *err)
{
    const struct admin_call *call = target->change->call;

    /* The downgrade is the way back. */
    target->change->client_trial_mode =
        version->major == 3 ? ADMIN_CHECK_TRIAL_ROLL_BACK : ADMIN_CHECK_TRIAL_WARN;
    const int r = admin_change_commit(target->change, err);
    if (r == -EIO && target->change->is_shared)
        fprintf(call->out, "If a node lacks the program, install %s there.\n", version->package);
    if (r == 0 && !call->is_dry_run)
        fprintf(call->out, "Registry \"%s\" now uses %s.\n", target->registry->params.name,
                version->name);
    return r;
}

static int change_version(struct admin_target *target, const void *argument, struct err *err)
{
    const struct request *request = argument;
    const struct registry_version *version = request->version;

    if (admin_registry_program_get_version(target->registry) == version->major) {
        fprintf(target->change->call->out, "Registry \"%s\" already uses %s.\n",
                target->registry->params.name, version->name);
        return 0;
    }
    int r = admin_registry_program_select(target, version->major, err);
    if (r < 0)
        return r;
    const int unsupported_count =
        admin_registry_program_check_settings(target, version->major, err);
    if (unsupported_count < 0)
        return unsupported_count;
    if ((unsupported_count > 0 || request->may_lose_images) && !request->is_confirmed)
        return err_set(err, EPERM,
                       "nothing was changed; correct what is listed (see " GUIDE
                       "), or accept it with --confirm");
    r = check_nodes(target, err);
    return r < 0 ? r : commit(target, version, err);
}

static int move_to_version(struct admin_call *call, int major, struct err *err)
{
    struct request request = {.version = registry_version_get(major),
                              .is_confirmed = cli_line_has(call->line, "--confirm")};
    const int r = inspect(call, cli_line_get(call->line, "--registry"), &request, err);

    return r < 0 ? r : admin_target_run_selected(call, change_version, &request, err);
}

int admin_registry_command_upgrade(struct admin_call *call, struct err *err)
{
    return move_to_version(call, 3, err);
}

int admin_registry_command_downgrade(struct admin_call *call, struct err *err)
{
    return move_to_version(call, 2, err);
}
