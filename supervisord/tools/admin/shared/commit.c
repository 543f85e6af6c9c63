/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/commit.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/macro.h"
#include "base/string_list.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/rotation_files.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/admin/shared/descent.h"
#include "supervisord/tools/admin/shared/seal.h"
#include "supervisord/tools/admin/shared/successor.h"

/* A changed regha.conf takes effect after the reload, so its trial lasts at least this long. */
#define OBSERVATION_NS (2 * NS_PER_S)

static const struct settings_node *find_node(const struct settings *settings, const char *name)
{
    const int i = settings_find_node(settings, name);

    return i == SETTINGS_NO_NODE ? NULL : &settings->nodes[i];
}

static bool is_same_file(const struct admin_commit *commit, const char *path)
{
    const struct admin_snapshot *old = admin_generation_get_proven(&commit->state->generation);

    return admin_snapshot_is_same_data(admin_snapshot_find(old, path),
                                       admin_snapshot_find(commit->files, path));
}

/* Whether a node that misses the change could not catch up later. */
static bool is_disruptive(const struct admin_commit *commit)
{
    const struct settings *old = commit->state->settings, *new = commit->settings;

    for (size_t i = 0; i < new->node_count; i++) {
        const struct settings_node *node = find_node(old, new->nodes[i].name);

        if (!node || !address_is_same(&node->address, &new->nodes[i].address) ||
            node->is_witness != new->nodes[i].is_witness)
            return true;
    }
    return old->node_count != new->node_count || old->cluster.port != new->cluster.port ||
           strcmp(old->cluster.name, new->cluster.name) != 0 ||
           strcmp(old->cluster.key_file, new->cluster.key_file) != 0 ||
           strcmp(old->cluster.old_key_file, new->cluster.old_key_file) != 0 ||
           !is_same_file(commit, new->cluster.key_file) ||
           !is_same_file(commit, new->cluster.old_key_file) ||
           !is_same_file(commit, ADMIN_GENERATION_KEYS_ENTRY);
}

static bool is_excused(const struct admin_commit *commit, const char *name)
{
    return string_list_contains(commit->excused_nodes, commit->excused_nodes_bytes, name);
}

/* After a forced removal, only all survivors together know that these are the newest files. */
static bool needs_all_nodes(const struct admin_commit *commit)
{
    return is_disruptive(commit) || (commit->state->generation.flags & ADMIN_GENERATION_FORCED);
}

/* Whether a node of the new list is in the cluster already, and stays the same machine. */
static bool is_member(const struct admin_commit *commit, const char *name)
{
    return find_node(commit->state->settings, name) && !is_excused(commit, name);
}

static bool is_awaited(const struct admin_commit *commit, const char *name)
{
    return is_member(commit, name) &&
           (needs_all_nodes(commit) || admin_cluster_is_reachable(&commit->writer->cluster, name));
}

static int check_node_lists(const struct admin_commit *commit, struct err *err)
{
    const struct settings *old = commit->state->settings;

    if (!old)
        return err_set(err, EPERM, "the current regha.conf is invalid on this node");
    if (commit->settings->self_index == SETTINGS_NO_NODE)
        return err_set(err, EPERM,
                       "this node is not in the new node list; run the command on another node");
    for (size_t i = 0; i < old->node_count; i++)
        if (!find_node(commit->settings, old->nodes[i].name) &&
            !is_excused(commit, old->nodes[i].name))
            return err_set(
                err, EPERM,
                "node %s is no longer listed in regha.conf; to remove a node, run reghactl node "
                "remove",
                old->nodes[i].name);
    return 0;
}

static size_t count_removed_nodes(const struct admin_commit *commit)
{
    const struct settings *old = commit->state->settings;
    size_t count = 0;

    for (size_t i = 0; i < old->node_count; i++)
        count += !find_node(commit->settings, old->nodes[i].name);
    return count;
}

int admin_commit_check(const struct admin_commit *commit, struct err *err)
{
    const struct admin_cluster *cluster = &commit->writer->cluster;
    const int r = check_node_lists(commit, err);

    if (r < 0)
        return r;
    /* Otherwise the old and the new list could each have a majority. */
    if (count_removed_nodes(commit) > 1)
        return err_set(err, EPERM, "a change can remove only one node");
    for (size_t i = 0; needs_all_nodes(commit) && i < commit->settings->node_count; i++) {
        const char *name = commit->settings->nodes[i].name;
        const struct bundle_install install = admin_cluster_get_install(cluster, name);
        const bool is_reachable = admin_cluster_is_reachable(cluster, name);

        if (is_awaited(commit, name) && (!is_reachable || bundle_install_has_failed(install)))
            return err_set(err, EPERM, "node %s %s, and %s needs every node", name,
                           is_reachable ? bundle_install_describe(install) : "is not reachable",
                           is_disruptive(commit) ? "a change of the port, the keys or the node list"
                                                 : "the first change after a forced removal");
    }
    return 0;
}

/* Such a change must pass while the storage, and therefore every registry, does not work yet. */
static bool changes_only_store_record(const struct admin_commit *commit)
{
    /* The last two change with the record when a recovery begins. */
    static const char *const paths[] = {MANAGED_STORE_RECORD, MANAGED_STORE_PENDING,
                                        MANAGED_STORE_RPC_SECRET, ROTATION_FILES_KEYS_PENDING};
    struct admin_snapshot old = commit->state->generation.files, new = *commit->files;
    const bool changes_record =
        !is_same_file(commit, MANAGED_STORE_RECORD) || !is_same_file(commit, MANAGED_STORE_PENDING);

    for (size_t i = 0; changes_record && i < ARRAY_SIZE(paths); i++) {
        admin_snapshot_remove(&old, paths[i]);
        admin_snapshot_remove(&new, paths[i]);
    }
    return !admin_snapshot_differs(&old, &new, "");
}

static struct admin_step_change plan_change(const struct admin_commit *commit)
{
    struct admin_step_change change = {
        .needs_all_nodes = needs_all_nodes(commit),
        .may_lose_nodes = !admin_snapshot_differs(&commit->state->generation.files, commit->files,
                                                  ADMIN_REGHA_DIR "/"),
        .skips_registries = changes_only_store_record(commit),
        .must_serve = commit->writer->cluster.is_serving && !commit->call->is_forced,
        .observation_ns = is_same_file(commit, ADMIN_REGHA_CONF) ? 0 : OBSERVATION_NS};

    for (size_t i = 0; i < commit->settings->node_count; i++) {
        const char *name = commit->settings->nodes[i].name;

        change.awaited_nodes |= (uint32_t)is_awaited(commit, name) << i;
        change.silent_nodes |= (uint32_t)admin_cluster_is_silent(&commit->writer->cluster, name)
                               << i;
    }
    return change;
}

static unsigned choose_flags(const struct admin_commit *commit, uint32_t awaited_nodes)
{
    const unsigned flags = is_disruptive(commit) ? ADMIN_GENERATION_DISRUPTIVE : 0;

    /* A node that has yet to join would be needed to confirm, so the change cannot have a trial. */
    if ((size_t)__builtin_popcount(awaited_nodes) <
        bundle_consensus_majority_size(commit->settings->node_count))
        return flags;
    return flags | ADMIN_GENERATION_TRIAL |
           (commit->has_local_edits ? ADMIN_GENERATION_EDITED : 0) |
           (count_removed_nodes(commit) > 0 ? ADMIN_GENERATION_REMOVAL : 0);
}

/* `members` are the nodes that were in the cluster before the change and have stayed. */
static void report_lacking_nodes(const struct admin_commit *commit, uint32_t members)
{
    const struct admin_cluster *cluster = &commit->writer->cluster;
    const uint32_t lacking_nodes = commit->writer->step.change.lacking_nodes & members;
    struct json_object *names =
        commit->call->json && lacking_nodes != 0 ? json_object_new_array() : NULL;

    commit->call->is_partial = lacking_nodes != 0;
    for (size_t i = 0; i < commit->settings->node_count; i++) {
        const char *name = commit->settings->nodes[i].name;

        if (!((lacking_nodes >> i) & 1))
            continue;
        fprintf(commit->call->out,
                "Warning: node %s %s. Until it has the change, its registry may run with the "
                "previous users and settings.\n",
                name,
                admin_cluster_is_reachable(cluster, name)
                    ? bundle_install_describe(commit->writer->step.change.causes[i])
                    : "is not reachable");
        if (names)
            json_object_array_add(names, json_object_new_string(name));
    }
    if (names)
        json_object_object_add(commit->call->json, "nodes_without_change", names);
}

static uint32_t list_members(const struct admin_commit *commit)
{
    uint32_t members = 0;

    for (size_t i = 0; i < commit->settings->node_count; i++)
        members |= (uint32_t)is_member(commit, commit->settings->nodes[i].name) << i;
    return members;
}

static int explain_failure(const struct admin_commit *commit, int result, struct err *err)
{
    const struct admin_state *state = commit->state;
    struct err ignored_err;

    if (result == -EAGAIN)
        return state->saved_edit_count > 0 ? -EPERM : -EAGAIN;
    if (result != -ECANCELED)
        return err_set(
            err, ETIMEDOUT,
            "%s; the outcome is unknown; repeat the command when a majority is reachable",
            err->text);
    /* Waits until the registries run with the former files. reghad ensures that later otherwise. */
    if (state->settings)
        (void)admin_trial_wait(state->settings, "bundle admin publish", &ignored_err);
    return err_set(err, EIO, "the change was rolled back: %s", err->text);
}

/*
 * Local edits are on the disk before this node has recorded their trial. reghad loads no unapplied
 * regha.conf, but it reads keys and credentials from the disk. After a power failure in between, it
 * would start with the edited ones, and could stay cut off while the others roll back.
 */
static int propose(const struct admin_commit *commit, const struct admin_step_change *change,
                   const struct admin_generation *generation, struct err *err)
{
    struct admin_writer *writer = commit->writer;
    const bool is_edited = generation->flags & ADMIN_GENERATION_EDITED;
    struct err ignored_err;
    int r = is_edited ? admin_state_discard_edits_after_crash(commit->state, true, err) : 0;

    if (r < 0)
        return r;
    admin_step_begin(&writer->step, ADMIN_STEP_PROPOSER, monotime_now());
    writer->step.change = *change;
    writer->proposal = generation;
    writer->is_brief = commit->call->is_brief;
    r = admin_writer_run_steps(writer, commit->state, err);
    writer->proposal = NULL;
    if (r < 0 && is_edited)
        (void)admin_state_discard_edits_after_crash(commit->state, false, &ignored_err);
    return r < 0 ? explain_failure(commit, r, err) : 0;
}

int admin_commit_run(const struct admin_commit *commit, struct err *err)
{
    const struct admin_step_change change = plan_change(commit);
    const uint32_t members = list_members(commit);
    struct admin_generation generation;
    int r = admin_successor_change(commit->state, commit->files,
                                   choose_flags(commit, change.awaited_nodes), &generation, err);

    if (r == 0)
        r = admin_seal_check_size(&generation, err);
    if (r == 0)
        r = propose(commit, &change, &generation, err);
    if (r < 0 || !(generation.flags & ADMIN_GENERATION_TRIAL))
        return r;
    report_lacking_nodes(commit, members);
    if (!commit->writer->cluster.is_serving && !change.skips_registries)
        fputs("Warning: the registry is not ready on any node; see reghactl show health\n",
              commit->call->out);
    if (!commit->call->is_brief)
        fprintf(commit->call->out, "The change is in effect (revision %u)\n",
                (unsigned)admin_descent_get_mark(&generation.files).revision);
    return 0;
}

int admin_commit_force(const struct admin_commit *commit, struct err *err)
{
    struct admin_state *state = commit->state;
    struct admin_generation generation = {.serial = commit->base_serial, .files = *commit->files};
    int r = check_node_lists(commit, err);

    if (r < 0 || commit->call->is_dry_run)
        return r;
    r = admin_successor_force(state, commit->settings, &generation, err);
    if (r == 0)
        r = admin_state_install(state, &generation, err);
    if (r == 0 && admin_writer_catch_up(commit->writer, state, false, err) < 0)
        fputs("This node has the change, but no majority of its node list is reachable yet\n",
              commit->call->out);
    return r;
}
