/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/vmac/device.h"

#include <linux/if_link.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "base/macro.h"

static struct net_link_info make_own_device(void)
{
    struct net_link_info link = {
        .ifindex = 7,
        .name = "rg4-51-2",
        .mac = {0x00, 0x00, 0x5e, 0x00, 0x01, 51},
        .parent_ifindex = 2,
        .is_admin_up = true,
        .macvlan_mode = MACVLAN_MODE_VEPA,
        .sysctls = {.arp_ignore = 1, .rp_filter = 2},
    };

    return link;
}

static void test_builds_device_names(void **state)
{
    static const struct {
        uint8_t family, vrid;
        uint32_t parent;
        const char *name; /* NULL if no name fits. */
    } rows[] = {
        {AF_INET, 51, 2, "rg4-51-2"},
        {AF_INET6, 255, 0x1fffff, "rg6-255-1fffff"},
        {AF_INET, 255, 0xfffffff, "rg4-255-fffffff"},
        {AF_INET, 255, 0x7fffffff, NULL},
    };
    char name[IFNAMSIZ];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const bool has_name =
            net_vmac_device_format_name(rows[i].family, rows[i].vrid, rows[i].parent, name);

        assert_int_equal(has_name, rows[i].name != NULL);
        if (has_name)
            assert_string_equal(name, rows[i].name);
    }
}

/* Name, device type and MAC address must all match, so that a foreign device is never removed. */
static void test_recognizes_only_own_devices(void **state)
{
    struct net_link_info link = make_own_device();

    (void)state;
    assert_true(net_vmac_device_is_ours(&link));
    link.mac[4] = 0x02;
    assert_false(net_vmac_device_is_ours(&link));
    memcpy(link.name, "rg6-51-2", sizeof("rg6-51-2"));
    assert_true(net_vmac_device_is_ours(&link));
    link.mac[0] = 0x02;
    assert_false(net_vmac_device_is_ours(&link));
    link = make_own_device();
    link.macvlan_mode = 0;
    assert_false(net_vmac_device_is_ours(&link));
    link = make_own_device();
    link.parent_ifindex = 3;
    assert_false(net_vmac_device_is_ours(&link));
    link = make_own_device();
    memcpy(link.name, "vrrp.51", sizeof("vrrp.51"));
    assert_false(net_vmac_device_is_ours(&link));
}

static void test_detects_misconfigured_device(void **state)
{
    struct net_link_info link = make_own_device();

    (void)state;
    assert_int_equal(net_vmac_device_state(&link), NET_VMAC_DEVICE_READY);
    link.sysctls.rp_filter = 1;
    assert_int_equal(net_vmac_device_state(&link), NET_VMAC_DEVICE_MISCONFIGURED);
    link.sysctls.rp_filter = 2;
    link.sysctls.arp_ignore = 0;
    assert_int_equal(net_vmac_device_state(&link), NET_VMAC_DEVICE_MISCONFIGURED);
    link.is_admin_up = false;
    assert_int_equal(net_vmac_device_state(&link), NET_VMAC_DEVICE_DOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_builds_device_names),
        cmocka_unit_test(test_recognizes_only_own_devices),
        cmocka_unit_test(test_detects_misconfigured_device),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
