/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests where setup keeps the metadata of a created Garage, and its measurement of that disk. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/setup/system/garage/flush.h"
#include "supervisord/tools/setup/system/garage/metadata.h"

#define ABSENT "/nonexistent/ssd"

static char store[64], link_path[80], other[80], other_meta[96], chosen[PATH_MAX];
static struct err err;

static int make_store(void **unused)
{
    (void)unused;
    strcpy(store, "/tmp/regha-metadata-XXXXXX");
    assert_non_null(mkdtemp(store));
    snprintf(link_path, sizeof(link_path), "%s/meta", store);
    snprintf(other, sizeof(other), "%s/ssd", store);
    snprintf(other_meta, sizeof(other_meta), "%s/meta", other);
    return 0;
}

/* Fails if a test has left any other file. */
static int remove_store(void **unused)
{
    (void)unused;
    (void)remove(link_path);
    (void)remove(other_meta);
    (void)remove(other);
    return remove(store);
}

static int choose(const char *requested, const char *cluster_default)
{
    const struct setup_garage_metadata_wishes wishes = {requested, cluster_default};

    return setup_garage_metadata_choose(store, &wishes, chosen, &err);
}

static void check_choice(const char *requested, const char *cluster_default, const char *expected)
{
    assert_int_equal(choose(requested, cluster_default), 0);
    assert_string_equal(chosen, expected);
}

static void test_unsuitable_directories_are_refused(void **unused)
{
    static const struct {
        const char *store, *directory, *reason;
    } rows[] = {
        {NULL, "/ssd", "--create-store"},
        {"", "/ssd", "--create-store"},
        {"/srv/g", "ssd", "absolute"},
        {"/srv/g", "/ssd\nExecStartPre=x", "may contain only"},
        {"/srv/g", "/srv/g/data/x", "overlaps"},
        {"/srv/g", "/srv/g/meta", "overlaps"},
        {"/srv/meta", "/srv", "overlaps"},
        {"/srv/g", "/dev/shm/g", "not persistent"},
        {"/srv/g", "/var/lib/regha/g", "a purge"},
    };
    char long_path[300];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (setup_garage_metadata_validate(rows[i].store, rows[i].directory, &err) != -EINVAL ||
            !strstr(err.text, rows[i].reason))
            fail_msg("%s: %s", rows[i].directory, err.text);
    snprintf(long_path, sizeof(long_path), "/%0250d", 0);
    assert_int_equal(setup_garage_metadata_validate("/srv/g", long_path, &err), -EINVAL);
    assert_int_equal(setup_garage_metadata_validate("/srv/g", "/srv/g", &err), 0);
    assert_int_equal(setup_garage_metadata_validate("/srv/g", "/srv/g/ssd", &err), 0);
}

static void test_new_server_prefers_the_option_to_the_clusters_default(void **unused)
{
    (void)unused;
    check_choice("", "", store);
    check_choice("", ABSENT, ABSENT);
    check_choice(ABSENT "2", ABSENT, ABSENT "2");
    check_choice(store, ABSENT, store);
    assert_int_equal(choose("", "no path"), -EINVAL);
}

static void test_existing_metadata_stays_in_the_store(void **unused)
{
    (void)unused;
    assert_int_equal(setup_garage_metadata_create(store, store, &err), 0);
    assert_false(setup_garage_metadata_find(store, chosen));
    check_choice("", ABSENT, store);
    assert_int_equal(choose(ABSENT, ""), -EEXIST);
}

static void test_link_decides_even_if_its_disk_is_missing(void **unused)
{
    struct stat status;

    (void)unused;
    for (int run = 0; run < 2; run++)
        assert_int_equal(setup_garage_metadata_create(store, other, &err), 0);
    assert_true(stat(link_path, &status) == 0 && status.st_mode == (S_IFDIR | 0700));
    assert_int_equal(rmdir(other_meta), 0);
    check_choice("", ABSENT, other);
    check_choice(other, "", other);
    assert_int_equal(choose(store, ""), -EEXIST);
}

static void test_operators_own_link_is_left_alone(void **unused)
{
    (void)unused;
    assert_int_equal(symlink(ABSENT "/database", link_path), 0);
    check_choice("", ABSENT, store);
}

static void test_measurement_uses_the_nearest_directory_and_leaves_no_file(void **unused)
{
    int64_t median_ns = 0;

    (void)unused;
    assert_int_equal(setup_garage_flush_measure("no/such/directory", &median_ns), -ENOENT);
    const int r = setup_garage_flush_measure(other_meta, &median_ns);
    if (r == -EOPNOTSUPP)
        skip(); /* The file system lacks O_TMPFILE. */
    assert_int_equal(r, 0);
    assert_true(median_ns > 0);
    assert_int_equal(access(other, F_OK), -1);
}

#define STORE_TEST(name) cmocka_unit_test_setup_teardown(name, make_store, remove_store)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unsuitable_directories_are_refused),
        STORE_TEST(test_new_server_prefers_the_option_to_the_clusters_default),
        STORE_TEST(test_existing_metadata_stays_in_the_store),
        STORE_TEST(test_link_decides_even_if_its_disk_is_missing),
        STORE_TEST(test_operators_own_link_is_left_alone),
        STORE_TEST(test_measurement_uses_the_nearest_directory_and_leaves_no_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
