/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests edits of an htpasswd file that other tools wrote. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/users/htpasswd.h"

static struct err err;

static int set_user(char **text, const char *name, const char *chosen)
{
    struct admin_htpasswd_password password;

    assert_int_equal(admin_htpasswd_parse_password(chosen, strlen(chosen), &password, &err), 0);
    return admin_htpasswd_set_user(text, name, &password, &err);
}

static void test_keeps_other_lines(void **state)
{
    char *text = strdup("# team\r\n  al:x \r\n\r\n#al:y\nalice:$apr1$z\nal:w\nbob:v");

    (void)state;
    assert_int_equal(admin_htpasswd_remove_user(&text, "al", &err), 1);
    assert_string_equal(text, "# team\r\n\r\n#al:y\nalice:$apr1$z\nbob:v");
    assert_int_equal(admin_htpasswd_remove_user(&text, "al", &err), 0);
    assert_int_equal(set_user(&text, "eve", "secret"), 1);
    assert_true(string_has_prefix(text, "# team\r\n\r\n#al:y\nalice:$apr1$z\nbob:v\neve:$2y$08$"));
    free(text);
}

static void test_same_password_changes_nothing(void **state)
{
    char *text = NULL;

    (void)state;
    assert_int_equal(set_user(&text, "eve", "p\xc3\xa4ss: word\r\n"), 1);
    assert_int_equal(set_user(&text, "eve", "p\xc3\xa4ss: word"), 0);
    assert_int_equal(set_user(&text, "eve", "other"), 1);
    assert_null(strstr(text + 1, "eve:"));
    free(text);
}

static void test_probe_user_follows_its_credential(void **state)
{
    char *text = NULL, *credential = NULL, *own_credential = strdup("bob:wrong\n");

    (void)state;
    assert_int_equal(admin_htpasswd_set_probe_user(&text, &credential, &err), 1);
    assert_true(string_has_prefix(text, "regha-probe:$2y$04$"));
    assert_int_equal(admin_htpasswd_set_probe_user(&text, &credential, &err), 0);
    assert_int_equal(set_user(&text, "regha-probe", strchr(credential, ':') + 1), 0);
    assert_int_equal(set_user(&text, "bob", "right"), 1);
    assert_int_equal(admin_htpasswd_set_probe_user(&text, &own_credential, &err), 0);
    free(text);
    free(credential);
    free(own_credential);
}

static void test_rejects_unusable_names_and_passwords(void **state)
{
    static const char *const names[] = {"", "#a", "a:b", "a b", "a\nb", "regha-probe"};
    struct admin_htpasswd_password password;
    char long_password[73];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_int_equal(admin_htpasswd_validate_name(names[i], &err), -EINVAL);
    assert_int_equal(admin_htpasswd_validate_name("j\xc3\xb6rg+ci@example.org", &err), 0);
    memset(long_password, 'x', sizeof(long_password));
    assert_int_equal(admin_htpasswd_parse_password(long_password, 72, &password, &err), 0);
    assert_int_equal(admin_htpasswd_parse_password(long_password, 73, &password, &err), -EINVAL);
    assert_int_equal(admin_htpasswd_parse_password("\n", 1, &password, &err), -EINVAL);
    assert_int_equal(admin_htpasswd_parse_password("a\nb\n", 4, &password, &err), -EINVAL);
    assert_int_equal(admin_htpasswd_parse_password("a\0b", 3, &password, &err), -EINVAL);
}

static void test_rights_survive_a_new_password(void **state)
{
    char *text =
        strdup("al:$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG:comment\n");
    const struct htpasswd_rights limited = {HTPASSWD_ROLE_PUSH, "team/*,b", 8};

    (void)state;
    assert_int_equal(admin_htpasswd_set_rights(&text, "bob", &limited, &err), -ENOENT);
    assert_int_equal(admin_htpasswd_set_rights(&text, "al", &limited, &err), 1);
    assert_int_equal(admin_htpasswd_set_rights(&text, "al", &limited, &err), 0);
    assert_int_equal(set_user(&text, "al", "secret"), 0);
    assert_int_equal(set_user(&text, "al", "other"), 1);
    assert_true(string_has_prefix(text, "al:push:team/*,b:$2y$08$"));
    assert_int_equal(admin_htpasswd_set_rights(
                         &text, "al", &(struct htpasswd_rights){HTPASSWD_ROLE_ADMIN, "", 0}, &err),
                     1);
    assert_true(string_has_prefix(text, "al:$2y$08$"));
    free(text);
}

static void test_rejects_odd_patterns(void **state)
{
    static const char *const patterns[] = {"",   "a,b", "a:latest", "a b",    "a\nb:x",
                                           "/a", "a/",  "a//b",     "--role", "a?"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        assert_int_equal(admin_htpasswd_validate_pattern(patterns[i], &err), -EINVAL);
    assert_int_equal(admin_htpasswd_validate_pattern("*/my_app-1.*", &err), 0);
}

static void test_recognizes_weak_passwords(void **state)
{
    static const struct admin_htpasswd_password weak[] = {{"a", false},
                                                          {"hunter2!", false},
                                                          {"abababababababab", false},
                                                          {"123456789012", false},
                                                          {"Administrator", false}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(weak); i++)
        assert_true(admin_htpasswd_is_weak("administrator", &weak[i]));
    assert_false(
        admin_htpasswd_is_weak("al", &(struct admin_htpasswd_password){"chosen password", false}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_keeps_other_lines),
        cmocka_unit_test(test_rights_survive_a_new_password),
        cmocka_unit_test(test_rejects_odd_patterns),
        cmocka_unit_test(test_recognizes_weak_passwords),
        cmocka_unit_test(test_same_password_changes_nothing),
        cmocka_unit_test(test_probe_user_follows_its_credential),
        cmocka_unit_test(test_rejects_unusable_names_and_passwords),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
