/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "vrrp/net/filter/rules.h"

static void listener_on_one_vip_leaves_the_other_open(void **unused)
{
    struct net_filter_list list = {
        1, {{.vip_count = 2, .listener_count = 2, .listeners = {{.port = 5000}, {.port = 5002}}}}};
    struct net_filter_desired_state *filter = &list.items[0];

    (void)unused;
    assert_int_equal(address_parse("10.0.0.1/24", &filter->vips[0]), 0);
    assert_int_equal(address_parse("10.0.0.2/24", &filter->vips[1]), 0);
    assert_int_equal(address_parse("10.0.0.1", &filter->listeners[0].address), 0);
    char *rules = net_filter_rules_format(&list, "test", false);
    assert_non_null(strstr(rules, "10.0.0.1 tcp dport 5000 jump check_0\n ip daddr 10.0.0.1 "));
    assert_non_null(strstr(rules, "10.0.0.2 tcp dport 5002"));
    assert_null(strstr(rules, "10.0.0.2 tcp dport 5000"));
    free(rules);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(listener_on_one_vip_leaves_the_other_open)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
