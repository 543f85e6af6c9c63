/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a router's addresses count as held, and when as removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/net_cache.h"

static const struct vrrp_params params = {
    .interface = "eth0",
    .vrid = 51,
    .family = AF_INET,
    .address_count = 2,
    .addresses = {{AF_INET, 32, {10, 0, 0, 1}}, {AF_INET, 32, {10, 0, 0, 2}}},
};

static const struct row {
    const char *description;
    bool link_up, hold, settled, first_present, second_present;
    uint8_t vrid;
    bool held, removed;
} rows[] = {
    {"all as it was", true, true, true, true, true, 51, true, false},
    {"not yet settled", true, true, false, true, true, 51, true, false},
    {"no link", false, true, true, true, true, 51, false, false},
    {"one address is missing", true, true, true, true, false, 51, false, false},
    {"they are there, but not for us", true, false, false, true, true, 51, false, false},
    {"removed", true, false, true, false, false, 51, false, true},
    {"removed; somebody else's stays", true, false, true, true, true, 51, false, true},
    {"another virtual router", true, true, true, true, true, 52, false, true},
};

static void test_detects_held_and_removed_addresses(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        const struct net_link link = {.interface = "eth0", .ifindex = 2, .is_up = row->link_up};
        const struct net_status status = {
            .interface = "eth0",
            .vrid = row->vrid,
            .family = AF_INET,
            .should_own_addresses = row->hold,
            .is_converged = row->settled,
            .address_count = 2,
            /* In a different order than in the parameters. */
            .addresses = {params.addresses[1], params.addresses[0]},
            .is_address_present = {row->second_present, row->first_present},
        };
        struct vrrp_net_cache view = {0};

        assert_int_equal(vrrp_net_cache_store_link(&view, &link), 0);
        assert_int_equal(vrrp_net_cache_store_address_status(&view, &status), 0);
        if (vrrp_net_cache_has_all_addresses(&view, &params) != row->held ||
            vrrp_net_cache_are_addresses_removed(&view, &params) != row->removed)
            fail_msg("%s", row->description);
        vrrp_net_cache_fini(&view);
    }
}

static void test_latest_link_state_wins(void **state)
{
    struct net_link link = {.interface = "eth0", .ifindex = 2, .is_up = true};
    struct vrrp_net_cache view = {0};

    (void)state;
    assert_null(vrrp_net_cache_find_link(&view, "eth0"));
    for (unsigned index = 1; index < 40; index++) {
        link.ifindex = index;
        assert_int_equal(vrrp_net_cache_store_link(&view, &link), 0);
    }
    assert_int_equal(view.link_count, 1);
    assert_int_equal(vrrp_net_cache_find_link(&view, "eth0")->ifindex, 39);
    assert_null(vrrp_net_cache_find_link(&view, "eth1"));
    vrrp_net_cache_fini(&view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_detects_held_and_removed_addresses),
        cmocka_unit_test(test_latest_link_state_wins),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
