/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/actions/actions.h"

#include <assert.h>
#include <glob.h>
#include <string.h>

#include "base/macro.h"
#include "base/os/trace.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/setup/system/terminal/interrupt.h"

static const struct setup_action_type *get_type(enum setup_action_kind kind)
{
    static const struct setup_action_type *const tables[] = {
        setup_actions_for_cluster, setup_actions_for_files, setup_actions_for_garage,
        setup_actions_for_host, setup_actions_for_storage};
    const struct setup_action_type *type = NULL;

    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        if (tables[i][kind].name)
            type = &tables[i][kind];
    assert(type);
    return type;
}

void setup_actions_print(const struct setup_plan *plan, const struct setup_facts *facts,
                         bool is_short)
{
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++) {
        const struct setup_action_type *type = get_type(kind);
        const bool is_shown = !is_short || type->is_always_shown;

        if (!setup_plan_has(plan, kind))
            continue;
        if (is_short && type->summarize)
            type->summarize(facts);
        else if (is_shown && type->describe)
            type->describe(facts);
        else if (is_shown && type->text)
            printf("  %s\n", type->text);
    }
}

int setup_actions_execute(const struct setup_plan *plan, struct setup_execution *run,
                          struct err *err)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct setup_action_type *type = get_type(plan->actions[i].kind);

        if (!type->execute || plan->actions[i].is_part_of_move)
            continue;
        const int r = type->execute(run, err);
        if (r < 0)
            return r;
        trace_write("action %s done", type->name);
    }
    return 0;
}

void setup_actions_free_execution(struct setup_execution *run)
{
    free(run->invitation);
    explicit_bzero(&run->secrets, sizeof(run->secrets));
}

void setup_actions_print_undo(const struct setup_plan *plan, const struct setup_reset *reset)
{
    /* The stop comes first, because clients notice it. */
    if (setup_plan_has(plan, SETUP_ACTION_START_REGHA))
        get_type(SETUP_ACTION_START_REGHA)->describe_undo(reset);
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++)
        if (kind != SETUP_ACTION_START_REGHA && setup_plan_has(plan, kind) &&
            get_type(kind)->describe_undo)
            get_type(kind)->describe_undo(reset);
}

static int undo(const struct setup_plan *plan, const struct setup_reset *reset, bool moves_files,
                struct err *err)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct setup_action_type *type = get_type(plan->actions[i].kind);

        if (type->undo_moves_files != moves_files)
            continue;
        const int r = type->undo(reset, err);
        if (r < 0)
            return r;
        trace_write("action %s undone", type->name);
    }
    return 0;
}

int setup_actions_undo_services(const struct setup_plan *plan, const struct setup_reset *reset,
                                struct err *err)
{
    return undo(plan, reset, false, err);
}

int setup_actions_undo_files(const struct setup_plan *plan, const struct setup_reset *reset,
                             struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    SETUP_INTERRUPT_BLOCK_IN_SCOPE();

    return lock_fd < 0 ? lock_fd : undo(plan, reset, true, err);
}

static void print_matching_paths(const char *pattern, const char *text)
{
    glob_t paths;

    if (glob(pattern, GLOB_BRACE, NULL, &paths) != 0)
        return;
    for (size_t i = 0; i < paths.gl_pathc; i++)
        printf("  %s, %s\n", paths.gl_pathv[i], text);
    globfree(&paths);
}

void setup_actions_print_remains(const struct setup_reset *reset)
{
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++) {
        const struct setup_action_type *type = get_type(kind);

        if (type->describe_remains)
            type->describe_remains(reset);
        if (type->remaining_files.pattern)
            print_matching_paths(type->remaining_files.pattern, type->remaining_files.text);
    }
}
