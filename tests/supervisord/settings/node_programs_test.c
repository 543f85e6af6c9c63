/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/settings/node_programs.h"

#define CODE     "7f00-7f10 r-xp 00026000 fe:01 42    "
#define DATA     "7f10-7f20 rw-s 00000000 fe:01 43    "
#define OLD_LIBC CODE "/usr/lib/libc.so.6 (deleted)\n"
#define GARAGE   "0::/system.slice/garage.service\n"

static void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

/* Scans a /proc with one process. */
static void expect_names(int pid, const char *cgroup, const char *maps, bool is_managed,
                         const char *expected)
{
    char proc[] = "/tmp/regha-proc-XXXXXX", process[64];

    assert_non_null(mkdtemp(proc));
    snprintf(process, sizeof(process), "%s/%d", proc, pid);
    assert_int_equal(mkdir(process, 0700), 0);
    assert_int_equal(chdir(process), 0);
    write_file("cgroup", cgroup);
    write_file("maps", maps);
    assert_int_equal(node_programs_save_replaced(proc, "report"), 0);
    const struct node_programs replaced = node_programs_load_replaced("report", is_managed);
    assert_false(unlink("cgroup") || unlink("maps") || unlink("report"));
    assert_false(rmdir(process) || rmdir(proc));
    assert_string_equal(replaced.names, expected);
}

static void test_only_replaced_code_counts(void **state)
{
    (void)state;
    expect_names(getpid(), GARAGE, CODE "/usr/bin/garage\n" OLD_LIBC, true, "garage");
    expect_names(getpid(), GARAGE, CODE "/usr/bin/garage\n" CODE "[vdso]\n", true, "");
    expect_names(getpid(), GARAGE, DATA "/dev/zero (deleted)\n", true, "");
    expect_names(getpid(), GARAGE, CODE "/memfd:jit (deleted)\n", true, "");
}

static void test_only_living_processes_of_regha_count(void **state)
{
    (void)state;
    expect_names(getpid(),
                 "0::/system.slice/system-regha\\x2dregistry.slice/regha-registry@r:2.service\n",
                 OLD_LIBC, false, "regha-registry");
    expect_names(getpid(), GARAGE, OLD_LIBC, false, "");
    expect_names(getpid(), "0::/machine.slice/m/system.slice/garage.service\n", OLD_LIBC, true, "");
    expect_names(INT_MAX, GARAGE, OLD_LIBC, true, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_replaced_code_counts),
        cmocka_unit_test(test_only_living_processes_of_regha_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
