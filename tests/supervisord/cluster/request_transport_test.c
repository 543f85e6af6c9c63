/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests requests between nodes on loopback addresses, and the rejection of other clients. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/cluster/request_context.h"
#include "supervisord/cluster/request_transport.h"
#include "tests/supervisord/reserved_port.h"

#define NODES        3
#define UNKNOWN_HOST 9 /* 127.0.0.9 is not a configured node. */
#define TIMEOUT_NS   (20 * NS_PER_S)

static const uint8_t key[1][32] = {{1, 2, 3}};
static const uint8_t other_key[1][32] = {{9}};
static const uint8_t both_keys[2][32] = {{9}, {1, 2, 3}};

struct fixture;

/* A node and the requests that it received. */
struct node {
    struct fixture *fixture;
    struct settings settings;
    struct request_transport *requests;
    size_t calls;
    struct incoming_request last_call;
    bool withholds_reply; /* Do not reply for now. */
};

struct fixture {
    struct loop *loop;
    struct loop_timer timeout_timer;
    struct loop_timer poll_timer;
    struct settings_node node_settings[NODES];
    struct node nodes[NODES];
    int port;
    int reply_count, result;
    char body[64];
    const uint64_t *awaited; /* The loop stops when this counter reaches `value`. */
    uint64_t value;
};

static struct address loopback_address(int last_octet)
{
    const struct in_addr ipv4 = {htonl(INADDR_LOOPBACK - 1 + (uint32_t)last_octet)};

    return address_from_ipv4(ipv4);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    loop_stop(((struct fixture *)timer->owner)->loop, 1);
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    if (fixture->awaited && *fixture->awaited >= fixture->value)
        loop_stop(fixture->loop, 0);
    else
        (void)loop_timer_set(fixture->loop, timer, monotime_add(now, NS_PER_MS));
}

static void handle_call(void *owner, const struct incoming_request *call, struct monotime now)
{
    struct node *node = owner;

    (void)now;
    node->calls++;
    node->last_call = *call;
    if (!node->withholds_reply)
        request_transport_send_reply(node->requests, call->call_id, 3, call->body,
                                     call->body_bytes);
}

static void handle_answer(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->reply_count++;
    fixture->result = reply->result;
    snprintf(fixture->body, sizeof(fixture->body), "%.*s", (int)reply->body_bytes,
             (const char *)reply->body);
    loop_stop(fixture->loop, 0);
}

static struct fixture *fixture_new(void)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->timeout_timer, "limit", handle_timeout, fixture);
    loop_timer_init(&fixture->poll_timer, "patience", handle_poll_timer, fixture);
    fixture->port = reserve_port();
    for (int i = 0; i < NODES; i++)
        fixture->node_settings[i].address = loopback_address(i + 1);
    for (int i = 0; i < NODES; i++) {
        struct node *node = &fixture->nodes[i];

        node->fixture = fixture;
        node->settings = (struct settings){.self_index = i,
                                           .node_count = NODES,
                                           .nodes = fixture->node_settings,
                                           .cluster.port = fixture->port};
        assert_int_equal(
            request_transport_new(fixture->loop, handle_call, node, &node->requests, &err), 0);
        if (i < 2)
            request_transport_apply_settings(node->requests, &node->settings, key, 1);
    }
    return fixture;
}

static void fixture_free(struct fixture *fixture)
{
    for (int i = 0; i < NODES; i++)
        request_transport_free(fixture->nodes[i].requests);
    loop_timer_cancel(fixture->loop, &fixture->timeout_timer);
    loop_timer_cancel(fixture->loop, &fixture->poll_timer);
    loop_free(fixture->loop);
    free(fixture);
}

static void run(struct fixture *fixture)
{
    (void)loop_timer_set(fixture->loop, &fixture->timeout_timer,
                         monotime_add(monotime_now(), TIMEOUT_NS));
    assert_int_equal(loop_run(fixture->loop), 0);
    loop_timer_cancel(fixture->loop, &fixture->timeout_timer);
}

/* Runs the loop until a counter reaches the given value. */
static void run_until(struct fixture *fixture, const uint64_t *counter, uint64_t value)
{
    fixture->awaited = counter;
    fixture->value = value;
    (void)loop_timer_set(fixture->loop, &fixture->poll_timer, monotime_now());
    run(fixture);
    fixture->awaited = NULL;
}

static int send_request(struct fixture *fixture, size_t from,
                        const struct outgoing_request *request, int64_t timeout_ns)
{
    struct outgoing_request whole = *request;

    whole.uid = 1000;
    whole.deadline = monotime_add(monotime_now(), timeout_ns);
    whole.on_reply = handle_answer;
    whole.owner = fixture;
    return request_transport_send(fixture->nodes[from].requests, &whole);
}

static int send_text(struct fixture *fixture, size_t from, size_t to, int type, const char *body)
{
    const struct outgoing_request request = {.node = to,
                                             .type = (enum request_type)type,
                                             .body = (const uint8_t *)body,
                                             .body_bytes = strlen(body)};

    return send_request(fixture, from, &request, 5 * NS_PER_S);
}

static int send_and_wait(struct fixture *fixture, size_t from, size_t to, int type,
                         const char *body)
{
    assert_int_equal(send_text(fixture, from, to, type, body), 0);
    assert_int_equal(fixture->reply_count, 0); /* The callback is never called synchronously. */
    run(fixture);
    assert_int_equal(fixture->reply_count, 1);
    fixture->reply_count = 0;
    return fixture->result;
}

static const uint64_t *rejected_counter(const struct fixture *fixture, size_t node,
                                        enum request_frame_drop_reason drop)
{
    return &request_transport_get_counters(fixture->nodes[node].requests)
                ->rejected_connection_counts[drop];
}

static void request_and_reply_between_nodes(void **unused)
{
    struct fixture *fixture = fixture_new();
    const struct request_counters *client_counters =
        request_transport_get_counters(fixture->nodes[0].requests);
    const struct request_counters *server_counters =
        request_transport_get_counters(fixture->nodes[1].requests);

    (void)unused;
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, "hallo"), 0);
    assert_string_equal(fixture->body, "hallo");
    assert_int_equal(fixture->nodes[1].calls, 0); /* The requests module answers echoes itself. */
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_COMMAND, "drain"), 3);
    assert_string_equal(fixture->body, "drain");
    assert_int_equal(fixture->nodes[1].calls, 1);
    assert_int_equal(fixture->nodes[1].last_call.node, 0);
    assert_int_equal(fixture->nodes[1].last_call.uid, 1000);
    assert_int_equal(fixture->nodes[1].last_call.type, REQUEST_TYPE_COMMAND);
    assert_int_equal(send_and_wait(fixture, 1, 0, REQUEST_TYPE_COMMAND, ""), 3);
    assert_int_equal(
        client_counters->outgoing_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_SUCCEEDED], 1);
    assert_int_equal(
        server_counters->incoming_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_SUCCEEDED], 1);
    fixture_free(fixture);
}

static int32_t reply_to_former_member(void *owner, const struct address *source,
                                      bool has_retired_key, uint8_t *ret_body, struct monotime now)
{
    (void)owner;
    (void)source;
    (void)now;
    if (ret_body)
        strcpy((char *)ret_body, has_retired_key ? "retired" : "removed");
    return 7;
}

/* Node 0 sends with `key`, which node 1 has retired. */
static void retired_key_is_valid_only_for_an_empty_echo(void **unused)
{
    struct fixture *fixture = fixture_new();
    struct node *server = &fixture->nodes[1];
    const struct retired retired = {.key_count = 1, .keys = {request_crypto_derive_subkey(key[0])}};

    (void)unused;
    request_transport_set_retired(server->requests, &retired, reply_to_former_member);
    request_transport_apply_settings(server->requests, &server->settings, both_keys, 2);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, ""), 7);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_COMMAND, "drain"), 3);
    request_transport_apply_settings(server->requests, &server->settings, other_key, 1);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, ""), 7);
    assert_string_equal(fixture->body, "retired");
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, "text"), -EPROTO);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_COMMAND, "drain"), -EPROTO);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_BUNDLE_FETCH, ""), -EPROTO);
    assert_int_equal(server->calls, 1);
    /* The holder of the retired key cannot give that reply to the current node. */
    request_transport_set_retired(fixture->nodes[0].requests, &retired, reply_to_former_member);
    assert_int_equal(send_and_wait(fixture, 1, 0, REQUEST_TYPE_ECHO, ""), -EPROTO);
    fixture_free(fixture);
}

static void removed_node_may_send_only_an_empty_echo(void **unused)
{
    struct fixture *fixture = fixture_new();
    struct node *server = &fixture->nodes[1], *removed = &fixture->nodes[2];
    const struct retired retired = {.node_count = 1, .nodes[0].address = loopback_address(3)};

    (void)unused;
    server->settings.node_count = 2;
    request_transport_apply_settings(server->requests, &server->settings, key, 1);
    request_transport_apply_settings(removed->requests, &removed->settings, key, 1);
    request_transport_set_retired(server->requests, &retired, reply_to_former_member);
    assert_int_equal(send_and_wait(fixture, 2, 1, REQUEST_TYPE_ECHO, ""), 7);
    assert_string_equal(fixture->body, "removed");
    assert_int_equal(send_and_wait(fixture, 2, 1, REQUEST_TYPE_BUNDLE_FETCH, ""), -EPROTO);
    assert_int_equal(server->calls, 0);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, ""), 0);
    fixture_free(fixture);
}

static void rejects_unknown_request_type(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_COUNT + 3, "?"), -EOPNOTSUPP);
    assert_int_equal(fixture->nodes[1].calls, 0);
    fixture_free(fixture);
}

static void reports_why_request_failed(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    assert_int_equal(send_text(fixture, 2, 1, REQUEST_TYPE_ECHO, ""), -ENOKEY);
    assert_int_equal(send_text(fixture, 0, 0, REQUEST_TYPE_ECHO, ""), -EINVAL);
    assert_int_equal(send_text(fixture, 0, NODES, REQUEST_TYPE_ECHO, ""), -EINVAL);
    assert_int_equal(send_and_wait(fixture, 0, 2, REQUEST_TYPE_ECHO, ""), -ECONNREFUSED);
    fixture->nodes[1].withholds_reply = true;
    const struct outgoing_request unanswered = {.node = 1, .type = REQUEST_TYPE_COMMAND};
    assert_int_equal(send_request(fixture, 0, &unanswered, 50 * NS_PER_MS), 0);
    run(fixture);
    assert_int_equal(fixture->result, -ETIMEDOUT);
    request_transport_send_reply(fixture->nodes[1].requests, fixture->nodes[1].last_call.call_id, 0,
                                 NULL, 0); /* The reply comes after the timeout. */
    assert_int_equal(send_text(fixture, 0, 1, REQUEST_TYPE_COMMAND, ""), 0);
    fixture->nodes[0].settings.node_count = 1; /* The peer is removed from the settings. */
    request_transport_apply_settings(fixture->nodes[0].requests, &fixture->nodes[0].settings, key,
                                     1);
    run(fixture);
    assert_int_equal(fixture->result, -ECANCELED);
    fixture_free(fixture);
}

/*
 * A node of the next major version replies with its hello, so that both sides detect the mismatch.
 */
static void detects_major_version_mismatch(void **unused)
{
    struct fixture *fixture = fixture_new();
    const struct address third = loopback_address(3);
    struct sockaddr_storage own;
    const int listen_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)unused;
    assert_int_equal(setsockopt(listen_fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    assert_int_equal(bind(listen_fd, (struct sockaddr *)&own,
                          address_to_sockaddr(&third, (uint16_t)fixture->port, 0, &own)),
                     0);
    assert_int_equal(listen(listen_fd, 1), 0);
    const pid_t child = fork();
    if (child == 0) {
        uint8_t hello[REQUEST_FRAME_HELLO_BYTES];
        const int fd = accept(listen_fd, NULL, NULL);
        const bool is_greeted = recv(fd, hello, sizeof(hello), MSG_WAITALL) == sizeof(hello);
        hello[4] = REQUEST_FRAME_MAJOR_VERSION + 1;
        _exit(is_greeted && send(fd, hello, sizeof(hello), 0) == sizeof(hello) ? 0 : 1);
    }
    assert_int_equal(send_and_wait(fixture, 0, 2, REQUEST_TYPE_ECHO, "x"), -EPROTONOSUPPORT);
    assert_int_equal(*rejected_counter(fixture, 0, REQUEST_FRAME_BAD_VERSION), 1);
    assert_int_equal(waitpid(child, NULL, 0), child);
    close(listen_fd);
    fixture_free(fixture);
}

/* A different key is rejected. During a key rotation both keys are accepted. */
static void accepts_only_configured_keys(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    request_transport_apply_settings(fixture->nodes[2].requests, &fixture->nodes[2].settings,
                                     other_key, 1);
    assert_int_equal(send_and_wait(fixture, 2, 1, REQUEST_TYPE_ECHO, "x"), -EPROTO);
    assert_true(*rejected_counter(fixture, 1, REQUEST_FRAME_AUTH_FAILED) > 0);
    request_transport_apply_settings(fixture->nodes[1].requests, &fixture->nodes[1].settings,
                                     both_keys, 2);
    assert_int_equal(send_and_wait(fixture, 2, 1, REQUEST_TYPE_ECHO, "x"), 0);
    assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, "x"), 0);
    fixture_free(fixture);
}

static int connect_from(const struct fixture *fixture, int last_octet)
{
    const struct address from = loopback_address(last_octet),
                         to = fixture->node_settings[1].address;
    struct sockaddr_storage own, other;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&own, address_to_sockaddr(&from, 0, 0, &own)), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&other,
                             address_to_sockaddr(&to, (uint16_t)fixture->port, 0, &other)),
                     0);
    return fd;
}

static void rejects_connection_from_unknown_host(void **unused)
{
    struct fixture *fixture = fixture_new();
    const int fd = connect_from(fixture, UNKNOWN_HOST);

    (void)unused;
    run_until(fixture, rejected_counter(fixture, 1, REQUEST_FRAME_UNKNOWN_SENDER), 1);
    close(fd);
    fixture_free(fixture);
}

/*
 * Many idle connections from a node's address do not block that node's requests, and they time out.
 */
static void idle_connections_do_not_block_peers(void **unused)
{
    struct fixture *fixture = fixture_new();
    int fds[40];

    (void)unused;
    for (int i = 0; i < 40; i++)
        fds[i] = connect_from(fixture, i % 2 ? 1 : 3);
    for (int i = 0; i < 5; i++)
        assert_int_equal(send_and_wait(fixture, 0, 1, REQUEST_TYPE_ECHO, "x"), 0);
    assert_true(*rejected_counter(fixture, 1, REQUEST_FRAME_SERVER_BUSY) > 0);
    request_transport_set_handshake_timeout(fixture->nodes[1].requests, 20 * NS_PER_MS);
    const int slow = connect_from(fixture, 1);
    assert_int_equal(send(slow, "RGRQ", 4, 0), 4);
    run_until(fixture, rejected_counter(fixture, 1, REQUEST_FRAME_TIMED_OUT), 1);
    close(slow);
    for (int i = 0; i < 40; i++)
        close(fds[i]);
    fixture_free(fixture);
}

/* Sends a raw request with the given ID. Returns the result, or -1 if there is no reply yet. */
static int send_raw_request(struct fixture *fixture, const char *id, uint32_t timeout_ms)
{
    const struct request_link_keys keys_of_link = {1, {request_crypto_derive_subkey(key[0])}};
    const struct request_crypto_handshake ends = {
        fixture->node_settings[0].address, fixture->node_settings[1].address, {0}, {0}};
    struct request_frame_header head = {
        .kind = REQUEST_FRAME_KIND_REQUEST, .type = REQUEST_TYPE_COMMAND, .timeout_ms = timeout_ms};
    struct request_link *link = calloc(1, sizeof(*link));
    const size_t before = fixture->nodes[1].calls;
    const uint64_t *repeated =
        &request_transport_get_counters(fixture->nodes[1].requests)
             ->incoming_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_ANSWERED_FROM_CACHE];
    const uint64_t repeated_before = *repeated;
    enum request_link_event event = REQUEST_LINK_WOULD_BLOCK;
    int result;

    snprintf((char *)head.id, sizeof(head.id), "%s", id);
    request_link_init(link, connect_from(fixture, 1), true, &keys_of_link, &ends);
    request_link_send(link, &head, NULL);
    for (int step = 0; step < 1000 && event != REQUEST_LINK_MESSAGE_RECEIVED; step++) {
        struct timeval receive_timeout = {0, 1000};
        (void)setsockopt(link->fd, SOL_SOCKET, SO_RCVTIMEO, &receive_timeout,
                         sizeof(receive_timeout));
        event = request_link_process_io(link);
        (void)loop_timer_set(fixture->loop, &fixture->timeout_timer, monotime_now());
        (void)loop_run(fixture->loop);
        if (fixture->nodes[1].withholds_reply && (fixture->nodes[1].calls > before))
            break;
        assert_int_not_equal(event, REQUEST_LINK_FAILED);
    }
    result = event == REQUEST_LINK_MESSAGE_RECEIVED ? link->input.header.result : -1;
    if (event == REQUEST_LINK_MESSAGE_RECEIVED)
        assert_int_equal(fixture->nodes[1].calls - before + *repeated - repeated_before, 1);
    request_link_fini(link);
    free(link);
    return result;
}

static void repeated_request_is_executed_once(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    assert_int_equal(send_raw_request(fixture, "one", 5000), 3);
    assert_int_equal(send_raw_request(fixture, "one", 5000), 3);
    assert_int_equal(fixture->nodes[1].calls, 1);
    assert_int_equal(send_raw_request(fixture, "two", 5000), 3);
    assert_int_equal(fixture->nodes[1].calls, 2);
    /* The connection breaks before the reply is ready. */
    fixture->nodes[1].withholds_reply = true;
    assert_int_equal(send_raw_request(fixture, "three", 5000), -1);
    assert_int_equal(fixture->nodes[1].calls, 3);
    request_transport_send_reply(fixture->nodes[1].requests, fixture->nodes[1].last_call.call_id, 4,
                                 NULL, 0);
    assert_int_equal(send_raw_request(fixture, "three", 5000), 4);
    assert_int_equal(fixture->nodes[1].calls, 3);
    fixture_free(fixture);
}

/* Only the last 64 requests are remembered; an older one is executed again. */
static void duplicate_request_cache_is_bounded(void **unused)
{
    struct fixture *fixture = fixture_new();
    char id[16];

    (void)unused;
    for (int i = 0; i < 65; i++) {
        snprintf(id, sizeof(id), "number %d", i);
        assert_int_equal(send_raw_request(fixture, id, 5000), 3);
    }
    assert_int_equal(send_raw_request(fixture, "number 64", 5000), 3);
    assert_int_equal(fixture->nodes[1].calls, 65);
    assert_int_equal(send_raw_request(fixture, "number 0", 5000), 3);
    assert_int_equal(fixture->nodes[1].calls, 66);
    fixture_free(fixture);
}

static void free_cancels_pending_requests(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    fixture->nodes[1].withholds_reply = true;
    for (int i = 0; i < 64; i++)
        assert_int_equal(send_text(fixture, 0, 1, REQUEST_TYPE_COMMAND, "x"), 0);
    assert_int_equal(send_text(fixture, 0, 1, REQUEST_TYPE_COMMAND, "x"), -EBUSY);
    request_transport_free(fixture->nodes[0].requests);
    fixture->nodes[0].requests = NULL;
    assert_int_equal(fixture->reply_count, 64);
    assert_int_equal(fixture->result, -ECANCELED);
    fixture_free(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(request_and_reply_between_nodes),
        cmocka_unit_test(retired_key_is_valid_only_for_an_empty_echo),
        cmocka_unit_test(removed_node_may_send_only_an_empty_echo),
        cmocka_unit_test(rejects_unknown_request_type),
        cmocka_unit_test(reports_why_request_failed),
        cmocka_unit_test(detects_major_version_mismatch),
        cmocka_unit_test(accepts_only_configured_keys),
        cmocka_unit_test(rejects_connection_from_unknown_host),
        cmocka_unit_test(idle_connections_do_not_block_peers),
        cmocka_unit_test(repeated_request_is_executed_once),
        cmocka_unit_test(duplicate_request_cache_is_bounded),
        cmocka_unit_test(free_cancels_pending_requests),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
