/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how regha-setup turns its answers into configuration files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/macro.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/model/minio_volumes.h"

static const struct setup_answers sample_answers = {
    .node_count = 2,
    .nodes = {{"n1", "10.0.0.11", ""}, {"n2", "10.0.0.12", ""}},
    .virtual_address = "10.0.0.100",
    .vrid = "51",
    .port = "5000",
    .minio_url = "http://127.0.0.1:9000",
    .region = "us-east-1",
    .bucket = "registry",
    .access_key = "ACCESS-KEY",
    .secret_key = "SECRET-KEY",
};

static char output[SETUP_CONFIG_TEXT_BYTES];

static const char *render_registry_config(const struct setup_answers *answers)
{
    struct strbuf text = strbuf_from_buffer(output, sizeof(output));

    setup_config_format_registry_yaml(answers, &text);
    assert_false(text.is_truncated);
    return output;
}

/* The example adds TLS and a login, which setup adds in later steps. */
static void test_docs_match_generated_config(void **state)
{
    struct file file;
    struct err err;

    (void)state;
    (void)render_registry_config(&sample_answers);
    assert_int_equal(file_read(EXAMPLE, 1 << 20, &file, &err), 0);
    const char *position = file.bytes;
    for (const char *line = strtok(output, "\n"); line; line = strtok(NULL, "\n")) {
        position = strstr(position, line);
        assert_non_null(position);
    }
    file_free(&file);
}

static void test_generated_registry_config_parses_back(void **state)
{
    struct setup_answers answers = sample_answers;
    struct registry_config_info facts;
    struct registry_storage storage;
    struct err err;

    (void)state;
    snprintf(answers.secret_key, sizeof(answers.secret_key), "%s", "it's: #a \"key\"\\");
    snprintf(answers.minio_url, sizeof(answers.minio_url), "%s", "https://10.0.0.11:9000");
    (void)render_registry_config(&answers);
    const struct registry_config_source source = {.yaml = output, .yaml_bytes = strlen(output)};
    assert_int_equal(registry_yaml_parse_with_environment(&source, &facts, &storage, &err), 0);
    assert_string_equal(facts.s3_url, answers.minio_url);
    assert_string_equal(facts.bucket, "registry");
    assert_int_equal(facts.port, 5000);
    assert_non_null(strstr(output, "\n    secure: true\n"));
    assert_string_equal(storage.s3.secret_key, answers.secret_key);
}

static void test_completes_and_validates_answers(void **state)
{
    struct setup_answers answers = {.port = "5001", .access_key = "ANOTHER"};

    (void)state;
    setup_answers_fill_missing(&answers, &sample_answers);
    assert_string_equal(answers.port, "5001");
    /* Not inherited, because it belongs to the other access key. */
    assert_string_equal(answers.secret_key, "");
    assert_true(setup_answers_have_same_nodes(&answers, &sample_answers));
    assert_null(setup_answers_validate_bucket("registry"));
    assert_non_null(setup_answers_validate_bucket("Registry"));
    assert_non_null(setup_answers_validate_bucket("ab"));
    assert_non_null(setup_answers_validate_bucket("images-"));
    assert_non_null(setup_answers_validate_bucket("a..b"));
    assert_null(setup_answers_validate_region("DC1"));
    assert_non_null(setup_answers_validate_region("a/b"));
    assert_non_null(setup_answers_validate_access_key("a b"));
    assert_null(setup_answers_validate_secret_key("pass w\xc3\xb6rd"));
    assert_non_null(setup_answers_validate_secret_key("a\tb"));
    assert_non_null(setup_answers_validate_secret_key(""));
}

static void test_reads_minio_volumes(void **state)
{
    static const struct {
        const char *file, *hosts; /* `hosts` is NULL if the value must be refused. */
    } cases[] = {
        {"MINIO_VOLUMES=\"http://10.0.0.{9...11}:9000/d{1...4}\"", "10.0.0.9 10.0.0.10 10.0.0.11 "},
        {"MINIO_VOLUMES=\"http://a/d \\\r\n  http://b/d\n http://c/d\"\r\n", "a b c "},
        {"MINIO_VOLUMES=http://a/d\n#MINIO_VOLUMES=http://b/d\n MINIO_VOLUMES = 'http://c'", "c "},
        {"\xef\xbb\xbf"
         "export MINIO_VOLUMES=\"http://a\" # was http://b/d\n",
         "a "},
        {"A=\"x\nMINIO_VOLUMES=http://a\"\nMINIO_VOLUMES_OLD=http://b\n", ""},
        {"MINIO_VOLUMES=http://m{1...2}/d{1...4} http://m{1...3}/e{1...4}", "m1 m2 m3 "},
        {"MINIO_VOLUMES=https://r{1...2}n{09...10}.lan/d",
         "r1n09.lan r1n10.lan r2n09.lan r2n10.lan "},
        {"MINIO_VOLUMES=http://[fd00::{9...a}]:9000/d", "fd00::9 fd00::a "},
        {"MINIO_VOLUMES=/srv/disk{1...4}", ""},
        {"MINIO_VOLUMES=http://10.0.0.{1...20}/a http://10.0.0.{21...40}/a", NULL},
        {"MINIO_VOLUMES=http://a/d http://10.0.0.{1...", NULL},
    };
    struct setup_minio_volumes volumes;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct strbuf hosts = strbuf_from_buffer(output, sizeof(output));
        const char *problem = setup_minio_volumes_parse(cases[i].file, &volumes);
        assert_int_equal(problem == NULL, cases[i].hosts != NULL);
        for (size_t k = 0; k < volumes.host_count; k++)
            strbuf_format(&hosts, "%s ", volumes.hosts[k]);
        if (!problem)
            assert_string_equal(output, cases[i].hosts);
    }
}

static void test_token_shows_clock_skew(void **state)
{
    enum { ISSUED_AT_S = 1800000000, EXPIRES_AT_S = ISSUED_AT_S + 3600 };
    static struct admin_join join = {.token_server.family = AF_INET,
                                     .token_expires_at_s = EXPIRES_AT_S};

    (void)state;
    assert_true(setup_check_has_clock_skew(&join, ISSUED_AT_S - 60));
    assert_false(setup_check_has_clock_skew(&join, ISSUED_AT_S));
    assert_false(setup_check_has_clock_skew(&join, EXPIRES_AT_S));
    assert_true(setup_check_has_clock_skew(&join, EXPIRES_AT_S + 60));
    join.token_server.family = 0; /* A join file has no time. */
    assert_false(setup_check_has_clock_skew(&join, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_docs_match_generated_config),
                                       cmocka_unit_test(test_generated_registry_config_parses_back),
                                       cmocka_unit_test(test_completes_and_validates_answers),
                                       cmocka_unit_test(test_token_shows_clock_skew),
                                       cmocka_unit_test(test_reads_minio_volumes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
