/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/state.h"

#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/choices/draft/record.h"
#include "supervisord/tools/setup/plan/reset.h"

static bool is_local_node(const struct settings *settings, const char *node)
{
    return strcmp(node, settings_get_local_node_name(settings)) == 0;
}

static enum setup_state classify(const struct admin_change *change)
{
    const struct settings *settings = change->settings;
    struct registry_config_info info;
    struct err ignored_err;
    CLEANUP(setup_record_free) struct json_object *draft = setup_record_load();

    if (!settings || settings->registry_count == 0)
        return draft ? SETUP_STATE_ANSWERS_SAVED : SETUP_STATE_NEW;
    if (draft)
        return SETUP_STATE_DRAFT;
    struct settings_registry registry = settings->registries[0];
    if (admin_stage_parse_registry(&change->files, &registry.params, &info, &ignored_err) == 0)
        cluster_state_copy_marks(&registry, &info);
    if (cluster_state_is(&registry, CLI_STATE_ADOPTION))
        return is_local_node(settings, registry.adopting_node) ? SETUP_STATE_ADOPTING_HERE
                                                               : SETUP_STATE_ADOPTING_ELSEWHERE;
    return access(SETUP_ADOPT_RECORD_PATH, F_OK) == 0 ? SETUP_STATE_ADOPTED
                                                      : SETUP_STATE_CONFIGURED;
}

enum setup_state setup_state_read(void)
{
    if (setup_reset_has_orphaned_registry())
        return SETUP_STATE_PURGED;

    /* A step that needs the configuration reads it again under the lock, and prints its errors. */
    FILE *discarded = fopen("/dev/null", "we");
    struct admin_call call = {.is_read_only = true, .out = discarded ? discarded : stderr};
    struct admin_change *change = NULL;
    struct err ignored_err;
    const int r = admin_change_begin(&call, &change, &ignored_err);
    const enum setup_state state = r < 0 ? SETUP_STATE_INVALID : classify(change);

    admin_change_free(change);
    if (discarded)
        fclose(discarded);
    return state;
}
