/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a node that accepts no connections loses the VIPs, and when it returns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/yield.h"

#define FOREVER_S 2000

static struct yield_inputs inputs;
static struct yield_node *const self = &inputs.self, *const peer = &inputs.peers[0];
static struct yield_state state;
static struct monotime now;

static void make_active(struct yield_node *node)
{
    self->is_active = node == self;
    peer->is_active = node == peer;
    inputs.receives_adverts = node != self;
    inputs.is_vip_failing = inputs.is_vip_blocked_here = inputs.is_vip_blocked_at_peer = false;
}

static int set_up(void **unused)
{
    (void)unused;
    inputs = (struct yield_inputs){.peer_count = 1, .state_lag_ns = 3 * NS_PER_S};
    *self = *peer = (struct yield_node){.is_eligible = true, .address = YIELD_PORT_OPEN};
    state = (struct yield_state){0};
    make_active(self);
    return 0;
}

/* Evaluates once per second until `flag` of the state has `value`. */
static int seconds_until(const bool *flag, bool value)
{
    for (int seconds = 1; seconds < FOREVER_S; seconds++) {
        now = monotime_add(now, NS_PER_S);
        yield_evaluate(&inputs, &state, now);
        if (*flag == value)
            return seconds;
    }
    return FOREVER_S;
}

static void block(struct yield_node *node)
{
    now = monotime_add(now, NS_PER_S);
    yield_evaluate(&inputs, &state, now);
    node->address = YIELD_PORT_BLOCKED;
    inputs.is_vip_blocked_at_peer = node == peer;
    inputs.is_vip_failing = true;
}

static void yield_to_peer(void)
{
    block(self);
    assert_int_equal(seconds_until(&state.is_yielding, true), 1);
    make_active(peer);
}

static enum yield_port_state record(struct yield_port_check *check, const char *handshakes)
{
    static const char letters[] = "narf"; /* In the order of enum yield_handshake. */

    for (const char *letter = handshakes; *letter != '\0'; letter++)
        yield_record_handshake(check, (enum yield_handshake)(strchr(letters, *letter) - letters));
    return check->state;
}

static void handshakes_determine_port_state(void **unused)
{
    static const struct {
        const char *handshakes;
        enum yield_port_state expected;
        bool expects_listener, is_load_balanced;
    } rows[] = {
        {"aff", YIELD_PORT_FAILING, true, false},    {"fff", YIELD_PORT_BLOCKED, false, false},
        {"ffaff", YIELD_PORT_FAILING, true, false},  {"ffffa", YIELD_PORT_OPEN, true, false},
        {"fffn", YIELD_PORT_UNKNOWN, true, false},   {"arrr", YIELD_PORT_BLOCKED, true, false},
        {"arrr", YIELD_PORT_OPEN, false, false},     {"rrr", YIELD_PORT_OPEN, true, false},
        {"fffffff", YIELD_PORT_FAILING, true, true}, {"fffffffff", YIELD_PORT_BLOCKED, true, true},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct yield_port_check check = {.expects_listener = rows[i].expects_listener,
                                         .is_load_balanced = rows[i].is_load_balanced};

        assert_int_equal(record(&check, rows[i].handshakes), rows[i].expected);
    }
}

static void one_success_outweighs_failures(void **unused)
{
    (void)unused;
    assert_int_equal(yield_combine_results(YIELD_PORT_BLOCKED, YIELD_PORT_OPEN), YIELD_PORT_OPEN);
    assert_int_equal(yield_combine_results(YIELD_PORT_BLOCKED, YIELD_PORT_UNKNOWN),
                     YIELD_PORT_BLOCKED);
    assert_int_equal(yield_combine_results(YIELD_PORT_UNKNOWN, YIELD_PORT_FAILING),
                     YIELD_PORT_FAILING);
}

static void port_that_is_open_only_at_the_vip_moves_nothing(void **unused)
{
    (void)unused;
    self->address = YIELD_PORT_BLOCKED;
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    self->address = YIELD_PORT_OPEN;
    peer->address = YIELD_PORT_BLOCKED;
    make_active(peer);
    assert_int_equal(seconds_until(&state.outranks_peer, true), FOREVER_S);
}

static void node_stays_without_a_proven_successor(void **unused)
{
    static const struct yield_node peers[] = {
        {.is_eligible = false, .address = YIELD_PORT_OPEN},
        {.is_eligible = true, .address = YIELD_PORT_UNKNOWN},
        {.is_eligible = true, .address = YIELD_PORT_FAILING},
        {.is_eligible = true, .address = YIELD_PORT_BLOCKED},
    };

    (void)unused;
    block(self);
    for (size_t i = 0; i < ARRAY_SIZE(peers); i++) {
        *peer = peers[i];
        assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    }
}

static void paused_node_keeps_the_vip(void **unused)
{
    (void)unused;
    block(self);
    self->is_paused = true;
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    set_up(NULL);
    make_active(peer);
    block(peer);
    peer->is_paused = true;
    assert_int_equal(seconds_until(&state.outranks_peer, true), FOREVER_S);
}

static void only_the_blocked_side_of_a_split_brain_yields(void **unused)
{
    (void)unused;
    peer->is_active = inputs.is_vip_blocked_here = true;
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    self->address = YIELD_PORT_BLOCKED;
    assert_int_equal(seconds_until(&state.is_yielding, true), 1);
}

static void node_returns_only_with_open_ports_and_adverts(void **unused)
{
    (void)unused;
    yield_to_peer();
    inputs.receives_adverts = false;
    assert_int_equal(seconds_until(&state.is_yielding, false), FOREVER_S);
    self->address = YIELD_PORT_OPEN;
    assert_int_equal(seconds_until(&state.is_yielding, false), FOREVER_S);
    inputs.receives_adverts = true;
    assert_int_equal(seconds_until(&state.is_yielding, false), 10);
}

static void repeated_faults_delay_the_return(void **unused)
{
    static const int delays_s[] = {10, 20, 40, 80, 160, 160};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(delays_s); i++) {
        yield_to_peer();
        self->address = YIELD_PORT_OPEN;
        assert_int_equal(seconds_until(&state.is_yielding, false), delays_s[i]);
    }
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    yield_to_peer();
    self->address = YIELD_PORT_OPEN;
    assert_int_equal(seconds_until(&state.is_yielding, false), delays_s[0]);
}

static void blocked_node_outlasts_missed_heartbeats(void **unused)
{
    (void)unused;
    yield_to_peer();
    peer->is_eligible = inputs.receives_adverts = false;
    assert_int_equal(seconds_until(&state.is_yielding, false), FOREVER_S);
    inputs.peer_count = 0;
    self->address = YIELD_PORT_UNKNOWN;
    assert_int_equal(seconds_until(&state.is_yielding, false), 10);
}

static void repaired_last_node_returns_at_once(void **unused)
{
    (void)unused;
    yield_to_peer();
    self->address = YIELD_PORT_OPEN;
    assert_int_equal(seconds_until(&state.is_yielding, true), 1);
    inputs.peer_count = 0;
    assert_int_equal(seconds_until(&state.is_yielding, false), 1);
}

static void blocked_vip_is_tried_on_another_node(void **unused)
{
    (void)unused;
    inputs.is_vip_failing = true;
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    inputs.is_vip_blocked_here = true;
    assert_int_equal(seconds_until(&state.is_yielding, true), 1);
    make_active(peer);
    assert_int_equal(seconds_until(&state.is_yielding, false), 60);
}

static void peer_that_does_not_yield_is_outranked(void **unused)
{
    (void)unused;
    make_active(peer);
    block(peer);
    assert_int_equal(seconds_until(&state.preempts_peer, true), 3);
    inputs.peers[inputs.peer_count++] =
        (struct yield_node){.is_active = true, .address = YIELD_PORT_OPEN};
    inputs.is_vip_failing = false;
    assert_int_equal(seconds_until(&state.preempts_peer, false), 1);
    assert_int_equal(seconds_until(&state.outranks_peer, false), FOREVER_S);
    peer->is_active = false;
    assert_int_equal(seconds_until(&state.outranks_peer, false), 10);
}

/* This node's own outbound packets may be the ones that are lost. */
static void unconfirmed_node_outranks_nobody(void **unused)
{
    (void)unused;
    make_active(peer);
    block(peer);
    self->address = YIELD_PORT_UNKNOWN;
    assert_int_equal(seconds_until(&state.outranks_peer, true), FOREVER_S);
}

static void port_that_never_admitted_nodes_is_no_evidence(void **unused)
{
    struct yield_port_check check = {.may_be_closed_to_nodes = true};

    (void)unused;
    assert_int_equal(record(&check, "ffff"), YIELD_PORT_UNKNOWN);
    assert_int_equal(record(&check, "afafafff"), YIELD_PORT_UNKNOWN);
    assert_int_equal(record(&check, "aaafff"), YIELD_PORT_BLOCKED);
    yield_restart_port_check(&check);
    assert_int_equal(check.state, YIELD_PORT_UNKNOWN);
    check.may_be_closed_to_nodes = true;
    assert_int_equal(record(&check, "fff"), YIELD_PORT_BLOCKED);
}

static void expect_no_reaction_to_one_failure_per_minute(void)
{
    for (int seconds = 0; seconds < FOREVER_S; seconds++) {
        inputs.is_vip_failing = seconds % 60 >= 57;
        now = monotime_add(now, NS_PER_S);
        yield_evaluate(&inputs, &state, now);
        assert_false(state.is_yielding || state.outranks_peer);
    }
}

static void single_failures_at_the_vip_move_nothing(void **unused)
{
    (void)unused;
    self->address = YIELD_PORT_BLOCKED;
    expect_no_reaction_to_one_failure_per_minute();
    make_active(peer);
    expect_no_reaction_to_one_failure_per_minute();
    self->address = YIELD_PORT_OPEN;
    peer->address = YIELD_PORT_BLOCKED;
    expect_no_reaction_to_one_failure_per_minute();
    inputs.is_vip_failing = true;
    assert_in_range(seconds_until(&state.outranks_peer, true), 2, 7);
}

static void node_whose_address_stays_blocked_returns_on_trial(void **unused)
{
    (void)unused;
    self->address = YIELD_PORT_BLOCKED;
    for (int delay_s = 60; delay_s <= 240; delay_s *= 2) {
        inputs.is_vip_failing = true;
        assert_int_equal(seconds_until(&state.is_yielding, true), 7);
        make_active(peer);
        assert_int_equal(seconds_until(&state.is_yielding, false), delay_s);
    }
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
}

static int seconds_until_blocked_vip_is_released(void)
{
    make_active(self);
    inputs.is_vip_failing = inputs.is_vip_blocked_here = true;
    return seconds_until(&state.is_yielding, true);
}

static void vip_that_is_blocked_on_all_nodes_is_released_once(void **unused)
{
    (void)unused;
    assert_int_equal(seconds_until_blocked_vip_is_released(), 1);
    make_active(peer);
    inputs.is_vip_failing = inputs.is_vip_blocked_at_peer = true;
    assert_int_equal(seconds_until(&state.is_yielding, false), 60);
    assert_int_equal(seconds_until_blocked_vip_is_released(), FOREVER_S);
    make_active(self);
    assert_int_equal(seconds_until(&state.is_yielding, true), FOREVER_S);
    assert_int_equal(seconds_until_blocked_vip_is_released(), 1);
}

static void majority_wins_the_clients_of_a_partition(void **unused)
{
    (void)unused;
    assert_int_equal(yield_choose_announce_interval_ns(NS_PER_MINUTE, 3, 3), NS_PER_MINUTE);
    assert_int_equal(yield_choose_announce_interval_ns(NS_PER_MINUTE, 2, 3), 2 * NS_PER_S);
    assert_int_equal(yield_choose_announce_interval_ns(NS_PER_MINUTE, 1, 3), 0);
    assert_int_equal(yield_choose_announce_interval_ns(NS_PER_MINUTE, 2, 4), NS_PER_MINUTE);
    assert_int_equal(yield_choose_announce_interval_ns(0, 2, 3), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(majority_wins_the_clients_of_a_partition),
        cmocka_unit_test_setup(handshakes_determine_port_state, set_up),
        cmocka_unit_test_setup(one_success_outweighs_failures, set_up),
        cmocka_unit_test_setup(port_that_is_open_only_at_the_vip_moves_nothing, set_up),
        cmocka_unit_test_setup(node_stays_without_a_proven_successor, set_up),
        cmocka_unit_test_setup(paused_node_keeps_the_vip, set_up),
        cmocka_unit_test_setup(only_the_blocked_side_of_a_split_brain_yields, set_up),
        cmocka_unit_test_setup(node_returns_only_with_open_ports_and_adverts, set_up),
        cmocka_unit_test_setup(repeated_faults_delay_the_return, set_up),
        cmocka_unit_test_setup(blocked_node_outlasts_missed_heartbeats, set_up),
        cmocka_unit_test_setup(repaired_last_node_returns_at_once, set_up),
        cmocka_unit_test_setup(blocked_vip_is_tried_on_another_node, set_up),
        cmocka_unit_test_setup(peer_that_does_not_yield_is_outranked, set_up),
        cmocka_unit_test_setup(unconfirmed_node_outranks_nobody, set_up),
        cmocka_unit_test_setup(port_that_never_admitted_nodes_is_no_evidence, set_up),
        cmocka_unit_test_setup(single_failures_at_the_vip_move_nothing, set_up),
        cmocka_unit_test_setup(node_whose_address_stays_blocked_returns_on_trial, set_up),
        cmocka_unit_test_setup(vip_that_is_blocked_on_all_nodes_is_released_once, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
