/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the output streams and the exit status of reghad -t. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/file_save.h"
#include "supervisord/configtest/configtest.h"

#define VALID_ROUTERS "virtual_routers = ( { vrid = 51; addresses = ( \"198.51.100.100\" ); } );\n"
#define VALID_CONFIG                                                                               \
    "nodes = ( { name = \"here\"; address = \"198.51.100.77\"; } );\n" VALID_ROUTERS

struct outcome {
    int status;
    char *out, *err;
};

static struct outcome run_configtest(const char *text, bool dump)
{
    char path[] = "/tmp/regha-configtest-XXXXXX";
    size_t out_bytes = 0, err_bytes = 0;
    struct outcome outcome = {0};
    FILE *out = open_memstream(&outcome.out, &out_bytes);
    FILE *err = open_memstream(&outcome.err, &err_bytes);
    const int fd = mkstemp(path);

    assert_true(fd >= 0 && out && err);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    outcome.status = configtest_run(path, dump, out, err);
    unlink(path);
    fclose(out);
    fclose(err);
    return outcome;
}

static void free_outcome(struct outcome *outcome)
{
    free(outcome->out);
    free(outcome->err);
}

static void test_accepts_valid_config(void **state)
{
    struct outcome outcome = run_configtest(VALID_CONFIG, false);

    (void)state;
    assert_int_equal(outcome.status, CONFIGTEST_EXIT_VALID);
    assert_non_null(strstr(outcome.out, ": configuration is valid\nports to open:\n"));
    assert_non_null(strstr(outcome.out, "IP protocol 112"));
    assert_non_null(strstr(outcome.err, "warning: "));
    assert_non_null(strstr(outcome.err, "so it is not a cluster member yet\n"));
    free_outcome(&outcome);
}

/*
 * During a key rotation the output must show which key is used for sending and which others are
 * accepted.
 */
static void test_reports_cluster_keys_in_use(void **state)
{
    static const char text[] = "397738f8aa6977c073b93ce22c3b9f9f"
                               "e4aae668a53f0cc0eac311868d5f7ea1\n";
    char key[] = "/tmp/regha-configtest-key-XXXXXX";
    const int fd = mkstemp(key);
    char configuration[512], wanted[256];

    (void)state;
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, sizeof(text) - 1), sizeof(text) - 1);
    close(fd);
    snprintf(configuration, sizeof(configuration),
             "cluster = { key_files = ( \"%s\", \"/a/old\" ); };\n"
             "nodes = ( { name = \"n1\"; address = \"198.51.100.77\"; },\n"
             "          { name = \"n2\"; address = \"198.51.100.78\"; } );\n"
             "virtual_routers = ( { vrid = 51; addresses = ( \"198.51.100.100\" ); } );\n",
             key);
    snprintf(wanted, sizeof(wanted),
             "cluster key: this node encrypts its messages with %s; it also accepts messages "
             "encrypted with /a/old\n",
             key);
    struct outcome outcome = run_configtest(configuration, false);
    assert_int_equal(outcome.status, CONFIGTEST_EXIT_VALID);
    assert_non_null(strstr(outcome.out, wanted));
    free_outcome(&outcome);
    unlink(key);
    outcome = run_configtest(configuration, false);
    assert_null(strstr(outcome.out, "cluster key"));
    free_outcome(&outcome);
}

static void test_rejects_invalid_config(void **state)
{
    struct outcome outcome = run_configtest("nodes = ();\n", false);

    (void)state;
    assert_int_equal(outcome.status, CONFIGTEST_EXIT_INVALID);
    assert_string_equal(outcome.out, "");
    assert_non_null(strstr(outcome.err, ":1: nodes: has 0 elements"));
    assert_null(strstr(outcome.err, "warning"));
    free_outcome(&outcome);
}

/* Only the dump goes to stdout, so that the output is itself a valid configuration. */
static void test_dump_is_a_valid_config(void **state)
{
    struct outcome outcome = run_configtest(VALID_CONFIG, true);

    (void)state;
    assert_int_equal(outcome.status, CONFIGTEST_EXIT_VALID);
    assert_non_null(strstr(outcome.err, ": configuration is valid\n"));
    struct outcome again = run_configtest(outcome.out, true);
    assert_int_equal(again.status, CONFIGTEST_EXIT_VALID);
    free_outcome(&again);
    free_outcome(&outcome);
}

#define BOM         "\xef\xbb\xbf"
#define USER        ":$2y$05$Vd4kCkqbYQhGXnGPLKXOgOZ2vYcYyQ0DCXzR1tEJwXNo5XqDKZqAm"
#define BYTES(text) text, sizeof(text) - 1

static const struct {
    const char *bytes;
    size_t length;
    const char *warning; /* NULL if the registry admits every user. */
} htpasswd_rows[] = {
    {BYTES("ann" USER "\nbob" USER "\n"), NULL},
    {BYTES("# users: 2\r\n\r\n  ann" USER " \r\n\rbob" USER "\r"), NULL},
    {BYTES(""), NULL},
    {BYTES(BOM "ann" USER "\nbob" USER "\n"),
     ":1: the line begins with a byte order mark, so its user"},
    {BYTES("ann" USER "\n" BOM "bob" USER "\n"),
     ":2: the line begins with a byte order mark, so its user"},
    {BYTES(BOM "# users\nann" USER "\n"),
     ":1: the line begins with a byte order mark, so a registry"},
    {BYTES("ann" USER "\rbob" USER "\r"), ":1: a line ends with CR alone"},
    {BYTES("# users\rann" USER "\r"), ":1: a line ends with CR alone"},
    {BYTES(BOM "ann" USER "\n\nbob\n"), ":3: the line has no colon"},
    {BYTES("\xff\xfe"
           "a\0:\0"),
     ":1: the file has NUL bytes, as in UTF-16"},
};

static void test_warns_about_users_that_the_registry_misreads(void **state)
{
    char dir[] = "/tmp/regha-configtest-XXXXXX", users[64], yaml[64], text[512];
    struct err err;

    (void)state;
    snprintf(users, sizeof(users), "%s/htpasswd", mkdtemp(dir));
    snprintf(yaml, sizeof(yaml), "%s/config.yml", dir);
    snprintf(text, sizeof(text),
             "version: 0.1\nhttp: {addr: ':5000'}\nstorage: {filesystem: {rootdirectory: /srv/a}}\n"
             "auth: {htpasswd: {realm: a, path: %s}}\n",
             users);
    assert_int_equal(file_save_text(yaml, text, 0644, 0, &err), 0);
    snprintf(text, sizeof(text), VALID_CONFIG "registries = ( { config = \"%s\"; } );\n", yaml);
    for (size_t i = 0; i < ARRAY_SIZE(htpasswd_rows); i++) {
        const struct file_replace_params params = {.path = users, .mode = 0644};
        const char *warning = htpasswd_rows[i].warning;

        assert_int_equal(
            file_save_bytes(&params, htpasswd_rows[i].bytes, htpasswd_rows[i].length, &err), 0);
        struct outcome outcome = run_configtest(text, false);
        if (outcome.status != CONFIGTEST_EXIT_VALID ||
            (warning ? !strstr(outcome.err, warning) : strstr(outcome.err, "/htpasswd:") != NULL))
            fail_msg("row %zu: %s", i, outcome.err);
        free_outcome(&outcome);
    }
    assert_int_equal(unlink(users) + unlink(yaml) + rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accepts_valid_config),
        cmocka_unit_test(test_reports_cluster_keys_in_use),
        cmocka_unit_test(test_rejects_invalid_config),
        cmocka_unit_test(test_warns_about_users_that_the_registry_misreads),
        cmocka_unit_test(test_dump_is_a_valid_config)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
