/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three nodes run generation 1, and this is the first of them. Each row changes that, and names the next step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/bundle_step.h"

static const struct monotime now = {100 * NS_PER_S};

struct stage {
    struct bundle_step_state state;
    struct bundle_step_evidence evidence;
    struct bundle_order_report *own, *second, *third;
    unsigned done;
};

static struct stage make_stage(void)
{
    struct stage stage = {
        .evidence = {.has_voted_bundle = true, .auto_publish = true, .should_run = true}};
    struct bundle_order *order = &stage.state.order;

    order->count = 3;
    for (size_t at = 0; at < 3; at++)
        order->reports[at] = (struct bundle_order_report){.is_reachable = true,
                                                          .has_files = true,
                                                          .acknowledged = {1, "a"},
                                                          .current = {1, "a"},
                                                          .files_digest = "a"};
    stage.state.own_report = order->reports[0];
    stage.evidence.running_digest = "a";
    return stage;
}

static void be_calm(struct stage *stage)
{
    (void)stage;
}

static void vote(struct stage *stage)
{
    stage->state.own_report.acknowledged = (struct bundle_order_version){2, "b"};
}

static void vote_while_saving(struct stage *stage)
{
    vote(stage);
    stage->state.is_saving = true;
}

static void fail_on_disk(struct stage *stage)
{
    stage->state.is_disk_broken = true;
    stage->state.retry_at = monotime_add(now, 1);
}

static void fail_before(struct stage *stage)
{
    stage->state.is_disk_broken = true;
    stage->state.retry_at = now;
}

static void have_offer(struct stage *stage)
{
    stage->state.offer = (struct bundle_order_version){1, "a"};
}

static void have_offer_while_saving(struct stage *stage)
{
    vote_while_saving(stage);
    stage->state.offer = stage->state.own_report.acknowledged;
}

static void lose_offer(struct stage *stage)
{
    stage->state.offer = (struct bundle_order_version){2, "b"};
}

static void try_version(struct stage *stage)
{
    struct bundle_step_state *state = &stage->state;
    const struct bundle_order_version version = {2, "b"};

    state->own_report.acknowledged = stage->own->acknowledged = version;
    state->is_proposing = true;
    state->deadline = monotime_add(now, 1);
    bundle_order_begin_ballot(&state->ballot, 3, &version);
}

static void try_offered(struct stage *stage)
{
    try_version(stage);
    stage->state.is_offered = true;
    bundle_order_record_vote(&stage->state.ballot, 0, true);
}

static void win(struct stage *stage)
{
    try_offered(stage);
    bundle_order_record_vote(&stage->state.ballot, 2, true);
}

static void lose(struct stage *stage)
{
    try_offered(stage);
    bundle_order_record_vote(&stage->state.ballot, 1, false);
    bundle_order_record_vote(&stage->state.ballot, 2, false);
}

static void be_late(struct stage *stage)
{
    try_offered(stage);
    stage->state.deadline = now;
}

static void lose_vote(struct stage *stage)
{
    try_version(stage);
    stage->state.own_report.acknowledged = stage->own->acknowledged =
        (struct bundle_order_version){1, "a"};
}

static void hear_newer(struct stage *stage)
{
    stage->third->current = (struct bundle_order_version){2, "b"};
}

static void hear_newer_again(struct stage *stage)
{
    hear_newer(stage);
    stage->done = 1u << BUNDLE_STEP_FOLLOW;
}

static void lose_state(struct stage *stage)
{
    stage->own->lacks_vote_record = stage->state.own_report.lacks_vote_record = true;
    stage->second->knows_our_store_id = stage->third->knows_our_store_id = true;
}

static void lose_state_unknown(struct stage *stage)
{
    lose_state(stage);
    stage->third->knows_our_store_id = false;
}

static void miss_one(struct stage *stage)
{
    stage->own->acknowledged = stage->state.own_report.acknowledged =
        (struct bundle_order_version){2, "b"};
    stage->third->is_reachable = false;
}

static void miss_one_and_bytes(struct stage *stage)
{
    miss_one(stage);
    stage->evidence.has_voted_bundle = false;
}

static void roll_out(struct stage *stage)
{
    for (size_t at = 0; at < 3; at++)
        memcpy(stage->state.order.reports[at].files_digest, "b", 2);
}

static void roll_out_just_now(struct stage *stage)
{
    roll_out(stage);
    stage->evidence.settle_ns = 1;
}

static void roll_out_elsewhere(struct stage *stage)
{
    roll_out(stage);
    stage->state.order.self = 1;
}

static void roll_out_unwanted(struct stage *stage)
{
    roll_out(stage);
    stage->evidence.auto_publish = false;
}

static void roll_out_replaced(struct stage *stage)
{
    roll_out(stage);
    memcpy(stage->state.own_report.replaced_files, "b", 2);
    memcpy(stage->own->replaced_files, "b", 2);
}

static void roll_out_mistake(struct stage *stage)
{
    roll_out(stage);
    stage->evidence.has_error = true;
}

static void roll_out_in_pause(struct stage *stage)
{
    roll_out(stage);
    stage->evidence.is_paused = true;
}

static void run_other(struct stage *stage)
{
    stage->evidence.running_digest = "0";
}

static void run_other_in_pause(struct stage *stage)
{
    run_other(stage);
    stage->evidence.is_paused = true;
}

static void run_other_before_turn(struct stage *stage)
{
    run_other(stage);
    stage->evidence.restart_delay_ns = 1;
}

static void run_other_again(struct stage *stage)
{
    run_other(stage);
    stage->state.restarted_version = (struct bundle_order_version){1, "a"};
}

static void run_other_unconfirmed(struct stage *stage)
{
    run_other(stage);
    stage->second->is_reachable = stage->third->is_reachable = false;
    stage->evidence.wait_expired = true;
}

/* Generation 2, "b", runs and is on trial; "a" comes back. */
static void try_new(struct stage *stage)
{
    const struct bundle_order_trial trial = {2, BUNDLE_ORDER_TRIAL_NEW, {1, "a"}, ""};

    for (size_t at = 0; at < 3; at++) {
        struct bundle_order_report *report = &stage->state.order.reports[at];

        report->acknowledged = report->current = (struct bundle_order_version){2, "b"};
        report->trial = trial;
        memcpy(report->files_digest, "b", 2);
    }
    stage->state.own_report = *stage->own;
    stage->evidence.running_digest = "b";
    stage->evidence.trial.is_known = true;
    stage->evidence.trial.start_timeout_ns = NS_PER_S;
}

static void try_new_in_vain(struct stage *stage)
{
    try_new(stage);
    stage->evidence.trial.is_crashing = true;
    stage->evidence.trial.starts = 2;
    stage->state.watch = (struct bundle_trial_watch){.version = {2, "b"}, .since = now};
}

static void try_new_well(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->evidence.trial.serves = true;
}

static void try_new_in_pause(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->evidence.is_paused = true;
}

static void try_new_alone(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->evidence.wait_expired = true;
    stage->second->is_reachable = stage->third->is_reachable = false;
}

static void try_new_elsewhere(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->evidence.should_run = false;
}

static void try_new_without_launcher(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->evidence.trial.is_known = false;
}

static void keep_new(struct stage *stage)
{
    try_new_in_vain(stage);
    stage->third->trial.state = BUNDLE_ORDER_TRIAL_ACCEPTED;
    stage->done = 1u << BUNDLE_STEP_SAVE;
}

/* Its turn would come after the time that the first node has for its trial. */
static void try_new_before_turn(struct stage *stage)
{
    try_new(stage);
    stage->evidence.running_digest = "a";
    stage->evidence.restart_delay_ns = 1;
    stage->state.restart_version = (struct bundle_order_version){2, "b"};
    stage->state.restart_due_since = monotime_add(now, -1);
}

/* All have files that did not serve, and "a" is back. */
static void roll_out_what_failed(struct stage *stage)
{
    const struct bundle_order_trial trial = {1, BUNDLE_ORDER_TRIAL_ROLLED_BACK, {9, "b"}, ""};

    roll_out(stage);
    stage->own->trial = stage->state.own_report.trial = trial;
}

static void test_steps(void **slot)
{
    static const struct {
        void (*change)(struct stage *stage);
        enum bundle_step step;
        const char *hold; /* a part of it; NULL: nothing is held back */
    } rows[] = {
        {be_calm, BUNDLE_STEP_NONE, NULL},
        {vote, BUNDLE_STEP_SAVE, NULL},
        {vote_while_saving, BUNDLE_STEP_NONE, NULL},
        {fail_on_disk, BUNDLE_STEP_NONE, NULL},
        {fail_before, BUNDLE_STEP_SAVE, NULL},
        {have_offer, BUNDLE_STEP_REPLY, NULL},
        {have_offer_while_saving, BUNDLE_STEP_NONE, NULL},
        {lose_offer, BUNDLE_STEP_REPLY, NULL},
        {try_version, BUNDLE_STEP_OFFER, NULL},
        {try_offered, BUNDLE_STEP_NONE, NULL},
        {win, BUNDLE_STEP_COMMIT, NULL},
        {lose, BUNDLE_STEP_ABORT, NULL},
        {be_late, BUNDLE_STEP_ABORT, NULL},
        {lose_vote, BUNDLE_STEP_ABORT, NULL},
        {hear_newer, BUNDLE_STEP_FOLLOW, NULL},
        {hear_newer_again, BUNDLE_STEP_NONE, NULL},
        {lose_state, BUNDLE_STEP_REJOIN, NULL},
        {lose_state_unknown, BUNDLE_STEP_NONE, NULL},
        {miss_one, BUNDLE_STEP_PROPOSE, NULL},
        {miss_one_and_bytes, BUNDLE_STEP_NONE, NULL},
        {roll_out, BUNDLE_STEP_PROPOSE, NULL},
        {roll_out_just_now, BUNDLE_STEP_NONE, "once they have stayed the same"},
        {roll_out_elsewhere, BUNDLE_STEP_NONE, NULL},
        {roll_out_unwanted, BUNDLE_STEP_NONE, NULL},
        {roll_out_replaced, BUNDLE_STEP_NONE, "was published later"},
        {roll_out_mistake, BUNDLE_STEP_NONE, "cannot be understood"},
        {roll_out_in_pause, BUNDLE_STEP_NONE, "published after the pause"},
        {run_other, BUNDLE_STEP_RESTART, NULL},
        {run_other_in_pause, BUNDLE_STEP_NONE, "restarted after the pause"},
        {run_other_before_turn, BUNDLE_STEP_NONE, "this node's turn"},
        {run_other_again, BUNDLE_STEP_NONE, NULL},
        {run_other_unconfirmed, BUNDLE_STEP_NONE, NULL},
        {try_new, BUNDLE_STEP_NONE, NULL},
        {try_new_in_vain, BUNDLE_STEP_PROPOSE, NULL},
        {try_new_well, BUNDLE_STEP_SAVE, NULL},
        {try_new_in_pause, BUNDLE_STEP_NONE, "comes back after the pause"},
        {try_new_alone, BUNDLE_STEP_NONE, "once a majority agrees"},
        {try_new_elsewhere, BUNDLE_STEP_NONE, NULL},
        {try_new_without_launcher, BUNDLE_STEP_NONE, NULL},
        {keep_new, BUNDLE_STEP_NONE, NULL},
        {try_new_before_turn, BUNDLE_STEP_NONE, "this node's turn"},
        {roll_out_what_failed, BUNDLE_STEP_NONE, "that did not serve"},
    };

    (void)slot;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct stage stage = make_stage();
        struct bundle_order_report *reports = stage.state.order.reports;

        stage.own = &reports[0];
        stage.second = &reports[1];
        stage.third = &reports[2];
        rows[at].change(&stage);
        const enum bundle_step step =
            bundle_step_next(&stage.state, &stage.evidence, stage.done, now);
        const char *hold = bundle_step_delay_reason(&stage.state, &stage.evidence, now);
        if (step != rows[at].step)
            fail_msg("row %zu: step %d instead of %d", at, (int)step, (int)rows[at].step);
        if (step == BUNDLE_STEP_NONE &&
            (!hold != !rows[at].hold || (hold && !strstr(hold, rows[at].hold))))
            fail_msg("row %zu: held back by \"%s\"", at, hold ? hold : "");
    }
}

/* A start waits for a majority, and uses the last bundle known here if there is none. */
static void test_in_force(void **slot)
{
    struct stage stage = make_stage();
    struct bundle_order_report *reports = stage.state.order.reports;

    (void)slot;
    reports[1].is_reachable = reports[2].is_reachable = false;
    (void)bundle_step_next(&stage.state, &stage.evidence, 0, now);
    assert_false(stage.state.is_ready);
    stage.evidence.wait_expired = true;
    (void)bundle_step_next(&stage.state, &stage.evidence, 0, now);
    assert_true(stage.state.is_ready && !stage.state.is_confirmed);
    assert_int_equal(stage.state.active.generation, 1);
    reports[1].is_reachable = true;
    (void)bundle_step_next(&stage.state, &stage.evidence, 0, now);
    assert_true(stage.state.is_confirmed);
}

/* One that does not serve when a new one replaces it is nothing to come back to. */
static void test_nothing_to_come_back_to(void **slot)
{
    (void)slot;
    for (int is_down = 0; is_down < 2; is_down++) {
        struct stage stage = make_stage();

        stage.own = &stage.state.order.reports[0];
        try_new(&stage);
        stage.evidence.running_digest = "a";
        stage.evidence.trial.is_down = is_down != 0;
        (void)bundle_step_next(&stage.state, &stage.evidence, 0, now);
        assert_int_equal(stage.state.own_report.trial.state,
                         is_down ? BUNDLE_ORDER_TRIAL_ACCEPTED : BUNDLE_ORDER_TRIAL_NEW);
    }
}

/* The bundle that comes back is the one that is named, and not the files that all have. */
static void test_returns_with_former(void **slot)
{
    struct stage stage = make_stage();

    (void)slot;
    stage.own = &stage.state.order.reports[0];
    try_new_in_vain(&stage);
    assert_int_equal(bundle_step_next(&stage.state, &stage.evidence, 0, now), BUNDLE_STEP_PROPOSE);
    const struct bundle_order_version version = bundle_step_version(&stage.state);
    assert_int_equal(version.generation, 3);
    assert_string_equal(version.digest, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nothing_to_come_back_to),
        cmocka_unit_test(test_returns_with_former),
        cmocka_unit_test(test_steps),
        cmocka_unit_test(test_in_force),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
