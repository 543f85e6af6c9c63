/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests join tokens, and fetching their tickets from a request server on a loopback address. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/macro.h"
#include "base/wall_clock.h"
#include "supervisord/cluster/join_server.h"
#include "supervisord/cluster/request_server.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/tools/admin/nodes/ticket.h"
#include "tests/supervisord/reserved_port.h"

#define SERVER        "127.0.0.2"
#define CLIENT        "127.0.0.1" /* The source address that the kernel chooses. */
#define PEER          "127.0.0.3"
#define PAYLOAD_BYTES 300000
#define TIMEOUT_S     30

static const uint8_t cluster_key[1][32] = {{1, 2, 3}};

struct fixture {
    char dir[32];
    struct settings_node nodes[2];
    struct admin_ticket_params params;
    pid_t server_pid;
    uint8_t payload[PAYLOAD_BYTES];
    struct admin_join_token token;
    struct err err;
};

static struct address parse_address(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static int bind_socket(const char *text)
{
    const struct address address = parse_address(text);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_storage local;

    assert_int_equal(
        bind(fd, (struct sockaddr *)&local, address_to_sockaddr(&address, 0, 0, &local)), 0);
    return fd;
}

static struct request_transport *new_node(struct fixture *fixture, struct loop *loop, int index)
{
    const struct settings settings = {.self_index = index,
                                      .node_count = 2,
                                      .nodes = fixture->nodes,
                                      .cluster.port = fixture->params.port};
    struct request_transport *transport;

    assert_int_equal(request_transport_new(loop, NULL, NULL, &transport, &fixture->err), 0);
    request_transport_set_ticket_dir(transport, fixture->dir);
    request_transport_apply_settings(transport, &settings, cluster_key, 1);
    return transport;
}

/* Runs node SERVER in a child process, in a cluster whose other node is `peer`. */
static void start_server(struct fixture *fixture, const char *peer)
{
    struct loop *loop;
    int ready[2];
    char byte;

    fixture->nodes[0].address = fixture->params.server;
    fixture->nodes[1].address = parse_address(peer);
    assert_int_equal(pipe(ready), 0);
    fixture->server_pid = fork();
    if (fixture->server_pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        assert_int_equal(loop_new(NS_PER_S, &loop, &fixture->err), 0);
        (void)new_node(fixture, loop, 0);
        close(ready[1]);
        _exit(loop_run(loop));
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 0);
    close(ready[0]);
}

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));

    snprintf(fixture->dir, sizeof(fixture->dir), "/tmp/regha-tickets-XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    fixture->params = (struct admin_ticket_params){.dirs = {fixture->dir, fixture->dir},
                                                   .reader_group = getegid(),
                                                   .server = parse_address(SERVER),
                                                   .port = reserve_port()};
    for (size_t i = 0; i < PAYLOAD_BYTES; i++)
        fixture->payload[i] = (uint8_t)(i % 251);
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;

    if (fixture->server_pid > 0) {
        (void)kill(fixture->server_pid, SIGKILL);
        (void)waitpid(fixture->server_pid, NULL, 0);
    }
    admin_ticket_revoke_all(fixture->dir);
    char pattern[64];
    glob_t records = {.gl_pathc = 0};
    snprintf(pattern, sizeof(pattern), "%s/*-*", fixture->dir);
    (void)glob(pattern, 0, NULL, &records);
    for (size_t i = 0; i < records.gl_pathc; i++)
        (void)unlink(records.gl_pathv[i]);
    globfree(&records);
    const int r = rmdir(fixture->dir);
    free(fixture);
    return r;
}

static void issue(struct fixture *fixture, const char *address, int lifetime_s)
{
    fixture->params.header = (struct join_frame_header){
        .expires_at_s = (uint32_t)(wall_clock_ns() / NS_PER_S + lifetime_s),
        .address_count = 1,
        .addresses = {parse_address(address)}};
    assert_int_equal(admin_ticket_issue(&fixture->params, fixture->payload, PAYLOAD_BYTES,
                                        &fixture->token, &fixture->err),
                     0);
}

static void expect_payload(struct fixture *fixture)
{
    uint8_t *payload;
    size_t length;

    assert_int_equal(admin_ticket_fetch(&fixture->token, &payload, &length, &fixture->err), 0);
    assert_int_equal(length, PAYLOAD_BYTES);
    assert_memory_equal(payload, fixture->payload, length);
    free(payload);
}

static void expect_refusal(struct fixture *fixture, int result, const char *message)
{
    uint8_t *payload;
    size_t length;

    assert_int_equal(admin_ticket_fetch(&fixture->token, &payload, &length, &fixture->err), result);
    assert_non_null(strstr(fixture->err.text, message));
}

static void token_round_trips_and_detects_damage(void **state)
{
    static const char *const servers[] = {"10.0.0.11", "fd00::11"};
    static const size_t lengths[] = {47, 63};
    char text[ADMIN_JOIN_TOKEN_TEXT_BYTES], padded[2 * ADMIN_JOIN_TOKEN_TEXT_BYTES];
    struct admin_join_token parsed;
    struct err err;

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        const struct admin_join_token token = {parse_address(servers[i]), 9652, 1800000000, {7, 8}};

        admin_join_token_format(&token, text);
        assert_int_equal(strlen(text), lengths[i]);
        snprintf(padded, sizeof(padded), "reghactl setup --join - <<<'%s'\r\n", text);
        assert_int_equal(admin_join_token_parse(padded, &parsed, &err), 0);
        assert_true(address_is_same(&parsed.server, &token.server));
        assert_int_equal(parsed.port, token.port);
        assert_int_equal(parsed.expires_at_s, token.expires_at_s);
        assert_memory_equal(parsed.secret, token.secret, sizeof(token.secret));
        for (size_t length = 0; length < lengths[i]; length++) {
            snprintf(padded, sizeof(padded), "%.*s", (int)length, text);
            assert_int_equal(admin_join_token_parse(padded, &parsed, &err), -EINVAL);
        }
        text[12] = text[12] == 'x' ? 'y' : 'x';
        assert_int_equal(admin_join_token_parse(text, &parsed, &err), -EINVAL);
        assert_non_null(strstr(err.text, "mistyped"));
    }
}

static void serves_a_listed_node_repeatedly(void **state)
{
    start_server(*state, CLIENT);
    issue(*state, CLIENT, 3600);
    expect_payload(*state);
    expect_payload(*state);
}

static void revoke_from(struct fixture *fixture, const char *source, const char *address)
{
    const struct address from = parse_address(source), revoked = parse_address(address);

    assert_int_equal(
        admin_ticket_revoke_at(&fixture->params.server, fixture->params.port, &from, &revoked), 0);
}

static void only_the_node_or_a_peer_revokes_a_ticket(void **state)
{
    struct fixture *fixture = *state;

    start_server(fixture, PEER);
    issue(fixture, CLIENT, 3600);
    revoke_from(fixture, "127.0.0.9", CLIENT);
    revoke_from(fixture, PEER, PEER);
    expect_payload(fixture);
    revoke_from(fixture, CLIENT, CLIENT);
    expect_refusal(fixture, -EALREADY, "already been used");
    revoke_from(fixture, PEER, CLIENT);
    expect_refusal(fixture, -ENOKEY, "a newer one exists");
}

static void a_new_token_supersedes_the_old_one(void **state)
{
    struct fixture *fixture = *state;

    start_server(fixture, CLIENT);
    issue(fixture, CLIENT, 3600);
    const struct admin_join_token old = fixture->token;
    issue(fixture, CLIENT, 3600);
    expect_payload(fixture);
    fixture->token = old;
    expect_refusal(fixture, -ENOKEY, "a newer one exists");
}

static void refuses_another_address(void **state)
{
    start_server(*state, PEER);
    issue(*state, PEER, 3600);
    expect_refusal(*state, -EACCES, "issued for " PEER ", not for this host's address " CLIENT);
}

static void refuses_an_expired_token_also_after_its_removal(void **state)
{
    struct fixture *fixture = *state;

    start_server(fixture, CLIENT);
    issue(fixture, CLIENT, -1);
    expect_refusal(fixture, -EKEYEXPIRED, "has expired");
    admin_ticket_revoke_all(fixture->dir);
    expect_refusal(fixture, -EKEYEXPIRED, "has expired");
}

static void refuses_a_revoked_token(void **state)
{
    struct fixture *fixture = *state;

    start_server(fixture, PEER);
    issue(fixture, CLIENT, 3600);
    admin_ticket_revoke_all(fixture->dir);
    expect_refusal(fixture, -ENOKEY, "no longer valid");
}

static void names_an_unreachable_server(void **state)
{
    issue(*state, CLIENT, 3600);
    expect_refusal(*state, -ECONNREFUSED, "cannot reach " SERVER " on TCP port");
}

static void ticket_is_encrypted_and_authenticated(void **state)
{
    struct fixture *fixture = *state;
    char path[PATH_MAX];
    struct file file;

    start_server(fixture, CLIENT);
    issue(fixture, CLIENT, 3600);
    const struct join_frame_id id = admin_join_token_derive_ticket_id(&fixture->token);
    join_server_format_ticket_path(fixture->dir, &id, path);
    assert_int_equal(file_read(path, 2 * PAYLOAD_BYTES, &file, &fixture->err), 0);
    assert_null(memmem(file.bytes, file.length_bytes, fixture->payload, 16));
    assert_null(memmem(file.bytes, file.length_bytes, fixture->token.secret, 16));
    file.bytes[file.length_bytes / 2] ^= 1;
    const struct file_replace_params params = {.path = path, .mode = 0600};
    assert_int_equal(file_replace(AT_FDCWD, &params, file.bytes, file.length_bytes), 0);
    file_free(&file);
    expect_refusal(fixture, -EBADMSG, "not encrypted with this token");
}

static void stop_loop_with_result(void *owner, const struct request_reply *reply,
                                  struct monotime now)
{
    (void)now;
    loop_stop(owner, reply->result);
}

static void expect_echo(struct fixture *fixture)
{
    struct loop *loop;

    assert_int_equal(loop_new(NS_PER_S, &loop, &fixture->err), 0);
    struct request_transport *peer = new_node(fixture, loop, 1);
    const struct outgoing_request echo = {.type = REQUEST_TYPE_ECHO,
                                          .deadline =
                                              monotime_add(monotime_now(), TIMEOUT_S * NS_PER_S),
                                          .on_reply = stop_loop_with_result,
                                          .owner = loop};
    assert_int_equal(request_transport_send(peer, &echo), 0);
    assert_int_equal(loop_run(loop), 0);
    request_transport_free(peer);
    loop_free(loop);
}

static void idle_connections_block_neither_requests_nor_joins(void **state)
{
    struct fixture *fixture = *state;
    struct pollfd idle[REQUEST_SERVER_CONNECTIONS_MAX + JOIN_SERVER_CONNECTIONS_MAX];
    struct sockaddr_storage server;
    const socklen_t length =
        address_to_sockaddr(&fixture->params.server, fixture->params.port, 0, &server);

    start_server(fixture, PEER);
    issue(fixture, CLIENT, 3600);
    for (size_t i = 0; i < ARRAY_SIZE(idle); i++) {
        idle[i] = (struct pollfd){.fd = bind_socket("127.0.0.9"), .events = POLLIN};
        assert_int_equal(connect(idle[i].fd, (struct sockaddr *)&server, length), 0);
    }
    expect_echo(fixture);
    expect_payload(fixture);
    /* The server has closed all but the newest connections. */
    assert_true(poll(idle, ARRAY_SIZE(idle), 0) >= REQUEST_SERVER_CONNECTIONS_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(idle); i++)
        close(idle[i].fd);
}

#define FIXTURE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token_round_trips_and_detects_damage),
        FIXTURE_TEST(serves_a_listed_node_repeatedly),
        FIXTURE_TEST(only_the_node_or_a_peer_revokes_a_ticket),
        FIXTURE_TEST(a_new_token_supersedes_the_old_one),
        FIXTURE_TEST(refuses_another_address),
        FIXTURE_TEST(refuses_an_expired_token_also_after_its_removal),
        FIXTURE_TEST(refuses_a_revoked_token),
        FIXTURE_TEST(names_an_unreachable_server),
        FIXTURE_TEST(ticket_is_encrypted_and_authenticated),
        FIXTURE_TEST(idle_connections_block_neither_requests_nor_joins),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
