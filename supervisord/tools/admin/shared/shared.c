/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/shared.h"

#include <errno.h>
#include <stdlib.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/change/local.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/cluster.h"
#include "supervisord/tools/admin/shared/descent.h"
#include "supervisord/tools/admin/shared/edits.h"
#include "supervisord/tools/admin/shared/epoch.h"
#include "supervisord/tools/admin/shared/seal.h"
#include "supervisord/tools/admin/shared/writer.h"

bool admin_shared_is_enabled(void)
{
    return access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0;
}

static int build_first_snapshot(struct admin_state *state, struct admin_snapshot *files,
                                struct settings **ret_settings, struct err *err)
{
    char key[ADMIN_GENERATION_KEY_BYTES], id[16];
    const struct admin_file keys = {
        .path = ADMIN_GENERATION_KEYS_ENTRY, .data = key, .length = sizeof(key)};
    const struct admin_file cluster_id = {
        .path = ADMIN_GENERATION_ID_ENTRY, .data = id, .length = sizeof(id)};
    int r = admin_edits_read(files, &state->generation.files, state->arena, state->out, err);

    randombytes_buf(key, sizeof(key));
    randombytes_buf(id, sizeof(id));
    if (r == 0)
        r = admin_snapshot_put(files, state->arena, &cluster_id, err);
    if (r == 0)
        r = admin_snapshot_put(files, state->arena, &keys, err);
    if (r == 0)
        r = admin_stage_validate(files, state->out, ret_settings, err);
    if (r == 0 && (*ret_settings)->registry_count == SETTINGS_REGISTRIES_MAX)
        return err_set(err, E2BIG, "a shared configuration can have at most %d registries",
                       SETTINGS_REGISTRIES_MAX - 1);
    return r < 0 ? r : admin_edits_build_bundles(files, state->arena, *ret_settings, err);
}

int admin_shared_create(struct admin_call *call, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_generation generation = {.serial = 1, .failure = ""};
    int r = lock_fd < 0 ? lock_fd : admin_state_load(call->out, &state, err);

    if (r < 0 || state->generation.serial > 0)
        return r < 0 ? r : admin_state_finish_install(state, err);
    r = build_first_snapshot(state, &generation.files, &settings, err);
    if (r == 0)
        r = admin_local_check_current(settings, err);
    if (r < 0)
        return r;
    generation.origin = settings_get_local_node_name(settings);
    r = admin_seal_check_size(&generation, err);
    if (r < 0)
        return r;
    call->is_changed = true;
    return call->is_dry_run ? 0 : admin_state_install(state, &generation, err);
}

/* Without a majority a trial cannot end, and the operator needs a join or a removal to regain it. */
static void leave_trial_out(struct admin_state *state)
{
    CLEANUP(admin_writer_free) struct admin_writer writer = {.proposal = NULL};
    struct admin_generation *generation = &state->generation;
    struct err ignored_err;

    (void)admin_writer_catch_up(&writer, state, false, &ignored_err);
    if (!(generation->flags & ADMIN_GENERATION_TRIAL))
        return;
    generation->serial--;
    generation->files = generation->fallback;
    generation->fallback.count = 0;
}

int admin_shared_export(char **ret_bytes, size_t *ret_length, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    const int r = lock_fd < 0 ? lock_fd : admin_state_load(stderr, &state, err);

    if (r < 0)
        return r;
    struct admin_generation *generation = &state->generation;
    if (generation->serial == 0)
        return err_set(err, EPERM, "this node has no shared configuration");
    if (generation->flags & ADMIN_GENERATION_TRIAL)
        leave_trial_out(state);
    generation->flags = 0;
    generation->failure = "";
    generation->replaced.count = 0;
    return admin_generation_encode(generation, ret_bytes, ret_length, err);
}

int admin_shared_list(const char *bytes, size_t length, struct admin_snapshot *ret_files,
                      struct err *err)
{
    struct admin_generation generation;
    const int r = admin_generation_decode(bytes, length, &generation, err);

    if (r == 0)
        *ret_files = generation.files;
    return r;
}

/* Votes from another node list can have the numbers of the cluster's generations. */
static bool has_other_nodes(const struct admin_state *state, const struct admin_snapshot *files)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct err ignored_err; /* The installation reports it. */

    if (!state->settings || admin_stage_parse(files, state->out, &settings, &ignored_err) < 0)
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if (settings_find_node(state->settings, settings->nodes[i].name) == SETTINGS_NO_NODE)
            return true;
    return false;
}

/*
 * Whether the cluster may have gone back to the older keys of `ticket`. With a majority it has not, and
 * the ticket is merely old. Without one, only the operator can know.
 */
static bool is_cut_off_by_keys(const struct admin_state *state,
                               const struct admin_generation *ticket)
{
    CLEANUP(admin_cluster_free) struct admin_cluster cluster = {.status = NULL};
    struct err ignored_err;

    return admin_snapshot_differs(admin_generation_get_proven(&state->generation), &ticket->files,
                                  ADMIN_GENERATION_KEYS_ENTRY) &&
           (admin_cluster_query(state, &cluster, &ignored_err) < 0 || !cluster.has_majority);
}

int admin_shared_import(struct admin_call *call, const char *bytes, size_t length, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    struct admin_generation generation;
    int r = lock_fd < 0 ? lock_fd : admin_state_load(call->out, &state, err);

    if (r == 0)
        r = admin_generation_decode(bytes, length, &generation, err);
    if (r < 0)
        return r;
    const enum admin_history_relation relation =
        state->generation.serial == 0
            ? ADMIN_HISTORY_NEWER
            : admin_descent_compare_ticket(&state->generation, &generation);
    /* A node that has left during a trial keeps its files, even if the others roll it back. */
    const bool was_rolled_back = state->settings &&
                                 state->settings->self_index == SETTINGS_NO_NODE &&
                                 generation.serial > state->generation.serial;
    if (!was_rolled_back && relation == ADMIN_HISTORY_OLDER &&
        is_cut_off_by_keys(state, &generation))
        return err_set(err, EPERM,
                       "this node has newer keys than the join offers; if the cluster has really "
                       "gone back, stop reghad, delete " PROCESS_SHARED_CONFIG_DIR
                       " and " PROCESS_STATE_DIR "/bundles, and join again");
    if (!was_rolled_back && (relation == ADMIN_HISTORY_SAME || relation == ADMIN_HISTORY_OLDER))
        return call->is_dry_run ? 0 : admin_state_finish_install(state, err);
    call->is_changed = true;
    if (call->is_dry_run)
        return 0;
    state->is_joining = true;
    /* This node may have the only copy of a change, or of another cluster's CA and storage keys. */
    if (relation == ADMIN_HISTORY_FORKED)
        r = admin_state_keep_replaced_files(state, &generation.files, err);
    if (r == 0 && (relation == ADMIN_HISTORY_FORKED || has_other_nodes(state, &generation.files)))
        r = admin_epoch_mark_votes_obsolete(err);
    return r < 0 ? r : admin_state_install(state, &generation, err);
}
