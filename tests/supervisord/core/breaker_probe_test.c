/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the breaker's probes against a loopback peer that answers, refuses, stays silent or closes
 * the connection.
 */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/core/breaker/probe.h"

#define TIMEOUT_NS (10 * NS_PER_S)

struct fixture {
    struct loop *loop;
    struct breaker_probe prober;
    struct loop_timer timeout_timer, poll_timer;
    int listener;
    struct loop_io accept_io;
    const char *answer; /* What the peer sends. NULL: nothing; "": it closes the connection. */
    unsigned changes, accepted;
    /* Accepted connections stay open, because closing one counts as an answer. */
    int accepted_fds[4 * BREAKER_PROBE_ATTEMPTS_MAX];
};

static void handle_changed(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->changes++;
    loop_stop(fixture->loop, 0);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 1);
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 0);
}

static void handle_accept(struct loop_io *io, unsigned events, struct monotime now)
{
    struct fixture *fixture = io->owner;
    const int fd = accept(io->fd, NULL, NULL);

    (void)events;
    (void)now;
    assert_true(fd >= 0);
    fixture->accepted_fds[fixture->accepted++] = fd;
    if (!fixture->answer)
        return;
    if (fixture->answer[0] != '\0')
        assert_int_equal(send(fd, fixture->answer, strlen(fixture->answer), 0),
                         strlen(fixture->answer));
    shutdown(fd, SHUT_WR);
}

static void fixture_init(struct fixture *fixture, const char *answer)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct err err;

    memset(fixture, 0, sizeof(*fixture));
    fixture->answer = answer;
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    fixture->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(fixture->listener, (const struct sockaddr *)&own, sizeof(own)), 0);
    assert_int_equal(
        getsockname(fixture->listener, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}), 0);
    assert_int_equal(listen(fixture->listener, 8), 0);
    fixture->accept_io = (struct loop_io){
        .name = "accept", .fd = fixture->listener, .handler = handle_accept, .owner = fixture};
    assert_int_equal(loop_io_start(fixture->loop, &fixture->accept_io, LOOP_READ), 0);
    fixture->prober.loop = fixture->loop;
    fixture->prober.address = address_from_ipv4(own.sin_addr);
    fixture->prober.port = ntohs(own.sin_port);
    fixture->prober.on_response = handle_changed;
    fixture->prober.owner = fixture;
    breaker_probe_init(&fixture->prober);
    loop_timer_init(&fixture->timeout_timer, "end", handle_timeout, fixture);
    loop_timer_init(&fixture->poll_timer, "look", handle_poll_timer, fixture);
    assert_int_equal(loop_timer_set(fixture->loop, &fixture->timeout_timer,
                                    monotime_add(monotime_now(), TIMEOUT_NS)),
                     0);
}

/* Runs the loop for a millisecond; the caller then checks its condition. */
static void run_briefly(struct fixture *fixture)
{
    assert_int_equal(loop_timer_set(fixture->loop, &fixture->poll_timer,
                                    monotime_add(monotime_now(), NS_PER_MS)),
                     0);
    assert_int_equal(loop_run(fixture->loop), 0);
}

static void stop_listening(struct fixture *fixture)
{
    if (fixture->listener < 0)
        return;
    loop_io_stop(fixture->loop, &fixture->accept_io);
    close(fixture->listener);
    fixture->listener = -1;
}

static void fixture_fini(struct fixture *fixture)
{
    breaker_probe_fini(&fixture->prober);
    stop_listening(fixture);
    for (unsigned i = 0; i < fixture->accepted; i++)
        close(fixture->accepted_fds[i]);
    loop_timer_cancel(fixture->loop, &fixture->timeout_timer);
    loop_timer_cancel(fixture->loop, &fixture->poll_timer);
    loop_free(fixture->loop);
}

static void check_answered(const char *answer)
{
    struct fixture fixture;

    fixture_init(&fixture, answer);
    breaker_probe_start_attempt(&fixture.prober, monotime_now());
    if (fixture.changes == 0)
        assert_int_equal(loop_run(fixture.loop), 0);
    assert_true(fixture.prober.results.answered_at.ns >=
                fixture.prober.results.answered_attempt_started_at.ns);
    assert_true(fixture.prober.results.answered_attempt_started_at.ns > 0);
    assert_int_equal(fixture.prober.results.unanswered_since.ns, 0);
    assert_int_equal(fixture.prober.results.unanswered_attempt_count, 0);
    assert_int_equal(fixture.prober.results.refused_at.ns, 0);
    fixture_fini(&fixture);
}

static void test_any_data_or_eof_counts_as_answer(void **state)
{
    (void)state;
    check_answered("HTTP/1.0 400 Bad Request\r\n\r\n");
    check_answered("\x15\x03\x01");
    check_answered("");
}

static void test_records_refused_connection(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, "");
    stop_listening(&fixture);
    breaker_probe_start_attempt(&fixture.prober, monotime_now());
    if (fixture.changes == 0)
        assert_int_equal(loop_run(fixture.loop), 0);
    assert_true(fixture.prober.results.refused_at.ns > 0);
    assert_int_equal(fixture.prober.results.answered_at.ns, 0);
    assert_int_equal(fixture.prober.results.unanswered_since.ns, 0);
    fixture_fini(&fixture);
}

/* Returns a socket that reserves a loopback port on which connections are refused. */
static int bind_closed_port(uint16_t *ret_port)
{
    struct sockaddr_in closed = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (const struct sockaddr *)&closed, sizeof(closed)), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&closed, &(socklen_t){sizeof(closed)}), 0);
    *ret_port = ntohs(closed.sin_port);
    return fd;
}

static void test_tries_other_ports_after_refusal(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, "");
    fixture.prober.store_kind = STORE_KIND_GARAGE;
    fixture.prober.other_ports[1] = fixture.prober.port;
    const int fd = bind_closed_port(&fixture.prober.port);
    fixture.prober.other_ports[0] = fixture.prober.port;
    breaker_probe_start_attempt(&fixture.prober, monotime_now());
    assert_int_equal(loop_run(fixture.loop), 0);
    assert_true(fixture.prober.results.answered_at.ns > 0);
    assert_int_equal(fixture.prober.results.refused_at.ns, 0);
    fixture_fini(&fixture);
    close(fd);
}

static void test_stopping_server_counts_as_refusing(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, NULL);
    const int fd = bind_closed_port(&fixture.prober.other_ports[0]);
    for (unsigned i = 0; i < 4; i++) {
        breaker_probe_start_attempt(&fixture.prober, monotime_now());
        while (fixture.changes == 0 &&
               (fixture.accepted <= i || fixture.prober.results.connected_at.ns == 0))
            run_briefly(&fixture);
    }
    assert_true(fixture.prober.results.refused_at.ns > 0);
    assert_int_equal(fixture.prober.results.unanswered_since.ns, 0);
    fixture_fini(&fixture);
    close(fd);
}

/*
 * The peer accepts more connections than the prober can track. The first unanswered probe
 * determines the timing.
 */
static void test_silent_peer_is_timed_from_first_probe(void **state)
{
    struct fixture fixture;
    struct monotime first = {0};

    (void)state;
    fixture_init(&fixture, NULL);
    for (unsigned i = 0; i < BREAKER_PROBE_ATTEMPTS_MAX + 3; i++) {
        const struct monotime now = monotime_now();

        breaker_probe_start_attempt(&fixture.prober, now);
        if (i == 0)
            first = now;
        while (fixture.accepted <= i || fixture.prober.results.connected_at.ns == 0)
            run_briefly(&fixture);
    }
    assert_int_equal(fixture.prober.results.unanswered_since.ns, first.ns);
    assert_int_equal(fixture.prober.results.unanswered_attempt_count,
                     BREAKER_PROBE_ATTEMPTS_MAX + 3);
    assert_true(fixture.prober.results.second_attempt_at.ns > first.ns);
    assert_true(fixture.prober.results.connected_at.ns > 0);
    assert_int_equal(fixture.prober.results.answered_at.ns, 0);
    /* The first probe must stay open, because it may still be answered. */
    bool first_is_open = false;
    for (size_t i = 0; i < BREAKER_PROBE_ATTEMPTS_MAX; i++)
        first_is_open |= fixture.prober.attempts[i].io.fd >= 0 &&
                         fixture.prober.attempts[i].started_at.ns == first.ns;
    assert_true(first_is_open);
    breaker_probe_restart(&fixture.prober, monotime_now());
    assert_int_equal(fixture.prober.results.unanswered_attempt_count, 1);
    assert_int_equal(fixture.prober.results.connected_at.ns, 0);
    assert_true(fixture.prober.results.unanswered_since.ns > first.ns);
    fixture_fini(&fixture);
}

/*
 * A probe does not count if this host has no source address or port for it. This test must run
 * last, because it cannot leave its network namespace.
 */
static void test_local_error_does_not_count_against_peer(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, "");
    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0) {
        fixture.prober.address = (struct address){.family = AF_INET6, .bytes[15] = 1};
        breaker_probe_start_attempt(&fixture.prober, monotime_now());
        assert_int_equal(fixture.prober.results.unanswered_since.ns, 0);
        assert_int_equal(fixture.prober.results.unanswered_attempt_count, 0);
        assert_int_equal(fixture.prober.last_attempt_at.ns, 0);
        fixture.prober.address = (struct address){.family = AF_INET, .bytes = {10, 0, 0, 1}};
        /* No route: this counts as an unanswered probe. */
        breaker_probe_start_attempt(&fixture.prober, monotime_now());
        assert_int_equal(fixture.prober.results.unanswered_attempt_count, 1);
    }
    assert_int_equal(fixture.changes, 0);
    fixture_fini(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_data_or_eof_counts_as_answer),
        cmocka_unit_test(test_records_refused_connection),
        cmocka_unit_test(test_tries_other_ports_after_refusal),
        cmocka_unit_test(test_stopping_server_counts_as_refusing),
        cmocka_unit_test(test_silent_peer_is_timed_from_first_probe),
        cmocka_unit_test(test_local_error_does_not_count_against_peer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
