/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/commit.h"

#include <errno.h>
#include <string.h>

#include "base/string_list.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/trial.h"

/* A changed regha.conf takes effect after the reload, so its trial lasts at least this long. */
#define OBSERVATION_NS      (2 * NS_PER_S)
#define SETTLE_TIMEOUT_NS   (60 * NS_PER_S)
#define MAJORITY_TIMEOUT_NS (5 * NS_PER_S)
/* A forced generation must be newer than any that the lost nodes may have committed. */
#define FORCED_SERIAL_STEP 1000

/* What the trial has to observe. */
struct trial {
    char digest[DIGEST_TEXT_BYTES];
    bool is_node_needed[SETTINGS_NODES_MAX]; /* By the index in the new settings. */
    size_t needed_count;
    /* reghad's files are unchanged, so the change is not the reason if a node disappears. */
    bool may_lose_nodes;
    bool was_serving;
    int64_t observation_ns;
};

static const struct settings_node *find_node(const struct settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->node_count; i++)
        if (strcmp(settings->nodes[i].name, name) == 0)
            return &settings->nodes[i];
    return NULL;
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

        if (!node || !address_is_same(&node->address, &new->nodes[i].address))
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

static bool is_needed(const struct admin_commit *commit, const char *name)
{
    return find_node(commit->state->settings, name) && !is_excused(commit, name) &&
           (is_disruptive(commit) || admin_cluster_is_reachable(&commit->writer->cluster, name));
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

int admin_commit_check(const struct admin_commit *commit, struct err *err)
{
    const int r = check_node_lists(commit, err);

    for (size_t i = 0; r == 0 && i < commit->settings->node_count; i++) {
        const char *name = commit->settings->nodes[i].name;

        if (is_needed(commit, name) && !admin_cluster_is_reachable(&commit->writer->cluster, name))
            return err_set(
                err, EPERM,
                "node %s is not reachable, and a change of the port, the keys or the node list "
                "needs every node to be reachable",
                name);
    }
    return r;
}

static struct trial plan_trial(const struct admin_commit *commit)
{
    struct trial trial = {
        .was_serving = commit->writer->cluster.is_serving,
        .may_lose_nodes =
            !is_disruptive(commit) && !admin_snapshot_differs(&commit->state->generation.files,
                                                              commit->files, ADMIN_REGHA_DIR "/"),
        .observation_ns = is_same_file(commit, ADMIN_REGHA_CONF) ? 0 : OBSERVATION_NS};

    for (size_t i = 0; i < commit->settings->node_count; i++) {
        trial.is_node_needed[i] = is_needed(commit, commit->settings->nodes[i].name);
        trial.needed_count += trial.is_node_needed[i];
    }
    return trial;
}

/* The conditions of a trial return 0, -EINPROGRESS or the reason for a failure. */
typedef int trial_condition(const struct admin_commit *commit, const struct trial *trial,
                            struct err *err);

static int check_installed(const struct admin_commit *commit, const struct trial *trial,
                           struct err *err)
{
    struct admin_cluster *cluster = &commit->writer->cluster;

    if (admin_cluster_query(commit->state, cluster, err) < 0)
        return -EINPROGRESS;
    if (strcmp(cluster->digest, trial->digest) != 0)
        return err_set(err, ECANCELED, "another node has rolled the change back");
    /* Repeated, because reghad forgets it in a restart. */
    if (!admin_cluster_has_installed(cluster, settings_get_local_node_name(commit->settings)))
        (void)admin_cluster_report_installed(commit->state, cluster, err);
    for (size_t i = 0; i < commit->settings->node_count; i++) {
        const char *name = commit->settings->nodes[i].name;

        if (trial->may_lose_nodes && !admin_cluster_is_reachable(cluster, name))
            continue;
        if (trial->is_node_needed[i] && !admin_cluster_has_installed(cluster, name))
            return err_set(
                err, EINPROGRESS, "node %s %s", name,
                admin_cluster_is_reachable(cluster, name)
                    ? "has not installed the files; see the log of regha-sync on that node"
                    : "is not reachable with the new files");
    }
    return cluster->is_stable && cluster->has_majority
               ? 0
               : err_set(err, EINPROGRESS, "no majority is reachable with the new files");
}

static int check_serving(const struct admin_commit *commit, const struct trial *trial,
                         struct err *err)
{
    struct admin_cluster *cluster = &commit->writer->cluster;
    int r = admin_cluster_query(commit->state, cluster, err);

    if (r == 0 && strcmp(cluster->digest, trial->digest) != 0)
        return err_set(err, ECANCELED, "another node has rolled the change back");
    if (r == 0 && !cluster->has_majority)
        return err_set(err, EPERM, "the majority was lost while the change was being verified");
    r = r < 0 ? -EINPROGRESS : admin_trial_check(commit->settings, "bundle admin publish", err);
    if (r == 0 && trial->was_serving && !cluster->is_serving && !commit->call->is_forced)
        return err_set(err, EINPROGRESS, "the registry is not ready on any node");
    return r;
}

static int wait_for(const struct admin_commit *commit, const struct trial *trial,
                    trial_condition *condition, int64_t timeout_ns, struct err *err)
{
    const struct monotime started_at = monotime_now();
    const int64_t min_ns = condition == check_serving ? trial->observation_ns : 0;

    for (;; admin_daemon_pause()) {
        const int64_t elapsed_ns = monotime_since(started_at, monotime_now());
        const int r = condition(commit, trial, err);

        if (r == -EINPROGRESS && elapsed_ns > timeout_ns)
            return -ETIMEDOUT;
        if (r != -EINPROGRESS && (r < 0 || elapsed_ns >= min_ns))
            return r;
    }
}

static int run_trial(const struct admin_commit *commit, struct trial *trial,
                     struct admin_generation *generation, struct err *err)
{
    struct admin_cluster *cluster = &commit->writer->cluster;

    memcpy(trial->digest, cluster->digest, sizeof(trial->digest));
    if (!commit->call->is_brief)
        fprintf(commit->call->out, "Testing the change (configuration generation %llu)\n",
                (unsigned long long)generation->serial);
    int r = admin_writer_install(commit->state, generation, err);
    if (r == 0)
        r = wait_for(commit, trial, check_installed, ADMIN_WRITER_INSTALL_TIMEOUT_NS, err);
    if (r == 0)
        r = wait_for(commit, trial, check_serving, admin_trial_get_timeout_ns(commit->settings),
                     err);
    if (r == 0)
        r = wait_for(commit, trial, check_installed, ADMIN_WRITER_INSTALL_TIMEOUT_NS, err);
    if (r < 0)
        return r;
    generation->serial++;
    generation->flags = 0;
    generation->fallback.count = 0;
    r = admin_cluster_commit(commit->state, cluster, generation, err);
    if (r == 0)
        r = admin_state_install(commit->state, generation, err);
    if (r == 0)
        (void)admin_cluster_report_installed(commit->state, cluster, err);
    return r;
}

/* Waits until the registries run with the final generation. reghad ensures that later otherwise. */
static void restore_registries(const struct admin_commit *commit)
{
    struct err ignored_err;

    if (commit->state->settings)
        (void)admin_trial_wait(commit->state->settings, "bundle admin publish", &ignored_err);
}

/* Makes the writer undo this node's trial, for the reason in `failure`. */
static void fail_trial(struct admin_writer *writer, uint64_t serial, const struct err *failure)
{
    writer->trial_serial = serial;
    writer->failure = *failure;
    /* The trial has already waited for the majority, so revert at once without one. */
    writer->majority_seen_at = writer->cluster.has_majority ? monotime_now() : (struct monotime){0};
}

/* Waits for the final generation after the error in `err`. It may have the new files after all. */
static int settle(const struct admin_commit *commit, bool was_on_trial, struct err *err)
{
    struct admin_state *state = commit->state;
    const struct admin_generation *final = &state->generation;
    const struct err failure = *err;

    if (admin_writer_catch_up(commit->writer, state,
                              was_on_trial ? SETTLE_TIMEOUT_NS : MAJORITY_TIMEOUT_NS, err) < 0)
        return err_set(
            err, ETIMEDOUT,
            "%s; the outcome is unknown; repeat the command when a majority is reachable",
            failure.text);
    if (!admin_snapshot_differs(&final->files, commit->files, ""))
        return 0;
    if (!was_on_trial)
        return err_set(err, state->saved_edit_count > 0 ? EPERM : EAGAIN, "%s", failure.text);
    restore_registries(commit);
    return err_set(err, EIO, "the change was rolled back: %s",
                   final->failure[0] != '\0' ? final->failure : failure.text);
}

/* A node that has yet to join would be needed to confirm, so the change cannot have a trial. */
static int commit_without_trial(const struct admin_commit *commit,
                                const struct admin_generation *generation, struct err *err)
{
    const int r = admin_cluster_commit(commit->state, &commit->writer->cluster, generation, err);

    return r < 0 ? r : admin_writer_install(commit->state, generation, err);
}

/*
 * Local edits are on the disk before this node has recorded their trial. After a power failure in
 * between, reghad would start with them, and could stay cut off while the others roll back.
 */
static int commit_trial(const struct admin_commit *commit,
                        const struct admin_generation *generation, struct err *err)
{
    struct admin_state *state = commit->state;
    struct err ignored_err;
    int r = commit->has_local_edits ? admin_state_discard_edits_after_crash(state, true, err) : 0;

    if (r == 0)
        r = admin_cluster_commit(state, &commit->writer->cluster, generation, err);
    if (r < 0 && commit->has_local_edits)
        (void)admin_state_discard_edits_after_crash(state, false, &ignored_err);
    return r;
}

int admin_commit_run(const struct admin_commit *commit, struct err *err)
{
    const struct admin_generation *base = &commit->state->generation;
    const uint64_t serial = base->serial + 1;
    struct trial trial = plan_trial(commit);
    struct admin_generation generation = {
        .serial = serial,
        .flags = is_disruptive(commit) ? ADMIN_GENERATION_DISRUPTIVE : 0,
        .origin = settings_get_local_node_name(commit->settings),
        .failure = "",
        .files = *commit->files};

    if (trial.needed_count < bundle_consensus_majority_size(commit->settings->node_count))
        return commit_without_trial(commit, &generation, err);
    generation.flags |=
        ADMIN_GENERATION_TRIAL | (commit->has_local_edits ? ADMIN_GENERATION_EDITED : 0);
    generation.fallback = base->files;
    int r = commit_trial(commit, &generation, err);
    if (r < 0)
        return r == -EAGAIN || r == -ETIMEDOUT ? settle(commit, false, err) : r;
    r = run_trial(commit, &trial, &generation, err);
    if (r < 0) {
        fail_trial(commit->writer, serial, err);
        r = settle(commit, true, err);
    }
    if (r == 0 && !commit->writer->cluster.is_serving)
        fputs("Warning: the registry is not ready on any node; see reghactl show health\n",
              commit->call->out);
    if (r == 0 && !commit->call->is_brief)
        fprintf(commit->call->out, "The change is in effect (configuration generation %llu)\n",
                (unsigned long long)serial + 1);
    return r;
}

int admin_commit_force(const struct admin_commit *commit, struct err *err)
{
    struct admin_state *state = commit->state;
    int r = check_node_lists(commit, err);

    if (r < 0 || commit->call->is_dry_run)
        return r;
    /* If several nodes do this, their serials differ, and the highest wins. */
    const struct admin_generation generation = {
        .serial = (state->generation.serial / FORCED_SERIAL_STEP + 2) * FORCED_SERIAL_STEP +
                  (uint64_t)commit->settings->self_index,
        .origin = settings_get_local_node_name(commit->settings),
        .failure = "",
        .files = *commit->files};
    r = admin_state_install(state, &generation, err);
    if (r == 0 && admin_writer_catch_up(commit->writer, state, MAJORITY_TIMEOUT_NS, err) < 0)
        fputs("This node uses the new node list, but no majority of that list is reachable yet\n",
              commit->call->out);
    return r;
}
