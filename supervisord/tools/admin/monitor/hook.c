/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/hook.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/monitor/test_file.h"

#define POLL_INTERVAL_MS 100
/* Together they stay below systemd's default timeout of 90 s. */
#define PEERS_TIMEOUT_NS   (20 * NS_PER_S)
#define REFUSAL_TIMEOUT_NS (50 * NS_PER_S)

static bool knows_peers(const struct garage_monitor_request *request)
{
    return request->peers.is_known;
}

static bool refuses_pushes(const struct garage_monitor_request *request)
{
    return request->may_start_stale_server;
}

/* Without any request, the machine is still booting. */
static bool has_supervision_ended(const struct garage_monitor_request *request)
{
    return request->written_at.ns != 0 &&
           (!request->is_managed || !garage_monitor_is_recent(request->written_at, monotime_now()));
}

static struct garage_monitor_request
wait_for_reghad(bool (*is_met)(const struct garage_monitor_request *), int64_t timeout_ns)
{
    const struct monotime deadline = monotime_add(monotime_now(), timeout_ns);
    struct garage_monitor_request request;

    for (;;) {
        (void)garage_monitor_load_request(&request);
        if (is_met(&request) || has_supervision_ended(&request) ||
            monotime_is_deadline_reached(deadline, monotime_now()))
            return request;
        (void)poll(NULL, 0, POLL_INTERVAL_MS);
    }
}

static void note_clean_stop(struct admin_record *record)
{
    record->was_stopped_cleanly = true;
}

/* `edit` may be NULL. The record is returned even if it cannot be written. */
static int update_record(int directory_fd, struct garage_monitor_peers peers,
                         void (*edit)(struct admin_record *), struct admin_record *ret_record)
{
    CLEANUP(cleanup_close) const int fd = admin_test_file_open(directory_fd);
    const int r = fd < 0 ? fd : admin_test_file_read(directory_fd, fd, peers, ret_record);

    if (r < 0)
        return r;
    if (edit)
        edit(ret_record);
    return admin_test_file_write(fd, ret_record);
}

static int prepare_start(int directory_fd)
{
    struct garage_monitor_peers peers = {.is_known = false};
    struct admin_record record = {.sequence = 0};
    int r = update_record(directory_fd, peers, admin_record_note_start, &record);

    /* Setup starts a new server before reghad. */
    if (record.sequence == 0)
        return r;
    peers = wait_for_reghad(knows_peers, PEERS_TIMEOUT_NS).peers;
    r = update_record(directory_fd, peers, NULL, &record);
    if (!record.was_restored && !record.work.is_stale)
        return r;
    fputs("Garage may have missed deletions; waiting until the registries refuse pushes\n", stderr);
    if (!wait_for_reghad(refuses_pushes, REFUSAL_TIMEOUT_NS).may_start_stale_server)
        fputs("reghad has not confirmed that pushes are refused; run reghactl verify later\n",
              stderr);
    return r;
}

static int finish_stop(int directory_fd)
{
    const char *result = getenv("SERVICE_RESULT");
    const struct garage_monitor_peers peers = {.is_known = false};
    struct admin_record record;

    if (!result || strcmp(result, "success") != 0)
        return 0;
    return update_record(directory_fd, peers, note_clean_stop, &record);
}

int admin_hook_run(const char *event, const char *directory)
{
    CLEANUP(cleanup_close)
    const int directory_fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int r = -EINVAL;

    if (directory_fd < 0)
        r = -errno;
    else if (strcmp(event, "start") == 0)
        r = prepare_start(directory_fd);
    else if (strcmp(event, "stop") == 0)
        r = finish_stop(directory_fd);
    if (r < 0)
        fprintf(stderr, "cannot record Garage's %s in %s: %s\n", event, directory, strerror(-r));
    return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
