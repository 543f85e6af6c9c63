/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/change.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/string_list.h"
#include "supervisord/cluster/retired.h"
#include "supervisord/tools/admin/cache/follow.h"
#include "supervisord/tools/admin/cache/upstream.h"
#include "supervisord/tools/admin/change/local.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/config/backup_reach.h"
#include "supervisord/tools/admin/config/clients.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/networks.h"
#include "supervisord/tools/admin/config/protections.h"
#include "supervisord/tools/admin/config/report.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/proxy/access.h"
#include "supervisord/tools/admin/shared/commit.h"
#include "supervisord/tools/admin/shared/descent.h"
#include "supervisord/tools/admin/shared/edits.h"
#include "supervisord/tools/admin/tls/certificate_check.h"
#include "supervisord/tools/admin/users/apr1_check.h"
#include "supervisord/tools/admin/users/form_check.h"

static int load_base(struct admin_change *change, struct err *err)
{
    FILE *out = change->call->out;

    if (!change->call->is_read_only && (change->lock_fd = admin_disk_lock(err)) < 0)
        return change->lock_fd;
    int r = admin_state_load(out, &change->state, err);
    if (r < 0)
        return r;
    change->is_shared = change->state->generation.serial > 0;
    if (change->is_shared && change->call->is_read_only) {
        change->base = *admin_generation_get_active(&change->state->generation);
    } else if (change->is_shared) {
        change->catch_up_result =
            admin_writer_catch_up(&change->writer, change->state, false, &change->catch_up_err);
        change->base_serial = change->state->generation.serial;
        change->base = *admin_generation_get_proven(&change->state->generation);
    } else {
        r = admin_disk_read_used(&change->base, change->arena, out, err);
    }
    change->files = change->base;
    if (r < 0 || !admin_snapshot_find(&change->base, ADMIN_REGHA_CONF))
        return r;
    return admin_stage_parse(&change->base, out, &change->settings, err);
}

static struct admin_change *new_change(struct admin_call *call)
{
    struct admin_change *change = calloc(1, sizeof(*change));

    if (!change)
        return NULL;
    change->call = call;
    change->lock_fd = -1;
    change->arena = arena_new();
    if (change->arena)
        return change;
    free(change);
    return NULL;
}

int admin_change_begin(struct admin_call *call, struct admin_change **ret_change, struct err *err)
{
    struct admin_change *change = new_change(call);

    if (!change)
        return err_set(err, ENOMEM, "out of memory");
    const int r = load_base(change, err);
    if (r < 0) {
        admin_change_free(change);
        return r;
    }
    *ret_change = change;
    return 0;
}

int admin_change_begin_in_memory(struct admin_call *call, const struct admin_snapshot *files,
                                 struct admin_change **ret_change, struct err *err)
{
    struct admin_change *change = new_change(call);

    if (!change)
        return err_set(err, ENOMEM, "out of memory");
    change->is_shared = true; /* No file is then taken from the disk. */
    change->base = *files;
    change->files = *files;
    *ret_change = change;
    return 0;
}

void admin_change_free(struct admin_change *change)
{
    if (!change)
        return;
    cleanup_close(&change->lock_fd);
    settings_free(change->settings);
    admin_writer_free(&change->writer);
    admin_state_free(&change->state);
    arena_free(change->arena);
    free(change);
}

const struct admin_file *admin_change_get(struct admin_change *change, const char *path)
{
    struct err ignored_err;

    /* Without a shared configuration, a file that nothing names yet is only on the disk. */
    if (!change->is_shared && !admin_snapshot_find(&change->files, path) &&
        !admin_snapshot_find(&change->base, path) &&
        admin_disk_read_file(&change->base, change->arena, path, &ignored_err) == 0)
        (void)admin_disk_read_file(&change->files, change->arena, path, &ignored_err);
    const struct admin_file *file = admin_snapshot_find(&change->files, path);
    struct admin_file *copy = file ? arena_allocate(change->arena, 1, sizeof(*copy)) : NULL;
    return copy ? memcpy(copy, file, sizeof(*copy)) : file;
}

int admin_change_put(struct admin_change *change, const char *path, const char *text,
                     enum admin_access access, struct err *err)
{
    static const struct admin_file templates[] = {
        [ADMIN_ACCESS_PUBLIC] = {.user = "root", .group = "root", .mode = 0644},
        [ADMIN_ACCESS_ROOT] = {.user = "root", .group = "root", .mode = 0600},
        [ADMIN_ACCESS_DAEMON] = {.user = PROCESS_REGHAD_USER,
                                 .group = PROCESS_SOCKET_GROUP,
                                 .mode = 0600},
        [ADMIN_ACCESS_REGISTRY] = {.user = "root", .group = ADMIN_REGISTRY_GROUP, .mode = 0640},
    };
    /* This also loads the former file, which a failed change must restore. */
    const struct admin_file *former = admin_change_get(change, path);
    /* The operator may have restricted regha.conf, because `environment` can hold secrets. */
    struct admin_file file = former && access == ADMIN_ACCESS_PUBLIC ? *former : templates[access];

    file.path = path;
    file.data = text;
    file.length = strlen(text);
    return admin_snapshot_put(&change->files, change->arena, &file, err);
}

void admin_change_remove(struct admin_change *change, const char *path)
{
    (void)admin_change_get(change, path);
    admin_snapshot_remove(&change->files, path);
}

int admin_change_take_local_edits(struct admin_change *change, struct err *err)
{
    change->has_local_edits = true;
    if (!change->settings)
        return err_set(err, ENOENT, ADMIN_REGHA_CONF " does not exist");
    if (!change->is_shared)
        return err_set(
            err, EPERM,
            "this command needs a shared configuration; create it with `reghactl setup --shared-config`, or copy the files to all nodes and run `systemctl reload reghad` on each");
    admin_state_print_saved_edits(change->state);
    change->files.count = 0;
    const int r =
        admin_edits_read(&change->files, &change->base, change->arena, change->call->out, err);
    return r < 0 ? r : admin_edits_check_owners(&change->files, &change->base, err);
}

int admin_change_discard_local_edits(struct admin_change *change, struct err *err)
{
    int r = change->is_shared
                ? 0
                : err_set(err, EPERM, "this node has no shared configuration to restore");

    for (size_t i = 0; r == 0 && i < change->base.count; i++) {
        const struct admin_file *file = &change->base.files[i];

        if (file->path[0] != '/' || admin_disk_has_file(file))
            continue;
        fprintf(change->call->out, "restore %s\n", file->path);
        change->call->is_changed = true;
    }
    if (r < 0 || !change->call->is_changed || change->call->is_dry_run)
        return r;
    r = admin_state_discard_edits(change->state, err);
    admin_state_clear_displaced_edits();
    return r;
}

const char *admin_change_find_unreachable_node(const struct admin_change *change)
{
    const struct admin_cluster *cluster = &change->writer.cluster;

    if (!change->is_shared || !change->settings)
        return NULL;
    for (size_t i = 0; i < change->settings->node_count; i++) {
        const char *name = change->settings->nodes[i].name;

        if (!change->settings->nodes[i].is_witness && !admin_cluster_is_reachable(cluster, name))
            return name;
    }
    return NULL;
}

void admin_change_excuse_node(struct admin_change *change, const char *name)
{
    /* The list has room for all nodes. */
    (void)string_list_add(change->excused_nodes, &change->excused_nodes_bytes,
                          sizeof(change->excused_nodes), name);
}

int admin_change_accept_minority(struct admin_change *change, struct err *err)
{
    const struct admin_generation *newest = &change->writer.cluster.generation;
    const struct admin_snapshot *files = admin_generation_get_proven(newest);
    const struct settings *own_settings = change->state->settings;
    int r = 0;

    change->without_majority = change->writer.blocker == ADMIN_STEP_NO_MAJORITY;
    /* reghad takes the newest generation from any node, but root has waited for a majority. */
    if (!change->without_majority || !own_settings || newest->serial == 0 ||
        admin_descent_compare(&change->state->generation, newest) != ADMIN_HISTORY_NEWER)
        return 0;
    change->base.count = 0;
    for (size_t i = 0; r == 0 && i < files->count; i++)
        r = admin_snapshot_put(&change->base, change->arena, &files->files[i], err);
    change->base_serial = newest->serial;
    change->files = change->base;
    settings_free(change->settings);
    change->settings = NULL;
    if (r == 0)
        r = admin_stage_parse(&change->base, change->call->out, &change->settings, err);
    for (size_t i = 0; r == 0 && i < own_settings->node_count; i++)
        if (settings_find_node(change->settings, own_settings->nodes[i].name) == SETTINGS_NO_NODE)
            admin_change_excuse_node(change, own_settings->nodes[i].name);
    return r;
}

static int check_paths(const struct admin_change *change, const struct settings *settings,
                       struct err *err)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, &change->files)
        if (file->path[0] == '/' && !admin_disk_is_writable_path(settings, file->path) &&
            !admin_snapshot_has_file(&change->base, file))
            return err_set(
                err, EPERM,
                "%s cannot be shared: it is in local_files, or is outside " ADMIN_REGHA_DIR
                " and the directory of the registry's configuration",
                file->path);
    return 0;
}

static bool has_proxy_rules(const struct settings *settings)
{
    return settings && settings->registry_count > 0 && settings->registries[0].has_proxy_rules;
}

/* `settings` must be validated ones, because only those reflect config.yml. */
static int check_rules_still_apply(const struct admin_change *change,
                                   const struct settings *settings, struct err *err)
{
    const struct admin_file *rules = admin_snapshot_find(&change->files, ADMIN_PROXY_RULES);
    struct registry_config_info former;

    if (!rules || !has_proxy_rules(settings) || settings->registries[0].has_node_proxy ||
        !admin_proxy_access_may_be_controlled(rules->data) ||
        admin_stage_parse_registry(&change->base, &settings->registries[0].params, &former, err) <
            0 ||
        !former.has_node_proxy)
        return 0;
    return err_set(
        err, EPERM,
        "without the node proxy, the clients that the nginx rules refuse would be admitted; first run `reghactl proxy rules --off`");
}

/* Rules that nginx has not tested could close port 443 on all nodes. */
static int check_proxy_rules(const struct admin_change *change, const struct settings *settings,
                             struct err *err)
{
    if (!change->has_local_edits || !has_proxy_rules(settings))
        return 0;
    if (has_proxy_rules(change->settings) &&
        admin_snapshot_is_same_data(admin_snapshot_find(&change->base, ADMIN_PROXY_RULES),
                                    admin_snapshot_find(&change->files, ADMIN_PROXY_RULES)))
        return 0;
    return err_set(err, EPERM,
                   "only reghactl proxy rules FILE may set proxy_rules or change " ADMIN_PROXY_RULES
                   "; undo that edit");
}

/* The record is one of the changed files, so a rollback also restores it. */
static int record_retired(struct admin_change *change, const struct settings *settings,
                          struct err *err)
{
    const struct admin_file *record = admin_snapshot_find(&change->files, RETIRED_PATH);
    struct retired retired;
    char text[RETIRED_TEXT_BYTES];

    if (!change->settings)
        return 0;
    const struct admin_file *old_key =
        admin_snapshot_find(&change->base, change->settings->cluster.key_file);
    const struct admin_file *key = admin_snapshot_find(&change->files, settings->cluster.key_file);
    retired_parse(record ? record->data : "", &retired);
    bool is_changed = retired_update_nodes(&retired, change->settings, settings);
    is_changed |= old_key && key && retired_update_keys(&retired, old_key->data, key->data);
    retired_format(&retired, text);
    return is_changed ? admin_change_put(change, RETIRED_PATH, text, ADMIN_ACCESS_DAEMON, err) : 0;
}

static int prepare_shared_files(struct admin_change *change, const struct settings *settings,
                                struct err *err)
{
    const char *node = settings_get_local_node_name(settings);
    int r = admin_edits_check_vanished(&change->files, &change->base, settings, err);

    if (r == 0 && change->has_local_edits && !change->call->is_forced)
        r = admin_edits_check_undo(&change->files, &change->base, node, change->call->out, err);
    if (r == 0)
        r = record_retired(change, settings, err);
    if (r == 0)
        r = admin_edits_build_bundles(&change->files, change->arena, settings, err);
    if (r == 0)
        r = admin_audit_add(&(struct admin_audit_change){change->call, node, &change->base},
                            &change->files, change->arena, err);
    admin_edits_record_author(&change->files, &change->base, node);
    admin_edits_mask_removed_lines(&change->files, change->arena);
    return r;
}

int admin_change_check_confirmed(const struct admin_change *change, struct err *err)
{
    const char *text = change->catch_up_err.text;

    if (change->writer.blocker == ADMIN_STEP_NO_MAJORITY)
        return err_set(
            err, EPERM,
            "%s (each node must have joined or have run reghactl setup --shared-config once)",
            text);
    if (change->writer.blocker == ADMIN_STEP_CONFLICT)
        return err_set(err, EPERM,
                       "%s; run reghactl apply --force to give all nodes this node's files, or see "
                       "config-conflict in regha-troubleshoot(7)",
                       text);
    return change->catch_up_result < 0 ? err_set(err, -change->catch_up_result, "%s", text) : 0;
}

/* `apply --force` first makes the installed files the cluster's, if these are forked or forged. */
static int check_cluster(struct admin_change *change, struct err *err)
{
    struct admin_call *call = change->call;

    if (change->writer.blocker != ADMIN_STEP_CONFLICT || !call->is_forced ||
        !change->has_local_edits)
        return admin_change_check_confirmed(change, err);
    fprintf(call->out, "Replacing the cluster's configuration, because %s\n",
            change->catch_up_err.text);
    call->is_changed = true;
    if (call->is_dry_run)
        return 0;
    const int r = admin_writer_catch_up(&change->writer, change->state, true, err);
    /* The edits are based on files that may have changed again, so the command starts over. */
    return r < 0 ? r : err_set(err, EAGAIN, "the cluster's configuration has just been replaced");
}

/* Only for `apply`: a promotion, which also sets the list, must work with a node down. */
static int check_narrowed_networks(const struct admin_change *change,
                                   const struct settings *settings, struct err *err)
{
    const char *unreachable = admin_change_find_unreachable_node(change);

    if (!unreachable || !change->has_local_edits || change->call->is_forced ||
        !admin_networks_are_narrowed(settings, change->settings))
        return 0;
    return err_set(
        err, EPERM,
        "node %s is unreachable, and would keep its former allowed_networks until it returns; --force overrides this",
        unreachable);
}

static void begin_client_trial(const struct admin_change *change, struct admin_check_trial *trial)
{
    trial->mode = change->client_trial_mode;
    trial->former_files = &change->base;
    trial->files = &change->files;
    admin_check_trial_begin(trial);
}

/* For a change that is final, and that the client check has not evaluated during a trial. */
static int warn_about_clients(struct admin_check_trial *trial, struct err *err)
{
    trial->mode = ADMIN_CHECK_TRIAL_WARN;
    return admin_check_trial_evaluate(trial, err);
}

static int run_shared_trial(struct admin_change *change, const struct admin_commit *commit,
                            struct err *err)
{
    CLEANUP(admin_check_trial_fini) struct admin_check_trial trial = {.call = change->call};

    begin_client_trial(change, &trial);
    change->writer.client_trial = &trial;
    const int r = admin_commit_run(commit, err);
    change->writer.client_trial = NULL;
    return r < 0 ? r : warn_about_clients(&trial, err);
}

static int run_local_trial(const struct admin_change *change,
                           const struct admin_local_change *local, struct err *err)
{
    CLEANUP(admin_check_trial_fini) struct admin_check_trial trial = {.call = change->call};

    begin_client_trial(change, &trial);
    const int r = admin_local_commit(local, err);
    return r != 0 ? r : warn_about_clients(&trial, err);
}

static int commit_shared(struct admin_change *change, const struct settings *settings,
                         struct err *err)
{
    struct admin_call *call = change->call;
    const struct admin_commit commit = {.call = call,
                                        .state = change->state,
                                        .writer = &change->writer,
                                        .files = &change->files,
                                        .settings = settings,
                                        .has_local_edits = change->has_local_edits,
                                        .base_serial = change->base_serial,
                                        .excused_nodes = change->excused_nodes,
                                        .excused_nodes_bytes = change->excused_nodes_bytes};
    const struct admin_cache_edits edits = {call, &change->base, &change->files};
    int r = prepare_shared_files(change, settings, err);

    if (r == 0 && change->has_local_edits)
        r = admin_cache_upstream_check_edits(&edits, settings, err);
    if (r < 0)
        return r;
    const bool differs = admin_snapshot_differs(&change->base, &change->files, "");
    if (!differs)
        return change->may_be_unconfirmed ? 0 : check_cluster(change, err);
    if (!call->is_brief)
        admin_report_differences(&change->base, &change->files, settings, call->out);
    if (change->without_majority) {
        r = admin_commit_force(&commit, err);
    } else {
        r = check_cluster(change, err);
        if (r == 0)
            r = check_narrowed_networks(change, settings, err);
        if (r == 0)
            r = admin_commit_check(&commit, err);
        if (r == 0 && !call->is_dry_run)
            r = run_shared_trial(change, &commit, err);
    }
    call->is_changed |= r == 0;
    return r;
}

static int validate_with_caches(struct admin_change *change, struct settings **ret_settings,
                                struct err *err)
{
    const struct admin_cache_follow follow = {&change->base, change->settings, &change->files,
                                              change->arena};
    int r = admin_cache_follow_update(&follow, change->call->out, err);

    if (r == 0)
        r = admin_stage_validate(&change->files, change->call->out, ret_settings, err);
    return r < 0 ? r : admin_cache_follow_check(&change->files, *ret_settings, err);
}

int admin_change_commit(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_call *call = change->call;
    const struct admin_certificate_check check = {call, &change->base, &change->files,
                                                  change->arena,
                                                  change->public_name || change->default_name};
    int r = validate_with_caches(change, &settings, err);

    if (r == 0)
        r = admin_certificate_check_run(&check, settings, err);
    if (r == 0)
        r = check_paths(change, settings, err);
    if (r == 0)
        r = admin_apr1_check_run(call, &change->base, &change->files, settings, err);
    if (r == 0)
        r = check_proxy_rules(change, settings, err);
    if (r == 0)
        r = check_rules_still_apply(change, settings, err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < settings->registry_count; i++)
        admin_form_check_warn(&change->files, &settings->registries[i], call->out);
    if (change->has_local_edits) {
        admin_protections_warn_about_losses(settings, change->settings);
        admin_backup_reach_print(settings, change->settings, call->out);
    }
    if (change->is_shared)
        return commit_shared(change, settings, err);
    const struct admin_local_change local = {call, &change->base, &change->files, settings};
    if (!admin_snapshot_differs(&change->base, &change->files, ""))
        return 0;
    r = admin_local_check_stays_closed(settings, err);
    if (r == 0 && change->needs_current_files && settings->node_count > 1)
        r = admin_local_check_current(settings, err);
    if (r < 0)
        return r;
    call->is_changed = true;
    admin_report_differences(&change->base, &change->files, settings, call->out);
    return call->is_dry_run ? 0 : run_local_trial(change, &local, err);
}
