/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the queries of the real host: key files and their permissions, users, binaries and
 * addresses.
 */
#include <errno.h>
#include <pwd.h>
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

#define KEY_HEX    "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF"
#define PATH_BYTES 128

struct fixture {
    char dir[PATH_BYTES];
    char path[PATH_BYTES + 16];
};

static int set_up(void **state)
{
    static struct fixture fixture;

    snprintf(fixture.dir, sizeof(fixture.dir), "/tmp/regha-host-XXXXXX");
    if (!mkdtemp(fixture.dir))
        return -1;
    snprintf(fixture.path, sizeof(fixture.path), "%s/cluster.key", fixture.dir);
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    const struct fixture *fixture = *state;

    unlink(fixture->path);
    return rmdir(fixture->dir);
}

static void write_key(const struct fixture *fixture, const char *text, mode_t mode)
{
    (void)unlink(fixture->path); /* Only root could overwrite an existing file of mode 0400. */
    FILE *out = fopen(fixture->path, "w");

    assert_non_null(out);
    fputs(text, out);
    assert_int_equal(fclose(out), 0);
    assert_int_equal(chmod(fixture->path, mode), 0);
}

struct key_row {
    const char *rule;
    const char *text;
    mode_t mode;
    int result;
};

static void test_validates_key_format_and_permissions(void **state)
{
    static const struct key_row rows[] = {
        {"64 digits", KEY_HEX, 0600, 0},
        {"and a line's end", KEY_HEX "\r\n", 0400, 0},
        {"for the group, too", KEY_HEX, 0640, -EPERM},
        {"for everybody", KEY_HEX, 0604, -EPERM},
        {"writable by others", KEY_HEX, 0602, -EPERM},
        {"empty", "", 0600, -EINVAL},
        {"62 digits", "00112233445566778899aabbccddeeff00112233445566778899aabbccddee", 0600,
         -EINVAL},
        {"66 digits", KEY_HEX "00", 0600, -EINVAL},
        {"no digits", "not hexadecimal at all", 0600, -EINVAL},
        {"two lines", KEY_HEX "\n" KEY_HEX, 0600, -EINVAL},
    };

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        uint8_t key[HOST_CLUSTER_KEY_BYTES] = {0};
        write_key(*state, rows[i].text, rows[i].mode);
        const int result = host_read_cluster_key(((struct fixture *)*state)->path, key);
        if (result != rows[i].result)
            fail_msg("%s: got %d, want %d", rows[i].rule, result, rows[i].result);
        if (result == 0)
            assert_true(key[1] == 0x11 && key[HOST_CLUSTER_KEY_BYTES - 1] == 0xff);
    }
}

static void test_rejects_key_that_is_not_a_regular_file(void **state)
{
    const struct fixture *fixture = *state;
    uint8_t key[HOST_CLUSTER_KEY_BYTES];

    unlink(fixture->path);
    assert_int_equal(host_read_cluster_key(fixture->path, key), -ENOENT);
    assert_int_equal(host_read_cluster_key(fixture->dir, key), -EINVAL);
    assert_int_equal(mkfifo(fixture->path, 0600), 0);
    assert_int_equal(host_read_cluster_key(fixture->path, key), -EINVAL);
    unlink(fixture->path);
}

/* systemd passes a copy of the key as a credential to a user who cannot read the original. */
static void test_reads_key_from_systemd_credential(void **state)
{
    const struct fixture *fixture = *state;
    uint8_t key[HOST_CLUSTER_KEY_BYTES] = {0};

    write_key(fixture, KEY_HEX, 0400);
    setenv("CREDENTIALS_DIRECTORY", fixture->dir, 1);
    assert_int_equal(host_read_cluster_key("/nowhere/cluster.key", key), 0);
    assert_int_equal(key[1], 0x11);
    assert_int_equal(host_read_cluster_key("/nowhere/other.key", key), -ENOENT);
    /* With an ACL, the group bits show the ACL mask. */
    assert_int_equal(chmod(fixture->path, 0440), 0);
    assert_int_equal(host_read_cluster_key("/nowhere/cluster.key", key), 0);
    assert_int_equal(chmod(fixture->path, 0444), 0);
    assert_int_equal(host_read_cluster_key("/nowhere/cluster.key", key), -EPERM);
    /* With older systemd versions this placeholder is passed if there is no key. */
    unlink(fixture->path);
    write_key(fixture, "none", 0400);
    assert_int_equal(host_read_cluster_key("/nowhere/cluster.key", key), -ENOENT);
    unsetenv("CREDENTIALS_DIRECTORY");
    assert_int_equal(host_read_cluster_key("/nowhere/cluster.key", key), -ENOENT);
}

static struct address parse_address(const char *text)
{
    struct address address;

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static void test_finds_interface_by_address_and_prefix(void **state)
{
    struct host *host;
    struct err err;
    char interface[IFNAMSIZ] = "";

    (void)state;
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    struct address address = parse_address("127.0.0.1");
    assert_int_equal(queries.find_interface_by_address(queries.owner, &address, interface), 0);
    assert_string_equal(interface, "lo");
    memset(interface, 0, sizeof(interface));
    address = parse_address("127.9.9.9");
    assert_int_equal(queries.find_interface_by_address(queries.owner, &address, interface),
                     -ENOENT);
    assert_int_equal(queries.find_interface_by_prefix(queries.owner, &address, interface), 0);
    assert_string_equal(interface, "lo");
    address = parse_address("240.0.0.1");
    assert_int_equal(queries.find_interface_by_prefix(queries.owner, &address, interface), -ENOENT);
    host_free(host);
}

static void test_validates_password_file(void **state)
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
    char password[VRRP_PARAMS_PASSWORD_BYTES + 1];
    const int fd = mkstemp(path);
    struct host *host;
    struct err err;

    (void)state;
    assert_true(fd >= 0);
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, rows[i].text, strlen(rows[i].text), 0), strlen(rows[i].text));
        assert_int_equal(fchmod(fd, rows[i].mode), 0);
        assert_int_equal(queries.read_password(queries.owner, path, password, &err),
                         rows[i].result);
        if (strcmp(password, rows[i].password) != 0)
            fail_msg("row %zu: got \"%s\"", i, password);
        assert_true(rows[i].result == 0 || !strstr(err.text, "1111"));
    }
    close(fd);
    unlink(path);
    assert_int_equal(queries.read_password(queries.owner, path, password, &err), -ENOENT);
    host_free(host);
}

/* The hook's user cannot run a program that only its owner may execute or reach. */
static void test_checks_execute_permission_of_user(void **state)
{
    const struct fixture *fixture = *state;
    const struct passwd *nobody = getpwnam("nobody");
    const char *other_user = nobody && nobody->pw_uid == geteuid() ? "daemon" : "nobody";
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    write_key(fixture, "#!/bin/sh\n", 0755);
    assert_int_equal(chmod(fixture->dir, 0755), 0);
    assert_true(queries.can_user_execute(queries.owner, other_user, "/bin/true"));
    assert_true(queries.can_user_execute(queries.owner, other_user, fixture->path));
    assert_int_equal(chmod(fixture->path, 0700), 0);
    assert_false(queries.can_user_execute(queries.owner, other_user, fixture->path));
    assert_int_equal(chmod(fixture->path, 0755) | chmod(fixture->dir, 0700), 0);
    assert_false(queries.can_user_execute(queries.owner, other_user, fixture->path));
    unlink(fixture->path);
    host_free(host);
}

static void test_checks_that_probe_files_exist(void **state)
{
    const struct fixture *fixture = *state;
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    assert_int_equal(queries.check_file_readable(queries.owner, fixture->dir, &err), 0);
    assert_int_equal(queries.check_file_readable(queries.owner, fixture->path, &err), -ENOENT);
    assert_non_null(strstr(err.text, "cannot be read: No such file"));
    host_free(host);
}

static void test_finds_users_binaries_and_sysctls(void **state)
{
    struct host *host;
    struct err err;

    (void)state;
    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    assert_int_equal(queries.check_non_root_user(queries.owner, "root"), -EPERM);
    assert_int_equal(queries.check_non_root_user(queries.owner, "nobody"), 0);
    assert_int_equal(queries.check_non_root_user(queries.owner, "no such user"), -ENOENT);
    assert_int_equal(queries.check_executable(queries.owner, "/bin/sh"), 0);
    assert_int_equal(queries.check_executable(queries.owner, "/etc/passwd"), -EACCES);
    assert_int_equal(queries.check_executable(queries.owner, "/bin"), -EACCES);
    assert_int_equal(queries.check_executable(queries.owner, "/nowhere"), -ENOENT);
    char primary_name[IFNAMSIZ] = "";
    assert_int_equal(queries.resolve_interface_name(queries.owner, "lo", primary_name), 0);
    assert_string_equal(primary_name, "lo");
    assert_int_equal(queries.resolve_interface_name(queries.owner, "nowhere0", primary_name),
                     -ENODEV);
    assert_int_equal(queries.read_sysctl(queries.owner, "kernel/ngroups_max"), 65536);
    assert_int_equal(queries.read_sysctl(queries.owner, "kernel/ostype"), -EINVAL);
    assert_int_equal(queries.read_sysctl(queries.owner, "nothing"), -ENOENT);
    host_free(host);
}

/* Checking a file as another user requires root. */
static void test_inspects_files_and_registry_binaries(void **state)
{
    const struct fixture *fixture = *state;
    struct host *host;
    struct err err;
    int64_t left_s;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    const bool is_root = geteuid() == 0;
    assert_int_equal(chmod(fixture->dir, 0755), 0);
    write_key(fixture, "x", 0600);
    assert_int_equal(queries.check_file_as_user(queries.owner, "nobody", fixture->path, &left_s),
                     is_root ? -EACCES : -ENOSYS);
    assert_int_equal(chmod(fixture->path, 0644), 0);
    assert_int_equal(queries.check_file_as_user(queries.owner, "nobody", fixture->path, &left_s),
                     is_root ? 0 : -ENOSYS);
    assert_true(left_s == INT64_MAX);
    assert_int_equal(
        queries.check_file_as_user(queries.owner, "no such user", fixture->path, &left_s), -ENOSYS);
    /* This program is not a Go binary, and the other file is not a binary at all. */
    assert_int_equal(queries.detect_registry_version(queries.owner, "/proc/self/exe"), 0);
    assert_false(queries.queues_uploads("/proc/self/exe"));
    assert_int_equal(queries.detect_registry_version(queries.owner, fixture->path), 0);
    write_key(fixture, "x registry/storage/driver/s3-aws.New x", 0600);
    assert_true(queries.has_storage_driver(queries.owner, fixture->path, "s3"));
    assert_false(queries.has_storage_driver(queries.owner, fixture->path, "gcs"));
    assert_true(queries.has_storage_driver(queries.owner, "/nowhere", "gcs"));
    host_free(host);
}

static void test_reads_registry_facts_from_yaml(void **state)
{
    const struct fixture *fixture = *state;
    const struct registry_config_info *facts = NULL;
    struct host *host;
    struct err err;

    assert_int_equal(host_new(&host, &err), 0);
    const struct settings_host_ops queries = host_get_callbacks(host);
    write_key(fixture, "version: 0.1\nstorage: inmemory\nhttp: {addr: \":5000\"}\n", 0644);
    struct registry_params params = {.environment_bytes = 0};
    snprintf(params.config_path, sizeof(params.config_path), "%s", fixture->path);
    assert_int_equal(queries.get_registry_info(queries.owner, &params, &facts), 0);
    assert_int_equal(facts->port, 5000);
    assert_null(queries.get_registry_error(queries.owner, fixture->path));
    params = (struct registry_params){.config_path = "/nowhere"};
    assert_int_equal(queries.get_registry_info(queries.owner, &params, &facts), -ENOENT);
    assert_string_equal(queries.get_registry_error(queries.owner, "/nowhere"),
                        "cannot be opened: No such file or directory");
    params = (struct registry_params){.config_path = "/"};
    assert_int_equal(queries.get_registry_info(queries.owner, &params, &facts), -EISDIR);
    assert_null(host_get_user_data(host));
    host_set_user_data(host, &err);
    assert_ptr_equal(host_get_user_data(host), &err);
    host_free(host);
    host_free(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_validates_key_format_and_permissions, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_rejects_key_that_is_not_a_regular_file, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_reads_key_from_systemd_credential, set_up, tear_down),
        cmocka_unit_test(test_finds_interface_by_address_and_prefix),
        cmocka_unit_test(test_validates_password_file),
        cmocka_unit_test_setup_teardown(test_checks_execute_permission_of_user, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_checks_that_probe_files_exist, set_up, tear_down),
        cmocka_unit_test(test_finds_users_binaries_and_sysctls),
        cmocka_unit_test_setup_teardown(test_inspects_files_and_registry_binaries, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_reads_registry_facts_from_yaml, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
