/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/cluster_state.h"

#include <errno.h>
#include <stdio.h>

#include "base/strbuf.h"

void cluster_state_copy_marks(struct settings_registry *registry,
                              const struct registry_config_info *info)
{
    registry->is_readonly_for_move = info->is_readonly_for_move;
    snprintf(registry->adopting_node, sizeof(registry->adopting_node), "%s", info->adoption.node);
}

unsigned cluster_state_derive(const struct settings_registry *registry)
{
    const struct settings_backup *backup = &registry->backup;
    unsigned states = 0;

    if (registry->adopting_node[0] != '\0')
        states |= CLI_STATE_BIT(CLI_STATE_ADOPTION);
    if (registry->is_readonly_for_move)
        states |= CLI_STATE_BIT(CLI_STATE_MOVE);
    if (backup->is_drill) /* A drill also has the mark of a rebuild. */
        states |= CLI_STATE_BIT(CLI_STATE_DRILL);
    else if (backup->rebuild_location[0] != '\0')
        states |= CLI_STATE_BIT(CLI_STATE_REBUILD);
    if (backup->is_followed)
        states |= CLI_STATE_BIT(CLI_STATE_SECOND_SITE);
    return states;
}

bool cluster_state_is(const struct settings_registry *registry, enum cli_state state)
{
    return cluster_state_derive(registry) & CLI_STATE_BIT(state);
}

int cluster_state_check(const struct settings_registry *registry,
                        const struct cli_state_rules *rules, struct err *err)
{
    const enum cli_state state = cli_state_find_refusing(rules, cluster_state_derive(registry));

    if (state == CLI_STATE_COUNT)
        return 0;
    struct strbuf text = strbuf_from_buffer(err->text, sizeof(err->text));
    strbuf_add(&text, rules->refusals[state]);
    if (state == CLI_STATE_ADOPTION)
        strbuf_format(&text, " on node %s", registry->adopting_node);
    return -EPERM;
}
