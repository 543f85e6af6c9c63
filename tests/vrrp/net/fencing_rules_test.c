/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the guard's nftables rules: the full text for one virtual router, then the variations.
 * namespaces_test.py tests them against the kernel.
 */
#include "vrrp/net/fencing/fencing_rules.h"

#include <linux/if_link.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/net/vmac/device.h"

#define MS NS_PER_MS

struct fixture {
    struct net_desired_state wanted;
    struct net_links links;
};

static struct net_address_desired_state desired_state(const char *name, const char *interface,
                                                      const char *address, int64_t guard_ns)
{
    struct net_address_desired_state desired_state = {.vrid = 51,
                                                      .should_own_addresses = true,
                                                      .address_count = 1,
                                                      .fencing_timeout_ns = guard_ns};

    memcpy(desired_state.name, name, strlen(name));
    memcpy(desired_state.interface, interface, strlen(interface));
    assert_int_equal(address_parse(address, &desired_state.addresses[0]), 0);
    desired_state.family = desired_state.addresses[0].family;
    return desired_state;
}

static void fixture_init(struct fixture *fixture,
                         const struct net_address_desired_state *first_desired_state,
                         const struct net_address_desired_state *other)
{
    const struct net_address_desired_state *desired_states[] = {first_desired_state, other};
    const struct net_desired_update wanted = {desired_states, other != NULL ? 2 : 1, false};
    const struct net_link_info links[] = {{.ifindex = 4, .name = "eth0"},
                                          {.ifindex = 5, .name = "eth\"1"}};
    struct err err;

    *fixture = (struct fixture){0};
    assert_int_equal(net_desired_apply_update(&fixture->wanted, &wanted, &err), 0);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(net_link_upsert(&fixture->links, &links[i], 0), 0);
}

static void fixture_fini(struct fixture *fixture)
{
    net_desired_fini(&fixture->wanted);
    net_link_free_table(&fixture->links);
}

static size_t count_occurrences(const char *text, const char *needle)
{
    size_t count = 0;

    for (; (text = strstr(text, needle)) != NULL; text++)
        count++;
    return count;
}

static int64_t get_remaining_ms(void *owner, const struct net_address_desired_state *desired_state,
                                uint32_t index)
{
    const int64_t *remaining_ms = owner;

    assert_int_equal(desired_state->vrid, 51);
    assert_int_equal(index, 4);
    return *remaining_ms;
}

static void generates_table_for_one_router(void **state)
{
    static const char table[] =
        "add table netdev regha\n"
        "delete table netdev regha\n"
        "add table netdev regha\n"
        "add map netdev regha adverts { typeof meta oif . meta mark : verdict; }\n"
        "add map netdev regha guarded_4 { typeof meta oif . ip saddr : verdict; }\n"
        "add map netdev regha guarded_6 { typeof meta oif . ip6 saddr : verdict; }\n"
        "add set netdev regha guarding { typeof meta oif; flags timeout; }\n"
        "add chain netdev regha local_4\n"
        "add rule netdev regha local_4 meta oif . ip saddr vmap @guarded_4\n"
        "add chain netdev regha local_6\n"
        "add rule netdev regha local_6 meta oif . ip6 saddr vmap @guarded_6\n"
        "add chain netdev regha local_arp\n"
        "add set netdev regha unmarked { typeof meta oif; size 1024; flags dynamic,timeout; }\n"
        "add chain netdev regha unmarked_4\n"
        "add chain netdev regha unmarked_6\n"
        "add chain netdev regha out_4 { type filter hook egress device \"eth0\" priority 0; policy "
        "accept; }\n"
        "add rule netdev regha out_4 meta oif . meta mark vmap @adverts\n"
        "add rule netdev regha out_4 meta oif != @guarding accept\n"
        "add rule netdev regha out_4 meta mark & 0x0f000000 == 0x0e000000 meta l4proto tcp accept\n"
        "add rule netdev regha out_4 ip protocol 112 fib saddr type local jump unmarked_4\n"
        "add rule netdev regha out_4 ip6 nexthdr 112 fib saddr type local jump unmarked_6\n"
        "add rule netdev regha out_4 meta protocol ip fib saddr type local goto local_4\n"
        "add rule netdev regha out_4 ip6 saddr fe80::/10 goto local_6\n"
        "add rule netdev regha out_4 meta protocol ip6 fib saddr type local goto local_6\n"
        "add rule netdev regha out_4 meta protocol arp goto local_arp\n"
        "add rule netdev regha local_arp meta oif and 0 or 4 . arp saddr ip vmap @guarded_4\n"
        "add set netdev regha alive_4_51 { typeof meta oif; size 1024; flags dynamic,timeout; }\n"
        "add chain netdev regha check_4_51_4\n"
        "add rule netdev regha check_4_51_4 meta oif and 0 or 4 @alive_4_51 accept\n"
        "add rule netdev regha check_4_51_4 drop\n"
        "add chain netdev regha advert_4_51_4\n"
        "add rule netdev regha advert_4_51_4 @th,16,8 != 0 update @alive_4_51 { meta oif timeout "
        "300ms }\n"
        "add element netdev regha adverts { 4 . 0x72000033 : goto advert_4_51_4 }\n"
        "add chain netdev regha pulse_4_51_4\n"
        "add rule netdev regha pulse_4_51_4 jump advert_4_51_4\n"
        "add rule netdev regha pulse_4_51_4 drop\n"
        "add element netdev regha adverts { 4 . 0x72000233 : goto pulse_4_51_4 }\n"
        "add rule netdev regha unmarked_4 meta oif 4 @th,8,8 51 @th,16,8 != 0 update @unmarked { "
        "meta oif timeout 10s } goto advert_4_51_4\n"
        "add element netdev regha guarded_4 { 4 . 10.0.0.100 : goto check_4_51_4 }\n";
    const struct net_address_desired_state first_desired_state =
        desired_state("a", "eth0", "10.0.0.100", 303 * MS);
    int64_t remaining_ms = 120;
    const struct net_fencing_grace_period_callback lifetimes = {&remaining_ms, get_remaining_ms};
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, &first_desired_state, NULL);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_string_equal(text, table);
    free(text);
    text = net_fencing_rules_format_grace_periods(&fixture.wanted, &fixture.links, &lifetimes);
    assert_string_equal(text,
                        "add element netdev regha alive_4_51 { 4 timeout 300ms expires 120ms }\n");
    free(text);
    remaining_ms = 0; /* A router that is already fenced stays fenced. */
    text = net_fencing_rules_format_grace_periods(&fixture.wanted, &fixture.links, &lifetimes);
    assert_string_equal(text, "");
    free(text);
    text = net_fencing_rules_format_renewal(&fixture.wanted, &fixture.links);
    assert_string_equal(text, "flush set netdev regha guarding\n"
                              "add element netdev regha guarding { 4 timeout 14s }\n");
    free(text);
    struct net_nft_element element;
    const uint32_t index = 4;
    assert_int_equal(
        net_fencing_rules_build_renewal_elements(&fixture.wanted, &fixture.links, &element), 1);
    assert_string_equal(element.set_name, "guarding");
    assert_int_equal(element.timeout_ms, 14000);
    assert_int_equal(element.key_bytes, sizeof(index));
    assert_memory_equal(element.key, &index, sizeof(index));
    fixture.wanted.address_count = 5100;
    assert_int_equal(
        net_fencing_rules_build_renewal_elements(&fixture.wanted, &fixture.links, &element), 1);
    /* With this many addresses, their lifetime is 45 s. */
    assert_int_equal(element.timeout_ms, 70000);
    fixture_fini(&fixture);
}

static void omits_table_if_nothing_to_guard(void **state)
{
    static const struct {
        const char *interface;
        int64_t guard_ns;
    } rows[] = {
        {"eth0", 0},          /* The guard is disabled. */
        {"eth9", 300 * MS},   /* The interface does not exist. */
        {"eth\"1", 300 * MS}, /* The name would break out of its quotes. */
    };
    struct fixture fixture;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct net_address_desired_state first_desired_state =
            desired_state("a", rows[i].interface, "10.0.0.100", rows[i].guard_ns);

        fixture_init(&fixture, &first_desired_state, NULL);
        char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
        assert_string_equal(text, "");
        assert_false(net_fencing_rules_can_cover_router(&fixture.links, &first_desired_state));
        free(text);
        fixture_fini(&fixture);
    }
}

/* An address that two desired states share is written once, or nft would reject the whole table. */
static void shared_address_is_written_once(void **state)
{
    const struct net_address_desired_state first_desired_state =
        desired_state("a", "eth0", "10.0.0.100", 300 * MS);
    struct net_address_desired_state other = desired_state("b", "eth0", "10.0.0.100", 300 * MS);
    struct fixture fixture;

    (void)state;
    other.vrid = 52;
    fixture_init(&fixture, &first_desired_state, &other);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_int_equal(count_occurrences(text, "10.0.0.100 : goto check_4_51_4"), 1);
    assert_int_equal(count_occurrences(text, "10.0.0.100"), 1);
    assert_int_equal(count_occurrences(text, "hook egress"), 1);
    free(text);
    fixture_fini(&fixture);
}

/* The two address families of one VRID are separate virtual routers. */
static void guards_each_family_separately(void **state)
{
    const struct net_address_desired_state ipv4_desired_state =
        desired_state("a", "eth0", "10.0.0.100", 300 * MS);
    const struct net_address_desired_state ipv6_desired_state =
        desired_state("a", "eth0", "fd00::100", 50 * MS);
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, &ipv4_desired_state, &ipv6_desired_state);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_non_null(strstr(text, "adverts { 4 . 0x72000033 : goto advert_4_51_4 }"));
    assert_non_null(strstr(text, "adverts { 4 . 0x72000133 : goto advert_6_51_4 }"));
    assert_non_null(strstr(text, "guarded_6 { 4 . fd00::100 : goto check_6_51_4 }"));
    assert_non_null(
        strstr(text, "@th,64,128 0xfd000000000000000000000000000100 goto check_6_51_4"));
    assert_non_null(strstr(text, "timeout 48ms"));
    free(text);
    fixture_fini(&fixture);
}

/* The same VRID and link-local address on two interfaces belong to separate routers. */
static void guards_each_interface_separately(void **state)
{
    const struct net_address_desired_state eth0_desired_state =
        desired_state("a", "eth0", "fe80::100", 300 * MS);
    const struct net_address_desired_state eth2_desired_state =
        desired_state("b", "eth2", "fe80::100", 900 * MS);
    const struct net_link_info link = {.ifindex = 6, .name = "eth2"};
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, &eth0_desired_state, &eth2_desired_state);
    assert_int_equal(net_link_upsert(&fixture.links, &link, 0), 0);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_non_null(strstr(text, "adverts { 4 . 0x72000133 : goto advert_6_51_4 }"));
    assert_non_null(strstr(text, "adverts { 6 . 0x72000133 : goto advert_6_51_6 }"));
    assert_non_null(
        strstr(text, "advert_6_51_4 @th,16,8 != 0 update @alive_6_51 { meta oif timeout 300ms"));
    assert_non_null(
        strstr(text, "advert_6_51_6 @th,16,8 != 0 update @alive_6_51 { meta oif timeout 900ms"));
    assert_non_null(strstr(text, "guarded_6 { 4 . fe80::100 : goto check_6_51_4 }"));
    assert_non_null(strstr(text, "guarded_6 { 6 . fe80::100 : goto check_6_51_6 }"));
    assert_int_equal(count_occurrences(text, "meta oif 6 icmpv6 type nd-neighbor-advert"), 1);
    free(text);
    fixture_fini(&fixture);
}

/*
 * Other interfaces can also answer ARP for the address, so their ARP replies pass through the same
 * check.
 */
static void filters_arp_on_other_interfaces(void **state)
{
    const struct net_address_desired_state first_desired_state =
        desired_state("a", "eth0", "10.0.0.100", 300 * MS);
    const struct net_link_info links[] = {{.ifindex = 6, .name = "eth2", .uses_arp = true},
                                          {.ifindex = 7, .name = "veth1", .uses_arp = true},
                                          {.ifindex = 8, .name = "port1"}};
    struct net_nft_element elements[5];
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture, &first_desired_state, NULL);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(net_link_upsert(&fixture.links, &links[i], 0), 0);
    net_link_mark_has_ipv4(&fixture.links, 6);
    net_link_mark_has_ipv4(&fixture.links, 8);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_int_equal(count_occurrences(text, "hook egress"), 2);
    assert_non_null(strstr(text, "out_6 meta protocol arp meta oif @guarding goto local_arp\n"));
    assert_int_equal(count_occurrences(text, " out_6 "), 2);
    assert_int_equal(count_occurrences(text, "add rule netdev regha local_arp"), 1);
    free(text);
    assert_int_equal(
        net_fencing_rules_build_renewal_elements(&fixture.wanted, &fixture.links, elements), 2);
    fixture_fini(&fixture);
}

/*
 * A fenced router's macvlan device must not receive anything. Its outgoing traffic passes the
 * parent interface's filter.
 */
static void filters_ingress_of_macvlan_device(void **state)
{
    struct net_address_desired_state first_desired_state =
        desired_state("a", "eth0", "fd00::100", 300 * MS);
    struct net_link_info link = {
        .ifindex = 6, .parent_ifindex = 4, .macvlan_mode = MACVLAN_MODE_VEPA};
    struct fixture fixture;

    (void)state;
    first_desired_state.virtual_mac = true;
    fixture_init(&fixture, &first_desired_state, NULL);
    char *text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    /* The device does not exist yet. */
    assert_int_equal(count_occurrences(text, "hook ingress"), 0);
    free(text);
    assert_true(net_vmac_device_format_name(AF_INET6, 51, 4, link.name));
    net_message_get_virtual_mac(AF_INET6, 51, link.mac);
    assert_int_equal(net_link_upsert(&fixture.links, &link, 0), 0);
    text = net_fencing_rules_format_table(&fixture.wanted, &fixture.links);
    assert_int_equal(count_occurrences(text, "in_6 { type filter hook ingress device \"rg6-51-4\""),
                     1);
    assert_non_null(strstr(text, "in_6 meta iif and 0 or 4 @guarding goto check_6_51_4\n"));
    free(text);
    fixture_fini(&fixture);
}

/* The table does not change on failover. */
static void table_is_independent_of_active_state(void **state)
{
    struct net_address_desired_state first_desired_state =
        desired_state("a", "eth0", "10.0.0.100", 300 * MS);
    int64_t remaining_ms = 120;
    const struct net_fencing_grace_period_callback lifetimes = {&remaining_ms, get_remaining_ms};
    struct fixture held, idle;

    (void)state;
    fixture_init(&held, &first_desired_state, NULL);
    first_desired_state.should_own_addresses = false;
    fixture_init(&idle, &first_desired_state, NULL);
    char *text = net_fencing_rules_format_table(&held.wanted, &held.links);
    char *other = net_fencing_rules_format_table(&idle.wanted, &idle.links);
    assert_string_equal(text, other);
    free(text);
    free(other);
    text = net_fencing_rules_format_grace_periods(&idle.wanted, &idle.links, &lifetimes);
    assert_string_equal(text, "");
    free(text);
    fixture_fini(&held);
    fixture_fini(&idle);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(generates_table_for_one_router),
        cmocka_unit_test(omits_table_if_nothing_to_guard),
        cmocka_unit_test(shared_address_is_written_once),
        cmocka_unit_test(guards_each_family_separately),
        cmocka_unit_test(guards_each_interface_separately),
        cmocka_unit_test(filters_arp_on_other_interfaces),
        cmocka_unit_test(filters_ingress_of_macvlan_device),
        cmocka_unit_test(table_is_independent_of_active_state),
    };

    return cmocka_run_group_tests_name("vrrp/net/rules", tests, NULL, NULL);
}
