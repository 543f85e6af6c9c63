/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/rebuild.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/backup/config.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/nodes/living_cluster.h"
#include "supervisord/tools/admin/proxy/nginx.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/choices/draft/record.h"
#include "supervisord/tools/setup/choices/rebuild/destination.h"
#include "supervisord/tools/setup/choices/rebuild/drill.h"
#include "supervisord/tools/setup/choices/rebuild/source.h"
#include "supervisord/tools/setup/choices/rebuild/states.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/plan/registry/program.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int edit_registry(const struct setup_options *options,
                         const struct setup_rebuild_source *source,
                         const struct settings_registry *registry, struct admin_change *change,
                         struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const char *location = registry->backup.location;
    int r = admin_target_open(change, registry->params.name, &target, err);

    if (r == 0)
        r = setup_rebuild_states_end(&target, &options->given, registry == source->registry, err);
    if (r < 0 || location[0] == '\0')
        return r;
    if (registry == source->registry)
        return admin_backup_config_begin_rebuild(&target, source->path, source->saved.snapshot.name,
                                                 err);
    printf("Registry \"%s\" will restore the newest snapshot of %s.\n", registry->params.name,
           location);
    return admin_target_set_conf_string(&target, "backup.rebuild_from", location, err);
}

static int uninstall(const struct setup_plan *plan, const struct setup_saved_config *saved,
                     struct admin_call *call, struct err *err)
{
    const int r = setup_actions_undo_files(plan, &(struct setup_reset){.saved = saved}, err);

    if (r < 0)
        return r;
    call->is_changed = false;
    return -ECANCELED;
}

static int install_and_set_up(struct setup_task *task, const struct admin_join *config,
                              const char *snapshot, struct err *err)
{
    const struct setup_options *options = task->options;
    CLEANUP(setup_record_free) struct json_object *draft = setup_record_load();
    struct setup_saved_config saved = {
        .config = config, .snapshot = snapshot, .former_draft = draft};
    struct setup_facts facts = {.options = options, .saved = &saved};
    struct setup_execution run = {.facts = &facts, .call = task->call};
    const struct setup_plan plan = setup_plan_make_restoration();

    puts(options->dry_run ? "\nSetup would first:" : "\nSetup will first:");
    setup_actions_print(&plan, &facts, false);
    task->call->is_changed |= options->dry_run; /* The configuration is not shared yet. */
    int r = setup_prompt_confirm_plan(options, "\nRestore this configuration?", err);
    if (r < 0 || options->dry_run)
        return r;
    r = setup_actions_execute(&plan, &run, err);
    if (r == 0)
        r = setup_task_inspect(task, NULL, err);
    if (r == 0)
        r = setup_task_run(task, SETUP_STEP_RESTORE, err);
    return r == -ECANCELED && !task->has_executed ? uninstall(&plan, &saved, task->call, err) : r;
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

/* Only a warning, because the rules may name saved files, which a dry run does not install. */
static void warn_about_proxy_rules(const struct admin_join *files)
{
    struct err cause;

    if (files->settings->registry_count > 0 &&
        admin_nginx_test_saved_rules(&files->files, &files->settings->registries[0], stdout,
                                     &cause) < 0)
        printf("Warning: %s; setup would stop until you correct or remove them\n", cause.text);
}

/* regha.conf is edited before it is written, so that an interrupted setup also holds gc back. */
static int edit_and_install(struct setup_task *task, const struct setup_rebuild_source *source,
                            struct err *err)
{
    const struct setup_options *options = task->options;
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_join edited = *source->saved.config;
    struct admin_change *change;
    int r = admin_change_begin_in_memory(task->call, &edited.files, &change, err);

    if (r < 0)
        return r;
    for (size_t i = 0; r == 0 && i < edited.settings->registry_count; i++) {
        admin_saved_print_users(&source->saved, &edited.settings->registries[i], task->call);
        r = edit_registry(options, source, &edited.settings->registries[i], change, err);
        if (r == 0)
            r = setup_registry_program_stage_saved(options, &edited.settings->registries[i], change,
                                                   err);
    }
    if (r == 0)
        r = admin_stage_parse(&change->files, stderr, &settings, err);
    edited.files = change->files;
    edited.settings = settings;
    if (r == 0)
        r = check_ports(options, &edited, err);
    if (r == 0 && options->dry_run)
        warn_about_proxy_rules(&edited);
    if (r == 0)
        r = setup_destination_confirm(options, &edited, err);
    if (r == 0)
        r = install_and_set_up(task, &edited, source->saved.snapshot.name, err);
    admin_change_free(change);
    return r;
}

static int begin_rebuild(struct setup_task *task, struct err *err)
{
    CLEANUP(setup_rebuild_source_fini) struct setup_rebuild_source source = {.path = NULL};

    if (admin_shared_is_enabled() || admin_daemon_is_running(NULL))
        return err_set(
            err, EPERM,
            "this node is already set up; reghactl setup continues an interrupted setup, and reghactl restore restores the images");
    int r = setup_rebuild_source_open(&source, task->options, task->call, err);
    if (r < 0)
        return r;
    struct admin_join *files = source.saved.config;
    r = admin_join_compare(files, err);
    if (r == 0 && admin_living_cluster_check(files->settings, err) < 0) {
        fputs("To test the backup beside a running cluster, use --drill.\n", stderr);
        return -EPERM;
    }
    return r < 0 ? r : edit_and_install(task, &source, err);
}

static int begin_drill(struct setup_task *task, struct err *err)
{
    CLEANUP(setup_drill_fini) struct setup_drill drill = {.source.path = NULL};
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_drill_check_machine(&task->machine, &task->choices.answers, err);
    if (r == 0)
        r = setup_drill_prepare(&drill, task->options, &task->choices, task->call, err);
    if (r == 0)
        r = setup_task_run(task, SETUP_STEP_RESTORE, err);
    task->choices.drill = NULL;
    return r;
}

/* `prefix` is the value of --snapshot, or NULL for any snapshot. */
static bool uses_snapshot(const struct settings *settings, const char *prefix)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!prefix || string_has_prefix(settings->registries[i].backup.rebuild_snapshot, prefix))
            return true;
    return false;
}

/* Until its files are shared, an interrupted rebuild begins again, so it can take another snapshot. */
static bool can_continue(struct setup_task *task)
{
    const bool is_drill = task->options->is_drill;
    struct err ignored_err;

    return (is_drill || admin_shared_is_enabled()) &&
           setup_task_inspect(task, NULL, &ignored_err) == 0 && task->machine.was_interrupted &&
           setup_machine_has_state(&task->machine,
                                   is_drill ? CLI_STATE_DRILL : CLI_STATE_REBUILD) &&
           uses_snapshot(task->machine.settings, task->options->restore_snapshot);
}

int setup_rebuild_run(struct setup_task *task, struct err *err)
{
    const bool is_drill = task->options->is_drill;
    int r;

    task->choices.enables[SETUP_FEATURE_SHARED_CONFIG] |= !is_drill;
    if (can_continue(task)) {
        puts("Continuing with the files of the interrupted setup. `reghactl reset` starts over.");
        if (is_drill) /* Another address or directory would need the checks against production. */
            task->choices = (struct setup_choices){.drill = NULL};
        r = setup_task_run(task, SETUP_STEP_RESTORE, err);
    } else {
        r = is_drill ? begin_drill(task, err) : begin_rebuild(task, err);
    }
    if (r < 0 || task->options->dry_run)
        return r;
    if (is_drill)
        puts(
            "\nNext: run `reghactl restore` and `reghactl verify --deep`. `reghactl reset` ends the drill.");
    else
        puts("\nWhen all nodes have joined, restore the images with: reghactl restore\n"
             "Backups and scheduled garbage collections begin only after reghactl backup init.");
    return 0;
}
