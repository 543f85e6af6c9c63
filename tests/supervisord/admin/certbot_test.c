/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how certbot's renewal files are found and read. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/admin/certbot/failure.h"

static struct admin_certbot_parameters parameters;
static struct err err;

static void test_reads_only_the_section_of_the_parameters(void **state)
{
    static const char text[] = "server = https://before.test\r\n"
                               "[renewalparams]\r\n"
                               "# server = https://comment.test\r\n"
                               "dns_other_credentials = /other\r\n"
                               "dns_rfc2136_credentials = '/root/a b.ini'\r\n"
                               "  authenticator=dns-rfc2136 # ours\r\n"
                               "dns_rfc2136_propagation_seconds = 90\r\n"
                               "server_name = other\r\n"
                               "elliptic_curve = None\r\n"
                               "preferred_chain = \"ISRG Root X1\"\r\n"
                               "[[webroot_map]]\r\n"
                               "server = /var/www";
    static const struct admin_certbot_parameters expected = {
        {[ADMIN_CERTBOT_AUTHENTICATOR] = "dns-rfc2136",
         [ADMIN_CERTBOT_KEY_TYPE] = "rsa",
         [ADMIN_CERTBOT_PREFERRED_CHAIN] = "ISRG Root X1",
         [ADMIN_CERTBOT_PROPAGATION_SECONDS] = "90",
         [ADMIN_CERTBOT_CREDENTIALS] = "/root/a b.ini"}};

    (void)state;
    assert_int_equal(admin_renewal_file_parse(text, &parameters, &err), 0);
    for (size_t i = 0; i < ADMIN_CERTBOT_PARAMETER_COUNT; i++)
        assert_string_equal(parameters.values[i], expected.values[i]);
}

static void test_rejects_files_without_authenticator_and_odd_values(void **state)
{
    static const char *const values[] = {"a\npre-hook = b", "a # b", "a ; b", "[a]", "\"a"};
    char text[1024];

    (void)state;
    assert_int_equal(admin_renewal_file_parse("authenticator = nginx\n", &parameters, &err),
                     -EINVAL);
    snprintf(text, sizeof(text), "[renewalparams]\nauthenticator = nginx\nserver = %0900d", 0);
    assert_int_equal(admin_renewal_file_parse(text, &parameters, &err), -EINVAL);
    assert_string_equal(err.text, "the value of server is too long");
    for (size_t i = 0; i < ARRAY_SIZE(values); i++)
        assert_int_equal(
            admin_renewal_file_set_parameter(&parameters, ADMIN_CERTBOT_SERVER, values[i], &err),
            -EINVAL);
}

static void run_in(const char *dir, const char *script)
{
    const char *const arguments[] = {"sh", "-ec", "cd \"$0\"; eval \"$1\"", dir, script, NULL};

    assert_int_equal(process_run(arguments, STDOUT_FILENO, STDERR_FILENO), 0);
}

static void test_finds_the_renewal_file_of_a_certificate(void **state)
{
    static const struct {
        const char *name;
        bool has_renewal_file;
    } cases[] = {{"live/a/cert.pem", true},
                 {"link.pem", true},
                 {"live/b/cert.pem", false},
                 {"other/a/cert.pem", false}};
    char dir[] = "/tmp/regha-certbot-XXXXXX", path[PATH_MAX], found[PATH_MAX];

    (void)state;
    assert_non_null(mkdtemp(dir));
    run_in(dir, "mkdir -p live/a archive/a renewal; touch archive/a/cert1.pem renewal/a.conf; "
                "ln -s ../../archive/a/cert1.pem live/a/cert.pem; ln -s live/a/cert.pem link.pem");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        snprintf(path, sizeof(path), "%s/%s", dir, cases[i].name);
        assert_int_equal(admin_certbot_find_renewal_file(path, found), cases[i].has_renewal_file);
        if (cases[i].has_renewal_file)
            assert_non_null(strstr(found, "/renewal/a.conf"));
    }
    assert_false(admin_certbot_find_renewal_file("cert.pem", found));
    run_in(dir, "rm -r \"$0\"");
}

static void test_a_failure_shows_its_cause_but_no_secret(void **state)
{
    char error[] = "Error: 403 for ?key=hunter22\x1b\nmore", key[] = "-----BEGIN PRIVATE KEY-----";

    (void)state;
    assert_int_equal(admin_failure_describe(error, "dns_key = \"hunter22\"\n", &err), -EIO);
    assert_non_null(strstr(err.text, "(403 for ?key=********?)"));
    assert_int_equal(admin_failure_describe(key, NULL, &err), -EIO);
    assert_null(strstr(err.text, "KEY"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_failure_shows_its_cause_but_no_secret),
        cmocka_unit_test(test_reads_only_the_section_of_the_parameters),
        cmocka_unit_test(test_rejects_files_without_authenticator_and_odd_values),
        cmocka_unit_test(test_finds_the_renewal_file_of_a_certificate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
