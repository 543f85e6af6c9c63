/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how regha-setup turns its answers into configuration files and instructions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/setup/config.h"

static const struct setup_answers sample_answers = {
    .node_count = 2,
    .nodes = {{"n1", "10.0.0.11"}, {"n2", "10.0.0.12"}},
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

/* The example file and the manual must contain exactly the generated configuration. */
static void test_docs_match_generated_config(void **state)
{
    static const char *const pages[] = {EXAMPLE, MANUAL};
    struct err err;

    (void)state;
    (void)render_registry_config(&sample_answers);
    for (size_t i = 0; i < 2; i++) {
        struct file file;
        assert_int_equal(file_read(pages[i], 1 << 20, &file, &err), 0);
        assert_non_null(strstr(file.bytes, output));
        file_free(&file);
    }
}

static void test_generated_registry_config_parses_back(void **state)
{
    struct setup_answers answers = sample_answers;
    struct registry_config_info facts;
    char found[SETUP_ANSWERS_S3_KEY_BYTES];
    struct err err;

    (void)state;
    snprintf(answers.secret_key, sizeof(answers.secret_key), "%s", "it's: #a \"key\"\\");
    snprintf(answers.minio_url, sizeof(answers.minio_url), "%s", "https://10.0.0.11:9000");
    (void)render_registry_config(&answers);
    assert_int_equal(registry_yaml_parse(output, strlen(output), &facts, &err), 0);
    assert_string_equal(facts.s3_url, answers.minio_url);
    assert_string_equal(facts.bucket, "registry");
    assert_int_equal(facts.port, 5000);
    assert_non_null(strstr(output, "\n    secure: true\n"));
    setup_config_find_yaml_value(output, "secretkey", found, sizeof(found));
    assert_string_equal(found, answers.secret_key);
    setup_config_find_yaml_value(output, "region", found, sizeof(found));
    assert_string_equal(found, "us-east-1");
    setup_config_find_yaml_value(output, "key", found, sizeof(found));
    assert_string_equal(found, "");
}

/* A certificate enables TLS, and a later run finds the certificate in the file. */
static void test_certificate_enables_tls(void **state)
{
    struct setup_answers answers = sample_answers;
    struct registry_config_info facts;
    char found[64];
    struct err err;

    (void)state;
    snprintf(answers.certificate_path, sizeof(answers.certificate_path), "%s", "/etc/it's.crt");
    snprintf(answers.private_key_path, sizeof(answers.private_key_path), "%s", "/etc/its.key");
    assert_false(setup_answers_have_same_registry_config(&answers, &sample_answers));
    (void)render_registry_config(&answers);
    assert_int_equal(registry_yaml_parse(output, strlen(output), &facts, &err), 0);
    assert_true(facts.uses_tls);
    setup_config_find_yaml_value(output, "certificate", found, sizeof(found));
    assert_string_equal(found, answers.certificate_path);
    setup_config_find_yaml_value(output, "key", found, sizeof(found));
    assert_string_equal(found, answers.private_key_path);
}

static void test_finds_yaml_value_by_key(void **state)
{
    static const char yaml[] =
        "# accesskey: no\n  accesskey: plain # why\n  secretkey: \"quoted\"\nregion:";
    char found[16];

    (void)state;
    setup_config_find_yaml_value(yaml, "accesskey", found, sizeof(found));
    assert_string_equal(found, "plain");
    setup_config_find_yaml_value(yaml, "secretkey", found, sizeof(found));
    assert_string_equal(found, "quoted");
    setup_config_find_yaml_value(yaml, "region", found, sizeof(found));
    assert_string_equal(found, "");
}

static void test_prints_join_and_client_instructions(void **state)
{
    struct setup_answers answers = sample_answers;
    struct strbuf text = strbuf_from_buffer(output, sizeof(output));

    (void)state;
    /* This host is not a node. */
    setup_config_add_join_instructions(&answers, 2, "/run/join", "", &text);
    assert_string_equal(output, "");
    setup_config_add_join_instructions(&answers, 0, "/run/join", "sudo ", &text);
    assert_non_null(
        strstr(output, "\n  scp 10.0.0.11:/run/join . && sudo reghactl setup --join join\n"));
    setup_config_add_client_instructions(&answers, false, &text);
    assert_non_null(strstr(output, "\"insecure-registries\": [ \"10.0.0.100:5000\" ]"));
    snprintf(answers.virtual_address, sizeof(answers.virtual_address), "%s", "fd00::100");
    text = strbuf_from_buffer(output, sizeof(output));
    setup_config_add_client_instructions(&answers, true, &text);
    assert_null(strstr(output, "insecure"));
    assert_non_null(strstr(output, "docker pull [fd00::100]:5000/library/debian"));
    text = strbuf_from_buffer(output, 8);
    strbuf_add_strings(&text, "seven b", "x", NULL);
    assert_true(text.is_truncated);
    assert_string_equal(output, "seven b");
}

static void test_completes_and_validates_answers(void **state)
{
    struct setup_answers answers = {.port = "5001", .access_key = "ANOTHER"};

    (void)state;
    setup_answers_fill_missing(&answers, &sample_answers);
    assert_string_equal(answers.port, "5001");
    /* Not inherited, because it belongs to the other access key. */
    assert_string_equal(answers.secret_key, "");
    assert_true(setup_answers_have_same_regha_config(&answers, &sample_answers));
    assert_false(setup_answers_have_same_registry_config(&answers, &sample_answers));
    assert_null(setup_answers_validate_bucket("registry"));
    assert_non_null(setup_answers_validate_bucket("Registry"));
    assert_non_null(setup_answers_validate_bucket("ab"));
    assert_non_null(setup_answers_validate_bucket("images-"));
    assert_null(setup_answers_validate_s3_key("a:b/c+d="));
    assert_non_null(setup_answers_validate_s3_key("a b"));
    assert_non_null(setup_answers_validate_s3_key(""));
}

static void test_expands_minio_host_ranges(void **state)
{
    char hosts[8][64];

    (void)state;
    assert_int_equal(
        setup_answers_expand_minio_hosts("\"http://10.0.0.{9...11}:9000/srv/d{1...4}\"", hosts, 8),
        3);
    assert_string_equal(hosts[0], "10.0.0.9");
    assert_string_equal(hosts[2], "10.0.0.11");
    assert_int_equal(
        setup_answers_expand_minio_hosts("http://10.0.0.1/a https://m{1...2}.lan:9000/b", hosts, 8),
        3);
    assert_string_equal(hosts[0], "10.0.0.1");
    assert_string_equal(hosts[2], "m2.lan");
    assert_int_equal(setup_answers_expand_minio_hosts("/srv/disk{1...4}", hosts, 8), 0);
    assert_int_equal(setup_answers_expand_minio_hosts("http://10.0.0.{1...20}/a", hosts, 8), 0);
    assert_int_equal(setup_answers_expand_minio_hosts("http://10.0.0.{1...", hosts, 8), 0);

    /* A space ends the host name, however long the text after it is. */
    char volumes[256];
    snprintf(volumes, sizeof(volumes), "http://m{1...2}.lan %0200d", 0);
    assert_int_equal(setup_answers_expand_minio_hosts(volumes, hosts, 8), 2);
    assert_string_equal(hosts[1], "m2.lan");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_docs_match_generated_config),
                                       cmocka_unit_test(test_generated_registry_config_parses_back),
                                       cmocka_unit_test(test_certificate_enables_tls),
                                       cmocka_unit_test(test_finds_yaml_value_by_key),
                                       cmocka_unit_test(test_prints_join_and_client_instructions),
                                       cmocka_unit_test(test_completes_and_validates_answers),
                                       cmocka_unit_test(test_expands_minio_host_ranges)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
