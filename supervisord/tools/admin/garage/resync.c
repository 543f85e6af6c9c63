/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/resync.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/garage/block_errors.h"
#include "supervisord/tools/admin/garage/reader.h"

#define PROGRESS_INTERVAL_NS (10 * NS_PER_S)
#define TRANQUILITY          "resync-tranquility"
#define TRANQUILITY_BYTES    16U
#define DEFAULT_TRANQUILITY  "2"

struct selection {
    size_t count;
    const struct admin_layout_role *roles[ADMIN_LAYOUT_SERVERS_MAX];
};

static struct selection select_roles(const struct admin_layout_status *status,
                                     const struct admin_layout_role *only)
{
    struct selection selection = {.count = 0};

    for (size_t i = 0; i < status->server_count; i++) {
        const struct admin_layout_role *role = &status->servers[i].role;

        if (role->node[0] != '\0' && (!only || role == only))
            selection.roles[selection.count++] = role;
    }
    return selection;
}

static int call_server(const struct admin_resync *resync, const struct admin_layout_role *role,
                       const char *call, const char *body, struct err *err)
{
    return admin_api_call_server(resync->api, (struct admin_api_server_call){call, role->id, body},
                                 NULL, err);
}

static int get_tranquility(const struct admin_resync *resync, const struct admin_layout_role *role,
                           char ret_value[TRANQUILITY_BYTES], struct err *err)
{
    const struct admin_api_server_call query = {"GetWorkerVariable", role->id,
                                                "{\"variable\":\"" TRANQUILITY "\"}"};
    CLEANUP(admin_api_free_answer) struct json_object *answer = NULL;
    const int r = admin_api_call_server(resync->api, query, &answer, err);

    if (r < 0)
        return r;
    const char *value = admin_reader_get_text(answer, TRANQUILITY);
    const size_t length = MIN(strspn(value, "0123456789"), TRANQUILITY_BYTES - 1);
    memcpy(ret_value, value, length);
    ret_value[length] = '\0';
    return 0;
}

static int set_tranquility(const struct admin_resync *resync, const struct admin_layout_role *role,
                           const char *value, struct err *err)
{
    char body[TRANQUILITY_BYTES + 64];

    snprintf(body, sizeof(body), "{\"variable\":\"" TRANQUILITY "\",\"value\":\"%s\"}", value);
    return call_server(resync, role, "SetWorkerVariable", body, err);
}

/*
 * By default the worker sleeps twice as long as each block took, so a busy server hardly catches
 * up. Garage stores the new value. An operator's other choice stays.
 */
static int remove_default_pauses(const struct admin_resync *resync,
                                 const struct admin_layout_role *role, struct err *err)
{
    char value[TRANQUILITY_BYTES];
    const int r = get_tranquility(resync, role, value, err);

    if (r < 0 || strcmp(value, DEFAULT_TRANQUILITY) != 0)
        return r;
    return set_tranquility(resync, role, "0", err);
}

/*
 * Garage 2.5 forgets the errors of retried blocks, but lets its idle worker sleep on, so that lost
 * blocks would look healed. Setting a variable wakes the worker. That fails on a full disk, which
 * has a report of its own.
 */
static void wake_worker(const struct admin_resync *resync, const struct admin_layout_role *role)
{
    char value[TRANQUILITY_BYTES];
    struct err ignored_err;

    if (get_tranquility(resync, role, value, &ignored_err) == 0)
        (void)set_tranquility(resync, role, value, &ignored_err);
}

static int list_workers(const struct admin_resync *resync, const struct admin_layout_role *role,
                        struct admin_workers *ret_workers, struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *answer = NULL;
    const int r = admin_api_call_server(
        resync->api, (struct admin_api_server_call){"ListWorkers", role->id, "{}"}, &answer, err);

    if (r == 0 && !admin_reader_read_workers(answer, resync->receiver_id, ret_workers))
        return err_set(err, EPROTO, "Garage on %s does not list its sync and resync workers",
                       role->node);
    return r;
}

struct admin_workers_sync admin_resync_get_sync_state(const struct admin_resync *resync)
{
    struct admin_workers_sync all = {.stuck_count = 0};

    for (size_t i = 0; i < resync->status->server_count; i++) {
        const struct admin_layout_server *server = &resync->status->servers[i];
        struct admin_workers workers = {.is_syncing = false};
        struct err ignored_err;

        if (server->role.node[0] == '\0' && !(server->is_draining && server->is_up))
            continue;
        const int r = list_workers(resync, &server->role, &workers, &ignored_err);
        all.has_other_failure |= r < 0 || workers.sync.has_other_failure;
        all.has_other_work |= workers.sync.has_other_work;
        all.stuck_count = MAX(all.stuck_count, workers.sync.stuck_count);
    }
    return all;
}

static int retry_failed_blocks(const struct admin_resync *resync,
                               const struct admin_layout_role *role, struct err *err)
{
    struct admin_workers workers = {.error_count = 0};
    int r = list_workers(resync, role, &workers, err);

    if (r == 0)
        r = admin_block_errors_retry(resync->api, role->id, workers.error_count, err);
    if (r == 0 && workers.error_count > 0)
        wake_worker(resync, role);
    return r;
}

static int count_failed_blocks(const struct admin_resync *resync,
                               const struct admin_layout_role *role, uint32_t *ret_count,
                               struct err *err)
{
    struct admin_workers workers = {.error_count = 0};
    const int r = list_workers(resync, role, &workers, err);

    if (r < 0)
        return r;
    return admin_block_errors_count(resync->api, role->id, workers.error_count, ret_count, err);
}

static int wait_for_workers(const struct admin_resync *resync, const struct admin_layout_role *role,
                            struct admin_workers_wait wait, struct err *err)
{
    struct monotime printed_at = monotime_now();

    for (;;) {
        const unsigned idle_count = wait.idle_count;
        struct admin_workers workers = {.queue_length = 0};
        const int r = list_workers(resync, role, &workers, err);

        if (r < 0)
            return r;
        if (resync->queue_length && wait.goal >= ADMIN_WORKERS_DUE_BLOCKS)
            *resync->queue_length = workers.queue_length;
        const struct monotime now = monotime_now();
        const enum admin_workers_verdict verdict = admin_workers_evaluate(&wait, &workers, now);
        if (verdict == ADMIN_WORKERS_DONE)
            return 0;
        if (verdict == ADMIN_WORKERS_SCAN_LOST)
            return err_set(err, EIO, "Garage on %s does not scan its blocks", role->node);
        if (verdict == ADMIN_WORKERS_SYNC_LOST)
            return err_set(err, EIO, "Garage on %s does not sync its metadata", role->node);
        if (verdict == ADMIN_WORKERS_UNDELIVERED)
            return err_set(err, ENODATA, "metadata of %s has not reached %s", role->node,
                           workers.delivery.failure);
        const int64_t pause_ns =
            admin_workers_choose_pause_ns(&wait, wait.idle_count > idle_count, now);
        (void)poll(NULL, 0, (int)(pause_ns / NS_PER_MS));
        if (!resync->out || monotime_since(printed_at, now) < PROGRESS_INTERVAL_NS)
            continue;
        fprintf(resync->out, "  %s: at most %" PRIu64 " blocks left\n", role->node,
                workers.queue_length);
        (void)fflush(resync->out);
        printed_at = now;
    }
}

static struct admin_workers_wait begin_wait(enum admin_workers_goal goal)
{
    return (struct admin_workers_wait){.goal = goal, .started_at = monotime_now()};
}

/* A server skips a peer that it cannot reach, and still finishes its sync. */
static int check_servers_are_up(const struct admin_layout_status *status, struct err *err)
{
    for (size_t i = 0; i < status->server_count; i++)
        if (status->servers[i].role.node[0] != '\0' && !status->servers[i].is_up)
            return err_set(err, EAGAIN, "the storage server of %s is down",
                           status->servers[i].role.node);
    return 0;
}

static int start_sync(const struct admin_resync *resync, const struct admin_layout_role *role,
                      enum admin_workers_goal *goal, uint64_t *ret_previous_id, struct err *err)
{
    const bool is_receiver = !resync->receiver_id || strcmp(role->id, resync->receiver_id) == 0;
    struct admin_workers workers = {.is_syncing = false};
    const int r = list_workers(resync, role, &workers, err);

    if (r < 0)
        return r;
    /* An older Garage can refuse a row until its upgrade, which this must not block. */
    if (is_receiver && !workers.delivery.is_reported)
        *goal = ADMIN_WORKERS_SYNCED_TABLES;
    *ret_previous_id = workers.delivery.newest_sync_id;
    return call_server(resync, role, "LaunchRepairOperation", "{\"repairType\":\"tables\"}", err);
}

int admin_resync_sync_metadata(const struct admin_resync *resync, struct err *err)
{
    const struct selection all = select_roles(resync->status, NULL);
    const struct admin_workers_wait hashing = begin_wait(ADMIN_WORKERS_HASHED_TABLES);
    enum admin_workers_goal goal = ADMIN_WORKERS_DELIVERED_TABLES;
    uint64_t previous_ids[ADMIN_LAYOUT_SERVERS_MAX] = {0};
    int r = check_servers_are_up(resync->status, err);

    for (size_t i = 0; r == 0 && i < all.count; i++)
        r = wait_for_workers(resync, all.roles[i], hashing, err);
    for (size_t i = 0; r == 0 && i < all.count; i++)
        r = start_sync(resync, all.roles[i], &goal, &previous_ids[i], err);
    for (size_t i = 0; r == 0 && i < all.count; i++) {
        struct admin_workers_wait wait = begin_wait(goal);

        wait.previous_sync_id = previous_ids[i];
        r = wait_for_workers(resync, all.roles[i], wait, err);
    }
    return r;
}

int admin_resync_describe_server(const struct admin_resync *resync,
                                 struct admin_workers_server *ret_server, struct err *err)
{
    struct admin_layout_role self = {.node = "this node"};
    struct admin_api_counts counts = {.block_count = 0};
    struct admin_workers workers = {.keeps_delays = false};
    int r = admin_api_get_counts(resync->api, &counts, err);

    memcpy(self.id, resync->status->own_id, sizeof(self.id));
    if (r == 0)
        r = list_workers(resync, &self, &workers, err);
    *ret_server = (struct admin_workers_server){.block_count = counts.block_count,
                                                .queue_length = workers.queue_length,
                                                .rpc_timeout_ms = resync->rpc_timeout_ms,
                                                .keeps_delays = workers.keeps_delays};
    return r;
}

int admin_resync_launch_scan(const struct admin_resync *resync,
                             const struct admin_layout_role *role, struct err *err)
{
    return call_server(resync, role, "LaunchRepairOperation", "{\"repairType\":\"blocks\"}", err);
}

static int clear_queue(const struct admin_resync *resync, const struct admin_layout_role *role,
                       struct err *err)
{
    /* A batch of delayed checks that is still on its way would enter the emptied queue. */
    int r = wait_for_workers(resync, role, begin_wait(ADMIN_WORKERS_DUE_BLOCKS), err);

    /* Garage would keep counting the errors of the dropped entries. */
    if (r == 0)
        r = retry_failed_blocks(resync, role, err);
    if (r < 0)
        return r;
    return call_server(resync, role, "LaunchRepairOperation",
                       "{\"repairType\":\"clearResyncQueue\"}", err);
}

static int start_scan(const struct admin_resync *resync, const struct admin_layout_role *role,
                      enum admin_workers_method method, struct admin_workers_wait *wait,
                      struct err *err)
{
    struct admin_workers workers = {.last_scan_id = 0};
    int r = list_workers(resync, role, &workers, err);

    if (r < 0)
        return r;
    /* During an upgrade, the servers differ. */
    wait->is_queue_cleared = method == ADMIN_WORKERS_CLEAR_AND_SCAN && workers.keeps_delays &&
                             workers.error_count <= ADMIN_BLOCK_ERRORS_LISTED_MAX;
    if (wait->is_queue_cleared) {
        r = clear_queue(resync, role, err);
        /* Another process may have started a scan meanwhile. */
        if (r == 0)
            r = list_workers(resync, role, &workers, err);
    }
    wait->previous_scan_id = workers.last_scan_id;
    wait->started_at = monotime_now();
    return r < 0 ? r : admin_resync_launch_scan(resync, role, err);
}

int admin_resync_queue_scan(const struct admin_resync *resync, const struct admin_layout_role *role,
                            struct err *err)
{
    struct admin_workers_wait wait = begin_wait(ADMIN_WORKERS_QUEUED_BLOCKS);
    const int r = start_scan(resync, role, ADMIN_WORKERS_SCAN, &wait, err);

    return r < 0 ? r : wait_for_workers(resync, role, wait, err);
}

int admin_resync_fetch_blocks(const struct admin_resync *resync,
                              const struct admin_layout_role *role,
                              enum admin_workers_method method, struct err *err)
{
    const bool scans = method != ADMIN_WORKERS_AWAIT_CHECKS;
    const struct selection selection = select_roles(resync->status, role);
    struct admin_workers_wait waits[ADMIN_LAYOUT_SERVERS_MAX];
    int r = 0;

    for (size_t i = 0; r == 0 && i < selection.count; i++) {
        waits[i] = begin_wait(scans ? ADMIN_WORKERS_SCANNED_BLOCKS : ADMIN_WORKERS_DELAYED_BLOCKS);
        waits[i].rpc_timeout_ms = resync->rpc_timeout_ms;
        r = remove_default_pauses(resync, selection.roles[i], err);
        if (r == 0)
            r = retry_failed_blocks(resync, selection.roles[i], err);
        if (r == 0 && scans)
            r = start_scan(resync, selection.roles[i], method, &waits[i], err);
    }
    for (size_t i = 0; r == 0 && i < selection.count; i++)
        r = wait_for_workers(resync, selection.roles[i], waits[i], err);
    return r;
}

int admin_resync_count_missing(const struct admin_resync *resync,
                               const struct admin_layout_role *role, uint32_t known_count,
                               uint32_t *ret_count, struct err *err)
{
    int r = count_failed_blocks(resync, role, ret_count, err);

    if (r < 0 || *ret_count <= known_count)
        return r;
    /* The attempt may have overtaken the upload of the block. */
    r = retry_failed_blocks(resync, role, err);
    if (r == 0)
        r = wait_for_workers(resync, role, begin_wait(ADMIN_WORKERS_DUE_BLOCKS), err);
    return r < 0 ? r : count_failed_blocks(resync, role, ret_count, err);
}

/* Blocks are spread by capacity. Returns UINT32_MAX if this node's server has no role. */
static uint32_t scale_to_largest_server(const struct admin_layout_status *status,
                                        uint32_t own_block_count)
{
    uint64_t own_bytes = 0, largest_bytes = 0;

    for (size_t i = 0; i < status->server_count; i++) {
        const struct admin_layout_role *role = &status->servers[i].role;

        largest_bytes = MAX(largest_bytes, role->capacity_bytes);
        if (strcmp(role->id, status->own_id) == 0)
            own_bytes = role->capacity_bytes;
    }
    if (own_bytes == 0)
        return UINT32_MAX;
    if (select_roles(status, NULL).count <= MANAGED_STORE_COPIES)
        return own_block_count; /* Each server has all blocks. */
    const double count = own_block_count * ((double)largest_bytes / (double)own_bytes);
    return count < UINT32_MAX ? (uint32_t)count : UINT32_MAX;
}

/* After a layout change, even a large store is scanned. */
static int scan_all_servers(const struct admin_resync *resync, struct err *err)
{
    struct admin_workers_server server;
    const int r = admin_resync_describe_server(resync, &server, err);

    if (r < 0)
        return r;
    server.block_count = scale_to_largest_server(resync->status, server.block_count);
    enum admin_workers_method method = admin_workers_choose_method(server);
    if (method == ADMIN_WORKERS_AWAIT_CHECKS)
        method = ADMIN_WORKERS_SCAN;
    return admin_resync_fetch_blocks(resync, NULL, method, err);
}

int admin_resync_run(const struct admin_api *api, const struct admin_layout_status *status,
                     FILE *out, struct err *err)
{
    const struct admin_resync resync = {.api = api, .status = status, .out = out};
    const struct selection all = select_roles(status, NULL);
    struct err sync_err;
    const int sync_result = admin_resync_sync_metadata(&resync, &sync_err);

    /* The caller may accept -ENODATA, and then needs the blocks of all other rows. */
    if (sync_result < 0 && sync_result != -ENODATA)
        return err_set(err, -sync_result, "%s", sync_err.text);
    int r = scan_all_servers(&resync, err);
    for (size_t i = 0; r == 0 && i < all.count; i++) {
        uint32_t count = 0;

        r = admin_resync_count_missing(&resync, all.roles[i], 0, &count, err);
        if (r == 0 && count > 0)
            r = err_set(err, ENODATA,
                        "%s could not fetch %" PRIu32 " blocks; run `reghactl verify --deep`",
                        all.roles[i]->node, count);
    }
    return r == 0 && sync_result < 0 ? err_set(err, ENODATA, "%s", sync_err.text) : r;
}
