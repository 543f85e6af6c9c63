/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests regha-vrrp between reghad and regha-net: which desired states it forwards, and that it
 * sends none before it has received any.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "vrrp/group.h"
#include "vrrp/ipc_server.h"
#include "vrrp/net_client.h"

#define MAX_SETS        16
#define TEST_TIMEOUT_NS (20 * NS_PER_S)
#define MAX_RECEIVED    64

/* A set of desired states as regha-net received it. */
struct desired_state_set {
    bool partial;
    size_t count;
    struct net_address_desired_state desired_states[4];
};

struct fixture {
    struct loop *loop;
    char dir[32];
    char path[2][64];
    struct vrrp_routers routers;
    struct vrrp_peers peers;
    struct vrrp_ipc_server desired_states;
    struct vrrp_net_client net;
    struct channel_server *net_server; /* Mock of regha-net. */
    struct channel_client *reghad;     /* Mock of reghad. */
    struct desired_state_set sets[MAX_SETS];
    size_t set_count;
    size_t keepalive_count;
    /* Types of the messages that reghad received, in order. */
    uint8_t received_types[MAX_RECEIVED];
    size_t received_count;
    size_t snapshot_size; /* Number of messages in the snapshot; 0 until ready. */
    struct vrrp_status status;
    bool (*done)(const struct fixture *fixture);
    struct loop_timer timeout_timer;
};

static void net_handle_desired_states(void *owner, struct channel_peer *peer,
                                      const struct channel_desired_state *desired_states,
                                      struct monotime now)
{
    struct fixture *fixture = owner;

    (void)peer;
    (void)now;
    /* A keepalive is an empty partial set. A timer sends it, so it can arrive at any step. */
    if (desired_states->is_partial && desired_states->count == 0) {
        fixture->keepalive_count++;
        return;
    }
    struct desired_state_set *desired_state_set = &fixture->sets[fixture->set_count++];
    assert_true(fixture->set_count < MAX_SETS);
    desired_state_set->partial = desired_states->is_partial;
    desired_state_set->count = desired_states->count;
    for (size_t i = 0; i < desired_states->count && i < 4; i++)
        memcpy(&desired_state_set->desired_states[i], desired_states->messages[i].value,
               sizeof(desired_state_set->desired_states[i]));
}

static void net_handle_connected(void *owner, struct channel_peer *peer)
{
    const struct net_link link = {.interface = "none0"};

    (void)owner;
    (void)channel_send(peer, &net_message_link_status, &link, -1);
}

static void reghad_handle_state(void *owner, struct channel_message *state, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    if (fixture->received_count < MAX_RECEIVED)
        fixture->received_types[fixture->received_count++] = state->layout->type;
    if (state->layout == &vrrp_message_status)
        memcpy(&fixture->status, state->value, sizeof(fixture->status));
}

static void reghad_handle_ready(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->snapshot_size = fixture->received_count;
}

static void reghad_handle_lost(void *owner, struct monotime now)
{
    (void)owner;
    (void)now;
}

static void handle_applied(void *owner, struct monotime now)
{
    (void)owner;
    (void)now;
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    vrrp_net_client_flush(&fixture->net);
    vrrp_ipc_server_report_changes(&fixture->desired_states);
    if (fixture->done && fixture->done(fixture))
        loop_stop(fixture->loop, 0);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 1);
}

static void run_until(struct fixture *fixture, bool (*done)(const struct fixture *fixture))
{
    fixture->done = done;
    loop_timer_set(fixture->loop, &fixture->timeout_timer,
                   monotime_add(monotime_now(), TEST_TIMEOUT_NS));
    assert_int_equal(loop_run(fixture->loop), 0);
}

static void open_net(struct fixture *fixture)
{
    static const struct wire_layout *const desired_states[] = {&net_message_address_desired_state,
                                                               NULL};
    const struct channel_server_params params = {
        .path = fixture->path[1],
        .group = (gid_t)-1,
        .desired_state_layouts = desired_states,
        .owner = fixture,
        .on_connected = net_handle_connected,
        .on_desired_state_received = net_handle_desired_states,
    };
    struct err err;

    assert_int_equal(channel_server_open(fixture->loop, &params, &fixture->net_server, &err), 0);
}

static void open_reghad(struct fixture *fixture)
{
    static const struct wire_layout *const states[] = {
        &process_stats_layout,
        &vrrp_message_status,
        &vrrp_message_transition,
        &vrrp_message_counters,
        &vrrp_message_unmatched_counters,
        &vrrp_message_peer,
        NULL,
    };
    const struct channel_client_params params = {
        .path = fixture->path[0],
        .server_uid = geteuid(),
        .actual_state_layouts = states,
        .owner = fixture,
        .on_actual_state_received = reghad_handle_state,
        .on_ready = reghad_handle_ready,
        .on_disconnected = reghad_handle_lost,
    };
    struct err err;

    fixture->received_count = fixture->snapshot_size = 0;
    assert_int_equal(channel_client_open(fixture->loop, &params, &fixture->reghad, &err), 0);
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    const struct vrrp_ipc_socket_params access = {fixture->path[0], geteuid(), (gid_t)-1};
    struct err err;

    memcpy(fixture->dir, "/tmp/vrrp-goals-XXXXXX", 23);
    assert_non_null(mkdtemp(fixture->dir));
    for (int i = 0; i < 2; i++)
        snprintf(fixture->path[i], sizeof(fixture->path[i]), "%s/%d.sock", fixture->dir, i);
    log_open("test", LOG_LEVEL_ERR);
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_set_iteration_end_callback(fixture->loop, handle_pass_end, fixture);
    loop_timer_init(&fixture->timeout_timer, "limit", handle_timeout, fixture);
    vrrp_routers_init(&fixture->routers, fixture->loop, fixture->dir);
    assert_int_equal(vrrp_peers_init(&fixture->peers, &fixture->routers, &err), 0);
    fixture->desired_states.routers = &fixture->routers;
    fixture->desired_states.peers = &fixture->peers;
    fixture->desired_states.on_desired_states_applied = handle_applied;
    assert_int_equal(vrrp_ipc_server_open(&fixture->desired_states, &access, &err), 0);
    assert_int_equal(
        vrrp_net_client_open(&fixture->net, &fixture->routers, fixture->path[1], geteuid(), &err),
        0);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    channel_client_close(fixture->reghad);
    vrrp_net_client_close(&fixture->net);
    channel_server_close(fixture->net_server);
    vrrp_ipc_server_close(&fixture->desired_states);
    vrrp_peers_fini(&fixture->peers);
    while (
        fixture->routers.first_router) { /* Remove the routers together with their state files. */
        const struct vrrp_desired_state *none = NULL;
        vrrp_routers_set_desired_states(&fixture->routers, &none, 0, false, monotime_now());
    }
    vrrp_routers_fini(&fixture->routers);
    loop_timer_cancel(fixture->loop, &fixture->timeout_timer);
    loop_free(fixture->loop);
    const int r = rmdir(fixture->dir);
    free(fixture);
    return r;
}

static struct vrrp_desired_state desired_state_for(uint8_t vrid)
{
    struct vrrp_desired_state desired_state;

    memset(&desired_state, 0, sizeof(desired_state));
    desired_state.params = (struct vrrp_params){
        .name = {'r', (char)('0' + vrid)}, /* Routers with the same name would form a group. */
        .interface = "none0",
        .vrid = vrid,
        .family = AF_INET,
        .version = 3,
        .priority = 150,
        .address_count = 1,
        .addresses = {{AF_INET, 32, {10, 0, 0, vrid}}},
        .advert_interval_ns = NS_PER_S,
    };
    desired_state.priority = 150;
    desired_state.may_be_active = true;
    desired_state.reghad_loss_grace_ns = 50 * NS_PER_MS;
    return desired_state;
}

static void send_desired_states(struct fixture *fixture, uint8_t first, uint8_t last, bool partial)
{
    for (uint8_t vrid = first; vrid <= last; vrid++) {
        const struct vrrp_desired_state desired_state = desired_state_for(vrid);
        assert_int_equal(channel_client_send_desired_state(
                             fixture->reghad, &vrrp_message_desired_state, &desired_state),
                         0);
    }
    assert_int_equal(channel_client_commit_desired_states(fixture->reghad, partial), 0);
}

static bool both_ready(const struct fixture *fixture)
{
    return fixture->snapshot_size > 0 && fixture->routers.context.is_regha_net_ready;
}

static bool has_desired_state_set(const struct fixture *fixture)
{
    return fixture->set_count > 0;
}

static bool is_orphaned(const struct fixture *fixture)
{
    return fixture->routers.context.is_reghad_lost;
}

static bool is_reghad_connected(const struct fixture *fixture)
{
    return !fixture->routers.context.is_reghad_lost && fixture->snapshot_size > 0;
}

static bool is_net_lost(const struct fixture *fixture)
{
    return !fixture->routers.context.is_regha_net_ready;
}

/*
 * An empty desired state set would remove the addresses that a previous regha-vrrp left for this
 * one to resume.
 */
static void test_sends_nothing_before_first_desired_states(void **state)
{
    struct fixture *fixture = *state;

    open_net(fixture);
    open_reghad(fixture);
    run_until(fixture, both_ready);
    assert_int_equal(fixture->set_count, 0);
    assert_int_equal(fixture->received_types[0], PROCESS_STATS_MESSAGE_TYPE);
    send_desired_states(fixture, 1, 2, false);
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 2);
    assert_false(fixture->sets[0].partial);
    assert_false(fixture->sets[0].desired_states[0].should_own_addresses);
}

static void expire_keepalive_timer(struct fixture *fixture)
{
    struct loop_timer *timer = &fixture->net.keepalive_timer;
    const struct monotime now = monotime_now();

    fixture->net.last_keepalive_at = now; /* No keepalive is sent right after a stall. */
    timer->handler(timer, now);
    loop_timer_cancel(fixture->loop, timer);
}

static bool has_keepalive(const struct fixture *fixture)
{
    return fixture->keepalive_count > 0;
}

static void test_keepalives_begin_after_first_desired_states(void **state)
{
    struct fixture *fixture = *state;

    open_net(fixture);
    open_reghad(fixture);
    run_until(fixture, both_ready);
    expire_keepalive_timer(fixture);
    send_desired_states(fixture, 1, 1, false);
    run_until(fixture, has_desired_state_set); /* A keepalive would arrive before this set. */
    assert_int_equal(fixture->keepalive_count, 0);
    expire_keepalive_timer(fixture);
    run_until(fixture, has_keepalive);
}

/* Desired states that arrive before regha-net connects are kept for it. */
static void test_resends_desired_states_when_net_connects(void **state)
{
    struct fixture *fixture = *state;

    open_reghad(fixture);
    fixture->done = NULL;
    while (fixture->snapshot_size == 0)
        run_until(fixture, is_reghad_connected);
    send_desired_states(fixture, 1, 1, false);
    open_net(fixture);
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 1);
    channel_server_close(fixture->net_server);
    fixture->net_server = NULL;
    run_until(fixture, is_net_lost);
    fixture->set_count = 0;
    open_net(fixture);
    /* A restarted regha-net receives all desired states again. */
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 1);
    assert_false(fixture->sets[0].partial);
}

static void test_applies_partial_and_full_desired_state_sets(void **state)
{
    struct fixture *fixture = *state;

    test_sends_nothing_before_first_desired_states(state);
    const struct vrrp_router *first = fixture->routers.first_router;

    fixture->set_count = 0;
    send_desired_states(fixture, 3, 3, true); /* Add one router. */
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 3);
    fixture->set_count = 0;
    send_desired_states(fixture, 1, 2, false); /* A full set without the third router. */
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 2);
    assert_false(fixture->sets[0].partial);
    assert_ptr_equal(fixture->routers.first_router, first); /* The router was not recreated. */
    fixture->set_count = 0;
    send_desired_states(fixture, 2, 1, false); /* An empty set. */
    run_until(fixture, has_desired_state_set);
    assert_int_equal(fixture->sets[0].count, 0);
    assert_null(fixture->routers.first_router);
}

/* A rename needs a full set, or regha-net would keep the address under the old name. */
static void test_rename_sends_full_desired_state_set(void **state)
{
    struct fixture *fixture = *state;

    test_sends_nothing_before_first_desired_states(state);
    const struct vrrp_router *first = fixture->routers.first_router;
    struct vrrp_desired_state desired_state = desired_state_for(1);

    fixture->set_count = 0;
    memcpy(desired_state.params.name, "another", sizeof("another"));
    assert_int_equal(channel_client_send_desired_state(fixture->reghad, &vrrp_message_desired_state,
                                                       &desired_state),
                     0);
    assert_int_equal(channel_client_commit_desired_states(fixture->reghad, true), 0);
    run_until(fixture, has_desired_state_set);
    assert_false(fixture->sets[0].partial);
    assert_int_equal(fixture->sets[0].count, 2);
    assert_string_equal(fixture->sets[0].desired_states[0].name, "another");
    assert_ptr_equal(fixture->routers.first_router, first);
}

static bool is_attended(const struct fixture *fixture)
{
    return !fixture->routers.context.was_reghad_recently_absent;
}

static bool is_unattended(const struct fixture *fixture)
{
    return fixture->routers.context.was_reghad_recently_absent;
}

static void test_lowers_priority_without_reghad(void **state)
{
    struct fixture *fixture = *state;

    test_sends_nothing_before_first_desired_states(state);
    channel_client_close(fixture->reghad);
    run_until(fixture, is_orphaned);
    assert_int_equal(fixture->routers.first_router->group->election.fsm.conditions.priority,
                     VRRP_PRIORITY_WITHOUT_REGHAD);
    open_reghad(fixture);
    fixture->done = NULL;
    while (fixture->snapshot_size == 0)
        run_until(fixture, both_ready);
    assert_true(fixture->status.is_reghad_lost); /* The snapshot reports the orphaned state. */
    send_desired_states(fixture, 1, 2, false);
    run_until(fixture, is_reghad_connected);
    assert_int_equal(fixture->routers.first_router->group->election.fsm.conditions.priority, 150);
    assert_true(fixture->routers.first_router->group->election.fsm.conditions
                    .is_reghad_unavailable); /* Stays set for another grace period. */
    run_until(fixture, is_attended);
    assert_false(
        fixture->routers.first_router->group->election.fsm.conditions.is_reghad_unavailable);
}

static void test_short_reghad_outage_does_not_orphan(void **state)
{
    struct fixture *fixture = *state;

    test_sends_nothing_before_first_desired_states(state);
    channel_client_close(fixture->reghad);
    run_until(fixture, is_unattended);
    assert_false(fixture->routers.context.is_reghad_lost);
    open_reghad(fixture);
    fixture->done = NULL;
    while (fixture->snapshot_size == 0)
        run_until(fixture, both_ready);
    send_desired_states(fixture, 1, 2, false);
    run_until(fixture, is_attended);
    assert_false(
        fixture->routers.first_router->group->election.fsm.conditions.is_reghad_unavailable);
}

static bool has_transition(const struct fixture *fixture)
{
    return fixture->routers.first_router->transition_count > 0;
}

/* During a handover, the resignation waits until regha-net reports that the addresses are gone. */
static void test_resigns_after_addresses_are_released(void **state)
{
    static const struct {
        bool hold, settled;
        enum vrrp_transition_reason reason;
    } rows[] = {
        {.settled = true, .reason = VRRP_REASON_NOT_ELIGIBLE},
        /* An address remains, so the missing link decides. */
        {.reason = VRRP_REASON_INTERFACE_DOWN},
        {.hold = true, .settled = true, .reason = VRRP_REASON_INTERFACE_DOWN},
    };
    struct fixture *fixture = *state;

    test_sends_nothing_before_first_desired_states(state);
    struct vrrp_router *router = fixture->routers.first_router;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct net_status status = {
            .interface = "none0",
            .vrid = 1,
            .family = AF_INET,
            .should_own_addresses = rows[i].hold,
            .is_converged = rows[i].settled,
        };

        router->desired_state.may_be_active =
            router->group->election.fsm.conditions.is_allowed_to_be_active = false;
        router->desired_state.is_handing_over =
            router->group->election.fsm.conditions.should_hand_over_gracefully = true;
        router->group->election.fsm.state = VRRP_ACTIVE;
        router->group->election.fsm.is_handing_over = true;
        router->group->election.fsm.last_advert_sent_at = monotime_now();
        router->election_member.has_joined_election = true;
        router->transition_count = router->reported_transition_count = 0;
        channel_broadcast(fixture->net_server, &net_message_address_status, &status);
        run_until(fixture, has_transition);
        assert_int_equal(router->transitions[0].reason, rows[i].reason);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_sends_nothing_before_first_desired_states, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_keepalives_begin_after_first_desired_states, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_resends_desired_states_when_net_connects, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_applies_partial_and_full_desired_state_sets, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_rename_sends_full_desired_state_set, setup, teardown),
        cmocka_unit_test_setup_teardown(test_lowers_priority_without_reghad, setup, teardown),
        cmocka_unit_test_setup_teardown(test_short_reghad_outage_does_not_orphan, setup, teardown),
        cmocka_unit_test_setup_teardown(test_resigns_after_addresses_are_released, setup, teardown),
    };

    if (geteuid() != 0)
        return 77; /* Skipped, because opening a packet socket needs root. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
