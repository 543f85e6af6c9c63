/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hand-over in its order; and each way in which it does not come about ends as it was before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/policy/handover.h"

#define BEGIN   (1000 * NS_PER_S)
#define PREPARE (15 * NS_PER_S)
#define DRAIN   (30 * NS_PER_S)

static struct handover_evidence well(void)
{
    return (struct handover_evidence){
        .is_active = true,
        .peer_count = 3,
        .peers = {{.node = 0, .priority = 140, .can_take_over = true, .is_available = true},
                  {.node = 2, .priority = 150, .can_take_over = true, .is_available = true},
                  {.node = 3, .priority = 160, .is_available = true}},
    };
}

static struct handover begun(int asked)
{
    struct handover handover = {0};

    handover_begin(&handover, asked, PREPARE, DRAIN, (struct monotime){BEGIN});
    return handover;
}

static enum handover_phase step(struct handover *handover, const struct handover_evidence *evidence,
                                int64_t after_ns)
{
    (void)handover_step(handover, evidence, (struct monotime){BEGIN + after_ns});
    return handover->phase;
}

static int64_t again(const struct handover *handover, int64_t after_ns)
{
    return handover_next_check(handover, (struct monotime){BEGIN + after_ns}).ns - BEGIN;
}

static void in_its_order(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 2); /* the best one that could take it */
    evidence.peers[1].is_ready = true;
    assert_int_equal(step(&handover, &evidence, HANDOVER_ANNOUNCE_NS - 1), HANDOVER_PREPARING);
    assert_int_equal(again(&handover, HANDOVER_ANNOUNCE_NS - 1), HANDOVER_ANNOUNCE_NS);
    assert_int_equal(step(&handover, &evidence, HANDOVER_ANNOUNCE_NS), HANDOVER_RELEASING);
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_RELEASING);
    evidence.is_active = false;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_VERIFYING);
    evidence.is_other_active = true;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_DRAINING); /* nothing to read */
    assert_false(handover.is_verified);
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_DRAINING);
    evidence.is_drained = true;
    assert_int_equal(step(&handover, &evidence, 3 * NS_PER_S), HANDOVER_DONE);
    assert_false(handover_is_in_progress(&handover));
    assert_int_equal(again(&handover, 3 * NS_PER_S), MONOTIME_NEVER.ns - BEGIN);
}

static void only_the_one_that_was_asked_for(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(0);

    (void)unused;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 0);
    evidence.peers[0].can_take_over = false;
    assert_int_equal(step(&handover, &evidence, 1), HANDOVER_FAILED);
    assert_int_equal(handover_choose(&evidence, 0), -1);
    assert_int_equal(handover_choose(&evidence, 3), -1);
    assert_int_equal(handover_choose(&evidence, HANDOVER_ANY_NODE), 2);
}

static void one_that_falls_ill_is_replaced_while_there_is_time(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    (void)step(&handover, &evidence, 0);
    evidence.peers[1].can_take_over = false;
    evidence.peers[0].is_ready = true;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 0);
    assert_int_equal(step(&handover, &evidence, NS_PER_S + HANDOVER_ANNOUNCE_NS),
                     HANDOVER_RELEASING);
    evidence.peers[0].can_take_over = false; /* too late for another one */
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_FAILED);
}

/* Each has its time, and is named once; the next attempt begins with whoever was not. */
static void one_that_does_not_get_ready_makes_room_for_the_next(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    evidence.peers[2].can_take_over = true;
    (void)step(&handover, &evidence, 0);
    assert_int_equal(handover.successor, 3);
    assert_int_equal(step(&handover, &evidence, PREPARE), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 2);
    assert_int_equal(again(&handover, PREPARE), PREPARE + HANDOVER_ANNOUNCE_NS);
    evidence.peers[1].can_take_over = false;
    assert_int_equal(step(&handover, &evidence, PREPARE + NS_PER_S), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 0);
    assert_int_equal(again(&handover, PREPARE + 2 * NS_PER_S), 2 * PREPARE + NS_PER_S);
    evidence.peers[1].can_take_over = true;
    assert_int_equal(step(&handover, &evidence, 2 * PREPARE + NS_PER_S), HANDOVER_FAILED);
    assert_int_equal(handover.successor, 0);
    assert_string_equal(handover.failure_reason, "the successor did not get ready in time");

    handover = begun(3);
    (void)step(&handover, &evidence, 0);
    assert_int_equal(step(&handover, &evidence, PREPARE), HANDOVER_FAILED); /* nobody else */
    handover_begin(&handover, HANDOVER_ANY_NODE, PREPARE, DRAIN, (struct monotime){BEGIN});
    (void)step(&handover, &evidence, 0);
    assert_int_equal(handover.successor, 2);
}

static void nobody_could(void **unused)
{
    struct handover_evidence evidence = {.is_active = true};
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason, "no other node could take over");
    evidence.peers[evidence.peer_count++] =
        (struct handover_peer){.node = 3, .is_available = true, .blocked_reason = "it is drained"};
    handover = begun(3);
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason, "the successor cannot take over: it is drained");
    assert_int_equal(handover_destination(&handover), 3);
}

static void each_wait_has_its_end(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(2);

    (void)unused;
    (void)step(&handover, &evidence, 0);
    assert_int_equal(step(&handover, &evidence, HANDOVER_ANNOUNCE_NS), HANDOVER_PREPARING);
    assert_int_equal(again(&handover, HANDOVER_ANNOUNCE_NS),
                     PREPARE); /* not at once, and on and on */
    assert_int_equal(step(&handover, &evidence, PREPARE - 1), HANDOVER_PREPARING);
    assert_int_equal(step(&handover, &evidence, PREPARE), HANDOVER_FAILED);

    handover = begun(HANDOVER_ANY_NODE);
    evidence.peers[1].is_ready = true;
    (void)step(&handover, &evidence, 0);
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_RELEASING);
    assert_int_equal(again(&handover, NS_PER_S), NS_PER_S + HANDOVER_RELEASE_NS);
    assert_int_equal(step(&handover, &evidence, NS_PER_S + HANDOVER_RELEASE_NS), HANDOVER_FAILED);

    handover = begun(HANDOVER_ANY_NODE);
    evidence.is_active = false; /* it went by itself meanwhile */
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_VERIFYING);
    evidence.is_other_active = true;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_DRAINING);
    evidence.is_other_active = false;
    assert_int_equal(step(&handover, &evidence, DRAIN - 1), HANDOVER_DRAINING);
    assert_int_equal(step(&handover, &evidence, DRAIN), HANDOVER_FAILED);
    assert_string_equal(handover.failure_reason, "no other node is Active");
}

static void one_that_gives_it_back_ends_it(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    evidence.is_active = false;
    (void)step(&handover, &evidence, 0);
    evidence.is_active = true;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_FAILED);
}

/* Up to where this node is not Active any more; a read through the address worked before. */
static struct handover given(struct handover_evidence *evidence)
{
    struct handover handover = begun(HANDOVER_ANY_NODE);

    *evidence = well();
    evidence->peers[1].is_ready = true;
    evidence->read = HANDOVER_READ_GOOD;
    (void)step(&handover, evidence, 0);
    (void)step(&handover, evidence, NS_PER_S);
    evidence->is_active = false;
    evidence->read = HANDOVER_READ_PENDING;
    assert_int_equal(step(&handover, evidence, NS_PER_S), HANDOVER_VERIFYING);
    return handover;
}

static void it_is_not_done_before_a_read_through_the_address_works(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = given(&evidence);

    (void)unused;
    assert_int_equal(again(&handover, NS_PER_S), NS_PER_S + HANDOVER_VERIFY_NS);
    evidence.is_other_active = true;
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_VERIFYING);
    evidence.read = HANDOVER_READ_BAD; /* not the last word: it is read again and again */
    assert_int_equal(step(&handover, &evidence, 3 * NS_PER_S), HANDOVER_VERIFYING);
    evidence.read = HANDOVER_READ_GOOD;
    evidence.is_other_active = false; /* whoever answers, it is not a node of ours */
    assert_int_equal(step(&handover, &evidence, 3 * NS_PER_S), HANDOVER_VERIFYING);
    evidence.is_other_active = true;
    assert_int_equal(step(&handover, &evidence, 4 * NS_PER_S), HANDOVER_DRAINING);
    assert_true(handover.is_verified);
}

static void what_cannot_be_read_after_is_taken_back(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = given(&evidence);
    const int64_t late = NS_PER_S + HANDOVER_VERIFY_NS;

    (void)unused;
    evidence.is_other_active = true;
    evidence.read = HANDOVER_READ_BAD;
    evidence.read_text = "connection refused";
    assert_int_equal(step(&handover, &evidence, late - 1), HANDOVER_VERIFYING);
    assert_int_equal(step(&handover, &evidence, late), HANDOVER_REVERTING);
    assert_string_equal(handover.failure_reason,
                        "no read through the address worked: connection refused");
    assert_int_equal(step(&handover, &evidence, late), HANDOVER_REVERTING);
    assert_false(handover.requests_return); /* not before what serves here is ready for it */
    evidence.is_ready_here = true;
    assert_int_equal(step(&handover, &evidence, late), HANDOVER_REVERTING);
    assert_true(handover.requests_return);
    evidence.is_active = true;
    assert_int_equal(step(&handover, &evidence, late + 1), HANDOVER_FAILED);
    assert_false(handover.requests_return);

    handover = given(&evidence); /* and nobody gives it back */
    evidence.is_other_active = true;
    evidence.read_text = "a sentence that is longer than there is room for it, which is cut, and "
                         "no byte behind its end is written, however long it may be";
    (void)step(&handover, &evidence, late);
    assert_int_equal(again(&handover, late), late + PREPARE); /* what served here starts anew */
    assert_int_equal(step(&handover, &evidence, late + PREPARE - 1), HANDOVER_REVERTING);
    assert_int_equal(step(&handover, &evidence, late + PREPARE), HANDOVER_FAILED);
    assert_int_equal(strlen(handover.failure_reason), HANDOVER_REASON_BYTES - 1);
}

/* A node that is drained is no candidate: the addresses would be nowhere, for good. */
static void what_nobody_took_is_taken_back(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(HANDOVER_ANY_NODE);

    (void)unused;
    evidence.peers[1].is_ready = true; /* and there is nothing to read */
    (void)step(&handover, &evidence, 0);
    (void)step(&handover, &evidence, NS_PER_S);
    evidence.is_active = false;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_VERIFYING);
    assert_int_equal(step(&handover, &evidence, NS_PER_S + 1), HANDOVER_VERIFYING);
    assert_int_equal(step(&handover, &evidence, NS_PER_S + HANDOVER_VERIFY_NS), HANDOVER_REVERTING);
    assert_string_equal(handover.failure_reason, "no other node is Active");
    assert_int_equal(handover.revert_count, 1);
    evidence.is_other_active = evidence.is_ready_here = true; /* late, and rather than this node */
    assert_int_equal(step(&handover, &evidence, 8 * NS_PER_S), HANDOVER_DRAINING);
    assert_false(handover.requests_return);
    assert_string_equal(handover.failure_reason, "");
}

static void begin_again(struct handover *handover, int asked, int64_t after_ns)
{
    handover_begin(handover, asked, PREPARE, DRAIN, (struct monotime){BEGIN + after_ns});
}

/* Back from where it went to, it goes elsewhere, and later each time. */
static void whom_it_came_back_from_is_chosen_last(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = given(&evidence);

    (void)unused;
    evidence.is_active = true;
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_FAILED);
    assert_int_equal(handover_retry_time(&handover).ns - BEGIN,
                     2 * NS_PER_S + 2 * HANDOVER_RETRY_NS);

    begin_again(&handover, 2, 30 * NS_PER_S); /* but who is asked for is asked for */
    (void)step(&handover, &evidence, 30 * NS_PER_S);
    assert_int_equal(handover.successor, 2);
    evidence.peers[1].can_take_over = false;
    assert_int_equal(step(&handover, &evidence, 31 * NS_PER_S), HANDOVER_FAILED);
    evidence.peers[1].can_take_over = true;
    begin_again(&handover, HANDOVER_ANY_NODE, 60 * NS_PER_S);
    (void)step(&handover, &evidence, 60 * NS_PER_S);
    assert_int_equal(handover.successor, 0);
    evidence.peers[0].can_take_over = false; /* better than nobody */
    (void)step(&handover, &evidence, 61 * NS_PER_S);
    assert_int_equal(handover.successor, 2);
}

static void it_is_tried_again_later_each_time_that_it_came_back(void **unused)
{
    struct handover handover = {.phase = HANDOVER_FAILED, .since = {BEGIN}};

    (void)unused;
    assert_int_equal(handover_retry_time(&handover).ns - BEGIN, HANDOVER_RETRY_NS); /* never left */
    handover.revert_count = 3;
    assert_int_equal(handover_retry_time(&handover).ns - BEGIN, 8 * HANDOVER_RETRY_NS);
    handover.revert_count = UINT32_MAX;
    assert_int_equal(handover_retry_time(&handover).ns - BEGIN, HANDOVER_RETRY_MAX_NS);
    begin_again(&handover, HANDOVER_ANY_NODE, 0);
    assert_int_equal(handover.revert_count, UINT32_MAX);
    handover.phase = HANDOVER_DONE;
    begin_again(&handover, HANDOVER_ANY_NODE, 0);
    assert_int_equal(handover.revert_count, 0);
}

/* Up to where new connections are to wait; the kernel has not said yet that they do. */
static struct handover emptying(struct handover_evidence *evidence, bool can_end)
{
    struct handover handover = begun(HANDOVER_ANY_NODE);

    handover.hold_ns = NS_PER_S / 2;
    *evidence = well();
    evidence->peers[1].is_ready = true;
    evidence->hold.stops_gracefully = can_end;
    (void)step(&handover, evidence, 0);
    assert_int_equal(step(&handover, evidence, NS_PER_S), HANDOVER_QUIESCING);
    assert_false(handover.stop_local);
    return handover;
}

static void ask_hold(struct handover_evidence *evidence, int64_t after_ns, bool is_unsent)
{
    evidence->hold.is_held = true;
    evidence->hold.has_unsent_data = is_unsent;
    evidence->hold.queried_at.ns = BEGIN + after_ns;
}

static void what_has_begun_ends_before_the_addresses_go(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = emptying(&evidence, true);
    const int64_t held = NS_PER_S + 2, ends = held + HANDOVER_ACCEPT_NS;

    (void)unused;
    assert_int_equal(again(&handover, NS_PER_S), NS_PER_S + HANDOVER_HOLD_SET_NS);
    assert_int_equal(step(&handover, &evidence, NS_PER_S + 1), HANDOVER_QUIESCING);
    ask_hold(&evidence, held, false);
    (void)step(&handover, &evidence, held);
    assert_int_equal(again(&handover, held), ends);
    (void)step(&handover, &evidence, ends - 1);
    assert_false(handover.stop_local); /* who is connected already is accepted first */
    (void)step(&handover, &evidence, ends);
    assert_true(handover.stop_local);
    evidence.is_drained = true;
    assert_int_equal(step(&handover, &evidence, ends + 10), HANDOVER_QUIESCING); /* asked before */
    ask_hold(&evidence, ends + 11, true);
    assert_int_equal(step(&handover, &evidence, ends + 12),
                     HANDOVER_QUIESCING); /* not all is sent */
    ask_hold(&evidence, ends + 13, false);
    assert_int_equal(step(&handover, &evidence, ends + 14), HANDOVER_RELEASING);
    assert_true(handover.stop_local); /* and is not started again for the last moment */
    assert_false(handover.was_interrupted);
    evidence.is_active = false;
    (void)step(&handover, &evidence, 2 * NS_PER_S);
    assert_false(handover.stop_local);
}

static void what_does_not_end_in_time_is_cut(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = emptying(&evidence, true);

    (void)unused;
    ask_hold(&evidence, NS_PER_S, false);
    (void)step(&handover, &evidence, NS_PER_S);
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_RELEASING);
    assert_true(handover.was_interrupted);

    handover = emptying(&evidence, true); /* nobody holds anything: as without, and nothing ends */
    (void)step(&handover, &evidence, NS_PER_S + HANDOVER_HOLD_SET_NS);
    assert_int_equal(handover.phase, HANDOVER_RELEASING);
    assert_true(handover.was_interrupted);
    assert_false(handover.stop_local);
}

static void what_serves_on_has_a_pause(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = emptying(&evidence, false);
    const int64_t paused = NS_PER_S + HANDOVER_PAUSE_NS;

    (void)unused;
    ask_hold(&evidence, NS_PER_S, true);
    (void)step(&handover, &evidence, NS_PER_S);
    assert_int_equal(step(&handover, &evidence, paused), HANDOVER_QUIESCING);
    assert_false(handover.stop_local);
    ask_hold(&evidence, paused, false);
    assert_int_equal(step(&handover, &evidence, paused), HANDOVER_RELEASING);
}

static void a_successor_that_falls_ill_meanwhile_leaves_all_as_it_was(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = emptying(&evidence, true);

    (void)unused;
    ask_hold(&evidence, NS_PER_S, false);
    (void)step(&handover, &evidence, NS_PER_S);
    (void)step(&handover, &evidence, NS_PER_S + HANDOVER_ACCEPT_NS);
    evidence.peers[1].can_take_over = false;
    (void)step(&handover, &evidence, NS_PER_S + HANDOVER_ACCEPT_NS);
    assert_int_equal(handover.phase, HANDOVER_FAILED);
    assert_false(handover.stop_local);
}

static void force_is_not_taken_back(void **unused)
{
    struct handover_evidence evidence;
    struct handover handover = given(&evidence);

    (void)unused;
    handover.is_forced = true;
    assert_int_equal(step(&handover, &evidence, 2 * NS_PER_S), HANDOVER_DRAINING);
    assert_false(handover.is_verified);
}

/* Whether or not it is well and ready; but it must be heard. */
static void by_force(void **unused)
{
    struct handover_evidence evidence = well();
    struct handover handover = begun(3);

    (void)unused;
    handover.is_forced = true;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_PREPARING);
    assert_int_equal(handover.successor, 3);
    assert_int_equal(step(&handover, &evidence, HANDOVER_ANNOUNCE_NS), HANDOVER_RELEASING);
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_RELEASING);
    evidence.peers[2].is_available = false;
    assert_int_equal(step(&handover, &evidence, NS_PER_S), HANDOVER_FAILED);
    handover = begun(3);
    handover.is_forced = true;
    assert_int_equal(step(&handover, &evidence, 0), HANDOVER_FAILED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_its_order),
        cmocka_unit_test(by_force),
        cmocka_unit_test(it_is_not_done_before_a_read_through_the_address_works),
        cmocka_unit_test(what_cannot_be_read_after_is_taken_back),
        cmocka_unit_test(what_nobody_took_is_taken_back),
        cmocka_unit_test(whom_it_came_back_from_is_chosen_last),
        cmocka_unit_test(it_is_tried_again_later_each_time_that_it_came_back),
        cmocka_unit_test(force_is_not_taken_back),
        cmocka_unit_test(what_has_begun_ends_before_the_addresses_go),
        cmocka_unit_test(what_does_not_end_in_time_is_cut),
        cmocka_unit_test(what_serves_on_has_a_pause),
        cmocka_unit_test(a_successor_that_falls_ill_meanwhile_leaves_all_as_it_was),
        cmocka_unit_test(only_the_one_that_was_asked_for),
        cmocka_unit_test(one_that_falls_ill_is_replaced_while_there_is_time),
        cmocka_unit_test(one_that_does_not_get_ready_makes_room_for_the_next),
        cmocka_unit_test(nobody_could),
        cmocka_unit_test(each_wait_has_its_end),
        cmocka_unit_test(one_that_gives_it_back_ends_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
