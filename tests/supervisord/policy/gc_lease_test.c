/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the decisions on the garbage collector's lease. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/gc_lease.h"

#define AT(seconds) ((struct monotime){(100 + (seconds)) * NS_PER_S})
#define YES         GC_LEASE_VOTE_GRANTED
#define NONE        GC_LEASE_VOTE_ABSTAINED

static void node_votes_for_one_job_until_expiry_or_release(void **state)
{
    struct gc_lease_grant grant = {.job_id = 0};

    (void)state;
    assert_false(gc_lease_grant(&grant, 0, AT(0)));
    assert_true(gc_lease_grant(&grant, 1, AT(0)));
    assert_true(gc_lease_grant(&grant, 1, AT(10)));
    assert_false(gc_lease_grant(&grant, 2, AT(24)));
    gc_lease_release(&grant, 2);
    assert_true(gc_lease_is_granted(&grant, AT(24)));
    assert_true(gc_lease_grant(&grant, 3, AT(25)));
    gc_lease_release(&grant, 3);
    assert_false(gc_lease_grant(&grant, 3, AT(25)));
    assert_true(gc_lease_grant(&grant, 4, AT(25)));
}

static void lease_needs_a_majority_and_no_objection(void **state)
{
    static const struct {
        size_t node_count;
        enum gc_lease_vote votes[4], result;
    } rows[] = {
        {1, {YES}, YES},
        {2, {YES, NONE}, NONE},
        {3, {YES, NONE, YES}, YES},
        {4, {YES, NONE, YES, NONE}, NONE},
        {3, {YES, YES, GC_LEASE_VOTE_CACHE_IN_USE}, GC_LEASE_VOTE_CACHE_IN_USE},
        {3, {GC_LEASE_VOTE_REFUSED, YES, GC_LEASE_VOTE_POSTPONED}, GC_LEASE_VOTE_REFUSED},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(gc_lease_count_votes(rows[i].votes, rows[i].node_count), rows[i].result);
}

static void lease_survives_a_brief_failure_but_no_refusal(void **state)
{
    struct gc_lease_tenure tenure = {.last_result = NONE};

    (void)state;
    assert_false(gc_lease_is_held(&tenure, AT(-99)));
    gc_lease_record_ballot(&tenure, YES, AT(0), AT(1));
    gc_lease_record_ballot(&tenure, GC_LEASE_VOTE_POSTPONED, AT(2), AT(2));
    assert_true(gc_lease_is_held(&tenure, AT(7)));
    assert_false(gc_lease_is_held(&tenure, AT(8)));
    gc_lease_record_ballot(&tenure, GC_LEASE_VOTE_REFUSED, AT(3), AT(3));
    assert_false(gc_lease_is_held(&tenure, AT(3)));
    assert_false(gc_lease_should_retry(&tenure, 0, NS_PER_HOUR));
}

static void expired_lease_is_not_renewed(void **state)
{
    struct gc_lease_tenure tenure = {.last_result = NONE};

    (void)state;
    assert_false(gc_lease_has_expired(&tenure, AT(0)));
    gc_lease_record_ballot(&tenure, YES, AT(0), AT(3));
    gc_lease_record_ballot(&tenure, YES, AT(14), AT(15));
    assert_true(gc_lease_has_expired(&tenure, AT(15)));
    assert_false(gc_lease_is_held(&tenure, AT(15)));
}

static void only_a_cache_justifies_a_long_wait(void **state)
{
    struct gc_lease_tenure tenure = {.last_result = GC_LEASE_VOTE_CACHE_IN_USE};

    (void)state;
    assert_true(gc_lease_should_retry(&tenure, NS_PER_MINUTE, NS_PER_HOUR));
    assert_false(gc_lease_should_retry(&tenure, NS_PER_HOUR, NS_PER_HOUR));
    tenure.last_result = NONE;
    assert_true(gc_lease_should_retry(&tenure, NS_PER_S, 0));
    assert_false(gc_lease_should_retry(&tenure, NS_PER_MINUTE, NS_PER_HOUR));
}

static void nodes_resume_in_turn_and_back_off(void **state)
{
    (void)state;
    assert_int_equal(gc_lease_get_resume_delay_ns(0, 0), 2 * NS_PER_S);
    assert_int_equal(gc_lease_get_resume_delay_ns(2, 30 * NS_PER_S), 4 * NS_PER_S);
    assert_int_equal(gc_lease_get_resume_delay_ns(0, 24 * NS_PER_HOUR), 5 * NS_PER_MINUTE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_votes_for_one_job_until_expiry_or_release),
        cmocka_unit_test(lease_needs_a_majority_and_no_objection),
        cmocka_unit_test(lease_survives_a_brief_failure_but_no_refusal),
        cmocka_unit_test(expired_lease_is_not_renewed),
        cmocka_unit_test(only_a_cache_justifies_a_long_wait),
        cmocka_unit_test(nodes_resume_in_turn_and_back_off),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
