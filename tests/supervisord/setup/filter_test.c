/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/filter.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/strbuf.h"

#define RICH "  rich rules: \n\trule family=\"ipv4\" "

static bool read_profile(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES])
{
    strbuf_format_message(ret_ports, SETUP_FILTER_TEXT_BYTES, "53/udp|80,443/tcp");
    return string_has_prefix(name, "web");
}

/* Evaluates TCP port 80. */
static void assert_result(bool is_for_node, const char *rules, const char *expected)
{
    struct settings_node node = {.name = "n2"};
    const struct settings settings = {.nodes = &node, .node_count = 1};
    const struct setup_filter_query query = {
        &settings, is_for_node ? &node.address : NULL, 80, 80, "tcp", read_profile};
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
    assert_result(false, "ufw allow 8080\nufw deny 80/udp\nufw deny out 80\n", "");
    assert_result(false, "ufw allow to 224.0.0.18\nufw allow from 10.0.0.12\n", "");
    assert_result(false, "ufw allow 22,80/tcp comment 'from us'", "open;");
    assert_result(false, "ufw deny 1:1024/tcp", "denied;");
    assert_result(false, "ufw limit 80/tcp", "partly;denied;");
    assert_result(false, "ufw allow from 10.1.0.0/16 to any app 'web full'", "partly;");
    assert_result(false, "ufw allow in on eth1 to any port 80,443 proto tcp", "partly;");
    assert_result(false, "ufw allow from 10.0.0.0/8", "doubtful;");
    assert_result(false, "ufw allow unknown", "doubtful;");
}

static void test_zones_for_clients(void **state)
{
    (void)state;
    assert_result(false, "  services: web\n", "open;");
    assert_result(false, "  ports: 22/tcp 70-90/tcp\n", "open;");
    assert_result(false, RICH "source ipset=\"a\" service name=\"web\" accept", "partly;");
    assert_result(false, RICH "port port=\"80\" protocol=\"tcp\" reject", "denied;");
    assert_result(false, RICH "source address=\"10.0.0.0/8\" accept", "doubtful;");
}

static void test_rules_for_a_node(void **state)
{
    (void)state;
    assert_result(true, "ufw allow from 10.0.0.12", "open;");
    assert_result(true, "ufw allow from 10.0.0.1\nufw allow 80/tcp", "");
    assert_result(true, "ufw deny from 10.0.0.0/24", "denied;");
    assert_result(true,
                  RICH "source address=\"10.0.0.12\" port port=\"80\" protocol=\"tcp\" accept",
                  "open;");
    assert_result(true, RICH "source NOT address=\"10.0.0.12\" accept", "");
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
        cmocka_unit_test(test_ufw_rules_for_clients),
        cmocka_unit_test(test_zones_for_clients),
        cmocka_unit_test(test_rules_for_a_node),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
