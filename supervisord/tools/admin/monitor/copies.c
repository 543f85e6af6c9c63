/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/copies.h"

#include <errno.h>
#include <grp.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/privileges.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/server_process.h"
#include "supervisord/tools/admin/garage/resync.h"
#include "supervisord/tools/admin/garage/version.h"
#include "supervisord/tools/admin/garage/workers.h"
#include "supervisord/tools/admin/monitor/block_files.h"

/* The result is all zero if the running server's settings are unknown. */
static struct garage_toml read_settings(void)
{
    struct garage_server server;

    if (garage_server_inspect(NULL, &server) < 0 || server.pid == 0 || server.needs_restart)
        return (struct garage_toml){.rpc_timeout_ms = 0};
    return server.toml;
}

static int read_token(struct admin_api *api, struct err *err)
{
    const ssize_t length =
        file_read_start(MANAGED_STORE_ADMIN_TOKEN, api->token, sizeof(api->token));

    if (length < 0)
        return err_set(err, (int)-length, "cannot read " MANAGED_STORE_ADMIN_TOKEN ": %s",
                       strerror((int)-length));
    api->token[strcspn(api->token, "\n")] = '\0';
    return 0;
}

/* Not privileges_drop(), which would need CAP_SETPCAP. setuid() clears the capabilities. */
static int become_server_user(struct err *err)
{
    uid_t uid;
    gid_t gid;
    const int r = privileges_lookup_user(MANAGED_STORE_USER, &uid, &gid, err);

    if (r == 0 && (setgroups(0, NULL) < 0 || setgid(gid) < 0 || setuid(uid) < 0))
        return err_set_from_errno(err, "cannot change to Garage's user");
    return r;
}

/* Runs the server's own program, because an upgrade may have replaced the file. */
static void find_untested_version(char ret_text[GARAGE_MONITOR_VERSION_BYTES])
{
    struct admin_version version;
    char program[32];

    snprintf(program, sizeof(program), "/proc/%d/exe", server_process_find("garage"));
    ret_text[0] = '\0';
    if (admin_version_query(program, &version) && version.support != ADMIN_VERSION_TESTED)
        memcpy(ret_text, version.text, sizeof(version.text));
}

static const struct admin_layout_role *find_own_role(const struct admin_layout_status *status)
{
    for (size_t i = 0; i < status->server_count; i++) {
        const struct admin_layout_role *role = &status->servers[i].role;

        if (role->node[0] != '\0' && strcmp(role->id, status->own_id) == 0)
            return role;
    }
    return NULL;
}

static int fetch_blocks(const struct admin_resync *resync, const struct admin_layout_role *role,
                        struct admin_monitor_copies_task task, struct admin_monitor_copies *counts,
                        struct err *err)
{
    struct admin_workers_server server;
    const int r = admin_resync_describe_server(resync, &server, err);

    if (r < 0)
        return r;
    const enum admin_workers_method fastest = admin_workers_choose_method(server);
    const enum admin_workers_method method = admin_workers_restrict_method(
        fastest, task.is_layout_pending, admin_workers_is_clearable(server) && task.may_be_cleared);
    counts->fastest_method = (uint8_t)fastest;
    /* This step follows each start of the server. */
    find_untested_version(counts->untested_version);
    counts->block_check_s = (uint32_t)(admin_workers_estimate_ns(server) / NS_PER_S);
    counts->missing_block_count = 0;
    counts->block_count = server.block_count;
    counts->has_scanned = task.is_scan_queued || method != ADMIN_WORKERS_AWAIT_CHECKS;
    return admin_resync_fetch_blocks(resync, role, method, err);
}

/* Finds a loss that no fault has announced. Blocks come and go meanwhile, hence the two samples. */
static int look_for_lost_files(const struct admin_resync *resync, const struct garage_toml *toml,
                               struct admin_monitor_copies *counts, struct err *err)
{
    struct admin_workers_server before, after;
    int r = admin_resync_describe_server(resync, &before, err);

    if (r < 0 || toml->data_dir_count == 0)
        return r;
    const uint64_t file_count = admin_block_files_count(toml);
    r = admin_resync_describe_server(resync, &after, err);
    counts->has_lost_files = r == 0 && file_count < admin_workers_count_required_files(before) &&
                             file_count < admin_workers_count_required_files(after);
    return r;
}

/* An older Garage only logs what a server has not received, so a stale server gets two passes. */
static int sync_metadata(const struct admin_resync *resync, bool is_stale, struct err *err)
{
    const int r = admin_resync_sync_metadata(resync, err);

    return r < 0 || !is_stale ? r : admin_resync_sync_metadata(resync, err);
}

/* Frees the unused blocks whose deletion a cleared queue has dropped. */
static int rescan(const struct admin_resync *resync, const struct admin_layout_role *role,
                  struct err *err)
{
    struct admin_workers_server server;
    const int r = admin_resync_describe_server(resync, &server, err);

    if (r < 0 || !admin_workers_is_clearable(server))
        return r;
    return admin_resync_launch_scan(resync, role, err);
}

static int count_errors(const struct admin_resync *resync, const struct admin_layout_role *role,
                        struct admin_monitor_copies *counts, struct err *err)
{
    struct admin_api_counts stored;
    const int r = admin_api_get_counts(resync->api, &stored, err);

    if (r < 0)
        return r;
    counts->corrupt_block_count = stored.corrupt_block_count;
    counts->object_count = stored.object_count;
    counts->is_patched = stored.is_patched || admin_version_is_unpatched_accepted();
    return admin_resync_count_missing(resync, role, counts->missing_block_count,
                                      &counts->missing_block_count, err);
}

int admin_monitor_copies_advance(struct admin_monitor_copies_task task,
                                 struct admin_monitor_copies *counts, struct err *err)
{
    struct admin_api api;
    struct admin_layout_status status;
    const struct garage_toml toml = task.step == REPLICA_STEP_FETCH_BLOCKS
                                        ? read_settings()
                                        : (struct garage_toml){.rpc_timeout_ms = 0};
    const struct admin_resync resync = {.api = &api,
                                        .status = &status,
                                        .receiver_id = status.own_id,
                                        .rpc_timeout_ms = toml.rpc_timeout_ms,
                                        .queue_length = &counts->queue_length};
    int r = read_token(&api, err);

    if (r == 0)
        r = become_server_user(err);
    if (r == 0)
        r = admin_api_get_status(&api, NULL, &status, err);
    if (r < 0)
        return r;
    const struct admin_layout_role *role = find_own_role(&status);
    if (!role)
        return err_set(err, EAGAIN, "it has no role in Garage's layout");
    if (status.is_moving)
        return err_set(err, EAGAIN, "Garage is changing its layout");
    if (task.step == REPLICA_STEP_SYNC_METADATA)
        return sync_metadata(&resync, task.is_stale, err);
    if (task.step == REPLICA_STEP_QUEUE_SCAN)
        return admin_resync_queue_scan(&resync, role, err);
    if (task.step == REPLICA_STEP_FETCH_BLOCKS) {
        r = fetch_blocks(&resync, role, task, counts, err);
        if (r == 0 && !counts->has_scanned)
            r = look_for_lost_files(&resync, &toml, counts, err);
    } else if (task.must_rescan) {
        r = rescan(&resync, role, err);
    }
    return r < 0 ? r : count_errors(&resync, role, counts, err);
}

int admin_monitor_copies_clean_up(const struct upload_cleanup_plan *plan, struct err *err)
{
    struct admin_api api;
    int r = read_token(&api, err);

    if (r == 0)
        r = become_server_user(err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < plan->bucket_count; i++) {
        const struct upload_cleanup_bucket *bucket = &plan->buckets[i];
        const uint32_t age_s = upload_cleanup_get_abort_age_s(bucket);
        const int result = admin_api_abort_uploads(&api, bucket->name, age_s, err);

        if (result < 0)
            r = result;
    }
    return r;
}
