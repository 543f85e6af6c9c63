/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests both versions of the join file. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "supervisord/tools/admin/nodes/join_file.h"

#define KEPT_JOIN_FILE "../../kept/1039469/s3/join"

struct fixture {
    struct arena *arena;
    struct file kept;
    struct admin_snapshot files, parsed;
    char *text; /* `files` as a join file. */
    size_t length;
};

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    fixture->arena = arena_new();
    *state = fixture;
    assert_int_equal(file_read(KEPT_JOIN_FILE, ADMIN_JOIN_FILE_BYTES_MAX, &fixture->kept, &err), 0);
    return admin_join_file_parse(fixture->kept.bytes, fixture->kept.length_bytes, fixture->arena,
                                 &fixture->files);
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;

    arena_free(fixture->arena);
    file_free(&fixture->kept);
    free(fixture->text);
    free(fixture);
    return 0;
}

static void format(struct fixture *fixture)
{
    FILE *stream = open_memstream(&fixture->text, &fixture->length);

    admin_join_file_format(&fixture->files, stream);
    assert_int_equal(fclose(stream), 0);
}

static int parse(struct fixture *fixture, const char *text, size_t length)
{
    fixture->parsed.count = 0;
    return admin_join_file_parse(text, length, fixture->arena, &fixture->parsed);
}

static void expect_truncations_refused(struct fixture *fixture)
{
    for (size_t length = fixture->length; length-- > 0;) {
        fixture->text[length] = '\0';
        assert_int_equal(parse(fixture, fixture->text, length), -EINVAL);
    }
}

static void reads_version_1(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(admin_snapshot_find(&fixture->files, "/etc/regha/cluster.key")->mode, 0600);
    for (size_t length = fixture->kept.length_bytes; length-- > 0;) {
        fixture->kept.bytes[length] = '\0';
        assert_int_equal(parse(fixture, fixture->kept.bytes, length), -EINVAL);
    }
}

static void version_2_carries_any_file(void **state)
{
    const struct admin_file extra = {.path = "/etc/regha/credentials/a b",
                                     .data = "x\0\nend\n",
                                     .length = 7,
                                     .user = "root",
                                     .group = "regha",
                                     .mode = 0640};
    struct fixture *fixture = *state;
    struct err err;

    assert_int_equal(admin_snapshot_put(&fixture->files, fixture->arena, &extra, &err), 0);
    format(fixture);
    assert_int_equal(parse(fixture, fixture->text, fixture->length), 0);
    assert_false(admin_snapshot_differs(&fixture->files, &fixture->parsed, ""));
    const struct admin_file *file = admin_snapshot_find(&fixture->parsed, extra.path);
    assert_int_equal(file->mode, extra.mode);
    assert_string_equal(file->group, extra.group);
    expect_truncations_refused(fixture);
}

static void refuses_later_versions_and_special_modes(void **state)
{
    const char later[] = "regha join 3\n";
    const char setuid[] = "regha join 2\n4755 root root 0 /etc/regha/a\n\nend\n";

    assert_int_equal(parse(*state, later, strlen(later)), -EPROTONOSUPPORT);
    assert_int_equal(parse(*state, setuid, strlen(setuid)), -EINVAL);
}

#define FIXTURE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(reads_version_1),
        FIXTURE_TEST(version_2_carries_any_file),
        FIXTURE_TEST(refuses_later_versions_and_special_modes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
