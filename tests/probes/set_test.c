/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests complete probes against well-behaved and misbehaving servers. Each attempt must end by its
 * deadline with the right reason, and must not block the event loop for 20 ms.
 */
#include <dirent.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/message.h"
#include "tests/probes/server.h"

#define STALL_NS       (20 * NS_PER_MS)
#define TEST_TIMEOUT_S 20
/* Only attempts that must time out use a timeout that a busy machine could reach. */
#define SHORT_TIMEOUT_NS (300 * NS_PER_MS)
/* The whole machine can stall, so only a stall that occurs on every try counts. */
#define TRIES 4
/* A stall between two callbacks is never the probes' fault, so it does not use up a try. */
#define DISTURBED_RUNS_MAX 20

struct fixture {
    struct loop *loop;
    struct probe_set *set;
    struct loop_timer timeout;
    uint64_t ended, health_changes;
    bool (*is_done)(struct fixture *fixture);
    void (*on_ended)(struct fixture *fixture, const struct probe_state *state, struct monotime now);
};

static void handle_test_timeout(struct loop_timer *timer, struct monotime now)
{
    struct fixture *const fixture = timer->owner;

    (void)now;
    for (size_t i = 0; i < probe_set_count(fixture->set); i++) {
        const struct probe_state *const state = probe_set_get_state(fixture->set, i);
        print_message("%s: %s, %lu attempts: %s\n", state->params.name,
                      probe_health_name(state->health), (unsigned long)state->attempt_count,
                      state->text);
    }
    loop_stop(fixture->loop, 1);
}

static void handle_ended(void *owner, const struct probe_state *state, bool health_changed,
                         struct monotime now)
{
    struct fixture *const fixture = owner;

    fixture->ended++;
    fixture->health_changes += health_changed;
    if (fixture->on_ended != NULL)
        fixture->on_ended(fixture, state, now);
    if (fixture->is_done(fixture))
        loop_stop(fixture->loop, 0);
}

static void fixture_open(struct fixture *fixture)
{
    struct err err;

    memset(fixture, 0, sizeof(*fixture));
    assert_int_equal(loop_new(STALL_NS, &fixture->loop, &err), 0);
    assert_int_equal(probe_set_new(fixture->loop, handle_ended, fixture, &fixture->set, &err), 0);
    loop_timer_init(&fixture->timeout, "patience", handle_test_timeout, fixture);
}

static void fixture_close(struct fixture *fixture)
{
    probe_set_free(fixture->set);
    loop_timer_cancel(fixture->loop, &fixture->timeout);
    loop_free(fixture->loop);
}

/* Runs the loop until `is_done`, which is checked after each attempt. Fails the test on timeout. */
static void fixture_run(struct fixture *fixture, bool (*is_done)(struct fixture *fixture))
{
    fixture->is_done = is_done;
    loop_timer_set(fixture->loop, &fixture->timeout,
                   monotime_add(monotime_now(), TEST_TIMEOUT_S * NS_PER_S));
    assert_int_equal(loop_run(fixture->loop), 0);
}

__attribute__((format(printf, 3, 4))) static struct probe_params
make_params(const char *name, enum probe_type type, const char *url, ...)
{
    struct probe_params params = {.type = (uint8_t)type,
                                  .status_range_count = 1,
                                  .status_ranges = {{200, 299}},
                                  .tls_verify = true,
                                  .interval_ns = 60 * NS_PER_S,
                                  .timeout_ns = 10 * NS_PER_S,
                                  .rise = 2,
                                  .fall = 3};
    va_list args;

    snprintf(params.name, sizeof(params.name), "%s", name);
    va_start(args, url);
    vsnprintf(params.url, sizeof(params.url), url, args);
    va_end(args);
    return params;
}

static void apply_params(struct fixture *fixture, const struct probe_params *params, size_t count)
{
    struct err err;

    if (probe_set_reconfigure(fixture->set, params, count, &err) < 0)
        fail_msg("%s", err.text);
}

static size_t count_open_fds(void)
{
    DIR *const dir = opendir("/proc/self/fd");
    size_t count = 0;

    assert_non_null(dir);
    while (readdir(dir) != NULL)
        count++;
    closedir(dir);
    return count;
}

static const struct page registry_pages[] = {
    {"/v2/regha/", "HTTP/1.1 404 Not Found\r\nDocker-Distribution-Api-Version: registry/2.0\r\n"
                   "Content-Length: 48\r\n\r\n"
                   "{\"errors\":[{\"code\":\"NAME_UNKNOWN\",\"detail\":{}}]}"},
    {"/v2/ ", "HTTP/1.1 200 OK\r\nDocker-Distribution-Api-Version: registry/2.0\r\n"
              "Content-Length: 2\r\n\r\n{}"},
    {"", "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"},
};

static const struct page minio_pages[] = {
    {"/minio/health/cluster ", "HTTP/1.1 200 OK\r\nServer: MinIO\r\nX-Minio-Write-Quorum: 3\r\n"
                               "Content-Length: 0\r\n\r\n"},
    {"/minio/health/live ", "HTTP/1.1 200 OK\r\nServer: MinIO\r\nX-Minio-Server-Status: offline\r\n"
                            "Content-Length: 0\r\n\r\n"},
    {"", "HTTP/1.1 503 Service Unavailable\r\nServer: MinIO\r\nContent-Length: 0\r\n\r\n"},
};

static const struct page redirect_page[] = {
    {"", "HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n"}};

static const struct {
    const char *description;
    enum behavior behavior;
    const struct page *pages;
    enum probe_type type;
    enum probe_minio_check check;
    const char *scheme;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text; /* Expected prefix of the verdict's text. */
} rows[] = {
    {"a registry", BEHAVIOR_RESPOND, registry_pages, PROBE_TYPE_REGISTRY, 0, "http",
     PROBE_OUTCOME_SUCCESS, PROBE_REASON_NONE, "HTTP 404 in "},
    {"MinIO, write quorum", BEHAVIOR_RESPOND, minio_pages, PROBE_TYPE_MINIO,
     PROBE_MINIO_CHECK_CLUSTER, "http", PROBE_OUTCOME_SUCCESS, PROBE_REASON_NONE, "HTTP 200 in "},
    {"MinIO, offline", BEHAVIOR_RESPOND, minio_pages, PROBE_TYPE_MINIO, PROBE_MINIO_CHECK_LIVE,
     "http", PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_CONTENT, "HTTP 200 in "},
    {"MinIO, read quorum lost", BEHAVIOR_RESPOND, minio_pages, PROBE_TYPE_MINIO,
     PROBE_MINIO_CHECK_CLUSTER_READ, "http", PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_STATUS,
     "HTTP 503 in "},
    {"no registry", BEHAVIOR_RESPOND, minio_pages, PROBE_TYPE_REGISTRY, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_STATUS, "HTTP 503 in "},
    {"a port", BEHAVIOR_SILENCE, NULL, PROBE_TYPE_TCP, 0, "tcp", PROBE_OUTCOME_SUCCESS,
     PROBE_REASON_NONE, "connected in "},
    {"a redirect is not followed", BEHAVIOR_RESPOND, redirect_page, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_STATUS, "HTTP 302 in "},
    {"silence", BEHAVIOR_SILENCE, NULL, PROBE_TYPE_HTTP, 0, "http", PROBE_OUTCOME_FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no response in 300 ms"},
    {"silence says nothing of a cluster", BEHAVIOR_SILENCE, NULL, PROBE_TYPE_MINIO,
     PROBE_MINIO_CHECK_CLUSTER, "http", PROBE_OUTCOME_UNKNOWN, PROBE_REASON_TIMEOUT,
     "connected, but no response in 300 ms; "},
    {"not even accepted", BEHAVIOR_NO_ACCEPT, NULL, PROBE_TYPE_REGISTRY, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_TIMEOUT, "connected, but no response in 300 ms"},
    {"reset", BEHAVIOR_RESET, NULL, PROBE_TYPE_HTTP, 0, "http", PROBE_OUTCOME_FAILURE,
     PROBE_REASON_CONNECTION_RESET, "connection closed before the response was complete"},
    {"cut in the middle", BEHAVIOR_TRUNCATE, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_CONNECTION_RESET,
     "connection closed before the response was complete"},
    {"headers without end", BEHAVIOR_ENDLESS_HEADERS, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_CONTENT, "the response headers are too long"},
    {"a header line without end", BEHAVIOR_ENDLESS_LINE, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_CONTENT, "the response headers are too long"},
    {"1xx without end", BEHAVIOR_ENDLESS_1XX, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_CONTENT, "the response headers are too long"},
    {"a long body is not read to its end", BEHAVIOR_ENDLESS_BODY, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_SUCCESS, PROBE_REASON_NONE, "HTTP 200 in "},
    {"headers byte by byte", BEHAVIOR_DRIP_HEADERS, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_TIMEOUT,
     "HTTP 200, but the body did not complete in 300 ms"},
    {"a body byte by byte", BEHAVIOR_DRIP_BODY, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_TIMEOUT,
     "HTTP 200, but the body did not complete in 300 ms"},
    {"another protocol", BEHAVIOR_SSH_BANNER, NULL, PROBE_TYPE_HTTP, 0, "http",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_BAD_CONTENT, "the response is not HTTP"},
    {"no TLS", BEHAVIOR_GARBAGE, NULL, PROBE_TYPE_HTTP, 0, "https", PROBE_OUTCOME_FAILURE,
     PROBE_REASON_TLS_ERROR, "TLS failed: "},
    {"a handshake that hangs", BEHAVIOR_SILENCE, NULL, PROBE_TYPE_HTTP, 0, "https",
     PROBE_OUTCOME_FAILURE, PROBE_REASON_TIMEOUT, "connected, but no TLS handshake"},
};

#define ROWS ARRAY_SIZE(rows)

static bool have_all_run(struct fixture *fixture)
{
    for (size_t i = 0; i < probe_set_count(fixture->set); i++)
        if (probe_set_get_state(fixture->set, i)->attempt_count == 0)
            return false;
    return true;
}

static bool has_expected_verdict(size_t i, const struct probe_state *state)
{
    return state->outcome == rows[i].outcome && state->reason == rows[i].reason &&
           strncmp(state->text, rows[i].text, strlen(rows[i].text)) == 0;
}

/*
 * The probe notices only a stall that delays its timeout. A stall that ends before the timeout can
 * leave the attempt at an earlier stage. Such a stall makes both drip timers of the servers late.
 */
static bool was_disturbed_by_stall(const struct fixture *fixture, size_t i)
{
    const struct probe_state *const state = probe_set_get_state(fixture->set, i);

    if (strstr(state->text, "inconclusive: reghad stalled"))
        return true;
    return rows[i].reason == PROBE_REASON_TIMEOUT && state->reason == PROBE_REASON_TIMEOUT &&
           !has_expected_verdict(i, state) &&
           loop_get_timer_lateness(fixture->loop)->sum_ns > SHORT_TIMEOUT_NS / 2;
}

static void check_row(size_t i, const struct probe_state *state)
{
    if (!has_expected_verdict(i, state))
        fail_msg("%s: outcome %d, reason %s: %s", rows[i].description, (int)state->outcome,
                 probe_verdict_reason_name(state->reason), state->text);
    /* The attempt must end by its timeout, plus a margin for scheduling delays. */
    if (state->duration_ns > state->params.timeout_ns + NS_PER_S)
        fail_msg("%s: ended after %ld ms", rows[i].description,
                 (long)(state->duration_ns / NS_PER_MS));
}

/* Returns false if a stall has disturbed a verdict. */
static bool run_rows(struct loop_stalls *ret_stalls)
{
    struct server *const servers = calloc(ROWS, sizeof(struct server));
    struct probe_params params[ROWS];
    struct fixture fixture;
    bool is_inconclusive = false;

    fixture_open(&fixture);
    for (size_t i = 0; i < ROWS; i++) {
        char name[16];

        server_open(&servers[i], fixture.loop, rows[i].behavior, rows[i].pages);
        snprintf(name, sizeof(name), "row-%zu", i);
        params[i] =
            make_params(name, rows[i].type, "%s://127.0.0.1:%d", rows[i].scheme, servers[i].port);
        params[i].minio_check = (uint8_t)rows[i].check;
        if (rows[i].reason == PROBE_REASON_TIMEOUT)
            params[i].timeout_ns = SHORT_TIMEOUT_NS;
    }
    apply_params(&fixture, params, ROWS);
    fixture_run(&fixture, have_all_run);
    for (size_t i = 0; i < ROWS; i++) {
        const struct probe_state *const state = probe_set_get_state(fixture.set, i);

        if (was_disturbed_by_stall(&fixture, i)) {
            print_message("%s: disturbed by a stall: %s\n", rows[i].description, state->text);
            is_inconclusive = true;
        } else {
            check_row(i, state);
        }
        assert_true(servers[i].max_open <= 1);
        server_close(&servers[i]);
    }
    *ret_stalls = *loop_stalls(fixture.loop);
    fixture_close(&fixture);
    free(servers);
    return !is_inconclusive;
}

static struct loop_stalls run_rows_until_undisturbed(void)
{
    struct loop_stalls stalls;

    for (int run = 1; !run_rows(&stalls) && stalls.count == 0; run++)
        if (run == DISTURBED_RUNS_MAX)
            fail_msg("a verdict was inconclusive or wrong in each of %d runs; see above", run);
    return stalls;
}

static void test_verdict_for_each_server_behavior(void **unused)
{
    struct loop_stalls stalls = {.count = 1};
    const size_t before = count_open_fds();

    (void)unused;
    /* If real-time priority is permitted, no other process can preempt a callback. */
    (void)sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK,
                             &(struct sched_param){.sched_priority = 1});
    for (int try = 0; try < TRIES && stalls.count > 0; try++) {
        stalls = run_rows_until_undisturbed();
        assert_int_equal(count_open_fds(), before);
    }
    (void)sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &(struct sched_param){0});
    if (stalls.count > 0)
        fail_msg("%s took %ld ms", stalls.slowest_handler_name,
                 (long)(stalls.longest_stall_ns / NS_PER_MS));
}

static void test_reports_refused_and_unreachable(void **unused)
{
    struct fixture fixture;
    struct server server;
    const struct probe_params params[] = {
        make_params("refused", PROBE_TYPE_HTTP, "http://127.0.0.1:1"),
        make_params("refused-tcp", PROBE_TYPE_TCP, "tcp://127.0.0.1:1"),
        make_params("refused-v6", PROBE_TYPE_HTTP, "http://[::1]:1"),
        make_params("cluster", PROBE_TYPE_MINIO, "http://127.0.0.1:1"),
        make_params("broadcast", PROBE_TYPE_HTTP, "http://255.255.255.255:1"),
    };

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_SILENCE, NULL);
    apply_params(&fixture, params, 5);
    fixture_run(&fixture, have_all_run);
    for (size_t i = 0; i < 5; i++) {
        const struct probe_state *const state = probe_set_get_state(fixture.set, i);
        assert_int_equal(state->outcome, PROBE_OUTCOME_FAILURE);
        assert_int_equal(state->failure_counts[state->reason], 1);
        if (strcmp(state->params.name, "broadcast") == 0)
            assert_int_equal(state->reason, PROBE_REASON_UNREACHABLE);
        else if (strcmp(state->params.name, "refused-v6") != 0 /* The host may have no IPv6. */)
            assert_string_equal(state->text, "connection refused");
    }
    server_close(&server);
    fixture_close(&fixture);
}

static bool have_three_ended(struct fixture *fixture)
{
    return fixture->ended == 3;
}

/* Probes that are added together start staggered, and their start delay is recorded. */
static void test_staggers_initial_attempts(void **unused)
{
    const struct probe_params params[] = {
        make_params("first", PROBE_TYPE_HTTP, "http://127.0.0.1:1"),
        make_params("second", PROBE_TYPE_HTTP, "http://127.0.0.1:1"),
        make_params("third", PROBE_TYPE_HTTP, "http://127.0.0.1:1"),
    };
    struct monotime due[3];
    struct fixture fixture;

    (void)unused;
    fixture_open(&fixture);
    apply_params(&fixture, params, 3);
    fixture_run(&fixture, have_three_ended);
    for (size_t i = 0; i < 3; i++) {
        const struct probe_state *const state = probe_set_find_state(fixture.set, params[i].name);
        assert_true(state->start_delay_ns >= 0);
        due[i] = monotime_add(state->attempt_started_at, -state->start_delay_ns);
    }
    assert_int_equal(monotime_since(due[0], due[1]), 200 * NS_PER_US);
    assert_int_equal(monotime_since(due[1], due[2]), 200 * NS_PER_US);
    assert_int_equal(probe_set_get_start_delay_histogram(fixture.set)->count, 3);
    fixture_close(&fixture);
}

static void test_fd_exhaustion_is_inconclusive(void **unused)
{
    struct rlimit before, no_files;
    struct fixture fixture;
    struct server server;
    struct probe_params params;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params = make_params("registry", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params.fall = 1;
    apply_params(&fixture, &params, 1);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    no_files = (struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &no_files), 0);
    fixture_run(&fixture, have_all_run);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->outcome, PROBE_OUTCOME_UNKNOWN);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->health, PROBE_HEALTH_UNKNOWN);
    assert_memory_equal(probe_set_get_state(fixture.set, 0)->text, "cannot run the check", 20);
    server_close(&server);
    fixture_close(&fixture);
}

static bool have_ten_ended(struct fixture *fixture)
{
    return fixture->ended >= 10;
}

/* Connections are reused, including by the second request of a registry probe. */
static void test_reuses_connections(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params = make_params("registry", PROBE_TYPE_REGISTRY, "http://localhost:%d", server.port);
    params.interval_ns = 10 * NS_PER_MS;
    apply_params(&fixture, &params, 1);
    fixture_run(&fixture, have_ten_ended);
    assert_int_equal(server.requests, 20);
    assert_int_equal(server.accepted, 1);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->health, PROBE_HEALTH_UP);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->streak_length, 10);
    assert_int_equal(fixture.health_changes, 1);
    server_close(&server);
    fixture_close(&fixture);
}

/* A server may close an idle connection; that is not a failure. */
static void test_reconnects_after_idle_close(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params[2];

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND_ONCE, registry_pages);
    params[0] = make_params("registry", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params[1] = make_params("port", PROBE_TYPE_TCP, "tcp://127.0.0.1:%d", server.port);
    params[0].interval_ns = params[1].interval_ns = 10 * NS_PER_MS;
    apply_params(&fixture, params, 2);
    fixture_run(&fixture, have_ten_ended);
    assert_int_equal(fixture.health_changes, 2);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->health, PROBE_HEALTH_UP);
    assert_int_equal(probe_set_get_state(fixture.set, 1)->health, PROBE_HEALTH_UP);
    assert_true(server.max_open <= 2);
    server_close(&server);
    fixture_close(&fixture);
}

static bool is_down(struct fixture *fixture)
{
    return probe_set_get_state(fixture->set, 0)->health == PROBE_HEALTH_DOWN;
}

static bool is_up(struct fixture *fixture)
{
    return probe_set_get_state(fixture->set, 0)->health == PROBE_HEALTH_UP;
}

static void test_down_and_up_again(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params;
    const struct probe_state *state;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params = make_params("registry", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params.interval_ns = 40 * NS_PER_MS;
    apply_params(&fixture, &params, 1);
    state = probe_set_get_state(fixture.set, 0);
    fixture_run(&fixture, is_up);
    server.behavior = BEHAVIOR_RESET;
    fixture_run(&fixture, is_down);
    assert_int_equal(state->streak_length, params.fall);
    assert_true(state->first_failure_started_at.ns > state->last_success_started_at.ns);
    assert_int_equal(state->health_changed_at.ns, state->attempt_ended_at.ns);
    server.behavior = BEHAVIOR_RESPOND;
    fixture_run(&fixture, is_up);
    assert_int_equal(state->streak_length, params.rise);
    assert_int_equal(fixture.health_changes, 3);
    server_close(&server);
    fixture_close(&fixture);
}

static void test_apply_keeps_unchanged_probes(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params[3];
    const struct probe_state *kept;
    struct err err;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params[0] = make_params("kept", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params[1] = make_params("changed", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params[2] = make_params("gone", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    apply_params(&fixture, params, 3);
    fixture_run(&fixture, have_all_run);
    kept = probe_set_find_state(fixture.set, "kept");

    /* An invalid set is rejected as a whole and changes nothing. */
    params[2].timeout_ns = 0;
    assert_int_equal(probe_set_reconfigure(fixture.set, params, 3, &err), -22);
    assert_non_null(strstr(err.text, "\"gone\""));
    params[2] = params[0];
    assert_int_equal(probe_set_reconfigure(fixture.set, params, 3, &err), -17);
    assert_int_equal(probe_set_count(fixture.set), 3);

    params[1].fall++;
    params[2] = params[0];
    params[0] = params[1];
    apply_params(&fixture, (struct probe_params[]){params[1], params[2]}, 2);
    assert_int_equal(probe_set_count(fixture.set), 2);
    assert_ptr_equal(probe_set_get_state(fixture.set, 1), kept);
    assert_int_equal(kept->health, PROBE_HEALTH_UP);
    assert_int_equal(kept->attempt_count, 1);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->health, PROBE_HEALTH_UNKNOWN);
    assert_null(probe_set_find_state(fixture.set, "gone"));
    fixture_run(&fixture, have_all_run);
    assert_int_equal(kept->attempt_count, 1);
    apply_params(&fixture, NULL, 0);
    assert_int_equal(probe_set_count(fixture.set), 0);
    server_close(&server);
    fixture_close(&fixture);
}

static void replace_own_probe(struct fixture *fixture, const struct probe_state *state,
                              struct monotime now)
{
    struct probe_params params = state->params;

    (void)now;
    params.fall++;
    apply_params(fixture, &params, 1);
}

/* The callback may replace the very probe that it is called for. */
static void test_apply_from_the_callback(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    fixture.on_ended = replace_own_probe;
    params = make_params("answers", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    apply_params(&fixture, &params, 1);
    fixture_run(&fixture, have_ten_ended);
    fixture.ended = 0;
    server.behavior = BEHAVIOR_SILENCE;
    params.timeout_ns = 10 * NS_PER_MS;
    apply_params(&fixture, &params, 1);
    fixture_run(&fixture, have_ten_ended);
    server_close(&server);
    fixture_close(&fixture);
}

static void test_inapplicable_probe_does_not_run(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params[2];
    const struct probe_state *state;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_SILENCE, NULL);
    params[0] = make_params("registry", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params[1] = make_params("port", PROBE_TYPE_TCP, "tcp://127.0.0.1:%d", server.port);
    params[0].timeout_ns = SHORT_TIMEOUT_NS;
    params[1].interval_ns = 50 * NS_PER_MS;
    apply_params(&fixture, params, 2);
    state = probe_set_find_state(fixture.set, "registry");
    probe_set_update_applicability(fixture.set, 0, false, monotime_now());
    probe_set_run_probe_now(fixture.set, "registry", monotime_now());
    assert_int_equal(state->health, PROBE_HEALTH_NOT_APPLICABLE);
    assert_false(state->is_applicable);
    fixture_run(&fixture, have_ten_ended);
    assert_int_equal(state->attempt_count, 0);
    assert_int_equal(server.requests, 0);
    /* A reload keeps the probe's "not applicable" state. */
    apply_params(&fixture, params, 2);
    assert_int_equal(state->health, PROBE_HEALTH_NOT_APPLICABLE);
    probe_set_update_applicability(fixture.set, 0, true, monotime_now());
    assert_int_equal(state->health, PROBE_HEALTH_UNKNOWN);
    fixture_run(&fixture, have_all_run);
    assert_int_equal(state->reason, PROBE_REASON_TIMEOUT);
    server_close(&server);
    fixture_close(&fixture);
}

static void request_probe_now(struct fixture *fixture, const struct probe_state *state,
                              struct monotime now)
{
    probe_set_run_probe_now(fixture->set, state->params.name, now);
    probe_set_run_probe_now(fixture->set, state->params.name, now);
}

static void test_probe_now_shortens_interval(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params;
    const struct probe_state *state;

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params = make_params("registry", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", server.port);
    params.interval_ns = NS_PER_S;
    apply_params(&fixture, &params, 1);
    fixture.on_ended = request_probe_now;
    fixture_run(&fixture, have_ten_ended);
    state = probe_set_get_state(fixture.set, 0);
    /* Nine pauses of 1/20 of the interval, instead of nine full intervals. */
    assert_true(monotime_since(state->health_changed_at, state->attempt_ended_at) >=
                9 * 50 * NS_PER_MS);
    assert_true(monotime_since(state->health_changed_at, state->attempt_ended_at) < 4 * NS_PER_S);
    assert_int_equal(server.max_open, 1);
    server_close(&server);
    fixture_close(&fixture);
}

static void request_slow_probe_now(struct fixture *fixture, const struct probe_state *state,
                                   struct monotime now)
{
    if (strcmp(state->params.name, "quick") == 0)
        probe_set_run_probe_now(fixture->set, "slow", now);
}

static bool has_slow_run_twice(struct fixture *fixture)
{
    return probe_set_find_state(fixture->set, "slow")->attempt_count == 2;
}

/*
 * An attempt in flight may have started before the event that prompted the request, so another
 * attempt must follow.
 */
static void test_probe_now_during_attempt_runs_again(void **unused)
{
    struct fixture fixture;
    struct server servers[2];
    struct probe_params params[2];
    const struct probe_state *slow;

    (void)unused;
    fixture_open(&fixture);
    server_open(&servers[0], fixture.loop, BEHAVIOR_SILENCE, NULL);
    server_open(&servers[1], fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params[0] = make_params("slow", PROBE_TYPE_HTTP, "http://127.0.0.1:%d", servers[0].port);
    params[1] = make_params("quick", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", servers[1].port);
    params[0].interval_ns = 10 * NS_PER_S;
    params[0].timeout_ns = SHORT_TIMEOUT_NS;
    fixture.on_ended = request_slow_probe_now;
    apply_params(&fixture, params, 2);
    fixture_run(&fixture, have_all_run);
    slow = probe_set_find_state(fixture.set, "slow");
    const struct monotime first_started_at = slow->attempt_started_at;
    fixture_run(&fixture, has_slow_run_twice);
    assert_int_equal(slow->failure_counts[PROBE_REASON_TIMEOUT], 2);
    /* The first attempt ran to its timeout, followed by a pause of 1/20 of the interval. */
    assert_true(monotime_since(first_started_at, slow->attempt_started_at) >= 800 * NS_PER_MS);
    assert_true(monotime_since(first_started_at, slow->attempt_started_at) < 4 * NS_PER_S);
    assert_int_equal(servers[0].max_open, 1);
    server_close(&servers[0]);
    server_close(&servers[1]);
    fixture_close(&fixture);
}

static bool is_attempt_over(struct fixture *fixture)
{
    (void)fixture;
    return true;
}

static bool has_failing_probe_run_five_times(struct fixture *fixture)
{
    return have_all_run(fixture) && probe_set_get_state(fixture->set, 1)->attempt_count >= 5;
}

static bool has_failing_probe_run_ten_times(struct fixture *fixture)
{
    return probe_set_get_state(fixture->set, 1)->attempt_count >= 10;
}

static bool have_probes_run_twice_and_fifteen_times(struct fixture *fixture)
{
    return probe_set_get_state(fixture->set, 0)->attempt_count >= 2 &&
           probe_set_get_state(fixture->set, 1)->attempt_count >= 15;
}

static bool has_working_probe_run_three_times(struct fixture *fixture)
{
    return probe_set_get_state(fixture->set, 0)->attempt_count >= 3;
}

static void test_only_a_successful_probe_rests_while_idle(void **unused)
{
    struct fixture fixture;
    struct server server;
    struct probe_params params[2];

    (void)unused;
    fixture_open(&fixture);
    server_open(&server, fixture.loop, BEHAVIOR_RESPOND, registry_pages);
    params[0] = make_params("working", PROBE_TYPE_HTTP, "http://127.0.0.1:%d/v2/", server.port);
    params[1] = make_params("failing", PROBE_TYPE_HTTP, "http://127.0.0.1:%d/", server.port);
    params[0].interval_ns = params[1].interval_ns = 20 * NS_PER_MS;
    params[0].rests_when_idle = params[1].rests_when_idle = true;
    apply_params(&fixture, params, 2);
    probe_set_update_rest(fixture.set, NS_PER_MINUTE, monotime_now());
    fixture_run(&fixture, has_failing_probe_run_five_times);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->attempt_count, 1);
    probe_set_interrupt_rest(fixture.set, probe_set_get_state(fixture.set, 0)->attempt_started_at);
    fixture_run(&fixture, has_failing_probe_run_ten_times);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->attempt_count, 1);
    probe_set_interrupt_rest(fixture.set, monotime_now());
    fixture_run(&fixture, have_probes_run_twice_and_fifteen_times);
    assert_int_equal(probe_set_get_state(fixture.set, 0)->attempt_count, 2);
    probe_set_update_rest(fixture.set, 0, monotime_now());
    fixture_run(&fixture, has_working_probe_run_three_times);
    server_close(&server);
    fixture_close(&fixture);
}

#define REGISTRY_RESPONSE(status)                                                                  \
    "HTTP/1.1 " status                                                                             \
    "\r\nDocker-Distribution-Api-Version: registry/2.0\r\nContent-Length: 0\r\n\r\n"
#define LOGIN_REQUIRED REGISTRY_RESPONSE("401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"r\"")

static struct probe_registry_identity get_identity(void *identity, const char *name)
{
    (void)name;
    return *(const struct probe_registry_identity *)identity;
}

static void apply_probe_with_login(struct fixture *fixture, int port)
{
    struct probe_params params =
        make_params("read", PROBE_TYPE_REGISTRY, "http://127.0.0.1:%d", port);
    char path[] = "/tmp/regha-login-XXXXXX";
    const int fd = mkstemp(path);

    assert_true(fd >= 0 && dprintf(fd, "user:password\n") > 0);
    close(fd);
    setenv("CREDENTIALS_DIRECTORY", "/tmp", 1);
    snprintf(params.credential_name, sizeof(params.credential_name), "%s", path + strlen("/tmp/"));
    snprintf(params.registry_name, sizeof(params.registry_name), "registry");
    params.interval_ns = 20 * NS_PER_MS;
    apply_params(fixture, &params, 1);
    unlink(path);
}

/* /v2/ stops requiring a login, so `is_open` shows whether an attempt has requested it. */
static void test_challenge_is_kept_until_it_may_have_changed(void **unused)
{
    enum { RESTART, ROLLOUT, REJECTED_LOGIN, NO_REDIRECT, EVENT_COUNT };

    (void)unused;
    for (int event = 0; event < EVENT_COUNT; event++) {
        struct page pages[] = {{"/v2/ ", LOGIN_REQUIRED},
                               {"/v2 ", REGISTRY_RESPONSE("301 Moved Permanently")},
                               {"", REGISTRY_RESPONSE("200 OK")}};
        struct probe_registry_identity identity = {.certificate = NULL};
        struct fixture fixture;
        struct server server;

        fixture_open(&fixture);
        server_open(&server, fixture.loop, BEHAVIOR_RESPOND, pages);
        probe_set_use_identity_source(fixture.set,
                                      (struct probe_identity_source){&identity, get_identity});
        apply_probe_with_login(&fixture, server.port);
        const struct probe_state *state = probe_set_get_state(fixture.set, 0);
        fixture_run(&fixture, is_attempt_over);
        pages[0].response = REGISTRY_RESPONSE("200 OK");
        if (event == REJECTED_LOGIN)
            pages[2].response = LOGIN_REQUIRED;
        fixture_run(&fixture, is_attempt_over);
        assert_int_equal(state->outcome, PROBE_OUTCOME_SUCCESS);
        assert_int_equal(state->storage_test_skipped, event == REJECTED_LOGIN);
        assert_false(state->client_view.is_open);

        identity.is_changing = event == ROLLOUT;
        if (event == RESTART)
            identity.started_at = monotime_now();
        if (event == NO_REDIRECT)
            pages[1].response = REGISTRY_RESPONSE("404 Not Found");
        fixture_run(&fixture, is_attempt_over);
        assert_int_equal(state->outcome, PROBE_OUTCOME_SUCCESS);
        assert_true(state->client_view.is_open);
        server_close(&server);
        fixture_close(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdict_for_each_server_behavior),
        cmocka_unit_test(test_reports_refused_and_unreachable),
        cmocka_unit_test(test_staggers_initial_attempts),
        cmocka_unit_test(test_fd_exhaustion_is_inconclusive),
        cmocka_unit_test(test_reuses_connections),
        cmocka_unit_test(test_reconnects_after_idle_close),
        cmocka_unit_test(test_down_and_up_again),
        cmocka_unit_test(test_apply_keeps_unchanged_probes),
        cmocka_unit_test(test_apply_from_the_callback),
        cmocka_unit_test(test_inapplicable_probe_does_not_run),
        cmocka_unit_test(test_probe_now_shortens_interval),
        cmocka_unit_test(test_probe_now_during_attempt_runs_again),
        cmocka_unit_test(test_only_a_successful_probe_rests_while_idle),
        cmocka_unit_test(test_challenge_is_kept_until_it_may_have_changed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
