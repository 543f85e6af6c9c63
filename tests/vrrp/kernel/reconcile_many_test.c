/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Many addresses that move at once answer by routes until they are there, and all are renewed. */
#include <errno.h>

#include "base/macro.h"
#include "tests/vrrp/kernel/story.h"

/* Three wants of which one change fits each time. */
static void many_are_routed_first(void **state)
{
    static const unsigned steps[] = {KERNEL_CHANGE_ROUTE, KERNEL_CHANGE_ROUTE, KERNEL_CHANGE_ROUTE,
                                     KERNEL_CHANGE_ADD,   KERNEL_CHANGE_ADD,   KERNEL_CHANGE_ADD};
    struct story story;
    struct kernel_wanted_address wants[3];

    (void)state;
    begin(&story, true);
    story.want.routable = true;
    for (uint8_t at = 0; at < 3; at++) {
        wants[at] = story.want;
        wants[at].address.bytes[3] = at;
    }
    story.reconcile.wants = wants;
    story.reconcile.want_count = 3;
    for (unsigned at = 0; at < 6; at++) {
        assert_int_equal(step(&story, NOW), steps[at]);
        assert_int_equal(story.change.has_placeholder, at >= 3);
        assert_int_equal(result(&story, 0, NOW),
                         at < 3 ? KERNEL_OUTCOME_ADDED : KERNEL_OUTCOME_RENEWED);
        assert_true(kernel_reconcile_is_settled(&story.reconcile, &wants[at % 3]));
    }
    assert_int_equal(step(&story, NOW), NOTHING);
    assert_true(story.next.ns > NOW.ns);
}

static void route(struct story *story)
{
    begin(story, true);
    story->want.routable = true;
    assert_int_equal(step(story, NOW), KERNEL_CHANGE_ROUTE);
    assert_int_equal(result(story, 0, NOW), KERNEL_OUTCOME_ADDED);
}

static void a_route_goes_with_its_want(void **state)
{
    struct story story;

    (void)state;
    route(&story);
    story.want.hold = false;
    assert_int_equal(step(&story, NOW), KERNEL_CHANGE_REMOVE);
    assert_true(story.change.has_placeholder);
    assert_int_equal(result(&story, ESRCH, NOW), KERNEL_OUTCOME_REMOVED); /* its link went down */
    assert_int_equal(step(&story, NOW), NOTHING);

    route(&story);
    story.reconcile.want_count = 0;
    assert_int_equal(step(&story, NOW), KERNEL_CHANGE_REMOVE);
    assert_int_equal(result(&story, 0, NOW), KERNEL_OUTCOME_REMOVED_STRAY);
    assert_int_equal(step(&story, NOW), NOTHING);
}

/* The request removed the route all the same. */
static void an_address_that_fails_after_its_route_is_absent(void **state)
{
    struct story story;

    (void)state;
    route(&story);
    assert_int_equal(step(&story, NOW), KERNEL_CHANGE_ADD);
    assert_int_equal(result(&story, ENOBUFS, NOW), KERNEL_OUTCOME_FAILED);
    assert_false(kernel_reconcile_is_settled(&story.reconcile, &story.want));
    assert_int_equal(step(&story, NOW), NOTHING);
    assert_int_not_equal(step(&story, story.next), NOTHING);
    assert_false(story.change.has_placeholder);
}

static void anothers_address_is_never_routed(void **state)
{
    struct story story;

    (void)state;
    begin(&story, true);
    story.want.routable = true;
    put(&story.observed, FOREIGN, NOW);
    assert_int_equal(step(&story, NOW), KERNEL_CHANGE_ADD);
}

#define CROWD 200

/* Addresses that were renewed at NOW; routes stand in for those from `routed_from` on. */
static void begin_crowd(struct story *story, size_t routed_from)
{
    static struct kernel_observed_entry entries[512];
    static struct kernel_wanted_address wants[CROWD];

    begin(story, true);
    memset(entries, 0, sizeof(entries));
    kernel_observed_rehash(&story->observed, entries, ARRAY_SIZE(entries));
    for (size_t at = 0; at < CROWD; at++) {
        wants[at] = story->want;
        wants[at].address.bytes[3] = (uint8_t)at;
        const struct kernel_observed_entry entry = {.ifindex = LINK,
                                                    .address = wants[at].address,
                                                    .tagged = true,
                                                    .is_placeholder = at >= routed_from,
                                                    .last_event = NOW,
                                                    .valid_s = KERNEL_RECONCILE_VALID_S};
        assert_non_null(kernel_observed_put(&story->observed, &entry));
    }
    story->reconcile.wants = wants;
    story->reconcile.want_count = CROWD;
}

/* For a minute the kernel takes 8 ms for a change: 1.6 s for all, longer than a renewal's period. */
static void run_slowly(struct story *story)
{
    struct kernel_change changes[40];
    struct monotime now = NOW;

    while (monotime_since(NOW, now) < 60 * NS_PER_S) {
        const size_t count =
            kernel_reconcile_diff(&story->reconcile, now, changes, 40, &story->next);

        for (size_t at = 0; at < count; at++)
            kernel_reconcile_result(&story->reconcile, &changes[at], 0, now);
        now = count > 0 ? monotime_add(now, (int64_t)count * 8 * NS_PER_MS) : story->next;
        for (size_t at = 0; at < story->observed.size; at++) {
            const struct kernel_observed_entry *entry = &story->observed.entries[at];

            if (entry->ifindex != 0 && !entry->is_placeholder)
                assert_true(monotime_since(entry->last_event, now) <
                            KERNEL_RECONCILE_VALID_S * NS_PER_S);
        }
    }
}

static void no_lifetime_ends_while_renewals_are_behind(void **state)
{
    struct story story;

    (void)state;
    begin_crowd(&story, CROWD);
    run_slowly(&story);
}

static void no_route_stays_while_renewals_are_behind(void **state)
{
    struct story story;

    (void)state;
    begin_crowd(&story, 0);
    run_slowly(&story);
    for (size_t at = 0; at < story.observed.size; at++)
        assert_false(story.observed.entries[at].is_placeholder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_are_routed_first),
        cmocka_unit_test(a_route_goes_with_its_want),
        cmocka_unit_test(an_address_that_fails_after_its_route_is_absent),
        cmocka_unit_test(anothers_address_is_never_routed),
        cmocka_unit_test(no_lifetime_ends_while_renewals_are_behind),
        cmocka_unit_test(no_route_stays_while_renewals_are_behind),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
