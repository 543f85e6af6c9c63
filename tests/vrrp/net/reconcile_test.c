/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which change follows from the desired and the observed state of an address. */
#include <errno.h>
#include <stdio.h>

#include "base/macro.h"
#include "tests/vrrp/net/story.h"

struct row {
    const char *description;
    enum presence presence;
    bool wanted; /* Some desired state lists the address. */
    bool hold;
    bool desired_states_known;
    bool orphaned;
    unsigned change; /* An enum net_address_change_kind, or NOTHING. */
};

static const struct row rows[] = {
    {"held and absent: add", ABSENT, true, true, true, false, NET_CHANGE_ADD_ADDRESS},
    {"held and there: nothing", TAGGED, true, true, true, false, NO_CHANGE},
    {"held and there without tag: adopt", FOREIGN, true, true, true, false, NET_CHANGE_ADD_ADDRESS},
    {"held, ours is of another prefix length: add first", TAGGED_OTHER_PREFIX, true, true, true,
     false, NET_CHANGE_ADD_ADDRESS},
    {"held, another's prefix length: add ours", FOREIGN_OTHER_PREFIX, true, true, true, false,
     NET_CHANGE_ADD_ADDRESS},
    {"held, ours is elsewhere: add first", TAGGED_ELSEWHERE, true, true, true, false,
     NET_CHANGE_ADD_ADDRESS},
    {"not held, absent: nothing", ABSENT, true, false, true, false, NO_CHANGE},
    {"not held, tagged: a leftover", TAGGED, true, false, true, false, NET_CHANGE_REMOVE_ADDRESS},
    {"not held, tagged with another prefix length: a leftover", TAGGED_OTHER_PREFIX, true, false,
     true, false, NET_CHANGE_REMOVE_ADDRESS},
    {"not held, another's: never touched", FOREIGN, true, false, true, false, NO_CHANGE},
    {"no goal, tagged: a stray", TAGGED, false, false, true, false, NET_CHANGE_REMOVE_ADDRESS},
    {"no goal, another's: never touched", FOREIGN, false, false, true, false, NO_CHANGE},
    {"no goals yet: kept", TAGGED, false, false, false, false, NO_CHANGE},
    {"orphaned, absent: nothing", ABSENT, true, true, true, true, NO_CHANGE},
    {"orphaned, not held, tagged: nothing", TAGGED, true, false, true, true, NO_CHANGE},
    {"orphaned, no goal: nothing", TAGGED, false, false, true, true, NO_CHANGE},
};

static void computes_change_for_each_state(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        struct net_observed_addresses observed;
        struct net_desired_address want = {
            .ifindex = IFINDEX, .address = vip, .should_be_present = row->hold};
        struct net_reconciler reconcile = {
            .desired_addresses = &want,
            .desired_address_count = row->wanted,
            .observed = &observed,
            .has_complete_desired_state = row->desired_states_known,
            .keepalive_deadline = row->orphaned ? NOW : MONOTIME_NEVER,
        };
        struct net_address_change changes[CHANGES_MAX];
        struct monotime next;

        clear_observed(&observed);
        observe_address(&observed, row->presence, NOW);
        const size_t count =
            net_reconcile_compute_changes(&reconcile, NOW, changes, CHANGES_MAX, &next);
        const unsigned got = count > 0 ? changes[0].kind : NO_CHANGE;
        if (got != row->change)
            fail_msg("%s: change %u, want %u", row->description, got, row->change);
    }
}

static void removed_by_others_is_restored(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_ADDED);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_true(net_reconcile_is_in_desired_state(&scenario.reconcile, &scenario.want));
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    net_observed_remove_address(&scenario.observed, IFINDEX, &vip);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_READDED_AFTER_LOSS);
}

/* An address that was adopted at startup is restored as well. */
static void adopted_is_restored(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    net_observed_remove_address(&scenario.observed, IFINDEX, &vip);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_READDED_AFTER_LOSS);
}

static void re_adding_is_rate_limited(void **state)
{
    struct scenario scenario;
    int adds = 0;

    (void)state;
    scenario_init(&scenario, true);
    for (; next_change(&scenario, NOW) == NET_CHANGE_ADD_ADDRESS && adds < 100; adds++)
        report_result(&scenario, 0, NOW);
    assert_int_equal(adds, NET_ADDRESS_ADDS_PER_SECOND_MAX);
    assert_true(scenario.next.ns == monotime_add(NOW, NS_PER_S).ns);
    assert_int_equal(next_change(&scenario, scenario.next), NET_CHANGE_ADD_ADDRESS);
}

static void retries_failed_add_after_delay(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, EPERM, NOW), NET_ADDRESS_CHANGE_FAILED);
    assert_int_equal(scenario.want.error, EPERM);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    assert_true(scenario.next.ns == monotime_add(NOW, NET_RECONCILE_RETRY_DELAY_NS).ns);
    assert_int_equal(next_change(&scenario, scenario.next), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, scenario.next), NET_ADDRESS_ADDED);
    assert_int_equal(scenario.want.error, 0);
}

static void no_interface_is_an_error(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    scenario.want.ifindex = 0;
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    assert_int_equal(scenario.want.error, ENODEV);
}

static void distinguishes_stray_from_released_address(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, false);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_REMOVE_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_LEFTOVER_REMOVED);
    scenario.want.was_present = true;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_REMOVE_ADDRESS);
    assert_int_equal(report_result(&scenario, EADDRNOTAVAIL, NOW), NET_ADDRESS_REMOVED);
    net_observed_remove_address(&scenario.observed, IFINDEX, &vip);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    assert_true(net_reconcile_is_in_desired_state(&scenario.reconcile, &scenario.want));
}

static void renews_lifetime_every_second(void **state)
{
    struct scenario scenario;
    struct monotime last = NOW;
    int renewals = 0;

    (void)state;
    scenario_init(&scenario, true);
    observe_address(&scenario.observed, TAGGED, NOW);
    for (struct monotime now = NOW; now.ns < monotime_add(NOW, 10 * NS_PER_S).ns;
         now = scenario.next) {
        if (next_change(&scenario, now) != NET_CHANGE_RENEW_ADDRESS_LIFETIME)
            continue;
        assert_int_equal(report_result(&scenario, 0, now), NET_ADDRESS_LIFETIME_RENEWED);
        assert_true(monotime_since(last, now) <= NET_ADDRESS_RENEW_INTERVAL_NS);
        last = now;
        renewals++;
        assert_int_equal(next_change(&scenario, now), NO_CHANGE);
    }
    assert_in_range(renewals, 9, 11);
}

static unsigned step_unchanged(struct scenario *scenario, struct monotime now)
{
    scenario->reconcile.were_all_events_renewals = true;
    return next_change(scenario, now);
}

static void skips_diff_when_nothing_changed(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(step_unchanged(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    const uint32_t round = scenario.reconcile.comparison_count;
    assert_int_equal(step_unchanged(&scenario, scenario.next), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    assert_int_equal(scenario.reconcile.comparison_count, round);
    net_observed_find_address(&scenario.observed, IFINDEX, &vip)->desired_address_index = 7;
    observe_address(&scenario.observed, TAGGED, NOW); /* The kernel's event for a renewal. */
    assert_int_equal(
        net_observed_find_address(&scenario.observed, IFINDEX, &vip)->desired_address_index, 7);
    net_observed_remove_address(&scenario.observed, IFINDEX, &vip);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
}

static void retries_failed_renewal_soon(void **state)
{
    struct scenario scenario;
    const struct monotime due = monotime_add(NOW, NET_ADDRESS_RENEW_INTERVAL_NS);

    (void)state;
    scenario_init(&scenario, true);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, due), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    assert_int_equal(report_result(&scenario, ENOBUFS, due), NET_ADDRESS_CHANGE_FAILED);
    assert_int_equal(next_change(&scenario, due), NO_CHANGE);
    assert_in_range(monotime_since(due, scenario.next), 1, 4 * NET_RECONCILE_RETRY_DELAY_NS);
    assert_int_equal(next_change(&scenario, scenario.next), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
}

/*
 * The lifetime is extended while the guard is active, and shortened again when the guard is lost.
 */
static void lifetime_follows_the_guard(void **state)
{
    struct scenario scenario;
    struct monotime now = NOW;

    (void)state;
    scenario_init(&scenario, true);
    assert_int_equal(next_change(&scenario, now), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(scenario.change.valid_lifetime_s, NET_ADDRESS_LIFETIME_S);
    observe_address(&scenario.observed, TAGGED, now);
    scenario.want.has_self_fencing = true;
    now = monotime_add(now, NET_RECONCILE_RETRY_DELAY_NS);
    assert_int_equal(next_change(&scenario, now), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    assert_int_equal(scenario.change.valid_lifetime_s, NET_SELF_FENCING_ADDRESS_LIFETIME_S);
    report_result(&scenario, 0, now);
    assert_int_equal(next_change(&scenario, monotime_add(now, 2 * NS_PER_S)), NO_CHANGE);
    assert_int_equal(next_change(&scenario, monotime_add(now, NET_SELF_FENCING_ADDRESS_RENEWAL_NS)),
                     NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    report_result(&scenario, 0, now);
    scenario.want.has_self_fencing = false;
    now = monotime_add(now, NET_RECONCILE_RETRY_DELAY_NS);
    assert_int_equal(next_change(&scenario, now), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    assert_int_equal(scenario.change.valid_lifetime_s, NET_ADDRESS_LIFETIME_S);
}

static void many_addresses_are_renewed_less_often(void **state)
{
    static struct net_desired_address wants[5100];
    const struct monotime now = monotime_add(NOW, NET_RECONCILE_RETRY_DELAY_NS);
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    wants[0] = scenario.want;
    scenario.reconcile.desired_addresses = wants;
    scenario.reconcile.desired_address_count = ARRAY_SIZE(wants);
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    /* Without a guard, only the short lifetime fences the address. */
    assert_int_equal(scenario.change.valid_lifetime_s, NET_ADDRESS_LIFETIME_S);
    observe_address(&scenario.observed, TAGGED, NOW);
    wants[0].has_self_fencing = true;
    assert_int_equal(next_change(&scenario, now), NET_CHANGE_RENEW_ADDRESS_LIFETIME);
    assert_int_equal(scenario.change.valid_lifetime_s, 45);
    report_result(&scenario, 0, now);
    assert_int_equal(next_change(&scenario, monotime_add(now, 10 * NS_PER_S)), NO_CHANGE);
    assert_int_equal(next_change(&scenario, monotime_add(now, 15 * NS_PER_S)),
                     NET_CHANGE_RENEW_ADDRESS_LIFETIME);
}

/*
 * Before the first desired state, and after regha-vrrp disconnects, addresses are renewed only for
 * a grace period.
 */
static void renews_orphans_only_during_grace_period(void **state)
{
    struct scenario scenario;
    const struct monotime end = monotime_add(NOW, NET_VRRP_KEEPALIVE_TIMEOUT_NS);
    int renewals = 0;

    (void)state;
    scenario_init(&scenario, true);
    scenario.reconcile.desired_address_count = 0;
    scenario.reconcile.has_complete_desired_state = false;
    scenario.reconcile.keepalive_deadline = end;
    observe_address(&scenario.observed, TAGGED, (struct monotime){0}); /* Found at startup. */
    for (struct monotime now = NOW; now.ns != MONOTIME_NEVER.ns; now = scenario.next)
        if (next_change(&scenario, now) == NET_CHANGE_RENEW_ADDRESS_LIFETIME) {
            assert_false(monotime_is_deadline_reached(end, now));
            report_result(&scenario, 0, now);
            assert_int_equal(next_change(&scenario, now), NO_CHANGE);
            renewals++;
        }
    assert_in_range(renewals, 3, 4);
}

static void expired_orphan_counts_as_new_add(void **state)
{
    struct scenario scenario;

    (void)state;
    scenario_init(&scenario, true);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    scenario.reconcile.keepalive_deadline = NOW;
    net_observed_remove_address(&scenario.observed, IFINDEX, &vip);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
    scenario.reconcile.keepalive_deadline = MONOTIME_NEVER;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_int_equal(report_result(&scenario, 0, NOW), NET_ADDRESS_ADDED);
}

/* If two desired states list the same address, the one that holds it wins. */
static void holding_desired_state_wins_shared_address(void **state)
{
    struct scenario scenario;
    struct net_desired_address wants[2];

    (void)state;
    scenario_init(&scenario, true);
    wants[0] = wants[1] = scenario.want;
    wants[0].should_be_present = false;
    scenario.reconcile.desired_addresses = wants;
    scenario.reconcile.desired_address_count = 2;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    observe_address(&scenario.observed, TAGGED, NOW);
    assert_int_equal(next_change(&scenario, NOW), NO_CHANGE);
}

static void remaining_changes_are_due_immediately(void **state)
{
    struct scenario scenario;
    struct net_desired_address wants[2];

    (void)state;
    scenario_init(&scenario, true);
    wants[0] = wants[1] = scenario.want;
    wants[1].address.bytes[3] = 101;
    scenario.reconcile.desired_addresses = wants;
    scenario.reconcile.desired_address_count = 2;
    assert_int_equal(next_change(&scenario, NOW), NET_CHANGE_ADD_ADDRESS);
    assert_true(scenario.next.ns == NOW.ns);
}

static void host_address_is_not_managed(void **state)
{
    struct scenario scenario;
    struct net_observed_address own = {.ifindex = IFINDEX, .address = vip};

    (void)state;
    scenario_init(&scenario, false);
    observe_address(&scenario.observed, FOREIGN_OTHER_PREFIX, NOW);
    own.address.bytes[3] = 11;
    net_observed_upsert_address(&scenario.observed, &own);
    next_change(&scenario, NOW);
    assert_false(net_reconcile_is_virtual_address(
        &scenario.reconcile, net_observed_find_address(&scenario.observed, IFINDEX, &own.address)));
    assert_true(net_reconcile_is_virtual_address(
        &scenario.reconcile,
        net_observed_find_next_address(&scenario.observed, IFINDEX, &vip, NULL)));
    assert_true(net_reconcile_is_address_present(&scenario.reconcile, &scenario.want));
}

static struct net_reconciler make_reconcile(struct net_desired_address *want,
                                            struct net_observed_addresses *observed)
{
    return (struct net_reconciler){.desired_addresses = want,
                                   .desired_address_count = 1,
                                   .observed = observed,
                                   .has_complete_desired_state = true,
                                   .keepalive_deadline = MONOTIME_NEVER};
}

/*
 * Otherwise the kernel would keep the wrong attributes, and removing the stale address would remove
 * the new one too.
 */
static void removes_mismatched_ipv6_address_first(void **state)
{
    static const struct {
        const char *description;
        uint8_t prefix_bits;
        bool tagged, usable;
        unsigned change;
    } cases[] = {
        {"another's that is sound: adopted", 128, false, true, NET_CHANGE_ADD_ADDRESS},
        {"another's that is a duplicate", 128, false, false, NET_CHANGE_REMOVE_ADDRESS},
        {"another's of another prefix length", 64, false, true, NET_CHANGE_REMOVE_ADDRESS},
        {"ours of another prefix length", 64, true, true, NET_CHANGE_REMOVE_ADDRESS},
        {"ours", 128, true, true, NO_CHANGE},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        static struct net_observed_address entries[8];
        struct net_observed_addresses observed = {0};
        struct net_observed_address existing = {.ifindex = IFINDEX,
                                                .address = {AF_INET6, 128, {0xfd, [15] = 1}},
                                                .is_added_by_regha = cases[i].tagged,
                                                .is_usable_as_source = cases[i].usable,
                                                .valid_lifetime_s = NET_ADDRESS_LIFETIME_S,
                                                .last_event_at = NOW};
        struct net_desired_address want = {
            .ifindex = IFINDEX, .address = existing.address, .should_be_present = true};
        struct net_reconciler reconcile = make_reconcile(&want, &observed);
        struct net_address_change changes[CHANGES_MAX];
        struct monotime next;

        memset(entries, 0, sizeof(entries));
        net_observed_rehash_table(&observed, entries, 8);
        existing.address.prefix_bits = cases[i].prefix_bits;
        net_observed_upsert_address(&observed, &existing);
        const size_t count =
            net_reconcile_compute_changes(&reconcile, NOW, changes, CHANGES_MAX, &next);
        const unsigned got = count > 0 ? changes[0].kind : NO_CHANGE;
        if (got != cases[i].change || count > 1)
            fail_msg("%s: %zu changes, the first is %u", cases[i].description, count, got);
        if (count == 0 || got == NET_CHANGE_ADD_ADDRESS)
            continue;
        assert_int_equal(changes[0].address.prefix_bits, cases[i].prefix_bits);
        net_reconcile_handle_reply(&reconcile, &changes[0], 0, NOW);
        /* The kernel's event for the removal. */
        net_observed_remove_address(&observed, IFINDEX, &existing.address);
        assert_int_equal(
            net_reconcile_compute_changes(&reconcile, NOW, changes, CHANGES_MAX, &next), 1);
        assert_int_equal(changes[0].kind, NET_CHANGE_ADD_ADDRESS);
        assert_int_equal(changes[0].address.prefix_bits, 128);
    }
}

/* The kernel's event follows the acknowledgement, sometimes much later. */
static void ipv6_address_is_present_on_ack(void **state)
{
    static struct net_observed_address entries[8];
    struct net_observed_addresses observed = {0};
    struct net_desired_address want = {.ifindex = IFINDEX,
                                       .address = {AF_INET6, 128, {0xfd, [15] = 1}},
                                       .should_be_present = true};
    struct net_reconciler reconcile = make_reconcile(&want, &observed);
    struct net_address_change changes[CHANGES_MAX];
    struct monotime next;

    (void)state;
    net_observed_rehash_table(&observed, entries, 8);
    assert_int_equal(net_reconcile_compute_changes(&reconcile, NOW, changes, CHANGES_MAX, &next),
                     1);
    assert_int_equal(net_reconcile_handle_reply(&reconcile, &changes[0], 0, NOW),
                     NET_ADDRESS_ADDED);
    assert_true(net_reconcile_is_in_desired_state(&reconcile, &want));
    assert_int_equal(net_reconcile_compute_changes(&reconcile, NOW, changes, CHANGES_MAX, &next),
                     0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(computes_change_for_each_state),
        cmocka_unit_test(removed_by_others_is_restored),
        cmocka_unit_test(adopted_is_restored),
        cmocka_unit_test(re_adding_is_rate_limited),
        cmocka_unit_test(retries_failed_add_after_delay),
        cmocka_unit_test(no_interface_is_an_error),
        cmocka_unit_test(distinguishes_stray_from_released_address),
        cmocka_unit_test(renews_lifetime_every_second),
        cmocka_unit_test(skips_diff_when_nothing_changed),
        cmocka_unit_test(retries_failed_renewal_soon),
        cmocka_unit_test(lifetime_follows_the_guard),
        cmocka_unit_test(many_addresses_are_renewed_less_often),
        cmocka_unit_test(renews_orphans_only_during_grace_period),
        cmocka_unit_test(expired_orphan_counts_as_new_add),
        cmocka_unit_test(holding_desired_state_wins_shared_address),
        cmocka_unit_test(remaining_changes_are_due_immediately),
        cmocka_unit_test(host_address_is_not_managed),
        cmocka_unit_test(removes_mismatched_ipv6_address_first),
        cmocka_unit_test(ipv6_address_is_present_on_ack),
    };

    return cmocka_run_group_tests_name("vrrp/net/reconcile", tests, NULL, NULL);
}
