/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/round.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * Extra wait after the deadline of a pause request, so that a node that misses the deadline can
 * still report the reason.
 */
#define REFUSAL_GRACE_NS (200 * NS_PER_MS)

/*
 * One gc request sent to all nodes. The struct is freed only after the last reply, so that a late
 * reply is never attributed to the next request.
 */
struct gc_round {
    /* NULL once the result has been delivered or the caller has stopped waiting. */
    struct gc_round_client *client;
    size_t pending_replies;
    char node_names[SETTINGS_NODES_MAX][SETTINGS_NAME_BYTES];
};

void gc_round_abandon(struct gc_round_client *client)
{
    if (client->round)
        client->round->client = NULL;
    client->round = NULL;
}

static void record_result(void *owner, uint64_t node, const char *refusal)
{
    struct gc_round *round = owner;
    struct gc_round_client *client = round->client;
    struct err err = {""};

    round->pending_replies--;
    if (refusal[0])
        (void)err_set(&err, EAGAIN, "%s: %s", round->node_names[node], refusal);
    if (client && (refusal[0] || round->pending_replies == 0)) {
        gc_round_abandon(client);
        client->on_done(client->owner, err.text);
    }
    if (round->pending_replies == 0)
        free(round);
}

static void handle_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct err err = {""};

    (void)now;
    if (reply->result == -EOPNOTSUPP || reply->result == -EPROTONOSUPPORT)
        (void)err_set(&err, EAGAIN, "its version of regha cannot close a registry; upgrade it");
    else if (reply->result < 0 && reply->result > INT16_MIN)
        (void)err_set(&err, EAGAIN, "its reghad does not answer: %s", strerror(-reply->result));
    else if (reply->result != WORLD_RESULT_DONE && reply->body_bytes > 0 && reply->body[0] != '\0')
        (void)err_set(&err, EAGAIN, "%.*s", (int)reply->body_bytes, (const char *)reply->body);
    else if (reply->result != WORLD_RESULT_DONE)
        (void)err_set(&err, EAGAIN, "it refuses");
    record_result(owner, reply->node, err.text);
}

static void send_to_node(struct gc_round *round, struct request_transport *requests, size_t node,
                         const struct gc_request *order, struct monotime now)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&gc_message_request, order, bytes, sizeof(bytes));
    const struct outgoing_request request = {
        .node = node,
        .type = REQUEST_TYPE_GC,
        .body = bytes,
        .body_bytes = (size_t)length,
        .deadline = monotime_add(now, order->kind == GC_REQUEST_PAUSE
                                          ? order->duration_ns + REFUSAL_GRACE_NS
                                          : GC_MESSAGE_REPLY_TIMEOUT_NS),
        .on_reply = handle_reply,
        .owner = round,
    };
    const int r = length < 0 ? length : request_transport_send(requests, &request);

    if (r < 0)
        handle_reply(round, &(struct request_reply){.node = node, .result = r}, now);
}

void gc_round_start(struct gc_round_client *client, struct core *core, struct gc_gate *gate,
                    const struct gc_request *order, struct monotime now)
{
    const struct world *world = &core->world;
    struct gc_round *round = calloc(1, sizeof(*round));
    size_t self_index = 0;

    if (!round) {
        client->on_done(client->owner, "out of memory");
        return;
    }
    client->round = round;
    round->client = client;
    round->pending_replies = 1; /* Counts this node, which executes the request last. */
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        memcpy(round->node_names[i], node->settings.name, sizeof(round->node_names[i]));
        self_index = node->is_local ? i : self_index;
        if (node->is_local || node->settings.witness)
            continue;
        round->pending_replies++;
        send_to_node(round, core->requests, i, order, now);
    }
    gc_gate_handle_order(gate, order, (struct gc_gate_client){record_result, round, self_index},
                         now);
}
