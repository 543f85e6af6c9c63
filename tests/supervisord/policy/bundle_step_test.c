/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the next step of the first of three nodes that run generation 1. Each row modifies this
 * state and gives the expected step.
 */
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

struct fixture {
    struct bundle_step_state state;
    struct bundle_step_inputs inputs;
    struct bundle_consensus_node_report *own, *second, *third;
    unsigned done;
};

static struct fixture make_fixture(void)
{
    struct fixture fixture = {.inputs = {.has_files_of_last_vote = true,
                                         .is_auto_publish_enabled = true,
                                         .should_run_registry = true}};
    struct bundle_consensus *order = &fixture.state.consensus;

    order->node_count = 3;
    for (size_t i = 0; i < 3; i++)
        order->reports[i] = (struct bundle_consensus_node_report){.is_reachable = true,
                                                                  .has_config_files = true,
                                                                  .last_voted_version = {1, "a"},
                                                                  .current_version = {1, "a"},
                                                                  .config_files_digest = "a"};
    fixture.state.own_report = order->reports[0];
    fixture.inputs.running_bundle_digest = "a";
    return fixture;
}

static void change_nothing(struct fixture *fixture)
{
    (void)fixture;
}

static void cast_vote(struct fixture *fixture)
{
    fixture->state.own_report.last_voted_version = (struct bundle_consensus_version){2, "b"};
}

static void vote_while_saving(struct fixture *fixture)
{
    cast_vote(fixture);
    fixture->state.is_saving_to_disk = true;
}

static void disk_error_before_retry(struct fixture *fixture)
{
    fixture->state.has_save_failed = true;
    fixture->state.next_retry_at = monotime_add(now, 1);
}

static void disk_error_retry_due(struct fixture *fixture)
{
    fixture->state.has_save_failed = true;
    fixture->state.next_retry_at = now;
}

static void have_offer(struct fixture *fixture)
{
    fixture->state.pending_offer = (struct bundle_consensus_version){1, "a"};
}

static void have_offer_while_saving(struct fixture *fixture)
{
    vote_while_saving(fixture);
    fixture->state.pending_offer = fixture->state.own_report.last_voted_version;
}

static void have_unacknowledged_offer(struct fixture *fixture)
{
    fixture->state.pending_offer = (struct bundle_consensus_version){2, "b"};
}

static void begin_ballot(struct fixture *fixture)
{
    struct bundle_step_state *state = &fixture->state;
    const struct bundle_consensus_version version = {2, "b"};

    state->own_report.last_voted_version = fixture->own->last_voted_version = version;
    state->is_proposing_version = true;
    state->proposal_deadline = monotime_add(now, 1);
    bundle_consensus_begin_ballot(&state->proposal_ballot, 3, &version);
}

static void ballot_offered(struct fixture *fixture)
{
    begin_ballot(fixture);
    fixture->state.is_offer_sent = true;
    bundle_consensus_record_vote(&fixture->state.proposal_ballot, 0, true);
}

static void ballot_won(struct fixture *fixture)
{
    ballot_offered(fixture);
    bundle_consensus_record_vote(&fixture->state.proposal_ballot, 2, true);
}

static void ballot_lost(struct fixture *fixture)
{
    ballot_offered(fixture);
    bundle_consensus_record_vote(&fixture->state.proposal_ballot, 1, false);
    bundle_consensus_record_vote(&fixture->state.proposal_ballot, 2, false);
}

static void ballot_timed_out(struct fixture *fixture)
{
    ballot_offered(fixture);
    fixture->state.proposal_deadline = now;
}

static void own_vote_lost(struct fixture *fixture)
{
    begin_ballot(fixture);
    fixture->state.own_report.last_voted_version = fixture->own->last_voted_version =
        (struct bundle_consensus_version){1, "a"};
}

static void peer_has_newer_version(struct fixture *fixture)
{
    fixture->third->current_version = (struct bundle_consensus_version){2, "b"};
}

static void newer_version_already_followed(struct fixture *fixture)
{
    peer_has_newer_version(fixture);
    fixture->done = 1u << BUNDLE_STEP_ADOPT_CLUSTER_VERSION;
}

static void vote_record_lost(struct fixture *fixture)
{
    fixture->own->lacks_vote_record = fixture->state.own_report.lacks_vote_record = true;
    fixture->second->has_received_our_vote_record_id =
        fixture->third->has_received_our_vote_record_id = true;
}

static void vote_record_lost_unnoticed(struct fixture *fixture)
{
    vote_record_lost(fixture);
    fixture->third->has_received_our_vote_record_id = false;
}

static void undecided_with_peer_down(struct fixture *fixture)
{
    fixture->own->last_voted_version = fixture->state.own_report.last_voted_version =
        (struct bundle_consensus_version){2, "b"};
    fixture->third->is_reachable = false;
}

static void undecided_without_bundle_data(struct fixture *fixture)
{
    undecided_with_peer_down(fixture);
    fixture->inputs.has_files_of_last_vote = false;
}

static void new_files_everywhere(struct fixture *fixture)
{
    for (size_t i = 0; i < 3; i++)
        memcpy(fixture->state.consensus.reports[i].config_files_digest, "b", 2);
}

static void new_files_not_settled(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    fixture->inputs.auto_publish_delay_ns = 1;
}

static void new_files_other_publisher(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    fixture->state.consensus.self_index = 1;
}

static void new_files_auto_publish_off(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    fixture->inputs.is_auto_publish_enabled = false;
}

static void new_files_already_replaced(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    memcpy(fixture->state.own_report.superseded_config_files_digest, "b", 2);
    memcpy(fixture->own->superseded_config_files_digest, "b", 2);
}

static void new_files_invalid(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    fixture->inputs.has_config_error = true;
}

static void new_files_while_paused(struct fixture *fixture)
{
    new_files_everywhere(fixture);
    fixture->inputs.is_paused = true;
}

static void outdated_registry(struct fixture *fixture)
{
    fixture->inputs.running_bundle_digest = "0";
}

static void outdated_registry_while_paused(struct fixture *fixture)
{
    outdated_registry(fixture);
    fixture->inputs.is_paused = true;
}

static void outdated_registry_before_turn(struct fixture *fixture)
{
    outdated_registry(fixture);
    fixture->inputs.restart_stagger_ns = 1;
}

static void outdated_registry_may_take_users(struct fixture *fixture)
{
    outdated_registry(fixture);
    fixture->inputs.may_need_no_restart = true;
}

static void launcher_never_replaces_users(struct fixture *fixture)
{
    outdated_registry_may_take_users(fixture);
    fixture->state.pending_restart_version = (struct bundle_consensus_version){1, "a"};
    fixture->state.restart_due_since = monotime_add(now, -BUNDLE_STEP_USERS_TIMEOUT_NS);
}

static void outdated_registry_already_restarted(struct fixture *fixture)
{
    outdated_registry(fixture);
    fixture->state.last_restart_version = (struct bundle_consensus_version){1, "a"};
}

static void outdated_registry_without_quorum(struct fixture *fixture)
{
    outdated_registry(fixture);
    fixture->second->is_reachable = fixture->third->is_reachable = false;
    fixture->inputs.majority_wait_expired = true;
}

/* Generation 2 ("b") runs and is on trial; "a" is the rollback target. */
static void trial_running(struct fixture *fixture)
{
    const struct bundle_config_trial trial = {2, BUNDLE_CONFIG_TRIAL_IN_PROGRESS, {1, "a"}, ""};

    for (size_t i = 0; i < 3; i++) {
        struct bundle_consensus_node_report *report = &fixture->state.consensus.reports[i];

        report->last_voted_version = report->current_version =
            (struct bundle_consensus_version){2, "b"};
        report->config_trial = trial;
        memcpy(report->config_files_digest, "b", 2);
    }
    fixture->state.own_report = *fixture->own;
    fixture->inputs.running_bundle_digest = "b";
    fixture->inputs.trial_inputs.is_registry_state_known = true;
    fixture->inputs.trial_inputs.start_timeout_ns = NS_PER_S;
}

static void trial_failing(struct fixture *fixture)
{
    trial_running(fixture);
    fixture->inputs.trial_inputs.has_registry_crashed = true;
    fixture->inputs.trial_inputs.registry_start_count = 2;
    fixture->state.trial_monitor =
        (struct bundle_trial_monitor){.version = {2, "b"}, .started_at = now};
}

static void trial_passed(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->inputs.trial_inputs.has_registry_become_ready = true;
}

static void trial_failing_while_paused(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->inputs.is_paused = true;
}

static void trial_failing_without_quorum(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->inputs.majority_wait_expired = true;
    fixture->second->is_reachable = fixture->third->is_reachable = false;
}

static void trial_on_other_node(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->inputs.should_run_registry = false;
}

static void trial_without_launcher(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->inputs.trial_inputs.is_registry_state_known = false;
}

static void trial_passed_on_peer(struct fixture *fixture)
{
    trial_failing(fixture);
    fixture->third->config_trial.state = BUNDLE_CONFIG_TRIAL_ACCEPTED;
    fixture->done = 1u << BUNDLE_STEP_SAVE_STATE;
}

/* This node's turn to restart comes only after the first node's trial period. */
static void trial_before_turn(struct fixture *fixture)
{
    trial_running(fixture);
    fixture->inputs.running_bundle_digest = "a";
    fixture->inputs.restart_stagger_ns = 1;
    fixture->state.pending_restart_version = (struct bundle_consensus_version){2, "b"};
    fixture->state.restart_due_since = monotime_add(now, -1);
}

/* All nodes have the files that failed their trial, and "a" has been restored. */
static void new_files_failed_trial(struct fixture *fixture)
{
    const struct bundle_config_trial trial = {1, BUNDLE_CONFIG_TRIAL_ROLLED_BACK, {9, "b"}, ""};

    new_files_everywhere(fixture);
    fixture->own->config_trial = fixture->state.own_report.config_trial = trial;
}

static void test_next_step_for_each_state(void **state)
{
    static const struct {
        void (*change)(struct fixture *fixture);
        enum bundle_step step;
        const char *wait_reason; /* Substring of the reason for waiting; NULL if there is none. */
    } rows[] = {
        {change_nothing, BUNDLE_STEP_NONE, NULL},
        {cast_vote, BUNDLE_STEP_SAVE_STATE, NULL},
        {vote_while_saving, BUNDLE_STEP_NONE, NULL},
        {disk_error_before_retry, BUNDLE_STEP_NONE, NULL},
        {disk_error_retry_due, BUNDLE_STEP_SAVE_STATE, NULL},
        {have_offer, BUNDLE_STEP_REPLY_TO_OFFER, NULL},
        {have_offer_while_saving, BUNDLE_STEP_NONE, NULL},
        {have_unacknowledged_offer, BUNDLE_STEP_REPLY_TO_OFFER, NULL},
        {begin_ballot, BUNDLE_STEP_SEND_OFFER, NULL},
        {ballot_offered, BUNDLE_STEP_NONE, NULL},
        {ballot_won, BUNDLE_STEP_COMMIT_PROPOSAL, NULL},
        {ballot_lost, BUNDLE_STEP_ABORT_PROPOSAL, NULL},
        {ballot_timed_out, BUNDLE_STEP_ABORT_PROPOSAL, NULL},
        {own_vote_lost, BUNDLE_STEP_ABORT_PROPOSAL, NULL},
        {peer_has_newer_version, BUNDLE_STEP_ADOPT_CLUSTER_VERSION, NULL},
        {newer_version_already_followed, BUNDLE_STEP_NONE, NULL},
        {vote_record_lost, BUNDLE_STEP_RESUME_VOTING, NULL},
        {vote_record_lost_unnoticed, BUNDLE_STEP_NONE, NULL},
        {undecided_with_peer_down, BUNDLE_STEP_PROPOSE_VERSION, NULL},
        {undecided_without_bundle_data, BUNDLE_STEP_NONE, NULL},
        {new_files_everywhere, BUNDLE_STEP_PROPOSE_VERSION, NULL},
        {new_files_not_settled, BUNDLE_STEP_NONE, "if they stay unchanged"},
        {new_files_other_publisher, BUNDLE_STEP_NONE, NULL},
        {new_files_auto_publish_off, BUNDLE_STEP_NONE, NULL},
        {new_files_already_replaced, BUNDLE_STEP_NONE, "was published after them"},
        {new_files_invalid, BUNDLE_STEP_NONE, "the files are invalid"},
        {new_files_while_paused, BUNDLE_STEP_NONE, "published after reghactl resume"},
        {outdated_registry, BUNDLE_STEP_RESTART_REGISTRY, NULL},
        {outdated_registry_while_paused, BUNDLE_STEP_NONE, "restart after reghactl resume"},
        {outdated_registry_before_turn, BUNDLE_STEP_NONE, "waits for its turn"},
        {outdated_registry_already_restarted, BUNDLE_STEP_NONE, NULL},
        {outdated_registry_may_take_users, BUNDLE_STEP_NONE, NULL},
        {launcher_never_replaces_users, BUNDLE_STEP_RESTART_REGISTRY, NULL},
        {outdated_registry_without_quorum, BUNDLE_STEP_NONE, NULL},
        {trial_running, BUNDLE_STEP_NONE, NULL},
        {trial_failing, BUNDLE_STEP_PROPOSE_VERSION, NULL},
        {trial_passed, BUNDLE_STEP_SAVE_STATE, NULL},
        {trial_failing_while_paused, BUNDLE_STEP_NONE, "rollback waits for reghactl resume"},
        {trial_failing_without_quorum, BUNDLE_STEP_NONE, "rollback waits for a majority"},
        {trial_on_other_node, BUNDLE_STEP_NONE, NULL},
        {trial_without_launcher, BUNDLE_STEP_NONE, NULL},
        {trial_passed_on_peer, BUNDLE_STEP_NONE, NULL},
        {trial_before_turn, BUNDLE_STEP_NONE, "waits for its turn"},
        {new_files_failed_trial, BUNDLE_STEP_NONE, "the registry failed before"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct fixture fixture = make_fixture();
        struct bundle_consensus_node_report *reports = fixture.state.consensus.reports;

        fixture.own = &reports[0];
        fixture.second = &reports[1];
        fixture.third = &reports[2];
        rows[i].change(&fixture);
        const enum bundle_step step =
            bundle_step_choose_next(&fixture.state, &fixture.inputs, fixture.done, now);
        const char *wait_reason =
            bundle_step_get_delay_reason(&fixture.state, &fixture.inputs, now);
        if (step != rows[i].step)
            fail_msg("row %zu: step %d instead of %d", i, (int)step, (int)rows[i].step);
        if (step == BUNDLE_STEP_NONE &&
            (!wait_reason != !rows[i].wait_reason ||
             (wait_reason && !strstr(wait_reason, rows[i].wait_reason))))
            fail_msg("row %zu: held back by \"%s\"", i, wait_reason ? wait_reason : "");
    }
}

static void test_turn_does_not_pass_while_an_earlier_node_is_down(void **state)
{
    struct fixture fixture = make_fixture();
    struct bundle_consensus_node_report *reports = fixture.state.consensus.reports;
    int64_t second = 0;

    (void)state;
    fixture.own = &reports[0];
    fixture.second = &reports[1];
    fixture.third = &reports[2];
    outdated_registry(&fixture);
    fixture.inputs.restart_stagger_ns = 10 * NS_PER_S;
    for (; second < 100; second++) {
        fixture.inputs.must_wait_for_earlier_node = second > 0 && second <= 35;
        if (bundle_step_choose_next(&fixture.state, &fixture.inputs, fixture.done,
                                    monotime_add(now, second * NS_PER_S)) != BUNDLE_STEP_NONE)
            break;
    }
    assert_int_equal(second, 35 + 10);
}

/* A start waits for a majority. Without one it uses the last bundle known locally. */
static void test_start_waits_for_quorum_then_falls_back(void **state)
{
    struct fixture fixture = make_fixture();
    struct bundle_consensus_node_report *reports = fixture.state.consensus.reports;

    (void)state;
    reports[1].is_reachable = reports[2].is_reachable = false;
    (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
    assert_false(fixture.state.is_active_version_known);
    fixture.inputs.majority_wait_expired = true;
    (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
    assert_true(fixture.state.is_active_version_known && !fixture.state.is_confirmed_by_majority);
    assert_int_equal(fixture.state.active_version.generation, 1);
    reports[1].is_reachable = true;
    (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
    assert_true(fixture.state.is_confirmed_by_majority);
}

/* A bundle that was already failing when it was replaced is not a rollback target. */
static void test_failing_bundle_is_no_rollback_target(void **state)
{
    (void)state;
    for (int is_down = 0; is_down < 2; is_down++) {
        struct fixture fixture = make_fixture();

        fixture.own = &fixture.state.consensus.reports[0];
        trial_running(&fixture);
        fixture.inputs.running_bundle_digest = "a";
        fixture.inputs.trial_inputs.is_probe_down = is_down != 0;
        (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
        assert_int_equal(fixture.state.own_report.config_trial.state,
                         is_down ? BUNDLE_CONFIG_TRIAL_ACCEPTED : BUNDLE_CONFIG_TRIAL_IN_PROGRESS);
    }
}

/* A node does not guess the trial of a bundle that has failed before; it learns of it later. */
static void test_trial_is_not_passed_with_inputs_from_before_it(void **state)
{
    struct fixture fixture = make_fixture();
    const struct bundle_config_trial *trial = &fixture.state.own_report.config_trial;

    (void)state;
    fixture.own = &fixture.state.consensus.reports[0];
    trial_passed(&fixture);
    fixture.state.own_report.config_trial.state = BUNDLE_CONFIG_TRIAL_NONE;
    (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
    assert_int_equal(trial->state, BUNDLE_CONFIG_TRIAL_IN_PROGRESS);
    (void)bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now);
    assert_int_equal(trial->state, BUNDLE_CONFIG_TRIAL_ACCEPTED);
}

/* A rollback publishes the trial's rollback target, not the files that all nodes have. */
static void test_rollback_publishes_previous_bundle(void **state)
{
    struct fixture fixture = make_fixture();

    (void)state;
    fixture.own = &fixture.state.consensus.reports[0];
    trial_failing(&fixture);
    assert_int_equal(bundle_step_choose_next(&fixture.state, &fixture.inputs, 0, now),
                     BUNDLE_STEP_PROPOSE_VERSION);
    const struct bundle_consensus_version version = bundle_step_version_to_propose(&fixture.state);
    assert_int_equal(version.generation, 3);
    assert_string_equal(version.digest, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failing_bundle_is_no_rollback_target),
        cmocka_unit_test(test_trial_is_not_passed_with_inputs_from_before_it),
        cmocka_unit_test(test_rollback_publishes_previous_bundle),
        cmocka_unit_test(test_next_step_for_each_state),
        cmocka_unit_test(test_turn_does_not_pass_while_an_earlier_node_is_down),
        cmocka_unit_test(test_start_waits_for_quorum_then_falls_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
