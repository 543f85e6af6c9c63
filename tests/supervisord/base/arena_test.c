/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that arena allocations are zeroed, aligned and disjoint, and that impossible sizes are
 * rejected.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/arena.h"

static void test_allocations_are_zeroed_and_disjoint(void **state)
{
    struct arena *arena = arena_new();
    unsigned char *blocks[2000];

    (void)state;
    assert_non_null(arena);
    for (size_t i = 0; i < 2000; i++) {
        blocks[i] = arena_allocate(arena, 1, i + 1);
        assert_non_null(blocks[i]);
        assert_int_equal((uintptr_t)blocks[i] % alignof(max_align_t), 0);
        for (size_t byte = 0; byte <= i; byte++)
            assert_int_equal(blocks[i][byte], 0);
        memset(blocks[i], (int)(i % 255) + 1, i + 1);
    }
    for (size_t i = 0; i < 2000; i++)
        assert_true(blocks[i][0] == i % 255 + 1 && blocks[i][i] == i % 255 + 1);
    arena_free(arena);
    arena_free(NULL);
}

static void test_rejects_overflowing_sizes(void **state)
{
    struct arena *arena = arena_new();

    (void)state;
    assert_null(arena_allocate(arena, SIZE_MAX, 2));
    assert_null(arena_allocate(arena, 1, SIZE_MAX - 3));
    assert_non_null(arena_allocate(arena, 1, 1024 * 1024));
    assert_string_equal(arena_strdup(arena, "text"), "text");
    assert_string_equal(arena_strdup(arena, ""), "");
    arena_free(arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_allocations_are_zeroed_and_disjoint),
                                       cmocka_unit_test(test_rejects_overflowing_sizes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
