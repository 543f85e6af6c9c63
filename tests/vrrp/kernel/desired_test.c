/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the application of goal sets: what is replaced, which state is preserved, and which sets
 * are rejected.
 */
#include "vrrp/kernel/address/desired.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct kernel_goal goal(const char *name, const char *interface, uint8_t addresses)
{
    struct kernel_goal goal = {
        .family = AF_INET, .should_own_addresses = true, .address_count = addresses};

    memcpy(goal.name, name, strlen(name));
    memcpy(goal.interface, interface, strlen(interface));
    for (uint8_t i = 0; i < addresses; i++)
        goal.addresses[i] = (struct address){AF_INET, 32, {10, (uint8_t)name[0], 0, i}};
    return goal;
}

static void apply_goals(struct kernel_desired_state *wanted, const struct kernel_goal *first,
                        const struct kernel_goal *second, bool partial)
{
    const struct kernel_goal *goals[] = {first, second};
    const struct kernel_desired_update set = {goals, second != NULL ? 2 : first != NULL, partial};
    struct err err;

    assert_int_equal(kernel_desired_apply_update(wanted, &set, &err), 0);
}

static void full_set_replaces_all_goals(void **state)
{
    const struct kernel_goal a = goal("a", "eth0", 2), b = goal("b", "eth1", 3);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, &b, false);
    assert_int_equal(wanted.router_count, 2);
    assert_int_equal(wanted.address_count, 5);
    assert_int_equal(wanted.interface_count, 2);
    assert_int_equal(wanted.routers[1].first_address_index, 2);
    assert_int_equal(wanted.router_indexes[4], 1);
    apply_goals(&wanted, &b, NULL, false);
    assert_int_equal(wanted.router_count, 1);
    assert_int_equal(wanted.address_count, 3);
    assert_int_equal(wanted.interface_count, 1);
    assert_string_equal(wanted.routers[0].goal.name, "b");
    apply_goals(&wanted, NULL, NULL, false);
    assert_int_equal(wanted.router_count, 0);
    assert_int_equal(wanted.address_count, 0);
    kernel_desired_fini(&wanted);
}

static void partial_set_replaces_only_listed_goals(void **state)
{
    struct kernel_goal a = goal("a", "eth0", 2);
    const struct kernel_goal b = goal("b", "eth0", 3), c = goal("c", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, &b, false);
    a.should_own_addresses = false;
    apply_goals(&wanted, &a, &c, true);
    assert_int_equal(wanted.router_count, 3);
    assert_int_equal(wanted.address_count, 6);
    assert_string_equal(wanted.routers[0].goal.name, "a");
    assert_false(wanted.addresses[0].should_be_present);
    assert_true(wanted.addresses[2].should_be_present);
    assert_string_equal(wanted.routers[2].goal.name, "c");
    assert_int_equal(wanted.interface_count, 1);
    kernel_desired_fini(&wanted);
}

static void unchanged_addresses_keep_their_state(void **state)
{
    struct kernel_goal a = goal("a", "eth0", 2);
    const struct kernel_goal b = goal("b", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, NULL, false);
    wanted.routers[0].readded_address_count = 7;
    wanted.addresses[1].was_present = true;
    wanted.addresses[1].ifindex = 4;
    wanted.announce_schedules[1].is_running = true;
    a.address_count = 1;
    a.addresses[0] = a.addresses[1]; /* Remove the first address and keep the second. */
    a.announce_request_counter++;
    apply_goals(&wanted, &b, &a, false);
    assert_int_equal(wanted.routers[1].readded_address_count, 7);
    assert_true(wanted.routers[1].needs_announce);
    assert_true(wanted.addresses[1].was_present);
    assert_true(wanted.announce_schedules[1].is_running);
    assert_int_equal(wanted.routers[0].readded_address_count, 0);
    assert_false(wanted.routers[0].needs_announce);
    assert_false(wanted.addresses[0].was_present);
    kernel_desired_fini(&wanted);
}

static void interface_change_resets_address_state(void **state)
{
    const struct kernel_goal on_eth0 = goal("a", "eth0", 1), on_eth1 = goal("a", "eth1", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &on_eth0, NULL, false);
    wanted.addresses[0].was_present = true;
    wanted.announce_schedules[0].is_running = true;
    apply_goals(&wanted, &on_eth1, NULL, false);
    assert_false(wanted.addresses[0].was_present);
    assert_false(wanted.announce_schedules[0].is_running);
    kernel_desired_fini(&wanted);
}

/*
 * Kernel replies and timers refer to an address by its index, so a failover must not move entries.
 */
static void failover_updates_entries_in_place(void **state)
{
    struct kernel_goal a = goal("a", "eth0", 2), b = goal("b", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, &b, false);
    const struct kernel_desired_address *wants = wanted.addresses;
    wanted.addresses[2].was_present = true;
    wanted.addresses[2].ifindex = 4;
    wanted.announce_schedules[2].is_running = true;
    b.should_own_addresses = false;
    b.announce_request_counter++;
    b.announce_repeat_count = 3;
    apply_goals(&wanted, &b, NULL, true);
    assert_ptr_equal(wanted.addresses, wants);
    assert_int_equal(wanted.routers[1].goal.announce_repeat_count, 3);
    assert_true(wanted.routers[1].needs_announce);
    assert_false(wanted.routers[0].needs_announce);
    assert_true(wanted.addresses[0].should_be_present && wanted.addresses[1].should_be_present);
    assert_false(wanted.addresses[2].should_be_present);
    assert_true(wanted.addresses[2].was_present && wanted.announce_schedules[2].is_running);
    assert_int_equal(wanted.addresses[2].ifindex, 4);
    a.should_own_addresses = false;
    apply_goals(&wanted, &a, &b, true);
    assert_false(wanted.routers[1].needs_announce); /* The request to announce applies only once. */
    assert_false(wanted.addresses[1].should_be_present);
    kernel_desired_fini(&wanted);
}

/* The guard is rebuilt only if more than the hold flags changed. */
static void hold_change_does_not_rebuild_guard(void **state)
{
    struct kernel_goal a = goal("a", "eth0", 2);
    const struct kernel_goal b = goal("b", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, &b, false);
    const uint32_t shape = wanted.generation;
    a.should_own_addresses = false;
    a.announce_request_counter++;
    apply_goals(&wanted, &a, NULL, true);
    assert_int_equal(wanted.generation, shape);
    a.fencing_timeout_ns = 1;
    apply_goals(&wanted, &a, NULL, true);
    assert_int_not_equal(wanted.generation, shape);
    const uint32_t with_b = wanted.generation;
    apply_goals(&wanted, &a, NULL, false);
    assert_int_not_equal(wanted.generation, with_b);
    kernel_desired_fini(&wanted);
}

/* The two address families of a router are separate goals. */
static void families_are_separate_goals(void **state)
{
    const struct kernel_goal ipv4_goal = goal("a", "eth0", 1);
    struct kernel_goal ipv6_goal = goal("a", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    ipv6_goal.family = AF_INET6;
    ipv6_goal.addresses[0].family = AF_INET6;
    ipv6_goal.addresses[0].prefix_bits = 128;
    apply_goals(&wanted, &ipv4_goal, &ipv6_goal, false);
    assert_int_equal(wanted.router_count, 2);
    kernel_desired_fini(&wanted);
}

static void interfaces_are_resolved(void **state)
{
    const struct kernel_goal a = goal("a", "eth0", 1);
    struct kernel_link_info eth0 = {.ifindex = 4, .name = "eth0"};
    struct kernel_links links = {0};
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, NULL, false);
    kernel_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 0);
    assert_int_equal(kernel_link_upsert(&links, &eth0, 0), 0);
    kernel_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 4);
    wanted.addresses[0].was_present = true;
    const uint32_t shape = wanted.generation;
    kernel_desired_resolve_devices(&wanted, &links);
    assert_true(wanted.addresses[0].was_present);
    assert_int_equal(wanted.generation, shape);
    kernel_link_remove(&links, 4);
    eth0.ifindex = 5; /* The interface was recreated. */
    assert_int_equal(kernel_link_upsert(&links, &eth0, 0), 0);
    kernel_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 5);
    assert_false(wanted.addresses[0].was_present);
    assert_int_not_equal(wanted.generation, shape);
    kernel_link_free_table(&links);
    kernel_desired_fini(&wanted);
}

static void assert_rejected(struct kernel_desired_state *wanted, const struct kernel_goal *first,
                            const struct kernel_goal *second)
{
    const struct kernel_goal *goals[] = {first, second};
    const struct kernel_desired_update set = {goals, 2, false};
    struct err err = {""};

    assert_int_equal(kernel_desired_apply_update(wanted, &set, &err), -EINVAL);
    assert_string_not_equal(err.text, "");
    assert_int_equal(wanted->router_count, 1);
}

static void invalid_set_changes_nothing(void **state)
{
    const struct kernel_goal a = goal("a", "eth0", 1);
    struct kernel_goal bad = goal("b", "eth0", 1);
    struct kernel_desired_state wanted = {0};

    (void)state;
    apply_goals(&wanted, &a, NULL, false);
    assert_rejected(&wanted, &a, &a);
    bad.family = AF_UNIX;
    assert_rejected(&wanted, &a, &bad);
    bad = goal("b", "", 1);
    assert_rejected(&wanted, &a, &bad);
    bad = goal("b", "eth0", 1);
    bad.addresses[0].family = AF_INET6;
    assert_rejected(&wanted, &a, &bad);
    bad = goal("b", "eth0", 1);
    bad.addresses[0].prefix_bits = 33;
    assert_rejected(&wanted, &a, &bad);
    bad.addresses[0].prefix_bits = 0;
    assert_rejected(&wanted, &a, &bad);
    kernel_desired_fini(&wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_set_replaces_all_goals),
        cmocka_unit_test(partial_set_replaces_only_listed_goals),
        cmocka_unit_test(unchanged_addresses_keep_their_state),
        cmocka_unit_test(interface_change_resets_address_state),
        cmocka_unit_test(failover_updates_entries_in_place),
        cmocka_unit_test(hold_change_does_not_rebuild_guard),
        cmocka_unit_test(families_are_separate_goals),
        cmocka_unit_test(interfaces_are_resolved),
        cmocka_unit_test(invalid_set_changes_nothing),
    };

    return cmocka_run_group_tests_name("vrrp/kernel/wanted", tests, NULL, NULL);
}
