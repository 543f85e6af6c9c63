/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/local.h"

#include <errno.h>
#include <unistd.h>

#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/trial.h"

#define QUORUM_TIMEOUT_NS (15 * NS_PER_S)

int admin_local_check_current(const struct settings *settings, struct err *err)
{
    if (!admin_daemon_is_true(settings, "bundle admin outdated"))
        return 0;
    return err_set(
        err, EPERM,
        "this node's files differ from those that the registry runs with (see reghactl bundle "
        "diff); run reghactl bundle publish, or run this command on another node");
}

int admin_local_check_stays_closed(const struct settings *settings, struct err *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        if (registry->is_open &&
            admin_daemon_is_true(settings, "bundle admin closed %s", registry->params.name))
            return err_set(
                err, EPERM,
                "registry %s requires a login, but this node's files would turn the login off; "
                "copy the files from the node that turned it on, or run the command there",
                registry->params.name);
    }
    return 0;
}

static int write_if_changed(const struct settings *settings, const struct admin_snapshot *old,
                            const struct admin_file *file, struct err *err)
{
    return admin_snapshot_has_file(old, file) || admin_disk_has_file(file)
               ? 0
               : admin_disk_write_file(settings, file, err);
}

/* regha.conf and config.yml come last, so that they name no missing file if this process is killed. */
static int write_differences(const struct settings *settings, const struct admin_snapshot *old,
                             const struct admin_snapshot *new, struct err *err)
{
    int r = 0;

    ADMIN_SNAPSHOT_FOR_EACH (file, new)
        if (r == 0 && !admin_disk_is_config_file(settings, file->path))
            r = write_if_changed(settings, old, file, err);
    ADMIN_SNAPSHOT_FOR_EACH (file, new)
        if (r == 0 && admin_disk_is_config_file(settings, file->path))
            r = write_if_changed(settings, old, file, err);
    for (const struct admin_file *file = old->files; r == 0 && file < old->files + old->count;
         file++)
        if (!admin_snapshot_find(new, file->path) && unlink(file->path) < 0 && errno != ENOENT)
            r = err_set_from_errno(err, "cannot remove %s", file->path);
    return r;
}

/*
 * reghad has no quorum for a moment after it has restarted or a node has joined. After the timeout,
 * the attempt to publish reports the cause.
 */
static void wait_for_quorum(const struct settings *settings)
{
    const struct monotime deadline = monotime_add(monotime_now(), QUORUM_TIMEOUT_NS);

    while (admin_daemon_is_true(settings, "bundle admin waiting") &&
           !monotime_is_deadline_reached(deadline, monotime_now()))
        admin_daemon_pause();
}

static int publish_bundles(const struct admin_local_change *change, struct err *err)
{
    const struct settings *settings = change->settings;
    int r = 0;

    wait_for_quorum(settings);
    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = admin_daemon_command(settings, NULL, err, "bundle retry %s",
                                 settings->registries[i].params.name);
    return r < 0 ? r : admin_trial_wait(settings, "bundle admin outcome", err);
}

static void print_files_to_copy(const struct admin_local_change *change)
{
    const struct admin_snapshot *files = change->files;
    FILE *out = change->call->out;

    if (change->settings->node_count < 2 || change->call->invites_nodes)
        return;
    fputs("This cluster has no shared configuration. Copy these files to the other nodes, with\n"
          "their owners and modes, and run `systemctl restart reghad` there:\n",
          out);
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (!admin_snapshot_has_file(change->base, file))
            fprintf(out, "  %s\n", file->path);
}

static void restore_files(const struct admin_local_change *change, bool have_secrets_changed)
{
    struct err err;

    if (write_differences(change->settings, change->files, change->base, &err) < 0 ||
        admin_daemon_reload(change->settings, have_secrets_changed, &err) < 0) {
        fprintf(change->call->out, "Cannot put the previous files back into effect: %s\n",
                err.text);
        return;
    }
    fputs("The previous files were restored.\n", change->call->out);
    change->call->is_changed = false;
}

int admin_local_commit(const struct admin_local_change *change, struct err *err)
{
    const struct settings *settings = change->settings;
    const bool have_secrets_changed =
        admin_daemon_have_secrets_changed(change->base, change->files);
    struct err ignored_err;
    int r = write_differences(settings, change->base, change->files, err);

    /* A new key next to the former certificate would keep the registry from starting. */
    if (r < 0 && write_differences(settings, change->files, change->base, &ignored_err) == 0)
        change->call->is_changed = false;
    if (r < 0 || !admin_daemon_is_running(settings))
        return r;
    r = admin_daemon_reload(settings, have_secrets_changed, err);
    if (r == 0)
        r = publish_bundles(change, err);
    /* After a timeout the bundle may still be accepted, and then the files must match it. */
    if (r < 0 && r != -ETIMEDOUT)
        restore_files(change, have_secrets_changed);
    else
        print_files_to_copy(change);
    return r;
}
