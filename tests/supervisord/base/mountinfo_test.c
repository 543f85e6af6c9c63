/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reader of /proc/self/mountinfo. */
#include <errno.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/mount.h"

/* Returns the ID of the mount that holds `path`, or 0. */
static unsigned long search_table(const char *const *lines, size_t count, const char *path)
{
    struct mountinfo_search search = {.path = path};
    unsigned long id;

    for (size_t i = 0; i < count; i++) {
        struct mountinfo_entry entry;
        char line[256];

        snprintf(line, sizeof(line), "%s", lines[i]);
        assert_true(mountinfo_parse_line(line, &entry));
        mountinfo_search_add(&search, &entry);
    }
    return mountinfo_search_finish(&search, &id) ? id : 0;
}

static void fields_are_split_and_unescaped(void **state)
{
    char line[] = "36 25 0:41 /sub\\040dir /srv/a\\040-\\040b\\134040\\012 rw shared:7 master:1 - "
                  "nfs4 nas:/x\\011y rw,vers=4.2";
    char without_source[] = "37 25 0:42 / /mnt\\9 rw - tmpfs  ro";
    struct mountinfo_entry entry;

    (void)state;
    assert_true(mountinfo_parse_line(line, &entry));
    assert_int_equal(entry.id, 36);
    assert_int_equal(entry.parent_id, 25);
    assert_string_equal(entry.mount_point, "/srv/a - b\\040\n");
    assert_string_equal(entry.type, "nfs4");
    assert_string_equal(entry.source, "nas:/x\ty");
    assert_string_equal(entry.options, "rw,vers=4.2");
    assert_true(mountinfo_parse_line(without_source, &entry));
    assert_string_equal(entry.mount_point, "/mnt\\9");
    assert_string_equal(entry.options, "ro");
}

static void malformed_lines_are_rejected(void **state)
{
    char lines[][64] = {"",
                        "1 2 0:1 / /",
                        "1 2 0:1 / / rw nfs nas:/ rw",
                        "1 2 0:1 / / rw - nfs nas:/",
                        "x 2 0:1 / / rw - nfs nas:/ rw",
                        "1 -2 0:1 / / rw - nfs nas:/ rw",
                        "123456789012345678901 2 0:1 / / rw - nfs nas:/ rw",
                        "1 2 0:1 / srv rw - nfs nas:/ rw"};
    struct mountinfo_entry entry;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        assert_false(mountinfo_parse_line(lines[i], &entry));
}

static void options_match_only_as_a_whole(void **state)
{
    (void)state;
    assert_true(mountinfo_has_option("rw,,soft", "soft"));
    assert_true(mountinfo_has_option("ro", "ro"));
    assert_false(mountinfo_has_option("rw,softreval,errors=remount-ro", "soft"));
    assert_false(mountinfo_has_option("rw,softreval,errors=remount-ro", "ro"));
    assert_false(mountinfo_has_option("", "ro"));
}

static void search_finds_the_mount_that_a_path_walk_reaches(void **state)
{
    static const char *const table[] = {
        "30 20 0:30 / /srv/nfs rw - autofs systemd-1 rw,direct",
        "31 30 0:31 / /srv/nfs rw - nfs4 nas:/a rw",
        "20 1 8:1 / / rw - ext4 /dev/sda1 rw",
        "32 20 0:31 /registry /var/lib/my\\040images rw - nfs4 nas:/a/registry rw",
        "40 20 0:40 / /mnt/hidden/deep rw - nfs nas:/b rw",
        "41 20 0:41 / /mnt/hidden rw - tmpfs none rw",
        "51 50 0:51 / /stack rw - nfs nas:/upper rw",
        "50 20 0:50 / /stack rw - nfs nas:/lower rw",
        "52 50 0:52 / /stack/covered rw - nfs nas:/c rw",
    };
    static const struct {
        const char *path;
        unsigned long id;
    } rows[] = {{"/", 20},
                {"/srv/nfs", 31},
                {"/srv/nfs/registry", 31},
                {"/srv/nfs2", 20},
                {"/srv", 20},
                {"/var/lib/my images/docker", 32},
                {"/mnt/hidden/deep/x", 41},
                {"/stack/covered/x", 51}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(search_table(table, ARRAY_SIZE(table), rows[i].path), rows[i].id);
}

static void search_handles_unusual_roots(void **state)
{
    static const char *const initramfs[] = {"1 1 0:2 / / rw - rootfs rootfs rw"};
    static const char *const chroot[] = {"7 3 0:2 / /proc rw - proc proc rw"};
    static const char *const cycle[] = {"1 2 0:2 / / rw - a a rw", "2 1 0:2 / / rw - b b rw"};
    const char *too_many[MOUNTINFO_CANDIDATES_MAX + 1];

    (void)state;
    assert_int_equal(search_table(initramfs, 1, "/srv"), 1);
    assert_int_equal(search_table(chroot, 1, "/srv"), 0);
    assert_int_equal(search_table(cycle, 2, "/srv"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(too_many); i++)
        too_many[i] = initramfs[0];
    assert_int_equal(search_table(too_many, ARRAY_SIZE(too_many), "/srv"), 0);
}

static void symbolic_links_are_followed_even_to_a_missing_path(void **state)
{
    char directory[] = "/tmp/regha-mountinfo-XXXXXX", link[PATH_MAX];
    struct mount mount;

    (void)state;
    assert_non_null(mkdtemp(directory));
    snprintf(link, sizeof(link), "%s/link", directory);
    assert_int_equal(symlink("/proc/missing/registry", link), 0);
    const int r = mount_find_by_path(link, &mount);
    assert_int_equal(unlink(link) | rmdir(directory), 0);
    assert_int_equal(r, 0);
    assert_string_equal(mount.entry.mount_point, "/proc");
    assert_int_equal(mount_find_by_type("proc", &mount), 0);
    assert_int_equal(mount_find_by_type("no such type", &mount), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_are_split_and_unescaped),
        cmocka_unit_test(malformed_lines_are_rejected),
        cmocka_unit_test(options_match_only_as_a_whole),
        cmocka_unit_test(search_finds_the_mount_that_a_path_walk_reaches),
        cmocka_unit_test(search_handles_unusual_roots),
        cmocka_unit_test(symbolic_links_are_followed_even_to_a_missing_path),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
