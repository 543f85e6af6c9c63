/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "vrrp/lb/test_loss.h"

#define EVERY_FOURTH UINT64_C(0x1111111111111111)
#define TWO_OUTAGES  UINT64_C(0x00ffff0000ffff00)

static void test_loss_with_all_peers_is_reported(void **state)
{
    (void)state;
    assert_int_equal(
        vrrp_test_loss_percent((uint64_t[]){EVERY_FOURTH, EVERY_FOURTH, EVERY_FOURTH}, 3), 25);
}

static void test_outages_and_lossy_peers_count_little(void **state)
{
    (void)state;
    assert_int_equal(vrrp_test_loss_percent((uint64_t[]){TWO_OUTAGES, TWO_OUTAGES, TWO_OUTAGES}, 3),
                     3);
    assert_int_equal(vrrp_test_loss_percent((uint64_t[]){EVERY_FOURTH, EVERY_FOURTH, 0}, 3), 0);
    assert_int_equal(vrrp_test_loss_percent(NULL, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_loss_with_all_peers_is_reported),
                                       cmocka_unit_test(test_outages_and_lossy_peers_count_little)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
