/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the fuzzer's seed corpus covers every drop reason and every kind of router. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/fuzz/vrrp_packet_input.h"

#define SEEDS "../fuzz/corpus/vrrp_packet/*"

struct coverage {
    size_t seeds;
    bool reasons[VRRP_DROP_REASON_COUNT];
    bool accepted[4]; /* Indexed by the kind of router. */
};

static void validate_seed(const char *path, struct coverage *coverage)
{
    struct vrrp_packet_input input;
    uint8_t bytes[INPUT_BYTES_MAX];
    FILE *file = fopen(path, "re");

    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    assert_int_equal(fclose(file), 0);
    const enum vrrp_drop_reason drop = vrrp_packet_input_validate(bytes, size, &input);
    free(input.bytes);
    coverage->seeds++;
    coverage->reasons[drop] = true;
    if (drop == VRRP_ACCEPTED)
        coverage->accepted[(bytes[0] & INPUT_KIND_MASK) >> 3] = true;
}

static void test_seeds_reach_every_reason(void **state)
{
    struct coverage coverage = {0};
    glob_t matches;

    (void)state;
    assert_int_equal(glob(SEEDS, 0, NULL, &matches), 0);
    for (size_t i = 0; i < matches.gl_pathc; i++)
        validate_seed(matches.gl_pathv[i], &coverage);
    globfree(&matches);
    assert_true(coverage.seeds >= VRRP_DROP_REASON_COUNT);
    for (size_t i = 0; i < VRRP_DROP_REASON_COUNT; i++)
        if (!coverage.reasons[i])
            fail_msg("no seed is judged %s", vrrp_message_drop_name((enum vrrp_drop_reason)i));
    for (size_t kind = 0; kind < 4; kind++)
        if (!coverage.accepted[kind])
            fail_msg("no seed of kind %zu is accepted", kind);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_seeds_reach_every_reason)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
