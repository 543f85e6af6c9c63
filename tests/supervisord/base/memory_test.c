/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reader of memory amounts, on files in the formats of /proc and /sys. */
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/os/memory.h"

#define ARCSTATS "proc/spl/kstat/zfs/arcstats"
#define SLICE    "sys/fs/cgroup/system.slice/"

static void write_file(const char *root, const char *name, const char *text)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", root, name);
    assert_int_equal(file_make_parent_dirs(path), 0);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static int create_root(void **root)
{
    *root = strdup("/tmp/regha-memory-XXXXXX");
    if (!*root || !mkdtemp(*root))
        return -1;
    write_file(*root, "proc/meminfo",
               "MemTotal:        8388608 kB\nMemFree:  1024 kB\nMemAvailable:     204800 kB\n");
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

static int remove_root(void **root)
{
    const int r = nftw(*root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

    free(*root);
    return r;
}

static void expect_node(const char *root, uint32_t total_mib, uint32_t available_mib)
{
    struct memory_amount amount;

    assert_int_equal(memory_read(root, &amount), 0);
    assert_int_equal(amount.total_mib, total_mib);
    assert_int_equal(amount.available_mib, available_mib);
}

static bool is_garage(const char *unit_name)
{
    return strcmp(unit_name, "garage.service") == 0;
}

static void expect_unit(const char *root, uint32_t total_mib, uint32_t available_mib)
{
    const struct memory_amount amount = memory_read_units(root, is_garage);

    assert_int_equal(amount.total_mib, total_mib);
    assert_int_equal(amount.available_mib, available_mib);
}

static void zfs_cache_is_available_above_its_minimum(void **root)
{
    expect_node(*root, 8192, 200);
    write_file(*root, ARCSTATS,
               "9 1 0x01 147 39984 3120584771 91824471034\n"
               "name                            type data\n"
               "l2_size                         4    99999999999\n"
               "c_min                           4    268435456\n"
               "size                            4    4294967296\n");
    expect_node(*root, 8192, 200 + 4096 - 256);
    write_file(*root, ARCSTATS, "c_min 4 268435456\nsize 4 1048576\n");
    expect_node(*root, 8192, 200);
    write_file(*root, ARCSTATS, "size 4 4294967296\n");
    expect_node(*root, 8192, 200);
}

static void zfs_cache_does_not_raise_a_containers_limit(void **root)
{
    write_file(*root, ARCSTATS, "c_min 4 0\nsize 4 18446744073709551615\n");
    expect_node(*root, 8192, 8192);
    write_file(*root, "sys/fs/cgroup/memory.max", "1073741824\n");
    write_file(*root, "sys/fs/cgroup/memory.stat", "inactive_anon 0\nanon 25165824\n");
    expect_node(*root, 1024, 1000);
}

static void tightest_limit_of_a_unit_and_its_slices_applies(void **root)
{
    write_file(*root, SLICE "other.service/memory.max", "1048576\n");
    write_file(*root, SLICE "other.slice/memory.max", "1048576\n");
    write_file(*root, SLICE "store.slice/garage.service/memory.max", "max\n");
    expect_unit(*root, UINT32_MAX, UINT32_MAX);
    write_file(*root, SLICE "store.slice/garage.service/memory.max", "1073741824\n");
    write_file(*root, SLICE "store.slice/garage.service/memory.stat", "anon 25165824\n");
    expect_unit(*root, 1024, 1000);
    write_file(*root, SLICE "store.slice/garage.service/memory.high", "536870912\n");
    expect_unit(*root, 512, 488);
    write_file(*root, SLICE "memory.high", "2147483648\n");
    write_file(*root, SLICE "memory.stat", "anon 3147483648\n");
    expect_unit(*root, 512, 0);
}

static void unit_limit_is_read_from_cgroup_version_1(void **root)
{
    static const char limit[] =
        "sys/fs/cgroup/memory/system.slice/garage.service/memory.limit_in_bytes";

    write_file(*root, limit, "9223372036854771712\n");
    expect_unit(*root, UINT32_MAX, UINT32_MAX);
    write_file(*root, limit, "1073741824\n");
    write_file(*root, "sys/fs/cgroup/memory/system.slice/garage.service/memory.stat",
               "rss 0\ntotal_rss 25165824\ntotal_rss_huge 0\n");
    expect_unit(*root, 1024, 1000);
}

static void incomplete_meminfo_is_an_error(void **root)
{
    struct memory_amount amount;

    write_file(*root, "proc/meminfo", "MemTotal: 8388608 kB\nMemAvailable:");
    assert_int_equal(memory_read(*root, &amount), -EPROTO);
}

static void add_pid(void *sum, const char *unit_name, int pid)
{
    assert_string_equal(unit_name, "garage.service");
    *(int *)sum += pid;
}

static void processes_are_listed_in_both_cgroup_versions(void **root)
{
    int sum = 0;

    write_file(*root, SLICE "other.service/cgroup.procs", "4000\n");
    write_file(*root, SLICE "store.slice/garage.service/cgroup.procs", "1\n20\n");
    write_file(*root, "sys/fs/cgroup/systemd/system.slice/garage.service/cgroup.procs", "300\n");
    memory_list_unit_processes(*root, is_garage, (struct memory_process_visitor){add_pid, &sum});
    assert_int_equal(sum, 321);
}

static void oom_kills_are_counted(void **root)
{
    assert_int_equal(memory_count_oom_kills(*root), 0);
    write_file(*root, "proc/vmstat", "drop_slab 1\noom_kill 7\n");
    assert_int_equal(memory_count_oom_kills(*root), 7);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create_root, remove_root)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(zfs_cache_is_available_above_its_minimum),
        TEST(zfs_cache_does_not_raise_a_containers_limit),
        TEST(tightest_limit_of_a_unit_and_its_slices_applies),
        TEST(unit_limit_is_read_from_cgroup_version_1),
        TEST(processes_are_listed_in_both_cgroup_versions),
        TEST(oom_kills_are_counted),
        TEST(incomplete_meminfo_is_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
