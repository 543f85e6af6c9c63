/* SPDX-License-Identifier: GPL-2.0-or-later */
/* In which network an address belongs; and that what regha puts on a host changes nothing of it. */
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
    bool is_ours;
} rows[] = {
    {"lo", "127.0.0.1", 8, false},        {"eth0", "10.0.0.11", 24, false},
    {"eth0:1", "10.0.0.12", 32, false},   {"eth1", "10.1.0.11", 16, false},
    {"eth0", "fd00::11", 64, false},      {"eth0", "fe80::11", 64, false},
    {"eth0", "10.1.0.100", 24, true}, /* by the former configuration, on the wrong interface */
    {"rg4-51-2", "10.7.0.100", 24, true}, {"lo", "10.0.0.100", 32, true},
};
#define ROWS ARRAY_SIZE(rows)

static struct ifaddrs entries[ROWS];
static struct sockaddr_storage addresses[ROWS], masks[ROWS];
static bool has_ours;

int __wrap_getifaddrs(struct ifaddrs **ret_list)
{
    struct ifaddrs *last = NULL;

    for (size_t at = 0; at < ROWS; at++) {
        struct address address, mask;

        if (rows[at].is_ours && !has_ours)
            continue;
        assert_int_equal(address_parse(rows[at].address, &address), 0);
        mask = address_from_bytes(address.family, (uint8_t[ADDRESS_IPV6_BYTES]){0});
        for (unsigned bit = 0; bit < rows[at].prefix_bits; bit++)
            mask.bytes[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
        (void)address_to_socket(&address, 0, 0, &addresses[at]);
        (void)address_to_socket(&mask, 0, 0, &masks[at]);
        entries[at] = (struct ifaddrs){.ifa_next = last,
                                       .ifa_name = (char *)(uintptr_t)rows[at].interface,
                                       .ifa_addr = (struct sockaddr *)&addresses[at],
                                       .ifa_netmask = (struct sockaddr *)&masks[at]};
        last = &entries[at];
    }
    *ret_list = last;
    return 0;
}

void __wrap_freeifaddrs(struct ifaddrs *list)
{
    (void)list;
}

/* With the virtual addresses of two routers. */
static struct networks *look(bool with_ours)
{
    struct settings_router routers[2] = {{.params.address_count = 1}, {.params.address_count = 1}};
    const struct settings settings = {.router_count = 2, .routers = routers};
    struct networks *networks;
    struct err err;

    has_ours = with_ours;
    assert_int_equal(address_parse("10.1.0.100/24", &routers[0].params.addresses[0]), 0);
    assert_int_equal(address_parse("10.0.0.100", &routers[1].params.addresses[0]), 0);
    assert_int_equal(networks_new(&networks, &err), 0);
    assert_int_equal(networks_exclude_vips(networks, &settings), 0);
    return networks;
}

static void each_address_has_its_network(void **unused)
{
    static const struct {
        const char *address, *interface; /* NULL: none holds it */
    } wanted[] = {
        {"10.0.0.200", "eth0"}, {"10.1.0.100", "eth1"}, {"10.1.9.9", "eth1"}, {"10.7.0.100", NULL},
        {"192.0.2.1", NULL},    {"fd00::100", "eth0"},  {"fd01::100", NULL},  {"127.9.9.9", "lo"},
    };

    (void)unused;
    for (int with_ours = 0; with_ours < 2; with_ours++) {
        struct networks *networks = look(with_ours);
        for (size_t at = 0; at < ARRAY_SIZE(wanted); at++) {
            char interface[IFNAMSIZ] = "";
            struct address address;

            assert_int_equal(address_parse(wanted[at].address, &address), 0);
            const int found = networks_find_prefix(networks, &address, interface);
            if (found != (wanted[at].interface ? 0 : -ENOENT) ||
                strcmp(interface, wanted[at].interface ? wanted[at].interface : "") != 0)
                fail_msg("%s: got \"%s\"", wanted[at].address, interface);
        }
        networks_free(networks);
    }
}

static void ours_are_no_change(void **unused)
{
    struct networks *without = look(false), *with = look(true);
    char interface[IFNAMSIZ];
    struct address address;

    (void)unused;
    assert_int_equal(networks_hash(without), networks_hash(with));
    assert_int_equal(address_parse("10.0.0.100", &address), 0);
    assert_int_equal(networks_find_address(with, &address, interface), 0); /* it is here, though */
    assert_int_equal(networks_find_address(without, &address, interface), -ENOENT);
    assert_int_equal(address_parse("10.0.0.12", &address), 0);
    assert_int_equal(networks_find_address(with, &address, interface), 0);
    assert_string_equal(interface, "eth0");
    networks_free(without);
    networks_free(with);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_address_has_its_network),
        cmocka_unit_test(ours_are_no_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
