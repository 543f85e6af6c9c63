/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the exchange of desired states and states between a channel server and its clients on one
 * event loop, and the handling of misbehaving clients.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/ipc/channel.h"
#include "base/macro.h"

#define PATH_BYTES      64
#define TEST_TIMEOUT_NS (20 * NS_PER_S)

struct payload {
    uint32_t number;
    char text[1024];
};

static const struct wire_field payload_fields[] = {
    WIRE_INT_FIELD(payload, number), WIRE_TEXT_FIELD(payload, text), WIRE_END_OF_FIELDS};
static const struct wire_layout desired_state_layout = {32, 1, sizeof(struct payload),
                                                        payload_fields, "goal"};
static const struct wire_layout state_layout = {33, 1, sizeof(struct payload), payload_fields,
                                                "state"};
static const struct wire_layout *const accepted_layouts[] = {&desired_state_layout, NULL};
static const struct wire_layout *const state_layouts[] = {&state_layout, NULL};

struct fixture {
    char dir[PATH_BYTES];
    char path[PATH_BYTES + 8];
    struct loop *loop;
    struct channel_server *server;
    struct channel_client *client;
    struct loop_timer timeout_timer;
    int snapshot_size; /* Number of states to send on connect. */
    int connects, states, ready_count, lost_count, desired_state_set_count, closes;
    size_t desired_states;
    bool partial;
    uint32_t sum;
    char descriptor_text[8];
    /* Layout of a desired state that the client sends as soon as it is ready; NULL for none. */
    const struct wire_layout *newer_layout;
    bool (*is_done)(const struct fixture *fixture);
};

static void stop_if_done(struct fixture *fixture)
{
    if (fixture->is_done && fixture->is_done(fixture))
        loop_stop(fixture->loop, 0);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct fixture *fixture = owner;
    struct payload payload = {.text = "state"};

    for (int i = 0; i < fixture->snapshot_size; i++) {
        payload.number = (uint32_t)i;
        assert_int_equal(channel_send(peer, &state_layout, &payload, -1), 0);
    }
    fixture->connects++;
    stop_if_done(fixture);
}

static void handle_desired_states(void *owner, struct channel_peer *peer,
                                  const struct channel_desired_state *desired_states,
                                  struct monotime now)
{
    struct fixture *fixture = owner;

    (void)peer;
    (void)now;
    fixture->desired_state_set_count++;
    fixture->desired_states = desired_states->count;
    fixture->partial = desired_states->is_partial;
    fixture->sum = 0;
    for (size_t i = 0; i < desired_states->count; i++)
        fixture->sum += ((const struct payload *)desired_states->messages[i].value)->number;
    stop_if_done(fixture);
}

static void handle_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)peer;
    (void)now;
    fixture->closes++;
    stop_if_done(fixture);
}

static void handle_state(void *owner, struct channel_message *state, struct monotime now)
{
    struct fixture *fixture = owner;
    const int fd = channel_take_fd(state);

    (void)now;
    fixture->states++;
    if (fd >= 0) {
        assert_int_equal(read(fd, fixture->descriptor_text, 4), 4);
        close(fd);
    }
    stop_if_done(fixture);
}

static void handle_ready(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->ready_count++;
    if (fixture->newer_layout) {
        const struct payload payload = {.number = 1};
        assert_int_equal(
            channel_client_send_desired_state(fixture->client, fixture->newer_layout, &payload), 0);
        assert_int_equal(channel_client_commit_desired_states(fixture->client, false), 0);
    }
    stop_if_done(fixture);
}

static void handle_lost(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->lost_count++;
    stop_if_done(fixture);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 1);
}

static void open_server(struct fixture *fixture)
{
    const struct channel_server_params params = {
        .path = fixture->path,
        .group = (gid_t)-1,
        .desired_state_layouts = accepted_layouts,
        .owner = fixture,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_desired_states,
        .on_disconnected = handle_closed,
    };
    struct err err;

    if (channel_server_open(fixture->loop, &params, &fixture->server, &err) < 0)
        fail_msg("%s", err.text);
}

static void open_client(struct fixture *fixture, uid_t server_user)
{
    const struct channel_client_params params = {
        .path = fixture->path,
        .server_uid = server_user,
        .actual_state_layouts = state_layouts,
        .owner = fixture,
        .on_actual_state_received = handle_state,
        .on_ready = handle_ready,
        .on_disconnected = handle_lost,
    };
    struct err err;

    assert_int_equal(channel_client_open(fixture->loop, &params, &fixture->client, &err), 0);
}

static void run_until(struct fixture *fixture, bool (*is_done)(const struct fixture *fixture))
{
    struct loop *loop = fixture->loop;

    fixture->is_done = is_done;
    loop_timer_set(loop, &fixture->timeout_timer, monotime_add(monotime_now(), TEST_TIMEOUT_NS));
    assert_int_equal(loop_run(loop), 0);
    loop_stop(loop, -1); /* The loop can be run again. */
    fixture->is_done = NULL;
}

static int fixture_setup(void **ret_fixture)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    memcpy(fixture->dir, "/tmp/channel-XXXXXX", sizeof("/tmp/channel-XXXXXX"));
    assert_non_null(mkdtemp(fixture->dir));
    snprintf(fixture->path, sizeof(fixture->path), "%s/sock", fixture->dir);
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->timeout_timer, "give up", handle_timeout, fixture);
    *ret_fixture = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    channel_client_close(fixture->client);
    channel_server_close(fixture->server);
    loop_free(fixture->loop);
    assert_int_equal(rmdir(fixture->dir), 0); /* Succeeds only if the socket file was removed. */
    free(fixture);
    return 0;
}

static bool is_ready(const struct fixture *fixture)
{
    return fixture->ready_count == 1;
}

static bool is_lost(const struct fixture *fixture)
{
    return fixture->lost_count == 1;
}

static bool is_reconnected(const struct fixture *fixture)
{
    return fixture->ready_count == 2;
}

static bool has_desired_state_set(const struct fixture *fixture)
{
    return fixture->desired_state_set_count == 1;
}

static bool has_one_connect(const struct fixture *fixture)
{
    return fixture->connects == 1;
}

static bool has_one_close(const struct fixture *fixture)
{
    return fixture->closes == 1;
}

/* 2000 states of 1 KB exceed the socket buffer, so the rest waits in the send queue. */
static void the_whole_snapshot_comes_before_ready(void **state)
{
    struct fixture *fixture = *state;

    fixture->snapshot_size = 2000;
    open_server(fixture);
    open_client(fixture, getuid());
    assert_int_equal(channel_client_commit_desired_states(fixture->client, false), -ENOTCONN);
    run_until(fixture, is_ready);
    assert_int_equal(fixture->states, 2000);
}

static void desired_states_are_applied_together(void **state)
{
    struct fixture *fixture = *state;
    struct payload payload = {.text = "goal"};

    open_server(fixture);
    open_client(fixture, getuid());
    run_until(fixture, is_ready);
    for (payload.number = 1; payload.number <= 500; payload.number++)
        assert_int_equal(
            channel_client_send_desired_state(fixture->client, &desired_state_layout, &payload), 0);
    assert_int_equal(fixture->desired_state_set_count, 0);
    assert_int_equal(channel_client_commit_desired_states(fixture->client, true), 0);
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->desired_states, 500);
    assert_int_equal(fixture->sum, 500 * 501 / 2);
    assert_true(fixture->partial);
}

static void client_reconnects_after_server_restart(void **state)
{
    struct fixture *fixture = *state;

    open_client(fixture, getuid()); /* The server does not exist yet. */
    open_server(fixture);
    run_until(fixture, is_ready);
    channel_server_close(fixture->server);
    fixture->server = NULL;
    run_until(fixture, is_lost);
    assert_false(channel_client_is_ready(fixture->client));
    open_server(fixture);
    run_until(fixture, is_reconnected);
}

static bool has_sixteen_losses(const struct fixture *fixture)
{
    return fixture->lost_count == 16;
}

/* Simulates mixed versions: the client sends a desired state that the server cannot decode. */
static void reconnects_back_off_when_rejected(void **state)
{
    static const struct wire_layout newer_layout = {32, 2, sizeof(struct payload), payload_fields,
                                                    "newer"};
    struct fixture *fixture = *state;
    const struct monotime start_time = monotime_now();

    fixture->newer_layout = &newer_layout;
    open_server(fixture);
    open_client(fixture, getuid());
    run_until(fixture, has_sixteen_losses);
    /* The delay starts at 20 ms and grows by 1/8 each time; a constant 20 ms would total 0.3 s. */
    assert_true(monotime_since(start_time, monotime_now()) > 600 * NS_PER_MS);
}

static bool has_state(const struct fixture *fixture)
{
    return fixture->states == 1;
}

static void handle_connected_with_descriptor(void *owner, struct channel_peer *peer)
{
    const struct payload payload = {.text = "with a file"};
    int pipe_fds[2];

    (void)owner;
    assert_int_equal(pipe(pipe_fds), 0);
    assert_int_equal(write(pipe_fds[1], "file", 4), 4);
    assert_int_equal(channel_send(peer, &state_layout, &payload, pipe_fds[0]), 0);
    close(pipe_fds[0]);
    close(pipe_fds[1]);
}

static void passes_file_descriptor(void **state)
{
    struct fixture *fixture = *state;
    const struct channel_server_params params = {
        .path = fixture->path,
        .group = (gid_t)-1,
        .desired_state_layouts = accepted_layouts,
        .owner = fixture,
        .on_connected = handle_connected_with_descriptor,
        .on_desired_state_received = handle_desired_states,
    };
    struct err err;

    assert_int_equal(channel_server_open(fixture->loop, &params, &fixture->server, &err), 0);
    open_client(fixture, getuid());
    run_until(fixture, has_state);
    assert_string_equal(fixture->descriptor_text, "file");
}

static int raw_connect(const struct fixture *fixture)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s", fixture->path);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    return fd;
}

/*
 * Each bad client is disconnected, none of its desired states is applied, and other clients are
 * unaffected.
 */
static void disconnects_misbehaving_clients(void **state)
{
    static const struct {
        const char *description;
        uint8_t bytes[16];
        size_t length_bytes;
    } rows[] = {
        {"an unknown type", {99, 1, 0, 0}, 4},
        {"a state is not a goal", {33, 1, 6, 0}, 10},
        {"a goal cut short", {32, 1, 6, 0, 1}, 5},
        {"an end that counts goals nobody sent", {1, 1, 7, 0, 1, 0, 0, 0, 3, 0, 0}, 11},
        {"generation 0", {1, 1, 7, 0, 0, 0, 0, 0, 0, 0, 0}, 11},
        {"one byte", {32}, 1},
    };
    struct fixture *fixture = *state;

    open_server(fixture);
    open_client(fixture, getuid());
    run_until(fixture, is_ready);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const int fd = raw_connect(fixture);
        fixture->closes = 0;
        assert_int_equal(send(fd, rows[i].bytes, rows[i].length_bytes, 0), rows[i].length_bytes);
        run_until(fixture, has_one_close);
        if (fixture->desired_state_set_count != 0)
            fail_msg("%s: applied", rows[i].description);
        close(fd);
    }
    assert_true(channel_client_is_ready(fixture->client));
}

/* A peer that never reads is disconnected at the queue limit, which bounds the server's memory. */
static void disconnects_peer_that_never_reads(void **state)
{
    struct fixture *fixture = *state;

    struct payload payload = {.number = 1};

    memset(payload.text, 'x', sizeof(payload.text) - 1);
    open_server(fixture);
    const int fd = raw_connect(fixture);
    run_until(fixture, has_one_connect);
    for (int i = 0; i < 8000; i++)
        channel_broadcast(fixture->server, &state_layout, &payload);
    run_until(fixture, has_one_close);
    assert_int_equal(channel_server_count_clients(fixture->server), 0);
    close(fd);
}

/* A pending connection that cannot be accepted must not make the loop spin. */
static void does_not_spin_when_out_of_fds(void **state)
{
    struct fixture *fixture = *state;
    struct rlimit before, low_limit;
    struct timespec start_time, end_time;

    open_server(fixture);
    const int fd = raw_connect(fixture);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    low_limit = (struct rlimit){3, before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low_limit), 0);
    loop_timer_set(fixture->loop, &fixture->timeout_timer,
                   monotime_add(monotime_now(), 300 * NS_PER_MS));
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &start_time);
    assert_int_equal(loop_run(fixture->loop), 1);
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &end_time);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    const int64_t used_ns =
        (end_time.tv_sec - start_time.tv_sec) * NS_PER_S + end_time.tv_nsec - start_time.tv_nsec;
    assert_true(used_ns < 50 * NS_PER_MS);
    loop_timer_set(fixture->loop, &fixture->timeout_timer,
                   monotime_add(monotime_now(), TEST_TIMEOUT_NS));
    run_until(fixture, has_one_connect);
    close(fd);
}

static void rejects_second_server_on_same_path(void **state)
{
    struct fixture *fixture = *state;
    const struct channel_server_params params = {.path = fixture->path,
                                                 .group = (gid_t)-1,
                                                 .desired_state_layouts = accepted_layouts,
                                                 .on_desired_state_received =
                                                     handle_desired_states};
    struct channel_server *second;
    struct err err;

    open_server(fixture);
    assert_int_equal(channel_server_open(fixture->loop, &params, &second, &err), -EADDRINUSE);
    assert_non_null(strstr(err.text, "is in use by another process"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_whole_snapshot_comes_before_ready, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(desired_states_are_applied_together, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(client_reconnects_after_server_restart, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(reconnects_back_off_when_rejected, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(passes_file_descriptor, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(disconnects_misbehaving_clients, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(disconnects_peer_that_never_reads, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(does_not_spin_when_out_of_fds, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(rejects_second_server_on_same_path, fixture_setup,
                                        fixture_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
