/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when this node reports that the storage can spare it. Every query allows that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/core/spare_check.h"
#include "tests/supervisord/replace.h"

REPLACE(maintenance_query_start);

void __wrap_maintenance_query_start(struct maintenance_query *query, const struct world *world,
                                    struct monotime now)
{
    (void)world;
    (void)now;
    query->result->kind = STORAGE_MAINTENANCE_ALLOWED;
}

static enum peer_status_spare run_checks(struct spare_check *check, const struct world *world,
                                         int count)
{
    const struct monotime now = {NS_PER_S};
    struct peer_status_health health = {.spare = PEER_STATUS_SPARE_UNKNOWN};

    spare_check_request(check, now);
    for (int i = 0; i < count; i++)
        spare_check_run(check, world, now, &health);
    return health.spare;
}

static void test_waits_while_a_storage_peer_warms_up(void **state)
{
    static struct world world = {.breakers.peer_count = 2};
    struct spare_check check = {.success_count = 0};

    (void)state;
    spare_check_init(&check, NULL);
    assert_int_equal(run_checks(&check, &world, 6), PEER_STATUS_SPARE_YES);
    world.breakers.peers[1].is_warming_up = true;
    assert_int_equal(run_checks(&check, &world, 20), PEER_STATUS_SPARE_UNKNOWN);
    world.breakers.peers[1].is_warming_up = false;
    assert_int_equal(run_checks(&check, &world, 4), PEER_STATUS_SPARE_UNKNOWN);
    assert_int_equal(run_checks(&check, &world, 1), PEER_STATUS_SPARE_YES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_waits_while_a_storage_peer_warms_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
