/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/net/curl_options.h"
#include "base/net/proxy.h"
#include "base/net/s3.h"

#define EXAMPLE_TIME_S 1369353600 /* 20130524T000000Z */

/* The settings of the examples in Amazon's "Authenticating Requests (AWS Signature Version 4)". */
static const struct s3_config example = {
    .region = "us-east-1",
    .bucket = "examplebucket",
    .use_virtual_hosted_style = true,
    .access_key = "AKIAIOSFODNN7EXAMPLE",
    .secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
};

/* The URL and the headers, each on a line, or the error message. */
static const char *render(const struct s3_config *config, struct s3_request request)
{
    static char text[32768];
    CURL *const easy = curl_easy_init();
    struct curl_slist *headers = NULL;
    FILE *const out = fmemopen(text, sizeof(text), "w");
    struct err err;
    char *url = err.text;

    request.signing_time_s = EXAMPLE_TIME_S;
    if (s3_prepare_request(easy, config, &request, &headers, &err) == 0)
        assert_int_equal(curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url), CURLE_OK);
    fprintf(out, "%s\n", url);
    for (const struct curl_slist *line = headers; line; line = line->next)
        fprintf(out, "%s\n", line->data);
    assert_int_equal(fclose(out), 0);
    curl_slist_free_all(headers);
    curl_easy_cleanup(easy);
    return text;
}

static void expect(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no \"%s\" in:\n%s", part, text);
}

static void test_matches_the_published_signatures(void **unused)
{
    (void)unused;
    expect(render(&example, (struct s3_request){.method = "GET",
                                                .object_key = "test.txt",
                                                .extra_header = "Range: bytes=0-9"}),
           "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41\n");
    expect(render(&example, (struct s3_request){.method = "GET", .query = {{"lifecycle", ""}}}),
           "Signature=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543\n");
    expect(render(&example,
                  (struct s3_request){
                      .method = "GET",
                      .query = {{"prefix", "J"}, {"marker", NULL}, {"max-keys", "2"}}}),
           "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7\n");
    expect(render(&example, (struct s3_request){.method = "GET",
                                                .object_key = "test.txt",
                                                .presigned_lifetime_s = 86400}),
           "Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404\n");
}

static void test_addresses_the_bucket_as_the_sdk_does(void **unused)
{
    static const struct {
        const char *endpoint, *region, *bucket, *flags, *expected;
    } rows[] = {
        {"", "us-east-1", "reg", "v", "https://reg.s3.amazonaws.com/k\n"},
        {"", "eu-west-1", "reg", "", "https://s3.eu-west-1.amazonaws.com/reg/k\n"},
        {"", "cn-north-1", "reg", "vp", "http://reg.s3.cn-north-1.amazonaws.com.cn/k\n"},
        {"", "us-east-1", "reg", "vd", "https://reg.s3.dualstack.us-east-1.amazonaws.com/k\n"},
        {"", "us-east-2", "reg", "vf", "https://reg.s3-fips.us-east-2.amazonaws.com/k\n"},
        {"", "eu-west-1", "reg", "a", "https://reg.s3-accelerate.amazonaws.com/k\n"},
        {"store:9000", "r", "reg", "", "https://store:9000/reg/k\nhost: store:9000\n"},
        {"store:80", "r", "reg", "p", "http://store/reg/k\nhost: store\n"},
        {"https://store/s3/", "r", "reg", "p", "https://store/s3/reg/k\n"},
        {"http://store/s%203", "r", "reg", "v", "http://reg.store/s%203/k\n"},
        {"http://store", "r", "a.b", "v", "http://a.b.store/k\n"},
        {"https://store", "r", "a.b", "v", "https://store/a.b/k\n"},
        {"http://store", "r", "a..b", "v", "http://store/a..b/k\n"},
        {"http://store", "r", "Reg_1", "v", "http://store/Reg_1/k\n"},
        {"http://store", "r", "ab", "v", "http://store/ab/k\n"},
        {"http://store", "r", "reg-", "v", "http://store/reg-/k\n"},
        {"http://store", "r", "10.0.0.1", "v", "http://store/10.0.0.1/k\n"},
        {"http://[::1]:9000", "r", "reg", "", "http://[::1]:9000/reg/k\nhost: [::1]:9000\n"},
        {"http://127.0.0.1:9000", "r", "reg", "v", "needs forcepathstyle: true"},
        {"ftp://store", "r", "reg", "", "not a valid http or https URL"},
        {"http://store:x", "r", "reg", "", "not a valid http or https URL"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct s3_config config = {.use_virtual_hosted_style = strchr(rows[i].flags, 'v'),
                                   .use_plain_http = strchr(rows[i].flags, 'p'),
                                   .use_transfer_acceleration = strchr(rows[i].flags, 'a'),
                                   .use_dual_stack_endpoint = strchr(rows[i].flags, 'd'),
                                   .use_fips_endpoint = strchr(rows[i].flags, 'f')};

        strcpy(config.endpoint, rows[i].endpoint);
        strcpy(config.region, rows[i].region);
        strcpy(config.bucket, rows[i].bucket);
        expect(render(&config, (struct s3_request){.method = "GET", .object_key = "k"}),
               rows[i].expected);
    }
}

static void test_encodes_keys_and_queries(void **unused)
{
    (void)unused;
    expect(render(&example, (struct s3_request){.method = "DELETE",
                                                .object_key = "a//../b +%?\xc3\xa4~",
                                                .query = {{"versionId", "a/b+="}}}),
           ".com/a//../b%20%2B%25%3F%C3%A4~?versionId=a%2Fb%2B%3D\n");
}

static void test_sends_the_write_headers_only_with_objects(void **unused)
{
    const struct s3_request put = {.method = "PUT", .object_key = "k", .body = "abc"};
    struct s3_config config = example;

    (void)unused;
    strcpy(config.storage_class, "NONE");
    expect(render(&config, put), "content-md5: kAFQmDzST7DWlj99KOF/cg==\n"); /* RFC 1321 */
    assert_null(strstr(render(&config, put), "x-amz-s"));
    config.server_side_encryption = true;
    expect(render(&config, put), "x-amz-server-side-encryption: AES256\n");
    strcpy(config.kms_key_id, "key");
    strcpy(config.object_acl, "private");
    strcpy(config.storage_class, "STANDARD");
    expect(render(&config, put), "x-amz-acl: private\n");
    expect(render(&config, put), "x-amz-server-side-encryption: aws:kms\n"
                                 "x-amz-server-side-encryption-aws-kms-key-id: key\n"
                                 "x-amz-storage-class: STANDARD\n");
    assert_null(strstr(render(&config, (struct s3_request){.method = "GET", .object_key = "k"}),
                       "x-amz-s"));
    assert_null(strstr(render(&config, (struct s3_request){.method = "PUT"}), "x-amz-s"));
}

static void test_handles_long_and_malformed_values(void **unused)
{
    static char key[20000];
    struct s3_config config = example;

    (void)unused;
    memset(config.session_token, '+', sizeof(config.session_token) - 1);
    expect(render(&config, (struct s3_request){.method = "GET"}), config.session_token);
    expect(render(&config, (struct s3_request){.method = "GET", .presigned_lifetime_s = 1}),
           "%2B%2B&X-Amz-Signed");
    memset(key, ' ', sizeof(key) - 1);
    expect(render(&config, (struct s3_request){.method = "GET", .object_key = key}), "too long");
    strcpy(config.session_token, "token\r\nx-amz-acl: public-read");
    expect(render(&config, (struct s3_request){.method = "GET"}), "contains a line break");
}

static void test_applies_no_proxy_by_the_rules_of_go(void **unused)
{
    static const struct {
        const char *no_proxy, *host;
        bool is_bypassed;
    } rows[] = {
        {"", "localhost", true},
        {"", "127.8.0.1", true},
        {"", "[::1]", true},
        {"", "reg.localhost", false},
        {" , ,", "store", false},
        {"a, * ", "store", true},
        {"Example.org", "example.org", true},
        {"example.org", "s3.example.org", true},
        {"example.org", "myexample.org", false},
        {".example.org", "example.org", false},
        {"*.example.org", "example.org", false},
        {"*.example.org", "s3.example.org", true},
        {"store:9000", "store", true},
        {"store:9001", "store", false},
        {":9000", "store", false},
        {"192.0.2.1", "192.0.2.1", true},
        {"2.1", "192.0.2.1", false},
        {"192.0.2.0/25", "192.0.2.127", true},
        {"192.0.2.0/25", "192.0.2.128", false},
        {"192.0.2.1/33", "192.0.2.1", false},
        {"192.0.2.1/", "192.0.2.1", false},
        {"::/0", "192.0.2.1", false},
        {"2001:db8::/32", "[2001:db8::1]", true},
        {"2001:db8:0::1", "[2001:db8::1]", true},
        {"[2001:db8::1]:9000", "[2001:db8::1]", true},
        {"[2001:db8::1]:9001", "[2001:db8::1]", false},
    };
    struct s3_config config = example;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (proxy_is_bypassed(rows[i].no_proxy, rows[i].host, "9000") != rows[i].is_bypassed)
            fail_msg("NO_PROXY=%s, host %s", rows[i].no_proxy, rows[i].host);
    strcpy(config.http_proxy, "proxy");
    assert_false(s3_uses_proxy(&config));
    strcpy(config.https_proxy, "proxy");
    assert_true(s3_uses_proxy(&config));
    strcpy(config.no_proxy, ".s3.amazonaws.com:443");
    assert_false(s3_uses_proxy(&config));
}

/* libcurl rejects these proxies before it resolves or connects to anything. */
static void test_keeps_the_proxy_password_out_of_errors(void **unused)
{
    struct s3_config config = {.endpoint = "store.invalid",
                               .bucket = "reg",
                               .https_proxy = "http://user:hidden@[no address]:3128"};
    const struct s3_request request = {.method = "GET"};
    CURL *const easy = curl_easy_init();
    struct curl_slist *headers = NULL;
    char detail[CURL_ERROR_SIZE] = "";
    struct err err;

    (void)unused;
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, detail);
    assert_int_equal(s3_prepare_request(easy, &config, &request, &headers, &err), 0);
    assert_int_equal(curl_easy_perform(easy), CURLE_COULDNT_RESOLVE_PROXY);
    assert_null(strstr(detail, "hidden"));
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    strcpy(config.https_proxy, "http://user:hidden/half@127.0.0.1:3128");
    expect(render(&config, request), "percent-encode");
    assert_null(strstr(render(&config, request), "hidden"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_matches_the_published_signatures),
        cmocka_unit_test(test_addresses_the_bucket_as_the_sdk_does),
        cmocka_unit_test(test_encodes_keys_and_queries),
        cmocka_unit_test(test_sends_the_write_headers_only_with_objects),
        cmocka_unit_test(test_handles_long_and_malformed_values),
        cmocka_unit_test(test_applies_no_proxy_by_the_rules_of_go),
        cmocka_unit_test(test_keeps_the_proxy_password_out_of_errors),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
