/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rule files as nft lists them, with regha's tables or with similarly named ones. */
#include "supervisord/world/boot_ruleset.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"

static const struct {
    const char *text;
    bool has_regha_tables;
} rows[] = {
    {"", false},
    {"#!/usr/sbin/nft -f\nflush ruleset\ntable inet filter {\n\tchain input {\n\t}\n}\n", false},
    {"table inet filter {\n}\ntable netdev regha {\n\tset alive {\n\t}\n}\n", true},
    {"table inet regha_breaker {\n}\n", true},
    {"table inet reghab {\n}\n# table netdev regha\n", false},
};

static void test_detects_regha_tables_in_rule_file(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char path[] = "/tmp/regha-rules-XXXXXX";
        const int fd = mkstemp(path);

        assert_true(fd >= 0 && dprintf(fd, "%s", rows[i].text) >= 0);
        close(fd);
        assert_int_equal(boot_ruleset_has_regha_tables(path), rows[i].has_regha_tables);
        unlink(path);
    }
    assert_false(boot_ruleset_has_regha_tables("/nonexistent/nftables.conf"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_detects_regha_tables_in_rule_file)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
