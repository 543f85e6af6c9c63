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

static char folder[] = "/tmp/regha-state-XXXXXX";
static char path[sizeof(folder) + sizeof("/registry.state")];

static int make_folder(void **unused)
{
    (void)unused;
    if (mkdtemp(folder) == NULL)
        return -1;
    snprintf(path, sizeof(path), "%s/registry.state", folder);
    return 0;
}

static int remove_folder(void **unused)
{
    (void)unused;
    (void)unlink(path);
    return rmdir(folder);
}

static struct registry_goal sample_goal(void)
{
    return (struct registry_goal){.params = {.name = "registry",
                                             .config = "/etc/registry.yml",
                                             .argv = "/bin/true",
                                             .argv_bytes = sizeof("/bin/true"),
                                             .environment = "SECRET=x",
                                             .environment_bytes = sizeof("SECRET=x"),
                                             .backend = REGISTRY_BACKEND_EXEC},
                                  .run = true,
                                  .restart_serial = 3};
}

static struct registry_state_file sample(void)
{
    struct registry_state_file state = {
        .pid = 4711,
        .start_ticks = 12345678,
        .started_ns = 99,
        .backend = REGISTRY_BACKEND_EXEC,
        .cgroup = "/sys/fs/cgroup/x",
        .second_unit = true,
    };

    memset(state.digest, 'd', sizeof(state.digest) - 1);
    return state;
}

/* Writes the sample; returns it. */
static struct registry_state_file write_sample(void)
{
    const struct registry_goal goal = sample_goal();
    struct registry_state_file state = sample();
    struct err err;

    assert_int_equal(registry_state_file_write(folder, &state, &goal, &err), 0);
    return state;
}

static int read_back(const char *name, struct registry_state_file *ret_state,
                     struct registry_goal *ret_goal)
{
    struct err err;

    return registry_state_file_read(folder, name, ret_state, ret_goal, &err);
}

static void comes_back(void **unused)
{
    const struct registry_state_file state = write_sample();
    struct registry_state_file back;
    struct registry_goal goal;
    char names[REGISTRY_STATE_FILES_MAX][REGISTRY_NAME_BYTES];
    struct stat stat_of;

    (void)unused;
    assert_int_equal(stat(path, &stat_of), 0);
    assert_int_equal(stat_of.st_mode & 0777, 0600); /* it holds secrets */
    assert_int_equal(registry_state_file_list(folder, names), 1);
    assert_string_equal(names[0], "registry");
    assert_int_equal(read_back("registry", &back, &goal), 0);
    assert_true(back.has_goal);
    assert_string_equal(goal.params.environment, "SECRET=x");
    assert_int_equal(goal.restart_serial, 3);
    assert_true(goal.run);
    assert_int_equal(back.pid, state.pid);
    assert_int_equal(back.start_ticks, state.start_ticks);
    assert_int_equal(back.started_ns, state.started_ns);
    assert_int_equal(back.backend, state.backend);
    assert_string_equal(back.digest, state.digest);
    assert_string_equal(back.cgroup, state.cgroup);
    assert_true(back.second_unit);
    registry_state_file_remove(folder, "registry");
    assert_int_equal(read_back("registry", &back, &goal), -ENOENT);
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

static void expect_no_goal(const struct registry_state_file *state,
                           const struct registry_goal *goal)
{
    assert_false(state->has_goal);
    assert_string_equal(goal->params.name, "registry");
    assert_true(goal->run);
    assert_true(goal->params.drain_ns > 0);
}

/* A cut head is none; a cut goal is none either, but the process is found. */
static void every_cut_is_seen(void **unused)
{
    const struct registry_state_file state = write_sample();
    struct registry_state_file back;
    struct registry_goal goal;
    uint8_t bytes[8192];

    (void)unused;
    const size_t length = read_record(bytes, sizeof(bytes));
    const size_t head = 2 + (size_t)bytes[0] + ((size_t)bytes[1] << 8);
    assert_true(head < length);
    for (size_t cut = 0; cut < length; cut++) {
        write_record(bytes, cut);
        const int failed = read_back("registry", &back, &goal);
        assert_int_equal(failed, cut < head ? -EPROTO : 0);
        if (cut < head)
            continue;
        expect_no_goal(&back, &goal);
        assert_int_equal(back.pid, state.pid);
    }
}

/*
 * As each launcher has written it so far: these bytes are never to be changed, or the next upgrade
 * loses every registry that runs. Before them are length, type, version and length.
 */
#define HEAD                                                                                       \
    "\x04\0boot"                                 /* the boot it was written in */                  \
    "\x67\x12\0\0\0\0\0\0\x4e\x61\xbc\0\0\0\0\0" /* pid 4711, its start time 12345678 */           \
    "\x63\0\0\0\0\0\0\0\x02\x01\0"               /* started_ns, backend, readonly, no_purging */   \
    "\x01\0d\0\0\x02\0/c"                        /* digest, bundle, cgroup */                      \
    "\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0"       /* the one that leaves: pid, start time */        \
    "\x03\0\0\0\0\0\0\0\x02\0/l"                 /* its deadline, its cgroup */
#define OTHER_GOAL "\x06\0\x20\xff\x02\0xx"      /* of version 255 */

#define SECOND_UNIT "\x01"
#define NO_CACHE    "\x01"

static void expect_found(const char *bytes, size_t length_bytes, bool second_unit)
{
    struct registry_state_file back;
    struct registry_goal goal;

    write_record((const uint8_t *)bytes, length_bytes);
    assert_int_equal(read_back("registry", &back, &goal), 0);
    expect_no_goal(&back, &goal);
    assert_int_equal(back.pid, 4711);
    assert_int_equal(back.start_ticks, 12345678);
    assert_int_equal(back.started_ns, 99);
    assert_int_equal(back.backend, REGISTRY_BACKEND_SYSTEMD);
    assert_true(back.readonly);
    assert_false(back.no_purging);
    assert_string_equal(back.digest, "d");
    assert_string_equal(back.cgroup, "/c");
    assert_int_equal(back.draining.pid, 1);
    assert_int_equal(back.draining.start_ticks, 2);
    assert_int_equal(back.draining.deadline_ns, 3);
    assert_string_equal(back.draining.cgroup, "/l");
    assert_int_equal(back.second_unit, second_unit);
}

static void other_versions_are_found(void **unused)
{
    static const char former[] = "\x4a\0\x01\x03\x46\0" HEAD OTHER_GOAL;
    static const char present[] = "\x4b\0\x01\x03\x47\0" HEAD SECOND_UNIT OTHER_GOAL;
    static const char later[] = "\x4d\0\x01\x03\x49\0" HEAD SECOND_UNIT NO_CACHE "?" OTHER_GOAL;

    (void)unused;
    expect_found(former, sizeof(former) - 1, false);
    expect_found(present, sizeof(present) - 1, true);
    expect_found(later, sizeof(later) - 1, true);
}

static void another_boot_is_told(void **unused)
{
    struct registry_state_file back;
    struct registry_goal goal;
    uint8_t bytes[8192];

    (void)unused;
    (void)write_sample();
    const size_t length = read_record(bytes, sizeof(bytes));
    bytes[10] ^= 1; /* in the boot's number, behind length, header and the text's length */
    assert_int_equal(read_back("registry", &back, &goal), 0);
    assert_false(back.is_other_boot);
    write_record(bytes, length);
    assert_int_equal(read_back("registry", &back, &goal), 0);
    assert_true(back.is_other_boot);
}

static void only_its_own(void **unused)
{
    struct registry_state_file back;
    struct registry_goal goal;

    (void)unused;
    (void)write_sample();
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(read_back("registry", &back, &goal), -EACCES);
    assert_int_equal(read_back("../registry", &back, &goal), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(comes_back),
        cmocka_unit_test(every_cut_is_seen),
        cmocka_unit_test(other_versions_are_found),
        cmocka_unit_test(another_boot_is_told),
        cmocka_unit_test(only_its_own),
    };

    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
