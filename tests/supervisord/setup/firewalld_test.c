/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which zones of firewalld get rules. tests/boot/host_system_test.py runs the real firewalld. */
#include "supervisord/tools/setup/system/firewall/firewalld.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/strbuf.h"

#define LISTING_FORMAT                                                                             \
    "public (default, active)\n  interfaces: eth1\n  sources: \n  rich rules: \n\trule drop\n\n"   \
    "work (active)\n  %s\n"

/* `runtime` and `permanent` are a setting of the zone "work". The node 10.0.0.11 is on eth0. */
static void assert_used_zones(const char *runtime, const char *permanent, const char *expected)
{
    struct settings_node node = {.address_info_count = 1};
    const struct settings settings = {.nodes = &node, .node_count = 1};
    struct settings_node_address_info *info = &node.address_infos[0];
    char listings[2][256], default_zone[] = "public", names[64];
    const struct setup_firewalld firewalld = {listings[0], listings[1], default_zone};
    struct strbuf used = strbuf_from_buffer(names, sizeof(names));
    struct setup_zone zone;

    *info = (struct settings_node_address_info){.interface = "eth0"};
    assert_int_equal(address_parse("10.0.0.11", &info->address), 0);
    snprintf(listings[0], sizeof(listings[0]), LISTING_FORMAT, runtime);
    snprintf(listings[1], sizeof(listings[1]), LISTING_FORMAT, permanent);
    for (const char *listing = firewalld.runtime; setup_zone_next(&listing, &zone);)
        if (setup_firewalld_is_zone_used(&firewalld, zone.name, &settings))
            strbuf_format(&used, "%s;", zone.name);
    assert_string_equal(names, expected);
}

static void unbound_interface_is_in_the_default_zone(void **state)
{
    (void)state;
    assert_used_zones("interfaces: eth eth00 eth0.5", "", "public;");
}

static void bound_interface_leaves_the_default_zone_closed(void **state)
{
    (void)state;
    assert_used_zones("interfaces: eth2 eth0", "", "work;");
    assert_used_zones("interfaces: eth+", "", "work;");
}

static void binding_counts_before_the_reload(void **state)
{
    (void)state;
    assert_used_zones("", "interfaces: eth0", "public;work;");
}

static void source_counts_only_if_it_includes_a_node(void **state)
{
    (void)state;
    assert_used_zones("sources: fd00::/8 10.0.0.8/29", "", "public;work;");
    assert_used_zones("sources: 10.0.0.0/29 ipset:nodes 02:00:00:00:00:01", "", "public;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unbound_interface_is_in_the_default_zone),
        cmocka_unit_test(bound_interface_leaves_the_default_zone_closed),
        cmocka_unit_test(binding_counts_before_the_reload),
        cmocka_unit_test(source_counts_only_if_it_includes_a_node),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
