/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what health and the trial of a change conclude from results of the client check. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/check/regression.h"
#include "supervisord/policy/check/verdict.h"

/* The steps before `step` work, and the later ones are not reached. */
struct outcome {
    enum probe_check_step step;
    enum probe_check_state state;
    enum probe_check_cause cause;
};

/* clang-format off */
#define WORKS                {PROBE_CHECK_UPLOAD, PROBE_CHECK_WORKS, PROBE_CHECK_CAUSE_NONE}
#define FAILS(step, cause)   {PROBE_CHECK_##step, PROBE_CHECK_FAILS, PROBE_CHECK_CAUSE_##cause}
#define SKIPPED(step, cause) {PROBE_CHECK_##step, PROBE_CHECK_NOT_VERIFIED, PROBE_CHECK_CAUSE_##cause}
#define SAME      {7, 7, true, false, {0}}
#define NEW_URL   {8, 7, true, false, {0}}
#define NEW_RULES {7, 8, true, false, {0}}
#define CHANGING  {7, 0, true, false, {0}}
#define BUSY      {7, 7, true, true, {0}}
/* clang-format on */

static const struct outcome works = WORKS;
static const struct check_verdict_run same = SAME;

static struct monotime at(int second)
{
    return (struct monotime){(1000 + second) * NS_PER_S};
}

static struct probe_check_result make_result(struct outcome outcome)
{
    struct probe_check_result result = {.url = "https://r"};

    for (size_t i = 0; i < outcome.step; i++)
        result.steps[i].state = PROBE_CHECK_WORKS;
    result.steps[outcome.step].state = outcome.state;
    result.steps[outcome.step].cause = outcome.cause;
    return result;
}

static enum check_verdict_state record(struct check_verdict *verdict, struct check_verdict_run run,
                                       struct outcome outcome, int second)
{
    const struct probe_check_result result = make_result(outcome);

    if (run.started_at.ns == 0)
        run.started_at = at(second);
    check_verdict_record(verdict, &run, &result, at(second));
    return outcome.step == PROBE_CHECK_UPLOAD ? verdict->upload.state : verdict->pull.state;
}

static void pull_without_the_blob_works_but_has_not_read_it(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    record(&verdict, same, works, 0);
    assert_true(verdict.has_read_blob);
    assert_int_equal(record(&verdict, same, (struct outcome)SKIPPED(BLOB, SIDE_EFFECT), 1),
                     CHECK_VERDICT_WORKS);
    assert_false(verdict.has_read_blob);
}

static void only_unexplained_loss_of_a_step_fails_after_a_restart(void **state)
{
    static const struct {
        struct outcome before, after;
        struct check_verdict_run run;
        enum check_verdict_state expected;
    } rows[] = {
        {WORKS, FAILS(NAME, UNREACHABLE), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(NAME, UNREACHABLE), NEW_URL, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, FAILS(NAME, UNREACHABLE), NEW_RULES, CHECK_VERDICT_FAILS},
        {FAILS(NAME, UNREACHABLE), FAILS(NAME, UNREACHABLE), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {FAILS(CHALLENGE, DENIED), FAILS(NAME, UNREACHABLE), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(CHALLENGE, DENIED), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(CHALLENGE, DENIED), NEW_RULES, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, FAILS(CHALLENGE, BAD_RESPONSE), NEW_RULES, CHECK_VERDICT_FAILS},
        {WORKS, SKIPPED(LOGIN, REFUSED), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, SKIPPED(UPLOAD, REFUSED), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, SKIPPED(MANIFEST, REFUSED), NEW_URL, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, SKIPPED(TLS, UNTRUSTED), SAME, CHECK_VERDICT_FAILS},
        {SKIPPED(TLS, UNTRUSTED), SKIPPED(TLS, UNTRUSTED), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {SKIPPED(TLS, UNTRUSTED), FAILS(TLS, CERTIFICATE), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(LOGIN, CERTIFICATE), CHANGING, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, SKIPPED(LOGIN, NO_LOGIN), SAME, CHECK_VERDICT_NOT_VERIFIED},
        {SKIPPED(LOGIN, NO_LOGIN), FAILS(LOGIN, UNREACHABLE), SAME, CHECK_VERDICT_FAILS},
        {WORKS, SKIPPED(MANIFEST, NO_IMAGE), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {SKIPPED(MANIFEST, NO_IMAGE), SKIPPED(MANIFEST, NO_IMAGE), SAME,
         CHECK_VERDICT_NOT_VERIFIED},
        {SKIPPED(MANIFEST, NO_IMAGE), FAILS(MANIFEST, REJECTED), SAME, CHECK_VERDICT_FAILS},
        {WORKS, SKIPPED(CHALLENGE, INCONCLUSIVE), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, FAILS(BLOB, TIMEOUT), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(BLOB, TIMEOUT), BUSY, CHECK_VERDICT_NOT_VERIFIED},
        {WORKS, FAILS(UPLOAD, TIMEOUT), SAME, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, FAILS(UPLOAD, TIMEOUT), BUSY, CHECK_VERDICT_NOT_VERIFIED},
        {WORKS, FAILS(UPLOAD, BAD_RESPONSE), SAME, CHECK_VERDICT_FAILS},
        {WORKS, FAILS(UPLOAD, OTHER_SERVER), NEW_RULES, CHECK_VERDICT_OUT_OF_REACH},
        {WORKS, SKIPPED(UPLOAD, READ_ONLY), SAME, CHECK_VERDICT_NOT_VERIFIED},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct check_verdict former = {.history.url_hash = 0};

        (void)record(&former, same, rows[i].before, 0);
        struct check_verdict verdict = {.history = former.history};
        for (int second = 10; second < 20; second += 3)
            assert_int_not_equal(record(&verdict, rows[i].run, rows[i].after, second),
                                 CHECK_VERDICT_FAILS);
        if (record(&verdict, rows[i].run, rows[i].after, 22) != rows[i].expected)
            fail_msg("row %zu", i);
        assert_int_equal(record(&verdict, rows[i].run, works, 25), CHECK_VERDICT_WORKS);
        assert_int_equal(verdict.pull.state, CHECK_VERDICT_WORKS);
    }
}

static enum check_verdict_state record_lasting_block(struct check_verdict *verdict, int second)
{
    for (int i = 0; i < 3; i++)
        (void)record(verdict, same, (struct outcome)FAILS(CONNECTION, TIMEOUT), second + 10 * i);
    return verdict->pull.state;
}

static void firewall_that_was_open_for_a_moment_raises_no_alarm(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    assert_int_equal(record_lasting_block(&verdict, 0), CHECK_VERDICT_OUT_OF_REACH);
    assert_int_equal(record(&verdict, same, works, 50), CHECK_VERDICT_WORKS);
    (void)record(&verdict, same, works, 51); /* The first upload is due at once. */
    assert_false(check_verdict_has_untested_rules(&verdict, same.access_hash));
    assert_int_equal(record_lasting_block(&verdict, 100), CHECK_VERDICT_OUT_OF_REACH);
    (void)record(&verdict, same, works, 150);
    (void)record(&verdict, same, works, 165);
    assert_int_equal(record_lasting_block(&verdict, 200), CHECK_VERDICT_FAILS);
}

static void run_that_hangs_does_not_show_that_a_firewall_stayed_open(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};
    struct check_verdict_run hanging = SAME;

    (void)state;
    (void)record_lasting_block(&verdict, 0);
    (void)record(&verdict, same, works, 50);
    hanging.started_at = at(51);
    (void)record(&verdict, hanging, (struct outcome)FAILS(MANIFEST, TIMEOUT), 61);
    assert_int_equal(record_lasting_block(&verdict, 100), CHECK_VERDICT_OUT_OF_REACH);
}

static void second_opening_of_a_firewall_raises_no_alarm(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    (void)record_lasting_block(&verdict, 0);
    (void)record(&verdict, same, works, 50);
    (void)record(&verdict, same, (struct outcome)FAILS(CONNECTION, TIMEOUT), 65);
    (void)record(&verdict, same, works, 68);
    assert_int_equal(record_lasting_block(&verdict, 100), CHECK_VERDICT_OUT_OF_REACH);
}

static void idle_cluster_repeats_no_upload(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    (void)record(&verdict, same, works, 0);
    assert_false(check_verdict_is_upload_due(&verdict, false, at(1000000)));
    assert_false(check_verdict_is_upload_due(&verdict, true, at(60)));
    assert_true(check_verdict_is_upload_due(&verdict, true, at(240)));
    for (int second = 300; second <= 310; second += 5)
        (void)record(&verdict, (struct check_verdict_run)NEW_RULES,
                     (struct outcome)FAILS(UPLOAD, OTHER_SERVER), second);
    assert_false(check_verdict_is_upload_due(&verdict, false, at(1000000)));
    check_verdict_expire(&verdict);
    assert_true(check_verdict_is_upload_due(&verdict, false, at(311)));
}

static void upload_at_the_vip_can_fail_but_not_verify(void **state)
{
    const struct probe_check_step_result other_host = {.cause = PROBE_CHECK_CAUSE_OTHER_SERVER};
    struct probe_check_result good = make_result(works);
    struct probe_check_result bad = make_result((struct outcome)FAILS(UPLOAD, BAD_RESPONSE));
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    good.steps[PROBE_CHECK_NAME] = bad.steps[PROBE_CHECK_NAME] = other_host;
    check_verdict_record(&verdict, &same, &good, at(0));
    assert_int_equal(check_verdict_get_push(&verdict)->state, CHECK_VERDICT_NOT_VERIFIED);
    assert_true(check_verdict_is_upload_due(&verdict, true, at(300)));
    for (int second = 300; second < 320; second += 3)
        check_verdict_record(&verdict, &same, &bad, at(second));
    assert_int_equal(check_verdict_get_push(&verdict)->state, CHECK_VERDICT_FAILS);
}

static void refused_password_is_not_repeated_early(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    (void)record(&verdict, same, (struct outcome)SKIPPED(LOGIN, REFUSED), 0);
    assert_false(check_verdict_is_pull_due(&verdict, at(14)));
    assert_false(check_verdict_is_upload_due(&verdict, true, at(14)));
    assert_true(check_verdict_is_pull_due(&verdict, at(15)));
}

static void timeouts_are_confirmed_within_a_minute(void **state)
{
    struct check_verdict verdict = {.history.url_hash = 0};

    (void)state;
    (void)record(&verdict, same, works, 0);
    for (int second = 0; second < 50; second++) {
        if (!check_verdict_is_pull_due(&verdict, at(second)))
            continue;
        second += 10;
        (void)record(&verdict, same, (struct outcome)FAILS(LOGIN, TIMEOUT), second);
    }
    assert_int_equal(check_verdict_get_push(&verdict)->state, CHECK_VERDICT_FAILS);
}

static void only_what_nobody_intends_is_broken(void **state)
{
    static const struct {
        struct outcome before, after;
        bool changes_rules;
        enum check_regression_kind expected;
    } rows[] = {
        {WORKS, WORKS, false, CHECK_REGRESSION_NONE},
        {FAILS(LOGIN, BAD_RESPONSE), FAILS(LOGIN, BAD_RESPONSE), false, CHECK_REGRESSION_NONE},
        {FAILS(LOGIN, DENIED), FAILS(UPLOAD, BAD_RESPONSE), false, CHECK_REGRESSION_NONE},
        {SKIPPED(MANIFEST, NO_IMAGE), SKIPPED(MANIFEST, NO_IMAGE), false, CHECK_REGRESSION_NONE},
        {SKIPPED(MANIFEST, NO_IMAGE), FAILS(MANIFEST, REJECTED), false, CHECK_REGRESSION_BROKEN},
        {SKIPPED(MANIFEST, NO_IMAGE), SKIPPED(MANIFEST, REFUSED), true,
         CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, SKIPPED(MANIFEST, REFUSED), true, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, FAILS(BLOB, BAD_RESPONSE), false, CHECK_REGRESSION_BROKEN},
        {WORKS, FAILS(UPLOAD, OTHER_SERVER), true, CHECK_REGRESSION_BROKEN},
        {WORKS, FAILS(UPLOAD, OTHER_SERVER), false, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, FAILS(CHALLENGE, DENIED), true, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, FAILS(TLS, CERTIFICATE), false, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, FAILS(BLOB, TIMEOUT), false, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, SKIPPED(MANIFEST, NO_IMAGE), false, CHECK_REGRESSION_MAY_BE_INTENDED},
        {WORKS, SKIPPED(UPLOAD, READ_ONLY), false, CHECK_REGRESSION_MAY_BE_INTENDED},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct probe_check_result before = make_result(rows[i].before);
        struct probe_check_result after = make_result(rows[i].after);

        if (check_regression_find(&before, &after, rows[i].changes_rules).kind != rows[i].expected)
            fail_msg("row %zu", i);
        after.url[0] = 'x';
        assert_int_not_equal(check_regression_find(&before, &after, true).kind,
                             CHECK_REGRESSION_BROKEN);
    }
}

static void repair_of_pulls_is_kept_although_it_breaks_pushes(void **state)
{
    struct probe_check_result before = make_result((struct outcome)FAILS(BLOB, BAD_RESPONSE));
    const struct probe_check_result after =
        make_result((struct outcome)FAILS(UPLOAD, BAD_RESPONSE));

    (void)state;
    before.steps[PROBE_CHECK_UPLOAD].state = PROBE_CHECK_WORKS;
    assert_int_equal(check_regression_find(&before, &after, false).kind,
                     CHECK_REGRESSION_MAY_BE_INTENDED);
}

static void read_only_mode_that_reghad_has_chosen_is_broken(void **state)
{
    const struct probe_check_result before = make_result(works);
    struct probe_check_result after = make_result((struct outcome)SKIPPED(UPLOAD, READ_ONLY));

    (void)state;
    after.has_suspended_pushes = true;
    assert_int_equal(check_regression_find(&before, &after, false).kind, CHECK_REGRESSION_BROKEN);
    assert_int_equal(check_regression_find(&after, &after, false).kind, CHECK_REGRESSION_NONE);
}

static void change_that_also_refuses_a_step_is_kept(void **state)
{
    static const struct outcome pairs[][2] = {
        {FAILS(BLOB, BAD_RESPONSE), SKIPPED(UPLOAD, REFUSED)},
        {FAILS(BLOB, BAD_RESPONSE), SKIPPED(UPLOAD, READ_ONLY)},
        {SKIPPED(MANIFEST, REFUSED), FAILS(UPLOAD, OTHER_SERVER)},
        {SKIPPED(MANIFEST, NO_IMAGE), FAILS(UPLOAD, BAD_RESPONSE)},
    };
    const struct probe_check_result before = make_result(works);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
        struct probe_check_result after = make_result(pairs[i][0]);

        after.steps[PROBE_CHECK_UPLOAD] = make_result(pairs[i][1]).steps[PROBE_CHECK_UPLOAD];
        assert_int_equal(check_regression_find(&before, &after, true).kind,
                         CHECK_REGRESSION_MAY_BE_INTENDED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pull_without_the_blob_works_but_has_not_read_it),
        cmocka_unit_test(only_unexplained_loss_of_a_step_fails_after_a_restart),
        cmocka_unit_test(firewall_that_was_open_for_a_moment_raises_no_alarm),
        cmocka_unit_test(run_that_hangs_does_not_show_that_a_firewall_stayed_open),
        cmocka_unit_test(second_opening_of_a_firewall_raises_no_alarm),
        cmocka_unit_test(idle_cluster_repeats_no_upload),
        cmocka_unit_test(upload_at_the_vip_can_fail_but_not_verify),
        cmocka_unit_test(refused_password_is_not_repeated_early),
        cmocka_unit_test(timeouts_are_confirmed_within_a_minute),
        cmocka_unit_test(only_what_nobody_intends_is_broken),
        cmocka_unit_test(repair_of_pulls_is_kept_although_it_breaks_pushes),
        cmocka_unit_test(read_only_mode_that_reghad_has_chosen_is_broken),
        cmocka_unit_test(change_that_also_refuses_a_step_is_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
