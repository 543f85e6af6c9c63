/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/update.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/cache/contents.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/admin/garage/reader.h"
#include "supervisord/tools/admin/garage/resync.h"

#define LOCK_PATH PROCESS_RUNTIME_DIR "/store.lock"
/* Covers a server that has just started, and the join of a node that cannot vote yet. */
#define WAIT_TIMEOUT_NS (45 * NS_PER_S)
/* Each step makes several calls of the admin API, which are expensive for Garage. */
#define STEP_INTERVAL_MS 1000
#define COPY_INTERVAL_MS 4000 /* While Garage copies the metadata. */
/* Garage exchanges its peers every 15 s, and their status every 10 s. */
#define DISCOVERY_NS         (27 * NS_PER_S)
#define PROGRESS_INTERVAL_NS (10 * NS_PER_S)
#define WORKER_PAUSE_NS      NS_PER_MINUTE /* The longest pause of a worker after a failure. */

static_assert(SETTINGS_NODES_MAX <= ADMIN_LAYOUT_ROLES_MAX, "each node can have a role");

struct update {
    struct admin_call *call;
    struct settings *settings;
    struct admin_garage_files files;
    struct registry_config_info registry;
    struct registry_storage storage;
    struct admin_layout_status status;
    struct admin_layout_inputs inputs;
    struct admin_layout_step step;
    struct err announced;
    struct monotime started_at, announced_at;
    uint64_t watched_version;
    struct monotime watched_since; /* Since then, only offloads have failed with that layout. */
};

/* Catches up with the cluster if that is possible. A stale record cannot be committed. */
static int load_files(struct update *update, struct err *err)
{
    struct admin_call call = {.is_dry_run = true, .out = update->call->out};
    struct admin_change *change;
    int r = admin_change_begin(&call, &change, err);

    if (r < 0)
        return r;
    settings_free(update->settings);
    update->settings = change->settings;
    change->settings = NULL;
    if (admin_garage_files_get_directory(update->settings))
        r = admin_garage_files_read(&change->files, &update->files, err);
    if (r == 0 && admin_garage_files_get_directory(update->settings))
        r = admin_stage_parse_storage(&change->files, &update->settings->registries[0].params,
                                      &update->registry, &update->storage, err);
    admin_change_free(change);
    return r;
}

static bool is_running(const struct settings *settings, size_t node)
{
    struct err ignored_err;

    return (int)node == settings->self_index ||
           admin_daemon_command(settings, NULL, &ignored_err, "wait 1s heard %s",
                                settings->nodes[node].name) == 0;
}

static void list_nodes(struct update *update)
{
    const struct settings *settings = update->settings;
    struct admin_layout_inputs *inputs = &update->inputs;
    /* A new cluster commits nothing until all its nodes have joined, including a witness. */
    bool are_all_running = true;

    for (size_t i = 0; update->files.record.version == 0 && i < settings->node_count; i++)
        are_all_running = are_all_running && is_running(settings, i);
    inputs->self = settings_get_local_node_name(settings);
    inputs->node_count = 0;
    for (size_t i = 0; i < settings->node_count; i++) {
        struct admin_layout_node *node = &inputs->nodes[inputs->node_count];

        *node = (struct admin_layout_node){.name = settings->nodes[i].name,
                                           .is_running = are_all_running};
        address_format_host(&settings->nodes[i].address, node->host);
        inputs->node_count += !settings->nodes[i].is_witness;
    }
}

/* Commits `record`, unless another node has changed the record that this node has read. */
static int commit_record(struct update *update, const struct admin_layout_record *record,
                         struct err *err)
{
    struct admin_call call = *update->call;
    struct admin_garage_files current;
    struct admin_change *change;

    call.is_brief = true;
    int r = admin_change_begin(&call, &change, err);
    if (r < 0)
        return r;
    r = admin_garage_files_read(&change->files, &current, err);
    if (r == 0 && (current.record.version != update->files.record.version ||
                   current.record.is_pending != update->files.record.is_pending ||
                   strcmp(current.record.claimant, update->files.record.claimant) != 0))
        r = err_set(err, EAGAIN, "another node is changing the storage");
    if (r == 0)
        r = admin_garage_files_put_record(change, record, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    update->call->is_changed |= r == 0;
    return r;
}

static int finish(struct update *update, struct err *err)
{
    const struct admin_api_bucket bucket = {
        update->storage.s3.bucket, update->storage.s3.access_key, update->storage.s3.secret_key};
    struct admin_layout_record record = update->files.record;
    int r = record.needs_bucket ? admin_api_create_bucket(&update->files.api, &bucket, err) : 0;

    if (r == 0 && record.needs_bucket)
        r = admin_cache_contents_create_saved_buckets(update->call->out, err);
    if (r == 0 && update->status.version > 1)
        r = admin_resync_run(&update->files.api, &update->status, update->call->out, err);
    /* Only a server that is about to be switched off can still have such a row or block. */
    if (r == -ENODATA && (!record.is_removal || update->call->is_forced)) {
        fprintf(update->call->out, "Warning: %s\n", err->text);
        r = 0;
    }
    record.is_pending = record.needs_bucket = record.is_removal = record.is_recovery = false;
    return r < 0 ? r : commit_record(update, &record, err);
}

/*
 * An offload needs every server, so a dead one would block the change for ever. A worker shows only its
 * last error, so this waits until it has noticed the layout and tried each partition again.
 */
static bool is_only_offload_left(struct update *update)
{
    const struct admin_resync resync = {.api = &update->files.api, .status = &update->status};

    if (!update->status.is_acknowledged)
        return false;
    const struct admin_workers_sync sync = admin_resync_get_sync_state(&resync);
    if (sync.has_other_failure || update->watched_version != update->status.version) {
        update->watched_version = update->status.version;
        update->watched_since = monotime_now();
    }
    const int64_t needed_ns = ((int64_t)sync.stuck_count + 2) * WORKER_PAUSE_NS;
    return sync.stuck_count > 0 && !sync.has_other_work &&
           monotime_since(update->watched_since, monotime_now()) > needed_ns;
}

/* In a recovery the former layout has no quorum, so Garage would never finish with it. */
static int skip_dead_servers(struct update *update, struct err *err)
{
    const bool ends_sync = update->files.record.is_recovery || is_only_offload_left(update);
    char body[64];

    snprintf(body, sizeof(body), "{\"version\":%llu,\"allowMissingData\":%s}",
             (unsigned long long)update->status.version, ends_sync ? "true" : "false");
    return admin_api_call(&update->files.api, "ClusterLayoutSkipDeadNodes", body, NULL, err);
}

static void announce(struct update *update)
{
    const struct err *reason = &update->step.reason;

    if (strcmp(reason->text, update->announced.text) == 0 &&
        monotime_since(update->announced_at, monotime_now()) < PROGRESS_INTERVAL_NS)
        return;
    fprintf(update->call->out, "Storage: %s\n", reason->text);
    (void)fflush(update->call->out);
    update->announced = *reason;
    update->announced_at = monotime_now();
}

static int decide(struct update *update, struct err *err)
{
    int r = load_files(update, err);

    if (r < 0)
        return r;
    update->step.action = ADMIN_LAYOUT_DONE;
    if (!admin_garage_files_get_directory(update->settings))
        return 0;
    r = admin_api_get_status(&update->files.api, update->storage.s3.bucket, &update->status, err);
    if (r < 0)
        return r;
    list_nodes(update);
    update->inputs.has_waited = monotime_since(update->started_at, monotime_now()) > DISCOVERY_NS;
    admin_layout_decide(&update->inputs, &update->step);
    return 0;
}

/* Returns 0 after progress. */
static int act(struct update *update, struct err *err)
{
    const enum admin_layout_action action = update->step.action;

    if (action == ADMIN_LAYOUT_WAIT)
        return err_set(err, EPERM, "%s", update->step.reason.text);
    if (action != ADMIN_LAYOUT_APPLY &&
        !(action == ADMIN_LAYOUT_FINISH && update->status.version == 1))
        announce(update);
    if (action == ADMIN_LAYOUT_CLAIM)
        return commit_record(update, &update->step.claim, err);
    if (action == ADMIN_LAYOUT_APPLY)
        return admin_api_apply_layout(&update->files.api, &update->files.record, &update->status,
                                      err);
    if (action == ADMIN_LAYOUT_FINISH)
        return finish(update, err);
    (void)poll(NULL, 0, COPY_INTERVAL_MS);
    return action == ADMIN_LAYOUT_SKIP_DEAD ? skip_dead_servers(update, err) : 0;
}

/* Any failure is retried for a while, because servers and nodes may just be starting. */
static int run_steps(struct update *update, struct admin_garage_removal *removal, struct err *err)
{
    struct monotime progress_at = monotime_now();
    bool needs_drain = removal != NULL;

    for (;;) {
        int r = decide(update, err);
        const enum admin_layout_action action = update->step.action;
        const char *reason = update->step.reason.text;

        if (removal && admin_layout_is_removal_claimed(&update->inputs))
            removal->is_claimed = true;
        if (r == 0 && action == ADMIN_LAYOUT_DONE)
            return ADMIN_GARAGE_UPDATE_DONE;
        if (r == 0 && action == ADMIN_LAYOUT_REFUSE)
            return err_set(err, EPERM, "%s", reason);
        if (r == 0 && action == ADMIN_LAYOUT_LATER) {
            *err = update->step.reason;
            return ADMIN_GARAGE_UPDATE_POSTPONED;
        }
        if (r == 0 && action != ADMIN_LAYOUT_WAIT && update->call->is_dry_run) {
            announce(update);
            update->call->is_changed = true;
            return ADMIN_GARAGE_UPDATE_DONE;
        }
        if (r == 0 && needs_drain && (action == ADMIN_LAYOUT_CLAIM || removal->is_claimed)) {
            r = removal->drain_nodes(removal->owner, err);
            if (r < 0)
                return r;
            needs_drain = false;
            progress_at = monotime_now();
            continue; /* A drain can take long, so the step may be outdated. */
        }
        if (r == 0)
            r = act(update, err);
        if (r == 0 && removal && action == ADMIN_LAYOUT_CLAIM)
            removal->is_claimed = true;
        if (r == 0)
            progress_at = monotime_now();
        else if (r == -EINVAL || r == -ENODATA || update->call->is_dry_run ||
                 monotime_since(progress_at, monotime_now()) > WAIT_TIMEOUT_NS)
            return r == -EAGAIN ? -EPERM : r;
        else
            (void)poll(NULL, 0, STEP_INTERVAL_MS);
    }
}

int admin_garage_update_run(struct admin_call *call, struct admin_garage_removal *removal,
                            struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (lock_fd < 0)
        return err_set_from_errno(err, "cannot open " LOCK_PATH);
    if (flock(lock_fd, LOCK_EX | LOCK_NB) < 0)
        return err_set(err, EPERM, "another command on this node is changing the storage");
    struct update *update = calloc(1, sizeof(*update));
    if (!update)
        return err_set(err, ENOMEM, "out of memory");
    update->call = call;
    update->started_at = monotime_now();
    update->inputs =
        (struct admin_layout_inputs){.record = &update->files.record,
                                     .status = &update->status,
                                     .leaving = removal ? removal->nodes : NULL,
                                     .leaving_count = removal ? removal->node_count : 0};
    const int r = run_steps(update, removal, err);
    settings_free(update->settings);
    explicit_bzero(update, sizeof(*update));
    free(update);
    return r;
}
