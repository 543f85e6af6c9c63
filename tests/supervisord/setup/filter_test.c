/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/filter.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/strbuf.h"

#define RICH "  rich rules: \n\trule family=\"ipv4\" "

enum subject { CLIENTS, PROXY_CLIENTS, NODE };

static const char own_rules[] =
    "ufw allow from 10.0.0.13 to any port 80 proto tcp\n"
    "firewall-cmd --add-rich-rule='rule family=ipv4 source address=10.0.0.14 port port=80 protocol=tcp accept'\n";

static bool read_profile(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES])
{
    strbuf_format_message(ret_ports, SETUP_FILTER_TEXT_BYTES, "53/udp|80,443/tcp");
    return string_has_prefix(name, "web");
}

/* Evaluates TCP port 80. */
static void assert_result(enum subject subject, const char *rules, const char *expected)
{
    struct settings_node node = {.name = "n2"};
    const struct settings settings = {.nodes = &node, .node_count = 1};
    const struct setup_filter_query query = {
        .settings = &settings,
        .node = subject == NODE ? &node.address : NULL,
        .port = 80,
        .last_port = 80,
        .protocol = "tcp",
        .read_profile = read_profile,
        .own_rules = own_rules,
        .is_behind_proxy = subject == PROXY_CLIENTS,
    };
    const struct setup_zone zone = {.settings = rules};
    char text[32];

    assert_int_equal(address_parse("10.0.0.12", &node.address), 0);
    const struct setup_filter_result result = rules[0] == ' '
                                                  ? setup_filter_evaluate_zone(&zone, &query)
                                                  : setup_filter_evaluate_ufw(rules, &query);
    strbuf_format_message(text, sizeof(text), "%s%s%s%s", result.is_open ? "open;" : "",
                          result.is_partly_open ? "partly;" : "", result.is_denied ? "denied;" : "",
                          result.is_doubtful ? "doubtful;" : "");
    assert_string_equal(text, expected);
}

static void test_ufw_rules_for_clients(void **state)
{
    (void)state;
    assert_result(CLIENTS, "ufw allow 8080\nufw deny 80/udp\nufw deny out 80\n", "");
    assert_result(CLIENTS, "ufw allow to 224.0.0.18\nufw allow from 10.0.0.12\n", "");
    assert_result(CLIENTS, "ufw allow 22,80/tcp comment 'from us'", "open;");
    assert_result(CLIENTS, "ufw deny 1:1024/tcp", "denied;");
    assert_result(CLIENTS, "ufw limit 80/tcp", "partly;denied;");
    assert_result(CLIENTS, "ufw allow from 10.1.0.0/16 to any app 'web full'", "partly;");
    assert_result(CLIENTS, "ufw allow in on eth1 to any port 80,443 proto tcp", "partly;");
    assert_result(CLIENTS, "ufw allow from 10.0.0.0/8", "doubtful;");
    assert_result(CLIENTS, "ufw allow unknown", "doubtful;");
}

static void test_zones_for_clients(void **state)
{
    (void)state;
    assert_result(CLIENTS, "  services: web\n", "open;");
    assert_result(CLIENTS, "  ports: 22/tcp 70-90/tcp\n", "open;");
    assert_result(CLIENTS, RICH "source ipset=\"a\" service name=\"web\" accept", "partly;");
    assert_result(CLIENTS, RICH "port port=\"80\" protocol=\"tcp\" reject", "denied;");
    assert_result(CLIENTS, RICH "source address=\"10.0.0.0/8\" accept", "doubtful;");
}

static void test_own_rules_restrict_no_client(void **state)
{
    (void)state;
    assert_result(CLIENTS, "ufw allow from 10.0.0.13 to any port 80 proto tcp", "");
    assert_result(CLIENTS,
                  RICH "source address=\"10.0.0.14\" port port=\"80\" protocol=\"tcp\" accept", "");
    assert_result(CLIENTS, "ufw allow from 10.0.0.12 to any port 80 proto tcp", "partly;");
}

static void test_rules_behind_the_proxy(void **state)
{
    (void)state;
    assert_result(PROXY_CLIENTS, "ufw allow from 10.0.0.12 to any port 80\nufw deny 80", "");
    assert_result(PROXY_CLIENTS, "ufw allow from 10.1.0.0/16 to any port 80", "partly;");
    assert_result(PROXY_CLIENTS, "ufw deny from 10.1.0.0/16 to any port 80", "denied;");
}

static void test_rules_for_a_node(void **state)
{
    (void)state;
    assert_result(NODE, "ufw allow from 10.0.0.12", "open;");
    assert_result(NODE, "ufw allow from 10.0.0.1\nufw allow 80/tcp", "");
    assert_result(NODE, "ufw deny from 10.0.0.0/24", "denied;");
    assert_result(NODE, "ufw allow from 10.0.0.0/24\nufw deny 80", "open;denied;");
    assert_result(NODE, "ufw deny 80\nufw allow from 10.0.0.0/24", "denied;");
    assert_result(NODE, "ufw limit 80\nufw allow from 10.0.0.0/24", "open;denied;");
    assert_result(NODE, "ufw deny in on eth1 to any port 80\nufw allow from 10.0.0.0/24",
                  "open;denied;");
    assert_result(NODE,
                  RICH "source address=\"10.0.0.12\" port port=\"80\" protocol=\"tcp\" accept",
                  "open;");
    assert_result(NODE, RICH "source NOT address=\"10.0.0.12\" accept", "");
}

static void assert_sources(const char *rules, const char *expected)
{
    static const struct settings no_nodes;
    const struct setup_filter_query query = {
        .settings = &no_nodes, .port = 80, .last_port = 80, .protocol = "tcp"};
    const struct setup_zone zone = {.settings = rules};
    const struct setup_filter_result result = rules[0] == ' '
                                                  ? setup_filter_evaluate_zone(&zone, &query)
                                                  : setup_filter_evaluate_ufw(rules, &query);
    char text[128], address[ADDRESS_TEXT_BYTES];
    struct strbuf list = strbuf_from_buffer(text, sizeof(text));

    for (size_t i = 0; i < result.source_count; i++)
        strbuf_format(&list, "%s;", address_format(&result.sources[i], address));
    strbuf_add(&list, result.admits_others ? "others;" : "");
    assert_string_equal(text, expected);
}

#define UFW_NETWORK "ufw allow from 10.1.0.0/16 to any port 80\n"
#define RICH_NETWORK                                                                               \
    RICH "source address=\"10.1.0.0/16\" port port=\"80\" protocol=\"tcp\" accept\n"

static void test_sources_have_no_exception(void **unused)
{
    (void)unused;
    assert_sources(UFW_NETWORK "ufw allow from fd00::/8 to any port 80", "10.1.0.0/16;fd00::/8;");
    assert_sources(UFW_NETWORK "ufw deny 80", "10.1.0.0/16;");
    assert_sources("ufw deny from 10.1.0.5 to any port 80\n" UFW_NETWORK, "others;");
    assert_sources("ufw allow in on eth1 from 10.1.0.0/16 to any port 80", "others;");
    assert_sources("ufw limit from 10.1.0.0/16 to any port 80", "others;");
    assert_sources(RICH_NETWORK, "10.1.0.0/16;");
    assert_sources(RICH_NETWORK "\trule port port=\"80\" protocol=\"tcp\" drop", "");
}

static void test_rich_rules_of_a_later_zone_do_not_count(void **unused)
{
    const struct setup_zone zone = {.settings =
                                        "  protocols: gre\n\trule protocol value=\"vrrp\" drop\n"
                                        "work\n\trule protocol value=\"gre\" drop\n"};

    (void)unused;
    assert_true(setup_filter_has_rich_rule(&zone, "vrrp"));
    assert_false(setup_filter_has_rich_rule(&zone, "gre"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rich_rules_of_a_later_zone_do_not_count),
        cmocka_unit_test(test_own_rules_restrict_no_client),
        cmocka_unit_test(test_rules_behind_the_proxy),
        cmocka_unit_test(test_ufw_rules_for_clients),
        cmocka_unit_test(test_zones_for_clients),
        cmocka_unit_test(test_rules_for_a_node),
        cmocka_unit_test(test_sources_have_no_exception),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
