/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the users of another server's htpasswd file are read and staged. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/users/apr1_check.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/admin/users/import.h"

#define BCRYPT "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"
#define APR1   "$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0"

#define CONFIG_PATH "/etc/docker/registry/config.yml"
#define USERS_PATH  "/etc/docker/registry/htpasswd"
#define CONFIG      "version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: ':5000', secret: s}\n"
#define REGHA_CONF                                                                                 \
    "nodes = ( { name = \"n1\"; address = \"192.0.2.11\"; } );\n"                                  \
    "virtual_routers = ( { vrid = 51; interface = \"lo\"; addresses = ( \"192.0.2.100\" ); } );\n" \
    "registries = ( { config = \"" CONFIG_PATH "\"; } );\n"

static struct admin_import_users users;
static struct admin_change *change;
static struct err err;

static void parse(const char *text, enum admin_import_server server)
{
    admin_import_free_users(&users);
    assert_int_equal(admin_import_parse_users(text, strlen(text), server, &users, &err), 0);
}

static void expect_user(size_t index, const char *name, enum admin_import_kind kind,
                        const char *hash)
{
    assert_true(index < users.count);
    assert_string_equal(users.items[index].name, name);
    assert_int_equal(users.items[index].kind, kind);
    assert_string_equal(users.items[index].hash, hash);
}

static int set_up(void **state)
{
    static struct admin_call call;
    static const struct admin_snapshot no_files;

    (void)state;
    call = (struct admin_call){.out = stdout};
    assert_int_equal(admin_change_begin_in_memory(&call, &no_files, &change, &err), 0);
    assert_int_equal(
        admin_change_put(change, ADMIN_REGHA_CONF, REGHA_CONF, ADMIN_ACCESS_PUBLIC, &err), 0);
    return admin_change_put(change, CONFIG_PATH, CONFIG, ADMIN_ACCESS_REGISTRY, &err);
}

static int tear_down(void **state)
{
    (void)state;
    admin_change_free(change);
    admin_import_free_users(&users);
    return 0;
}

static const char *get_text(const char *path)
{
    const struct admin_file *file = admin_change_get(change, path);

    return file ? file->data : "";
}

static void test_nginx_takes_the_first_line_of_a_name(void **state)
{
    (void)state;
    parse("# a:b\r\n\r\n al:" BCRYPT "\nal:" APR1 ":Al: admin\r\nbo:" BCRYPT "\r\nal:" BCRYPT,
          ADMIN_IMPORT_SERVER_NGINX);
    assert_int_equal(users.count, 3);
    expect_user(0, " al", ADMIN_IMPORT_UNSUPPORTED, "");
    expect_user(1, "al", ADMIN_IMPORT_APR1, APR1);
    expect_user(2, "bo", ADMIN_IMPORT_BCRYPT, BCRYPT);
}

static void test_distribution_takes_the_last_line_and_only_bcrypt(void **state)
{
    (void)state;
    parse("al:x\n  al:" BCRYPT ":comment \r\nbo:" BCRYPT "\nbo:" APR1 "\r\ncy:" APR1,
          ADMIN_IMPORT_SERVER_DISTRIBUTION);
    assert_int_equal(users.count, 3);
    expect_user(0, "al", ADMIN_IMPORT_BCRYPT, BCRYPT);
    for (size_t i = 1; i < users.count; i++)
        assert_string_equal(users.items[i].reason,
                            "the hash is apr1, which the old registry has rejected too");
}

static void test_unsupported_users_have_a_reason(void **state)
{
    static const char *const cases[][2] = {
        {"a:secret", "plain text"},
        {"a:abNANd1rDfiNc", "DES"},
        {"a:", "disabled"},
        {"a:!" APR1, "disabled"},
        {"a:{PLAIN}secret", "plain text"},
        {"a:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=", "SHA-1"},
        {"a:$6$salt$digest", "neither bcrypt nor apr1"},
        {"a:" APR1 " ", "damaged"},
        {"a:$apr1$123456789$dOt5GPvxdnd25BbUHDl5Z0", "damaged"},
        {"a:$2y$05$short", "damaged"},
        {"a:{ADOPTED}" APR1, "plain text"},
        {"a:pull:x:" BCRYPT, "plain text"},
        {"regha-probe:" BCRYPT, "reserved"},
        {":" BCRYPT, "name"},
        {"\xef\xbb\xbfkim:" BCRYPT, "byte order mark"},
        {"a\033b:" BCRYPT, "control character"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        parse(cases[i][0], ADMIN_IMPORT_SERVER_NGINX);
        assert_int_equal(users.items[0].kind, ADMIN_IMPORT_UNSUPPORTED);
        assert_string_equal(users.items[0].hash, "");
        assert_non_null(strstr(users.items[0].reason, cases[i][1]));
    }
    assert_string_equal(users.items[0].name, "a?b");
}

static void test_rejects_utf16_and_too_many_users(void **state)
{
    static char text[8 * (ADMIN_IMPORT_USERS_MAX + 1)];
    struct strbuf lines = strbuf_from_buffer(text, sizeof(text));
    const enum admin_import_server server = ADMIN_IMPORT_SERVER_NGINX;

    (void)state;
    assert_int_equal(admin_import_parse_users("a\0:\0", 4, server, &users, &err), -EINVAL);
    for (int i = 0; i <= ADMIN_IMPORT_USERS_MAX; i++)
        strbuf_format(&lines, "%d:x\n", i);
    assert_int_equal(admin_import_parse_users(text, lines.length, server, &users, &err), -E2BIG);
}

static void test_stages_bcrypt_and_confirmed_apr1_users_once(void **state)
{
    (void)state;
    parse("al:" APR1 "\nbo:" BCRYPT "\ncy:" APR1 "\ndi:secret\n", ADMIN_IMPORT_SERVER_NGINX);
    users.items[0].is_confirmed = users.items[3].is_confirmed = true;
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), 1);
    assert_true(string_has_prefix(get_text(USERS_PATH),
                                  "al:{ADOPTED}" APR1 "\nbo:" BCRYPT "\nregha-probe:$2y$"));
    assert_non_null(strstr(get_text(CONFIG_PATH), USERS_PATH));
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), 0);
}

static void test_existing_users_keep_their_rights(void **state)
{
    (void)state;
    assert_int_equal(admin_change_put(change, USERS_PATH, "own:" BCRYPT "\nal:pull:a:" BCRYPT "\n",
                                      ADMIN_ACCESS_REGISTRY, &err),
                     0);
    parse("al:" APR1, ADMIN_IMPORT_SERVER_NGINX);
    users.items[0].is_confirmed = true;
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), 1);
    assert_true(
        string_has_prefix(get_text(USERS_PATH), "own:" BCRYPT "\nal:pull:a:{ADOPTED}" APR1 "\n"));
}

static void test_file_without_users_closes_the_registry(void **state)
{
    (void)state;
    parse("# nobody\n", ADMIN_IMPORT_SERVER_NGINX);
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), 1);
    assert_non_null(strstr(get_text(CONFIG_PATH), USERS_PATH));
}

static void test_refuses_the_user_of_the_probes(void **state)
{
    (void)state;
    assert_int_equal(admin_change_put(change, ADMIN_CREDENTIALS_DIR "/registry-probe", "bo:x\n",
                                      ADMIN_ACCESS_ROOT, &err),
                     0);
    parse("al:" BCRYPT "\nbo:" BCRYPT, ADMIN_IMPORT_SERVER_NGINX);
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), -EPERM);
    assert_string_equal(get_text(USERS_PATH), "");
}

static void test_apr1_users_need_roles_or_force(void **state)
{
    struct settings *settings = NULL;

    (void)state;
    parse("al:" APR1, ADMIN_IMPORT_SERVER_NGINX);
    users.items[0].is_confirmed = true;
    assert_int_equal(admin_import_stage_users(change, NULL, &users, &err), 1);
    assert_int_equal(admin_stage_parse(&change->files, stdout, &settings, &err), 0);
    assert_int_equal(
        admin_apr1_check_run(change->call, &change->base, &change->files, settings, &err), -EPERM);
    assert_non_null(strstr(err.text, "such as al;"));
    change->call->is_forced = true;
    assert_int_equal(
        admin_apr1_check_run(change->call, &change->base, &change->files, settings, &err), 0);
    settings_free(settings);
}

static void test_mark_survives_new_rights_but_not_a_new_password(void **state)
{
    const struct htpasswd_rights limited = {HTPASSWD_ROLE_PULL, "a", 1};
    char *text = strdup("al:{ADOPTED}" APR1 "\n");

    (void)state;
    assert_int_equal(admin_htpasswd_set_rights(&text, "al", &limited, &err), 1);
    assert_string_equal(text, "al:pull:a:{ADOPTED}" APR1 "\n");
    assert_int_equal(admin_htpasswd_set_user(
                         &text, "al", &(struct admin_htpasswd_password){"secret", false}, &err),
                     1);
    assert_true(string_has_prefix(text, "al:pull:a:$2y$08$"));
    free(text);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_nginx_takes_the_first_line_of_a_name),
        TEST(test_distribution_takes_the_last_line_and_only_bcrypt),
        TEST(test_unsupported_users_have_a_reason),
        TEST(test_rejects_utf16_and_too_many_users),
        TEST(test_stages_bcrypt_and_confirmed_apr1_users_once),
        TEST(test_existing_users_keep_their_rights),
        TEST(test_file_without_users_closes_the_registry),
        TEST(test_refuses_the_user_of_the_probes),
        TEST(test_apr1_users_need_roles_or_force),
        TEST(test_mark_survives_new_rights_but_not_a_new_password),
    };

    setenv("REGHA_STAGE_DIR", P_tmpdir, 1); /* Only root can write to the default. */
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
