/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests one encrypted request/reply exchange, and the rejection of forged, replayed or malformed
 * input.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/loop.h"
#include "base/macro.h"
#include "supervisord/cluster/request_link.h"

#define BODY_MAX (1024 * 1024)
#define WIRE_MAX (2 * BODY_MAX)

static const struct request_link_keys old_key = {1, {{{1, 2, 3}}}};
static const struct request_link_keys new_key = {1, {{{4, 5, 6}}}};
static const struct request_link_keys old_and_new_keys = {2, {{{1, 2, 3}}, {{4, 5, 6}}}};
static const struct request_link_keys new_and_old_keys = {2, {{{4, 5, 6}}, {{1, 2, 3}}}};
static const struct request_crypto_handshake endpoints = {.client = {AF_INET, 32, {10, 0, 0, 1}},
                                                          .server = {AF_INET, 32, {10, 0, 0, 2}}};

/*
 * A client and a server link. The test relays the bytes between them, so it can record and modify
 * them.
 */
struct pair {
    struct request_link client, server;
    int client_fd, server_fd;
    uint8_t recorded[2][4096]; /* First bytes sent to the server [0] and to the client [1]. */
    size_t recorded_bytes[2];
};

static int open_link(struct request_link *link, bool is_client,
                     const struct request_link_keys *keys,
                     const struct request_crypto_handshake *ends)
{
    int fds[2];

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds), 0);
    request_link_init(link, fds[0], is_client, keys, ends);
    link->max_body_bytes = BODY_MAX;
    return fds[1];
}

static struct pair *pair_new(const struct request_link_keys *client,
                             const struct request_link_keys *server,
                             const struct request_crypto_handshake *server_endpoints)
{
    struct pair *pair = calloc(1, sizeof(*pair));

    assert_non_null(pair);
    pair->client_fd = open_link(&pair->client, true, client, &endpoints);
    pair->server_fd = open_link(&pair->server, false, server, server_endpoints);
    return pair;
}

static void pair_free(struct pair *pair)
{
    close(pair->client_fd);
    close(pair->server_fd);
    request_link_fini(&pair->client);
    request_link_fini(&pair->server);
    free(pair);
}

/* Relays pending bytes from one socket to the other and records them. */
static size_t relay(struct pair *pair, int from, int to, int side)
{
    uint8_t bytes[4096];
    const ssize_t got = recv(from, bytes, sizeof(bytes), 0);

    if (got <= 0)
        return 0;
    const size_t room = sizeof(pair->recorded[side]) - pair->recorded_bytes[side];
    const size_t kept = (size_t)got < room ? (size_t)got : room;
    memcpy(pair->recorded[side] + pair->recorded_bytes[side], bytes, kept);
    pair->recorded_bytes[side] += kept;
    assert_int_equal(send(to, bytes, (size_t)got, MSG_NOSIGNAL), got);
    return (size_t)got;
}

/* Runs both links until `link` returns the event `until`, fails or becomes idle. */
static enum request_link_event run_until(struct pair *pair, struct request_link *link,
                                         enum request_link_event until)
{
    for (int idle = 0; idle < 4; idle++) {
        enum request_link_event event;

        do {
            event = request_link_process_io(link);
            if (event == until || event == REQUEST_LINK_FAILED)
                return event;
        } while (event != REQUEST_LINK_WOULD_BLOCK);
        struct request_link *other = link == &pair->client ? &pair->server : &pair->client;
        while ((event = request_link_process_io(other)) != REQUEST_LINK_WOULD_BLOCK &&
               event != REQUEST_LINK_FAILED)
            ;
        if (relay(pair, pair->client_fd, pair->server_fd, 0) +
                relay(pair, pair->server_fd, pair->client_fd, 1) >
            0)
            idle = 0;
    }
    return REQUEST_LINK_WOULD_BLOCK;
}

static const struct request_frame_header request_header = {.kind = REQUEST_FRAME_KIND_REQUEST,
                                                           .type = 1,
                                                           .id = "fifteen letters",
                                                           .uid = 1000,
                                                           .timeout_ms = 5000};

static void send_body(struct request_link *link, const struct request_frame_header *head,
                      const uint8_t *body, size_t body_bytes)
{
    struct request_frame_header whole = *head;

    whole.body_bytes = (uint32_t)body_bytes;
    request_link_send(link, &whole, body);
}

static void exchange(const struct request_link_keys *client, const struct request_link_keys *server,
                     size_t body_bytes)
{
    struct pair *pair = pair_new(client, server, &endpoints);
    uint8_t *body = malloc(body_bytes + 1);
    struct request_frame_header reply = request_header;

    for (size_t i = 0; i < body_bytes; i++)
        body[i] = (uint8_t)(i * 7 + i / 251);
    send_body(&pair->client, &request_header, body, body_bytes);
    assert_int_equal(run_until(pair, &pair->server, REQUEST_LINK_HEADER_RECEIVED),
                     REQUEST_LINK_HEADER_RECEIVED);
    assert_int_equal(pair->server.input.header.uid, 1000);
    assert_int_equal(pair->server.input.header.timeout_ms, 5000);
    assert_memory_equal(pair->server.input.header.id, request_header.id, sizeof(request_header.id));
    assert_int_equal(run_until(pair, &pair->server, REQUEST_LINK_MESSAGE_RECEIVED),
                     REQUEST_LINK_MESSAGE_RECEIVED);
    assert_int_equal(pair->server.input.body_received_bytes, body_bytes);
    if (body_bytes > 0)
        assert_memory_equal(pair->server.input.body, body, body_bytes);
    assert_int_equal(request_link_get_poll_events(&pair->server), 0);
    reply.kind = REQUEST_FRAME_KIND_REPLY;
    reply.result = -6;
    send_body(&pair->server, &reply, body, body_bytes);
    assert_int_equal(request_link_get_poll_events(&pair->server), LOOP_WRITE);
    assert_int_equal(run_until(pair, &pair->client, REQUEST_LINK_MESSAGE_RECEIVED),
                     REQUEST_LINK_MESSAGE_RECEIVED);
    assert_int_equal(pair->client.input.header.result, -6);
    assert_int_equal(pair->client.input.body_received_bytes, body_bytes);
    if (body_bytes > 0)
        assert_memory_equal(pair->client.input.body, body, body_bytes);
    free(body);
    pair_free(pair);
}

static void exchanges_bodies_of_any_length(void **unused)
{
    static const size_t lengths[] = {0, 1, 100, 16383, 16384, 16385, 40000, 65536, 1000 * 1000};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lengths); i++)
        exchange(&old_key, &old_key, lengths[i]);
}

/* At each step of a key rotation, all nodes can still communicate. */
static void keys_can_be_rotated_node_by_node(void **unused)
{
    static const struct request_link_keys *const steps[] = {&old_key, &old_and_new_keys,
                                                            &new_and_old_keys, &new_key};

    (void)unused;
    for (size_t i = 0; i + 1 < ARRAY_SIZE(steps); i++) {
        exchange(steps[i], steps[i + 1], 100);
        exchange(steps[i + 1], steps[i], 100);
        exchange(steps[i + 1], steps[i + 1], 100);
    }
}

static void expect_drop(struct pair *pair, struct request_link *link,
                        enum request_frame_drop_reason drop)
{
    assert_int_equal(run_until(pair, link, REQUEST_LINK_HEADER_RECEIVED), REQUEST_LINK_FAILED);
    assert_string_equal(request_frame_drop_reason_name(link->drop_reason),
                        request_frame_drop_reason_name(drop));
    assert_null(link->input.body);
    pair_free(pair);
}

static void rejects_wrong_key_or_endpoints(void **unused)
{
    struct request_crypto_handshake other_server = endpoints,
                                    swapped = {.client = endpoints.server,
                                               .server = endpoints.client};
    struct request_crypto_handshake other_client = endpoints;
    const struct {
        const struct request_link_keys *server;
        const struct request_crypto_handshake *ends;
    } rows[] = {{&new_key, &endpoints},
                {&old_key, &other_server},
                {&old_key, &swapped},
                {&old_key, &other_client}};

    (void)unused;
    other_server.server.bytes[3] = 3;
    other_client.client.bytes[3] = 3;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct pair *pair = pair_new(&old_key, rows[i].server, rows[i].ends);

        send_body(&pair->client, &request_header, NULL, 0);
        expect_drop(pair, &pair->server, REQUEST_FRAME_AUTH_FAILED);
    }
}

/* Replays the recorded traffic of one connection on the next one, in both directions. */
static void rejects_replayed_traffic(void **unused)
{
    struct request_frame_header reply = request_header;
    struct pair *recorded = pair_new(&old_key, &old_key, &endpoints);

    (void)unused;
    send_body(&recorded->client, &request_header, NULL, 0);
    assert_int_equal(run_until(recorded, &recorded->server, REQUEST_LINK_MESSAGE_RECEIVED),
                     REQUEST_LINK_MESSAGE_RECEIVED);
    reply.kind = REQUEST_FRAME_KIND_REPLY;
    send_body(&recorded->server, &reply, NULL, 0);
    assert_int_equal(run_until(recorded, &recorded->client, REQUEST_LINK_MESSAGE_RECEIVED),
                     REQUEST_LINK_MESSAGE_RECEIVED);
    struct pair *next = pair_new(&old_key, &old_key, &endpoints);
    assert_int_equal(send(next->server_fd, recorded->recorded[0], recorded->recorded_bytes[0], 0),
                     recorded->recorded_bytes[0]);
    assert_int_equal(request_link_process_io(&next->server), REQUEST_LINK_WOULD_BLOCK);
    assert_int_equal(request_link_process_io(&next->server), REQUEST_LINK_FAILED);
    assert_int_equal(next->server.drop_reason, REQUEST_FRAME_AUTH_FAILED);
    pair_free(next);
    next = pair_new(&old_key, &old_key, &endpoints);
    send_body(&next->client, &request_header, NULL, 0);
    assert_int_equal(send(next->client_fd, recorded->recorded[1], recorded->recorded_bytes[1], 0),
                     recorded->recorded_bytes[1]);
    enum request_link_event event;
    while ((event = request_link_process_io(&next->client)) == REQUEST_LINK_MESSAGE_SENT)
        ;
    if (event == REQUEST_LINK_WOULD_BLOCK)
        while ((event = request_link_process_io(&next->client)) == REQUEST_LINK_MESSAGE_SENT)
            ;
    assert_int_equal(event, REQUEST_LINK_FAILED);
    assert_int_equal(next->client.drop_reason, REQUEST_FRAME_AUTH_FAILED);
    pair_free(next);
    pair_free(recorded);
}

/* A request sent back to the client must not be accepted as a reply. */
static void rejects_request_in_place_of_reply(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);

    (void)unused;
    send_body(&pair->client, &request_header, NULL, 0);
    assert_int_equal(run_until(pair, &pair->server, REQUEST_LINK_MESSAGE_RECEIVED),
                     REQUEST_LINK_MESSAGE_RECEIVED);
    send_body(&pair->server, &request_header, NULL, 0); /* A request instead of a reply. */
    expect_drop(pair, &pair->client, REQUEST_FRAME_MALFORMED);
}

/* Modifies each byte of a request in turn; the request must never be accepted. */
static void rejects_any_modified_byte(void **unused)
{
    const size_t hello = REQUEST_FRAME_HELLO_BYTES;
    const size_t total_bytes = hello + REQUEST_FRAME_LENGTH_PREFIX_BYTES +
                               REQUEST_FRAME_HEADER_BYTES + REQUEST_CRYPTO_AUTH_TAG_BYTES;

    (void)unused;
    for (size_t i = 0; i < total_bytes; i++) {
        struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
        uint8_t bytes[256];
        size_t used = 0;

        send_body(&pair->client, &request_header, NULL, 0);
        for (int step = 0; step < 8; step++) {
            (void)request_link_process_io(&pair->client);
            const ssize_t got = recv(pair->client_fd, bytes, sizeof(bytes), 0);
            for (ssize_t byte = 0; byte < got; byte++, used++)
                bytes[byte] ^= used == i ? 0x10 : 0;
            if (got > 0)
                (void)send(pair->server_fd, bytes, (size_t)got, MSG_NOSIGNAL);
            if (request_link_process_io(&pair->server) == REQUEST_LINK_FAILED)
                break;
            assert_false(pair->server.input.has_header);
            (void)relay(pair, pair->server_fd, pair->client_fd, 1);
        }
        /*
         * With an increased length field the link waits for more data, which the caller's deadline
         * handles.
         */
        assert_true(pair->server.drop_reason != REQUEST_FRAME_ACCEPTED ||
                    (i >= hello && i < hello + REQUEST_FRAME_LENGTH_PREFIX_BYTES));
        pair_free(pair);
    }
}

static void early_eof_is_reported_as_truncated(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    uint8_t body[100] = {0};

    (void)unused;
    send_body(&pair->client, &request_header, body, sizeof(body));
    assert_int_equal(run_until(pair, &pair->server, REQUEST_LINK_HEADER_RECEIVED),
                     REQUEST_LINK_HEADER_RECEIVED);
    assert_int_equal(shutdown(pair->server_fd, SHUT_WR), 0);
    enum request_link_event event;
    while ((event = request_link_process_io(&pair->server)) == REQUEST_LINK_WOULD_BLOCK)
        ;
    assert_true(event == REQUEST_LINK_FAILED || event == REQUEST_LINK_MESSAGE_RECEIVED);
    pair_free(pair);
    pair = pair_new(&old_key, &old_key, &endpoints);
    assert_int_equal(send(pair->server_fd, "RGRQ", 4, 0), 4);
    assert_int_equal(shutdown(pair->server_fd, SHUT_WR), 0);
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_FAILED);
    assert_int_equal(pair->server.drop_reason, REQUEST_FRAME_TRUNCATED);
    pair_free(pair);
}

static void rejects_oversized_body(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    static uint8_t body[BODY_MAX + 1];

    (void)unused;
    send_body(&pair->client, &request_header, body, sizeof(body));
    expect_drop(pair, &pair->server, REQUEST_FRAME_BAD_LENGTH);
}

/* The length field of a record is not encrypted, so it must be checked against the buffer size. */
static void rejects_invalid_record_length(void **unused)
{
    static const size_t lengths[] = {0, REQUEST_FRAME_HEADER_BYTES_MAX + 1,
                                     REQUEST_FRAME_RECORD_BYTES_MAX, UINT32_MAX};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lengths); i++) {
        struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
        uint8_t length[REQUEST_FRAME_LENGTH_PREFIX_BYTES];

        /* Exchange the hellos. */
        (void)run_until(pair, &pair->server, REQUEST_LINK_HEADER_RECEIVED);
        assert_true(pair->server.input.has_peer_hello);
        request_frame_encode_length(lengths[i], length);
        assert_int_equal(send(pair->server_fd, length, sizeof(length), 0), sizeof(length));
        expect_drop(pair, &pair->server, REQUEST_FRAME_BAD_LENGTH);
    }
}

static void send_record(const struct pair *pair, uint64_t number, const uint8_t *plain,
                        size_t plain_bytes)
{
    uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES + 200 + REQUEST_CRYPTO_AUTH_TAG_BYTES];
    const size_t total_bytes =
        REQUEST_FRAME_LENGTH_PREFIX_BYTES + plain_bytes + REQUEST_CRYPTO_AUTH_TAG_BYTES;

    request_frame_encode_length(plain_bytes, bytes);
    request_crypto_encrypt(&pair->client.session_keys.client_to_server_key, number, plain,
                           plain_bytes, bytes + REQUEST_FRAME_LENGTH_PREFIX_BYTES);
    assert_int_equal(send(pair->server_fd, bytes, total_bytes, 0), total_bytes);
}

/* Even a peer with a valid key must not announce ten bytes and send eleven. */
static void rejects_body_longer_than_announced(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    struct request_frame_header head = request_header;
    uint8_t bytes[REQUEST_FRAME_HEADER_BYTES];
    static const uint8_t body[100];

    (void)unused;
    head.body_bytes = 10;
    request_frame_encode_header(&head, bytes);
    (void)run_until(pair, &pair->server, REQUEST_LINK_HEADER_RECEIVED); /* Exchange the hellos. */
    send_record(pair, 0, bytes, sizeof(bytes));
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_HEADER_RECEIVED);
    send_record(pair, 1, body, 4);
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_WOULD_BLOCK);
    send_record(pair, 2, body, 7);
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_FAILED);
    assert_int_equal(pair->server.drop_reason, REQUEST_FRAME_BAD_LENGTH);
    pair_free(pair);
}

static void validates_hello(void **unused)
{
    static const struct {
        const char *rule;
        uint8_t bytes[8];
        enum request_frame_drop_reason drop;
    } rows[] = {
        {"another protocol", "GET / H", REQUEST_FRAME_BAD_HELLO},
        {"another major version", {'R', 'G', 'R', 'Q', 2, 0}, REQUEST_FRAME_BAD_VERSION},
        {"a later minor version", {'R', 'G', 'R', 'Q', 1, 9}, REQUEST_FRAME_ACCEPTED},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        uint8_t bytes[REQUEST_FRAME_HELLO_BYTES] = {0};
        struct request_frame_hello hello = {0};

        memcpy(bytes, rows[i].bytes, sizeof(rows[i].bytes));
        print_message("%s\n", rows[i].rule);
        assert_int_equal(request_frame_parse_hello(bytes, &hello), rows[i].drop);
    }
    /* An all-zero public key would give a predictable shared secret. */
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    uint8_t zero[REQUEST_FRAME_HELLO_BYTES] = {'R', 'G', 'R', 'Q', 1};
    assert_int_equal(send(pair->server_fd, zero, sizeof(zero), 0), sizeof(zero));
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_FAILED);
    assert_int_equal(pair->server.drop_reason, REQUEST_FRAME_BAD_HELLO);
    pair_free(pair);
}

/*
 * A client of another major version receives the server's hello, which contains the server's
 * version.
 */
static void replies_with_own_version_on_mismatch(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    uint8_t hello[REQUEST_FRAME_HELLO_BYTES] = {'R', 'G', 'R', 'Q',
                                                REQUEST_FRAME_MAJOR_VERSION + 1};

    (void)unused;
    assert_int_equal(send(pair->server_fd, hello, sizeof(hello), 0), sizeof(hello));
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_FAILED);
    assert_int_equal(pair->server.drop_reason, REQUEST_FRAME_BAD_VERSION);
    assert_int_equal(recv(pair->server_fd, hello, sizeof(hello), MSG_DONTWAIT), sizeof(hello));
    assert_int_equal(hello[4], REQUEST_FRAME_MAJOR_VERSION);
    pair_free(pair);
}

/* Writes a header as a version with more or fewer fields would. */
static void write_header_of_length(uint8_t *bytes, size_t length_bytes)
{
    uint8_t ours[REQUEST_FRAME_HEADER_BYTES];

    request_frame_encode_header(&request_header, ours);
    memset(bytes, 0xff, length_bytes);
    memcpy(bytes, ours, MIN(length_bytes, sizeof(ours)));
    bytes[2] = (uint8_t)(length_bytes - 4);
    bytes[3] = (uint8_t)((length_bytes - 4) >> 8);
}

/* The client is one minor version ahead: its hello has that version, and its header is longer. */
static void accepts_newer_minor_version(void **unused)
{
    struct pair *pair = pair_new(&old_key, &old_key, &endpoints);
    uint8_t bytes[REQUEST_FRAME_HEADER_BYTES + 20] = {0};

    (void)unused;
    pair->client.endpoints.client_hello[5] = REQUEST_FRAME_MINOR_VERSION + 1;
    memcpy(pair->client.output.bytes, pair->client.endpoints.client_hello,
           REQUEST_FRAME_HELLO_BYTES);
    (void)run_until(pair, &pair->server, REQUEST_LINK_HEADER_RECEIVED); /* Exchange the hellos. */
    write_header_of_length(bytes, sizeof(bytes));
    send_record(pair, 0, bytes, sizeof(bytes));
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_HEADER_RECEIVED);
    assert_int_equal(pair->server.input.header.uid, request_header.uid);
    assert_int_equal(request_link_process_io(&pair->server), REQUEST_LINK_MESSAGE_RECEIVED);
    pair_free(pair);
}

/* Another version may send a longer or shorter header; the common fields are parsed. */
static void parses_shorter_and_longer_headers(void **unused)
{
    const size_t length_without_timeout = REQUEST_FRAME_HEADER_BYTES - sizeof(uint32_t);
    uint8_t bytes[REQUEST_FRAME_HEADER_BYTES_MAX + 1];
    struct request_frame_header head;

    (void)unused;
    write_header_of_length(bytes, length_without_timeout);
    assert_int_equal(request_frame_parse_header(bytes, length_without_timeout, 10, &head),
                     REQUEST_FRAME_ACCEPTED);
    assert_int_equal(head.uid, request_header.uid);
    assert_int_equal(head.timeout_ms, 0);
    for (size_t length = length_without_timeout + 1; length <= sizeof(bytes); length++) {
        write_header_of_length(bytes, length);
        assert_int_equal(request_frame_parse_header(bytes, length, 10, &head),
                         length < REQUEST_FRAME_HEADER_BYTES ||
                                 length > REQUEST_FRAME_HEADER_BYTES_MAX
                             ? REQUEST_FRAME_MALFORMED
                             : REQUEST_FRAME_ACCEPTED);
    }
    assert_int_equal(head.uid, request_header.uid);
    bytes[1]++;
    assert_int_equal(request_frame_parse_header(bytes, sizeof(bytes), 10, &head),
                     REQUEST_FRAME_BAD_VERSION);
    const struct request_frame_header odd = {.kind = REQUEST_FRAME_KIND_REPLY, .result = INT32_MIN};
    request_frame_encode_header(&odd, bytes);
    assert_int_equal(request_frame_parse_header(bytes, REQUEST_FRAME_HEADER_BYTES, 10, &head),
                     REQUEST_FRAME_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exchanges_bodies_of_any_length),
        cmocka_unit_test(keys_can_be_rotated_node_by_node),
        cmocka_unit_test(rejects_wrong_key_or_endpoints),
        cmocka_unit_test(rejects_replayed_traffic),
        cmocka_unit_test(rejects_request_in_place_of_reply),
        cmocka_unit_test(rejects_any_modified_byte),
        cmocka_unit_test(early_eof_is_reported_as_truncated),
        cmocka_unit_test(rejects_oversized_body),
        cmocka_unit_test(rejects_invalid_record_length),
        cmocka_unit_test(rejects_body_longer_than_announced),
        cmocka_unit_test(validates_hello),
        cmocka_unit_test(accepts_newer_minor_version),
        cmocka_unit_test(replies_with_own_version_on_mismatch),
        cmocka_unit_test(parses_shorter_and_longer_headers),
    };

    if (request_crypto_init() < 0)
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
