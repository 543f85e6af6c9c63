/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests setup's edits of garage.toml, and its queries of Garage. */
#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/syntax/toml_edit.h"
#include "supervisord/tools/admin/garage/api.h"
#include "supervisord/tools/admin/garage/version.h"
#include "supervisord/tools/setup/system/garage/config.h"

static char buffer[1024];
static struct strbuf text;
static struct err err;

static struct strbuf *load(const char *original)
{
    text = strbuf_from_buffer(buffer, sizeof(buffer));
    strbuf_add(&text, original);
    return &text;
}

static int update(const char *original)
{
    const struct setup_garage_config config = {"/srv", "10.0.0.11", "new", "token"};

    return setup_garage_config_update(&config, load(original), &err);
}

static void test_an_edit_keeps_all_other_bytes(void **unused)
{
    static const struct {
        const char *before, *key, *after;
    } cases[] = {
        {"", "a", "a = 1\n"},
        {"# a = 2", "t.a", "# a = 2\n[t]\na = 1\n"},
        {"\xef\xbb\xbf'a'=[\r\n']',\r\n] # x\r\n[t]\r\n", "a", "\xef\xbb\xbf'a'=1 # x\r\n[t]\r\n"},
        {"b = \"\"\"\na = 2\"\"\" # x\n\n[t]\na = 3", "a",
         "b = \"\"\"\na = 2\"\"\" # x\na = 1\n\n[t]\na = 3"},
        {"[t]\n", "a", "a = 1\n[t]\n"},
        {"[t] # x\n[t.u]\n[tt]\n", "t.a", "[t] # x\na = 1\n[t.u]\n[tt]\n"},
        {"t.a = 2", "t.a", "t.a = 1"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(toml_edit_set(load(cases[i].before), cases[i].key, "1", &err), 0);
        assert_string_equal(buffer, cases[i].after);
    }
}

static void test_a_new_file_is_complete_and_stable(void **unused)
{
    char first[sizeof(buffer)];
    struct garage_toml garage;

    (void)unused;
    assert_int_equal(update(""), 0);
    assert_true(string_has_prefix(buffer, SETUP_GARAGE_MARKER));
    assert_int_equal(garage_toml_parse(buffer, text.length, &garage, &err), 0);
    assert_int_equal(garage.rpc_timeout_ms, 60000);
    assert_string_equal(garage.admin_address, "127.0.0.1:3903");
    memcpy(first, buffer, sizeof(first));
    assert_int_equal(update(first), 0);
    assert_string_equal(buffer, first);
}

static void test_only_required_settings_are_replaced(void **unused)
{
    (void)unused;
    assert_int_equal(update("block_size = '4M' # Ours\nrpc_secret = 'old'\ndata_fsync = false\n"
                            "[[data_dir]]\npath = '/a'\n[admin]\nmetrics_token = 'm'"),
                     0);
    assert_true(string_has_prefix(
        buffer, "block_size = '4M' # Ours\nrpc_secret = \"new\"\ndata_fsync = true\n"));
    assert_null(strstr(buffer, "/srv/data"));
    assert_true(toml_edit_has(&text, "admin.metrics_token", "'m'"));
    assert_true(toml_edit_has(&text, "admin.admin_token", "\"token\""));
}

static void test_only_a_new_file_is_tuned(void **unused)
{
    (void)unused;
    assert_int_equal(update(""), 0);
    assert_true(toml_edit_has(&text, "block_size", "\"1MiB\""));
    assert_true(toml_edit_has(&text, "s3_api.copy_parts_without_reading", "true"));
    assert_int_equal(update("block_size = \"10MiB\"\n"), 0);
    assert_false(toml_edit_has(&text, "s3_api.copy_parts_without_reading", NULL));
    assert_false(toml_edit_has(&text, "rpc_timeout_msec", NULL));
    assert_true(toml_edit_has(&text, "block_size", "\"10MiB\""));
}

static void test_errors_name_the_cause(void **unused)
{
    char comment[sizeof(buffer) - 10] = "";
    const char *const cases[][2] = {
        {"a = 1\nb", "is not valid TOML in line 2"},
        {"admin = {}", "needs the header [admin] for that table"},
        {"[rpc_secret]", "has a table instead of a value for rpc_secret"},
        {"rpc_secret_file = 'f'", "has rpc_secret_file, but regha sets that secret"},
        {comment, "is too large"},
    };

    (void)unused;
    memset(comment, '#', sizeof(comment) - 1);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(update(cases[i][0]), -EINVAL);
        assert_string_equal(err.text, cases[i][1]);
    }
}

static void test_versions_are_classified(void **unused)
{
    struct admin_version version;

    (void)unused;
    assert_true(admin_version_parse("{\"version\": \"v2.2.1\"}", &version));
    assert_int_equal(version.support, ADMIN_VERSION_TESTED);
    assert_true(admin_version_parse("{\"version\": \"v2.5.0\"}", &version));
    assert_int_equal(version.support, ADMIN_VERSION_TESTED);
    assert_true(admin_version_parse("{\"version\": \"v2.20.0-rc1\"}", &version));
    assert_int_equal(version.support, ADMIN_VERSION_UNTESTED);
    assert_string_equal(version.text, "2.20.0-rc1");
    assert_true(admin_version_parse("{\"version\": \"v3.0.0\"}", &version));
    assert_int_equal(version.support, ADMIN_VERSION_UNSUPPORTED);
    assert_false(admin_version_parse("{\"version\": \"v2.2", &version));
    assert_false(admin_version_query("true", &version));
}

static void test_only_the_safe_patch_levels_count(void **unused)
{
    (void)unused;
    assert_true(admin_version_names_patched_build("garage v2.5.0+regha4 [features: lmdb]"));
    assert_true(admin_version_names_patched_build("build_info{version=\"v2.6.0+regha10\"} 1"));
    assert_false(admin_version_names_patched_build("garage v2.5.0+regha3"));
    assert_false(admin_version_names_patched_build("garage v2.5.0"));
    assert_false(admin_version_names_patched_build(nullptr));
    assert_false(admin_version_is_program_patched("true"));
}

static void test_the_admin_port_stays_on_loopback(void **unused)
{
    (void)unused;
    assert_int_equal(update("[admin]\napi_bind_addr = \"[::]:3903\""), 0);
    assert_non_null(strstr(buffer, "[::]:3903"));
    assert_int_equal(update("[admin]\napi_bind_addr = \"10.0.0.11:3903\""), 0);
    assert_non_null(strstr(buffer, "127.0.0.1:3903"));
}

static void test_a_listening_server_is_found(void **unused)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(address);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    (void)unused;
    assert_int_equal(bind(fd, (struct sockaddr *)&address, length), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &length), 0);
    assert_false(admin_api_is_port_open("127.0.0.1", ntohs(address.sin_port)));
    assert_int_equal(listen(fd, 1), 0);
    assert_true(admin_api_is_port_open("127.0.0.1", ntohs(address.sin_port)));
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_admin_port_stays_on_loopback),
        cmocka_unit_test(test_a_listening_server_is_found),
        cmocka_unit_test(test_an_edit_keeps_all_other_bytes),
        cmocka_unit_test(test_a_new_file_is_complete_and_stable),
        cmocka_unit_test(test_only_required_settings_are_replaced),
        cmocka_unit_test(test_only_a_new_file_is_tuned),
        cmocka_unit_test(test_errors_name_the_cause),
        cmocka_unit_test(test_versions_are_classified),
        cmocka_unit_test(test_only_the_safe_patch_levels_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
