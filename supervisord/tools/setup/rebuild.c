/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/rebuild.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/text/htpasswd.h"
#include "supervisord/cluster/request_crypto.h"
#include "supervisord/tools/admin/backup/recovery.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/nodes/join.h"
#include "supervisord/tools/admin/nodes/living_cluster.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/users/rights.h"
#include "supervisord/tools/backup/archive.h"
#include "supervisord/tools/setup/draft/record.h"
#include "supervisord/tools/setup/prompt.h"
#include "supervisord/tools/setup/system/ports.h"

static int read_recovery_key(char key[LINE_MAX], struct err *err)
{
    if (setup_prompt_has_terminal())
        return setup_prompt_secret("Recovery key", key, LINE_MAX, err);
    key[fread(key, 1, LINE_MAX - 1, stdin)] = '\0';
    return key[0] != '\0'
               ? 0
               : err_set(err, EINVAL, "standard input is empty; it must hold the recovery key");
}

static int unseal_files(const char *sealed, struct admin_join **ret_files, struct err *err)
{
    char key[LINE_MAX] = "", *text = NULL;
    size_t length = 0;
    int r = read_recovery_key(key, err);

    if (r == 0)
        r = admin_recovery_unseal(sealed ? sealed : "", key, &text, &length, err);
    if (r == 0)
        r = admin_join_open_text(text, length, ret_files, err);
    explicit_bzero(key, sizeof(key));
    request_crypto_wipe_and_free(text, length);
    return r;
}

static int load_files(const struct setup_options *options, struct admin_join **ret_files,
                      struct err *err)
{
    struct backup_location location;
    CLEANUP(backup_job_fini) struct backup_job job = {.err = err};
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &job, .side = BACKUP_SOURCE};
    size_t index = 0;
    int r = backup_location_from_path(options->restore_source, &location, err);

    if (r == 0)
        r = backup_archive_open(&archive, &location);
    if (r == 0)
        r = backup_archive_find(&archive, options->restore_snapshot, &index);
    if (r == 0)
        r = backup_archive_load(&archive, index, &job.inventory);
    if (r < 0)
        return r;
    printf("Using snapshot %s of %s.\n", archive.snapshots[index].name, location.name);
    return unseal_files(job.inventory.configuration, ret_files, err);
}

static void print_users(const struct admin_snapshot *files, const struct registry_params *registry,
                        struct json_object *list)
{
    struct registry_config_info info;
    struct htpasswd_entry user;
    struct err ignored_err;

    if (admin_stage_parse_registry(files, registry, &info, &ignored_err) < 0)
        return;
    const struct admin_file *file = admin_snapshot_find(files, info.htpasswd_path);
    if (!file)
        return;
    printf("  restore these users of \"%s\", even if they were removed after the snapshot:\n",
           registry->name);
    for (const char *cursor = file->data; htpasswd_next(&cursor, &user);) {
        if (htpasswd_has_name(&user, HTPASSWD_PROBE_USER))
            continue;
        printf("    %.*s (", (int)user.name_length, user.name);
        admin_rights_print(&user.rights, stdout);
        puts(")");
        if (list)
            json_object_array_add(list,
                                  json_object_new_string_len(user.name, (int)user.name_length));
    }
}

static int confirm_and_install(const struct setup_options *options, const struct admin_join *files,
                               struct admin_call *call, struct err *err)
{
    struct json_object *users = call->json ? json_object_new_array() : NULL;

    if (users)
        json_object_object_add(call->json, "users", users);
    puts(options->dry_run ? "\nSetup would first:" : "\nSetup will first:");
    call->is_changed |= admin_join_print_plan(files, stdout) > 0 && options->dry_run;
    for (size_t i = 0; i < files->settings->registry_count; i++)
        print_users(&files->files, &files->settings->registries[i].params, users);
    if (!options->dry_run && !options->assume_yes &&
        !setup_prompt_confirm("\nRestore this configuration?", false))
        return err_set(err, ECANCELED, "nothing was changed");
    if (!options->dry_run)
        setup_record_remove();
    return admin_join_install(files, call, err);
}

static int check_ports(const struct setup_options *options, const struct admin_join *files,
                       struct err *err)
{
    struct registry_config_info registry = {.port = 0};
    const int r = files->settings->registry_count > 0
                      ? admin_stage_parse_registry(
                            &files->files, &files->settings->registries[0].params, &registry, err)
                      : 0;

    if (options->given.answers.port[0] != '\0') /* The plan checks a port that --port changes. */
        registry.port = 0;
    return r < 0 ? r : setup_ports_check_node(files->settings, &registry, err);
}

int setup_rebuild_install_files(const struct setup_options *options, struct admin_call *call,
                                struct err *err)
{
    struct admin_join *files = NULL;

    if (admin_shared_is_enabled() || admin_daemon_is_running(NULL))
        return err_set(
            err, EPERM,
            "this node is already set up; reghactl setup continues an interrupted setup, and reghactl restore restores the images");
    int r = load_files(options, &files, err);
    if (!files)
        return r;
    r = admin_living_cluster_check(files->settings, err);
    if (r == 0)
        r = check_ports(options, files, err);
    if (r == 0)
        r = confirm_and_install(options, files, call, err);
    admin_join_free(files);
    return r;
}
