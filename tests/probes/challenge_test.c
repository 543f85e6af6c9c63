/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the parsing of well-formed and malformed WWW-Authenticate headers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/http/challenge.h"

#define NONE   PROBE_AUTH_SCHEME_NONE
#define BASIC  PROBE_AUTH_SCHEME_BASIC
#define BEARER PROBE_AUTH_SCHEME_BEARER

static const struct {
    const char *description, *text;
    enum probe_auth_scheme scheme;
    const char *realm, *service;
} rows[] = {
    {"nothing", "", NONE, "", ""},
    {"a registry with a password file", "Basic realm=\"lab\"", BASIC, "lab", ""},
    {"a registry with a token server",
     "Bearer realm=\"https://auth/token\",service=\"registry\",scope=\"repository:a:pull\"", BEARER,
     "https://auth/token", "registry"},
    {"blanks and case", "bEARER  Realm = \"r\" ,\tSERVICE=s", BEARER, "r", "s"},
    {"Bearer before Basic", "Basic realm=\"a\", Bearer realm=\"b\"", BEARER, "b", ""},
    {"in whatever order", "Bearer realm=\"b\", Basic realm=\"a\"", BEARER, "b", ""},
    {"others are passed over", "Negotiate, Digest nonce=\"x\", Basic realm=\"a\"", BASIC, "a", ""},
    {"token68 is no parameter of ours", "NTLM TlRMTVNTUAAC==, Basic realm=\"a\"", BASIC, "a", ""},
    {"11.2 quoted pairs", "Bearer realm=\"a\\\"b\\\\c\"", BEARER, "a\"b\\c", ""},
    {"a comma within quotes", "Bearer realm=\"a,Basic\"", BEARER, "a,Basic", ""},
    {"no second quote", "Bearer service=\"s\", realm=\"a", BEARER, "", "s"},
    {"a backslash at the end", "Bearer realm=\"a\\", BEARER, "", ""},
    {"parameters without a scheme", "realm=\"a\"", NONE, "", ""},
    {"garbage", "\"\"=,;", NONE, "", ""},
};

static void test_parses_challenges(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_auth_challenge got;

        probe_challenge_parse_www_authenticate(rows[i].text, &got);
        if (got.scheme != rows[i].scheme || strcmp(got.realm, rows[i].realm) != 0 ||
            strcmp(got.service, rows[i].service) != 0)
            fail_msg("%s: %d \"%s\" \"%s\"", rows[i].description, (int)got.scheme, got.realm,
                     got.service);
    }
}

/* An overlong realm is dropped, because a truncated URL would be a different URL. */
static void test_drops_overlong_realm(void **unused)
{
    char text[PROBE_AUTH_CHALLENGE_REALM_BYTES + 40];
    struct probe_auth_challenge got;

    (void)unused;
    memset(text, 'a', sizeof(text));
    memcpy(text, "Bearer realm=\"", strlen("Bearer realm=\""));
    memcpy(text + sizeof(text) - 2, "\"", 2);
    probe_challenge_parse_www_authenticate(text, &got);
    assert_int_equal(got.scheme, BEARER);
    assert_string_equal(got.realm, "");
}

static const struct {
    /* Expected error text; NULL if the realm is valid. */
    const char *realm, *registry_url, *expected;
} realm_cases[] = {
    {"https://auth/token", "https://h", NULL},
    {"https://auth/token?a=b", "http://h", NULL},
    {"http://auth", "http://h", NULL},
    {"http://auth", "https://h", "uses http instead"},
    {"", "http://h", "not an http(s) URL"},
    {"lab", "http://h", "not an http(s) URL"},
    {"file:///etc/passwd", "http://h", "not an http(s) URL"},
    {"https://a b", "http://h", "not an http(s) URL"},
    {"https://a\r\nX: y", "http://h", "not an http(s) URL"},
    {"https:///x", "http://h", "no host"},
    {"https://me:secret@auth", "http://h", "user"},
};

static void test_rejects_invalid_realms(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(realm_cases); i++) {
        struct probe_auth_challenge challenge = {.scheme = BEARER};
        const char *got;

        memcpy(challenge.realm, realm_cases[i].realm, strlen(realm_cases[i].realm) + 1);
        got = probe_challenge_validate_realm(&challenge, realm_cases[i].registry_url);
        if ((got == NULL) != (realm_cases[i].expected == NULL) ||
            (got != NULL && strstr(got, realm_cases[i].expected) == NULL))
            fail_msg("%s: %s", realm_cases[i].realm, got != NULL ? got : "no mistake");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parses_challenges),
        cmocka_unit_test(test_drops_overlong_realm),
        cmocka_unit_test(test_rejects_invalid_realms),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
