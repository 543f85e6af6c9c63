/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/admin/shared/descent.h"

#define SAME   ADMIN_HISTORY_SAME
#define NEWER  ADMIN_HISTORY_NEWER
#define OLDER  ADMIN_HISTORY_OLDER
#define FORKED ADMIN_HISTORY_FORKED
#define TRIAL  ADMIN_GENERATION_TRIAL
#define FORCED ADMIN_GENERATION_FORCED

/* Each letter of `changes` is a mark. The last one of a trial is not in its fallback. */
struct description {
    uint64_t serial;
    const char *changes;
    unsigned flags;
    uint64_t epoch;
    const char *keys;
};

static struct admin_history make_history(const char *changes, size_t count, uint64_t epoch)
{
    struct admin_history history = {.epoch = epoch};

    for (size_t i = 0; i < count; i++)
        admin_history_append(&history, (uint64_t)changes[i]);
    return history;
}

static void make_files(struct arena *arena, const struct description *description, size_t count,
                       struct admin_snapshot *ret_files)
{
    const struct admin_history history =
        make_history(description->changes, count, description->epoch);
    const char *keys = description->keys ? description->keys : "first";
    char bytes[ADMIN_HISTORY_BYTES_MAX];
    const struct admin_file entries[] = {
        {.path = ADMIN_GENERATION_KEYS_ENTRY, .data = keys, .length = strlen(keys)},
        {.path = ADMIN_HISTORY_ENTRY,
         .data = bytes,
         .length = admin_history_encode(&history, bytes)}};
    struct err err;

    /* An older release has no history entry. */
    for (size_t i = 0; i < (count > 0 || description->epoch != 0 ? 2 : 1); i++)
        assert_int_equal(admin_snapshot_put(ret_files, arena, &entries[i], &err), 0);
}

static void make_generation(struct arena *arena, const struct description *description,
                            struct admin_generation *ret_generation)
{
    const size_t count = strlen(description->changes);

    *ret_generation =
        (struct admin_generation){.serial = description->serial, .flags = description->flags};
    make_files(arena, description, count, &ret_generation->files);
    if (description->flags & TRIAL)
        make_files(arena, description, count - 1, &ret_generation->fallback);
}

static void test_generations_are_ordered_by_history_before_serial(void **state)
{
    static const struct {
        const char *label;
        struct description own, other;
        enum admin_history_relation in_cluster, in_ticket;
    } rows[] = {
        {"equal", {5, "ab", 0, 0, NULL}, {5, "ab", 0, 0, NULL}, SAME, SAME},
        {"next trial", {5, "ab", 0, 0, NULL}, {6, "abc", TRIAL, 0, NULL}, NEWER, NEWER},
        {"confirmed", {6, "abc", TRIAL, 0, NULL}, {7, "abc", 0, 0, NULL}, NEWER, NEWER},
        {"rolled back", {6, "abc", TRIAL, 0, NULL}, {7, "ab", 0, 0, NULL}, NEWER, NEWER},
        {"replayed", {7, "abc", 0, 0, "second"}, {5, "ab", 0, 0, NULL}, OLDER, OLDER},
        {"lost change, higher serial", {7, "abc", 0, 0, NULL}, {9, "ab", 0, 0, NULL}, OLDER, OLDER},
        {"fork, same serial", {7, "abc", 0, 0, NULL}, {7, "abx", 0, 0, NULL}, FORKED, FORKED},
        {"fork, higher serial", {7, "abc", 0, 0, NULL}, {9, "abxy", 0, 0, NULL}, FORKED, FORKED},
        {"two trials", {6, "abc", TRIAL, 0, NULL}, {6, "abx", TRIAL, 0, NULL}, NEWER, NEWER},
        {"newer survivor",
         {1005, "ab", FORCED, 1, NULL},
         {1007, "abc", FORCED, 1, NULL},
         NEWER,
         NEWER},
        {"stale survivor",
         {1007, "abc", FORCED, 1, NULL},
         {1009, "ab", FORCED, 1, NULL},
         OLDER,
         OLDER},
        {"equal survivors",
         {1005, "ab", FORCED, 1, NULL},
         {1005, "ab", FORCED, 1, "second"},
         NEWER,
         FORKED},
        {"former epoch", {1005, "ab", FORCED, 1, NULL}, {7, "abc", 0, 0, NULL}, OLDER, FORKED},
        {"other epoch", {7, "abc", 0, 0, NULL}, {1007, "abx", 0, 1, NULL}, FORKED, FORKED},
        {"older release", {5, "", 0, 0, NULL}, {7, "", 0, 0, "second"}, NEWER, NEWER},
        {"older release, fork", {5, "", 0, 0, NULL}, {5, "", 0, 0, "second"}, FORKED, FORKED},
        {"older release, forced", {2002, "", 0, 0, NULL}, {7, "", 0, 0, NULL}, OLDER, FORKED},
    };
    static struct admin_generation own, other;
    struct arena *arena = arena_new();

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        make_generation(arena, &rows[i].own, &own);
        make_generation(arena, &rows[i].other, &other);
        if (admin_descent_compare(&own, &other) != rows[i].in_cluster ||
            admin_descent_compare_ticket(&own, &other) != rows[i].in_ticket)
            fail_msg("%s", rows[i].label);
    }
    arena_free(arena);
}

static void test_a_merge_descends_from_both_branches(void **state)
{
    const struct admin_history left = make_history("abcd", 4, 0), right = make_history("axy", 3, 0),
                               behind_right = make_history("ax", 2, 0);
    struct admin_history merged = left;

    (void)state;
    admin_history_merge(&merged, &right);
    admin_history_append(&merged, 'm');
    assert_int_equal(admin_history_get_last(&merged).revision, 5);
    assert_int_equal(admin_history_compare(&left, &merged), NEWER);
    assert_int_equal(admin_history_compare(&right, &merged), NEWER);
    assert_int_equal(admin_history_compare(&behind_right, &merged), NEWER);
}

static void test_a_node_catches_up_after_more_changes_than_are_kept(void **state)
{
    const struct admin_history behind = make_history("ab", 2, 0);
    struct admin_history current = behind, decoded;
    char bytes[ADMIN_HISTORY_BYTES_MAX];

    (void)state;
    for (uint64_t id = 0; id < 2 * ADMIN_HISTORY_MARKS_MAX; id++) {
        admin_history_append(&current, 1000 + id);
        admin_history_decode(bytes, admin_history_encode(&current, bytes), &decoded);
        assert_int_equal(admin_history_compare(&behind, &decoded), NEWER);
        assert_int_equal(admin_history_compare(&decoded, &behind), OLDER);
    }
    assert_int_equal(admin_history_get_last(&decoded).revision, 2 + 2 * ADMIN_HISTORY_MARKS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_generations_are_ordered_by_history_before_serial),
        cmocka_unit_test(test_a_merge_descends_from_both_branches),
        cmocka_unit_test(test_a_node_catches_up_after_more_changes_than_are_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
