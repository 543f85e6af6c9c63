/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/network.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/admin/nodes/ticket.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/counters.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/voting.h"

REPLACE(admin_ticket_revoke_at);
REPLACE(request_transport_send);
REPLACE(request_transport_send_reply);

struct call {
    struct outgoing_request request;
    struct sim_machine *client, *server;
    const struct sim_daemon *caller; /* A restarted reghad does not receive the reply. */
    struct sim_exchange exchange;
    uint64_t key;
    unsigned reference_count; /* One for the timeout, and one while a message is under way. */
    bool is_finished;
    int32_t result;
    uint8_t *body; /* Of the request, and then of the reply. */
    size_t body_bytes;
};

struct sim_network sim_network;

static bool is_blocked(const struct sim_machine *from, const struct sim_machine *to)
{
    return (sim_network.blocked[from->index] & sim_machine_bit(to)) ||
           !(sim_network.split & sim_machine_bit(from)) !=
               !(sim_network.split & sim_machine_bit(to));
}

static bool accepts(const struct sim_machine *receiver, const struct sim_machine *sender,
                    uint64_t key)
{
    const struct sim_daemon *daemon = receiver->daemon;

    return (daemon->nodes & sim_machine_bit(sender)) &&
           (daemon->nodes & sim_machine_bit(receiver)) &&
           (key == daemon->keys[0] || key == daemon->keys[1]);
}

bool sim_network_has_heartbeats(const struct sim_machine *sender,
                                const struct sim_machine *receiver)
{
    return sender->daemon && receiver->daemon && sender->frozen_until_ns <= sim_now_ns() &&
           !is_blocked(sender, receiver) && (sender->daemon->nodes & sim_machine_bit(receiver)) &&
           (sender->daemon->nodes & sim_machine_bit(sender)) &&
           accepts(receiver, sender, sender->daemon->keys[0]);
}

static void release(struct call *call)
{
    if (--call->reference_count > 0)
        return;
    free(call->body);
    free(call);
}

static void set_body(struct call *call, const uint8_t *body, size_t body_bytes)
{
    uint8_t *copy = malloc(body_bytes + 1);

    assert(copy);
    if (body_bytes > 0)
        memcpy(copy, body, body_bytes);
    free(call->body);
    call->body = copy;
    call->body_bytes = body_bytes;
}

static void transmit(struct call *call, const struct sim_machine *from, struct sim_machine *to,
                     void (*receive)(void *call))
{
    static int64_t last_arrivals_ns[SIM_MACHINE_COUNT][SIM_MACHINE_COUNT];
    int64_t *last_arrival_ns = &last_arrivals_ns[from->index][to->index];
    int64_t delay_ns = sim_random_ms(0, 2);

    if (!to->is_on || is_blocked(from, to) || (sim_network.is_lossy && sim_one_in(6))) {
        sim_count(SIM_DROPPED_MESSAGES);
        release(call);
        return;
    }
    if (sim_network.is_slow && sim_one_in(4))
        delay_ns = sim_random_ms(0, sim_one_in(5) ? 12000 : 1500);
    if (sim_now_ns() + delay_ns < *last_arrival_ns)
        sim_count(SIM_REORDERED_MESSAGES);
    *last_arrival_ns = sim_now_ns() + delay_ns;
    sim_schedule(to, delay_ns, receive, call);
}

/* The client's side. */

static void finish(struct call *call, int32_t result)
{
    struct sim_daemon *daemon = call->client->daemon;

    if (!call->is_finished && daemon == call->caller) {
        const bool is_listed = daemon->nodes & sim_machine_bit(call->server);
        const struct request_reply reply = {.node = sim_daemon_get_node_index(daemon, call->server),
                                            .result = is_listed ? result : -ECANCELED,
                                            .body = call->body,
                                            .body_bytes = result < 0 ? 0 : call->body_bytes};

        call->is_finished = true;
        sim_voting_note_reply(&call->exchange, &reply);
        call->request.on_reply(call->request.owner, &reply, monotime_now());
        sim_daemon_evaluate(daemon);
    }
    release(call);
}

static void handle_timeout(void *call)
{
    finish(call, -ETIMEDOUT);
}

static void receive_reply(void *data)
{
    struct call *call = data;

    finish(call, call->result);
}

/* The server's side. */

void __wrap_request_transport_send_reply(struct request_transport *transport, uint64_t call_id,
                                         int32_t result, const uint8_t *body, size_t body_bytes)
{
    struct call *call = (struct call *)(uintptr_t)call_id;
    const struct request_reply reply = {.result = result, .body = body, .body_bytes = body_bytes};

    (void)transport;
    sim_voting_check_reply(&call->exchange, &reply);
    call->result = result;
    set_body(call, body, body_bytes);
    transmit(call, call->server, call->client, receive_reply);
}

static void receive_request(void *data)
{
    struct call *call = data;
    struct sim_daemon *daemon = call->server->daemon;

    if (!call->server->is_on) {
        release(call);
    } else if (!daemon || !accepts(call->server, call->client, call->key)) {
        __wrap_request_transport_send_reply(NULL, (uintptr_t)call, daemon ? -EPROTO : -ECONNREFUSED,
                                            NULL, 0);
    } else {
        uint8_t *body = call->body; /* It must outlive a reply from within the handler. */
        const struct incoming_request request = {
            .call_id = (uintptr_t)call,
            .node = sim_daemon_get_node_index(daemon, call->client),
            .uid = call->request.uid,
            .type = call->request.type,
            .body = body,
            .body_bytes = call->body_bytes};

        call->body = NULL;
        sim_voting_handle_request(&call->exchange, &request);
        free(body);
        sim_daemon_evaluate(daemon);
    }
}

int __wrap_request_transport_send(struct request_transport *transport,
                                  const struct outgoing_request *request)
{
    struct sim_machine *client = sim_current_machine();
    const struct sim_daemon *daemon = client->daemon;

    (void)transport;
    if (!(daemon->nodes & sim_machine_bit(client)))
        return -ENOKEY;
    if (request->node >= daemon->core.world.node_count || daemon->machines[request->node] == client)
        return -EINVAL;
    struct call *call = malloc(sizeof(*call));
    assert(call);
    *call = (struct call){.request = *request,
                          .client = client,
                          .server = daemon->machines[request->node],
                          .caller = daemon,
                          .key = daemon->keys[0],
                          .reference_count = 2};
    call->exchange =
        (struct sim_exchange){.client = client, .server = call->server, .type = request->type};
    sim_voting_check_request(&call->exchange, request->body, request->body_bytes);
    set_body(call, request->body, request->body_bytes);
    sim_schedule(client, monotime_since(monotime_now(), request->deadline), handle_timeout, call);
    transmit(call, client, call->server, receive_request);
    return 0;
}

/* The simulated nodes join with a file, so no token is ever used. */
int __wrap_admin_ticket_revoke_at(const struct address *server, uint16_t port,
                                  const struct address *source, const struct address *address)
{
    (void)server;
    (void)port;
    (void)source;
    (void)address;
    return 0;
}
