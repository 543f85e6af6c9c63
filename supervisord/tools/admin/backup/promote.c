/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/promote.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/carry.h"
#include "supervisord/tools/admin/backup/config.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/backup/identity.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/admin/proxy/nginx.h"
#include "supervisord/tools/admin/tls/proxy.h"
#include "supervisord/tools/admin/users/roles.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/mirror.h"

static int open_newest_copy(struct admin_backup_task *task, const char *recovery_key,
                            struct admin_saved *saved)
{
    CLEANUP(backup_job_fini) struct backup_job job = {.err = task->err};
    CLEANUP(backup_archive_fini)
    struct backup_archive copies = {.job = &job, .side = BACKUP_SOURCE};
    int r = backup_job_open(&job, BACKUP_SOURCE, &task->store.location);

    if (r == 0)
        r = backup_baseline_list(&copies);
    if (r < 0)
        return r;
    if (copies.count == 0)
        return err_set(
            task->err, ENOENT,
            "this site has not copied the main site's configuration; run reghactl backup first, or omit --key-stdin");
    r = admin_saved_open(saved, &copies, 0, recovery_key);
    if (r == 0 && saved->snapshot.trust == BACKUP_SNAPSHOT_ALTERED && !task->call->is_forced)
        return err_set(task->err, EPERM,
                       "snapshot %s was altered or renamed, or has no MAC; --force accepts it",
                       saved->snapshot.name);
    return r;
}

static int load_identity(struct admin_backup_task *task, struct admin_saved *saved,
                         struct admin_identity *identity)
{
    char recovery_key[ADMIN_RECOVERY_INPUT_BYTES];
    int r = admin_recovery_read_key(recovery_key, &task->key, task->err);

    if (r == 0)
        r = open_newest_copy(task, recovery_key, saved);
    explicit_bzero(recovery_key, sizeof(recovery_key));
    if (r == 0)
        r = admin_identity_open(identity, saved, task->store.registry->params.name, task->call,
                                task->err);
    if (r < 0)
        return r;
    admin_saved_print_snapshot(saved, task->call);
    admin_saved_print_users(saved, identity->source.registry, task->call);
    return 0;
}

static int test_rules(struct admin_backup_task *task, const struct admin_target *source)
{
    const int r = admin_nginx_test_saved_rules(&source->change->files, source->registry,
                                               task->call->out, task->err);

    if (r < 0)
        admin_backup_task_print(
            task,
            "To promote this site now, without the main site's nginx rules, omit --all-settings. Once every\n"
            "node has what the rules need, repeat the command with --all-settings --confirm.");
    return r;
}

static int take_renewal(const struct admin_identity *identity, const struct admin_target *target,
                        struct err *err)
{
    const int r = admin_certbot_import(target, &identity->source, err);

    if (r > 0)
        fputs(
            "This site takes over the renewal with certbot. Run `reghactl setup` to prepare the nodes,\n"
            "and `reghactl certificate renew --rehearse` once DNS points to this site.\n",
            target->change->call->out);
    if (admin_certbot_get_config(target) && !admin_certbot_get_config(&identity->source))
        fputs(
            "Warning: the main site does not use certbot, but this site keeps its own certbot settings, which\n"
            "can replace the certificate; to prevent that, run `reghactl certificate certbot --off`\n",
            target->change->call->out);
    return r < 0 ? r : 0;
}

/* A node without a running nginx could not become Active, so --force does not skip this check. */
static bool do_nodes_run_proxy(const struct admin_target *target)
{
    struct admin_call *call = target->change->call;
    const bool is_forced = call->is_forced;
    struct err ignored_err;

    call->is_forced = false;
    const int r = admin_proxy_check_nodes(target, &ignored_err);
    call->is_forced = is_forced;
    return r == 0;
}

/* If the nodes are not ready, the promotion continues, and admin_identity_warn() names the remedy. */
static int take_node_proxy(const struct admin_identity *identity, struct admin_target *target,
                           struct err *err)
{
    const struct admin_roles_realm realm = {.uses_node_proxy = true, .skips_node_checks = true};

    if (!identity->source.info.has_node_proxy || target->info.is_behind_proxy ||
        !do_nodes_run_proxy(target))
        return 0;
    return admin_roles_set(target, &realm, err);
}

static int take_settings(const struct admin_identity *identity, struct admin_target *target,
                         struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target result = {.change = NULL};
    int r = admin_identity_stage(identity, target, err);

    if (r >= 0)
        r = take_renewal(identity, target, err);
    if (r >= 0 && identity->takes_all_settings)
        r = take_node_proxy(identity, target, err);
    if (r >= 0)
        r = admin_carry_settings(identity, target, err);
    if (r >= 0)
        r = admin_target_open(target->change, target->registry->params.name, &result, err);
    if (r >= 0)
        admin_identity_warn(identity, &result);
    return r;
}

/* `argument` is the identity, or NULL. */
static int commit_promotion(struct admin_target *target, const void *argument, struct err *err)
{
    int r = 0;

    if (cluster_state_is(target->registry, CLI_STATE_SECOND_SITE)) {
        r = admin_backup_config_remove(target, err);
        if (r == 0)
            r = admin_freeze_set(target, false, err);
    }
    if (r == 0 && argument)
        r = take_settings(argument, target, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int release_store(struct admin_backup_task *task)
{
    int r = backup_job_open(&task->job, BACKUP_TARGET, &task->store.location);

    task->job.may_be_full[BACKUP_TARGET] = true;
    if (r == 0)
        r = backup_job_lock(&task->job, BACKUP_TARGET);
    return r < 0 ? r : backup_mirror_delete_marker(&task->job);
}

static void print_next_steps(struct admin_backup_task *task, const char *name)
{
    const char *location = task->store.registry->backup.location;

    if (!task->reads_key)
        admin_backup_task_print(
            task,
            "This site keeps its own certificate and users. Without the recovery key, it can neither take\n"
            "nor list the main site's settings, such as the certificate's renewal. To take them, run:\n"
            "  reghactl backup promote --confirm --key-stdin --all-settings <recovery.key");
    else if (name[0] != '\0')
        admin_backup_task_print(task, "Point %s to this site in DNS.", name);
    admin_backup_task_print(
        task,
        "This site accepts pushes, and has no backup. If the old backup still exists, add its\n"
        "latest images and take it over:\n"
        "  reghactl restore --merge --from %s\n"
        "  reghactl backup init %s --key-stdin <recovery.key",
        location, location);
}

int admin_promote_run(struct admin_backup_task *task)
{
    CLEANUP(admin_saved_fini) struct admin_saved saved = {.config = NULL};
    CLEANUP(admin_identity_fini) struct admin_identity identity = {.name = ""};
    const bool is_second_site = cluster_state_is(task->store.registry, CLI_STATE_SECOND_SITE);

    /* A repeated command must not bring back users that were removed since the promotion. */
    if (!is_second_site && !(task->reads_key && task->is_confirmed)) {
        admin_backup_task_print(task, "Nothing to do: this cluster is not a second site.");
        if (task->reads_key)
            admin_backup_task_print(
                task, "With --confirm, it still takes the other site's certificate and users.");
        return 0;
    }
    identity.takes_all_settings = cli_line_has(task->call->line, "--all-settings");
    int r = admin_backup_task_locate_store(task);
    if (r == 0 && task->reads_key)
        r = load_identity(task, &saved, &identity);
    if (r == 0 && task->reads_key && identity.takes_all_settings)
        r = test_rules(task, &identity.source);
    if (r == 0 && is_second_site)
        r = admin_backup_task_run(task, "restore", release_store);
    if (r == 0)
        r = admin_target_run(task->call, task->registry_name, commit_promotion,
                             task->reads_key ? &identity : NULL, task->err);
    if (r == 0 && is_second_site && !task->call->is_dry_run)
        print_next_steps(task, identity.name);
    return r;
}
