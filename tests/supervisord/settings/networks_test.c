/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which network an address belongs to, and that regha's own virtual addresses do not affect
 * the result.
 */
#include <errno.h>
#include <ifaddrs.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/networks.h"
#include "tests/supervisord/replace.h"

REPLACE(getifaddrs);
REPLACE(freeifaddrs);

static const struct row {
    const char *interface, *address;
    unsigned prefix_bits;
    bool is_virtual;
} rows[] = {
    {"lo", "127.0.0.1", 8, false},
    {"eth0", "10.0.0.11", 24, false},
    {"eth0:1", "10.0.0.12", 32, false},
    {"eth1", "10.1.0.11", 16, false},
    {"eth0", "fd00::11", 64, false},
    {"eth0", "fe80::11", 64, false},
    /* Left on the wrong interface by the previous configuration. */
    {"eth0", "10.1.0.100", 24, true},
    {"rg4-51-2", "10.7.0.100", 24, true},
    {"lo", "10.0.0.100", 32, true},
};
#define ROWS ARRAY_SIZE(rows)

static struct ifaddrs entries[ROWS];
static struct sockaddr_storage addresses[ROWS], masks[ROWS];
static bool has_virtual;

int __wrap_getifaddrs(struct ifaddrs **ret_list)
{
    struct ifaddrs *last = NULL;

    for (size_t i = 0; i < ROWS; i++) {
        struct address address, mask;

        if (rows[i].is_virtual && !has_virtual)
            continue;
        assert_int_equal(address_parse(rows[i].address, &address), 0);
        mask = address_from_bytes(address.family, (uint8_t[ADDRESS_IPV6_BYTES]){0});
        for (unsigned bit = 0; bit < rows[i].prefix_bits; bit++)
            mask.bytes[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
        (void)address_to_sockaddr(&address, 0, 0, &addresses[i]);
        (void)address_to_sockaddr(&mask, 0, 0, &masks[i]);
        entries[i] = (struct ifaddrs){.ifa_next = last,
                                      .ifa_name = (char *)(uintptr_t)rows[i].interface,
                                      .ifa_addr = (struct sockaddr *)&addresses[i],
                                      .ifa_netmask = (struct sockaddr *)&masks[i]};
        last = &entries[i];
    }
    *ret_list = last;
    return 0;
}

void __wrap_freeifaddrs(struct ifaddrs *list)
{
    (void)list;
}

/* Reads the mocked networks, excluding the virtual addresses of two routers. */
static struct networks *read_networks(bool with_virtual)
{
    struct settings_router routers[2] = {{.params.address_count = 1}, {.params.address_count = 1}};
    const struct settings settings = {.router_count = 2, .routers = routers};
    struct networks *networks;
    struct err err;

    has_virtual = with_virtual;
    assert_int_equal(address_parse("10.1.0.100/24", &routers[0].params.addresses[0]), 0);
    assert_int_equal(address_parse("10.0.0.100", &routers[1].params.addresses[0]), 0);
    assert_int_equal(networks_new(&networks, &err), 0);
    assert_int_equal(networks_exclude_vips(networks, &settings), 0);
    return networks;
}

static void finds_interface_for_address(void **unused)
{
    static const struct {
        const char *address, *interface; /* NULL if no network contains the address. */
    } wanted[] = {
        {"10.0.0.200", "eth0"}, {"10.1.0.100", "eth1"}, {"10.1.9.9", "eth1"}, {"10.7.0.100", NULL},
        {"192.0.2.1", NULL},    {"fd00::100", "eth0"},  {"fd01::100", NULL},  {"127.9.9.9", "lo"},
    };

    (void)unused;
    for (int with_virtual = 0; with_virtual < 2; with_virtual++) {
        struct networks *networks = read_networks(with_virtual);
        for (size_t i = 0; i < ARRAY_SIZE(wanted); i++) {
            char interface[IFNAMSIZ] = "";
            struct address address;

            assert_int_equal(address_parse(wanted[i].address, &address), 0);
            const int found = networks_find_interface_by_prefix(networks, &address, interface);
            if (found != (wanted[i].interface ? 0 : -ENOENT) ||
                strcmp(interface, wanted[i].interface ? wanted[i].interface : "") != 0)
                fail_msg("%s: got \"%s\"", wanted[i].address, interface);
        }
        networks_free(networks);
    }
}

static void virtual_addresses_do_not_change_hash(void **unused)
{
    struct networks *without_vips = read_networks(false), *with_vips = read_networks(true);
    char interface[IFNAMSIZ];
    struct address address;

    (void)unused;
    assert_int_equal(networks_hash(without_vips), networks_hash(with_vips));
    assert_int_equal(address_parse("10.0.0.100", &address), 0);
    /* The address itself is still found. */
    assert_int_equal(networks_find_interface_by_address(with_vips, &address, interface), 0);
    assert_int_equal(networks_find_interface_by_address(without_vips, &address, interface),
                     -ENOENT);
    assert_int_equal(address_parse("10.0.0.12", &address), 0);
    assert_int_equal(networks_find_interface_by_address(with_vips, &address, interface), 0);
    assert_string_equal(interface, "eth0");
    networks_free(without_vips);
    networks_free(with_vips);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_interface_for_address),
        cmocka_unit_test(virtual_addresses_do_not_change_hash),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
