/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/job/adopt.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/tools/admin/backup/backup.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/adopt/compose/project.h"
#include "supervisord/tools/setup/adopt/cutover.h"
#include "supervisord/tools/setup/adopt/front.h"
#include "supervisord/tools/setup/adopt/pull.h"
#include "supervisord/tools/setup/adopt/readiness.h"
#include "supervisord/tools/setup/adopt/report.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/adopt/warnings.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/system/ssh/join.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

/* The functions below return PAUSED if the operator is to repeat the command later. */
#define PAUSED 1

/* The nodes. */

static bool is_cluster_complete(const struct setup_machine *machine)
{
    return machine->is_reghad_running && admin_shared_is_enabled() &&
           access(MANAGED_STORE_PENDING, F_OK) < 0 &&
           setup_check_are_all_nodes_reachable(machine->settings);
}

static int join_nodes(struct setup_task *task, struct err *err)
{
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_ssh_join_run(task->options, task->call->invite, err);
    if (r < 0 || is_cluster_complete(&task->machine))
        return r;
    if (!setup_prompt_is_interactive(task->options)) {
        puts("\nNext: join the other nodes, and then repeat this command.");
        return PAUSED;
    }
    puts(
        "\nWaiting until all nodes have joined. You can press Ctrl-C, and repeat this command later.");
    while (!is_cluster_complete(&task->machine))
        admin_daemon_pause();
    return 0;
}

/* Finishes an interrupted first setup, and prints a new join line. */
static int repeat_setup(struct setup_task *task, struct err *err)
{
    task->choices = (struct setup_choices){.server = task->options->given.server};
    task->choices.enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    return setup_task_run(task, SETUP_STEP_CHANGE, err);
}

/* The cutover. */

static int confirm_cutover(const struct setup_task *task, struct setup_adopt_record *record,
                           struct err *err)
{
    const struct setup_options *options = task->options;
    const bool has_manual_steps = record->stop.manual_steps[0] != '\0';
    const int users = setup_adopt_readiness_check_users(record, err);

    if (users < 0)
        return users;
    setup_adopt_report_cutover(record);
    /* An option cannot confirm what the operator has not yet seen. */
    const bool is_confirmed =
        options->adopt.cuts_over && users == 0 && !(has_manual_steps && task->choices.adoption);
    if (is_confirmed ||
        setup_prompt_confirm_if_interactive(
            options,
            has_manual_steps ? "\nHave you done your steps? Cut over now?" : "\nCut over now?",
            false))
        return setup_adopt_readiness_check_remote_stop(&task->machine, options, record, err);
    if (options->adopt.cuts_over)
        return err_set(err, EPERM, "the cutover needs the steps above; then repeat this command");
    puts("\nNext: repeat this command for the cutover. With --yes, add --cutover.\n"
         "Until then, the old registry serves the clients.");
    return PAUSED;
}

/* The operator can edit the Compose project while the prompt waits. */
static int confirm_current_plan(const struct setup_task *task, struct setup_adopt_record *record,
                                struct err *err)
{
    for (;;) {
        int r = confirm_cutover(task, record, err);

        if (r != 0)
            return r;
        r = setup_adopt_readiness_check_project(&task->machine, record, err);
        if (r <= 0)
            return r;
        puts("The Compose project has changed, and so has the plan.");
    }
}

static int prepare_cutover(const struct setup_task *task, const struct setup_adopt_images *images,
                           struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_machine *machine = &task->machine;
    const struct registry_config_info *info = &machine->registry;

    puts("\nImporting the images. The old registry keeps serving.");
    setup_adopt_record_set_target(images->record, machine->configured_values.virtual_address,
                                  info->adoption.port);
    int r = setup_adopt_images_import(images, err);
    if (r == 0)
        r = setup_adopt_readiness_check_source(machine, task->options, images->record, err);
    if (r == 0)
        r = setup_adopt_cutover_admit_networks(images, err);
    if (r == 0)
        r = setup_adopt_record_save(images->record, err);
    if (r == 0)
        r = confirm_current_plan(task, images->record, err);
    if (r == 0)
        r = setup_adopt_cutover_check_networks(images, err);
    if (r == 0)
        r = setup_adopt_verify_prepare(verifier, err);
    if (r == 0)
        r = setup_adopt_readiness_check_steps(machine, images->record, err);
    if (r == 0 && info->port != info->adoption.port && !info->adoption.uses_node_proxy)
        r = setup_ports_check_other_nodes(machine, &machine->configured_values, info->adoption.port,
                                          err);
    /* Another import shortens the outage, unless the operator has already begun that. */
    if (r == 0 && images->record->stop.manual_steps[0] == '\0')
        r = setup_adopt_images_import(images, err);
    if (r == 0 && !is_cluster_complete(machine))
        r = err_set(err, EPERM, "the cutover needs all nodes; see `reghactl show cluster`");
    if (r == 0)
        r = setup_adopt_pull_before_stop(verifier, err);
    return r != 0 ? r : setup_adopt_verify_await_backend(verifier, err);
}

/* The end. */

static void guide_name_change(const struct setup_task *task,
                              const struct setup_adopt_record *record)
{
    const char *vip = task->machine.configured_values.virtual_address;
    const char *name = record->public_name;
    char address[ADDRESS_TEXT_BYTES];

    if (record->proxy.url[0] != '\0') {
        puts(
            "\nLeave DNS as it is. The proxy has no failover; see \"Retire the proxy\" in regha-adopt(7).\n"
            "Next: check the cluster with `reghactl show health`.");
        return;
    }
    if (name[0] == '\0') {
        printf("\nNext: give the clients the address %s, which has failover.\n", vip);
        return;
    }
    while (name_lookup_run(task->machine.settings, name) != NAME_LOOKUP_VIP) {
        printf("\nNext: point %s at %s in DNS. Until then, clients have no failover.\n", name, vip);
        if (record->is_process && setup_machine_resolve(&task->machine, name, address) &&
            !setup_check_is_local_address(&task->machine, address))
            printf(
                "However, if %s is a proxy, leave DNS as it is, and change that proxy's backend.\n",
                address);
        if (!setup_prompt_confirm_if_interactive(task->options, "Check the name now?", true))
            return;
    }
    printf("\n%s resolves to the VIP.\nNext: check the cluster with `reghactl show health`.\n",
           name);
}

/* The earlier snapshots lack the last images, and would be the newest until the next scheduled one. */
static void save_snapshot(const struct settings_registry *registry)
{
    struct admin_call call = {.out = stdout};
    struct err err;

    if (registry->backup.location[0] == '\0')
        return;
    puts("\nWriting a snapshot. If you interrupt that, run `reghactl backup` later.");
    if (admin_backup_save_now(&call, registry->params.name, &err) < 0)
        fprintf(stderr, "Warning: the snapshot has failed; run `reghactl backup`: %s\n", err.text);
}

static int finish(struct setup_task *task, struct setup_adopt_record *record, int lock_fd,
                  struct err *err)
{
    const struct setup_adopt_images images = {task->options, task->call, record};
    const bool cuts_over = record->phase != SETUP_ADOPT_PHASE_FINISHED;
    CLEANUP(setup_adopt_verify_fini)
    struct setup_adopt_verifier verifier = {task->options, &task->machine, .record = record,
                                            .is_login_settled = !cuts_over};
    int r = 0;

    if (record->phase == SETUP_ADOPT_PHASE_IMPORTING)
        r = prepare_cutover(task, &images, &verifier, err);
    else if (record->phase < SETUP_ADOPT_PHASE_OPENING)
        r = setup_adopt_verify_prepare(&verifier, err);
    if (r == 0 && cuts_over)
        r = setup_adopt_cutover_run(&images, &task->machine.registry, &verifier, lock_fd, err);
    if (r != 0)
        return r;
    printf("\nThe cluster has replaced %s.\n", record->description);
    setup_adopt_report_way_back(record);
    setup_adopt_warnings_print_links(record);
    guide_name_change(task, record);
    if (cuts_over)
        save_snapshot(&task->machine.settings->registries[0]);
    setup_adopt_pull_after_cutover(&verifier);
    return 0;
}

static int report_result(const struct setup_task *task, const struct setup_adopt_record *record,
                         int result)
{
    if (task->call->json)
        json_object_object_add(
            task->call->json, "finished",
            json_object_new_boolean(record->phase == SETUP_ADOPT_PHASE_FINISHED));
    task->call->invite->node_count = 0; /* The join was offered already. */
    return result == PAUSED ? 0 : result;
}

/* The first run. */

static int offer_compose(const struct setup_options *options, struct setup_adoption *adoption,
                         struct err *err)
{
    struct setup_adopt_record *record = &adoption->record;

    if (!options->adopt.changes_compose) {
        if (!setup_compose_project_exists(&adoption->source))
            return 0;
        puts(
            "\nCompose starts the registry. Adopt can take it out of the project and keep the other\n"
            "services working (--compose). The plan then shows that change.");
        if (!setup_prompt_confirm_if_interactive(
                options, "Change the Compose project at the cutover?", true))
            return 0;
    }
    const int r = setup_compose_project_plan(&adoption->source, record->proxy.is_local,
                                             &record->compose, err);
    if (r == 0 || options->adopt.changes_compose)
        return r;
    fprintf(stderr, "Warning: %s.\n", err->text);
    return 0;
}

static int inspect_source(struct setup_task *task, struct setup_adoption *adoption, struct err *err)
{
    const struct setup_adopt_images images = {task->options, task->call, &adoption->record};
    struct setup_source *source = &adoption->source;
    int r = setup_source_find(task->options->adopt.source, source, err);

    if (r == 0)
        r = setup_adopt_rules_read_option(task->options, &adoption->record, err);
    if (r == 0)
        r = setup_adopt_record_set_source(&adoption->record, source, err);
    if (r < 0)
        return r;
    printf("Checking %s.\n", source->description);
    r = setup_adopt_images_check(&images, &adoption->images, err);
    if (r == 0)
        r = setup_adopt_front_decide(task->options, &task->machine, adoption, err);
    if (r == 0)
        r = offer_compose(task->options, adoption, err);
    /* A firewall that adopt cannot see may protect the old port, but not the cluster's. */
    adoption->record.has_private_port = true;
    return r;
}

int setup_adopt_begin(struct setup_task *task, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = setup_adopt_record_lock(err);
    CLEANUP(setup_adoption_fini) struct setup_adoption adoption = {.images.size_bytes = 0};
    int r = lock_fd < 0 ? lock_fd : setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = inspect_source(task, &adoption, err);
    if (r == 0)
        r = setup_adoption_prepare(&adoption, &task->machine, &task->choices, err);
    if (r == 0)
        r = setup_task_run(task, SETUP_STEP_BEGIN_ADOPTION, err);
    if (r < 0 && r != -ECANCELED && lock_fd >= 0 && !task->call->is_changed)
        fputs(SETUP_ADOPT_REFUSAL_HINT, stderr);
    if (r == 0 && !task->options->dry_run)
        r = join_nodes(task, err);
    if (r == 0 && !task->options->dry_run)
        r = finish(task, &adoption.record, lock_fd, err);
    task->choices.adoption = NULL;
    return report_result(task, &adoption.record, r);
}

/* A repeated run. */

static int check_same_answers(const struct setup_task *task,
                              const struct setup_adopt_record *record, struct err *err)
{
    const char *source = task->options->adopt.source,
               *vip = task->machine.configured_values.virtual_address;
    const char *url = task->options->adopt.proxy_url;
    struct address given, configured;

    if (url && (record->proxy.url[0] == '\0' || !string_has_prefix(url, record->proxy.url)))
        return err_set(
            err, EEXIST,
            "this adoption began without that proxy; to keep it, start over with `reghactl reset` on each node");
    /* The path of config.yml also selects a service. */
    if (source && !setup_source_has_name(record->source_name, source) &&
        (!record->is_process || access(source, F_OK) < 0))
        return err_set(
            err, EEXIST,
            "this cluster adopts %s; `reghactl import` adds the images of another registry later",
            record->description);
    if (address_parse(task->options->given.answers.virtual_address, &given) == 0 &&
        address_parse(vip, &configured) == 0 && !address_is_same(&given, &configured))
        return err_set(
            err, EEXIST,
            "this cluster has the VIP %s; to change an answer, run `reghactl reset` on each node",
            vip);
    return 0;
}

/* The operator may have changed the cluster or the old registry since the last run. */
static int correct_phase(const struct setup_task *task, struct setup_adopt_record *record,
                         struct err *err)
{
    const bool is_marked = setup_machine_has_state(&task->machine, CLI_STATE_ADOPTION);

    /* A rollback of the last change brings the mark back, but clients may have pushed. */
    if (is_marked && record->phase == SETUP_ADOPT_PHASE_FINISHED)
        record->phase = SETUP_ADOPT_PHASE_OPENING;
    if (!is_marked && record->phase < SETUP_ADOPT_PHASE_OPENING)
        return err_set(
            err, EPERM,
            "an edit of config.yml has ended the adoption; stop %s, and add its last images with `reghactl import`",
            record->description);
    if (record->phase != SETUP_ADOPT_PHASE_STOPPING || task->options->dry_run ||
        setup_adopt_record_is_source_running(record, err) != 1)
        return 0;
    /* After a reboot in the cutover, the operator has started the old registry. */
    record->phase = SETUP_ADOPT_PHASE_IMPORTING;
    return setup_adopt_cutover_undo(err);
}

static int resume(struct setup_task *task, struct setup_adopt_record *record, int lock_fd,
                  struct err *err)
{
    int r = 0;

    task->call->is_changed = record->phase != SETUP_ADOPT_PHASE_FINISHED;
    if (record->phase == SETUP_ADOPT_PHASE_IMPORTING &&
        (task->machine.was_interrupted || !is_cluster_complete(&task->machine))) {
        r = repeat_setup(task, err);
        if (r == 0)
            r = join_nodes(task, err);
    }
    return r != 0 ? r : finish(task, record, lock_fd, err);
}

int setup_adopt_continue(struct setup_task *task, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = setup_adopt_record_lock(err);
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    int r = lock_fd < 0 ? lock_fd : setup_adopt_record_load(&record, err);

    if (r == 0)
        r = setup_task_inspect(task, NULL, err);
    if (r == 0 && task->options->adopt.proxy_url && record.proxy.url[0] != '\0' &&
        record.phase == SETUP_ADOPT_PHASE_IMPORTING)
        r = setup_adopt_front_correct_url(task->options, &record, err);
    if (r == 0)
        r = check_same_answers(task, &record, err);
    if (r == 0)
        r = correct_phase(task, &record, err);
    if (r == 0)
        r = setup_adopt_rules_read_option(task->options, &record, err);
    if (r < 0)
        return r;
    if (task->options->dry_run && record.phase != SETUP_ADOPT_PHASE_FINISHED)
        printf("Adopt would continue the adoption of %s.\n", record.description);
    else
        r = resume(task, &record, lock_fd, err);
    return report_result(task, &record, r);
}
