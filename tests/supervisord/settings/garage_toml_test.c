/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reader of garage.toml and the checks of its settings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/check/garage.h"

#define THREE_COPIES "replication_factor = 3\n"
#define FLUSHES      "data_fsync = true\nmetadata_fsync = true\n"
#define RECOVERS     "metadata_auto_snapshot_interval = '6h'\nbootstrap_peers = ['a@n2:3901']\n"

static struct garage_toml parse(const char *text)
{
    struct garage_toml garage;
    struct err err;

    if (garage_toml_parse(text, strlen(text), &garage, &err) < 0)
        fail_msg("%s: %s", err.text, text);
    return garage;
}

static void test_confirms_only_the_consistent_mode(void **state)
{
    static const struct {
        const char *text;
        bool is_consistent;
        int spare_count;
    } rows[] = {
        {THREE_COPIES, true, 1},
        {THREE_COPIES "consistency_mode='consistent' # comment\r\n", true, 1},
        {THREE_COPIES "\"consistency_mode\" = \"\"\"\r\ncon\\  \r\n  sistent\"\"\"", true, 1},
        {THREE_COPIES "# consistency_mode = \"degraded\"", true, 1},
        {THREE_COPIES "a = '''\nconsistency_mode = \"degraded\"\n'''", true, 1},
        {THREE_COPIES "\tconsistency_mode = \"degraded\" # \"consistent\"", false, 1},
        {THREE_COPIES "consistency_mode = \"dangerous\"", false, 1},
        {THREE_COPIES "\"consistency\\u005fmode\" = \"degraded\"", false, 1},
        {THREE_COPIES "a = [\n[1],\n]\nconsistency_mode = \"\"\"\ndegraded\"\"\"", false, 1},
        {"replication_mode = \"3\"", true, 1},
        {"replication_mode = \"none\"", true, 0},
        {"replication_mode = \"3-degraded\"", false, 1},
        {"replication_factor = +2", true, 0},
        {"replication_factor = 0b1_01", true, 2},
        {"replication_factor = 0x0B", true, 5},
        {"replication_factor = 0o7", true, 3},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct garage_toml garage = parse(rows[i].text);

        if (garage.is_consistent != rows[i].is_consistent ||
            garage_toml_count_spare_nodes(&garage) != rows[i].spare_count)
            fail_msg("%s", rows[i].text);
    }
}

static void test_reads_an_address_in_every_form(void **state)
{
    static const char *const forms[] = {
        THREE_COPIES "[k2v_api]\napi_bind_addr = '[::]:1'\n[ admin ]\napi_bind_addr = '[::]:4903'",
        THREE_COPIES "admin.api_bind_addr = \"[::]:4903\"",
        THREE_COPIES "'admin' . \"api_bind_addr\"='''[::]:4903'''",
        THREE_COPIES "admin = { admin_token = \"#}\\\"\", api_bind_addr = \"[::]:4903\" }",
        THREE_COPIES "admin = {\n a.b = [{}, {c = 1e-3}], # c\n api_bind_addr = '[::]:4903',\n}",
        THREE_COPIES "[\"admin\"] # [s3_api]\napi_bind_addr = \"\\x5b::\\u005D:490\\U00000033\"",
        "\xef\xbb\xbfreplication_factor=3\r\n\r\n[admin]\r\napi_bind_addr = \"[::]:4903\"\r\n",
        THREE_COPIES "admin.api_bind_addr = '[::]:4903'\n'admin.api_bind_addr' = 'other'",
        THREE_COPIES "a = \"\"\"\"\"\"\"\"\nb = ''\nc = 1979-05-27 07:32:00Z # d\n"
                     "admin.api_bind_addr = '[::]:4903'\n[[x.admin]]\napi_bind_addr = 'other'",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++)
        if (strcmp(parse(forms[i]).admin_address, "[::]:4903") != 0)
            fail_msg("%s", forms[i]);
    assert_int_equal(garage_toml_get_port("[::]:4903"), 4903);
    assert_int_equal(garage_toml_get_port(""), 0);
    assert_int_equal(garage_toml_get_port("/run/garage/admin:3903"), 0);
}

static void test_reads_the_directories(void **state)
{
    static const char *const lists[] = {
        THREE_COPIES "data_dir = [\n{ capacity = '1T', path = '/a' }, # new\n"
                     "{ read_only = true, path = '/b' },\n]",
        THREE_COPIES "[[data_dir]]\npath = '/a'\ncapacity = '1T'\n[admin]\npath = '/c'\n"
                     "[[data_dir]]\npath = '/b'\nread_only = true",
    };
    struct garage_toml garage =
        parse(THREE_COPIES "metadata_dir = 'C:\\m'\ndata_dir = \"/\\u00e9\\u20ac\\U0001F600 #\"");

    (void)state;
    assert_string_equal(garage.metadata_dir, "C:\\m");
    assert_int_equal(garage.data_dir_count, 1);
    assert_string_equal(garage.data_dirs[0].path, "/\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80 #");
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        garage = parse(lists[i]);
        assert_int_equal(garage.data_dir_count, 2);
        assert_string_equal(garage.data_dirs[0].path, "/a");
        assert_string_equal(garage.data_dirs[1].path, "/b");
        assert_true(!garage.data_dirs[0].is_read_only && garage.data_dirs[1].is_read_only);
    }
}

static void assert_rejected(const char *text, size_t length, const char *message)
{
    struct garage_toml garage;
    struct err err;

    assert_true(garage_toml_parse(text, length, &garage, &err) < 0);
    assert_string_equal(err.text, message);
}

static void test_errors_name_the_line_but_no_value(void **state)
{
    static const char *const rows[][2] = {
        {THREE_COPIES "rpc_secret = \"5e5e\nb = 1", "is not valid TOML in line 2"},
        {THREE_COPIES "\nrpc_secret: 5e5e", "is not valid TOML in line 3"},
        {THREE_COPIES "a = 'b' c = 1", "is not valid TOML in line 2"},
        {THREE_COPIES "a = \"\\q\"", "is not valid TOML in line 2"},
        {THREE_COPIES "a = [1,,2]", "is not valid TOML in line 2"},
        {THREE_COPIES "[admin", "is not valid TOML in line 2"},
        {"data_fsync = 'true'", "needs true or false, without quotes, for data_fsync in line 1"},
        {"data_fsync = True", "needs true or false, without quotes, for data_fsync in line 1"},
        {"replication_factor = '3'",
         "needs a number from 1 to 255 for replication_factor in line 1"},
        {"replication_factor = 259",
         "needs a number from 1 to 255 for replication_factor in line 1"},
        {"data_dir.path = '/a'", "needs an array of tables for data_dir.path in line 1"},
        {"[other]\n" THREE_COPIES, "is not a Garage configuration: it has no replication_factor"},
    };
    static const char with_nul[] = THREE_COPIES "\0consistency_mode = 'degraded'";
    char text[1024];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_rejected(rows[i][0], strlen(rows[i][0]), rows[i][1]);
    assert_rejected(with_nul, sizeof(with_nul) - 1, "is not valid TOML in line 2");
    snprintf(text, sizeof(text), "admin_token = '%0300d'\ndata_dir = '%0256d'", 0, 0);
    assert_rejected(text, strlen(text),
                    "needs a string of at most 255 bytes for data_dir in line 2");
    memset(text + snprintf(text, sizeof(text), "a = "), '[', 1000);
    text[1004] = '\0';
    assert_rejected(text, strlen(text), "is not valid TOML in line 1");
}

/* Asserts that `topic` has the only finding, and that its remedy starts with `remedy`. */
static void assert_finding(const struct garage_server *server, size_t node_count,
                           enum check_garage_topic topic, const char *remedy)
{
    struct check_garage_finding finding;

    for (enum check_garage_topic other = 0; other < CHECK_GARAGE_TOPIC_COUNT; other++) {
        assert_int_equal(check_garage_examine(other, server, node_count, &finding), other == topic);
        if (other == topic && strncmp(finding.remedy, remedy, strlen(remedy)) != 0)
            fail_msg("%s", finding.remedy);
    }
}

static void test_names_exactly_the_settings_to_change(void **state)
{
    static const struct {
        const char *text;
        size_t node_count;
        enum check_garage_topic topic;
        const char *remedy;
    } rows[] = {
        {THREE_COPIES FLUSHES RECOVERS, 5, CHECK_GARAGE_TOPIC_COUNT, ""},
        {THREE_COPIES RECOVERS "metadata_fsync = true\n[admin]\ndata_fsync = true", 3,
         CHECK_GARAGE_FLUSHING, "set data_fsync = true at the top of /g.toml,"},
        {THREE_COPIES RECOVERS "data_fsync = false", 3, CHECK_GARAGE_FLUSHING,
         "set data_fsync = true and metadata_fsync = true at"},
        {THREE_COPIES FLUSHES RECOVERS "db_engine = 'sqlite'", 3, CHECK_GARAGE_FLUSHING,
         "set db_engine = \"lmdb\" (after garage convert-db) at"},
        {THREE_COPIES FLUSHES RECOVERS "consistency_mode = 'degraded'", 3, CHECK_GARAGE_CONSISTENCY,
         "set consistency_mode = \"consistent\" at"},
        {THREE_COPIES FLUSHES "bootstrap_peers = []", 3, CHECK_GARAGE_RECOVERY,
         "set metadata_auto_snapshot_interval = \"6h\" and bootstrap_peers ="},
        {THREE_COPIES FLUSHES "[consul_discovery]\nservice_name = 'g'", 3, CHECK_GARAGE_RECOVERY,
         "set metadata_auto_snapshot_interval = \"6h\" at"},
        {"replication_factor = 1\n" FLUSHES, 1, CHECK_GARAGE_RECOVERY,
         "set metadata_auto_snapshot_interval = \"6h\" at"},
        {"replication_factor = 1\n" FLUSHES RECOVERS, 2, CHECK_GARAGE_COPIES, "Garage cannot"},
        {"replication_factor = 2\n" FLUSHES RECOVERS, 3, CHECK_GARAGE_COPIES, "Garage cannot"},
        {"replication_factor = 2\n" FLUSHES RECOVERS, 2, CHECK_GARAGE_TOPIC_COUNT, ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct garage_server server = {.config_path = "/g.toml", .toml = parse(rows[i].text)};

        assert_finding(&server, rows[i].node_count, rows[i].topic, rows[i].remedy);
    }
}

static void test_unknown_settings_are_reported_as_unchecked(void **state)
{
    struct garage_server server = {.error = {"cannot be opened"}};

    (void)state;
    assert_finding(&server, 3, CHECK_GARAGE_READABLE, "start Garage");
    server.pid = 2;
    assert_finding(&server, 3, CHECK_GARAGE_READABLE, "correct the file");
    server = (struct garage_server){
        .pid = 2, .needs_restart = true, .toml = parse(THREE_COPIES FLUSHES RECOVERS)};
    assert_finding(&server, 3, CHECK_GARAGE_READABLE, "restart Garage");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_confirms_only_the_consistent_mode),
        cmocka_unit_test(test_reads_an_address_in_every_form),
        cmocka_unit_test(test_reads_the_directories),
        cmocka_unit_test(test_errors_name_the_line_but_no_value),
        cmocka_unit_test(test_names_exactly_the_settings_to_change),
        cmocka_unit_test(test_unknown_settings_are_reported_as_unchecked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
