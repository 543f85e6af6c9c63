/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the client check's requests and results for scripted responses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/strbuf.h"
#include "transaction_script.h"

/* clang-format off */
#define API        "|Docker-Distribution-Api-Version: registry/2.0"
#define HTML       "|Content-Type: text/html"
#define REALM(url) "|WWW-Authenticate: Bearer realm=\"" url "\""
#define BEARER     "401" REALM("https://r/token")
#define BASIC      "401|WWW-Authenticate: Basic realm=x"
#define LOGIN      BEARER "|key\n200|token\n"
#define PULL       LOGIN "200|image\n200\n"
#define UPLOAD     "/v2/regha/any/blobs/uploads/1"
#define AT(origin) "202|Location: " origin UPLOAD "?_state=secret\n"
#define MISSING    "404|{\"errors\":[{\"code\":\"MANIFEST_UNKNOWN\"}]}"
#define HOP        "307|Location: /x\n"
#define ANONYMOUS  .url = "https://r", .image = "a:1"
#define USER       ANONYMOUS, .user = "u"
#define PLAIN      .url = "http://r", .user = "u", .options.allows_plain_login = true
#define PUSHER     USER, .upload_token = "t"
#define THOROUGH   PUSHER, .options.tests_proxy_rules = true
#define OWN        THOROUGH, .options.excuses_refusals = true
#define CODE(code) "|{\"errors\":[{\"code\":\"" code "\"}]}"
#define TO_S3      LOGIN "200|image\n307|Location: https://s3/b\n"
#define AT_VIPS    PUSHER, .vips = {{{AF_INET, 32, {10, 0, 0, 1}}, {AF_INET, 32, {10, 0, 0, 2}}}, 2}
#define OWN_AT_VIPS AT_VIPS, .options.excuses_refusals = true
#define PROXIED    PUSHER, .own_challenge = "own"
#define WITH_ROLES PROXIED, .own_key_id = "a1"
#define OWN_BEARER BEARER ",service=\"own\"|key\n"
#define AFTER_401  "\n200|token\n200|image\n200\n" AT("") AT("") "204"
#define NO_ROLES   .options.uploads_with_login = true
#define UPLOADED   PULL AT("") AT("") "204\n"

static const struct row {
    struct probe_check_params params;
    const char *responses;
    const char *states;  /* For each step: + works, ! fails, ? is not verified. */
    const char *excerpt; /* Of the requests, as "[VIP: ]METHOD URL TRUST SECRET", and the summary. */
} rows[] = {
    {{PUSHER}, PULL AT("") AT("https://r:443") "204", "++++++++",
     "GET https://r/v2/ - -\nGET https://r/token?scope=repository%3Aa%3Apull key password\n"
     "GET https://r/v2/a/manifests/1 key pull\nGET https://r/v2/a/blobs/sha256:1 key pull\n"
     "POST https://r/v2/regha/any/blobs/uploads/ key upload\nPATCH https://r" UPLOAD "?_state=secret key upload\n"
     "DELETE https://r" UPLOAD "?_state=secret key upload\nPulls and pushes work at https://r"},
    {{USER, .skip_reason = "why"}, "", "????????", "are not verified at https://r (name: why)"},
    {{USER}, "dns", "!???????", "Pulls and pushes fail at https://r (name: cannot resolve"},
    {{USER}, "local", "????????", "cannot run"},
    {{USER}, "timeout|connecting", "+!??????", "connection: timeout"},
    {{USER}, "tls", "++!?????", "TLS failed"},
    {{USER}, BEARER "|key|expired", "++!?????", "the certificate expired"},
    {{USER}, "403|key|Server: nginx", "+++!????", "challenge: HTTP 403 from nginx"},
    {{USER}, "200|key" HTML "|<html>", "+++!????", "unusable response"},
    {{USER}, "200|key" HTML API "\n200|image\n200", "+++++++?", "Pulls work"},
    {{USER}, "200|key" HTML "|{}\n200|image\n200", "+++++++?", "Pulls work"},
    {{USER}, "401|key", "+++!????", "HTTP 401"},
    {{USER}, BASIC "|key" REALM("https://r/token") ",service=regha-issuer", "+++!????", "additional Basic"},
    {{USER}, "429|key", "+++?????", "HTTP 429"},
    {{USER, .address = "10.0.0.1"}, PULL, "?++++++?", "are not verified"},

    {{USER}, BEARER "\n" BEARER "\n401", "++++!???", "pull ca password"},
    {{USER}, BEARER "|key\nwrong-key\n200|token\n200|image\nwrong-key\n200", "+++++++?",
     "pull ca password\nGET https://r/v2/a/manifests/1 key pull\n"},
    {{PUSHER}, PULL AT("") "wrong-key\n" AT("") "204", "++++++++", "?_state=secret ca upload\nDELETE"},
    {{USER}, BEARER "|key\nwrong-key\ntls", "++++!???", "wrong TLS key"},
    {{USER}, LOGIN "wrong-key\ntimeout", "+++++!??", "manifest: timeout"},
    {{USER}, "401" REALM("https://forged/") "\n" BEARER "\n401", "++++!???", "GET https://r/token"},
    {{PUSHER}, BEARER "\ntls\n" BEARER "\n200|token", "++?+????", "pull - -\nPulls"},
    {{PUSHER}, BASIC "\ntls\n" BASIC, "++?+????", "/v2/ - -\nPulls"},
    {{USER}, "401|key" REALM("https://other/") "\ntls", "++++????", "pull ca password"},
    {{USER}, "401|key" REALM("https://r:5002/token") ",service=regha-issuer\nrefused", "++++!???", "key password"},
    {{USER}, "401|key" REALM("http://r/token"), "++++!???", "http instead of https"},
    {{USER}, "401|key" REALM("https://localhost/token"), "++++!???", "loopback"},
    {{USER, .token_server = ""}, "401|key" REALM("https://other/"), "++++!???", "trusted token server"},
    {{USER, .token_server = "https://a https://b"}, "401|key" REALM("https://b/") "\n401", "++++!???", "ca password"},
    {{USER, .token_server = "https://a https://b"}, "401|key" REALM("https://b:1/"), "++++!???", "trusted token server"},
    {{USER}, BEARER "|key\n302|Location: https://other/", "++++????", "sent to https://r/token: unusable"},
    {{USER}, BEARER "|key\n200|token|expired", "++++!???", "token: the certificate expired"},
    {{USER}, BEARER "|key\n200", "++++!???", "unusable"},
    {{.url = "https://r/", .user = "u"}, LOGIN, "+++++???", "GET https://r/token key password"},
    {{.url = "http://r", .user = "u", .upload_token = "t"}, BASIC, "++++????", "plain HTTP"},
    {{.url = "http://r", .user = "u", .options.allows_plain_login = true}, BASIC "\n200", "+++++???", "- password"},
    {{PLAIN}, "401" REALM("http://r:5002/") "\n200|token", "+++++???", "5002/ ca password"},
    {{PLAIN}, "401" REALM("http://forged/") "\n200|token", "++++????", "forged/ - -\nPulls"},
    {{PLAIN}, "401" REALM("https://forged/") "\n401", "++++????", "forged/ - -\nPulls"},
    {{PLAIN}, "308|Location: https://r/v2/", "+++?????", "HTTP 308"},
    {{ANONYMOUS}, LOGIN "401", "+++++???", "needs a login"},

    {{USER}, LOGIN "401", "+++++!??", "manifest: HTTP 401"},
    {{USER}, LOGIN MISSING, "+++++???", "no image a:1"},
    {{USER, .options.requires_image = true}, LOGIN MISSING, "+++++!??", "no image a:1"},
    {{USER, .options.hides_image = true}, LOGIN MISSING, "+++++???", "no image of the configured"},
    {{USER}, LOGIN "404", "+++++!??", "HTTP 404"},
    {{USER}, LOGIN "200", "+++++!??", "unusable"},
    {{USER}, LOGIN "200|index\n200|image\n200", "+++++++?", "/manifests/sha256:1"},
    {{USER}, LOGIN "200|index\n" MISSING, "+++++!??", "MANIFEST_UNKNOWN"},
    {{USER}, LOGIN "200|image\n200|corrupt", "++++++!?", "does not match"},
    {{USER}, LOGIN "200|image\n307|Location: https://s3/b?secret\n403", "++++++!?", "sent to https://s3: HTTP 403"},
    {{USER}, LOGIN "200|image\n307|Location: http://r/b\n307|Location: https://r/c\n200", "+++++++?",
     "GET http://r/b - -\nGET https://r/c - -"},
    {{USER}, LOGIN "200|image\n307|Location: http://s3/b\n200", "+++++++?", "; containerd refuses the redirect"},
    {{PUSHER, .options.has_plain_redirect = true}, LOGIN MISSING "\n405" API, "+++++???", "; containerd refuses"},
    {{USER}, LOGIN "200|image\n307|Location: http://127.0.0.1/b", "++++++!?", "loopback"},
    {{USER}, LOGIN HOP HOP HOP HOP HOP HOP HOP HOP HOP HOP HOP, "+++++!??", "too many"},
    {{USER, .options.avoids_notifications = true}, LOGIN "304" API, "++++++??", "Pulls work"},
    {{USER, .options.avoids_notifications = true}, LOGIN "304", "++++++??", "Pulls work"},
    {{USER, .options.avoids_notifications = true}, LOGIN "200|image", "++++++??", "Pulls work"},
    {{USER, .options.avoids_notifications = true}, LOGIN "200" HTML "|<html>", "+++++!??", "unusable"},
    {{USER, .options = {.avoids_notifications = true, .may_redirect = true}}, LOGIN "304" API, "++++++??",
     "are not verified at https://r (blob"},
    {{.url = "http://r", .options.reads_catalog = true}, "200\n200" API, "++++++??", "Pulls work"},
    {{.url = "http://r", .options.reads_catalog = true}, "200\n200", "++++++??", "Pulls work"},
    {{.url = "http://r", .options.reads_catalog = true}, "200\n200" HTML "|<html>", "+++++!??", "unusable"},
    {{.url = "http://r", .options.reads_catalog = true}, "200\n500" API, "+++++!??", "Pulls fail"},

    {{PUSHER, .options.is_read_only = true}, PULL, "+++++++?", "read-only"},
    {{PUSHER}, PULL "405" API, "+++++++?", "read-only"},
    {{PUSHER}, PULL "405", "+++++++!", "Pulls work at https://r; pushes fail (upload: HTTP 405 for POST)"},
    {{PUSHER}, PULL "202", "+++++++!", "Location"},
    {{PUSHER}, PULL AT("") "413\n204", "+++++++!", "DELETE"},
    {{PUSHER}, PULL AT("") AT("") "403", "++++++++", "pushes work"},
    {{PUSHER}, PULL AT("https://old") "dns\n204", "+++++++!", "GET https://old" UPLOAD " - -\nDELETE https://r/"},
    {{PUSHER}, PULL AT("https://alias") "401\n204", "+++++++?", "another origin"},
    {{ANONYMOUS}, "200|key\n200|image\n200", "+++++++?", "(upload: not part of this check)"},
    {{ANONYMOUS, NO_ROLES}, "200|key\n200|image\n200\n" AT("") AT("") "204", "++++++++",
     "uploads/ key -\nPATCH https://r" UPLOAD "?_state=secret key -\nDELETE https://r" UPLOAD "?_state=secret key -\n"
     "Pulls work at https://r; pushes work"},
    {{ANONYMOUS, NO_ROLES}, "200|key\n200|image\n200\n500" API, "+++++++!", "pushes fail (upload: HTTP 500 for POST)"},
    {{ANONYMOUS, NO_ROLES, .options.is_read_only = true}, "200|key\n200|image\n200", "+++++++?", "read-only"},
    {{USER, NO_ROLES}, BASIC "|key\n200\n200|image\n200\n" AT("") AT("") "204", "++++++++",
     "uploads/ key password\nPATCH https://r" UPLOAD "?_state=secret key password\nDELETE"},
    {{USER, NO_ROLES}, BASIC "|key\n200\n200|image\n200\n" AT("https://other") "401\n204", "+++++++?",
     "GET https://other" UPLOAD " - -\nDELETE https://r/"},
    {{USER, NO_ROLES}, BASIC "\ntls\n" BASIC, "++?+????", "/v2/ - -\nPulls"},
    {{ANONYMOUS, NO_ROLES}, BASIC "|key", "++++????", "/v2/ - -\nPulls"},
    {{USER, NO_ROLES}, PULL, "+++++++?", "the check has no token for it"},
    {{THOROUGH}, UPLOADED "404\n400", "++++++++", "PUT https://r/v2/regha/any/manifests/sha256:000"},
    {{THOROUGH}, UPLOADED "200", "+++++++!", "unusable response with HTTP 200 for HEAD"},
    {{THOROUGH}, UPLOADED "404\n403", "+++++++!", "HTTP 403 for PUT"},

    {{OWN}, "403|key", "+++!????", "HTTP 403"},
    {{OWN}, "reset", "++?!????", "fail"},
    {{OWN}, BEARER "|key\n502", "++++!???", "HTTP 502"},
    {{OWN}, BEARER "|key\nrefused", "++++!???", "connection refused"},
    {{OWN}, BASIC "|key\n401", "++++????", "login: clients are sent to https://r/v2/: HTTP 401"},
    {{OWN, .options.requires_login = true}, BEARER "|key\n401", "++++!???", "HTTP 401"},
    {{OWN, .options.requires_login = true}, LOGIN "403\n403", "+++++???", "HTTP 403"},
    {{OWN, .options.requires_image = true}, LOGIN "403\n403", "+++++!??", "HTTP 403"},
    {{OWN}, LOGIN BEARER ",error=\"insufficient_scope\"\n403", "+++++???", "HTTP 401"},
    {{OWN}, LOGIN BEARER ",error=\"invalid_token\"\n" BEARER, "+++++!?!", "HTTP 401"},
    {{OWN}, LOGIN "200|reset\n500", "+++++!?!", "Pulls and pushes fail"},
    {{OWN}, LOGIN "403\ntimeout", "+++++?\?!", "pushes fail"},
    {{OWN}, LOGIN "200|image\n404" CODE("BLOB_UNKNOWN") "\n404" CODE("NAME_UNKNOWN"), "++++++!?", "BLOB_UNKNOWN"},
    {{OWN}, TO_S3 "403|<Error><Code>AccessDenied</Code>\n403", "++++++??", "AccessDenied"},
    {{OWN}, TO_S3 "403|<Error><Code>SignatureDoesNotMatch</Code>\n403", "++++++!?", "Signature"},
    {{OWN}, TO_S3 "404\n403", "++++++!?", "HTTP 404"},
    {{OWN}, PULL "302|Location: https://portal/", "+++++++?", "HTTP 302"},
    {{OWN}, PULL AT("") "404" CODE("BLOB_UPLOAD_UNKNOWN") "\n204", "+++++++!", "HTTP 404"},
    {{OWN}, PULL AT("") "413\n204", "+++++++!", "HTTP 413"},
    {{OWN}, PULL AT("https://old") "403\n204", "+++++++!", "sent to https://old"},

    {{AT_VIPS}, BEARER "|key|vip2" AFTER_401, "++++++++", "/v2/ - -\n10.0.0.2: GET https://r/token"},
    {{AT_VIPS}, BASIC "|key\n" BEARER "|key|vip" AFTER_401, "?+++++++", "/v2/ - -\n10.0.0.1: GET https://r/v2/ - -\n"},
    {{AT_VIPS}, "200|key\n401|key|vip", "?++!????", "challenge: HTTP 401"},
    {{AT_VIPS}, "401|key\n" BEARER "|key|vip" AFTER_401, "?+++++++", "(name: leads to another host"},
    {{AT_VIPS}, "404|key", "+++!????", "challenge: HTTP 404"},
    {{AT_VIPS}, "200|key" HTML "|<html>", "+++!????", "unusable response"},
    {{OWN_AT_VIPS}, BEARER "|key\n403|key|vip", "?++?????", "are not verified"},
    {{OWN_AT_VIPS}, BEARER "|key\ntimeout|connecting", "????????", "are not verified"},
    {{OWN_AT_VIPS}, BEARER "|key\n502|key|vip", "?++!????", "challenge: HTTP 502"},
    {{OWN_AT_VIPS}, "403|key|vip", "+++!????", "challenge: HTTP 403"},
    {{OWN}, BEARER "|key\n400|{\"error\":\"invalid_grant\"}", "++++????", "are not verified"},
    {{AT_VIPS}, BASIC "\ntls\n" BASIC "\n" BEARER "|key|vip" AFTER_401, "?+++++++", "key password"},
    {{AT_VIPS}, BASIC "|vip\n" BASIC "\nrefused", "?!??????", "ca -\n10.0.0.1: GET https://r/v2/ - -\n"},
    {{AT_VIPS}, "no-route", "+!??????", "fail"},
    {{AT_VIPS}, "502|key", "+++!????", "HTTP 502"},
    {{PROXIED}, BEARER ",service=\"own\"|key" AFTER_401, "++++++++", "Pulls and pushes work"},
    {{PROXIED}, BEARER ",service=\"owner\"|key", "+++?????", "does not lead to this cluster"},
    {{PROXIED}, BASIC "|key", "+++?????", "does not lead to this cluster"},
    {{PROXIED}, "200|key", "+++?????", "does not lead to this cluster"},
    {{PROXIED}, "401|key" API, "+++!????", "HTTP 401"},
    {{WITH_ROLES}, OWN_BEARER "401|X-Regha-Key-Id: a1" AFTER_401, "++++++++", "key -\nGET https://r/token"},
    {{WITH_ROLES}, OWN_BEARER "200|token|X-Regha-Key-Id: a1" AFTER_401, "++++++++", "key password"},
    {{WITH_ROLES}, OWN_BEARER "401|X-Regha-Key-Id: a12", "++++????", "key -\nPulls"},
    {{WITH_ROLES}, OWN_BEARER "200|token", "++++????", "or the proxy removes x-regha-key-id"},
    {{WITH_ROLES}, OWN_BEARER "502", "++++!???", "HTTP 502"},
};
/* clang-format on */

static void run_row(struct probe_transaction *transaction, const struct row *row)
{
    static const char *const trusts[] = {"-", "key", "ca"};
    static const char *const secrets[] = {"-", "password", "pull", "upload"};
    const struct probe_transaction_request *request = &transaction->request;
    char script[1024], text[4096], states[PROBE_CHECK_STEP_COUNT + 1] = "", *rest = script;
    struct strbuf log = strbuf_from_buffer(text, sizeof(text));

    snprintf(script, sizeof(script), "%s", row->responses);
    assert_null(probe_transaction_begin(transaction, &row->params));
    while (transaction->phase != PROBE_PHASE_DONE && rest && rest[0] != '\0') {
        if (transaction->vip.family != 0)
            strbuf_format(&log, "10.0.0.%u: ", transaction->vip.bytes[3]);
        strbuf_format(&log, "%s %s %s %s\n", request->method ? request->method : "GET",
                      request->url, trusts[request->trust], secrets[request->secret]);
        script_respond(transaction, strsep(&rest, "\n"));
    }
    for (size_t i = 0; i < PROBE_CHECK_STEP_COUNT; i++) {
        states[i] = "?+!"[transaction->result.steps[i].state];
        assert_null(strstr(transaction->result.steps[i].text, "secret"));
    }
    strbuf_add(&log, probe_check_result_summarize(&transaction->result).text);
    if (transaction->phase != PROBE_PHASE_DONE || (rest && rest[0] != '\0') ||
        strcmp(states, row->states) != 0 || !strstr(text, row->excerpt))
        fail_msg("%s\nled to %s:\n%s", row->responses, states, text);
}

static void responses_decide_requests_and_results(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        run_row(&(struct probe_transaction){.phase = PROBE_PHASE_CONTACT}, &rows[i]);
}

static struct probe_check_result get_result(struct row row)
{
    struct probe_transaction transaction = {.phase = PROBE_PHASE_CONTACT};

    run_row(&transaction, &row);
    return transaction.result;
}

static void only_a_redirect_that_leaves_tls_is_reported(void **state)
{
    const struct row encrypted = {{USER}, TO_S3 "200", "+++++++?", ""};
    const struct row plain = {{.url = "http://r", .image = "a:1"},
                              "200\n200|image\n307|Location: http://s3/b\n200",
                              "+++++++?",
                              ""};

    (void)state;
    assert_false(get_result(encrypted).has_plain_redirect);
    assert_false(get_result(plain).has_plain_redirect);
}

static void configured_read_only_mode_is_no_suspension(void **state)
{
    const struct row configured = {{PUSHER, .options.is_read_only = true}, PULL, "+++++++?", ""};
    const struct row suspended = {{PUSHER}, PULL "405" API, "+++++++?", ""};

    (void)state;
    assert_false(get_result(configured).has_suspended_pushes);
    assert_true(get_result(suspended).has_suspended_pushes);
}

static void refusal_of_the_check_is_not_verified(void **state)
{
    static const char *const refusals[] = {"401",
                                           "401" HTML,
                                           "401" API CODE("UNAUTHORIZED"),
                                           "403",
                                           "403" API CODE("DENIED"),
                                           "404" HTML "|<html>",
                                           "404" API,
                                           "405",
                                           "410",
                                           "reset"};
    static const struct {
        const char *before, *after, *states;
    } places[] = {{BEARER "|key\n", "", "++++????"},
                  {LOGIN, "\n" AT("") AT("") "204\n404\n400", "+++++??+"},
                  {LOGIN "200|image\n", "\n403", "++++++??"},
                  {PULL, "", "+++++++?"},
                  {PULL AT(""), "\n204", "+++++++?"},
                  {UPLOADED "404\n", "", "+++++++?"}};
    char script[1024];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(places); i++)
        for (size_t j = 0; j < ARRAY_SIZE(refusals); j++) {
            const struct row row = {{OWN}, script, places[i].states, "not verified"};

            snprintf(script, sizeof(script), "%s%s%s", places[i].before, refusals[j],
                     places[i].after);
            run_row(&(struct probe_transaction){.phase = PROBE_PHASE_CONTACT}, &row);
        }
}

static void only_verified_challenge_is_reused_with_password(void **state)
{
#define AGAIN USER, .options.reuses_challenge = true
    static const struct row runs[] = {
        {{AGAIN}, PULL, "+++++++?", "GET https://r/v2/ "},
        {{AGAIN}, "301|key\n200|token\n200|image\n200", "+++++++?", "GET https://r/v2 "},
        {{AGAIN}, "404|key\n" PULL, "+++++++?", "GET https://r/v2/ "},
        {{USER}, BEARER "\ntls\n401" REALM("https://forged/") "\n401", "++?+????", "pull - -"},
        {{AGAIN}, "301\n401", "++?+????", "pull - -"},
        {{AGAIN}, "301|key\n401", "++++????", "pull - -"},
        {{AGAIN}, "301|key\n401", "++++????", "pull - -"},
    };
    struct probe_transaction transaction = {.phase = PROBE_PHASE_CONTACT};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(runs); i++)
        run_row(&transaction, &runs[i]);
}

static void malformed_images_are_refused(void **state)
{
    static const char *const images[] = {"", "a:", "a b", "../a", "host:5000/a:1", "a?b"};
    struct probe_transaction transaction = {.phase = PROBE_PHASE_CONTACT};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(images); i++) {
        const struct probe_check_params params = {.url = "https://r", .image = images[i]};

        assert_non_null(probe_transaction_begin(&transaction, &params));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(responses_decide_requests_and_results),
        cmocka_unit_test(only_a_redirect_that_leaves_tls_is_reported),
        cmocka_unit_test(configured_read_only_mode_is_no_suspension),
        cmocka_unit_test(refusal_of_the_check_is_not_verified),
        cmocka_unit_test(only_verified_challenge_is_reused_with_password),
        cmocka_unit_test(malformed_images_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
