/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the failover of many addresses at once: local routes stand in until the addresses are
 * added, and all lifetimes are renewed.
 */
#include <errno.h>

#include "base/macro.h"
#include "tests/vrrp/net/story.h"

/* Three addresses are wanted, and each pass has capacity for one change. */
static void adds_all_routes_before_addresses(void **state)
{
    static const unsigned steps[] = {
        NET_CHANGE_ADD_PLACEHOLDER_ROUTE, NET_CHANGE_ADD_PLACEHOLDER_ROUTE,
        NET_CHANGE_ADD_PLACEHOLDER_ROUTE, NET_CHANGE_ADD_ADDRESS,
        NET_CHANGE_ADD_ADDRESS,           NET_CHANGE_ADD_ADDRESS};
    struct scenario scenario;
    struct net_desired_address wants[3];

    (void)state;
    scenario_init(&scenario, true);
    scenario.want.allows_placeholder_route = true;
    for (uint8_t i = 0; i < 3; i++) {
        wants[i] = scenario.want;
        wants[i].address.bytes[3] = i;
    }
    scenario.reconcile.desired_addresses = wants;
    scenario.reconcile.desired_address_count = 3;
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(next_change(&scenario, NOW), steps[i]);
        assert_int_equal(scenario.change.has_placeholder_route, i >= 3);
        assert_int_equal(report_result(&scenario, 0, NOW),
                         i < 3 ? NET_ADDRESS_ADDED : NET_ADDRESS_LIFETIME_RENEWED);
        assert_true(net_reconcile_is_in_desired_state(&scenario.reconcile, &wants[i % 3]));
    }
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    assert_true(scenario.next.ns > NOW.ns);
}

static void begin_with_route(struct scenario *scenario)
{
    scenario_init(scenario, true);
    scenario->want.allows_placeholder_route = true;
    assert_int_equal(next_change(scenario, NOW), NET_CHANGE_ADD_PLACEHOLDER_ROUTE);
    assert_int_equal(report_result(scenario, 0, NOW), NET_ADDRESS_ADDED);
}

static void removes_route_of_unwanted_address(void **state)
{
    struct scenario scenario;

    (void)state;
    begin_with_route(&scenario);
    scenario.want.should_be_present = false;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_REMOVE_ADDRESS);
    assert_true(scenario.change.has_placeholder_route);
    /* The route is already gone because its link went down. */
    assert_int_equal(report_result(&scenario, ESRCH, NOW), NET_ADDRESS_REMOVED);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);

    begin_with_route(&scenario);
    scenario.reconcile.desired_address_count = 0;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_REMOVE_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_LEFTOVER_REMOVED);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
}

/* The failed request has removed the route anyway. */
static void failed_add_also_loses_route(void **state)
{
    struct scenario scenario;

    (void)state;
    begin_with_route(&scenario);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, ENOBUFS, NOW), NET_ADDRESS_CHANGE_FAILED);
    assert_false(net_reconcile_is_in_desired_state(&scenario.reconcile, &scenario.want));
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    assert_int_not_equal(next_change(&scenario, scenario.next), NO_CHANGE);
    assert_false(scenario.change.has_placeholder_route);
}

static void foreign_address_is_never_routed(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    scenario.want.allows_placeholder_route = true;
    observe_address(&scenario.observed, FOREIGN, NOW);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
}

#define MANY_ADDRESSES 200

/*
 * Sets up addresses that were renewed at NOW. From index `routed_from` on, routes stand in for
 * them.
 */
static void begin_with_many_addresses(struct scenario *scenario, size_t routed_from)
{
    static struct net_observed_address entries[512];
    static struct net_desired_address wants[MANY_ADDRESSES];

    scenario_init(scenario, true);
    memset(entries, 0, sizeof(entries));
    net_observed_rehash_table(&scenario->observed, entries, ARRAY_SIZE(entries));
    for (size_t i = 0; i < MANY_ADDRESSES; i++) {
        wants[i] = scenario->want;
        wants[i].address.bytes[3] = (uint8_t)i;
        const struct net_observed_address entry = {.ifindex = IFINDEX,
                                                   .address = wants[i].address,
                                                   .is_added_by_regha = true,
                                                   .is_placeholder_route = i >= routed_from,
                                                   .last_event_at = NOW,
                                                   .valid_lifetime_s = NET_ADDRESS_LIFETIME_S};
        assert_non_null(net_observed_upsert_address(&scenario->observed, &entry));
    }
    scenario->reconcile.desired_addresses = wants;
    scenario->reconcile.desired_address_count = MANY_ADDRESSES;
}

/*
 * Simulates one minute in which each change takes 8 ms. That is 1.6 s for all addresses, longer
 * than the renewal period.
 */
static void run_slowly(struct scenario *scenario)
{
    struct net_address_change changes[40];
    struct monotime now = NOW;

    while (monotime_since(NOW, now) < 60 * NS_PER_S) {
        const size_t count =
            net_reconcile_compute_changes(&scenario->reconcile, now, changes, 40, &scenario->next);

        for (size_t i = 0; i < count; i++)
            net_reconcile_handle_reply(&scenario->reconcile, &changes[i], 0, now);
        now = count > 0 ? monotime_add(now, (int64_t)count * 8 * NS_PER_MS) : scenario->next;
        for (size_t i = 0; i < scenario->observed.slot_count; i++) {
            const struct net_observed_address *entry = &scenario->observed.entries[i];

            if (entry->ifindex != 0 && !entry->is_placeholder_route)
                assert_true(monotime_since(entry->last_event_at, now) <
                            NET_ADDRESS_LIFETIME_S * NS_PER_S);
        }
    }
}

static void slow_renewals_let_no_address_expire(void **state)
{
    struct scenario scenario;

    (void)state;
    begin_with_many_addresses(&scenario, MANY_ADDRESSES);
    run_slowly(&scenario);
}

static void slow_renewals_still_replace_routes(void **state)
{
    struct scenario scenario;

    (void)state;
    begin_with_many_addresses(&scenario, 0);
    run_slowly(&scenario);
    for (size_t i = 0; i < scenario.observed.slot_count; i++)
        assert_false(scenario.observed.entries[i].is_placeholder_route);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adds_all_routes_before_addresses),
        cmocka_unit_test(removes_route_of_unwanted_address),
        cmocka_unit_test(failed_add_also_loses_route),
        cmocka_unit_test(foreign_address_is_never_routed),
        cmocka_unit_test(slow_renewals_let_no_address_expire),
        cmocka_unit_test(slow_renewals_still_replace_routes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
