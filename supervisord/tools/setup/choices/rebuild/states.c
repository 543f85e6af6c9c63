/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/rebuild/states.h"

#include <string.h>

#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/backup/adoption.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/admin/migration/config.h"

static size_t count_nodes(const struct admin_target *target, const struct setup_choices *given)
{
    return given->answers.node_count > 0 ? given->answers.node_count : target->settings->node_count;
}

/* A Garage that the registry does not use yet has no `store.kind`. It needs three nodes. */
static bool abandons_prepared_garage(const struct admin_target *target,
                                     const struct setup_choices *given)
{
    const struct settings_store *store = &target->registry->store;

    return store->managed_directory[0] != '\0' && store->kind != STORE_KIND_GARAGE &&
           (given->answers.directory[0] != '\0' || given->answers.minio_url[0] != '\0' ||
            count_nodes(target, given) < MANAGED_STORE_COPIES);
}

/* Several nodes cannot use the old registry's directory, so without another storage the move remains. */
static int end_takeover(const struct admin_target *target, const struct setup_choices *given,
                        struct err *err)
{
    const struct settings *settings = target->settings;

    if (count_nodes(target, given) == 1 || setup_choices_name_storage(given) ||
        admin_garage_files_get_directory(settings) ||
        strcmp(target->info.storage_driver, "filesystem") != 0) {
        admin_change_remove(target->change, ADMIN_MIGRATION_TAKEOVER_MARKER);
        return 0;
    }
    fputs("Warning: this snapshot is from an unfinished takeover, so only this node will serve.\n"
          "For failover, name a storage for all nodes now, or run `reghactl store move` later.\n",
          stderr);
    if (settings->self_index == SETTINGS_NO_NODE)
        return 0;
    return admin_change_put(target->change, ADMIN_MIGRATION_TAKEOVER_MARKER,
                            settings_get_local_node_name(settings), ADMIN_ACCESS_PUBLIC, err);
}

/* A repeated demotion saves the files of a second site. */
static int end_following(struct admin_target *target, struct err *err)
{
    const int r = admin_target_set_conf(target, "backup.follow", NULL, err);

    return r < 0 ? r : admin_freeze_set(target, false, err);
}

static int end_state(enum cli_state state, struct admin_target *target, bool is_source,
                     struct err *err)
{
    switch (state) {
    case CLI_STATE_ADOPTION:
        return admin_adoption_end_in_saved(target, err);
    case CLI_STATE_MOVE:
        return admin_freeze_set(target, false, err);
    case CLI_STATE_SECOND_SITE:
        return is_source ? end_following(target, err) : 0;
    case CLI_STATE_REBUILD: /* Another registry has written the snapshot, and this one begins again. */
    case CLI_STATE_DRILL: /* It writes no snapshot. */
    case CLI_STATE_COUNT:
        break;
    }
    return 0;
}

int setup_rebuild_states_end(struct admin_target *target, const struct setup_choices *given,
                             bool is_source, struct err *err)
{
    int r = 0;

    for (enum cli_state state = 0; r == 0 && state < CLI_STATE_COUNT; state++)
        if (cluster_state_is(target->registry, state))
            r = end_state(state, target, is_source, err);
    if (r == 0 && target->registry == target->settings->registries &&
        admin_change_get(target->change, ADMIN_MIGRATION_TAKEOVER_MARKER))
        r = end_takeover(target, given, err);
    if (r == 0 && abandons_prepared_garage(target, given))
        r = admin_target_set_conf(target, "store.managed_directory", NULL, err);
    return r;
}
