/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that large layers fit into the number of parts that S3 products allow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/tools/store/store.h"

#define GIB (UINT64_C(1) << 30)

static void parts_grow_with_the_layer(void **state)
{
    (void)state;
    assert_int_equal(store_get_part_bytes(9 * GIB), STORE_PART_BYTES);
    assert_int_equal(store_get_part_bytes(UINT64_MAX), STORE_PART_BYTES_MAX);
    for (uint64_t size_bytes = 1; size_bytes <= 781 * GIB; size_bytes += STORE_PART_BYTES) {
        const uint64_t parts_max = size_bytes <= 78 * GIB ? 1000 : 10000;

        assert_true(store_get_part_bytes(size_bytes) * parts_max >= size_bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(parts_grow_with_the_layer)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
