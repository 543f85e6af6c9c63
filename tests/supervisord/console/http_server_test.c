/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the HTTP server end to end: it runs in a child process, with well-behaved and misbehaving
 * clients.
 */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/console/http/server.h"
#include "tests/supervisord/reserved_port.h"
#include "tests/supervisord/world_fixture.h"

#define TIMEOUT_MS 10000
#define BIG_BYTES  (1024 * 1024)

static struct world_fixture fixture;
static uint16_t port;
static pid_t server;

static struct address parse_address(const char *text)
{
    struct address address = {0};

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static int serve(int ready_fd, int64_t request_timeout_ns)
{
    struct http_server *http = NULL;
    struct loop *loop = NULL;
    struct err err;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    world_fixture_init(&fixture);
    fixture.settings.metrics.port = port;
    fixture.nodes[1].address = parse_address("127.0.0.2");
    if (loop_new(20 * NS_PER_MS, &loop, &err) < 0 ||
        http_server_open(loop, &fixture.world, &fixture.settings, &http, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    http_server_set_timeout(http, request_timeout_ns);
    if (write(ready_fd, "r", 1) != 1)
        return 1;
    return loop_run(loop);
}

static int start_server(int64_t request_timeout_ns)
{
    int ready[2];
    char byte;

    port = reserve_port();
    assert_int_equal(pipe(ready), 0);
    server = fork();
    assert_true(server >= 0);
    if (server == 0)
        _exit(serve(ready[1], request_timeout_ns));
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return 0;
}

static int start_with_long_timeout(void **state)
{
    (void)state;
    return start_server(60 * NS_PER_S);
}

/* Only tests that depend on the timeout use one that a busy machine could reach. */
static int start_with_short_timeout(void **state)
{
    (void)state;
    return start_server(NS_PER_S);
}

static int stop_server(void **state)
{
    (void)state;
    kill(server, SIGKILL);
    waitpid(server, NULL, 0);
    return 0;
}

static int connect_to(const char *host)
{
    const struct address address = parse_address(host);
    struct sockaddr_in ipv4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ipv4.sin_addr = address_to_in_addr(&address);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&ipv4, sizeof(ipv4)), 0);
    return fd;
}

/*
 * Reads until the server closes the connection. Returns a heap string, which is empty if nothing
 * was sent.
 */
static char *read_until_eof(int fd)
{
    char *text = calloc(1, BIG_BYTES + 1);
    struct pollfd wait = {.fd = fd, .events = POLLIN};
    size_t used = 0;
    ssize_t got = 1;

    assert_non_null(text);
    while (got > 0 && used < BIG_BYTES) {
        assert_int_equal(poll(&wait, 1, TIMEOUT_MS), 1);
        got = recv(fd, text + used, BIG_BYTES - used, 0);
        used += got > 0 ? (size_t)got : 0;
    }
    text[used] = '\0';
    close(fd);
    return text;
}

static char *send_request(const char *request)
{
    const int fd = connect_to("127.0.0.1");

    assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
    return read_until_eof(fd);
}

static void expect(const char *request, const char *status, const char *part)
{
    char *response = send_request(request);

    if (strncmp(response, status, strlen(status)) != 0 || !strstr(response, part))
        print_error("%s\ngot\n%s\n", request, response);
    assert_int_equal(strncmp(response, status, strlen(status)), 0);
    assert_non_null(strstr(response, part));
    free(response);
}

#define REQUEST_END " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"

static void expect_alive(void)
{
    expect("GET /live" REQUEST_END, "HTTP/1.1 200", "\r\n\r\nlive\n");
}

static void test_serves_all_paths(void **state)
{
    (void)state;
    expect_alive();
    expect("GET /metrics" REQUEST_END, "HTTP/1.1 200", "regha_vrrp_state{vrouter=\"registry\"");
    expect("GET / HTTP/1.0\r\n\r\n", "HTTP/1.", "default-src 'none'");
    expect("GET /api/v1/status" REQUEST_END, "HTTP/1.1 200", "{\"info\":{\"node\":\"n2\"");
    expect("GET /active?vrouter=storage" REQUEST_END, "HTTP/1.1 503", "not active");
    expect("GET /active?vrouter=%72egistry&x=%00" REQUEST_END, "HTTP/1.1 200", "active");
    expect("OPTIONS /active" REQUEST_END, "HTTP/1.1 200", "Allow: GET, HEAD, OPTIONS");
    expect("GET /metrics HTTP/1.1\r\nHost: x\r\nAccept: application/openmetrics-text\r\n"
           "Connection: close\r\n\r\n",
           "HTTP/1.1 200", "# EOF\n");
}

static void test_head_response_has_no_body(void **state)
{
    char *response = send_request("HEAD /live" REQUEST_END);

    (void)state;
    assert_non_null(strstr(response, "HTTP/1.1 200"));
    assert_non_null(strstr(response, "Content-Length: 5\r\n"));
    assert_string_equal(strstr(response, "\r\n\r\n"), "\r\n\r\n");
    free(response);
}

static void test_listens_on_node_address(void **state)
{
    const int fd = connect_to("127.0.0.2");
    char *response;

    (void)state;
    assert_true(send(fd, "GET /live" REQUEST_END, strlen("GET /live" REQUEST_END), MSG_NOSIGNAL) >
                0);
    response = read_until_eof(fd);
    assert_non_null(strstr(response, "200 OK"));
    free(response);
}

static void test_serves_pipelined_requests(void **state)
{
    char *response =
        send_request("GET /live HTTP/1.1\r\nHost: x\r\n\r\nGET /ready HTTP/1.1\r\nHost: "
                     "x\r\n\r\nGET /active" REQUEST_END);

    (void)state;
    assert_non_null(strstr(response, "live\nHTTP/1.1 200 OK"));
    assert_non_null(strstr(response, "ready\nHTTP/1.1 200 OK"));
    assert_non_null(strstr(response, "\nactive\n"));
    free(response);
}

static void test_rejects_bad_path_method_or_body(void **state)
{
    (void)state;
    expect("GET /nothing" REQUEST_END, "HTTP/1.1 404", "page not found");
    expect("DELETE /metrics" REQUEST_END, "HTTP/1.1 405", "Allow: GET, HEAD\r\n");
    expect("BREW /metrics" REQUEST_END, "HTTP/1.1 405", "use GET or HEAD");
    expect("POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbody", "HTTP/1.1 413",
           "must not have a body");
    expect("GET /live HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\nbegin", "HTTP/1.1 413",
           "must not have a body");
    expect("GET /live HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n", "HTTP/1.1 413",
           "must not have a body");
}

/* Sends a request of BIG_BYTES, or as much of it as the server accepts. */
static void expect_oversized_rejected(const char *start, const char *status)
{
    char *big = malloc(BIG_BYTES), *response;
    const int fd = connect_to("127.0.0.1");

    assert_non_null(big);
    memset(big, 'a', BIG_BYTES);
    memcpy(big, start, strlen(start));
    (void)send(fd, big, BIG_BYTES, MSG_NOSIGNAL); /* The server may reset the connection midway. */
    response = read_until_eof(fd);
    print_message("%.40s... -> %.30s\n", start, response);
    /*
     * The reset may arrive before the response is read; what matters is that the connection ends
     * quickly.
     */
    if (response[0] != '\0' && strncmp(response, status, strlen(status)) != 0)
        fail_msg("%s", response);
    free(response);
    free(big);
}

static void test_rejects_oversized_requests(void **state)
{
    (void)state;
    expect_oversized_rejected("GET /", "HTTP/1.1 4");
    expect_oversized_rejected("GET / HTTP/1.1\r\nHost: x\r\nX-Long: ", "HTTP/1.1 4");
    expect_oversized_rejected("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1048000\r\n\r\n",
                              "HTTP/1.1 413");
    expect_oversized_rejected("\0\1\2\3", "HTTP/1.1 4");
    expect_alive();
}

/* Trickling bytes does not keep a connection open, because the timeout covers the whole request. */
static void test_disconnects_slow_client(void **state)
{
    static const char request[] = "GET /live HTTP/1.1\r\nX-A: ";
    struct pollfd wait = {.fd = connect_to("127.0.0.1"), .events = POLLIN};
    size_t sent = 0;
    char response;

    (void)state;
    while (sent < 500 && poll(&wait, 1, 20) == 0) {
        const char byte = sent < sizeof(request) - 1 ? request[sent] : 'a'; /* An endless header. */

        if (send(wait.fd, &byte, 1, MSG_NOSIGNAL) != 1)
            break;
        sent++;
    }
    assert_true(recv(wait.fd, &response, 1, MSG_DONTWAIT) <= 0); /* Closed without a response. */
    close(wait.fd);
    assert_true(sent > 0 && sent < 200);
    expect_alive();
}

/*
 * Retries, because the per-host limit is exceeded until the server notices the closed connections.
 */
static void expect_alive_soon(void)
{
    bool alive = false;

    for (int i = 0; i < 500 && !alive; i++) {
        char *response = send_request("GET /live" REQUEST_END);

        alive = strstr(response, "200 OK") != NULL;
        free(response);
        (void)poll(NULL, 0, alive ? 0 : 20);
    }
    assert_true(alive);
}

/*
 * Opens more idle connections than one host is allowed: all are closed, and later requests are
 * served.
 */
static void test_closes_idle_connections(void **state)
{
    int fds[100];

    (void)state;
    for (int i = 0; i < 100; i++)
        fds[i] = connect_to(i % 2 ? "127.0.0.1" : "127.0.0.2");
    for (int i = 0; i < 100; i++) {
        char *response = read_until_eof(fds[i]);

        assert_string_equal(response, "");
        free(response);
    }
    expect_alive_soon();
}

static void test_survives_early_disconnects(void **state)
{
    static const char request[] = "GET /metrics" REQUEST_END;

    (void)state;
    for (size_t i = 0; i < 60; i++) {
        const int fd = connect_to("127.0.0.1");
        const struct linger reset_on_close = {1, 0};

        (void)send(fd, request, i % sizeof(request), MSG_NOSIGNAL);
        if (i % 3 == 0)
            (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset_on_close, sizeof(reset_on_close));
        close(fd);
    }
    expect_alive_soon();
}

/* A reload keeps unchanged listeners, closes removed ones, and changes nothing if a bind fails. */
static void test_reload_updates_listeners(void **state)
{
    struct settings other;
    struct http_server *http = NULL;
    struct loop *loop = NULL;
    struct err err;

    (void)state;
    world_fixture_init(&fixture);
    fixture.nodes[1].address = parse_address("127.0.0.2");
    fixture.settings.metrics.port = reserve_port();
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(http_server_open(loop, &fixture.world, &fixture.settings, &http, &err), 0);
    other = fixture.settings;
    assert_int_equal(http_server_apply_settings(http, &other, &err), 0);
    other.metrics.port = port; /* In use by the server in the child process. */
    assert_int_equal(http_server_apply_settings(http, &other, &err), -EADDRINUSE);
    assert_non_null(strstr(err.text, "cannot bind the metrics listener to 127.0.0.1 port"));
    other.self_index = SETTINGS_NO_NODE;
    other.metrics.port = fixture.settings.metrics.port;
    assert_int_equal(http_server_apply_settings(http, &other, &err), 0);
    other.metrics.port = 0;
    assert_int_equal(http_server_apply_settings(http, &other, &err), 0);
    assert_int_equal(http_server_apply_settings(http, &fixture.settings, &err), 0);
    http_server_close(http);
    loop_free(loop);
    expect_alive();
}

/* An IPv4 or IPv6 address that is not yet assigned to this host can still be bound. */
static void test_binds_nonlocal_address(void **state)
{
    static const char *const addresses[] = {"192.0.2.77", "fd00:7::77"};

    (void)state;
    for (int i = 0; i < 2; i++) {
        const struct address address = parse_address(addresses[i]);
        struct err err = {""};
        const int fd = http_server_listen(&address, port, &err);

        if (fd == -EAFNOSUPPORT)
            continue; /* The kernel has no IPv6. */
        if (fd < 0)
            print_error("%s\n", err.text);
        assert_true(fd >= 0);
        close(fd);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start_with_long_timeout, stop_server)
#define TIMEOUT_TEST(name)                                                                         \
    cmocka_unit_test_setup_teardown(name, start_with_short_timeout, stop_server)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_serves_all_paths),
        TEST(test_head_response_has_no_body),
        TEST(test_listens_on_node_address),
        TEST(test_serves_pipelined_requests),
        TEST(test_rejects_bad_path_method_or_body),
        TEST(test_rejects_oversized_requests),
        TIMEOUT_TEST(test_disconnects_slow_client),
        TIMEOUT_TEST(test_closes_idle_connections),
        TIMEOUT_TEST(test_survives_early_disconnects),
        TEST(test_reload_updates_listeners),
        TEST(test_binds_nonlocal_address),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
