/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A virtual router as it is written, and the elections that come of it; and its password. */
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
#define NODES_WITHOUT                                                                              \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; link_local = \"fe80::11\"; }, "           \
    "{ name = \"n2\"; address = \"10.0.0.12\"; } );\n"
#define ROUTER(rest) "virtual_routers = ( { name = \"vip\"; vrid = 51; " rest " } );\n"
#define BOTH         "addresses = ( \"10.0.0.100\", \"fd00::100\", \"fd00::101/64\" ); "

struct reading {
    struct host_fixture fixture;
    struct settings *settings;
    char *mistakes, *warnings, *dump;
};

static struct reading read_text(const char *text)
{
    struct reading reading = {.fixture = {.folder = "."}};
    const struct settings_host host = host_fixture_settings(&reading.fixture);
    char path[] = "/tmp/regha-family-XXXXXX";
    const int fd = mkstemp(path);
    size_t size;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    FILE *mistakes = open_memstream(&reading.mistakes, &size);
    FILE *warnings = open_memstream(&reading.warnings, &size);
    FILE *dump = open_memstream(&reading.dump, &size);
    assert_true(mistakes && warnings && dump);
    (void)settings_read(path, &host, mistakes, warnings, &reading.settings);
    if (reading.settings)
        settings_dump(reading.settings, dump);
    fclose(mistakes);
    fclose(warnings);
    fclose(dump);
    unlink(path);
    return reading;
}

static void forget(struct reading *reading)
{
    settings_free(reading->settings);
    free(reading->mistakes);
    free(reading->warnings);
    free(reading->dump);
}

static struct address address_of(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static void assert_address(const struct address *address, const char *text)
{
    const struct address want = address_of(text);

    assert_true(address_is_same(address, &want));
}

static void test_both_families_are_two_elections(void **state)
{
    struct reading reading =
        read_text(NODES ROUTER(BOTH "foreign = ( \"10.0.0.1\", \"fe80::1\" );"));
    struct settings_router router;

    (void)state;
    assert_non_null(reading.settings);
    assert_string_equal(reading.warnings, "");
    const struct settings_router *written = &reading.settings->routers[0];
    assert_int_equal(reading.settings->router_count, 1);
    assert_true(router_family_extract(reading.settings, written, AF_INET, &router));
    assert_string_equal(router.params.name, "vip");
    assert_int_equal(router.params.family, AF_INET);
    assert_int_equal(router.params.address_count, 1);
    assert_address(&router.params.addresses[0], "10.0.0.100");
    assert_address(&router.params.source, "10.0.0.11");
    assert_int_equal(router.params.peer_count, 1);
    assert_address(&router.params.peers[0], "10.0.0.12");
    assert_int_equal(router.params.foreign_count, 1);
    assert_address(&router.params.foreign[0], "10.0.0.1");

    assert_true(router_family_extract(reading.settings, written, AF_INET6, &router));
    assert_string_equal(router.params.name, "vip");
    assert_int_equal(router.params.family, AF_INET6);
    assert_int_equal(router.params.vrid, 51);
    assert_int_equal(router.params.address_count, 3);
    assert_address(&router.params.addresses[0], "fe80::200:5eff:fe00:233"); /* RFC 9568 7.4 */
    assert_address(&router.params.addresses[1], "fd00::100");
    assert_int_equal(router.params.addresses[2].prefix_bits, 64);
    assert_address(vrrp_params_client_address(&router.params), "fd00::100");
    assert_address(&router.params.source, "fe80::11");
    assert_int_equal(router.params.peer_count, 1);
    assert_address(&router.params.peers[0], "fe80::12");
    assert_int_equal(router.params.foreign_count, 1);
    assert_address(&router.params.foreign[0], "fe80::1");
    forget(&reading);
}

static void test_one_family_is_one_election(void **state)
{
    struct reading reading = read_text(
        NODES ROUTER("addresses = ( \"fe80::9\", \"fd00::100\" ); interface = \"eth0\";"));
    struct settings_router router;

    (void)state;
    assert_non_null(reading.settings);
    assert_false(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET6, &router));
    assert_int_equal(router.params.address_count, 2);
    assert_address(&router.params.addresses[0], "fe80::9");
    forget(&reading);
}

/* In multicast somebody unknown would be refused, in unicast he would not be told. */
static void test_unknown_link_local(void **state)
{
    struct reading reading = read_text(NODES_WITHOUT ROUTER(BOTH));
    struct settings_router router;

    (void)state;
    assert_non_null(reading.settings);
    assert_non_null(strstr(reading.warnings, "should come with link_local"));
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET6, &router));
    assert_int_equal(router.params.peer_count, 0);
    assert_address(&router.params.source, "fe80::11");
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_int_equal(router.params.peer_count, 1);
    forget(&reading);
    reading = read_text(NODES_WITHOUT ROUTER(BOTH "transport = \"unicast\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "not every node has an address of each family"));
    forget(&reading);
}

/* Of the address that each node has in another network; of one more, whose it is nobody says. */
#define NODES_OF_TWO(second)                                                                       \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( \"10.1.0.11\" ); }, "       \
    "{ name = \"n2\"; address = \"10.0.0.12\"; " second "}, "                                      \
    "{ name = \"n3\"; address = \"10.0.0.13\"; witness = true; } );\n"
#define WAN "addresses = ( \"10.1.0.100\" ); foreign = ( \"10.1.0.1\" ); "

static void test_another_network(void **state)
{
    struct reading reading =
        read_text(NODES_OF_TWO("addresses = ( \"192.168.7.12\", \"10.1.0.12\" ); ") ROUTER(WAN));
    struct settings_router router;

    (void)state;
    assert_non_null(reading.settings);
    assert_string_equal(reading.warnings, "");
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_string_equal(router.params.interface, "eth1");
    assert_address(&router.params.source, "10.1.0.11");
    assert_int_equal(router.params.peer_count, 1); /* a witness sends none */
    assert_address(&router.params.peers[0], "10.1.0.12");
    assert_false(router.params.accept_any_source);
    forget(&reading);
}

/* Who is refused becomes Active beside us, so that nobody is. */
static void test_another_network_unknown(void **state)
{
    struct reading reading = read_text(NODES_OF_TWO("") ROUTER(WAN));
    struct settings_router router;

    (void)state;
    assert_non_null(reading.settings);
    assert_non_null(strstr(reading.warnings, "is eth1, where not every node's address is known"));
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_address(&router.params.source, "10.1.0.11");
    assert_true(router.params.accept_any_source);
    forget(&reading);
    reading = read_text("nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( "
                        "\"10.1.0.19\" ); } );" ROUTER(WAN));
    assert_true(reading.settings && reading.settings->awaits_address);
    assert_non_null(strstr(reading.warnings, "addresses[0]: is not on this host (yet)"));
    forget(&reading);
    /* In unicast somebody must be told: where that can be reached the kernels know. */
    reading = read_text(NODES_OF_TWO("") ROUTER(WAN "transport = \"unicast\";"));
    assert_non_null(reading.settings);
    assert_non_null(strstr(reading.warnings, "is eth1, where not every node's address is known"));
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_address(&router.params.source, "10.1.0.11");
    assert_int_equal(router.params.peer_count, 2);
    assert_address(&router.params.peers[0], "10.0.0.12");
    assert_true(router.params.accept_any_source);
    forget(&reading);
    /* And who is known there, there. */
    reading =
        read_text("nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; addresses = ( "
                  "\"10.1.0.11\" ); }, { name = \"n2\"; address = \"10.0.0.12\"; addresses = ( "
                  "\"10.1.0.12\" ); }, { name = \"n3\"; address = \"10.0.0.13\"; } );\n" ROUTER(
                      WAN "transport = \"unicast\";"));
    assert_non_null(reading.settings);
    assert_true(
        router_family_extract(reading.settings, &reading.settings->routers[0], AF_INET, &router));
    assert_int_equal(router.params.peer_count, 2);
    assert_address(&router.params.peers[0], "10.1.0.12");
    assert_address(&router.params.peers[1], "10.0.0.13");
    forget(&reading);
}

static void test_version_2(void **state)
{
    struct reading reading =
        read_text(NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" );"));

    (void)state;
    assert_non_null(reading.settings);
    assert_int_equal(reading.settings->routers[0].params.advert_interval_ns, NS_PER_S);
    assert_int_equal(reading.settings->routers[0].params.password_bytes, 0);
    assert_non_null(strstr(reading.dump, "advert_interval = \"1s\"; # derived from version 2"));
    forget(&reading);
    reading = read_text(
        NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" ); advert_interval = \"100ms\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "must be a multiple of \"1s\""));
    forget(&reading);
}

#define V2_WITH(rest) NODES ROUTER("version = 2; addresses = ( \"10.0.0.100\" ); " rest)

/* Whoever reads what we print does not read it. */
static void test_password_is_taken_and_not_shown(void **state)
{
    struct reading reading = read_text(V2_WITH("legacy_password = \"s3cr\";"));

    (void)state;
    assert_non_null(reading.settings);
    const struct vrrp_params *params = &reading.settings->routers[0].params;
    assert_int_equal(params->password_bytes, 4);
    assert_memory_equal(params->password, "s3cr\0\0\0\0", 8);
    assert_non_null(strstr(reading.dump, "# legacy_password = \"********\";"));
    assert_non_null(strstr(reading.warnings, "protects nothing"));
    assert_null(strstr(reading.dump, "s3cr"));
    assert_null(strstr(reading.warnings, "s3cr"));
    forget(&reading);
    reading = read_text(V2_WITH("legacy_password = \"s3cr3ts3cr3t\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "legacy_password: must be a text of 1 to 8"));
    assert_null(strstr(reading.mistakes, "s3cr"));
    forget(&reading);
    reading =
        read_text(NODES ROUTER("addresses = ( \"10.0.0.100\" ); legacy_password = \"s3cr\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "version 3 of VRRP has no password"));
    assert_null(strstr(reading.mistakes, "s3cr"));
    forget(&reading);
}

static void test_password_of_a_file(void **state)
{
    struct reading reading = read_text(V2_WITH("legacy_password_file = \"/etc/regha/vrrp\";"));

    (void)state;
    assert_non_null(reading.settings);
    assert_int_equal(reading.settings->routers[0].params.password_bytes, 8);
    assert_memory_equal(reading.settings->routers[0].params.password, "of-file8", 8);
    assert_null(strstr(reading.dump, "of-file8"));
    forget(&reading);
    reading = read_text(V2_WITH("legacy_password_file = \"/none\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "legacy_password_file: /none cannot be read"));
    forget(&reading);
    reading =
        read_text(V2_WITH("legacy_password_file = \"/etc/regha/vrrp\"; legacy_password = \"a\";"));
    assert_null(reading.settings);
    assert_non_null(strstr(reading.mistakes, "must be left out: legacy_password is given"));
    forget(&reading);
}

static void test_ports(void **state)
{
    struct reading reading = read_text(NODES ROUTER(BOTH));
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);

    (void)state;
    assert_non_null(out);
    settings_write_ports(reading.settings, out);
    fclose(out);
    assert_non_null(strstr(text, "between the nodes and to 224.0.0.18 and to ff02::12: VRRP"));
    free(text);
    forget(&reading);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_families_are_two_elections),
        cmocka_unit_test(test_one_family_is_one_election),
        cmocka_unit_test(test_unknown_link_local),
        cmocka_unit_test(test_another_network),
        cmocka_unit_test(test_another_network_unknown),
        cmocka_unit_test(test_version_2),
        cmocka_unit_test(test_password_is_taken_and_not_shown),
        cmocka_unit_test(test_password_of_a_file),
        cmocka_unit_test(test_ports),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
