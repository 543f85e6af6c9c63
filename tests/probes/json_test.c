/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the extraction of tokens, Harbor components and JSON pointer values from valid and invalid
 * bodies.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/json.h"

#define MATCHES   PROBE_HTTP_BODY_MATCHES
#define MALFORMED PROBE_HTTP_BODY_INVALID_JSON
#define MISSING   PROBE_HTTP_BODY_JSON_MEMBER_MISSING
#define DIFFERS   PROBE_HTTP_BODY_JSON_VALUE_MISMATCH

static const struct {
    const char *description, *body, *pointer, *value;
    enum probe_http_body_check expected;
    const char *found;
} pointer_cases[] = {
    {"a text", "{\"status\":\"up\"}", "/status", "up", MATCHES, "up"},
    {"anything", "{\"status\":\"up\"}", "/status", "", MATCHES, "up"},
    {"another text", "{\"status\":\"down\"}", "/status", "up", DIFFERS, "down"},
    {"a number", "{\"n\":5}", "/n", "5", MATCHES, "5"},
    {"a truth", "{\"ok\":true}", "/ok", "true", MATCHES, "true"},
    {"null is there", "{\"ok\":null}", "/ok", "null", MATCHES, "null"},
    {"an element", "[{\"a\":1},{\"a\":2}]", "/1/a", "2", MATCHES, "2"},
    {"6901 section 4: ~1 is /", "{\"a/b\":\"x\"}", "/a~1b", "x", MATCHES, "x"},
    {"an object as JSON", "{\"a\":{\"b\":1}}", "/a", "{\"b\":1}", MATCHES, "{\"b\":1}"},
    {"nothing there", "{\"a\":1}", "/b", "", MISSING, ""},
    {"nothing in a text", "{\"a\":\"b\"}", "/a/b", "", MISSING, ""},
    {"no JSON", "<html>", "/a", "", MALFORMED, ""},
    {"empty", "", "/a", "", MALFORMED, ""},
    {"cut", "{\"a\":", "/a", "", MALFORMED, ""},
    {"more behind it", "{\"a\":1} x", "/a", "", MALFORMED, ""},
    {"a line's end behind it", "{\"a\":1}\r\n", "/a", "1", MATCHES, "1"},
    {"too deep", "[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]", "/0", "", MALFORMED, ""},
    {"what steers terminals", "{\"a\":\"\\u001b[2J\"}", "/a", "x", DIFFERS, "?[2J"},
};

static void test_matches_json_pointer_values(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(pointer_cases); i++) {
        struct probe_expected_response criteria = {.header = ""};
        char found[PROBE_JSON_VALUE_TEXT_BYTES];
        enum probe_http_body_check got;

        memcpy(criteria.json_pointer, pointer_cases[i].pointer,
               strlen(pointer_cases[i].pointer) + 1);
        memcpy(criteria.json_value, pointer_cases[i].value, strlen(pointer_cases[i].value) + 1);
        got = probe_json_check_value(pointer_cases[i].body, strlen(pointer_cases[i].body),
                                     &criteria, found);
        if (got != pointer_cases[i].expected || strcmp(found, pointer_cases[i].found) != 0)
            fail_msg("%s: %d, \"%s\"", pointer_cases[i].description, (int)got, found);
    }
}

#define HARBOR_PREFIX   "{\"status\":\"unhealthy\",\"components\":["
#define HEALTHY(name)   "{\"name\":\"" name "\",\"status\":\"healthy\"}"
#define UNHEALTHY(name) "{\"name\":\"" name "\",\"status\":\"unhealthy\",\"error\":\"gone\"}"

static const struct {
    const char *description, *body, *component;
    enum probe_http_body_check expected;
    const char *unhealthy;
} harbor_cases[] = {
    {"all are well", HARBOR_PREFIX HEALTHY("core") "," HEALTHY("redis") "]}", "", MATCHES, ""},
    {"one is not", HARBOR_PREFIX HEALTHY("core") "," UNHEALTHY("redis") "]}", "", DIFFERS,
     "redis (gone)"},
    {"two are not", HARBOR_PREFIX UNHEALTHY("core") "," UNHEALTHY("redis") "]}", "", DIFFERS,
     "core (gone), redis"},
    {"a long error keeps its cause",
     HARBOR_PREFIX
     "{\"name\":\"registry\",\"error\":\"failed to check health: Get "
     "\\\"http://127.0.0.1:5000/\\\": dial tcp 127.0.0.1:5000: connect: connection refused\"}]}",
     "", DIFFERS, "registry (.../\": dial tcp 127.0.0.1:5000: connect: connection refused)"},
    {"one that does not count", HARBOR_PREFIX HEALTHY("core") "," UNHEALTHY("redis") "]}", "core",
     MATCHES, ""},
    {"one that there is not", HARBOR_PREFIX HEALTHY("core") "]}", "trivy", MISSING, "trivy"},
    {"no status at all", HARBOR_PREFIX "{\"name\":\"core\"}]}", "", DIFFERS, "core"},
    {"no components", HARBOR_PREFIX "]}", "", MISSING, ""},
    {"another JSON", "{\"status\":\"healthy\"}", "", MISSING, ""},
    {"components of another kind", "{\"components\":{\"a\":1}}", "", MISSING, ""},
    {"elements of another kind", "{\"components\":[1,\"a\",null]}", "", DIFFERS, "?, ?, ?"},
    {"a web page", "<html>", "", MALFORMED, ""},
};

static void test_lists_unhealthy_harbor_components(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(harbor_cases); i++) {
        struct probe_params params = {.type = PROBE_TYPE_HARBOR};
        char unhealthy[PROBE_JSON_VALUE_TEXT_BYTES];
        enum probe_http_body_check got;

        if (harbor_cases[i].component[0] != '\0') {
            params.harbor_components_bytes = strlen(harbor_cases[i].component) + 1;
            memcpy(params.harbor_components, harbor_cases[i].component,
                   params.harbor_components_bytes);
        }
        got = probe_json_check_harbor_health(harbor_cases[i].body, strlen(harbor_cases[i].body),
                                             &params, unhealthy);
        if (got != harbor_cases[i].expected || strcmp(unhealthy, harbor_cases[i].unhealthy) != 0)
            fail_msg("%s: %d, \"%s\"", harbor_cases[i].description, (int)got, unhealthy);
    }
}

static const struct {
    const char *description, *body, *token; /* NULL if no token must be found. */
    int lifetime_s;
} token_cases[] = {
    {"as the specification has it", "{\"token\":\"a.b-c_d\",\"expires_in\":300}", "a.b-c_d", 300},
    {"as OAuth has it", "{\"access_token\":\"x==\"}", "x==", 60},
    {"the first one counts", "{\"token\":\"a\",\"access_token\":\"b\"}", "a", 60},
    {"a life without end is a day", "{\"token\":\"a\",\"expires_in\":99999999999}", "a", 86400},
    {"a life that is over", "{\"token\":\"a\",\"expires_in\":-1}", "a", 0},
    {"a life of another kind", "{\"token\":\"a\",\"expires_in\":\"x\"}", "a", 60},
    {"no token", "{\"expires_in\":300}", NULL, 0},
    {"an empty one", "{\"token\":\"\"}", NULL, 0},
    {"one that breaks a header", "{\"token\":\"a\\r\\nX: y\"}", NULL, 0},
    {"one with a NUL", "{\"token\":\"a\\u0000b\"}", "a", 60},
    {"a number", "{\"token\":5}", NULL, 0},
    {"a list", "[\"token\"]", NULL, 0},
    {"no JSON", "token", NULL, 0},
};

static void test_parses_token_and_lifetime(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(token_cases); i++) {
        char token[PROBE_JSON_BEARER_TOKEN_BYTES];
        int lifetime_s = 0;
        const bool got = probe_json_parse_bearer_token(
            token_cases[i].body, strlen(token_cases[i].body), token, &lifetime_s);

        if (got != (token_cases[i].token != NULL) || lifetime_s != token_cases[i].lifetime_s ||
            (got && strcmp(token, token_cases[i].token) != 0))
            fail_msg("%s: %s, %d s", token_cases[i].description, got ? token : "none", lifetime_s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_matches_json_pointer_values),
        cmocka_unit_test(test_lists_unhealthy_harbor_components),
        cmocka_unit_test(test_parses_token_and_lifetime),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
