/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests bundle trials: the trial state of a new bundle, depending on how it is published, and when
 * a bundle counts as failed.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/bundle_trial.h"

#define NONE         BUNDLE_CONFIG_TRIAL_NONE
#define NEW          BUNDLE_CONFIG_TRIAL_IN_PROGRESS
#define BACK         BUNDLE_CONFIG_TRIAL_ROLLING_BACK
#define RETURNED     BUNDLE_CONFIG_TRIAL_ROLLED_BACK
#define NEITHER      BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED
#define STAYS        BUNDLE_CONFIG_TRIAL_ACCEPTED
#define BY_AUTOMATIC BUNDLE_PUBLISH_CAUSE_AUTOMATIC
#define BY_PUBLISH   BUNDLE_PUBLISH_CAUSE_MANUAL
#define BY_ROLLBACK  BUNDLE_PUBLISH_CAUSE_MANUAL_ROLLBACK

/* Generation 5 ("b") is current, and the `other` bundle of its trial is "a". */
static struct bundle_consensus_node_report make_report(enum bundle_config_trial_state state)
{
    return (struct bundle_consensus_node_report){.is_reachable = true,
                                                 .current_version = {5, "b"},
                                                 .config_trial = {.generation = 5,
                                                                  .state = (uint8_t)state,
                                                                  .other_version = {4, "a"},
                                                                  .failure_reason = "why"}};
}

static void test_initial_trial_state_and_rollback_target(void **state)
{
    static const struct {
        enum bundle_config_trial_state previous;
        enum bundle_publish_cause by;
        const char *next;
        enum bundle_config_trial_state state;
        const char *other; /* Expected rollback target; "" means none. */
    } rows[] = {
        {NONE, BY_AUTOMATIC, "c", NEW, "b"},
        {STAYS, BY_AUTOMATIC, "c", NEW, "b"},
        {STAYS, BY_AUTOMATIC, "a", NEW, "b"}, /* The previous files are published again. */
        {NEW, BY_AUTOMATIC, "c", NEW, "a"},   /* "b" has never served. */
        {BACK, BY_AUTOMATIC, "c", NEW, "b"},
        {RETURNED, BY_AUTOMATIC, "c", NEW, "b"},
        {NEW, BY_AUTOMATIC, "a", BACK, "b"},
        {BACK, BY_AUTOMATIC, "a", NEITHER, "b"},
        /* Manual publishing gets a trial too, because operators make typos. */
        {NONE, BY_PUBLISH, "c", NEW, "b"},
        /* The operator confirms the bundle. */
        {NEW, BY_PUBLISH, "c", NEW, "a"},
        {NEW, BY_PUBLISH, "b", STAYS, ""},
        {NEW, BY_PUBLISH, "a", STAYS, ""},
        {BACK, BY_PUBLISH, "a", STAYS, ""},
        {RETURNED, BY_PUBLISH, "a", STAYS, ""},
        {NEITHER, BY_PUBLISH, "a", STAYS, ""},
        {NONE, BY_ROLLBACK, "c", STAYS, ""},
        {NEW, BY_ROLLBACK, "a", STAYS, ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus_node_report report = make_report(rows[i].previous);
        struct bundle_consensus_version next = {6, ""};

        snprintf(next.digest, sizeof(next.digest), "%s", rows[i].next);
        const struct bundle_config_trial trial = bundle_trial_begin(&report, &next, rows[i].by);
        if (trial.generation != 6 || trial.state != rows[i].state ||
            strcmp(trial.other_version.digest, rows[i].other) != 0)
            fail_msg("row %zu: state %d, then \"%s\"", i, trial.state, trial.other_version.digest);
        assert_string_equal(trial.failure_reason, rows[i].state == NEITHER ? "why" : "");
    }
}

/* The first bundle has no rollback target, and a trial of another generation is ignored. */
static void test_no_trial_for_first_or_other_generation(void **state)
{
    struct bundle_consensus_node_report report = {.current_version = {0, ""}};
    const struct bundle_consensus_version next = {1, "a"};

    (void)state;
    assert_int_equal(bundle_trial_begin(&report, &next, BY_AUTOMATIC).state, STAYS);
    assert_int_equal(bundle_trial_state(&report), NONE);
    report = make_report(NEW);
    report.config_trial.generation = 4;
    assert_int_equal(bundle_trial_state(&report), NONE);
    report.config_trial.generation = 5;
    /* An unknown state from a newer version. */
    report.config_trial.state = BUNDLE_CONFIG_TRIAL_STATE_COUNT;
    assert_int_equal(bundle_trial_state(&report), NONE);
}

/*
 * A trial is assumed only for an entirely new bundle. For any other, the publisher must report the
 * state.
 */
static void test_infers_trial_only_for_new_bundle(void **state)
{
    static const struct {
        enum bundle_config_trial_state previous;
        const char *next;
        enum bundle_config_trial_state state;
        const char *other;
    } rows[] = {
        {STAYS, "c", NEW, "b"},    {NEW, "c", NEW, "a"},  {NEW, "a", NONE, ""},
        {RETURNED, "a", NONE, ""}, {NONE, "b", NONE, ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus_node_report report = make_report(rows[i].previous);
        struct bundle_consensus_version next = {6, ""};

        snprintf(next.digest, sizeof(next.digest), "%s", rows[i].next);
        const struct bundle_config_trial trial = bundle_trial_guess_state(&report, &next);
        if (trial.generation != 6 || trial.state != rows[i].state ||
            strcmp(trial.other_version.digest, rows[i].other) != 0)
            fail_msg("row %zu: state %d, then \"%s\"", i, trial.state, trial.other_version.digest);
    }
}

#define S NS_PER_S

static void test_trial_failure_deadline_per_symptom(void **state)
{
    static const struct {
        const char *name;
        struct bundle_trial_inputs inputs;
        int64_t fails_ns;                     /* When the trial fails; -1 means never. */
        enum bundle_config_trial_state state; /* Final state, starting from NEW. */
    } rows[] = {
        {"serves", {.has_registry_become_ready = true}, -1, STAYS},
        {"silent", {.is_probe_down = true}, 10 * S, NEW},
        {"answers errors", {.has_probe_error = true}, 5 * S, NEW},
        {"crashes", {.has_registry_crashed = true, .registry_start_count = 1}, 2 * S, NEW},
        {"crashed before", {.has_registry_crashed = true}, 10 * S, NEW},
        {"cannot be told", {.is_probe_inconclusive = true}, -1, STAYS},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct bundle_consensus_node_report own = make_report(NEW);
        struct bundle_trial_inputs inputs = rows[i].inputs;
        struct bundle_trial_monitor watch = {.started_at = {0}};

        const uint32_t starts = inputs.registry_start_count; /* Restarts per second. */

        inputs.start_timeout_ns = 10 * S;
        for (int64_t ns = 0; ns <= 20 * S; ns += S) {
            const bool fails =
                bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){100 * S + ns});

            inputs.registry_start_count += starts;
            if (fails != (rows[i].fails_ns >= 0 && ns >= rows[i].fails_ns))
                fail_msg("%s: %d after %lld s", rows[i].name, fails, (long long)(ns / S));
        }
        assert_int_equal(own.config_trial.state, rows[i].state);
    }
}

/* Returns after how many seconds the trial fails, if the registry waits for a CPU at first. */
static int64_t find_failure_time_s(struct bundle_trial_inputs inputs, int64_t starved_s)
{
    struct bundle_consensus_node_report own = make_report(NEW);
    struct bundle_trial_monitor monitor = {.started_at = {0}};
    int64_t elapsed_s = 0;

    inputs.start_timeout_ns = 10 * S;
    while (
        !bundle_trial_monitor(&monitor, &own, &inputs, (struct monotime){(100 + elapsed_s) * S})) {
        assert_true(elapsed_s < 1000);
        inputs.cpu_wait_ns += elapsed_s < starved_s ? S : 0;
        inputs.registry_start_count += inputs.has_registry_crashed ? 1 : 0;
        elapsed_s++;
    }
    return elapsed_s;
}

static void test_cpu_wait_extends_only_the_start_timeout(void **state)
{
    static const struct {
        const char *name;
        struct bundle_trial_inputs inputs;
        int64_t starved_s, fails_s;
    } rows[] = {
        {"idle", {.is_probe_down = true}, 0, 10},
        {"starved at first", {.is_probe_down = true}, 25, 35},
        {"always starved", {.is_probe_down = true}, 1000, 50},
        {"starved at an earlier start", {.cpu_wait_ns = 30 * S}, 0, 10},
        {"starved and returns errors", {.has_probe_error = true}, 1000, 5},
        {"starved and crashes", {.has_registry_crashed = true}, 1000, 2},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const int64_t fails_s = find_failure_time_s(rows[i].inputs, rows[i].starved_s);

        if (fails_s != rows[i].fails_s)
            fail_msg("%s: fails after %lld s", rows[i].name, (long long)fails_s);
    }
}

static void test_restarted_launcher_does_not_shorten_the_trial(void **state)
{
    struct bundle_consensus_node_report own = make_report(NEW);
    struct bundle_trial_inputs inputs = {.start_timeout_ns = 10 * S, .cpu_wait_ns = 30 * S};
    struct bundle_trial_monitor monitor = {.started_at = {0}};

    (void)state;
    assert_false(bundle_trial_monitor(&monitor, &own, &inputs, (struct monotime){100 * S}));
    inputs.cpu_wait_ns = 0;
    assert_false(bundle_trial_monitor(&monitor, &own, &inputs, (struct monotime){109 * S}));
    assert_true(bundle_trial_monitor(&monitor, &own, &inputs, (struct monotime){110 * S}));
}

/*
 * The error timer restarts when errors stop in between. A rollback is complete once the restored
 * bundle serves.
 */
static void test_error_timer_resets_and_rollback_completes(void **state)
{
    struct bundle_consensus_node_report own = make_report(BACK);
    struct bundle_trial_inputs inputs = {.has_probe_error = true, .start_timeout_ns = 60 * S};
    struct bundle_trial_monitor watch = {.started_at = {0}};

    (void)state;
    assert_false(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){100 * S}));
    inputs.has_probe_error = false;
    assert_false(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){104 * S}));
    inputs.has_probe_error = true;
    assert_false(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){105 * S}));
    assert_false(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){109 * S}));
    assert_true(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){110 * S}));
    inputs.has_registry_become_ready = true;
    assert_false(bundle_trial_monitor(&watch, &own, &inputs, (struct monotime){111 * S}));
    assert_int_equal(own.config_trial.state, RETURNED);
    assert_true(bundle_trial_has_failed(&own, "a"));
    assert_false(bundle_trial_has_failed(&own, "b"));
}

/* The most advanced trial state is adopted from reachable nodes with the same bundle. */
static void test_adopts_trial_state_from_peers(void **state)
{
    struct bundle_consensus order = {.node_count = 4, .self_index = 0};
    struct bundle_consensus_node_report own = make_report(NEW);

    (void)state;
    for (size_t i = 0; i < 4; i++)
        order.reports[i] = make_report(NEW);
    order.reports[0].config_trial.state = STAYS; /* Our own stored report is ignored. */
    order.reports[1].config_trial.state = STAYS;
    order.reports[1].is_reachable = false;
    order.reports[2].config_trial.state = STAYS;
    order.reports[2].current_version.digest[0] = 'x';
    /* A node without trial support. */
    memset(&order.reports[3].config_trial, 0, sizeof(order.reports[3].config_trial));
    bundle_trial_merge_peer_reports(&order, &own);
    assert_int_equal(own.config_trial.state, NEW);
    order.reports[1].is_reachable = true;
    order.reports[1].config_trial.state = NEW;
    /* This node was down while generation 4 was current. */
    order.reports[1].config_trial.other_version.generation = 3;
    bundle_trial_merge_peer_reports(&order, &own);
    assert_int_equal(own.config_trial.other_version.generation, 4);
    own.config_trial.other_version.generation = 3;
    order.reports[1].config_trial.other_version.generation = 4;
    bundle_trial_merge_peer_reports(&order, &own);
    assert_int_equal(own.config_trial.other_version.generation, 4);
    order.reports[1].config_trial.state = STAYS;
    bundle_trial_merge_peer_reports(&order, &own);
    assert_int_equal(own.config_trial.state, STAYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_initial_trial_state_and_rollback_target),
        cmocka_unit_test(test_infers_trial_only_for_new_bundle),
        cmocka_unit_test(test_no_trial_for_first_or_other_generation),
        cmocka_unit_test(test_trial_failure_deadline_per_symptom),
        cmocka_unit_test(test_cpu_wait_extends_only_the_start_timeout),
        cmocka_unit_test(test_restarted_launcher_does_not_shorten_the_trial),
        cmocka_unit_test(test_error_timer_resets_and_rollback_completes),
        cmocka_unit_test(test_adopts_trial_state_from_peers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
