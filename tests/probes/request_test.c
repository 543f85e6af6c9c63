/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the URLs that are built from probe parameters, and the validation of the parameters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/message.h"
#include "probes/request.h"

#define HTTP     PROBE_TYPE_HTTP
#define MINIO    PROBE_TYPE_MINIO
#define REGISTRY PROBE_TYPE_REGISTRY
#define TCP      PROBE_TYPE_TCP

static struct probe_params make_params(enum probe_type type, const char *url, const char *read)
{
    struct probe_params params = {.name = "probe",
                                  .type = (uint8_t)type,
                                  .interval_ns = 1,
                                  .timeout_ns = 1,
                                  .rise = 1,
                                  .fall = 1,
                                  .status_range_count = 1,
                                  .status_ranges = {{200, 399}}};

    snprintf(params.url, sizeof(params.url), "%s", url);
    snprintf(params.image_reference, sizeof(params.image_reference), "%s", read);
    return params;
}

static const struct {
    enum probe_type type;
    enum probe_minio_check check;
    unsigned step;
    const char *url, *read, *expected;
} urls[] = {
    {HTTP, 0, 0, "http://h/a?b=c", "", "http://h/a?b=c"},
    {MINIO, PROBE_MINIO_CHECK_LIVE, 0, "http://h:9000", "", "http://h:9000/minio/health/live"},
    {MINIO, PROBE_MINIO_CHECK_READY, 0, "http://h:9000/", "", "http://h:9000/minio/health/ready"},
    {MINIO, PROBE_MINIO_CHECK_CLUSTER, 0, "https://h", "", "https://h/minio/health/cluster"},
    {MINIO, PROBE_MINIO_CHECK_CLUSTER_READ, 0, "http://h", "",
     "http://h/minio/health/cluster/read"},
    {MINIO, PROBE_MINIO_CHECK_MAINTENANCE, 0, "http://h", "",
     "http://h/minio/health/cluster?maintenance=true"},
    {REGISTRY, 0, PROBE_STEP_FIRST_REQUEST, "http://h:5000/", "a/b:c", "http://h:5000/v2/"},
    {REGISTRY, 0, PROBE_STEP_REGISTRY_READ, "http://h:5000/", "a/b:c",
     "http://h:5000/v2/a/b/manifests/c"},
    {REGISTRY, 0, PROBE_STEP_REGISTRY_READ, "http://h", "a/b", "http://h/v2/a/b/manifests/latest"},
    {REGISTRY, 0, PROBE_STEP_REGISTRY_READ, "http://h", "a@sha256:00",
     "http://h/v2/a/blobs/sha256:00"},
    {REGISTRY, 0, PROBE_STEP_REGISTRY_READ, "http://h/base", "",
     "http://h/base/v2/regha/probe/manifests/latest"},
    {TCP, 0, 0, "tcp://h:5000", "", "http://h:5000"},
    {TCP, 0, 0, "tcp://[fd00::1]:5000/", "", "http://[fd00::1]:5000"},
    {PROBE_TYPE_REDIS, 0, 0, "redis://h:6379", "", "http://h:6379"},
    {PROBE_TYPE_REDIS, 0, 0, "rediss://[fd00::1]:6379/", "", "https://[fd00::1]:6379"},
};

static void test_builds_request_urls(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(urls); i++) {
        struct probe_params params = make_params(urls[i].type, urls[i].url, urls[i].read);
        char url[PROBE_REQUEST_URL_BYTES];

        params.minio_check = (uint8_t)urls[i].check;
        assert_null(probe_request_validate_params(&params));
        probe_request_build_url(&params, urls[i].step, url);
        assert_string_equal(url, urls[i].expected);
    }
}

static const struct {
    enum probe_type type;
    /* Substring of the expected error; NULL if the parameters are valid. */
    const char *url, *read, *expected;
} validation_cases[] = {
    {HTTP, "http://10.0.0.1", "", NULL},
    {HTTP, "https://[::1]:5000/x", "", NULL},
    {HTTP, "http://[::1]/", "", NULL},
    {TCP, "tcp://[::1]:1", "", NULL},
    {REGISTRY, "http://h", "a.b/c_d-e:1.0-rc", NULL},
    {HTTP, "", "", "http://"},
    {HTTP, "ftp://h", "", "http://"},
    {HTTP, "tcp://h:1", "", "http://"},
    {TCP, "http://h:1", "", "tcp://"},
    {HTTP, "http://", "", "no host"},
    {HTTP, "http:///x", "", "no host"},
    {HTTP, "http://:80", "", "no host"},
    {HTTP, "http://h:0", "", "65535"},
    {HTTP, "http://h:", "", "65535"},
    {HTTP, "http://h:65536", "", "65535"},
    {HTTP, "http://h:99999999999999999999", "", "65535"},
    {HTTP, "http://h:8x", "", "65535"},
    {HTTP, "http://::1:80", "", "brackets"},
    {HTTP, "http://[::1", "", "brackets"},
    {HTTP, "http://::1]:80", "", "brackets"},
    {HTTP, "http://u:p@h", "", "user"},
    {HTTP, "http://h/a b", "", "space"},
    {HTTP, "http://h\r\nHost: x", "", "space"},
    {HTTP, "http://h\xc3\xa4", "", "ASCII"},
    {MINIO, "http://h?x", "", "query"},
    {REGISTRY, "http://h#x", "", "query"},
    {TCP, "tcp://h", "", "no port"},
    {PROBE_TYPE_REDIS, "rediss://h", "", "no port"},
    {HTTP, "rediss://h:1", "", "http://"},
    {TCP, "tcp://[::1]", "", "no port"},
    {TCP, "tcp://h:1/x", "", "path"},
    {REGISTRY, "http://h", ":tag", "no repository"},
    {REGISTRY, "http://h", "/a:tag", "no repository"},
    {REGISTRY, "http://h", "a:", "no tag"},
    {REGISTRY, "http://h", "a?b:c", "repository:tag"},
    {REGISTRY, "http://h", "../../x:c", "repository:tag"},
};

static void test_rejects_invalid_urls_and_images(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(validation_cases); i++) {
        const struct probe_params params = make_params(
            validation_cases[i].type, validation_cases[i].url, validation_cases[i].read);
        const char *const got = probe_request_validate_params(&params), *const expected =
                                                                            validation_cases[i]
                                                                                .expected;

        if ((got == NULL) != (expected == NULL) ||
            (expected != NULL && strstr(got, expected) == NULL))
            fail_msg("%s %s: %s", params.url, params.image_reference,
                     got != NULL ? got : "no mistake");
    }
}

static void test_rejects_out_of_range_numbers(void **unused)
{
    struct probe_params params = make_params(HTTP, "http://h", "");

    (void)unused;
    assert_null(probe_request_validate_params(&params));
    params.rise = 0;
    assert_non_null(probe_request_validate_params(&params));
    params = make_params(HTTP, "http://h", "");
    params.timeout_ns = 0;
    assert_non_null(probe_request_validate_params(&params));
    params = make_params(HTTP, "http://h", "");
    params.status_ranges[0].min = 400;
    assert_non_null(probe_request_validate_params(&params));
    params = make_params(HTTP, "http://h", "");
    params.type = PROBE_TYPE_COUNT;
    assert_non_null(probe_request_validate_params(&params));
    params = make_params(MINIO, "http://h", "");
    params.minio_check = PROBE_MINIO_CHECK_MAINTENANCE + 1;
    assert_non_null(probe_request_validate_params(&params));
}

static struct probe_params make_s3_params(void)
{
    struct probe_params params = make_params(PROBE_TYPE_S3, "https://[fd00::1]:9000/", "");

    params.bucket =
        (struct probe_bucket_params){"registry", "us-east-1", "regha/read", "regha/write", ""};
    memcpy(params.credential_name, "store", sizeof("store"));
    return params;
}

static void test_builds_and_validates_s3_requests(void **unused)
{
    struct probe_params params = make_s3_params();
    char url[PROBE_REQUEST_URL_BYTES];

    (void)unused;
    assert_null(probe_request_validate_params(&params));
    probe_request_build_url(&params, PROBE_STEP_FIRST_REQUEST, url);
    assert_string_equal(url, "https://[fd00::1]:9000/");
    params.credential_name[0] = '\0';
    assert_string_equal(probe_request_validate_params(&params), "an s3 probe needs credentials");
    params = make_s3_params();
    params.bucket.write_key[6] = params.bucket.read_key[6] = '\0';
    params.bucket.write_key[5] = params.bucket.read_key[5] = 'x';
    assert_string_equal(probe_request_validate_params(&params),
                        "write_key must differ from read_key");
    params = make_s3_params();
    params.bucket.name[3] = '/';
    assert_non_null(strstr(probe_request_validate_params(&params), "bucket is required"));
    params = make_s3_params();
    params.bucket.read_key[0] = '/';
    assert_non_null(strstr(probe_request_validate_params(&params), "read_key is required"));
    params = make_s3_params();
    params.bucket.write_key[2] = '?';
    assert_non_null(strstr(probe_request_validate_params(&params), "write_key may contain"));
}

static const struct {
    enum probe_type type;
    const char *url, *name, *expected, *connect_to;
} server_name_cases[] = {
    {PROBE_TYPE_HTTP, "https://[fd00::1]:5443/x?y#z", "a.example", "https://a.example:5443/x?y#z",
     "a.example:5443:[fd00::1]:5443"},
    {PROBE_TYPE_HTTP, "https://10.0.0.1/", "a.example", "https://a.example/",
     "a.example:443:10.0.0.1:443"},
    {PROBE_TYPE_HTTP, "http://h/a:b", "n", "http://n/a:b", "n:80:h:80"},
    {PROBE_TYPE_MINIO, "https://h:9000/", "n", "https://n:9000/minio/health/live", "n:9000:h:9000"},
    {PROBE_TYPE_REDIS, "rediss://10.0.0.1:6379/", "n", "https://n:6379", "n:6379:10.0.0.1:6379"},
    {PROBE_TYPE_HARBOR, "https://h", "n", "https://n/api/v2.0/health", "n:443:h:443"},
    {PROBE_TYPE_HARBOR, "http://h:80/", "", "http://h:80/api/v2.0/health", ""},
};

static void test_server_name_replaces_url_host(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(server_name_cases); i++) {
        struct probe_params params =
            make_params(server_name_cases[i].type, server_name_cases[i].url, "");
        char text[PROBE_REQUEST_URL_BYTES];

        memcpy(params.server_name, server_name_cases[i].name,
               strlen(server_name_cases[i].name) + 1);
        probe_request_build_url(&params, 0, text);
        assert_string_equal(text, server_name_cases[i].expected);
        probe_request_build_curl_connect_to(&params, text);
        assert_string_equal(text, server_name_cases[i].connect_to);
    }
}

static void test_own_issuer_is_reached_without_the_proxy(void **unused)
{
    struct probe_params params = make_params(REGISTRY, "http://[::1]:5000/prefix", "a:1");
    const struct probe_auth_challenge challenge = {PROBE_AUTH_SCHEME_BEARER, "https://proxy/token",
                                                   "regha-issuer"};
    char url[PROBE_REQUEST_URL_BYTES];

    (void)unused;
    params.issuer_port = 5002;
    assert_true(probe_request_build_token_url(&params, &challenge, url));
    assert_string_equal(url,
                        "http://[::1]:5002/token?service=regha-issuer&scope=repository%3Aa%3Apull");
}

static void test_builds_escaped_token_urls(void **unused)
{
    struct probe_params params = make_params(REGISTRY, "http://h", "lib.rary/a_b-c:1.0");
    struct probe_auth_challenge challenge = {PROBE_AUTH_SCHEME_BEARER, "https://auth/t",
                                             "a registry&x=1"};
    char url[PROBE_REQUEST_URL_BYTES];

    (void)unused;
    assert_true(probe_request_build_token_url(&params, &challenge, url));
    assert_string_equal(url, "https://auth/t?service=a%20registry%26x%3D1&"
                             "scope=repository%3Alib.rary%2Fa_b-c%3Apull");
    challenge = (struct probe_auth_challenge){PROBE_AUTH_SCHEME_BEARER, "https://auth/t?a=b", ""};
    params.image_reference[0] = '\0';
    assert_true(probe_request_build_token_url(&params, &challenge, url));
    assert_string_equal(url, "https://auth/t?a=b&scope=repository%3Aregha%2Fprobe%3Apull");
    /* The URL must fit even if every part has its maximum length. */
    memset(challenge.realm, 'a', sizeof(challenge.realm) - 1);
    memset(challenge.service, '&', sizeof(challenge.service) - 1);
    memset(params.image_reference, '/', sizeof(params.image_reference) - 1);
    assert_true(probe_request_build_token_url(&params, &challenge, url));
}

static const struct {
    const char *url, *name, *other_url;
    bool is_same_origin;
} origin_cases[] = {
    {"https://10.0.0.1:5000", "", "https://10.0.0.1:5000/token", true},
    {"https://10.0.0.1:5000/", "", "https://10.0.0.1:5001/token", false},
    {"https://10.0.0.1:5000", "", "https://10.0.0.2:5000/token", false},
    {"https://10.0.0.1:5000", "", "https://10.0.0.1:50001/token", false},
    {"https://h", "", "https://h:443?x", true},
    {"https://h", "", "https://h.example/", false},
    {"http://h", "", "https://h/", false},
    {"https://[fd00::1]", "", "https://[fd00::1]:443", true},
    {"https://127.0.0.1", "a.example", "https://a.example/t", true},
    {"https://127.0.0.1", "a.example", "https://b.example/t", false},
    {"https://127.0.0.1", "a.example", "https://127.0.0.1/t", false},
};

static void test_recognizes_same_origin(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(origin_cases); i++) {
        struct probe_params params = make_params(REGISTRY, origin_cases[i].url, "");

        memcpy(params.server_name, origin_cases[i].name, strlen(origin_cases[i].name) + 1);
        if (probe_request_is_same_server(&params, origin_cases[i].other_url) !=
            origin_cases[i].is_same_origin)
            fail_msg("%s %s: %s", origin_cases[i].url, origin_cases[i].name,
                     origin_cases[i].other_url);
    }
}

static void test_builds_debug_health_url(void **unused)
{
    struct probe_params params = make_params(REGISTRY, "http://h", "");
    char url[PROBE_REQUEST_URL_BYTES];

    (void)unused;
    memcpy(params.debug_url, "http://127.0.0.1:5001/", sizeof("http://127.0.0.1:5001/"));
    probe_request_build_url(&params, PROBE_STEP_GET_DEBUG_HEALTH, url);
    assert_string_equal(url, "http://127.0.0.1:5001/debug/health");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_builds_request_urls),
        cmocka_unit_test(test_rejects_invalid_urls_and_images),
        cmocka_unit_test(test_rejects_out_of_range_numbers),
        cmocka_unit_test(test_builds_and_validates_s3_requests),
        cmocka_unit_test(test_server_name_replaces_url_host),
        cmocka_unit_test(test_builds_escaped_token_urls),
        cmocka_unit_test(test_own_issuer_is_reached_without_the_proxy),
        cmocka_unit_test(test_recognizes_same_origin),
        cmocka_unit_test(test_builds_debug_health_url),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
