/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests valid and invalid credential files, and where they are looked up. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/credential.h"
#include "probes/message.h"

static char dir[] = "/tmp/regha-credential-XXXXXX";

static void write_file(const char *name, const char *text, mode_t mode)
{
    char path[128];
    FILE *file;

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    file = fopen(path, "we");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
    assert_int_equal(chmod(path, mode), 0);
}

static void remove_file(const char *name)
{
    char path[128];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    unlink(path);
}

static const struct {
    const char *description, *text;
    mode_t mode;
    int result;
    const char *user, *password;
} rows[] = {
    {"a line", "me:secret\n", 0600, 0, "me", "secret"},
    {"its group may read it", "me:secret\n", 0640, 0, "me", "secret"},
    {"as a service manager hands it over", "me:secret", 0400, 0, "me", "secret"},
    {"colons in the password", "me:se:cr:et\n", 0600, 0, "me", "se:cr:et"},
    {"a line's end of another system", "me:secret\r\n", 0600, 0, "me", "secret"},
    {"blanks belong to it", "me: a b \n", 0600, 0, "me", " a b "},
    {"others may read it", "me:secret\n", 0644, -EPERM, "", ""},
    {"its group may write it", "me:secret\n", 0660, -EPERM, "", ""},
    {"no colon", "secret\n", 0600, -EINVAL, "", ""},
    {"no user", ":secret\n", 0600, -EINVAL, "", ""},
    {"no password", "me:\n", 0600, -EINVAL, "", ""},
    {"empty", "", 0600, -EINVAL, "", ""},
    {"two lines", "me:secret\nyou:secret\n", 0600, -EINVAL, "", ""},
    {"what breaks a header", "me:a\tb\n", 0600, -EINVAL, "", ""},
};

static void test_validates_format_and_permissions(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_credential got = {.user = ""};
        struct err err;
        int result;

        write_file("row", rows[i].text, rows[i].mode);
        result = probe_credential_read("row", &got, &err);
        if (result != rows[i].result || strcmp(got.user, rows[i].user) != 0 ||
            strcmp(got.password, rows[i].password) != 0)
            fail_msg("%s: %d %s %s", rows[i].description, result, got.user, got.password);
        if (result < 0) /* The error message must not contain the secret. */
            assert_null(strstr(err.text, "secret"));
        remove_file("row");
    }
}

static void test_lookup_order_and_names(void **unused)
{
    struct probe_credential got;
    struct err err;

    (void)unused;
    write_file("probe_there", "all:loaded\n", 0400);
    assert_int_equal(probe_credential_read("there", &got, &err), 0);
    assert_string_equal(got.user, "all");
    write_file("there", "one:by-name\n", 0400);
    assert_int_equal(probe_credential_read("there", &got, &err), 0);
    assert_string_equal(got.user, "one");
    probe_credential_wipe(&got);
    for (size_t i = 0; i < sizeof(got); i++)
        assert_int_equal(((const char *)&got)[i], 0);
    assert_int_equal(probe_credential_check("there", &err), 0);
    assert_int_equal(probe_credential_check("not-there-at-all", &err), -ENOENT);
    assert_non_null(strstr(err.text, "/etc/regha/credentials/not-there-at-all does not exist"));
    assert_int_equal(probe_credential_check("../there", &err), -EINVAL);
    assert_int_equal(probe_credential_check("", &err), -EINVAL);
    remove_file("there");
    remove_file("probe_there");
}

static void test_rejects_overlong_credentials(void **unused)
{
    char text[2048];
    struct probe_credential got;
    struct err err;

    (void)unused;
    memset(text, 'a', sizeof(text));
    text[1] = ':';
    text[PROBE_CREDENTIAL_BYTES + 2] = '\0';
    write_file("long", text, 0600);
    assert_int_equal(probe_credential_read("long", &got, &err), -EINVAL);
    text[PROBE_CREDENTIAL_BYTES + 1] = '\0';
    write_file("long", text, 0600);
    assert_int_equal(probe_credential_read("long", &got, &err), 0);
    memset(text, 'a', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    write_file("long", text, 0600);
    assert_int_equal(probe_credential_read("long", &got, &err), -EFBIG);
    remove_file("long");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validates_format_and_permissions),
        cmocka_unit_test(test_lookup_order_and_names),
        cmocka_unit_test(test_rejects_overlong_credentials),
    };
    int failed;

    if (mkdtemp(dir) == NULL)
        return 1;
    setenv("CREDENTIALS_DIRECTORY", dir, 1);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    rmdir(dir);
    return failed;
}
