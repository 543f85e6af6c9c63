/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/resync.h"

#include <errno.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/garage/reader.h"

#define PROGRESS_INTERVAL_NS (10 * NS_PER_S)
/* The worker's state lags behind its queue by one iteration. */
#define IDLE_POLL_COUNT 3

static int wait_until_idle(const struct admin_api *api, const struct admin_layout_role *role,
                           FILE *out, struct err *err)
{
    struct monotime printed_at = monotime_now();

    for (int idle_count = 0; idle_count < IDLE_POLL_COUNT;) {
        CLEANUP(admin_api_free_answer) struct json_object *workers = NULL;
        struct admin_reader_resync resync;

        admin_daemon_pause();
        const int r = admin_api_call_server(
            api, (struct admin_api_server_call){"ListWorkers", role->id, "{}"}, &workers, err);
        if (r < 0)
            return r;
        if (!admin_reader_read_resync(workers, &resync))
            return err_set(err, EPROTO, "Garage on %s lists no resync worker", role->node);
        idle_count = resync.is_scanning ? 0 : idle_count + !resync.is_busy;
        if (monotime_since(printed_at, monotime_now()) < PROGRESS_INTERVAL_NS)
            continue;
        fprintf(out, "  %s: at most %llu blocks left\n", role->node,
                (unsigned long long)resync.queue_length);
        (void)fflush(out);
        printed_at = monotime_now();
    }
    return 0;
}

/* A block that nothing references needs no copy. */
static int check_errors(const struct admin_api *api, const struct admin_layout_role *role,
                        struct err *err)
{
    CLEANUP(admin_api_free_answer) struct json_object *errors = NULL;
    const int r = admin_api_call_server(
        api, (struct admin_api_server_call){"ListBlockErrors", role->id, NULL}, &errors, err);
    size_t count = 0;

    for (size_t i = 0; i < admin_reader_count(errors); i++)
        count += admin_reader_get_number(json_object_array_get_idx(errors, i), "refcount") > 0;
    return count == 0 ? r
                      : err_set(err, ENODATA,
                                "%s could not fetch %zu blocks; run `reghactl verify --deep`",
                                role->node, count);
}

int admin_resync_run(const struct admin_api *api, const struct admin_layout_status *status,
                     FILE *out, struct err *err)
{
    const struct admin_layout_server *end = status->servers + status->server_count, *server;
    int r = 0;

    /* Garage otherwise looks for a new block only after ten minutes, and retries after one. */
    for (server = status->servers; r == 0 && server < end; server++) {
        if (server->role.node[0] == '\0')
            continue;
        r = admin_api_call_server(
            api,
            (struct admin_api_server_call){"RetryBlockResync", server->role.id, "{\"all\":true}"},
            NULL, err);
        if (r == 0)
            r = admin_api_call_server(api,
                                      (struct admin_api_server_call){"LaunchRepairOperation",
                                                                     server->role.id,
                                                                     "{\"repairType\":\"blocks\"}"},
                                      NULL, err);
    }
    for (server = status->servers; r == 0 && server < end; server++)
        if (server->role.node[0] != '\0')
            r = wait_until_idle(api, &server->role, out, err);
    for (server = status->servers; r == 0 && server < end; server++)
        if (server->role.node[0] != '\0')
            r = check_errors(api, &server->role, err);
    return r;
}
