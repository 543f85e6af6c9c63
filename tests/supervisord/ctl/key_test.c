/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/ctl/key.h"

static char dir[] = "/tmp/regha-key-XXXXXX";
static char path[64];

static int make_dir(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/cluster.key", dir);
    return 0;
}

static int remove_dir(void **state)
{
    (void)state;
    unlink(path);
    return rmdir(dir);
}

static int run_command(int (*command)(const char *path, bool as_json, FILE *out, struct err *err),
                       char output[512], struct err *err)
{
    FILE *out = fmemopen(output, 512, "w");
    int result;

    err->text[0] = '\0';
    result = command(path, false, out, err);
    fclose(out);
    return result;
}

static void write_file(const char *text, mode_t mode)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

static void test_creates_private_random_key(void **state)
{
    char create_output[512] = "", check_output[512] = "", digits[128] = "";
    struct stat status;
    struct err err;
    FILE *file;

    (void)state;
    assert_int_equal(run_command(ctl_key_create, create_output, &err), 0);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 07777, 0600);
    assert_int_equal(status.st_size, 65);
    file = fopen(path, "re");
    assert_non_null(fgets(digits, sizeof(digits), file));
    fclose(file);
    assert_int_equal(strspn(digits, "0123456789abcdef"), 64);
    assert_null(strstr(create_output, digits)); /* The key is never printed. */
    assert_int_equal(run_command(ctl_key_check, check_output, &err), 0);
    assert_string_equal(strstr(create_output, "fingerprint"), strstr(check_output, "fingerprint"));
    assert_int_equal(run_command(ctl_key_create, create_output, &err), -EEXIST);
    assert_non_null(strstr(err.text, "never overwritten"));
    unlink(path);
    assert_int_equal(run_command(ctl_key_create, check_output, &err), 0);
    /* Each key is different. */
    assert_string_not_equal(strstr(create_output, "made") ? create_output : "", check_output);
    unlink(path);
}

static void test_rejects_invalid_key_files(void **state)
{
#define DIGITS "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
    static const struct {
        const char *description, *text;
        mode_t mode;
        int expected;
        const char *error_substring;
    } rows[] = {
        {"right", DIGITS "\n", 0600, 0, ""},
        {"right, read-only", DIGITS, 0400, 0, ""},
        {"others read it", DIGITS "\n", 0640, -EPERM, "has mode 0640"},
        {"short", "0011\n", 0600, -EINVAL, "64 hexadecimal digits"},
        {"long", DIGITS "00\n", 0600, -EINVAL, "64 hexadecimal digits"},
        {"more behind it", DIGITS "\nmore\n", 0600, -EINVAL, "64 hexadecimal digits"},
        {"empty", "", 0600, -EINVAL, "64 hexadecimal digits"},
        {"not a number", "zz112233445566778899aabbccddeeff00112233445566778899aabbccddeeff", 0600,
         -EINVAL, "64 hexadecimal digits"},
        {"zeros", "0000000000000000000000000000000000000000000000000000000000000000", 0600, -EINVAL,
         "all its bytes are equal"},
    };
    char output[512];
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].description);
        write_file(rows[i].text, rows[i].mode);
        assert_int_equal(run_command(ctl_key_check, output, &err), rows[i].expected);
        assert_non_null(strstr(err.text, rows[i].error_substring));
        unlink(path);
    }
    assert_int_equal(run_command(ctl_key_check, output, &err), -ENOENT);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(run_command(ctl_key_check, output, &err), -EINVAL);
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_creates_private_random_key),
        cmocka_unit_test(test_rejects_invalid_key_files),
    };

    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
