/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the verdicts of a pull probe: which object is fetched next, where redirects lead, and which
 * blockers count as failures.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/health.h"
#include "probes/request.h"
#include "probes/verdict/verdict.h"

#define HEX         "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define STORAGE_URL "https://s3.example/b?Signature=secret"
#define DONE        PROBE_TRANSFER_DONE

static const struct probe_params params = {.type = PROBE_TYPE_REGISTRY,
                                           .url = "https://192.0.2.1:5000",
                                           .test_image_pull = true,
                                           .timeout_ns = NS_PER_S,
                                           .rise = 1,
                                           .fall = 2};

static void test_finds_next_digest_in_manifest(void **unused)
{
    static const struct {
        const char *body;
        enum probe_json_next_pull_object part;
    } rows[] = {
        {"{\"config\":{\"digest\":\"sha256:" HEX "\"}}", PROBE_JSON_PULL_BLOB},
        {"{\"manifests\":[{\"digest\":\"sha512:" HEX HEX "\"}]}", PROBE_JSON_PULL_MANIFEST},
        {"{\"config\":{\"digest\":\"sha256:" HEX "/../x\"}}", PROBE_JSON_PULL_NOTHING},
        {"{\"config\":{\"digest\":\"sha512:" HEX "\"}}", PROBE_JSON_PULL_NOTHING},
        {"{\"config\":null,\"manifests\":[]}", PROBE_JSON_PULL_NOTHING},
        {"{\"config\":", PROBE_JSON_PULL_NOTHING},
    };
    char digest[PROBE_JSON_DIGEST_BYTES];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (probe_json_find_next_pull_object(rows[i].body, strlen(rows[i].body), digest) !=
            rows[i].part)
            fail_msg("%s", rows[i].body);
}

static void test_classifies_redirect_targets(void **unused)
{
    static const struct {
        const char *url;
        enum probe_redirect_kind kind;
    } rows[] = {
        {"https://192.0.2.1:5000/x", PROBE_REDIRECT_SAME_ORIGIN},
        {"http://192.0.2.1:5000/x", PROBE_REDIRECT_THIRD_PARTY},
        {"https://192.0.2.1/x", PROBE_REDIRECT_THIRD_PARTY},
        {"https://192.0.2.1:5000@other.example/", PROBE_REDIRECT_INVALID},
        {"http://127.0.1.1:9000/", PROBE_REDIRECT_LOOPBACK},
        {"http://[::1]/", PROBE_REDIRECT_LOOPBACK},
        {"http://localhost?a", PROBE_REDIRECT_LOOPBACK},
        {"http://localhost.example/", PROBE_REDIRECT_THIRD_PARTY},
        {"http://127.example/", PROBE_REDIRECT_THIRD_PARTY},
        {"file:///x", PROBE_REDIRECT_INVALID},
        {"http:///x", PROBE_REDIRECT_INVALID},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (probe_redirect_classify(&params, rows[i].url).kind != rows[i].kind)
            fail_msg("%s", rows[i].url);
}

static void test_drops_own_login_from_relative_redirect(void **unused)
{
    char url[PROBE_REDIRECT_URL_BYTES];

    (void)unused;
    probe_redirect_copy_url(&params, "https://u:p%40@192.0.2.1:5000/a@b", url);
    assert_string_equal(url, "https://192.0.2.1:5000/a@b");
    probe_redirect_copy_url(&params, "https://192.0.2.1:5000@other.example/", url);
    assert_int_equal(probe_redirect_classify(&params, url).kind, PROBE_REDIRECT_INVALID);
}

static const struct {
    const char *location;
    enum probe_transfer_result transfer;
    int status;
    const char *body;
    bool fails;
    enum probe_pull_error blocker;
    const char *text;
} redirect_cases[] = {
    {STORAGE_URL, DONE, 200, "", false, PROBE_PULL_ERROR_NONE, "pulled a blob from s3.example"},
    {"", DONE, 404, "", false, PROBE_PULL_ERROR_BLOB_UNAVAILABLE,
     "but its blob is unreadable: HTTP 404"},
    {"", DONE, 500, "", true, PROBE_PULL_ERROR_BLOB_UNAVAILABLE,
     "but its blob is unreadable: HTTP 500"},
    {"", DONE, 307, "", false, PROBE_PULL_ERROR_BLOB_UNAVAILABLE,
     "307 with a missing or unusable Location"},
    {STORAGE_URL, DONE, 403, "<Code>AccessDenied<", false, PROBE_PULL_ERROR_REDIRECT_FAILED,
     "403, AccessDenied"},
    {STORAGE_URL, DONE, 403, "<Code>SignatureDoesNotMatch<", true, PROBE_PULL_ERROR_REDIRECT_FAILED,
     "NotMatch"},
    {STORAGE_URL, PROBE_TRANSFER_TIMEOUT, 0, "", false, PROBE_PULL_ERROR_REDIRECT_FAILED,
     "no response in 1 s"},
    {STORAGE_URL, PROBE_TRANSFER_DNS_ERROR, 0, "", false, PROBE_PULL_ERROR_REDIRECT_FAILED,
     "s3.example: detail"},
    {STORAGE_URL, DONE, 302, "", true, PROBE_PULL_ERROR_REDIRECT_FAILED, "too many redirects"},
    {"http://[::1]/", DONE, 307, "", true, PROBE_PULL_ERROR_LOOPBACK_REDIRECT,
     "a loopback address"},
};

static void test_redirect_verdicts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(redirect_cases); i++) {
        struct probe_http_observation web = {
            .redirect = probe_redirect_classify(&params, redirect_cases[i].location)};
        struct probe_reply reply = {.status = redirect_cases[i].status};
        const struct probe_observation facts = {.params = &params,
                                                .step = PROBE_STEP_FOLLOW_BLOB_REDIRECT,
                                                .transfer = redirect_cases[i].transfer,
                                                .detail = "detail",
                                                .reply = &reply,
                                                .http = &web};
        struct probe_verdict verdict;

        probe_reply_add_body(&reply, redirect_cases[i].body, strlen(redirect_cases[i].body));
        while (!probe_verdict_evaluate(&facts, &verdict))
            assert_true(++web.redirect_count <= 10);
        if (verdict.outcome !=
                (redirect_cases[i].fails ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_SUCCESS) ||
            verdict.pull_error != redirect_cases[i].blocker ||
            !strstr(verdict.text, redirect_cases[i].text) || strstr(verdict.text, "secret"))
            fail_msg("row %zu: %s", i, verdict.text);
    }
}

static void test_nested_index_ends_the_pull(void **unused)
{
    const struct probe_http_observation web = {.next_pull_object = PROBE_JSON_PULL_MANIFEST};
    const struct probe_reply reply = {.status = 200};
    const struct probe_observation facts = {
        .params = &params, .step = PROBE_STEP_PULL_MANIFEST, .reply = &reply, .http = &web};
    struct probe_verdict verdict;

    (void)unused;
    assert_true(probe_verdict_evaluate(&facts, &verdict));
    assert_int_equal(verdict.outcome, PROBE_OUTCOME_SUCCESS);
}

static void test_blocker_is_reported_only_if_repeated(void **unused)
{
    static const bool occurred[] = {1, 0, 1, 1, 0}, reported[] = {0, 0, 0, 1, 0};
    struct probe_state state = {.params = params};
    const struct monotime now = {1};

    (void)unused;
    probe_health_reset(&state, true, now);
    for (size_t i = 0; i < ARRAY_SIZE(occurred); i++) {
        const struct probe_verdict verdict = {.outcome = PROBE_OUTCOME_SUCCESS,
                                              .pull_error =
                                                  occurred[i] ? PROBE_PULL_ERROR_CERT_NAME_MISMATCH
                                                              : PROBE_PULL_ERROR_NONE};

        probe_health_record_attempt(&state, &verdict, now, now);
        assert_int_equal(state.pull_error == PROBE_PULL_ERROR_CERT_NAME_MISMATCH, reported[i]);
        assert_int_equal(state.health, PROBE_HEALTH_UP);
    }
}

static void test_token_server_outage_is_a_blocker(void **unused)
{
    static const struct {
        enum probe_transfer_result transfer;
        int status;
        enum probe_pull_error blocker;
    } rows[] = {
        {PROBE_TRANSFER_CONNECTION_REFUSED, 0, PROBE_PULL_ERROR_TOKEN_SERVER},
        {PROBE_TRANSFER_TIMEOUT, 0, PROBE_PULL_ERROR_TOKEN_SERVER},
        {DONE, 503, PROBE_PULL_ERROR_TOKEN_SERVER},
        {DONE, 401, PROBE_PULL_ERROR_NONE},
        {PROBE_TRANSFER_TLS_ERROR, 0, PROBE_PULL_ERROR_NONE},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_http_observation http = {.credential_state = PROBE_HTTP_CREDENTIALS_LOADED};
        const struct probe_observation facts = {.params = &params,
                                                .step = PROBE_STEP_GET_TOKEN,
                                                .transfer = rows[i].transfer,
                                                .detail = "",
                                                .reply =
                                                    &(struct probe_reply){.status = rows[i].status},
                                                .http = &http};
        struct probe_verdict verdict;

        assert_true(probe_verdict_evaluate(&facts, &verdict));
        assert_int_equal(verdict.outcome, PROBE_OUTCOME_SUCCESS);
        assert_int_equal(verdict.pull_error, rows[i].blocker);
        /* A cached token does not hide the outage. */
        http.token_state = PROBE_HTTP_TOKEN_VALID;
        assert_int_equal(probe_verdict_evaluate(&facts, &verdict),
                         rows[i].blocker != PROBE_PULL_ERROR_NONE);
        assert_int_equal(verdict.pull_error, rows[i].blocker);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finds_next_digest_in_manifest),
        cmocka_unit_test(test_classifies_redirect_targets),
        cmocka_unit_test(test_drops_own_login_from_relative_redirect),
        cmocka_unit_test(test_token_server_outage_is_a_blocker),
        cmocka_unit_test(test_redirect_verdicts),
        cmocka_unit_test(test_nested_index_ends_the_pull),
        cmocka_unit_test(test_blocker_is_reported_only_if_repeated),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
