/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how allowed_networks is parsed, and which sources and listeners its rules cover. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/core/filter/plan.h"

static struct address parse(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static void list_omits_covered_networks(void **unused)
{
    struct allowed_networks list = {.is_set = false};
    char text[ALLOWED_NETWORKS_TEXT_BYTES];
    struct err err;

    (void)unused;
    assert_int_equal(allowed_networks_parse("10.0.0.0/9, 10.0.0.1,10.0.0.0/8,::/0", &list, &err),
                     0);
    assert_true(list.is_set);
    assert_string_equal(allowed_networks_format(&list, text), "10.0.0.0/9,10.0.0.0/8,::/0");
    list.count = ALLOWED_NETWORKS_MAX;
    assert_int_equal(allowed_networks_parse("192.0.2.1", &list, &err), -E2BIG);
}

static void bad_network_is_named(void **unused)
{
    static const char *const cases[][2] = {
        {"", "\"\" is not"},
        {"10.0.0.1,", "\"\" is not"},
        {"10.0.0.1,office", "\"office\" is not"},
        {"10.0.0.0/33", "\"10.0.0.0/33\" is not"},
        {"10.192.0.0/9", "write 10.128.0.0/9 for the network or 10.192.0.0 for the host"},
        {"::ffff:10.0.0.1", "IPv4-mapped"},
    };
    struct allowed_networks list = {.is_set = false};
    struct err err;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(allowed_networks_parse(cases[i][0], &list, &err), -EINVAL);
        assert_non_null(strstr(err.text, cases[i][1]));
    }
}

static void empty_list_admits_nodes_but_not_their_subnet(void **unused)
{
    struct settings_node node = {
        .address = parse("10.0.0.11"), .address_count = 1, .addresses = {parse("fd00::11")}};
    const struct settings settings = {.node_count = 1, .nodes = &node};
    const struct vrrp_params router = {.address_count = 1, .addresses = {parse("10.0.0.100/24")}};
    const struct address expected[] = {parse("10.0.0.100"), node.address, node.addresses[0]};
    static const struct settings_registry registry;
    struct net_filter_desired_state filter;

    (void)unused;
    filter_plan_begin(&settings, &registry, &router, &filter);
    assert_int_equal(filter.source_count, ARRAY_SIZE(expected));
    assert_memory_equal(filter.sources, expected, sizeof(expected));
}

static void reported_addresses_of_a_peer_are_admitted(void **unused)
{
    const struct address expected[] = {parse("10.0.0.0/24"), parse("10.1.0.12"), parse("fd00::12")};
    const struct peer_status peer = {
        .advert_source_count = 3,
        .advert_source_addresses = {parse("10.0.0.12"), parse("fe80::12"), expected[1]},
        .lb_port_count = 3,
        .lb_ports = {{.address = expected[1]}, {.address = expected[2]}},
    };
    struct net_filter_desired_state filter = {.source_count = 1, .sources = {expected[0]}};

    (void)unused;
    filter_plan_admit_peer(&filter, &peer);
    assert_int_equal(filter.source_count, ARRAY_SIZE(expected));
    assert_memory_equal(filter.sources, expected, sizeof(expected));
}

static void wildcards_cover_both_families(void **unused)
{
    static const char *const hosts[] = {
        "127.0.0.1", "::1", "0.0.0.0", "::", "::ffff:10.0.0.1", "10.0.0.11"};
    struct net_filter_desired_state filter = {.name = ""};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++)
        filter_plan_add_listener(&filter, (struct net_filter_listener){parse(hosts[i]), 5000});
    assert_int_equal(filter.listener_count, 2);
    assert_int_equal(filter.listeners[0].address.family, 0);
    assert_int_equal(filter.listeners[1].address.family, AF_INET);
}

static void former_ports_are_retained_but_not_former_sources(void **unused)
{
    static struct settings_registry registries[] = {{.params.name = "moved"},
                                                    {.params.name = "open"}};
    const struct settings settings = {.registry_count = 2, .registries = registries};
    const struct net_filter_list former = {
        3,
        {{.name = "moved", .source_count = 1, .listener_count = 1, .listeners = {{.port = 5000}}},
         {.name = "open"},
         {.name = "removed"}}};
    const struct net_filter_list expected = {
        2,
        {{.name = "moved", .listener_count = 2, .listeners = {{.port = 5000}, {.port = 5005}}},
         {.name = "removed"}}};
    struct net_filter_list list = {
        1, {{.name = "moved", .listener_count = 1, .listeners = {{.port = 5005}}}}};

    (void)unused;
    filter_plan_retain(&list, &former, &settings);
    assert_true(filter_plan_is_equal(&list, &expected));
    list.items[0].listeners[0].port++;
    assert_false(filter_plan_is_equal(&list, &expected));
}

static void largest_filter_fits_into_a_message(void **unused)
{
    struct net_filter_desired_state filter = {.source_count = NET_FILTER_SOURCES_MAX,
                                              .vip_count = NET_FILTER_VIPS_MAX,
                                              .listener_count = NET_FILTER_LISTENERS_MAX};
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)unused;
    memset(filter.name, 'n', sizeof(filter.name) - 1);
    assert_true(wire_encode(&net_message_filter_desired_state, &filter, bytes, sizeof(bytes)) > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(list_omits_covered_networks),
        cmocka_unit_test(bad_network_is_named),
        cmocka_unit_test(empty_list_admits_nodes_but_not_their_subnet),
        cmocka_unit_test(reported_addresses_of_a_peer_are_admitted),
        cmocka_unit_test(wildcards_cover_both_families),
        cmocka_unit_test(former_ports_are_retained_but_not_former_sources),
        cmocka_unit_test(largest_filter_fits_into_a_message),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
