/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/setup.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/actions/requirements/node.h"
#include "supervisord/tools/setup/adopt/job/adopt.h"
#include "supervisord/tools/setup/adopt/takeover/files.h"
#include "supervisord/tools/setup/adopt/takeover/report.h"
#include "supervisord/tools/setup/adopt/takeover/takeover.h"
#include "supervisord/tools/setup/choices/move.h"
#include "supervisord/tools/setup/jobs/draft.h"
#include "supervisord/tools/setup/jobs/garage/recovery.h"
#include "supervisord/tools/setup/jobs/prepare.h"
#include "supervisord/tools/setup/jobs/rebuild.h"
#include "supervisord/tools/setup/jobs/reset/command.h"
#include "supervisord/tools/setup/jobs/state.h"
#include "supervisord/tools/setup/jobs/task.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/host.h"

#define OWN_REGISTRY_TEXT                                                                          \
    "regha already runs this registry; `reghactl store move` changes its storage, and `reghactl import` adds images"

/* Moves and adoptions. */

static int run_move(struct setup_task *task, enum setup_step step, struct err *err)
{
    const int r = setup_task_run(task, step, err);

    if (r < 0 || task->options->dry_run)
        return r;
    return setup_takeover_finish(&task->machine, &task->choices, task->call, err);
}

static int move(struct setup_task *task, struct err *err)
{
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_move_check_options(&task->machine, &task->choices, err);
    return r < 0 ? r : run_move(task, SETUP_STEP_MOVE, err);
}

static int move_adopted_images(struct setup_task *task, struct err *err)
{
    const int r = setup_task_inspect(task, NULL, err);

    if (r < 0)
        return r;
    if (setup_takeover_can_move(&task->machine, &task->choices))
        return run_move(task, SETUP_STEP_MOVE_ADOPTED, err);
    setup_takeover_report_pending_move(task->call);
    return 0;
}

static int run_takeover_and_move(struct setup_task *task, enum setup_step step, struct err *err)
{
    CLEANUP(setup_task_fini)
    struct setup_task next = {.options = task->options, .call = task->call};

    setup_takeover_split_choices(&task->machine, &task->choices, &next.choices);
    const bool can_move = setup_takeover_can_move(&task->machine, &next.choices);
    if (can_move && !task->machine.was_interrupted)
        step = SETUP_STEP_FINISH_TAKEOVER;
    const int r = setup_task_run(task, step, err);
    if (r < 0 || !task->choices.is_move_pending || (task->options->dry_run && !can_move))
        return r;
    return move_adopted_images(&next, err);
}

static int take_over(struct setup_task *task, struct err *err)
{
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_takeover_prepare(&task->machine, task->options, &task->choices, err);
    if (r < 0 && r != -ECANCELED)
        fputs(SETUP_ADOPT_REFUSAL_HINT, stderr);
    return r < 0 ? r : run_takeover_and_move(task, SETUP_STEP_TAKE_OVER, err);
}

static int resume_takeover(struct setup_task *task, struct err *err)
{
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_takeover_resume(&task->machine, task->options->request, &task->choices, err);
    return r < 0 ? r : run_takeover_and_move(task, SETUP_STEP_RESUME_TAKEOVER, err);
}

static int repeat_takeover(struct setup_task *task, struct err *err)
{
    const int r = setup_task_inspect(task, NULL, err);

    if (r < 0)
        return r;
    /* The inspection rolls back an interrupted change, which may have removed the marker. */
    if (setup_state_read() == SETUP_STATE_TAKEOVER_HERE)
        return resume_takeover(task, err);
    if (!setup_takeover_is_repetition(&task->machine, &task->choices))
        return err_set(err, EEXIST, OWN_REGISTRY_TEXT);
    return run_takeover_and_move(task, SETUP_STEP_REPEAT_TAKEOVER, err);
}

static int refuse_other_node(struct err *err)
{
    char node[SETTINGS_NAME_BYTES] = "";

    (void)setup_takeover_files_read_marker(node);
    return err_set(err, EPERM, "node %s has the images; run this command there", node);
}

static int refuse_during_adoption(struct setup_task *task, struct err *err)
{
    const int r = setup_task_inspect(task, NULL, err);

    if (r < 0)
        return r;
    return err_set(err, EPERM,
                   "an adoption is unfinished; continue it with `reghactl adopt` on node %s",
                   task->machine.registry.adoption.node);
}

/* New and existing clusters. */

static int inspect_and_run(struct setup_task *task, enum setup_step step, struct err *err)
{
    const int r = setup_task_inspect(task, NULL, err);

    return r < 0 ? r : setup_task_run(task, step, err);
}

static int adopt_instead(const struct setup_task *task, struct err *err)
{
    struct setup_options options = *task->options;

    options.request = SETUP_REQUEST_ADOPT;
    options.adopt.source = SETUP_CONFIG_REGISTRY_PATH;
    options.given.selects_recommended = false;
    CLEANUP(setup_task_fini)
    struct setup_task adoption = {
        .options = &options, .call = task->call, .choices = options.given};
    puts("From here on, the command to repeat is `reghactl adopt`.");
    const int r = setup_adopt_begin(&adoption, err);
    explicit_bzero(&options, sizeof(options));
    return r;
}

static int create(struct setup_task *task, struct err *err)
{
    const int answer = setup_takeover_offer(task->options, err);

    if (answer == SETUP_TAKEOVER_WITH_ADOPT)
        return adopt_instead(task, err);
    if (answer == SETUP_TAKEOVER_IN_PLACE)
        return take_over(task, err);
    return answer < 0 ? answer : inspect_and_run(task, SETUP_STEP_CREATE, err);
}

static int recreate_draft(struct setup_task *task, struct err *err)
{
    if (task->call->json)
        json_object_object_add(task->call->json, "started_over", json_object_new_boolean(true));
    task->call->is_changed = true;
    if (task->options->dry_run)
        return 0;
    const int r = inspect_and_run(task, SETUP_STEP_RECREATE_DRAFT, err);
    if (r < 0)
        fputs("The answers are saved. To correct one or to continue, run setup again.\n", stderr);
    return r;
}

static int review_draft(struct setup_task *task, struct err *err)
{
    const int r = setup_task_inspect(task, NULL, err);

    if (r < 0)
        return r;
    task->draft = setup_record_load();
    if (!task->draft) /* The last node has just joined. */
        return setup_task_run(task, SETUP_STEP_CHANGE, err);
    const int next =
        setup_draft_review(&task->machine, task->options, &task->draft, &task->choices, err);
    if (next == SETUP_STEP_RECREATE_DRAFT)
        return recreate_draft(task, err);
    return next < 0 ? next : setup_task_run(task, (enum setup_step)next, err);
}

static int join_with_files(struct setup_task *task, struct admin_join *files, struct err *err)
{
    const int draft_result = setup_draft_leave(files, task->options, err);

    if (draft_result < 0)
        return draft_result;
    task->call->is_changed |= draft_result == SETUP_DRAFT_RESET;
    if (draft_result == SETUP_DRAFT_RESET && task->options->dry_run)
        return 0;
    int r = admin_join_compare(files, err);
    if (r >= 0)
        r = setup_task_inspect(task, files, err);
    return r < 0 ? r : setup_task_run(task, SETUP_STEP_JOIN, err);
}

static int join(struct setup_task *task, struct err *err)
{
    struct admin_join *files = NULL;
    int r = admin_join_load(task->options->join_source, &files, err);

    if (r < 0)
        return r;
    r = join_with_files(task, files, err);
    admin_join_free(files);
    return r;
}

static int run_first_step(struct setup_task *task, enum setup_step step, struct err *err)
{
    switch (step) {
    case SETUP_STEP_CREATE:
        return create(task, err);
    case SETUP_STEP_CHANGE:
        return inspect_and_run(task, step, err);
    case SETUP_STEP_REVIEW_DRAFT:
        return review_draft(task, err);
    case SETUP_STEP_BEGIN_ADOPTION:
        return setup_adopt_begin(task, err);
    case SETUP_STEP_CONTINUE_ADOPTION:
        return setup_adopt_continue(task, err);
    case SETUP_STEP_TAKE_OVER:
        return take_over(task, err);
    case SETUP_STEP_RESUME_TAKEOVER:
        return resume_takeover(task, err);
    case SETUP_STEP_REPEAT_TAKEOVER:
        return repeat_takeover(task, err);
    case SETUP_STEP_MOVE:
        return move(task, err);
    case SETUP_STEP_JOIN:
        return join(task, err);
    case SETUP_STEP_RESTORE:
        return setup_rebuild_run(task, err);
    case SETUP_STEP_RECOVER_STORE:
        return setup_garage_recovery_run(task->options, task->call, err);
    case SETUP_STEP_RESET:
        return setup_reset_command_run(task->options, task->call, err);
    case SETUP_STEP_REFUSE_PURGED:
        return err_set(
            err, EEXIST,
            "the registry's config.yml is from a former cluster; to start over, run `reghactl reset`");
    case SETUP_STEP_REFUSE_INVALID:
        return err_set(
            err, EINVAL,
            "this node's configuration is invalid; `reghactl setup --dry-run` shows the cause");
    case SETUP_STEP_REFUSE_NO_REGISTRY:
        return err_set(err, EINVAL, SETUP_MOVE_NO_REGISTRY_TEXT);
    case SETUP_STEP_REFUSE_OWN_REGISTRY:
        return err_set(err, EEXIST, OWN_REGISTRY_TEXT);
    case SETUP_STEP_REFUSE_OTHER_NODE:
        return refuse_other_node(err);
    case SETUP_STEP_REFUSE_ADOPTING:
        return refuse_during_adoption(task, err);
    case SETUP_STEP_FINISH_DRAFT:
    case SETUP_STEP_RECREATE_DRAFT:
    case SETUP_STEP_FINISH_TAKEOVER:
    case SETUP_STEP_MOVE_ADOPTED:
        break;
    }
    return err_set(err, EINVAL, "step %d cannot begin a command", (int)step);
}

int setup_run(const struct setup_options *options, struct admin_call *call,
              struct setup_closing *closing, struct err *err)
{
    CLEANUP(setup_task_fini)
    struct setup_task task = {
        .options = options, .call = call, .choices = options->given, .closing = closing};

    if (options->conflict)
        return err_set(err, EINVAL, "%s", options->conflict);
    if (options->checks_node)
        return setup_node_check(err);
    if (options->prepares_node)
        return setup_prepare_run(options, call, err);
    if (options->request != SETUP_REQUEST_RESET)
        setup_host_warn();
    return run_first_step(&task, setup_step_choose(options->request, setup_state_read()), err);
}
