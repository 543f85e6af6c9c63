/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/setup.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/adopt/adopt.h"
#include "supervisord/tools/setup/adopt/report.h"
#include "supervisord/tools/setup/check.h"
#include "supervisord/tools/setup/draft/draft.h"
#include "supervisord/tools/setup/garage/recovery.h"
#include "supervisord/tools/setup/move.h"
#include "supervisord/tools/setup/prompt.h"
#include "supervisord/tools/setup/questions.h"
#include "supervisord/tools/setup/rebuild.h"
#include "supervisord/tools/setup/reset/reset.h"
#include "supervisord/tools/setup/summary.h"

static bool joins_with_token(const struct setup_options *options)
{
    return options->join_source && strcmp(options->join_source, "-") == 0;
}

static void offer_firewall_rules(struct setup_plan *plan)
{
    const struct setup_options *options = plan->options;

    if (plan->firewall.command_count == 0 || plan->opens_firewall || options->assume_yes ||
        options->dry_run)
        return;
    if (!setup_prompt_has_terminal() &&
        !(joins_with_token(options) && setup_prompt_reopen_terminal()))
        return;
    printf("\n%s is active, and the cluster needs these rules:\n", plan->firewall.name);
    setup_firewall_print(&plan->firewall, "", stdout);
    plan->opens_firewall = setup_prompt_confirm("Add them?", true);
}

/* Clients that work now would all fail, because they could not get a token. */
static int check_issuer_reachable(const struct setup_plan *plan, struct err *err)
{
    if (!plan->options->enables[SETUP_FEATURE_ROLES] || !plan->machine->is_reghad_running ||
        !plan->firewall.admits_only_registry || plan->opens_firewall || plan->options->dry_run)
        return 0;
    return err_set(err, EPERM,
                   "%s has no rule for TCP port %u, which clients need with roles; open that port "
                   "on every node first (--open-firewall opens it on this node)",
                   plan->firewall.name, plan->registry.issuer_port);
}

static void warn_about_new_node(const struct setup_plan *plan)
{
    struct err problem;

    if (setup_check_subnet(plan->machine, &plan->options->answers, &problem) < 0)
        fprintf(stderr, "Warning: %s.\n", problem.text);
    if (!plan->machine->join)
        setup_check_warn_silent_nodes(plan->machine, &plan->options->answers);
    if (plan->garage.settings)
        setup_check_warn_memory();
    setup_check_warn_clock(plan->machine);
    setup_adopt_report_abandoned_images(plan);
}

static int confirm_and_apply(struct setup_plan *plan, struct admin_call *call, struct err *err)
{
    const struct setup_options *options = plan->options;

    offer_firewall_rules(plan);
    int r = check_issuer_reachable(plan, err);
    if (r < 0)
        return r;
    if (!setup_plan_has_changes(plan)) {
        if (!options->is_move_next)
            puts("Nothing to change.");
        return 0;
    }
    puts(options->dry_run ? "\nSetup would:" : "\nSetup will:");
    setup_plan_print(plan, stdout);
    if (plan->is_new_node)
        warn_about_new_node(plan);
    /* Pasting a token is the confirmation, and the token occupies standard input. */
    if (!options->dry_run && !options->assume_yes && !joins_with_token(options) &&
        !options->is_confirmed && !setup_prompt_confirm("\nMake these changes?", false))
        return err_set(err, ECANCELED, "nothing was changed");
    call->is_changed = true;
    if (options->dry_run)
        return 0;
    if (options->moves_images)
        return setup_move_apply(plan, call, err);
    r = setup_adopt_begin(plan, err);
    if (r == 0)
        r = setup_draft_begin(plan->machine, options, err);
    return r < 0 ? r : setup_plan_apply(plan, call, err);
}

static int run_plan(struct setup_plan *plan, struct admin_call *call, struct err *err)
{
    const struct setup_options *options = plan->options;
    const bool has_summary = !options->dry_run && !options->moves_images && !options->is_move_next;

    if (!options->dry_run)
        setup_password_recover(plan->registry.htpasswd_path, &plan->password);
    int r = confirm_and_apply(plan, call, err);
    if (r == 0 && has_summary)
        r = setup_summary_report(plan, call, err);
    /* The user exists even if a later step failed. */
    setup_password_report(&plan->password, call);
    if (r != -ECANCELED && !options->is_move_next)
        setup_summary_warn(plan);
    if (r == 0 && options->join_source && !joins_with_token(options) && !options->dry_run &&
        !options->keeps_join_file && unlink(options->join_source) == 0)
        printf("Removed %s, because it contains secrets.\n", options->join_source);
    if (r == 0 && has_summary && !call->json)
        setup_summary_print_next_step(plan);
    return r;
}

static int set_up_machine(const struct setup_machine *machine, struct setup_options *options,
                          struct admin_call *call, struct err *err)
{
    struct setup_plan plan = {.machine = machine, .options = options};
    const bool is_interactive =
        !options->assume_yes && !machine->join && setup_prompt_has_terminal();
    int r = setup_questions_complete(machine, options, is_interactive, err);

    setup_move_choose_step(machine, options);
    if (r >= 0)
        r = setup_plan_build(&plan, r == 1, err);
    if (r == 0)
        r = run_plan(&plan, call, err);
    setup_plan_free(&plan);
    return r < 0 ? r : setup_adopt_finish(machine, options, call, err);
}

static int move_adopted_images(struct setup_options *move, struct admin_call *call, struct err *err)
{
    struct setup_machine machine;
    int r = setup_machine_inspect(&machine, NULL, err);

    if (r == 0 && setup_adopt_can_move(&machine, move))
        r = set_up_machine(&machine, move, call, err);
    else if (r == 0)
        setup_adopt_report_pending_move(call);
    setup_machine_free(&machine);
    return r;
}

static int adopt_registry(const struct setup_machine *machine, struct setup_options *options,
                          struct admin_call *call, struct err *err)
{
    struct setup_options move;

    setup_adopt_split_options(machine, options, &move);
    options->is_move_next = setup_adopt_can_move(machine, &move);
    int r = set_up_machine(machine, options, call, err);
    if (r == 0 && options->is_move_pending && (options->is_move_next || !options->dry_run))
        r = move_adopted_images(&move, call, err);
    explicit_bzero(&move, sizeof(move));
    return r;
}

static int check_option_combination(const struct setup_options *options, struct err *err)
{
    if (options->answers.directory[0] != '\0' &&
        (setup_answers_has_s3_setting(&options->answers) || options->garage_config_path ||
         options->join_source))
        return err_set(err, EINVAL,
                       "--folder cannot be combined with --join or with options for S3");
    if (options->store_directory[0] != '\0' &&
        (setup_answers_has_s3_setting(&options->answers) || options->garage_config_path ||
         options->answers.directory[0] != '\0' || options->join_source))
        return err_set(err, EINVAL,
                       "--create-store cannot be combined with --join, --folder or options for S3");
    if (options->restore_source && options->join_source)
        return err_set(err, EINVAL, "--restore cannot be combined with --join");
    if (options->moves_images && (options->restore_source || options->join_source))
        return err_set(err, EINVAL, "--move cannot be combined with --restore or --join");
    if (options->adopts &&
        (options->restore_source || options->join_source || options->moves_images))
        return err_set(err, EINVAL, "--adopt cannot be combined with --restore, --join or --move");
    if (options->restore_snapshot && !options->restore_source)
        return err_set(err, EINVAL, "--snapshot needs --restore");
    if (!options->certificate_path != !options->private_key_path)
        return err_set(err, EINVAL, "--certificate and --certificate-key must be used together");
    if (options->certificate_path && options->requires_constrained_ca)
        return err_set(err, EINVAL, "--constrain-ca cannot be combined with --certificate");
    if (options->join_source &&
        ((options->enables[SETUP_FEATURE_TLS] && !options->certificate_path) ||
         options->enables[SETUP_FEATURE_LOGIN] || options->enables[SETUP_FEATURE_SHARED_CONFIG] ||
         options->selects_recommended || options->dns_name_count > 0 ||
         options->public_name[0] != '\0'))
        return err_set(
            err, EINVAL,
            "--join takes the TLS, login and shared-configuration settings from the cluster; "
            "omit those options");
    return 0;
}

static int join_cluster(struct admin_join *join, struct setup_options *options,
                        struct admin_call *call, struct err *err)
{
    struct setup_machine machine;
    const int draft_result = setup_draft_leave(join, options, err);

    if (draft_result < 0)
        return draft_result;
    call->is_changed |= draft_result == SETUP_DRAFT_RESET;
    if (draft_result == SETUP_DRAFT_RESET && options->dry_run)
        return 0;
    int r = admin_join_compare(join, err);
    if (r < 0)
        return r;
    r = setup_machine_inspect(&machine, join, err);
    if (r == 0)
        r = set_up_machine(&machine, options, call, err);
    if (r == 0 && !options->dry_run)
        admin_join_finish(join, call->out);
    setup_machine_free(&machine);
    return r;
}

static int set_up_after_reset(struct setup_options *options, struct admin_call *call,
                              struct err *err)
{
    struct setup_machine machine;

    if (call->json)
        json_object_object_add(call->json, "started_over", json_object_new_boolean(true));
    call->is_changed = true;
    if (options->dry_run)
        return 0;
    int r = setup_machine_inspect(&machine, NULL, err);
    if (r == 0)
        r = set_up_machine(&machine, options, call, err);
    if (r < 0)
        fputs("The answers are saved. To correct one or to continue, run setup again.\n", stderr);
    setup_machine_free(&machine);
    return r;
}

static int set_up_cluster(struct setup_options *options, struct admin_call *call, struct err *err)
{
    if (setup_reset_has_orphaned_registry())
        return err_set(
            err, EEXIST,
            "the registry's config.yml is from a former cluster; to start over, run `reghactl reset`");

    CLEANUP(setup_record_free) struct json_object *draft = setup_record_load();
    struct setup_machine machine;
    int r = setup_machine_inspect(&machine, NULL, err);

    if (r == 0)
        r = setup_move_check_options(&machine, options, err);
    if (r == 0 && (!draft || options->adopts))
        r = setup_adopt_choose(&machine, options, err);
    if (r == 0 && draft && !options->moves_images && !options->adopts)
        r = setup_draft_resume(&machine, &draft, options, err);
    if (r == SETUP_DRAFT_RESET)
        r = set_up_after_reset(options, call, err);
    else if (r == SETUP_DRAFT_CONTINUE && options->adopts)
        r = adopt_registry(&machine, options, call, err);
    else if (r == SETUP_DRAFT_CONTINUE)
        r = set_up_machine(&machine, options, call, err);
    setup_machine_free(&machine);
    return r;
}

int setup_run(struct setup_options *options, struct admin_call *call, struct err *err)
{
    struct admin_join *join = NULL;
    int r = check_option_combination(options, err);

    if (r == 0 && options->restore_source) {
        r = setup_rebuild_install_files(options, call, err);
        if (options->dry_run) /* The remaining steps depend on the files. */
            return r;
        options->enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    }
    if (r == 0 && options->recovers_store)
        return setup_garage_recovery_run(options, call, err);
    if (r == 0 && options->join_source)
        r = admin_join_load(options->join_source, &join, err);
    if (r < 0)
        return r;
    r = join ? join_cluster(join, options, call, err) : set_up_cluster(options, call, err);
    if (r == 0 && options->restore_source)
        puts("\nWhen all nodes have joined, restore the images with: reghactl restore");
    admin_join_free(join);
    return r;
}
