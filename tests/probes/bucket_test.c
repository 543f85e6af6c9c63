/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which of the registry's S3 settings a probe with keys_of uses. */
#include "probes/bucket.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static int find_settings(void *owner, const char *config, struct s3_config *ret_s3)
{
    (void)owner;
    (void)config;
    *ret_s3 = (struct s3_config){.endpoint = "store/",
                                 .use_plain_http = true,
                                 .bucket = "images",
                                 .use_virtual_hosted_style = true,
                                 .access_key = "key",
                                 .server_side_encryption = true,
                                 .kms_key_id = "kms"};
    return 0;
}

static const struct s3_config *load(const char *url, const char *bucket)
{
    static struct probe_bucket_state state;
    struct probe_params params = {.type = PROBE_TYPE_S3, .registry_config_path = "/config.yml"};
    const struct probe_s3_config_source keys = {.get_s3_config = find_settings};
    struct err err;

    snprintf(params.url, sizeof(params.url), "%s", url);
    snprintf(params.bucket.name, sizeof(params.bucket.name), "%s", bucket);
    assert_int_equal(probe_bucket_load_s3_config(&state, &params, &keys, &err), 0);
    assert_string_equal(state.s3_config.access_key, "key");
    return &state.s3_config;
}

static void another_scheme_is_another_endpoint(void **unused)
{
    (void)unused;
    assert_true(load("http://store", "images")->use_virtual_hosted_style);
    assert_false(load("https://store", "images")->use_virtual_hosted_style);
    assert_memory_equal(load("https://store", "images")->endpoint, "https://store", 13);
}

static void write_options_apply_only_to_the_registrys_bucket(void **unused)
{
    (void)unused;
    assert_true(load("http://node2", "images")->server_side_encryption);
    assert_false(load("http://store", "health")->server_side_encryption);
    assert_string_equal(load("http://store", "health")->kms_key_id, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_scheme_is_another_endpoint),
        cmocka_unit_test(write_options_apply_only_to_the_registrys_bucket),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
