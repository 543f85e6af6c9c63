/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the phases of a handover, and that every kind of failure restores the previous state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/policy/handover.h"

#define START_NS           (1000 * NS_PER_S)
#define PREPARE_TIMEOUT_NS (15 * NS_PER_S)
#define DRAIN_TIMEOUT_NS   (30 * NS_PER_S)

static struct handover_inputs healthy_inputs(void)
{
    return (struct handover_inputs){
        .is_active = true,
        .peer_count = 3,
        .peers =
            {{.node = 0, .priority = 140, .can_take_over = true, .allows_forced_takeover = true},
             {.node = 2, .priority = 150, .can_take_over = true, .allows_forced_takeover = true},
             {.node = 3, .priority = 160, .allows_forced_takeover = true}},
    };
}

static struct handover begin_handover(int requested_node)
{
    struct handover handover = {0};

    handover_begin(&handover, requested_node, PREPARE_TIMEOUT_NS, DRAIN_TIMEOUT_NS,
                   (struct monotime){START_NS});
    return handover;
}

static enum handover_phase step_at(struct handover *handover, const struct handover_inputs *inputs,
                                   int64_t after_ns)
{
    (void)handover_advance(handover, inputs, (struct monotime){START_NS + after_ns});
    return handover->phase;
}

static int64_t next_deadline(const struct handover *handover, int64_t after_ns)
{
    return handover_next_check_time(handover, (struct monotime){START_NS + after_ns}).ns - START_NS;
}

static void runs_through_phases_in_order(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 2); /* The eligible peer with the highest priority. */
    inputs.peers[1].is_ready = true;
    assert_int_equal(step_at(&handover, &inputs, HANDOVER_MIN_ANNOUNCEMENT_NS - 1),
                     HANDOVER_PREPARING);
    assert_int_equal(next_deadline(&handover, HANDOVER_MIN_ANNOUNCEMENT_NS - 1),
                     HANDOVER_MIN_ANNOUNCEMENT_NS);
    assert_int_equal(step_at(&handover, &inputs, HANDOVER_MIN_ANNOUNCEMENT_NS),
                     HANDOVER_RELEASING_VIPS);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_RELEASING_VIPS);
    inputs.is_active = false;
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_VERIFYING);
    inputs.is_other_node_active = true;
    /* There is no read probe to verify with. */
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_DRAINING);
    assert_false(handover.is_successor_verified);
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_DRAINING);
    inputs.are_registries_stopped = true;
    assert_int_equal(step_at(&handover, &inputs, 3 * NS_PER_S), HANDOVER_DONE);
    assert_false(handover_is_in_progress(&handover));
    assert_int_equal(next_deadline(&handover, 3 * NS_PER_S), MONOTIME_NEVER.ns - START_NS);
}

static void requested_successor_has_no_fallback(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(0);

    (void)unused;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 0);
    inputs.peers[0].can_take_over = false;
    assert_int_equal(step_at(&handover, &inputs, 1), HANDOVER_FAILED);
    assert_int_equal(handover_choose_successor(&inputs, 0), -1);
    assert_int_equal(handover_choose_successor(&inputs, 3), -1);
    assert_int_equal(handover_choose_successor(&inputs, HANDOVER_ANY_NODE), 2);
}

static void unfit_successor_is_replaced_while_preparing(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    (void)step_at(&handover, &inputs, 0);
    inputs.peers[1].can_take_over = false;
    inputs.peers[0].is_ready = true;
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 0);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S + HANDOVER_MIN_ANNOUNCEMENT_NS),
                     HANDOVER_RELEASING_VIPS);
    inputs.peers[0].can_take_over = false; /* Too late to choose another successor. */
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_FAILED);
}

/*
 * Each candidate is tried once, with its own timeout. The next handover starts with one that was
 * not tried.
 */
static void tries_next_candidate_after_prepare_timeout(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    inputs.peers[2].can_take_over = true;
    (void)step_at(&handover, &inputs, 0);
    assert_int_equal(handover.successor_node, 3);
    assert_int_equal(step_at(&handover, &inputs, PREPARE_TIMEOUT_NS), HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 2);
    assert_int_equal(next_deadline(&handover, PREPARE_TIMEOUT_NS),
                     PREPARE_TIMEOUT_NS + HANDOVER_MIN_ANNOUNCEMENT_NS);
    inputs.peers[1].can_take_over = false;
    assert_int_equal(step_at(&handover, &inputs, PREPARE_TIMEOUT_NS + NS_PER_S),
                     HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 0);
    assert_int_equal(next_deadline(&handover, PREPARE_TIMEOUT_NS + 2 * NS_PER_S),
                     2 * PREPARE_TIMEOUT_NS + NS_PER_S);
    inputs.peers[1].can_take_over = true;
    assert_int_equal(step_at(&handover, &inputs, 2 * PREPARE_TIMEOUT_NS + NS_PER_S),
                     HANDOVER_FAILED);
    assert_int_equal(handover.successor_node, 0);
    assert_string_equal(handover.failure_reason, "the target node did not become ready in time");

    handover = begin_handover(3);
    (void)step_at(&handover, &inputs, 0);
    /* No fallback for an explicitly requested node. */
    assert_int_equal(step_at(&handover, &inputs, PREPARE_TIMEOUT_NS), HANDOVER_FAILED);
    handover_begin(&handover, HANDOVER_ANY_NODE, PREPARE_TIMEOUT_NS, DRAIN_TIMEOUT_NS,
                   (struct monotime){START_NS});
    (void)step_at(&handover, &inputs, 0);
    assert_int_equal(handover.successor_node, 2);
}

static void fails_without_eligible_successor(void **unused)
{
    struct handover_inputs inputs = {.is_active = true};
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason, "no other node can take over");
    inputs.peers[inputs.peer_count++] = (struct handover_peer){
        .node = 3, .allows_forced_takeover = true, .ineligible_reason = "the node is drained"};
    handover = begin_handover(3);
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason,
                        "the target cannot take over: the node is drained");
    assert_int_equal(handover_destination_node(&handover), 3);
}

static void every_phase_has_a_timeout(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(2);

    (void)unused;
    (void)step_at(&handover, &inputs, 0);
    assert_int_equal(step_at(&handover, &inputs, HANDOVER_MIN_ANNOUNCEMENT_NS), HANDOVER_PREPARING);
    /* Waits for the timeout instead of busy-looping. */
    assert_int_equal(next_deadline(&handover, HANDOVER_MIN_ANNOUNCEMENT_NS), PREPARE_TIMEOUT_NS);
    assert_int_equal(step_at(&handover, &inputs, PREPARE_TIMEOUT_NS - 1), HANDOVER_PREPARING);
    assert_int_equal(step_at(&handover, &inputs, PREPARE_TIMEOUT_NS), HANDOVER_FAILED);

    handover = begin_handover(HANDOVER_ANY_NODE);
    inputs.peers[1].is_ready = true;
    (void)step_at(&handover, &inputs, 0);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_RELEASING_VIPS);
    assert_int_equal(next_deadline(&handover, NS_PER_S), NS_PER_S + HANDOVER_RELEASE_TIMEOUT_NS);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S + HANDOVER_RELEASE_TIMEOUT_NS),
                     HANDOVER_FAILED);

    handover = begin_handover(HANDOVER_ANY_NODE);
    inputs.is_active = false; /* The router failed over in the meantime. */
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_VERIFYING);
    inputs.is_other_node_active = true;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_DRAINING);
    inputs.is_other_node_active = false;
    assert_int_equal(step_at(&handover, &inputs, DRAIN_TIMEOUT_NS - 1), HANDOVER_DRAINING);
    assert_int_equal(step_at(&handover, &inputs, DRAIN_TIMEOUT_NS), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason, "no other node is Active");
}

static void fails_if_router_returns(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    inputs.is_active = false;
    (void)step_at(&handover, &inputs, 0);
    inputs.is_active = true;
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_FAILED);
}

/*
 * Runs a handover until this node is no longer Active. A read through the address worked
 * beforehand.
 */
static struct handover run_until_verifying(struct handover_inputs *inputs)
{
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    *inputs = healthy_inputs();
    inputs->peers[1].is_ready = true;
    inputs->vip_probe_result = HANDOVER_VIP_PROBE_SUCCEEDED;
    (void)step_at(&handover, inputs, 0);
    (void)step_at(&handover, inputs, NS_PER_S);
    inputs->is_active = false;
    inputs->vip_probe_result = HANDOVER_VIP_PROBE_PENDING;
    assert_int_equal(step_at(&handover, inputs, NS_PER_S), HANDOVER_VERIFYING);
    return handover;
}

static void verification_needs_read_through_vip(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_verifying(&inputs);

    (void)unused;
    assert_int_equal(next_deadline(&handover, NS_PER_S), NS_PER_S + HANDOVER_VERIFY_TIMEOUT_NS);
    inputs.is_other_node_active = true;
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_VERIFYING);
    /* Not final, because the read is retried. */
    inputs.vip_probe_result = HANDOVER_VIP_PROBE_FAILED;
    assert_int_equal(step_at(&handover, &inputs, 3 * NS_PER_S), HANDOVER_VERIFYING);
    inputs.vip_probe_result = HANDOVER_VIP_PROBE_SUCCEEDED;
    inputs.is_other_node_active = false; /* The address answers, but none of our nodes is Active. */
    assert_int_equal(step_at(&handover, &inputs, 3 * NS_PER_S), HANDOVER_VERIFYING);
    inputs.is_other_node_active = true;
    assert_int_equal(step_at(&handover, &inputs, 4 * NS_PER_S), HANDOVER_DRAINING);
    assert_true(handover.is_successor_verified);
}

static void rolls_back_if_verification_read_fails(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_verifying(&inputs);
    const int64_t verify_deadline_ns = NS_PER_S + HANDOVER_VERIFY_TIMEOUT_NS;

    (void)unused;
    inputs.is_other_node_active = true;
    inputs.vip_probe_result = HANDOVER_VIP_PROBE_FAILED;
    inputs.vip_probe_result_text = "connection refused";
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns - 1), HANDOVER_VERIFYING);
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns), HANDOVER_REVERTING);
    assert_string_equal(handover.failure_reason,
                        "the test read through the VIP failed: connection refused");
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns), HANDOVER_REVERTING);
    assert_false(handover.is_requesting_failback); /* Not before the local registry is ready. */
    inputs.are_local_registries_ready = true;
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns), HANDOVER_REVERTING);
    assert_true(handover.is_requesting_failback);
    inputs.is_active = true;
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns + 1), HANDOVER_FAILED);
    assert_false(handover.is_requesting_failback);

    handover = run_until_verifying(&inputs); /* This time the router is not handed back. */
    inputs.is_other_node_active = true;
    inputs.vip_probe_result_text =
        "a sentence that is longer than there is room for it, which is cut, and "
        "no byte behind its end is written, however long it may be";
    (void)step_at(&handover, &inputs, verify_deadline_ns);
    /* The local registry needs time to start again. */
    assert_int_equal(next_deadline(&handover, verify_deadline_ns),
                     verify_deadline_ns + PREPARE_TIMEOUT_NS);
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns + PREPARE_TIMEOUT_NS - 1),
                     HANDOVER_REVERTING);
    assert_int_equal(step_at(&handover, &inputs, verify_deadline_ns + PREPARE_TIMEOUT_NS),
                     HANDOVER_FAILED);
    assert_int_equal(strlen(handover.failure_reason), HANDOVER_REASON_BYTES - 1);
}

/*
 * A drained node is not a candidate, so without the rollback no node would ever hold the addresses.
 */
static void rolls_back_if_no_node_takes_over(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    (void)unused;
    inputs.peers[1].is_ready = true; /* There is no read probe. */
    (void)step_at(&handover, &inputs, 0);
    (void)step_at(&handover, &inputs, NS_PER_S);
    inputs.is_active = false;
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_VERIFYING);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S + 1), HANDOVER_VERIFYING);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S + HANDOVER_VERIFY_TIMEOUT_NS),
                     HANDOVER_REVERTING);
    assert_string_equal(handover.failure_reason, "no other node is Active");
    assert_int_equal(handover.revert_count, 1);
    /* The successor took over late and may keep the router. */
    inputs.is_other_node_active = inputs.are_local_registries_ready = true;
    assert_int_equal(step_at(&handover, &inputs, 8 * NS_PER_S), HANDOVER_DRAINING);
    assert_false(handover.is_requesting_failback);
    assert_string_equal(handover.failure_reason, "");
}

static void begin_again(struct handover *handover, int requested_node, int64_t after_ns)
{
    handover_begin(handover, requested_node, PREPARE_TIMEOUT_NS, DRAIN_TIMEOUT_NS,
                   (struct monotime){START_NS + after_ns});
}

/* After a rollback, the next attempt prefers another node and is delayed longer. */
static void failed_successor_is_chosen_last(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_verifying(&inputs);

    (void)unused;
    inputs.is_active = true;
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_FAILED);
    assert_int_equal(handover_retry_time(&handover).ns - START_NS,
                     2 * NS_PER_S + 2 * HANDOVER_RETRY_DELAY_NS);

    begin_again(&handover, 2, 30 * NS_PER_S); /* An explicitly requested node is still used. */
    (void)step_at(&handover, &inputs, 30 * NS_PER_S);
    assert_int_equal(handover.successor_node, 2);
    inputs.peers[1].can_take_over = false;
    assert_int_equal(step_at(&handover, &inputs, 31 * NS_PER_S), HANDOVER_FAILED);
    inputs.peers[1].can_take_over = true;
    begin_again(&handover, HANDOVER_ANY_NODE, 60 * NS_PER_S);
    (void)step_at(&handover, &inputs, 60 * NS_PER_S);
    assert_int_equal(handover.successor_node, 0);
    inputs.peers[0].can_take_over = false; /* The node that failed is better than none. */
    (void)step_at(&handover, &inputs, 61 * NS_PER_S);
    assert_int_equal(handover.successor_node, 2);
}

static void retry_delay_grows_with_each_rollback(void **unused)
{
    struct handover handover = {.phase = HANDOVER_FAILED, .phase_started_at = {START_NS}};

    (void)unused;
    /* The router never left this node. */
    assert_int_equal(handover_retry_time(&handover).ns - START_NS, HANDOVER_RETRY_DELAY_NS);
    handover.revert_count = 3;
    assert_int_equal(handover_retry_time(&handover).ns - START_NS, 8 * HANDOVER_RETRY_DELAY_NS);
    handover.revert_count = UINT32_MAX;
    assert_int_equal(handover_retry_time(&handover).ns - START_NS, HANDOVER_RETRY_DELAY_MAX_NS);
    begin_again(&handover, HANDOVER_ANY_NODE, 0);
    assert_int_equal(handover.revert_count, UINT32_MAX);
    handover.phase = HANDOVER_DONE;
    begin_again(&handover, HANDOVER_ANY_NODE, 0);
    assert_int_equal(handover.revert_count, 0);
}

/*
 * Runs a handover until new connections are to be held; the kernel has not confirmed the hold yet.
 */
static struct handover run_until_emptying(struct handover_inputs *inputs, bool can_end)
{
    struct handover handover = begin_handover(HANDOVER_ANY_NODE);

    handover.max_syn_drop_ns = NS_PER_S / 2;
    *inputs = healthy_inputs();
    inputs->peers[1].is_ready = true;
    inputs->syn_drop.registry_stops_gracefully = can_end;
    (void)step_at(&handover, inputs, 0);
    assert_int_equal(step_at(&handover, inputs, NS_PER_S), HANDOVER_FINISHING_REQUESTS);
    assert_false(handover.must_stop_registries);
    return handover;
}

static void report_hold(struct handover_inputs *inputs, int64_t after_ns, bool is_unsent)
{
    inputs->syn_drop.is_dropping_syns = true;
    inputs->syn_drop.has_unsent_data = is_unsent;
    inputs->syn_drop.unsent_data_checked_at.ns = START_NS + after_ns;
}

static void requests_in_flight_finish_before_release(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_emptying(&inputs, true);
    const int64_t held_ns = NS_PER_S + 2, stop_ns = held_ns + HANDOVER_REGISTRY_STOP_DELAY_NS;

    (void)unused;
    assert_int_equal(next_deadline(&handover, NS_PER_S),
                     NS_PER_S + HANDOVER_SYN_DROP_SETUP_TIMEOUT_NS);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S + 1), HANDOVER_FINISHING_REQUESTS);
    report_hold(&inputs, held_ns, false);
    (void)step_at(&handover, &inputs, held_ns);
    assert_int_equal(next_deadline(&handover, held_ns), stop_ns);
    (void)step_at(&handover, &inputs, stop_ns - 1);
    assert_false(handover.must_stop_registries); /* Established connections are accepted first. */
    (void)step_at(&handover, &inputs, stop_ns);
    assert_true(handover.must_stop_registries);
    inputs.are_registries_stopped = true;
    /* The hold status predates the exit. */
    assert_int_equal(step_at(&handover, &inputs, stop_ns + 10), HANDOVER_FINISHING_REQUESTS);
    report_hold(&inputs, stop_ns + 11, true);
    /* Some data is still unsent. */
    assert_int_equal(step_at(&handover, &inputs, stop_ns + 12), HANDOVER_FINISHING_REQUESTS);
    report_hold(&inputs, stop_ns + 13, false);
    assert_int_equal(step_at(&handover, &inputs, stop_ns + 14), HANDOVER_RELEASING_VIPS);
    /* The registry is not restarted just before the router leaves. */
    assert_true(handover.must_stop_registries);
    assert_false(handover.were_requests_interrupted);
    inputs.is_active = false;
    (void)step_at(&handover, &inputs, 2 * NS_PER_S);
    assert_false(handover.must_stop_registries);
}

static void connections_are_cut_after_hold_timeout(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_emptying(&inputs, true);

    (void)unused;
    report_hold(&inputs, NS_PER_S, false);
    (void)step_at(&handover, &inputs, NS_PER_S);
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_RELEASING_VIPS);
    assert_true(handover.were_requests_interrupted);

    /*
     * The hold is never confirmed: the handover proceeds without it and does not stop the registry.
     */
    handover = run_until_emptying(&inputs, true);
    (void)step_at(&handover, &inputs, NS_PER_S + HANDOVER_SYN_DROP_SETUP_TIMEOUT_NS);
    assert_int_equal(handover.phase, HANDOVER_RELEASING_VIPS);
    assert_true(handover.were_requests_interrupted);
    assert_false(handover.must_stop_registries);
}

static void registry_that_keeps_running_gets_short_pause(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_emptying(&inputs, false);
    const int64_t pause_end_ns = NS_PER_S + HANDOVER_IN_FLIGHT_GRACE_NS;

    (void)unused;
    report_hold(&inputs, NS_PER_S, true);
    (void)step_at(&handover, &inputs, NS_PER_S);
    assert_int_equal(step_at(&handover, &inputs, pause_end_ns), HANDOVER_FINISHING_REQUESTS);
    assert_false(handover.must_stop_registries);
    report_hold(&inputs, pause_end_ns, false);
    assert_int_equal(step_at(&handover, &inputs, pause_end_ns), HANDOVER_RELEASING_VIPS);
}

static void aborts_if_successor_fails_while_emptying(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_emptying(&inputs, true);

    (void)unused;
    report_hold(&inputs, NS_PER_S, false);
    (void)step_at(&handover, &inputs, NS_PER_S);
    (void)step_at(&handover, &inputs, NS_PER_S + HANDOVER_REGISTRY_STOP_DELAY_NS);
    inputs.peers[1].can_take_over = false;
    (void)step_at(&handover, &inputs, NS_PER_S + HANDOVER_REGISTRY_STOP_DELAY_NS);
    assert_int_equal(handover.phase, HANDOVER_FAILED);
    assert_false(handover.must_stop_registries);
}

static void forced_handover_is_not_rolled_back(void **unused)
{
    struct handover_inputs inputs;
    struct handover handover = run_until_verifying(&inputs);

    (void)unused;
    handover.is_forced = true;
    assert_int_equal(step_at(&handover, &inputs, 2 * NS_PER_S), HANDOVER_DRAINING);
    assert_false(handover.is_successor_verified);
}

/* A forced successor need not be healthy or ready, but it must be reachable. */
static void forced_handover_only_needs_reachable_peer(void **unused)
{
    struct handover_inputs inputs = healthy_inputs();
    struct handover handover = begin_handover(3);

    (void)unused;
    handover.is_forced = true;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor_node, 3);
    assert_int_equal(step_at(&handover, &inputs, HANDOVER_MIN_ANNOUNCEMENT_NS),
                     HANDOVER_RELEASING_VIPS);
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_RELEASING_VIPS);
    inputs.peers[2].allows_forced_takeover = false;
    assert_int_equal(step_at(&handover, &inputs, NS_PER_S), HANDOVER_FAILED);
    handover = begin_handover(3);
    handover.is_forced = true;
    assert_int_equal(step_at(&handover, &inputs, 0), HANDOVER_FAILED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_through_phases_in_order),
        cmocka_unit_test(forced_handover_only_needs_reachable_peer),
        cmocka_unit_test(verification_needs_read_through_vip),
        cmocka_unit_test(rolls_back_if_verification_read_fails),
        cmocka_unit_test(rolls_back_if_no_node_takes_over),
        cmocka_unit_test(failed_successor_is_chosen_last),
        cmocka_unit_test(retry_delay_grows_with_each_rollback),
        cmocka_unit_test(forced_handover_is_not_rolled_back),
        cmocka_unit_test(requests_in_flight_finish_before_release),
        cmocka_unit_test(connections_are_cut_after_hold_timeout),
        cmocka_unit_test(registry_that_keeps_running_gets_short_pause),
        cmocka_unit_test(aborts_if_successor_fails_while_emptying),
        cmocka_unit_test(requested_successor_has_no_fallback),
        cmocka_unit_test(unfit_successor_is_replaced_while_preparing),
        cmocka_unit_test(tries_next_candidate_after_prepare_timeout),
        cmocka_unit_test(fails_without_eligible_successor),
        cmocka_unit_test(every_phase_has_a_timeout),
        cmocka_unit_test(fails_if_router_returns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
