/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reader of garage.toml, which must never confirm a mode that is not consistent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/garage_toml.h"

#define THREE_COPIES "replication_factor = 3\n"

static void test_confirms_only_the_consistent_mode(void **state)
{
    static const struct {
        const char *text;
        bool is_consistent;
        int spare_count;
    } rows[] = {
        {THREE_COPIES, true, 1},
        {THREE_COPIES "consistency_mode='consistent' # comment\r\n", true, 1},
        {THREE_COPIES "# consistency_mode = \"degraded\"", true, 1},
        {THREE_COPIES "\tconsistency_mode = \"degraded\" # \"consistent\"", false, 1},
        {THREE_COPIES "consistency_mode = \"dangerous\"", false, 1},
        {THREE_COPIES "\"consistency_mode\" = \"degraded\"", false, 1},
        {THREE_COPIES "consistency_mode = \"\"\"\ndegraded\"\"\"", false, 1},
        {"replication_mode = \"3\"", true, 1},
        {"replication_mode = \"none\"", true, 0},
        {"replication_mode = \"3-degraded\"", false, 0},
        {"replication_factor = 2", true, 0},
        {"replication_factor = 5", true, 2},
        {"[other]\n" THREE_COPIES, true, 0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct garage_toml garage = garage_toml_parse(rows[i].text);

        if (garage.is_consistent != rows[i].is_consistent ||
            garage_toml_count_spare_nodes(&garage) != rows[i].spare_count)
            fail_msg("%s", rows[i].text);
    }
}

static void test_reads_addresses_by_section(void **state)
{
    const struct garage_toml garage = garage_toml_parse(
        "rpc_bind_addr = \"[::]:4901\"\nbootstrap_peers = [\n  \"ab@10.0.0.12:4901\",\n]\n"
        "[s3_api]\napi_bind_addr = \"[::]:4900\"\n[k2v_api]\napi_bind_addr = \"[::]:4904\"\n"
        "[ admin ]\napi_bind_addr = '127.0.0.1:4903'\n");

    (void)state;
    assert_int_equal(garage_toml_get_port(garage.s3_address), 4900);
    assert_int_equal(garage_toml_get_port(garage.rpc_address), 4901);
    assert_string_equal(garage.admin_address, "127.0.0.1:4903");
    assert_int_equal(garage_toml_get_port(garage.rpc_public_address), 0);
    assert_int_equal(garage_toml_get_port("/run/garage/admin.sock"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_confirms_only_the_consistent_mode),
                                       cmocka_unit_test(test_reads_addresses_by_section)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
