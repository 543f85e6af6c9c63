/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/writer.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/admin/shared/seal.h"

#define NO_MAJORITY_TEXT "no majority of the nodes is reachable"

#define DISRUPTIVE_DELAY_MS 1500
#define ISOLATED_PAUSE_MS   800
#define REVERT_AFTER_NS     (15 * NS_PER_S)
/* Much longer than REVERT_AFTER_NS, so that isolated nodes meet with the former files. */
#define TRY_AGAIN_AFTER_NS  (60 * NS_PER_S)
#define UNSTABLE_TIMEOUT_NS (30 * NS_PER_S)

void admin_writer_free(struct admin_writer *writer)
{
    admin_cluster_free(&writer->cluster);
}

static bool has_flag(const struct admin_state *state, enum admin_generation_flag flag)
{
    return state->generation.flags & flag;
}

int admin_writer_install(struct admin_state *state, const struct admin_generation *generation,
                         struct err *err)
{
    if (generation->flags & ADMIN_GENERATION_DISRUPTIVE)
        (void)poll(NULL, 0, DISRUPTIVE_DELAY_MS);
    return admin_state_install(state, generation, err);
}

static int install_newer(struct admin_writer *writer, struct admin_state *state,
                         struct admin_generation *generation, struct err *err)
{
    const int r = admin_writer_install(state, generation, err);

    if (r == 0)
        fprintf(state->out, "Installed generation %llu from %s%s%s\n",
                (unsigned long long)generation->serial, generation->origin,
                generation->failure[0] != '\0' ? ", which rolls back a change: " : "",
                generation->failure);
    if (r == 0 || !(generation->flags & ADMIN_GENERATION_TRIAL))
        return r;
    (void)err_set(&writer->failure, EINVAL, "%.32s: %.200s",
                  settings_get_local_node_name(state->settings), err->text);
    writer->trial_serial = generation->serial;
    writer->majority_seen_at = monotime_now();
    generation->flags |= ADMIN_GENERATION_REVERTED;
    return admin_state_install(state, generation, err);
}

/* Verifies the cluster's generation. Its serial is 0 if there is none. */
static int open_generation(const struct admin_state *state, const struct file *sealed,
                           struct file *plain, struct admin_generation *ret_generation,
                           struct err *err)
{
    const struct admin_generation *own = &state->generation;

    ret_generation->serial = 0;
    if (!sealed->bytes)
        return 0;
    int r = admin_seal_open(sealed, &own->files, plain, err);
    if (r < 0 && has_flag(state, ADMIN_GENERATION_TRIAL))
        r = admin_seal_open(sealed, &own->fallback, plain, err);
    return r < 0 ? r
                 : admin_generation_decode(plain->bytes, plain->length_bytes, ret_generation, err);
}

static int follow_cluster(struct admin_writer *writer, struct admin_state *state, struct err *err)
{
    CLEANUP(file_free) struct file plain = {.bytes = NULL};
    struct admin_generation generation;
    int r = open_generation(state, &writer->cluster.sealed, &plain, &generation, err);

    if (r == 0 && generation.serial > state->generation.serial)
        r = install_newer(writer, state, &generation, err);
    if (r < 0 || has_flag(state, ADMIN_GENERATION_REVERTED) ||
        has_flag(state, ADMIN_GENERATION_INSTALLING))
        return r;
    /* The cluster is new, has lost its disks or its majority, or was sent an old generation. */
    if (generation.serial < state->generation.serial) {
        r = admin_cluster_commit(state, &writer->cluster, &state->generation, err);
        return r == 0 || r == -EAGAIN ? -EINPROGRESS : r;
    }
    if (admin_snapshot_differs(&generation.files, &state->generation.files, ""))
        return err_set(
            err, EBADMSG,
            "the cluster's configuration generation %llu differs from the one on this node",
            (unsigned long long)generation.serial);
    return admin_cluster_report_installed(state, &writer->cluster, err);
}

/* Returns why the change on trial must be undone, or NULL. */
static const char *find_failure(const struct admin_writer *writer, const struct admin_state *state)
{
    const int64_t timeout_ns = 2 * ADMIN_WRITER_INSTALL_TIMEOUT_NS +
                               (state->settings ? admin_trial_get_timeout_ns(state->settings) : 0);

    if (writer->failure.text[0] != '\0')
        return writer->failure.text;
    if (has_flag(state, ADMIN_GENERATION_REVERTED))
        return "the nodes lost contact with each other";
    /* The command holds the lock until the trial has ended. */
    if (strcmp(state->generation.origin, settings_get_local_node_name(state->settings)) == 0)
        return "the command was interrupted";
    if (monotime_since(writer->trial_seen_at, monotime_now()) > timeout_ns)
        return "the change was not confirmed in time";
    return NULL;
}

static int commit_fallback(struct admin_writer *writer, const struct admin_state *state,
                           const char *failure, struct err *err)
{
    const struct admin_generation generation = {
        .serial = state->generation.serial + 1,
        .flags = state->generation.flags & ADMIN_GENERATION_DISRUPTIVE,
        .origin = settings_get_local_node_name(state->settings),
        .failure = failure,
        .files = state->generation.fallback};

    return admin_cluster_commit(state, &writer->cluster, &generation, err);
}

/* Failures are not fatal, because the next step repeats the attempt. */
static void watch_trial(struct admin_writer *writer, struct admin_state *state, bool may_commit)
{
    const struct admin_generation *trial = &state->generation;
    const bool is_reverted = has_flag(state, ADMIN_GENERATION_REVERTED);
    const struct monotime now = monotime_now();
    struct err err;

    if (writer->trial_serial != trial->serial) {
        writer->trial_serial = trial->serial;
        writer->trial_seen_at = writer->majority_seen_at = now;
        writer->failure.text[0] = '\0';
    }
    const char *failure = find_failure(writer, state);
    if (writer->cluster.has_majority) {
        writer->majority_seen_at = now;
        if (may_commit && failure)
            (void)commit_fallback(writer, state, failure, &err);
    } else if (monotime_since(writer->majority_seen_at, now) >
                   (is_reverted ? TRY_AGAIN_AFTER_NS : REVERT_AFTER_NS) &&
               admin_snapshot_differs(&trial->files, &trial->fallback, ADMIN_REGHA_DIR "/")) {
        fprintf(state->out, "No majority is reachable; trying the %s configuration files\n",
                is_reverted ? "new" : "previous");
        if (admin_state_set_reverted(state, !is_reverted, &err) < 0)
            fprintf(state->out, "%s\n", err.text);
        writer->majority_seen_at = monotime_now();
    }
}

/* Returns 0 if nothing is left to do, -EINPROGRESS, -EPERM without a majority, or another error. */
static int run_step(struct admin_writer *writer, struct admin_state *state, struct err *err)
{
    struct err install_err;
    const int install_result = admin_state_finish_install(state, &install_err);
    int r = admin_cluster_query(state, &writer->cluster, err);
    const bool is_stable = writer->cluster.is_stable;

    if (is_stable)
        r = follow_cluster(writer, state, err);
    if (has_flag(state, ADMIN_GENERATION_TRIAL)) {
        /* A verified generation that this node cannot install has already ended the trial. */
        watch_trial(writer, state, is_stable && (r == 0 || r == -EBADMSG));
        return r == 0 || !is_stable
                   ? err_set(err, EINPROGRESS, "the last configuration change is still on trial")
                   : r;
    }
    if (install_result < 0 && has_flag(state, ADMIN_GENERATION_INSTALLING))
        return err_set(err, EIO, "%s", install_err.text);
    if (r < 0 || is_stable)
        return r;
    return writer->cluster.has_majority
               ? err_set(err, EINPROGRESS,
                         "the nodes have not agreed on a configuration generation yet")
               : err_set(err, EPERM, NO_MAJORITY_TEXT);
}

int admin_writer_catch_up(struct admin_writer *writer, struct admin_state *state,
                          int64_t isolation_timeout_ns, struct err *err)
{
    struct monotime majority_at = monotime_now(), progress_at = majority_at;
    bool has_announced = false;

    for (;; admin_daemon_pause()) {
        const int r = run_step(writer, state, err);
        const bool is_trial = has_flag(state, ADMIN_GENERATION_TRIAL);
        const struct monotime now = monotime_now();

        if (writer->cluster.has_majority)
            majority_at = now;
        else if (monotime_since(majority_at, now) >= isolation_timeout_ns)
            return r == -ECONNREFUSED ? r : err_set(err, EPERM, NO_MAJORITY_TEXT);
        if (writer->cluster.has_majority && r != -EINPROGRESS && r != -ECONNREFUSED)
            return r;
        if (!writer->cluster.has_majority || (is_trial && !find_failure(writer, state)))
            progress_at = now;
        if (monotime_since(progress_at, now) > UNSTABLE_TIMEOUT_NS)
            return -ETIMEDOUT;
        if (is_trial && !has_announced && !find_failure(writer, state))
            fprintf(state->out, "Waiting for a configuration change from %s\n",
                    state->generation.origin);
        has_announced |= is_trial;
    }
}

/* The lock is held for one step only, so that commands can run during a trial. */
static int run_locked_step(struct admin_writer *writer, FILE *out, bool is_offline, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    int r = lock_fd < 0 ? lock_fd : admin_state_load(out, &state, err);

    if (r < 0 || state->generation.serial == 0)
        return r;
    state->is_offline = is_offline;
    if (is_offline)
        return admin_state_finish_install(state, err);
    r = run_step(writer, state, err);
    if (has_flag(state, ADMIN_GENERATION_TRIAL))
        return -EINPROGRESS;
    /* reghad triggers the writer again when it has a stable generation. */
    return writer->cluster.is_stable || r == -EIO ? r : 0;
}

int admin_writer_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    const bool is_offline = argc == 1 && strcmp(argv[0], "--offline") == 0;
    CLEANUP(admin_writer_free) struct admin_writer writer = {.trial_serial = 0};
    int r;

    if (argc > is_offline || call->is_dry_run)
        return ADMIN_CALL_USAGE_ERROR;
    while ((r = run_locked_step(&writer, call->out, is_offline, err)) == -EINPROGRESS) {
        admin_daemon_pause();
        if (!writer.cluster.has_majority)
            (void)poll(NULL, 0, ISOLATED_PAUSE_MS);
    }
    return r;
}
