/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/setup.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/actions/requirements/node.h"
#include "supervisord/tools/setup/adopt/job/adopt.h"
#include "supervisord/tools/setup/adopt/offer.h"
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

/* Moves and adoptions. */

static int move(struct setup_task *task, struct err *err)
{
    int r = setup_task_inspect(task, NULL, err);

    if (r == 0)
        r = setup_move_check_options(&task->machine, &task->choices, err);
    return r < 0 ? r : setup_task_run(task, SETUP_STEP_MOVE, err);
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
    bool adopts;
    const int r = setup_offer_adoption(task->options, &adopts, err);

    if (r < 0)
        return r;
    return adopts ? adopt_instead(task, err) : inspect_and_run(task, SETUP_STEP_CREATE, err);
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
        return err_set(
            err, EEXIST,
            "regha already runs this registry; `reghactl store move` changes its storage, and `reghactl import` adds images");
    case SETUP_STEP_REFUSE_ADOPTING:
        return refuse_during_adoption(task, err);
    case SETUP_STEP_FINISH_DRAFT:
    case SETUP_STEP_RECREATE_DRAFT:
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
