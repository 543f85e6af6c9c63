/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/cluster_state.h"

#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/config/stage.h"

static bool depends_on_state(const struct cli_line *line)
{
    for (size_t i = 0; i < line->option_count; i++)
        if (line->options[i].option->is_for_any_state)
            return false;
    return line->command->states != &cli_state_any;
}

static const char *select_registry(const struct cli_line *line, const struct admin_change *change)
{
    const char *name = cli_line_get(line, "--registry");

    return name ? name : admin_stage_find_default_registry(&change->files, change->settings);
}

int admin_cluster_state_check_line(const struct cli_line *line, struct err *err)
{
    if (!depends_on_state(line))
        return 0;

    FILE *discarded = fopen("/dev/null", "we");
    struct admin_call call = {.is_read_only = true, .out = discarded ? discarded : stderr};
    struct admin_target target = {.change = NULL};
    struct err ignored_err;
    int r = 0;

    if (admin_change_begin(&call, &target.change, &ignored_err) == 0 &&
        admin_target_open(target.change, select_registry(line, target.change), &target,
                          &ignored_err) == 0)
        r = cluster_state_check(target.registry, line->command->states, err);
    admin_target_close(&target);
    admin_change_free(target.change);
    if (discarded)
        fclose(discarded);
    return r;
}
