/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the levels of a disk, and when pushes are refused and resumed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/free_space.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (1024 * MIB)
#define TIB (1024 * GIB)

static const struct free_space_limits defaults = {FREE_SPACE_DEFAULT_RESERVE, 10, 0};

static struct free_space_verdict evaluate(struct free_space_limits limits, uint64_t free,
                                          uint64_t total, enum free_space_level previous)
{
    return free_space_evaluate_disk(&limits, &(struct probe_disk_usage){.bytes = {free, total}},
                                    previous);
}

static void test_default_reserve_fits_the_disk(void **state)
{
    static const struct {
        uint64_t total, reserve;
    } rows[] = {{16 * MIB, 4 * MIB},  {2 * GIB, 512 * MIB}, {20 * GIB, GIB},
                {100 * GIB, 3 * GIB}, {20 * TIB, 64 * GIB}, {UINT64_MAX, 64 * GIB}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct free_space_verdict verdict =
            evaluate(defaults, rows[i].total, rows[i].total, FREE_SPACE_UNKNOWN);

        assert_int_equal(verdict.refuse_below, rows[i].reserve);
        assert_int_equal(verdict.level, FREE_SPACE_OK);
    }
}

static void test_levels_have_hysteresis(void **state)
{
    static const struct {
        uint64_t free;
        enum free_space_level level;
    } steps[] = {
        {1279 * MIB, FREE_SPACE_FULL}, /* As after a restart. */
        {2 * GIB, FREE_SPACE_OK},      {2 * GIB - 1, FREE_SPACE_LOW},
        {GIB, FREE_SPACE_LOW},         {GIB - 1, FREE_SPACE_FULL},
        {768 * MIB, FREE_SPACE_FULL},  {768 * MIB - 1, FREE_SPACE_CRITICAL},
        {0, FREE_SPACE_CRITICAL},      {1280 * MIB - 1, FREE_SPACE_FULL},
        {1280 * MIB, FREE_SPACE_LOW},  {GIB, FREE_SPACE_LOW},
    };
    enum free_space_level level = FREE_SPACE_UNKNOWN;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        level = evaluate(defaults, steps[i].free, 10 * GIB, level).level;
        assert_int_equal(level, steps[i].level);
    }
}

static void test_limits_can_be_changed(void **state)
{
    const struct free_space_limits off = {0, 10, 1}, large = {5120, 0, 0},
                                   minio = {FREE_SPACE_DEFAULT_RESERVE, 10, 1};

    (void)state;
    assert_int_equal(evaluate(defaults, TIB, 20 * TIB, FREE_SPACE_OK).level, FREE_SPACE_LOW);
    assert_int_equal(evaluate(large, TIB, 20 * TIB, FREE_SPACE_OK).level, FREE_SPACE_OK);
    assert_int_equal(evaluate(large, 0, TIB, FREE_SPACE_OK).refuse_below, 5 * GIB);
    assert_int_equal(evaluate(large, 0, 4 * GIB, FREE_SPACE_OK).refuse_below, GIB);
    assert_int_equal(evaluate(off, 0, TIB, FREE_SPACE_FULL).level, FREE_SPACE_LOW);
    assert_int_equal(evaluate(minio, 0, 20000 * GIB, FREE_SPACE_OK).refuse_below, 264 * GIB);
}

static void test_inodes_count_like_bytes(void **state)
{
    const struct probe_disk_usage usage = {{TIB, TIB}, {29999, 1000000}};
    const struct free_space_verdict verdict =
        free_space_evaluate_disk(&defaults, &usage, FREE_SPACE_OK);

    (void)state;
    assert_int_equal(verdict.level, FREE_SPACE_FULL);
    assert_true(verdict.is_about_inodes);
}

static void test_another_nodes_directory_does_not_count(void **state)
{
    (void)state;
    assert_true(free_space_applies_peer_level(false, FREE_SPACE_OK));
    assert_true(free_space_applies_peer_level(true, FREE_SPACE_LOW));
    assert_false(free_space_applies_peer_level(true, FREE_SPACE_OK));
}

static void test_pushes_resume_after_the_hold(void **state)
{
    static const struct {
        int64_t time_s;
        enum free_space_level level;
        bool refuses_pushes, ends_uploads;
    } steps[] = {
        {1, FREE_SPACE_LOW, false, false},    {2, FREE_SPACE_FULL, true, false},
        {3, FREE_SPACE_CRITICAL, true, true}, {12, FREE_SPACE_UNKNOWN, true, false},
        {13, FREE_SPACE_LOW, false, false},   {14, FREE_SPACE_LOSING_WRITES, true, true},
    };
    struct free_space_decision decision = {.refuses_pushes = false};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        free_space_decide(&decision, steps[i].level, 10 * NS_PER_S,
                          (struct monotime){steps[i].time_s * NS_PER_S});
        assert_int_equal(decision.refuses_pushes, steps[i].refuses_pushes);
        assert_int_equal(decision.ends_uploads, steps[i].ends_uploads);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_default_reserve_fits_the_disk),
        cmocka_unit_test(test_levels_have_hysteresis),
        cmocka_unit_test(test_limits_can_be_changed),
        cmocka_unit_test(test_inodes_count_like_bytes),
        cmocka_unit_test(test_another_nodes_directory_does_not_count),
        cmocka_unit_test(test_pushes_resume_after_the_hold),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
