/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests how a configured virtual router is split into one election per address family, and its
 * password.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/settings/model/router_family.h"
#include "tests/supervisord/host_fixture.h"

#define NODES                                                                                      \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; link_local = \"fe80::11\"; }, "           \
    "{ name = \"n2\"; address = \"10.0.0.12\"; link_local = \"fe80::12\"; } );\n"
#define NODES_WITHOUT_LINK_LOCAL                                                                   \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; link_local = \"fe80::11\"; }, "           \
    "{ name = \"n2\"; address = \"10.0.0.12\"; } );\n"
#define ROUTER(rest) "virtual_routers = ( { name = \"vip\"; vrid = 51; " rest " } );\n"
#define DUAL_STACK   "addresses = ( \"10.0.0.100\", \"fd00::100\", \"fd00::101/64\" ); "

struct parsed {
    struct host_fixture fixture;
    struct settings *settings;
    char *errors, *warnings, *dump;
};

static struct parsed parse_settings(const char *text)
{
    struct parsed parsed = {.fixture = {.dir = "."}};
    const struct settings_host_ops host = host_fixture_settings(&parsed.fixture);
    char path[] = "/tmp/regha-family-XXXXXX";
    const int fd = mkstemp(path);
    size_t size;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    FILE *errors = open_memstream(&parsed.errors, &size);
    FILE *warnings = open_memstream(&parsed.warnings, &size);
    FILE *dump = open_memstream(&parsed.dump, &size);
    assert_true(errors && warnings && dump);
    (void)settings_read(path, &host, errors, warnings, &parsed.settings);
    if (parsed.settings)
        settings_dump(parsed.settings, dump);
    fclose(errors);
    fclose(warnings);
    fclose(dump);
    unlink(path);
    return parsed;
}

static void free_parsed(struct parsed *parsed)
{
    settings_free(parsed->settings);
    free(parsed->errors);
    free(parsed->warnings);
    free(parsed->dump);
}

static struct address parse_address(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static void assert_address(const struct address *address, const char *text)
{
    const struct address want = parse_address(text);

    assert_true(address_is_same(address, &want));
}

static void test_both_families_are_two_elections(void **state)
{
    struct parsed parsed =
        parse_settings(NODES ROUTER(DUAL_STACK "foreign = ( \"10.0.0.1\", \"fe80::1\" );"));
    struct settings_router router;

    (void)state;
    assert_non_null(parsed.settings);
    assert_string_equal(parsed.warnings, "");
    const struct settings_router *configured = &parsed.settings->routers[0];
    assert_int_equal(parsed.settings->router_count, 1);
    assert_true(router_family_build_vrrp_instance(parsed.settings, configured, AF_INET, &router));
    assert_string_equal(router.params.name, "vip");
    assert_int_equal(router.params.family, AF_INET);
    assert_int_equal(router.params.address_count, 1);
    assert_address(&router.params.addresses[0], "10.0.0.100");
    assert_address(&router.params.source, "10.0.0.11");
    assert_int_equal(router.params.peer_count, 1);
    assert_address(&router.params.peers[0], "10.0.0.12");
    assert_int_equal(router.params.foreign_router_count, 1);
    assert_address(&router.params.foreign_routers[0], "10.0.0.1");

    assert_true(router_family_build_vrrp_instance(parsed.settings, configured, AF_INET6, &router));
    assert_string_equal(router.params.name, "vip");
    assert_int_equal(router.params.family, AF_INET6);
    assert_int_equal(router.params.vrid, 51);
    assert_int_equal(router.params.address_count, 3);
    assert_address(&router.params.addresses[0], "fe80::200:5eff:fe00:233"); /* RFC 9568 7.4 */
    assert_address(&router.params.addresses[1], "fd00::100");
    assert_int_equal(router.params.addresses[2].prefix_bits, 64);
    assert_address(vrrp_params_client_facing_address(&router.params), "fd00::100");
    assert_address(&router.params.source, "fe80::11");
    assert_int_equal(router.params.peer_count, 1);
    assert_address(&router.params.peers[0], "fe80::12");
    assert_int_equal(router.params.foreign_router_count, 1);
    assert_address(&router.params.foreign_routers[0], "fe80::1");
    free_parsed(&parsed);
}

static void test_one_family_is_one_election(void **state)
{
    struct parsed parsed = parse_settings(
        NODES ROUTER("addresses = ( \"fe80::9\", \"fd00::100\" ); interface = \"eth0\";"));
    struct settings_router router;

    (void)state;
    assert_non_null(parsed.settings);
    assert_false(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                   AF_INET, &router));
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET6, &router));
    assert_int_equal(router.params.address_count, 2);
    assert_address(&router.params.addresses[0], "fe80::9");
    free_parsed(&parsed);
}

/*
 * If a node's link-local address is unknown, multicast must not filter by sender, and unicast
 * cannot reach that node.
 */
static void test_missing_link_local_warns_or_fails(void **state)
{
    struct parsed parsed = parse_settings(NODES_WITHOUT_LINK_LOCAL ROUTER(DUAL_STACK));
    struct settings_router router;

    (void)state;
    assert_non_null(parsed.settings);
    assert_non_null(
        strstr(parsed.warnings, "should be set together with the node's link_local address"));
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET6, &router));
    assert_int_equal(router.params.peer_count, 0);
    assert_address(&router.params.source, "fe80::11");
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET, &router));
    assert_int_equal(router.params.peer_count, 1);
    free_parsed(&parsed);
    parsed = parse_settings(NODES_WITHOUT_LINK_LOCAL ROUTER(DUAL_STACK "transport = \"unicast\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "needs every node's address in each address family"));
    free_parsed(&parsed);
}

/* Nodes with additional addresses in another network; `second` holds those of n2. */
#define NODES_IN_TWO_NETWORKS(second)                                                              \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( \"10.1.0.11\" ); }, "       \
    "{ name = \"n2\"; address = \"10.0.0.12\"; " second "}, "                                      \
    "{ name = \"n3\"; address = \"10.0.0.13\"; witness = true; } );\n"
#define WAN "addresses = ( \"10.1.0.100\" ); foreign = ( \"10.1.0.1\" ); "

static void test_uses_node_addresses_of_router_network(void **state)
{
    struct parsed parsed = parse_settings(
        NODES_IN_TWO_NETWORKS("addresses = ( \"192.168.7.12\", \"10.1.0.12\" ); ") ROUTER(WAN));
    struct settings_router router;

    (void)state;
    assert_non_null(parsed.settings);
    assert_string_equal(parsed.warnings, "");
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET, &router));
    assert_string_equal(router.params.interface, "eth1");
    assert_address(&router.params.source, "10.1.0.11");
    assert_int_equal(router.params.peer_count, 1); /* A witness sends no adverts. */
    assert_address(&router.params.peers[0], "10.1.0.12");
    assert_false(router.params.accept_any_source);
    free_parsed(&parsed);
}

/*
 * A node whose adverts are dropped would become Active too, so adverts from any sender are
 * accepted.
 */
static void test_accepts_any_sender_if_address_unknown(void **state)
{
    struct parsed parsed = parse_settings(NODES_IN_TWO_NETWORKS("") ROUTER(WAN));
    struct settings_router router;

    (void)state;
    assert_non_null(parsed.settings);
    assert_non_null(strstr(parsed.warnings, "is eth1, where some nodes have no known address"));
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET, &router));
    assert_address(&router.params.source, "10.1.0.11");
    assert_true(router.params.accept_any_source);
    free_parsed(&parsed);
    parsed = parse_settings("nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( "
                            "\"10.1.0.19\" ); } );" ROUTER(WAN));
    assert_true(parsed.settings && parsed.settings->is_own_address_missing);
    assert_non_null(strstr(parsed.warnings, "addresses[0]: is not configured on any interface"));
    free_parsed(&parsed);
    /*
     * Unicast needs a destination, so the node's main address is used and routing is left to the
     * kernel.
     */
    parsed = parse_settings(NODES_IN_TWO_NETWORKS("") ROUTER(WAN "transport = \"unicast\";"));
    assert_non_null(parsed.settings);
    assert_non_null(strstr(parsed.warnings, "is eth1, where some nodes have no known address"));
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET, &router));
    assert_address(&router.params.source, "10.1.0.11");
    assert_int_equal(router.params.peer_count, 2);
    assert_address(&router.params.peers[0], "10.0.0.12");
    assert_true(router.params.accept_any_source);
    free_parsed(&parsed);
    /* A node with a known address in that network is addressed there. */
    parsed = parse_settings(
        "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( "
        "\"10.1.0.11\" ); }, { name = \"n2\"; address = \"10.0.0.12\"; addresses = ( "
        "\"10.1.0.12\" ); }, { name = \"n3\"; address = \"10.0.0.13\"; } );\n" ROUTER(
            WAN "transport = \"unicast\";"));
    assert_non_null(parsed.settings);
    assert_true(router_family_build_vrrp_instance(parsed.settings, &parsed.settings->routers[0],
                                                  AF_INET, &router));
    assert_int_equal(router.params.peer_count, 2);
    assert_address(&router.params.peers[0], "10.1.0.12");
    assert_address(&router.params.peers[1], "10.0.0.13");
    free_parsed(&parsed);
}

static void test_version_2_uses_whole_seconds(void **state)
{
    struct parsed parsed =
        parse_settings(NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" );"));

    (void)state;
    assert_non_null(parsed.settings);
    assert_int_equal(parsed.settings->routers[0].params.advert_interval_ns, NS_PER_S);
    assert_int_equal(parsed.settings->routers[0].params.password_bytes, 0);
    assert_non_null(strstr(parsed.dump, "advert_interval = \"1s\"; # derived from VRRP version 2"));
    free_parsed(&parsed);
    parsed = parse_settings(
        NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" ); advert_interval = \"100ms\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "must be a multiple of \"1s\""));
    free_parsed(&parsed);
}

#define V2_WITH(rest) NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" ); " rest)

/* The password must not appear in any output. */
static void test_password_is_parsed_and_never_printed(void **state)
{
    struct parsed parsed = parse_settings(V2_WITH("legacy_password = \"s3cr\";"));

    (void)state;
    assert_non_null(parsed.settings);
    const struct vrrp_params *params = &parsed.settings->routers[0].params;
    assert_int_equal(params->password_bytes, 4);
    assert_memory_equal(params->password, "s3cr\0\0\0\0", 8);
    assert_non_null(strstr(parsed.dump, "# legacy_password = \"********\";"));
    assert_non_null(strstr(parsed.warnings, "gives no protection"));
    assert_null(strstr(parsed.dump, "s3cr"));
    assert_null(strstr(parsed.warnings, "s3cr"));
    free_parsed(&parsed);
    parsed = parse_settings(V2_WITH("legacy_password = \"s3cr3ts3cr3t\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "legacy_password: must be a string of 1 to 8"));
    assert_null(strstr(parsed.errors, "s3cr"));
    free_parsed(&parsed);
    parsed =
        parse_settings(NODES ROUTER("addresses = ( \"10.0.0.100\" ); legacy_password = \"s3cr\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "only VRRP version 2 supports a password"));
    assert_null(strstr(parsed.errors, "s3cr"));
    free_parsed(&parsed);
}

static void test_reads_password_from_file(void **state)
{
    struct parsed parsed = parse_settings(V2_WITH("legacy_password_file = \"/etc/regha/vrrp\";"));

    (void)state;
    assert_non_null(parsed.settings);
    assert_int_equal(parsed.settings->routers[0].params.password_bytes, 8);
    assert_memory_equal(parsed.settings->routers[0].params.password, "of-file8", 8);
    assert_null(strstr(parsed.dump, "of-file8"));
    free_parsed(&parsed);
    parsed = parse_settings(V2_WITH("legacy_password_file = \"/none\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "legacy_password_file: /none cannot be read"));
    free_parsed(&parsed);
    parsed = parse_settings(
        V2_WITH("legacy_password_file = \"/etc/regha/vrrp\"; legacy_password = \"a\";"));
    assert_null(parsed.settings);
    assert_non_null(strstr(parsed.errors, "must be removed, because legacy_password is also set"));
    free_parsed(&parsed);
}

static void test_port_list_names_both_multicast_groups(void **state)
{
    struct parsed parsed = parse_settings(NODES ROUTER(DUAL_STACK));
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);

    (void)state;
    assert_non_null(out);
    settings_write_firewall_ports(parsed.settings, &(struct settings_host_ops){.owner = NULL}, out);
    fclose(out);
    assert_non_null(strstr(text, "between the nodes and to 224.0.0.18 and to ff02::12: VRRP"));
    free(text);
    free_parsed(&parsed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_families_are_two_elections),
        cmocka_unit_test(test_one_family_is_one_election),
        cmocka_unit_test(test_missing_link_local_warns_or_fails),
        cmocka_unit_test(test_uses_node_addresses_of_router_network),
        cmocka_unit_test(test_accepts_any_sender_if_address_unknown),
        cmocka_unit_test(test_version_2_uses_whole_seconds),
        cmocka_unit_test(test_password_is_parsed_and_never_printed),
        cmocka_unit_test(test_reads_password_from_file),
        cmocka_unit_test(test_port_list_names_both_multicast_groups),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
