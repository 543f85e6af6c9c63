/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/broadcast.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * Extra wait after the deadline of a pause request, so that a node that misses the deadline can
 * still report the reason.
 */
#define LATE_REPLY_GRACE_NS (200 * NS_PER_MS)

/*
 * One gc request sent to all nodes. The struct is freed only after the last reply, so that a late
 * reply is never attributed to the next request.
 */
struct gc_broadcast {
    /* NULL once the result has been delivered or the caller has stopped waiting. */
    struct gc_broadcast_handle *handle;
    size_t pending_reply_count;
    char node_names[SETTINGS_NODES_MAX][SETTINGS_NAME_BYTES];
};

void gc_broadcast_stop_waiting(struct gc_broadcast_handle *handle)
{
    if (handle->broadcast)
        handle->broadcast->handle = NULL;
    handle->broadcast = NULL;
}

static void record_node_reply(void *owner, uint64_t node, const char *error_text)
{
    struct gc_broadcast *broadcast = owner;
    struct gc_broadcast_handle *handle = broadcast->handle;
    struct err err = {""};

    broadcast->pending_reply_count--;
    if (error_text[0])
        (void)err_set(&err, EAGAIN, "%s: %s", broadcast->node_names[node], error_text);
    if (handle && (error_text[0] || broadcast->pending_reply_count == 0)) {
        gc_broadcast_stop_waiting(handle);
        handle->on_done(handle->owner, err.text);
    }
    if (broadcast->pending_reply_count == 0)
        free(broadcast);
}

static void handle_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct err err = {""};

    (void)now;
    if (reply->result == -EOPNOTSUPP || reply->result == -EPROTONOSUPPORT)
        (void)err_set(&err, EAGAIN,
                      "this release of regha cannot pause a registry for gc; upgrade the node");
    else if (reply->result < 0 && reply->result > INT16_MIN)
        (void)err_set(&err, EAGAIN, "reghad does not respond: %s", strerror(-reply->result));
    else if (reply->result != WORLD_COMMAND_DONE && reply->body_bytes > 0 && reply->body[0] != '\0')
        (void)err_set(&err, EAGAIN, "%.*s", (int)reply->body_bytes, (const char *)reply->body);
    else if (reply->result != WORLD_COMMAND_DONE)
        (void)err_set(&err, EAGAIN, "the node refused the request");
    record_node_reply(owner, reply->node, err.text);
}

static void send_to_node(struct gc_broadcast *broadcast, struct request_transport *transport,
                         size_t node, const struct gc_request *request, struct monotime now)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&gc_message_request_layout, request, bytes, sizeof(bytes));
    const struct outgoing_request outgoing_request = {
        .node = node,
        .type = REQUEST_TYPE_GARBAGE_COLLECTION,
        .body = bytes,
        .body_bytes = (size_t)length,
        .deadline = monotime_add(now, request->kind == GC_REQUEST_PAUSE_REGISTRY
                                          ? request->duration_ns + LATE_REPLY_GRACE_NS
                                          : GC_MESSAGE_REPLY_TIMEOUT_NS),
        .on_reply = handle_reply,
        .owner = broadcast,
    };
    const int r = length < 0 ? length : request_transport_send(transport, &outgoing_request);

    if (r < 0)
        handle_reply(broadcast, &(struct request_reply){.node = node, .result = r}, now);
}

void gc_broadcast_start(struct gc_broadcast_handle *handle, struct core *core,
                        struct gc_pause_fsm *pause_fsm, const struct gc_request *request,
                        struct monotime now)
{
    const struct world *world = &core->world;
    struct gc_broadcast *broadcast = calloc(1, sizeof(*broadcast));
    size_t self_index = 0;

    if (!broadcast) {
        handle->on_done(handle->owner, "out of memory");
        return;
    }
    handle->broadcast = broadcast;
    broadcast->handle = handle;
    /*
     * Start at 1 for this node's own reply; the local request is executed after the others are
     * sent.
     */
    broadcast->pending_reply_count = 1;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        memcpy(broadcast->node_names[i], node->settings.name, sizeof(broadcast->node_names[i]));
        self_index = node->is_local ? i : self_index;
        if (node->is_local || node->settings.is_witness)
            continue;
        broadcast->pending_reply_count++;
        send_to_node(broadcast, core->requests, i, request, now);
    }
    gc_pause_fsm_handle_request(
        pause_fsm, request,
        (struct gc_pause_fsm_requester){record_node_reply, broadcast, self_index}, now);
}
