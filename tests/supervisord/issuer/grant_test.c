/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what a line of the htpasswd file and a requested scope grant together. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/issuer/grant.h"

#define HASH "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"
#define ALL  "repository:team/app:pull,push,delete registry:catalog:*"

static struct issuer_desired_state settings = {.probe_repositories = "regha/probe,base/os"};

/* Returns "NAME:ACTION" for each grant. `line` is NULL for an anonymous client. */
static const char *grant_bytes(const char *line, const char *scope, size_t length)
{
    static char text[4096];
    struct strbuf out = strbuf_from_buffer(text, sizeof(text));
    struct issuer_scopes scopes = {.count = 0};
    struct htpasswd_entry user;
    const bool has_user = htpasswd_next(&line, &user) && htpasswd_is_bcrypt(&user);

    issuer_scope_parse(scope, length, &scopes);
    for (size_t i = 0; i < scopes.count; i++) {
        const unsigned actions =
            issuer_grant_decide(&settings, has_user ? &user : NULL, &scopes.items[i]);

        for (unsigned action = 1; action <= actions; action <<= 1)
            if (actions & action)
                strbuf_add_item(&out, " ", "%s:%s", scopes.items[i].name,
                                issuer_scope_get_action_name(action));
    }
    return text;
}

static const char *grant(const char *line, const char *scope)
{
    return grant_bytes(line, scope, strlen(scope));
}

static void test_each_role_gets_its_actions(void **state)
{
    (void)state;
    assert_string_equal(grant(NULL, ALL), "");
    assert_string_equal(grant("u:pull::" HASH, ALL), "team/app:pull");
    assert_string_equal(grant("u:push::" HASH, ALL), "team/app:pull team/app:push");
    assert_string_equal(grant("u:admin:*:" HASH, ALL),
                        "team/app:pull team/app:push team/app:delete");
    assert_string_equal(grant("u:" HASH, ALL),
                        "team/app:pull team/app:push team/app:delete catalog:*");
    assert_string_equal(grant("u:" HASH, "repository:a:push"), "a:push");
}

static void test_wildcard_action_is_limited_to_the_role(void **state)
{
    (void)state;
    assert_string_equal(grant("u:pull::" HASH, "repository:a:*"), "a:pull");
    assert_string_equal(grant("u:" HASH, "repository:catalog:*"),
                        "catalog:pull catalog:push catalog:delete");
    assert_string_equal(grant("u:admin:catalog:" HASH, "registry:catalog:*"), "");
}

static void test_patterns_match_whole_names(void **state)
{
    static const char *const matching[] = {"team/a", "team/a/b",    "base",
                                           "x-dev",  "a/b-dev-dev", "ab/c/d"};
    static const char *const others[] = {"team",   "teams/a", "my/team/a", "Team/a",
                                         "base/a", "bas",     "x-dev/a",   "ab/d/c"};
    const char *line = "u:pull:team/*,base,*-dev,a*/*/d:" HASH;
    char scope[64];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(matching); i++) {
        snprintf(scope, sizeof(scope), "repository:%s:pull", matching[i]);
        assert_string_equal(grant(line, scope), scope + strlen("repository:"));
    }
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        snprintf(scope, sizeof(scope), "repository:%s:pull", others[i]);
        assert_string_equal(grant(line, scope), "");
    }
}

static void test_odd_scopes_grant_nothing(void **state)
{
    static const char *const scopes[] = {"",
                                         ":",
                                         "::",
                                         "repository",
                                         "repository:",
                                         "repository::pull",
                                         "repository:a",
                                         "repository:a:",
                                         "repository:*:pull",
                                         "repository:team/*:pull",
                                         "repository:team/../x:pull",
                                         "repository:team/./x:pull",
                                         "repository:team//x:pull",
                                         "repository:/team:pull",
                                         "repository:team/:pull",
                                         "repository:team/a:b:pull",
                                         "repository:team/a\":pull",
                                         "repository:team/a\n:pull",
                                         "repository:team/%2e:pull",
                                         "repository:team/\xc3\xa4:pull",
                                         "repository:team/a,b:pull",
                                         "repository:a:PULL",
                                         "repository:a:pulls",
                                         "repository:a:**",
                                         "Repository:a:pull",
                                         "repository(x):a:pull",
                                         "registry:a:*",
                                         "registry:catalog:pull",
                                         "registry:catalog:*:*",
                                         "*:*:*"};
    static const char with_nul[] = "repository:team/a\0b:pull repository:a:pull\0";
    char scope[512];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(scopes); i++)
        assert_string_equal(grant("u:" HASH, scopes[i]), "");
    assert_string_equal(grant_bytes("u:" HASH, with_nul, sizeof(with_nul) - 1), "");
    snprintf(scope, sizeof(scope), "repository:%0256d:pull", 0);
    assert_string_equal(grant("u:" HASH, scope), "");
    assert_string_equal(grant("u:" HASH, "x  repository:Host:5000/a__b:,x,pull, "),
                        "Host:5000/a__b:pull");
}

static void test_damaged_lines_grant_nothing(void **state)
{
    static const char *const lines[] = {"u:pull:" HASH,  "u:Pull::" HASH,  "u:::" HASH,
                                        "u:root::" HASH, "u:pull:,:" HASH, "u:pull:a:b:" HASH,
                                        "#u:" HASH,      "u:pull::"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        assert_string_equal(grant(lines[i], ALL), "");
}

static void test_probes_only_pull_what_they_read(void **state)
{
    (void)state;
    assert_string_equal(
        grant("regha-probe:" HASH, ALL " repository:regha/probe:* repository:base/os:*"),
        "regha/probe:pull base/os:pull");
}

static void test_anonymous_pull_applies_to_all_clients(void **state)
{
    (void)state;
    settings.allows_anonymous_pull = true;
    assert_string_equal(grant(NULL, ALL), "team/app:pull");
    assert_string_equal(grant("u:push:other:" HASH, ALL), "team/app:pull");
    settings.allows_anonymous_pull = false;
}

static void test_anonymous_patterns_open_only_their_repositories(void **state)
{
    (void)state;
    strcpy(settings.anonymous_repositories, "public/*,catalog");
    assert_string_equal(grant(NULL, ALL " repository:public/a:*"), "public/a:pull");
    assert_string_equal(grant("u:pull:team/*:" HASH, ALL " repository:public/a:*"),
                        "team/app:pull public/a:pull");
    settings.anonymous_repositories[0] = '\0';
}

static void test_each_role_of_a_user_has_its_own_patterns(void **state)
{
    const char *line = "u:push:team/*,pull=base/*,admin=team/tmp,root=x,admin=,=y:" HASH;

    (void)state;
    assert_string_equal(grant(line, ALL), "team/app:pull team/app:push");
    assert_string_equal(grant(line, "repository:base/os:*"), "base/os:pull");
    assert_string_equal(grant(line, "repository:team/tmp:delete"), "team/tmp:delete");
    assert_string_equal(grant(line, "repository:x:* repository:y:*"), "");
}

static void test_catalog_grant_opens_no_repository(void **state)
{
    (void)state;
    assert_string_equal(grant("u:admin:+catalog:" HASH, ALL " repository:catalog:*"), "catalog:*");
    assert_string_equal(grant("u:pull:*,+catalog:" HASH, ALL), "team/app:pull catalog:*");
    assert_string_equal(grant("u:pull:+catalogs,+*,pull=+catalog:" HASH, ALL), "");
}

static void test_number_of_scopes_is_limited(void **state)
{
    struct issuer_scopes scopes = {.count = 0};

    (void)state;
    for (int i = 0; i < ISSUER_SCOPES_MAX; i++)
        issuer_scope_parse(ALL, strlen(ALL), &scopes);
    assert_int_equal(scopes.count, 2);
    for (int i = 2; i <= ISSUER_SCOPES_MAX; i++) {
        char scope[64];

        assert_false(scopes.is_truncated);
        snprintf(scope, sizeof(scope), "repository:r%d:pull repository:r2:push", i);
        issuer_scope_parse(scope, strlen(scope), &scopes);
    }
    assert_true(scopes.is_truncated);
    assert_int_equal(scopes.items[2].actions, ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH);
    assert_int_equal(scopes.count, ISSUER_SCOPES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_role_gets_its_actions),
        cmocka_unit_test(test_wildcard_action_is_limited_to_the_role),
        cmocka_unit_test(test_patterns_match_whole_names),
        cmocka_unit_test(test_odd_scopes_grant_nothing),
        cmocka_unit_test(test_damaged_lines_grant_nothing),
        cmocka_unit_test(test_probes_only_pull_what_they_read),
        cmocka_unit_test(test_anonymous_pull_applies_to_all_clients),
        cmocka_unit_test(test_anonymous_patterns_open_only_their_repositories),
        cmocka_unit_test(test_each_role_of_a_user_has_its_own_patterns),
        cmocka_unit_test(test_catalog_grant_opens_no_repository),
        cmocka_unit_test(test_number_of_scopes_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
