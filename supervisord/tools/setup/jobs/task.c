/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/task.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/choices/draft/record.h"
#include "supervisord/tools/setup/choices/move.h"
#include "supervisord/tools/setup/choices/questions.h"
#include "supervisord/tools/setup/plan/survey.h"
#include "supervisord/tools/setup/report/proposal.h"
#include "supervisord/tools/setup/report/summary.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

/* Returns like setup_questions_complete(). */
static int complete_choices(struct setup_task *task, enum setup_step step, struct err *err)
{
    struct setup_choices *choices = &task->choices;
    const bool is_interactive =
        setup_prompt_is_interactive(task->options) && !choices->drill && step != SETUP_STEP_JOIN;
    const int has_bucket =
        setup_questions_complete(&task->machine, step, choices, is_interactive, err);

    if (has_bucket < 0)
        return has_bucket;
    setup_move_choose_phase(&task->machine, step, choices);
    if (step == SETUP_STEP_MOVE && choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        setup_adopt_images_warn_before_move();
    const int r = choices->adoption ? setup_adoption_complete(&task->machine, choices, err) : 0;
    return r < 0 ? r : has_bucket;
}

static bool joins_with_token(const struct setup_options *options)
{
    return options->join_source && strcmp(options->join_source, "-") == 0;
}

static bool can_ask(const struct setup_options *options)
{
    return !options->assume_yes && !options->dry_run &&
           (setup_prompt_has_terminal() ||
            (joins_with_token(options) && setup_prompt_reopen_terminal()));
}

/* On a node that is already set up, the operator may have removed a rule on purpose. */
static void offer_firewall_rules(struct setup_facts *facts)
{
    if (facts->firewall.missing_count == 0 || facts->opens_firewall)
        return;
    facts->opens_firewall = !setup_machine_is_configured(facts->machine);
    if (!can_ask(facts->options))
        return;
    printf("\n%s is active, and the cluster needs these rules:\n", facts->firewall.name);
    setup_firewall_print(&facts->firewall, "", stdout);
    facts->opens_firewall = setup_prompt_confirm("Add them?", facts->opens_firewall);
}

/* Clients that work now would all fail, because they could not get a token. */
static int check_issuer_reachable(const struct setup_facts *facts, struct err *err)
{
    if (!facts->choices->enables[SETUP_FEATURE_ROLES] || !facts->machine->is_reghad_running ||
        !facts->firewall.admits_only_registry ||
        (facts->opens_firewall && facts->firewall.closed_count == 0) || facts->options->dry_run)
        return 0;
    return err_set(err, EPERM,
                   "%s has no rule for TCP port %u, which clients need with roles; open that port "
                   "on every node first (--open-firewall opens it on this node, unless your "
                   "rules restrict access)",
                   facts->firewall.name, facts->registry.issuer_port);
}

static int confirm(const struct setup_plan *plan, const struct setup_facts *facts, struct err *err)
{
    if (!plan->has_changes) {
        puts("Nothing to change.");
        return 0;
    }
    setup_proposal_print(plan, facts);
    /* Pasting a token is the confirmation, and a correction has had its own. */
    if (joins_with_token(facts->options) || facts->step == SETUP_STEP_RECREATE_DRAFT)
        return 0;
    return setup_prompt_confirm_plan(facts->options, "\nMake these changes?", err);
}

static int execute_and_report(struct setup_task *task, const struct setup_plan *plan,
                              struct setup_facts *facts, struct err *err)
{
    CLEANUP(setup_actions_free_execution)
    struct setup_execution run = {.facts = facts, .call = task->call};

    task->has_executed = true;
    task->call->invites_nodes = setup_plan_has(plan, SETUP_ACTION_INVITE_NODES);
    setup_password_recover(facts->registry.htpasswd_path, &run.secrets.password);
    int r = setup_actions_execute(plan, &run, err);
    if (r == 0) {
        (void)unlink(SETUP_MACHINE_UNFINISHED_PATH);
        r = setup_summary_print(&run, err);
    }
    if (r < 0) /* The user exists even if a later action has failed. */
        setup_password_report(&run.secrets.password, task->call);
    else if (task->closing)
        setup_closing_prepare(task->closing, &run);
    return r;
}

int setup_task_run(struct setup_task *task, enum setup_step step, struct err *err)
{
    const int has_bucket = complete_choices(task, step, err);
    CLEANUP(setup_survey_free)
    struct setup_facts facts = {&task->machine, task->options, &task->choices, step,
                                .lacks_bucket = has_bucket == 0};
    int r = has_bucket < 0 ? has_bucket : setup_survey_run(&facts, err);

    if (r < 0)
        return r;
    offer_firewall_rules(&facts);
    const struct setup_plan plan = setup_plan_make(&facts);
    r = check_issuer_reachable(&facts, err);
    if (r == 0)
        r = confirm(&plan, &facts, err);
    task->call->is_changed |= r == 0 && plan.has_changes;
    if (r == 0 && !task->options->dry_run)
        r = execute_and_report(task, &plan, &facts, err);
    if (task->options->dry_run || (r < 0 && r != -ECANCELED))
        setup_summary_warn(&facts);
    return r;
}

int setup_task_inspect(struct setup_task *task, const struct admin_join *join, struct err *err)
{
    if (task->has_machine)
        setup_machine_free(&task->machine);
    task->has_machine = true;
    return setup_machine_inspect(&task->machine, join, err);
}

void setup_task_fini(struct setup_task *task)
{
    if (task->has_machine)
        setup_machine_free(&task->machine);
    setup_record_free(&task->draft);
    explicit_bzero(&task->choices, sizeof(task->choices));
}
