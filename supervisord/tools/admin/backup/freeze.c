/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/freeze.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/config/daemon.h"

#define NOTICE_DELAY_NS (5 * NS_PER_S)

/* A registry outlives reghad, and would then miss the change. */
static bool is_everything_stopped(const struct admin_backup_task *task)
{
    return task->settings->node_count == 1 && !admin_daemon_is_running(task->settings) &&
           access(PROCESS_LAUNCHER_SOCKET, F_OK) < 0;
}

int admin_freeze_check_nodes(const struct admin_backup_task *task)
{
    const struct settings *settings = task->settings;

    if (settings->node_count > 1 && !task->change->is_shared)
        return err_set(
            task->err, EPERM,
            "this cluster has no shared configuration; run `reghactl setup --shared-config` first");
    if (!is_everything_stopped(task) && !admin_daemon_is_running(settings))
        return err_set(task->err, EPERM, "reghad is not running; start it first");
    for (size_t i = 0; i < settings->node_count; i++) {
        const char *name = settings->nodes[i].name;

        if ((int)i != settings->self_index && !settings->nodes[i].is_witness &&
            admin_daemon_command(settings, NULL, task->err, "wait 3s heard %s", name) < 0)
            return err_set(
                task->err, EPERM,
                "node %s is not reachable, so pushes cannot be turned off there; start or remove that node",
                name);
    }
    return 0;
}

int admin_freeze_set(struct admin_target *target, bool is_frozen, struct err *err)
{
    static const struct admin_target_key freeze[] = {
        {ADMIN_FREEZE_SECTION ".enabled", "true", true}, {.path = NULL}};
    static const struct admin_target_key thaw[] = {{.path = ADMIN_FREEZE_SECTION}, {.path = NULL}};
    const int r = admin_target_set_keys(target, is_frozen ? freeze : thaw, err);

    if (r < 0)
        return r;
    if (target->info.readonly != is_frozen)
        return err_set(err, EPERM, "the registry's environment overrides " ADMIN_FREEZE_SECTION);
    return 0;
}

/* Returns 0, or -EINPROGRESS with the reason. */
static int check_frozen(const struct admin_backup_task *task, struct err *reason)
{
    CLEANUP(cleanup_free_string) char *node = NULL;

    if (admin_daemon_command(task->settings, &node, reason, "bundle admin writer %s",
                             task->store.registry->params.name) < 0)
        return is_everything_stopped(task) ? 0 : -EINPROGRESS;
    node[strcspn(node, "\n")] = '\0';
    if (strcmp(node, "-") == 0)
        return 0;
    return err_set(
        reason, EINPROGRESS,
        "node %s may still accept a push: it is finishing transfers, is down or paused, or needs an upgrade",
        node);
}

int admin_freeze_wait(struct admin_backup_task *task)
{
    const struct monotime deadline = admin_backup_task_get_deadline();
    struct monotime notice_at = monotime_add(monotime_now(), NOTICE_DELAY_NS);
    struct err reason;
    int r = 0;

    while (r == 0 && check_frozen(task, &reason) < 0) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(task->err, ETIMEDOUT, "%s", reason.text);
        if (monotime_is_deadline_reached(notice_at, monotime_now())) {
            admin_backup_task_print(task, "Waiting, because %s", reason.text);
            notice_at = MONOTIME_NEVER;
        }
        admin_daemon_pause();
        r = store_wait_for_turn(task->job.stores[BACKUP_TARGET]);
    }
    return r;
}
