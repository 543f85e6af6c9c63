/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/tools/admin/shared/step.h"

static struct admin_step_state state;
static struct admin_step_inputs inputs;
static struct admin_step step;

/* This node is n1 of three, and all have the cluster's final generation. */
static void begin(enum admin_step_role role)
{
    const struct bundle_install done = {BUNDLE_INSTALL_DONE, 0};

    inputs = (struct admin_step_inputs){
        .now = {NS_PER_HOUR},
        .is_member = true,
        .registry_timeout_ns = 60 * NS_PER_S,
        .has_majority = true,
        .majority_at = {NS_PER_HOUR},
        .is_stable = true,
        .is_serving = true,
        .node_count = 3,
        .nodes = {{"n1", true, done}, {"n2", true, done}, {"n3", true, done}},
        .digest = "base",
        .relation = ADMIN_HISTORY_SAME,
        .origin = "n2",
        .failure = ""};
    admin_step_begin(&state, role, inputs.now);
}

static enum admin_step_action decide_after(int64_t seconds)
{
    inputs.now = monotime_add(inputs.now, seconds * NS_PER_S);
    step = admin_step_decide(&state, &inputs);
    return step.action;
}

static void finish(int result, bool is_rejected)
{
    admin_step_record(&state, step.action,
                      &(struct admin_step_outcome){result, {"the cause"}, is_rejected, inputs.now});
}

static void show_trial(unsigned flags, enum admin_history_relation relation)
{
    inputs.digest = "trial";
    inputs.cluster_flags = ADMIN_GENERATION_TRIAL | flags;
    inputs.relation = relation;
    if (relation == ADMIN_HISTORY_SAME)
        inputs.flags = inputs.cluster_flags;
}

/* The proposer's trial is installed everywhere except on n3. */
static void begin_own_trial(bool needs_all_nodes, struct bundle_install on_n3)
{
    begin(ADMIN_STEP_PROPOSER);
    state.change =
        (struct admin_step_change){.awaited_nodes = 7, .needs_all_nodes = needs_all_nodes};
    assert_int_equal(decide_after(0), ADMIN_STEP_PROPOSE);
    finish(0, false);
    show_trial(0, ADMIN_HISTORY_SAME);
    inputs.is_own = inputs.is_trial_of_change = true;
    inputs.nodes[2].install = on_n3;
}

static void expect_confirmation(int64_t after_seconds)
{
    assert_int_equal(decide_after(after_seconds), ADMIN_STEP_CHECK_REGISTRIES);
    finish(0, false);
    assert_int_equal(decide_after(0), ADMIN_STEP_CONFIRM);
}

static void test_a_full_disk_does_not_block_a_majority(void **unused)
{
    (void)unused;
    begin_own_trial(false, (struct bundle_install){BUNDLE_INSTALL_UNABLE, ENOSPC});
    expect_confirmation(0);
    assert_int_equal(state.change.lacking_nodes, 4);
}

static void test_a_silent_writer_delays_a_majority_only_for_a_while(void **unused)
{
    (void)unused;
    begin_own_trial(false, (struct bundle_install){BUNDLE_INSTALL_PENDING, 0});
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    expect_confirmation(26);
}

static void test_a_change_of_keys_needs_every_node(void **unused)
{
    (void)unused;
    begin_own_trial(true, (struct bundle_install){BUNDLE_INSTALL_UNABLE, ENOSPC});
    assert_int_equal(decide_after(0), ADMIN_STEP_ROLL_BACK);
    assert_string_equal(step.reason.text, "node n3 cannot save the files because its disk is full");
}

static void test_a_change_that_breaks_a_node_is_rolled_back(void **unused)
{
    (void)unused;
    begin_own_trial(false, (struct bundle_install){BUNDLE_INSTALL_REJECTED, 0});
    assert_int_equal(decide_after(0), ADMIN_STEP_ROLL_BACK);

    begin_own_trial(false, (struct bundle_install){BUNDLE_INSTALL_PENDING, 0});
    inputs.nodes[2].is_reachable = false;
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    assert_int_equal(decide_after(26), ADMIN_STEP_ROLL_BACK);
}

static void test_a_quick_rollback_is_not_taken_for_a_concurrent_change(void **unused)
{
    (void)unused;
    for (int has_other_trial = 0; has_other_trial <= 1; has_other_trial++) {
        begin(ADMIN_STEP_PROPOSER);
        assert_int_equal(decide_after(0), ADMIN_STEP_PROPOSE);
        finish(0, false);
        if (has_other_trial) {
            show_trial(0, ADMIN_HISTORY_SAME);
            assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
        }
        inputs.digest = "rollback";
        inputs.flags = inputs.cluster_flags = 0;
        inputs.failure = "n3: the cause";
        inputs.is_next_rollback = true;
        assert_int_equal(decide_after(0), ADMIN_STEP_END);
        assert_int_equal(step.result, has_other_trial ? -EAGAIN : -ECANCELED);
    }
    assert_string_not_equal(step.reason.text, inputs.failure);
}

static void test_a_node_that_failed_before_the_change_does_not_undo_it(void **unused)
{
    (void)unused;
    begin_own_trial(false, (struct bundle_install){BUNDLE_INSTALL_PENDING, 0});
    state.change.silent_nodes = 4;
    inputs.nodes[2].is_reachable = false;
    expect_confirmation(0);
}

static void test_a_node_vetoes_only_files_that_are_at_fault(void **unused)
{
    (void)unused;
    for (int fallback_result = 0; fallback_result >= -EINVAL; fallback_result -= EINVAL) {
        begin(ADMIN_STEP_WRITER);
        show_trial(0, ADMIN_HISTORY_NEWER);
        assert_int_equal(decide_after(0), ADMIN_STEP_INSTALL);
        finish(-EINVAL, true);
        assert_int_equal(decide_after(0), ADMIN_STEP_INSTALL_FALLBACK);
        finish(fallback_result, fallback_result < 0);
        if (fallback_result == 0) {
            show_trial(0, ADMIN_HISTORY_SAME);
            inputs.flags |= ADMIN_GENERATION_REVERTED;
        }
        assert_int_equal(decide_after(0),
                         fallback_result == 0 ? ADMIN_STEP_ROLL_BACK : ADMIN_STEP_WAIT);
        assert_int_equal(step.install.status,
                         fallback_result == 0 ? BUNDLE_INSTALL_REJECTED : BUNDLE_INSTALL_UNABLE);
    }
}

static void test_an_interrupted_trial_is_rolled_back_but_a_removal_is_completed(void **unused)
{
    (void)unused;
    begin(ADMIN_STEP_WRITER);
    show_trial(0, ADMIN_HISTORY_SAME);
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    assert_int_equal(decide_after(111), ADMIN_STEP_ROLL_BACK);
    inputs.cluster_flags |= ADMIN_GENERATION_REMOVAL;
    assert_int_equal(decide_after(0), ADMIN_STEP_CONFIRM);
}

static void test_a_pair_completes_a_removal_without_the_node_that_has_left(void **unused)
{
    (void)unused;
    for (size_t node_count = 2; node_count <= 3; node_count++) {
        begin(ADMIN_STEP_WRITER);
        show_trial(ADMIN_GENERATION_REMOVAL, ADMIN_HISTORY_NEWER);
        inputs.is_own = true;
        inputs.node_count = node_count;
        inputs.has_majority = inputs.is_stable = false;
        assert_int_equal(decide_after(0), node_count == 2 ? ADMIN_STEP_INSTALL : ADMIN_STEP_END);
    }
}

static void test_an_isolated_node_alternates_between_the_files(void **unused)
{
    (void)unused;
    begin(ADMIN_STEP_WRITER);
    show_trial(0, ADMIN_HISTORY_SAME);
    inputs.can_switch_files = true;
    inputs.has_majority = false;
    assert_int_equal(decide_after(15), ADMIN_STEP_WAIT);
    assert_int_equal(decide_after(1), ADMIN_STEP_SWITCH_FILES);
    finish(0, false);
    inputs.flags |= ADMIN_GENERATION_REVERTED;
    assert_int_equal(decide_after(60), ADMIN_STEP_WAIT);
    assert_int_equal(decide_after(1), ADMIN_STEP_SWITCH_FILES);
}

static void test_old_reports_do_not_confirm_the_files(void **unused)
{
    (void)unused;
    begin(ADMIN_STEP_READER);
    inputs.majority_at.ns--;
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    inputs.has_majority = false;
    assert_int_equal(decide_after(3), ADMIN_STEP_END);
    assert_int_equal(step.result, -EPERM);
}

static void test_only_force_replaces_a_fork(void **unused)
{
    (void)unused;
    begin(ADMIN_STEP_READER);
    inputs.relation = ADMIN_HISTORY_FORKED;
    assert_int_equal(decide_after(0), ADMIN_STEP_END);
    assert_int_equal(step.result, -EBADMSG);
    assert_int_equal(step.install.status, BUNDLE_INSTALL_CONFLICT);
    state.may_overrule = true;
    assert_int_equal(decide_after(0), ADMIN_STEP_OVERRULE);
}

static void show_forgery(void)
{
    static const struct err cause = {"it is not signed with this node's admin key"};

    inputs.digest = "unknown";
    inputs.forgery = &cause;
}

static void test_only_a_running_trial_replaces_a_generation_with_unknown_keys(void **unused)
{
    (void)unused;
    begin(ADMIN_STEP_WRITER);
    show_trial(0, ADMIN_HISTORY_SAME);
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    show_forgery();
    assert_int_equal(decide_after(1), ADMIN_STEP_RESTORE);

    begin(ADMIN_STEP_WRITER);
    inputs.flags = ADMIN_GENERATION_TRIAL;
    show_forgery();
    assert_int_equal(decide_after(0), ADMIN_STEP_WAIT);
    assert_int_equal(step.install.status, BUNDLE_INSTALL_CONFLICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_full_disk_does_not_block_a_majority),
        cmocka_unit_test(test_only_a_running_trial_replaces_a_generation_with_unknown_keys),
        cmocka_unit_test(test_a_silent_writer_delays_a_majority_only_for_a_while),
        cmocka_unit_test(test_a_change_of_keys_needs_every_node),
        cmocka_unit_test(test_a_change_that_breaks_a_node_is_rolled_back),
        cmocka_unit_test(test_a_quick_rollback_is_not_taken_for_a_concurrent_change),
        cmocka_unit_test(test_a_node_that_failed_before_the_change_does_not_undo_it),
        cmocka_unit_test(test_a_node_vetoes_only_files_that_are_at_fault),
        cmocka_unit_test(test_an_interrupted_trial_is_rolled_back_but_a_removal_is_completed),
        cmocka_unit_test(test_a_pair_completes_a_removal_without_the_node_that_has_left),
        cmocka_unit_test(test_an_isolated_node_alternates_between_the_files),
        cmocka_unit_test(test_old_reports_do_not_confirm_the_files),
        cmocka_unit_test(test_only_force_replaces_a_fork),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
