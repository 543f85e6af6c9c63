/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/cluster_state.h"

#include "supervisord/tools/admin/change/target.h"

static bool depends_on_state(const struct cli_line *line)
{
    for (size_t i = 0; i < line->option_count; i++)
        if (line->options[i].option->is_for_any_state)
            return false;
    return line->command->states != &cli_state_any;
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
        admin_target_open(target.change, cli_line_get(line, "--registry"), &target, &ignored_err) ==
            0)
        r = cluster_state_check(target.registry, line->command->states, err);
    admin_target_close(&target);
    admin_change_free(target.change);
    if (discarded)
        fclose(discarded);
    return r;
}
