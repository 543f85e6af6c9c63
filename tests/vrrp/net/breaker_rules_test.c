/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the breaker's nftables rules and the parsing of nft's output. breaker_test.py tests them
 * against the kernel.
 */
#include "vrrp/net/breaker/rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"

#define MS NS_PER_MS

static struct net_breaker_peer peer(const char *address, uint16_t port)
{
    struct net_breaker_peer result = {.port = port};

    assert_int_equal(address_parse(address, &result.address), 0);
    return result;
}

static struct net_breaker_desired_state make_two_peer_desired_state(void)
{
    struct net_breaker_desired_state desired_state = {.peer_count = 2};

    desired_state.peers[0] = peer("192.0.2.11", 9000);
    desired_state.peers[1] = peer("2001:db8::11", 9001);
    return desired_state;
}

static void generates_complete_table(void **state)
{
    static const char table[] =
        "add table inet regha_breaker\n"
        "delete table inet regha_breaker\n"
        "add table inet regha_breaker\n"
        "add set inet regha_breaker cut_4 { type ipv4_addr . inet_service; flags timeout; }\n"
        "add set inet regha_breaker watched_4 { type ipv4_addr . inet_service; }\n"
        "add set inet regha_breaker through_4 { type ipv4_addr . inet_service; size 64; flags "
        "dynamic,timeout; timeout 10m; }\n"
        "add set inet regha_breaker since_4 { type ipv4_addr . inet_service . inet_service; size "
        "16384; flags dynamic,timeout; timeout 10m; }\n"
        "add set inet regha_breaker passing_4 { type ipv4_addr . inet_service . ipv4_addr . "
        "inet_service; size 4096; flags dynamic,timeout; timeout 2m; }\n"
        "add set inet regha_breaker cut_6 { type ipv6_addr . inet_service; flags timeout; }\n"
        "add set inet regha_breaker watched_6 { type ipv6_addr . inet_service; }\n"
        "add set inet regha_breaker through_6 { type ipv6_addr . inet_service; size 64; flags "
        "dynamic,timeout; timeout 10m; }\n"
        "add set inet regha_breaker since_6 { type ipv6_addr . inet_service . inet_service; size "
        "16384; flags dynamic,timeout; timeout 10m; }\n"
        "add set inet regha_breaker passing_6 { type ipv6_addr . inet_service . ipv6_addr . "
        "inet_service; size 4096; flags dynamic,timeout; timeout 2m; }\n";
    static const char chains[] =
        "add chain inet regha_breaker cut\n"
        "add rule inet regha_breaker cut tcp flags rst accept\n"
        "add rule inet regha_breaker cut reject with tcp reset\n"
        "add chain inet regha_breaker local\n"
        "add rule inet regha_breaker local meta oifname \"lo\" accept\n"
        "add rule inet regha_breaker local meta skuid 990 accept\n"
        "add rule inet regha_breaker local goto cut\n"
        "add chain inet regha_breaker output { type filter hook output priority 0; policy accept; "
        "}\n"
        "add rule inet regha_breaker output ip daddr . tcp dport @cut_4 goto local\n"
        "add rule inet regha_breaker output ip6 daddr . tcp dport @cut_6 goto local\n"
        "add chain inet regha_breaker forward { type filter hook forward priority 0; policy "
        "accept; }\n"
        "add rule inet regha_breaker forward ip daddr . tcp dport @watched_4 update @through_4 { ip daddr . tcp dport } "
        "update @passing_4 { ip saddr . tcp sport . ip daddr . tcp dport }\n"
        "add rule inet regha_breaker forward ip daddr . tcp dport @cut_4 goto cut\n"
        "add rule inet regha_breaker forward ip saddr . tcp dport @cut_4 tcp flags & (syn | ack) == syn update @since_4 { ip saddr . tcp sport . tcp dport }\n"
        "add rule inet regha_breaker forward ip daddr . tcp sport @cut_4 ip daddr . tcp dport . tcp sport != @since_4 goto cut\n"
        "add rule inet regha_breaker forward ip saddr . tcp dport @cut_4 ip saddr . tcp sport . tcp dport != @since_4 goto cut\n"
        "add rule inet regha_breaker forward ip daddr . tcp sport @cut_4 accept\n"
        "add rule inet regha_breaker forward ip daddr . tcp sport @watched_4 delete @since_4 { ip daddr . tcp dport . tcp sport } update @through_4 { ip daddr . tcp sport } "
        "update @passing_4 { ip saddr . tcp sport . ip daddr . tcp dport }\n"
        "add rule inet regha_breaker forward ip6 daddr . tcp dport @watched_6 update @through_6 { ip6 daddr . tcp dport } "
        "update @passing_6 { ip6 saddr . tcp sport . ip6 daddr . tcp dport }\n"
        "add rule inet regha_breaker forward ip6 daddr . tcp dport @cut_6 goto cut\n"
        "add rule inet regha_breaker forward ip6 saddr . tcp dport @cut_6 tcp flags & (syn | ack) == syn update @since_6 { ip6 saddr . tcp sport . tcp dport }\n"
        "add rule inet regha_breaker forward ip6 daddr . tcp sport @cut_6 ip6 daddr . tcp dport . tcp sport != @since_6 goto cut\n"
        "add rule inet regha_breaker forward ip6 saddr . tcp dport @cut_6 ip6 saddr . tcp sport . tcp dport != @since_6 goto cut\n"
        "add rule inet regha_breaker forward ip6 daddr . tcp sport @cut_6 accept\n"
        "add rule inet regha_breaker forward ip6 daddr . tcp sport @watched_6 delete @since_6 { ip6 daddr . tcp dport . tcp sport } update @through_6 { ip6 daddr . tcp sport } "
        "update @passing_6 { ip6 saddr . tcp sport . ip6 daddr . tcp dport }\n"
        "add chain inet regha_breaker untracked { type filter hook output priority -300; policy "
        "accept; }\n"
        "add rule inet regha_breaker untracked ip saddr . tcp sport @cut_4 notrack\n"
        "add rule inet regha_breaker untracked ip saddr . tcp dport @cut_4 notrack\n"
        "add rule inet regha_breaker untracked ip6 saddr . tcp sport @cut_6 notrack\n"
        "add rule inet regha_breaker untracked ip6 saddr . tcp dport @cut_6 notrack\n"
        "add element inet regha_breaker watched_4 { 192.0.2.11 . 9000 }\n"
        "add element inet regha_breaker watched_6 { 2001:db8::11 . 9001 }\n";
    const struct net_breaker_desired_state desired_state = make_two_peer_desired_state();
    char *text = net_breaker_rules_format_table(&desired_state, 990);

    (void)state;
    assert_memory_equal(text, table, strlen(table));
    assert_string_equal(text + strlen(table), chains);
    free(text);
}

static void element_timeout_is_remaining_time(void **state)
{
    static const struct {
        const char *description;
        int64_t until_ms[2];
        const char *text;
    } rows[] = {
        {"never opened, or over", {0, 5000}, ""},
        {"one",
         {6000, 0},
         "add element inet regha_breaker cut_4 { 192.0.2.11 . 9000 timeout 1000ms }\n"},
        {"never longer than it has left",
         {5250, 5001},
         "add element inet regha_breaker cut_4 { 192.0.2.11 . 9000 timeout 250ms }\n"
         "add element inet regha_breaker cut_6 { 2001:db8::11 . 9001 timeout 1ms }\n"},
    };
    static const char flush_commands[] = "flush set inet regha_breaker cut_4\n"
                                         "flush set inet regha_breaker cut_6\n";
    const struct net_breaker_desired_state desired_state = make_two_peer_desired_state();

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct monotime until[2] = {{rows[i].until_ms[0] * MS}, {rows[i].until_ms[1] * MS}};
        char *text = net_breaker_rules_format_blocked_peers(&desired_state, until,
                                                            (struct monotime){5000 * MS});

        print_message("%s\n", rows[i].description);
        assert_memory_equal(text, flush_commands, strlen(flush_commands));
        assert_string_equal(text + strlen(flush_commands), rows[i].text);
        free(text);
    }
}

static void blocks_only_routable_unicast_peers(void **state)
{
    static const struct {
        const char *address;
        uint16_t port;
        bool may_block;
    } rows[] = {
        {"192.0.2.11", 9000, true}, {"192.0.2.11", 0, false},          {"127.0.0.1", 9000, false},
        {"127.9.9.9", 9000, false}, {"0.0.0.0", 9000, false},          {"224.0.0.18", 9000, false},
        {"126.0.0.1", 9000, true},  {"2001:db8::11", 9000, true},      {"::1", 9000, false},
        {"::", 9000, false},        {"fe80::1", 9000, false},          {"ff02::12", 9000, false},
        {"fd00::1", 9000, true},    {"::ffff:127.0.0.1", 9000, false},
    };
    const struct net_breaker_peer no_address = {.port = 9000};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct net_breaker_peer endpoint = peer(rows[i].address, rows[i].port);

        print_message("%s\n", rows[i].address);
        assert_int_equal(net_breaker_rules_can_block_peer(&endpoint), rows[i].may_block);
    }
    assert_false(net_breaker_rules_can_block_peer(&no_address));
}

/* An address that must not be blocked is never added to a set, regardless of the desired state. */
static void loopback_is_never_written(void **state)
{
    struct net_breaker_desired_state desired_state = {.peer_count = 1};
    const struct monotime until = {6000 * MS};

    (void)state;
    desired_state.peers[0] = peer("127.0.0.1", 9000);
    char *text = net_breaker_rules_format_blocked_peers(&desired_state, &until,
                                                        (struct monotime){5000 * MS});
    assert_null(strstr(text, "add element"));
    free(text);
    text = net_breaker_rules_format_table(&desired_state, 990);
    assert_null(strstr(text, "add element"));
    free(text);
}

static void finds_peer_in_nft_output(void **state)
{
    static const char nft_output[] = "\t\telements = { 192.0.2.11 . 9000 expires 9m59s,\n"
                                     "\t\t\t     10.192.0.2 . 9000 expires 1s }\n"
                                     "\t\telements = { 2001:db8::11 . 9001 expires 9m59s }\n";
    static const struct {
        const char *address;
        uint16_t port;
        bool is_listed;
    } rows[] = {
        {"192.0.2.11", 9000, true},   {"192.0.2.11", 900, false},   {"192.0.2.11", 9001, false},
        {"10.192.0.2", 9000, true},   {"0.192.0.2", 9000, false},   {"192.0.2.1", 9000, false},
        {"2001:db8::11", 9001, true}, {"2001:db8::1", 9001, false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct net_breaker_peer endpoint = peer(rows[i].address, rows[i].port);

        print_message("%s %u\n", rows[i].address, rows[i].port);
        assert_int_equal(net_breaker_rules_is_peer_listed(nft_output, &endpoint),
                         rows[i].is_listed);
        assert_false(net_breaker_rules_is_peer_listed("", &endpoint));
    }
}

#define SET_HEADER                                                                                 \
    "table inet regha_breaker {\n"                                                                 \
    "\tset passing_4 {\n"                                                                          \
    "\t\ttype ipv4_addr . inet_service . ipv4_addr . inet_service\n"                               \
    "\t\tsize 4096\n"                                                                              \
    "\t\tflags dynamic,timeout\n"                                                                  \
    "\t\ttimeout 2m\n"
#define ELEMENTS   SET_HEADER "\t\telements = { "
#define END        " }\n\t}\n}\n"
#define CONNECTION "10.88.0.2 . 40000 . 192.0.2.11 . 9000 expires 1m59s"

static void parses_forwarded_connections(void **state)
{
    static const struct {
        const char *description, *nft_output, *peer;
        uint16_t port;
        size_t count;
    } rows[] = {
        {"nothing was asked", "", "192.0.2.11", 9000, 0},
        {"none pass", SET_HEADER "\t}\n}\n", "192.0.2.11", 9000, 0},
        {"one", ELEMENTS CONNECTION END, "192.0.2.11", 9000, 1},
        {"another peer's", ELEMENTS CONNECTION END, "192.0.2.1", 9000, 0},
        {"another port's", ELEMENTS CONNECTION END, "192.0.2.11", 900, 0},
        {"one that the peer made", ELEMENTS "10.88.0.2 . 9000 . 192.0.2.11 . 50000 expires 9s" END,
         "192.0.2.11", 9000, 1},
        {"of several",
         ELEMENTS "10.88.0.2 . 1 . 192.0.2.12 . 9000 expires 9s,\n\t\t\t     " CONNECTION END,
         "192.0.2.11", 9000, 1},
        {"no more than asked for",
         ELEMENTS CONNECTION ",\n" CONNECTION ",\n" CONNECTION ",\n" CONNECTION END, "192.0.2.11",
         9000, 3},
        {"IPv6", ELEMENTS "fd00:88::2 . 40001 . 2001:db8::11 . 9001 timeout 2m expires 1s" END,
         "2001:db8::11", 9001, 1},
        {"cut short", ELEMENTS "10.88.0.2 . 40000 . 192.0.2.11", "192.0.2.11", 9000, 0},
        {"no such port", ELEMENTS "10.88.0.2 . 99999 . 192.0.2.11 . 9000" END, "192.0.2.11", 9000,
         0},
        {"two families", ELEMENTS "fd00:88::2 . 40000 . 192.0.2.11 . 9000" END, "192.0.2.11", 9000,
         0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct net_breaker_peer peer = {.port = rows[i].port};
        struct net_challenge_ack_connection paths[3];

        print_message("%s\n", rows[i].description);
        assert_int_equal(address_parse(rows[i].peer, &peer.address), 0);
        assert_int_equal(net_breaker_rules_parse_connections(rows[i].nft_output, &peer, paths, 3),
                         rows[i].count);
    }
}

static void parses_both_connection_endpoints(void **state)
{
    struct net_breaker_peer peer = {.port = 9000};
    struct net_challenge_ack_connection path;
    char text[ADDRESS_TEXT_BYTES];

    (void)state;
    assert_int_equal(address_parse("192.0.2.11", &peer.address), 0);
    assert_int_equal(net_breaker_rules_parse_connections(ELEMENTS CONNECTION END, &peer, &path, 1),
                     1);
    assert_string_equal(address_format_host(&path.target, text), "10.88.0.2");
    assert_string_equal(address_format_host(&path.peer, text), "192.0.2.11");
    assert_int_equal(path.target_port, 40000);
    assert_int_equal(path.peer_port, 9000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(generates_complete_table),
        cmocka_unit_test(element_timeout_is_remaining_time),
        cmocka_unit_test(blocks_only_routable_unicast_peers),
        cmocka_unit_test(loopback_is_never_written),
        cmocka_unit_test(finds_peer_in_nft_output),
        cmocka_unit_test(parses_forwarded_connections),
        cmocka_unit_test(parses_both_connection_endpoints),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
