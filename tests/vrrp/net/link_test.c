/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the selection of an interface's primary address, and which link changes restart
 * announcements.
 */
#include "vrrp/net/address/link.h"

#include <linux/rtnetlink.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/macro.h"

#define IFINDEX 4

struct row {
    const char *description;
    struct net_observed_address entries[3];
    const char *ipv4; /* Expected address; "" for none. */
    const char *ipv6;
};

#define IPV4(last)                                                                                 \
    {                                                                                              \
        AF_INET, 24,                                                                               \
        {                                                                                          \
            10, 0, 0, last                                                                         \
        }                                                                                          \
    }
#define IPV6(first, second)                                                                        \
    {                                                                                              \
        AF_INET6, 64,                                                                              \
        {                                                                                          \
            first, second, [15] = 1                                                                \
        }                                                                                          \
    }

static const struct row rows[] = {
    {"the first one",
     {{IFINDEX, .address = IPV4(9), .is_usable_as_source = true},
      {IFINDEX, .address = IPV4(2), .is_usable_as_source = true}},
     "10.0.0.9/24",
     ""},
    {"not one of ours",
     {{IFINDEX, .address = IPV4(9), .is_usable_as_source = true, .is_added_by_regha = true},
      {IFINDEX, .address = IPV4(2), .is_usable_as_source = true}},
     "10.0.0.2/24",
     ""},
    {"not one of another interface",
     {{IFINDEX + 1, .address = IPV4(9), .is_usable_as_source = true}},
     "",
     ""},
    {"the widest scope",
     {{IFINDEX, .address = IPV4(9), .is_usable_as_source = true, .scope = RT_SCOPE_LINK},
      {IFINDEX, .address = IPV4(2), .is_usable_as_source = true}},
     "10.0.0.2/24",
     ""},
    {"link scope is better than none",
     {{IFINDEX, .address = IPV4(9), .is_usable_as_source = true, .scope = RT_SCOPE_LINK}},
     "10.0.0.9/24",
     ""},
    {"not one of this host only",
     {{IFINDEX, .address = IPV4(9), .is_usable_as_source = true, .scope = RT_SCOPE_HOST}},
     "",
     ""},
    {"IPv6: link-local",
     {{IFINDEX, .address = IPV6(0xfd, 0), .is_usable_as_source = true},
      {IFINDEX, .address = IPV6(0xfe, 0x80), .is_usable_as_source = true, .scope = RT_SCOPE_LINK}},
     "",
     "fe80::1/64"},
    {"IPv6: not while tentative", {{IFINDEX, .address = IPV6(0xfe, 0x80)}}, "", ""},
};

static void selects_primary_address(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct net_observed_address memory[16] = {0};
        struct net_observed_addresses observed = {0};
        struct net_links links = {0};
        const struct net_reconciler reconcile = {.observed = &observed, .comparison_count = 1};
        const struct net_link_info eth0 = {
            .ifindex = IFINDEX, .name = "eth0", .is_oper_up = true, .mtu = 1500};
        char text[ADDRESS_TEXT_BYTES];

        net_observed_rehash_table(&observed, memory, 16);
        for (size_t j = 0; j < 3; j++)
            if (rows[i].entries[j].ifindex != 0)
                net_observed_upsert_address(&observed, &rows[i].entries[j]);
        assert_int_equal(net_link_upsert(&links, &eth0, 0), 1);
        const struct net_link link = net_link_build_status(&links, "eth0", &reconcile);
        assert_int_equal(link.ifindex, IFINDEX);
        assert_true(link.is_up);
        if (strcmp(link.ipv4.family ? address_format(&link.ipv4, text) : "", rows[i].ipv4) != 0)
            fail_msg("%s: IPv4 is %s", rows[i].description, link.ipv4.family ? text : "none");
        if (strcmp(link.ipv6.family ? address_format(&link.ipv6, text) : "", rows[i].ipv6) != 0)
            fail_msg("%s: IPv6 is %s", rows[i].description, link.ipv6.family ? text : "none");
        net_link_free_table(&links);
    }
}

static void unknown_interface_has_no_index(void **state)
{
    struct net_observed_addresses observed = {0};
    const struct net_reconciler reconcile = {.observed = &observed};
    const struct net_links links = {0};
    const struct net_link link = net_link_build_status(&links, "eth9", &reconcile);

    (void)state;
    assert_string_equal(link.interface, "eth9");
    assert_int_equal(link.ifindex, 0);
    assert_false(link.is_up);
}

/* After these changes, neighbors may have stale cache entries, so announcements restart. */
static void link_changes_restart_announcements(void **state)
{
    struct net_links links = {0};
    struct net_link_info link = {.ifindex = IFINDEX, .name = "eth0"};

    (void)state;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0); /* The link is down. */
    link.is_oper_up = true;
    assert_int_equal(net_link_upsert(&links, &link, 0), 1); /* The link came up. */
    link.mtu = 9000;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    link.mac[5] = 1;
    assert_int_equal(net_link_upsert(&links, &link, 0), 1); /* The MAC address changed. */
    link.is_ipv6_router = true;
    /* Neighbors cache the router flag of an NA. */
    assert_int_equal(net_link_upsert(&links, &link, 0), 1);
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    assert_int_equal(links.count, 1);
    net_link_free_table(&links);
}

/*
 * The kernel deletes the routes of a link that goes down, and a full dump may hide such an event.
 */
static void forgets_routes_after_link_down(void **state)
{
    struct net_links links = {0};
    struct net_link_info link = {.ifindex = IFINDEX, .name = "eth0", .is_admin_up = true};

    (void)state;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    net_link_find_by_index(&links, IFINDEX)->has_link_local_route = true;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    assert_true(net_link_find_by_index(&links, IFINDEX)->has_link_local_route);
    link.is_admin_up = false;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    link.is_admin_up = true;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    assert_false(net_link_find_by_index(&links, IFINDEX)->has_link_local_route);
    net_link_find_by_index(&links, IFINDEX)->has_link_local_route = true;
    assert_int_equal(net_link_upsert(&links, &link, 1), 0);
    assert_false(net_link_find_by_index(&links, IFINDEX)->has_link_local_route);
    net_link_free_table(&links);
}

static void full_dump_removes_stale_links(void **state)
{
    struct net_links links = {0};

    (void)state;
    for (uint32_t index = 1; index <= 40; index++) {
        const struct net_link_info link = {.ifindex = index, .name = "x"};
        assert_true(net_link_upsert(&links, &link, index % 2) >= 0);
    }
    assert_int_equal(links.count, 40);
    net_link_remove_missing(&links, 1);
    assert_int_equal(links.count, 20);
    assert_null(net_link_find_by_index(&links, 2));
    assert_non_null(net_link_find_by_index(&links, 39));
    net_link_remove(&links, 39);
    assert_null(net_link_find_by_index(&links, 39));
    net_link_free_table(&links);
}

/*
 * The guard's rules list the interfaces that can answer ARP, so they are rewritten only if that set
 * changes.
 */
static void only_topology_changes_rebuild_guard(void **state)
{
    struct net_links links = {0};
    struct net_link_info link = {.ifindex = IFINDEX, .name = "eth0", .uses_arp = true};

    (void)state;
    assert_int_equal(net_link_upsert(&links, &link, 0), 0);
    link.is_oper_up = link.is_admin_up = link.is_ipv6_router = true;
    assert_int_equal(net_link_upsert(&links, &link, 1), 1);
    net_link_remove_missing(&links, 1);
    assert_int_equal(links.ipv4_link_change_count, 0);
    net_link_mark_has_ipv4(&links, IFINDEX);
    net_link_mark_has_ipv4(&links, IFINDEX);
    assert_int_equal(links.ipv4_link_count, 1);
    link.mtu = 9000;
    assert_int_equal(net_link_upsert(&links, &link, 1), 0);
    assert_int_equal(links.ipv4_link_change_count, 0);
    link.uses_arp = false; /* The link became a port of another device. */
    assert_int_equal(net_link_upsert(&links, &link, 1), 0);
    assert_int_equal(links.ipv4_link_change_count, 1);
    memcpy(link.name, "eth1", 4);
    assert_int_equal(net_link_upsert(&links, &link, 1), 0);
    assert_int_equal(links.ipv4_link_change_count, 2);
    net_link_remove(&links, IFINDEX);
    assert_int_equal(links.ipv4_link_change_count, 3);
    net_link_free_table(&links);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selects_primary_address),
        cmocka_unit_test(unknown_interface_has_no_index),
        cmocka_unit_test(link_changes_restart_announcements),
        cmocka_unit_test(forgets_routes_after_link_down),
        cmocka_unit_test(full_dump_removes_stale_links),
        cmocka_unit_test(only_topology_changes_rebuild_guard),
    };

    return cmocka_run_group_tests_name("vrrp/net/link", tests, NULL, NULL);
}
