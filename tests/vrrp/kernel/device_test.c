/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/vmac/device.h"

#include <linux/if_link.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "base/macro.h"

static struct kernel_observe_link ours(void)
{
    struct kernel_observe_link link = {
        .ifindex = 7,
        .name = "rg4-51-2",
        .mac = {0x00, 0x00, 0x5e, 0x00, 0x01, 51},
        .parent = 2,
        .enabled = true,
        .macvlan_mode = MACVLAN_MODE_VEPA,
        .sysctls = {.arp_ignore = 1, .rp_filter = 2},
    };

    return link;
}

static void test_name(void **state)
{
    static const struct {
        uint8_t family, vrid;
        uint32_t parent;
        const char *name; /* NULL: none */
    } rows[] = {
        {AF_INET, 51, 2, "rg4-51-2"},
        {AF_INET6, 255, 0x1fffff, "rg6-255-1fffff"},
        {AF_INET, 255, 0xfffffff, "rg4-255-fffffff"},
        {AF_INET, 255, 0x7fffffff, NULL},
    };
    char name[IFNAMSIZ];

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const bool has = kernel_device_name(rows[at].family, rows[at].vrid, rows[at].parent, name);

        assert_int_equal(has, rows[at].name != NULL);
        if (has)
            assert_string_equal(name, rows[at].name);
    }
}

/* Name, kind and MAC address together; nobody else's device is ever removed. */
static void test_is_ours(void **state)
{
    struct kernel_observe_link link = ours();

    (void)state;
    assert_true(kernel_device_is_ours(&link));
    link.mac[4] = 0x02;
    assert_false(kernel_device_is_ours(&link));
    memcpy(link.name, "rg6-51-2", sizeof("rg6-51-2"));
    assert_true(kernel_device_is_ours(&link));
    link.mac[0] = 0x02;
    assert_false(kernel_device_is_ours(&link));
    link = ours();
    link.macvlan_mode = 0;
    assert_false(kernel_device_is_ours(&link));
    link = ours();
    link.parent = 3;
    assert_false(kernel_device_is_ours(&link));
    link = ours();
    memcpy(link.name, "vrrp.51", sizeof("vrrp.51"));
    assert_false(kernel_device_is_ours(&link));
}

static void test_lack(void **state)
{
    struct kernel_observe_link link = ours();

    (void)state;
    assert_int_equal(kernel_device_state(&link), KERNEL_DEVICE_READY);
    link.sysctls.rp_filter = 1;
    assert_int_equal(kernel_device_state(&link), KERNEL_DEVICE_MISCONFIGURED);
    link.sysctls.rp_filter = 2;
    link.sysctls.arp_ignore = 0;
    assert_int_equal(kernel_device_state(&link), KERNEL_DEVICE_MISCONFIGURED);
    link.enabled = false;
    assert_int_equal(kernel_device_state(&link), KERNEL_DEVICE_DOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_name),
        cmocka_unit_test(test_is_ours),
        cmocka_unit_test(test_lack),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
