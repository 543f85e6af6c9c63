/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/channel.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "base/strbuf.h"

/* How long to wait for reghad, in addition to the time that reghad waits for the nodes. */
#define REGHAD_REPLY_TIMEOUT_NS     (10 * NS_PER_S)
#define PROGRESS_REPORT_INTERVAL_NS (250 * NS_PER_MS)

/*
 * Shuts down the socket to reghad after an error, because a late reply would be taken for the reply
 * to the next request.
 */
static int disconnect_from_reghad(int socket, struct err *err)
{
    (void)shutdown(socket, SHUT_RDWR);
    return err_set(err, EPIPE,
                   "reghad does not respond, or its version differs from that of regha-gc");
}

static bool wait_for_socket(int socket, short event, int64_t extra_timeout_ns)
{
    struct pollfd entry = {.fd = socket, .events = event};

    return poll(&entry, 1, (int)((extra_timeout_ns + REGHAD_REPLY_TIMEOUT_NS) / NS_PER_MS)) == 1;
}

int gc_channel_send(int socket, const struct wire_layout *layout, const void *value,
                    struct err *err)
{
    return wait_for_socket(socket, POLLOUT, 0) && gc_message_send(socket, layout, value) == 0
               ? 0
               : disconnect_from_reghad(socket, err);
}

int gc_channel_receive(int socket, const struct wire_layout *layout, void *value,
                       int64_t extra_timeout_ns, struct err *err)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const ssize_t length = wait_for_socket(socket, POLLIN, extra_timeout_ns)
                               ? recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT)
                               : -1;

    if (length <= 0 || wire_decode(layout, bytes, (size_t)length, value, layout->struct_bytes) < 0)
        return disconnect_from_reghad(socket, err);
    return 0;
}

int gc_channel_send_progress(struct gc_run *gc_run)
{
    struct gc_report *report = gc_run->report;

    if (report->phase == GC_PHASE_MARKING) {
        report->stored.blobs = gc_run->mark.blob_count;
        report->stored.manifests = gc_run->mark.manifest_count;
    }
    report->request_count = gc_run->store->request_count;
    gc_run->next_report_at = monotime_add(monotime_now(), PROGRESS_REPORT_INTERVAL_NS);
    return gc_channel_send(gc_run->socket, &gc_message_report_layout, report, gc_run->err);
}

int gc_channel_send_problem(void *owner, const struct gc_storage_problem *problem)
{
    const struct gc_run *gc_run = owner;

    return gc_channel_send(gc_run->socket, &gc_message_storage_problem_layout, problem,
                           gc_run->err);
}

int gc_channel_send_warning(struct gc_run *gc_run, const char *remedy, const char *format, ...)
{
    struct gc_storage_problem problem = {.repository = ""};
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(problem.description, sizeof(problem.description), format, arguments);
    va_end(arguments);
    strbuf_format_message(problem.remedy, sizeof(problem.remedy), "%s", remedy);
    return gc_channel_send_problem(gc_run, &problem);
}

int gc_channel_send_removal(const struct gc_run *gc_run, const char *key,
                            const struct gc_blob *blob, const char *reason)
{
    const struct store_parsed_key parsed = store_key_parse(key);
    const size_t start = strlen(STORE_KEY_REPOSITORIES_DIR);
    struct gc_removal removal = {.repository = ""};

    if (parsed.repo_prefix_length > start)
        strbuf_format_message(removal.repository, sizeof(removal.repository), "%.*s",
                              (int)(parsed.repo_prefix_length - 1 - start), key + start);
    strbuf_format_message(removal.tag, sizeof(removal.tag), "%.*s", (int)parsed.tag_length,
                          key + parsed.tag_offset);
    strbuf_format_message(removal.digest, sizeof(removal.digest), "%s", blob ? blob->digest : "");
    strbuf_format_message(removal.reason, sizeof(removal.reason), "%s", reason);
    gc_removal_log_add(&gc_run->removal_log, gc_run->start_ns, &removal);
    return gc_channel_send(gc_run->socket, &gc_message_removal_layout, &removal, gc_run->err);
}

int gc_channel_send_request(const struct gc_run *gc_run, enum gc_request_kind kind,
                            int64_t duration_ns, struct err *err)
{
    const struct gc_request request = {.kind = (uint8_t)kind, .duration_ns = duration_ns};
    struct gc_reply reply = {""};
    int r = gc_channel_send(gc_run->socket, &gc_message_request_layout, &request, err);

    if (r == 0)
        r = gc_channel_receive(gc_run->socket, &gc_message_reply_layout, &reply, duration_ns, err);
    return r == 0 && reply.refusal_reason[0] ? err_set(err, EAGAIN, "%s", reply.refusal_reason) : r;
}
