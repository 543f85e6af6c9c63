/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[] = "/tmp/regha-state-XXXXXX";
static char path[sizeof(dir) + sizeof("/registry.state")];

static int make_dir(void **unused)
{
    (void)unused;
    if (mkdtemp(dir) == NULL)
        return -1;
    snprintf(path, sizeof(path), "%s/registry.state", dir);
    return 0;
}

static int remove_dir(void **unused)
{
    (void)unused;
    (void)unlink(path);
    return rmdir(dir);
}

static struct registry_desired_state sample_desired_state(void)
{
    return (struct registry_desired_state){.params = {.name = "registry",
                                                      .config_path = "/etc/registry.yml",
                                                      .argv = "/bin/true",
                                                      .argv_bytes = sizeof("/bin/true"),
                                                      .environment = "SECRET=x",
                                                      .environment_bytes = sizeof("SECRET=x"),
                                                      .backend = REGISTRY_BACKEND_EXEC},
                                           .should_run = true,
                                           .restart_generation = 3};
}

static struct registry_state_file sample_state(void)
{
    struct registry_state_file state = {
        .pid = 4711,
        .start_time_ticks = 12345678,
        .started_ns = 99,
        .backend = REGISTRY_BACKEND_EXEC,
        .cgroup = "/sys/fs/cgroup/x",
        .slot = 3,
        .draining_processes =
            {[1] = {.pid = 7}, [4] = {.pid = 8, .deadline_ns = 9, .cgroup = "/x+5"}},
    };

    memset(state.config_digest, 'd', sizeof(state.config_digest) - 1);
    return state;
}

/* Writes the sample state file and returns its content. */
static struct registry_state_file write_sample(void)
{
    const struct registry_desired_state desired_state = sample_desired_state();
    struct registry_state_file state = sample_state();
    struct err err;

    assert_int_equal(registry_state_file_write(dir, &state, &desired_state, &err), 0);
    return state;
}

static int read_back(const char *name, struct registry_state_file *ret_state,
                     struct registry_desired_state *ret_desired_state)
{
    struct err err;

    return registry_state_file_read(dir, name, ret_state, ret_desired_state, &err);
}

static void state_survives_round_trip(void **unused)
{
    const struct registry_state_file state = write_sample();
    struct registry_state_file loaded;
    struct registry_desired_state desired_state;
    char names[REGISTRY_INSTANCES_MAX][REGISTRY_NAME_BYTES];
    struct stat st;

    (void)unused;
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600); /* The file contains secrets. */
    assert_int_equal(registry_state_file_list(dir, names), 1);
    assert_string_equal(names[0], "registry");
    assert_int_equal(read_back("registry", &loaded, &desired_state), 0);
    assert_true(loaded.has_desired_state);
    assert_string_equal(desired_state.params.environment, "SECRET=x");
    assert_int_equal(desired_state.restart_generation, 3);
    assert_true(desired_state.should_run);
    assert_int_equal(loaded.pid, state.pid);
    assert_int_equal(loaded.start_time_ticks, state.start_time_ticks);
    assert_int_equal(loaded.started_ns, state.started_ns);
    assert_int_equal(loaded.backend, state.backend);
    assert_string_equal(loaded.config_digest, state.config_digest);
    assert_string_equal(loaded.cgroup, state.cgroup);
    assert_int_equal(loaded.slot, 3);
    assert_int_equal(loaded.draining_processes[1].pid, 7);
    assert_int_equal(loaded.draining_processes[4].deadline_ns, 9);
    assert_string_equal(loaded.draining_processes[4].cgroup, "/x+5");
    assert_int_equal(loaded.first_draining_process.pid, 7); /* For an older launcher. */
    registry_state_file_remove(dir, "registry");
    assert_int_equal(read_back("registry", &loaded, &desired_state), -ENOENT);
}

static size_t read_record(uint8_t *bytes, size_t size_bytes)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t got = read(fd, bytes, size_bytes);

    close(fd);
    assert_true(got > 0);
    return (size_t)got;
}

static void write_record(const uint8_t *bytes, size_t length_bytes)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, bytes, length_bytes), (ssize_t)length_bytes);
    close(fd);
}

static void expect_no_desired_state(const struct registry_state_file *state,
                                    const struct registry_desired_state *desired_state)
{
    assert_false(state->has_desired_state);
    assert_string_equal(desired_state->params.name, "registry");
    assert_true(desired_state->should_run);
    assert_true(desired_state->params.drain_timeout_ns > 0);
}

/*
 * A truncated header is rejected. With a truncated desired state, the process is still found, but
 * without its desired state.
 */
static void detects_every_truncation(void **unused)
{
    const struct registry_state_file state = write_sample();
    struct registry_state_file loaded;
    struct registry_desired_state desired_state;
    uint8_t bytes[8192];

    (void)unused;
    const size_t length = read_record(bytes, sizeof(bytes));
    const size_t head = 2 + (size_t)bytes[0] + ((size_t)bytes[1] << 8);
    assert_true(head < length);
    for (size_t truncated_bytes = 0; truncated_bytes < length; truncated_bytes++) {
        write_record(bytes, truncated_bytes);
        const int failed = read_back("registry", &loaded, &desired_state);
        assert_int_equal(failed, truncated_bytes < head ? -EPROTO : 0);
        if (truncated_bytes < head)
            continue;
        expect_no_desired_state(&loaded, &desired_state);
        assert_int_equal(loaded.pid, state.pid);
    }
}

/*
 * The header as every released launcher writes it. Never change these bytes, or an upgrade loses
 * track of all running registries. Length, type, version and length precede them.
 */
#define HEAD                                                                                       \
    "\x04\0boot"                                 /* Boot ID. */                                    \
    "\x67\x12\0\0\0\0\0\0\x4e\x61\xbc\0\0\0\0\0" /* PID 4711, start time 12345678. */              \
    "\x63\0\0\0\0\0\0\0\x02\x01\0"               /* started_ns, backend, readonly, no_purging. */  \
    "\x01\0d\0\0\x02\0/c"                        /* Digest, bundle, cgroup. */                     \
    "\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0"       /* Draining process: PID, start time. */          \
    "\x03\0\0\0\0\0\0\0\x02\0/l"                 /* Drain deadline and cgroup. */
#define UNKNOWN_VERSION_DESIRED_STATE                                                              \
    "\x06\0\x20\xff\x02\0xx" /* A desired state of unknown version 255. */

#define SECOND_UNIT "\x01"
#define NO_SLOTS    "\0\0\0\0" /* Two options, the slot, and an empty array. */
#define NO_CACHE    "\x01"
#define REDIRECTS   "\0"

static void expect_found(const char *bytes, size_t length_bytes, bool second_unit)
{
    struct registry_state_file loaded;
    struct registry_desired_state desired_state;

    write_record((const uint8_t *)bytes, length_bytes);
    assert_int_equal(read_back("registry", &loaded, &desired_state), 0);
    expect_no_desired_state(&loaded, &desired_state);
    assert_int_equal(loaded.pid, 4711);
    assert_int_equal(loaded.start_time_ticks, 12345678);
    assert_int_equal(loaded.started_ns, 99);
    assert_int_equal(loaded.backend, REGISTRY_BACKEND_SYSTEMD);
    assert_true(loaded.readonly);
    assert_false(loaded.disable_upload_purging);
    assert_string_equal(loaded.config_digest, "d");
    assert_string_equal(loaded.cgroup, "/c");
    assert_int_equal(loaded.draining_processes[!second_unit].pid, 1);
    assert_int_equal(loaded.draining_processes[!second_unit].start_time_ticks, 2);
    assert_int_equal(loaded.draining_processes[!second_unit].deadline_ns, 3);
    assert_string_equal(loaded.draining_processes[!second_unit].cgroup, "/l");
    assert_int_equal(loaded.slot, second_unit);
}

static void reads_older_and_newer_versions(void **unused)
{
    static const char older[] = "\x4a\0\x01\x03\x46\0" HEAD UNKNOWN_VERSION_DESIRED_STATE;
    static const char current[] =
        "\x4b\0\x01\x03\x47\0" HEAD SECOND_UNIT UNKNOWN_VERSION_DESIRED_STATE;
    static const char newer[] = "\x52\0\x01\x03\x4e\0" HEAD SECOND_UNIT NO_CACHE NO_SLOTS REDIRECTS
                                "?" UNKNOWN_VERSION_DESIRED_STATE;

    (void)unused;
    expect_found(older, sizeof(older) - 1, false);
    expect_found(current, sizeof(current) - 1, true);
    expect_found(newer, sizeof(newer) - 1, true);
}

static void detects_file_from_previous_boot(void **unused)
{
    struct registry_state_file loaded;
    struct registry_desired_state desired_state;
    uint8_t bytes[8192];

    (void)unused;
    (void)write_sample();
    const size_t length = read_record(bytes, sizeof(bytes));
    /* A byte of the boot ID, after the length, the header and the string's length. */
    bytes[10] ^= 1;
    assert_int_equal(read_back("registry", &loaded, &desired_state), 0);
    assert_false(loaded.is_from_previous_boot);
    write_record(bytes, length);
    assert_int_equal(read_back("registry", &loaded, &desired_state), 0);
    assert_true(loaded.is_from_previous_boot);
}

static void rejects_unsafe_mode_and_name(void **unused)
{
    struct registry_state_file loaded;
    struct registry_desired_state desired_state;

    (void)unused;
    (void)write_sample();
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(read_back("registry", &loaded, &desired_state), -EACCES);
    assert_int_equal(read_back("../registry", &loaded, &desired_state), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(state_survives_round_trip),
        cmocka_unit_test(detects_every_truncation),
        cmocka_unit_test(reads_older_and_newer_versions),
        cmocka_unit_test(detects_file_from_previous_boot),
        cmocka_unit_test(rejects_unsafe_mode_and_name),
    };

    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
