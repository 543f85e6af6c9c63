/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The real host: keys that are too open, files that are none, addresses that are there. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/host.h"

#define DIGITS     "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF"
#define PATH_BYTES 128

struct stage {
    char folder[PATH_BYTES];
    char path[PATH_BYTES + 16];
};

static int set_up(void **state)
{
    static struct stage stage;

    snprintf(stage.folder, sizeof(stage.folder), "/tmp/regha-host-XXXXXX");
    if (!mkdtemp(stage.folder))
        return -1;
    snprintf(stage.path, sizeof(stage.path), "%s/cluster.key", stage.folder);
    *state = &stage;
    return 0;
}

static int tear_down(void **state)
{
    const struct stage *stage = *state;

    unlink(stage->path);
    return rmdir(stage->folder);
}

static void write_key(const struct stage *stage, const char *text, mode_t mode)
{
    (void)unlink(stage->path); /* only root could write to a former one of mode 0400 */
    FILE *out = fopen(stage->path, "w");

    assert_non_null(out);
    fputs(text, out);
    assert_int_equal(fclose(out), 0);
    assert_int_equal(chmod(stage->path, mode), 0);
}

struct key_row {
    const char *rule;
    const char *text;
    mode_t mode;
    int result;
};

static void test_key(void **state)
{
    static const struct key_row rows[] = {
        {"64 digits", DIGITS, 0600, 0},
        {"and a line's end", DIGITS "\r\n", 0400, 0},
        {"for the group, too", DIGITS, 0640, -EPERM},
        {"for everybody", DIGITS, 0604, -EPERM},
        {"writable by others", DIGITS, 0602, -EPERM},
        {"empty", "", 0600, -EINVAL},
        {"62 digits", "00112233445566778899aabbccddeeff00112233445566778899aabbccddee", 0600,
         -EINVAL},
        {"66 digits", DIGITS "00", 0600, -EINVAL},
        {"no digits", "not hexadecimal at all", 0600, -EINVAL},
        {"two lines", DIGITS "\n" DIGITS, 0600, -EINVAL},
    };

    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        uint8_t key[HOST_KEY_BYTES] = {0};
        write_key(*state, rows[at].text, rows[at].mode);
        const int result = host_read_key(((struct stage *)*state)->path, key);
        if (result != rows[at].result)
            fail_msg("%s: got %d, want %d", rows[at].rule, result, rows[at].result);
        if (result == 0)
            assert_true(key[1] == 0x11 && key[HOST_KEY_BYTES - 1] == 0xff);
    }
}

static void test_key_is_no_file(void **state)
{
    const struct stage *stage = *state;
    uint8_t key[HOST_KEY_BYTES];

    unlink(stage->path);
    assert_int_equal(host_read_key(stage->path, key), -ENOENT);
    assert_int_equal(host_read_key(stage->folder, key), -EINVAL);
    assert_int_equal(mkfifo(stage->path, 0600), 0);
    assert_int_equal(host_read_key(stage->path, key), -EINVAL);
    unlink(stage->path);
}

/* systemd hands a copy over to a user who may not read the file itself. */
static void test_credential(void **state)
{
    const struct stage *stage = *state;
    uint8_t key[HOST_KEY_BYTES] = {0};

    write_key(stage, DIGITS, 0400);
    setenv("CREDENTIALS_DIRECTORY", stage->folder, 1);
    assert_int_equal(host_read_key("/nowhere/cluster.key", key), 0);
    assert_int_equal(key[1], 0x11);
    assert_int_equal(host_read_key("/nowhere/other.key", key), -ENOENT);
    /* By an access list: its mask is where the group's bits are. */
    assert_int_equal(chmod(stage->path, 0440), 0);
    assert_int_equal(host_read_key("/nowhere/cluster.key", key), 0);
    assert_int_equal(chmod(stage->path, 0444), 0);
    assert_int_equal(host_read_key("/nowhere/cluster.key", key), -EPERM);
    /* Older ones hand this over where there is no key. */
    unlink(stage->path);
    write_key(stage, "none", 0400);
    assert_int_equal(host_read_key("/nowhere/cluster.key", key), -ENOENT);
    unsetenv("CREDENTIALS_DIRECTORY");
    assert_int_equal(host_read_key("/nowhere/cluster.key", key), -ENOENT);
}

static struct address address_of(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static void test_addresses(void **state)
{
    struct host *host;
    struct err err;
    char interface[IFNAMSIZ] = "";

    (void)state;
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    struct address address = address_of("127.0.0.1");
    assert_int_equal(asked.find_address(asked.owner, &address, interface), 0);
    assert_string_equal(interface, "lo");
    memset(interface, 0, sizeof(interface));
    address = address_of("127.9.9.9");
    assert_int_equal(asked.find_address(asked.owner, &address, interface), -ENOENT);
    assert_int_equal(asked.find_prefix(asked.owner, &address, interface), 0);
    assert_string_equal(interface, "lo");
    address = address_of("240.0.0.1");
    assert_int_equal(asked.find_prefix(asked.owner, &address, interface), -ENOENT);
    host_free(host);
}

static void test_passwords(void **state)
{
    static const struct {
        const char *text;
        mode_t mode;
        int result;
        const char *password;
    } rows[] = {
        {"1111\n", 0600, 0, "1111"},         {"12345678", 0400, 0, "12345678"},
        {"two words is", 0600, -EINVAL, ""}, {"\n", 0600, -EINVAL, ""},
        {"\x01", 0600, -EINVAL, ""},         {"1111", 0644, -EPERM, ""},
        {"1111", 0640, -EPERM, ""},
    };
    char path[] = "/tmp/regha-password-XXXXXX";
    char password[VRRP_PARAMS_PASSWORD + 1];
    const int fd = mkstemp(path);
    struct host *host;
    struct err err;

    (void)state;
    assert_true(fd >= 0);
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, rows[at].text, strlen(rows[at].text), 0),
                         strlen(rows[at].text));
        assert_int_equal(fchmod(fd, rows[at].mode), 0);
        assert_int_equal(asked.read_password(asked.owner, path, password, &err), rows[at].result);
        if (strcmp(password, rows[at].password) != 0)
            fail_msg("row %zu: got \"%s\"", at, password);
        assert_true(rows[at].result == 0 || !strstr(err.text, "1111"));
    }
    close(fd);
    unlink(path);
    assert_int_equal(asked.read_password(asked.owner, path, password, &err), -ENOENT);
    host_free(host);
}

/* A program that only its owner may run, or reach, is never run by the hook's user. */
static void test_who_may_run(void **state)
{
    const struct stage *stage = *state;
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    write_key(stage, "#!/bin/sh\n", 0755);
    assert_int_equal(chmod(stage->folder, 0755), 0);
    assert_true(asked.may_run(asked.owner, "nobody", "/bin/true"));
    assert_true(asked.may_run(asked.owner, "nobody", stage->path));
    assert_int_equal(chmod(stage->path, 0700), 0);
    assert_false(asked.may_run(asked.owner, "nobody", stage->path));
    assert_int_equal(chmod(stage->path, 0755) | chmod(stage->folder, 0700), 0);
    assert_false(asked.may_run(asked.owner, "nobody", stage->path));
    unlink(stage->path);
    host_free(host);
}

static void test_files_of_probes(void **state)
{
    const struct stage *stage = *state;
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    assert_int_equal(asked.find_file(asked.owner, stage->folder, &err), 0);
    assert_int_equal(asked.find_file(asked.owner, stage->path, &err), -ENOENT);
    assert_non_null(strstr(err.text, "cannot be read: No such file"));
    host_free(host);
}

static void test_what_is_here(void **state)
{
    struct host *host;
    struct err err;

    (void)state;
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    assert_int_equal(asked.find_user(asked.owner, "root"), -EPERM);
    assert_int_equal(asked.find_user(asked.owner, "nobody"), 0);
    assert_int_equal(asked.find_user(asked.owner, "no such user"), -ENOENT);
    assert_int_equal(asked.find_binary(asked.owner, "/bin/sh"), 0);
    assert_int_equal(asked.find_binary(asked.owner, "/etc/passwd"), -EACCES);
    assert_int_equal(asked.find_binary(asked.owner, "/bin"), -EACCES);
    assert_int_equal(asked.find_binary(asked.owner, "/nowhere"), -ENOENT);
    char shown[IFNAMSIZ] = "";
    assert_int_equal(asked.find_interface(asked.owner, "lo", shown), 0);
    assert_string_equal(shown, "lo");
    assert_int_equal(asked.find_interface(asked.owner, "nowhere0", shown), -ENODEV);
    assert_int_equal(asked.find_sysctl(asked.owner, "kernel/ngroups_max"), 65536);
    assert_int_equal(asked.find_sysctl(asked.owner, "kernel/ostype"), -EINVAL);
    assert_int_equal(asked.find_sysctl(asked.owner, "nothing"), -ENOENT);
    host_free(host);
}

/* As another user finds them; without root nobody can tell. */
static void test_looks(void **state)
{
    const struct stage *stage = *state;
    struct host *host;
    struct err err;
    int64_t left_s;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    const bool is_root = geteuid() == 0;
    assert_int_equal(chmod(stage->folder, 0755), 0);
    write_key(stage, "x", 0600);
    assert_int_equal(asked.check_file_as_user(asked.owner, "nobody", stage->path, &left_s),
                     is_root ? -EACCES : -ENOSYS);
    assert_int_equal(chmod(stage->path, 0644), 0);
    assert_int_equal(asked.check_file_as_user(asked.owner, "nobody", stage->path, &left_s),
                     is_root ? 0 : -ENOSYS);
    assert_true(left_s == INT64_MAX);
    assert_int_equal(asked.check_file_as_user(asked.owner, "no such user", stage->path, &left_s),
                     -ENOSYS);
    /* This program is none of Go's, and the other one no program. */
    assert_int_equal(asked.find_release(asked.owner, "/proc/self/exe"), 0);
    assert_int_equal(asked.find_release(asked.owner, stage->path), 0);
    write_key(stage, "x registry/storage/driver/s3-aws.New x", 0600);
    assert_true(asked.has_driver(asked.owner, stage->path, "s3"));
    assert_false(asked.has_driver(asked.owner, stage->path, "gcs"));
    assert_true(asked.has_driver(asked.owner, "/nowhere", "gcs"));
    host_free(host);
}

static void test_facts(void **state)
{
    const struct stage *stage = *state;
    const struct registry_facts *facts = NULL;
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host asked = host_settings(host);
    write_key(stage, "version: 0.1\nstorage: inmemory\nhttp: {addr: \":5000\"}\n", 0644);
    struct registry_params params = {.environment_bytes = 0};
    snprintf(params.config, sizeof(params.config), "%s", stage->path);
    assert_int_equal(asked.find_facts(asked.owner, &params, &facts), 0);
    assert_int_equal(facts->port, 5000);
    assert_null(asked.facts_error(asked.owner, stage->path));
    params = (struct registry_params){.config = "/nowhere"};
    assert_int_equal(asked.find_facts(asked.owner, &params, &facts), -ENOENT);
    assert_string_equal(asked.facts_error(asked.owner, "/nowhere"),
                        "cannot be opened: No such file or directory");
    params = (struct registry_params){.config = "/"};
    assert_int_equal(asked.find_facts(asked.owner, &params, &facts), -EISDIR);
    assert_null(host_owner(host));
    host_set_owner(host, &err);
    assert_ptr_equal(host_owner(host), &err);
    host_free(host);
    host_free(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_key, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_key_is_no_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_credential, set_up, tear_down),
        cmocka_unit_test(test_addresses),
        cmocka_unit_test(test_passwords),
        cmocka_unit_test_setup_teardown(test_who_may_run, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_files_of_probes, set_up, tear_down),
        cmocka_unit_test(test_what_is_here),
        cmocka_unit_test_setup_teardown(test_looks, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_facts, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
