/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the application of desired state sets: what is replaced, which state is preserved, and
 * which sets are rejected.
 */
#include "vrrp/net/address/desired.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct net_address_desired_state desired_state(const char *name, const char *interface,
                                                      uint8_t addresses)
{
    struct net_address_desired_state desired_state = {
        .family = AF_INET, .should_own_addresses = true, .address_count = addresses};

    memcpy(desired_state.name, name, strlen(name));
    memcpy(desired_state.interface, interface, strlen(interface));
    for (uint8_t i = 0; i < addresses; i++)
        desired_state.addresses[i] = (struct address){AF_INET, 32, {10, (uint8_t)name[0], 0, i}};
    return desired_state;
}

static void apply_desired_states(struct net_desired_state *wanted,
                                 const struct net_address_desired_state *first,
                                 const struct net_address_desired_state *second, bool partial)
{
    const struct net_address_desired_state *desired_states[] = {first, second};
    const struct net_desired_update set = {desired_states, second != NULL ? 2 : first != NULL,
                                           partial};
    struct err err;

    assert_int_equal(net_desired_apply_update(wanted, &set, &err), 0);
}

static void full_set_replaces_all_desired_states(void **state)
{
    const struct net_address_desired_state a = desired_state("a", "eth0", 2),
                                           b = desired_state("b", "eth1", 3);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, &b, false);
    assert_int_equal(wanted.router_count, 2);
    assert_int_equal(wanted.address_count, 5);
    assert_int_equal(wanted.interface_count, 2);
    assert_int_equal(wanted.routers[1].first_address_index, 2);
    assert_int_equal(wanted.router_indexes[4], 1);
    apply_desired_states(&wanted, &b, NULL, false);
    assert_int_equal(wanted.router_count, 1);
    assert_int_equal(wanted.address_count, 3);
    assert_int_equal(wanted.interface_count, 1);
    assert_string_equal(wanted.routers[0].desired_state.name, "b");
    apply_desired_states(&wanted, NULL, NULL, false);
    assert_int_equal(wanted.router_count, 0);
    assert_int_equal(wanted.address_count, 0);
    net_desired_fini(&wanted);
}

static void partial_set_replaces_only_listed_desired_states(void **state)
{
    struct net_address_desired_state a = desired_state("a", "eth0", 2);
    const struct net_address_desired_state b = desired_state("b", "eth0", 3),
                                           c = desired_state("c", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, &b, false);
    a.should_own_addresses = false;
    apply_desired_states(&wanted, &a, &c, true);
    assert_int_equal(wanted.router_count, 3);
    assert_int_equal(wanted.address_count, 6);
    assert_string_equal(wanted.routers[0].desired_state.name, "a");
    assert_false(wanted.addresses[0].should_be_present);
    assert_true(wanted.addresses[2].should_be_present);
    assert_string_equal(wanted.routers[2].desired_state.name, "c");
    assert_int_equal(wanted.interface_count, 1);
    net_desired_fini(&wanted);
}

static void unchanged_addresses_keep_their_state(void **state)
{
    struct net_address_desired_state a = desired_state("a", "eth0", 2);
    const struct net_address_desired_state b = desired_state("b", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, NULL, false);
    wanted.routers[0].readded_address_count = 7;
    wanted.addresses[1].was_present = true;
    wanted.addresses[1].ifindex = 4;
    wanted.announce_schedules[1].is_running = true;
    a.address_count = 1;
    a.addresses[0] = a.addresses[1]; /* Remove the first address and keep the second. */
    a.announce_request_counter++;
    apply_desired_states(&wanted, &b, &a, false);
    assert_int_equal(wanted.routers[1].readded_address_count, 7);
    assert_true(wanted.routers[1].needs_announce);
    assert_true(wanted.addresses[1].was_present);
    assert_true(wanted.announce_schedules[1].is_running);
    assert_int_equal(wanted.routers[0].readded_address_count, 0);
    assert_false(wanted.routers[0].needs_announce);
    assert_false(wanted.addresses[0].was_present);
    net_desired_fini(&wanted);
}

static void reannouncement_survives_a_new_router(void **state)
{
    struct net_address_desired_state a = desired_state("a", "eth0", 2);
    const struct net_address_desired_state b = desired_state("b", "eth0", 1);
    const struct net_announce_schedule later = {.is_running = true, .due_at = {NS_PER_S}};
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, NULL, false);
    wanted.announce_schedules[0] = wanted.announce_schedules[1] = later;
    a.reannounce_counters[1]++;
    apply_desired_states(&wanted, &b, &a, false);
    assert_int_equal(wanted.announce_schedules[1].due_at.ns, later.due_at.ns);
    assert_int_equal(wanted.announce_schedules[2].due_at.ns, 0);
    net_desired_fini(&wanted);
}

static void interface_change_resets_address_state(void **state)
{
    const struct net_address_desired_state on_eth0 = desired_state("a", "eth0", 1),
                                           on_eth1 = desired_state("a", "eth1", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &on_eth0, NULL, false);
    wanted.addresses[0].was_present = true;
    wanted.announce_schedules[0].is_running = true;
    apply_desired_states(&wanted, &on_eth1, NULL, false);
    assert_false(wanted.addresses[0].was_present);
    assert_false(wanted.announce_schedules[0].is_running);
    net_desired_fini(&wanted);
}

/*
 * Kernel replies and timers refer to an address by its index, so a failover must not move entries.
 */
static void failover_updates_entries_in_place(void **state)
{
    struct net_address_desired_state a = desired_state("a", "eth0", 2),
                                     b = desired_state("b", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, &b, false);
    const struct net_desired_address *wants = wanted.addresses;
    wanted.addresses[2].was_present = true;
    wanted.addresses[2].ifindex = 4;
    wanted.announce_schedules[2].is_running = true;
    b.should_own_addresses = false;
    b.announce_request_counter++;
    b.announce_repeat_count = 3;
    apply_desired_states(&wanted, &b, NULL, true);
    assert_ptr_equal(wanted.addresses, wants);
    assert_int_equal(wanted.routers[1].desired_state.announce_repeat_count, 3);
    assert_true(wanted.routers[1].needs_announce);
    assert_false(wanted.routers[0].needs_announce);
    assert_true(wanted.addresses[0].should_be_present && wanted.addresses[1].should_be_present);
    assert_false(wanted.addresses[2].should_be_present);
    assert_true(wanted.addresses[2].was_present && wanted.announce_schedules[2].is_running);
    assert_int_equal(wanted.addresses[2].ifindex, 4);
    a.should_own_addresses = false;
    apply_desired_states(&wanted, &a, &b, true);
    assert_false(wanted.routers[1].needs_announce); /* The request to announce applies only once. */
    assert_false(wanted.addresses[1].should_be_present);
    net_desired_fini(&wanted);
}

/* The guard is rebuilt only if more than the hold flags changed. */
static void hold_change_does_not_rebuild_guard(void **state)
{
    struct net_address_desired_state a = desired_state("a", "eth0", 2);
    const struct net_address_desired_state b = desired_state("b", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, &b, false);
    const uint32_t shape = wanted.generation;
    a.should_own_addresses = false;
    a.announce_request_counter++;
    apply_desired_states(&wanted, &a, NULL, true);
    assert_int_equal(wanted.generation, shape);
    a.fencing_timeout_ns = 1;
    apply_desired_states(&wanted, &a, NULL, true);
    assert_int_not_equal(wanted.generation, shape);
    const uint32_t with_b = wanted.generation;
    apply_desired_states(&wanted, &a, NULL, false);
    assert_int_not_equal(wanted.generation, with_b);
    net_desired_fini(&wanted);
}

/* The two address families of a router are separate desired states. */
static void families_are_separate_desired_states(void **state)
{
    const struct net_address_desired_state ipv4_desired_state = desired_state("a", "eth0", 1);
    struct net_address_desired_state ipv6_desired_state = desired_state("a", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    ipv6_desired_state.family = AF_INET6;
    ipv6_desired_state.addresses[0].family = AF_INET6;
    ipv6_desired_state.addresses[0].prefix_bits = 128;
    apply_desired_states(&wanted, &ipv4_desired_state, &ipv6_desired_state, false);
    assert_int_equal(wanted.router_count, 2);
    net_desired_fini(&wanted);
}

static void interfaces_are_resolved(void **state)
{
    const struct net_address_desired_state a = desired_state("a", "eth0", 1);
    struct net_link_info eth0 = {.ifindex = 4, .name = "eth0"};
    struct net_links links = {0};
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, NULL, false);
    net_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 0);
    assert_int_equal(net_link_upsert(&links, &eth0, 0), 0);
    net_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 4);
    wanted.addresses[0].was_present = true;
    const uint32_t shape = wanted.generation;
    net_desired_resolve_devices(&wanted, &links);
    assert_true(wanted.addresses[0].was_present);
    assert_int_equal(wanted.generation, shape);
    net_link_remove(&links, 4);
    eth0.ifindex = 5; /* The interface was recreated. */
    assert_int_equal(net_link_upsert(&links, &eth0, 0), 0);
    net_desired_resolve_devices(&wanted, &links);
    assert_int_equal(wanted.addresses[0].ifindex, 5);
    assert_false(wanted.addresses[0].was_present);
    assert_int_not_equal(wanted.generation, shape);
    net_link_free_table(&links);
    net_desired_fini(&wanted);
}

static void assert_rejected(struct net_desired_state *wanted,
                            const struct net_address_desired_state *first,
                            const struct net_address_desired_state *second)
{
    const struct net_address_desired_state *desired_states[] = {first, second};
    const struct net_desired_update set = {desired_states, 2, false};
    struct err err = {""};

    assert_int_equal(net_desired_apply_update(wanted, &set, &err), -EINVAL);
    assert_string_not_equal(err.text, "");
    assert_int_equal(wanted->router_count, 1);
}

static void invalid_set_changes_nothing(void **state)
{
    const struct net_address_desired_state a = desired_state("a", "eth0", 1);
    struct net_address_desired_state bad = desired_state("b", "eth0", 1);
    struct net_desired_state wanted = {0};

    (void)state;
    apply_desired_states(&wanted, &a, NULL, false);
    assert_rejected(&wanted, &a, &a);
    bad.family = AF_UNIX;
    assert_rejected(&wanted, &a, &bad);
    bad = desired_state("b", "", 1);
    assert_rejected(&wanted, &a, &bad);
    bad = desired_state("b", "eth0", 1);
    bad.addresses[0].family = AF_INET6;
    assert_rejected(&wanted, &a, &bad);
    bad = desired_state("b", "eth0", 1);
    bad.addresses[0].prefix_bits = 33;
    assert_rejected(&wanted, &a, &bad);
    bad.addresses[0].prefix_bits = 0;
    assert_rejected(&wanted, &a, &bad);
    net_desired_fini(&wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_set_replaces_all_desired_states),
        cmocka_unit_test(partial_set_replaces_only_listed_desired_states),
        cmocka_unit_test(unchanged_addresses_keep_their_state),
        cmocka_unit_test(reannouncement_survives_a_new_router),
        cmocka_unit_test(interface_change_resets_address_state),
        cmocka_unit_test(failover_updates_entries_in_place),
        cmocka_unit_test(hold_change_does_not_rebuild_guard),
        cmocka_unit_test(families_are_separate_desired_states),
        cmocka_unit_test(interfaces_are_resolved),
        cmocka_unit_test(invalid_set_changes_nothing),
    };

    return cmocka_run_group_tests_name("vrrp/net/wanted", tests, NULL, NULL);
}
