/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/admin/monitor/record.h"

#define NODE_COUNT 3U

static const struct admin_record_work no_work;
static const struct garage_monitor_peers no_peers;

static void advance(struct admin_record *records, unsigned node)
{
    const uint32_t a = records[(node + 1) % NODE_COUNT].sequence;
    const uint32_t b = records[(node + 2) % NODE_COUNT].sequence;

    admin_record_advance(&records[node], (struct garage_monitor_peers){true, MIN(a, b), MAX(a, b)},
                         0);
}

static void test_an_absent_node_or_a_new_disk_does_not_count_as_restored(void **unused)
{
    struct admin_record records[NODE_COUNT] = {{.sequence = 0}};
    unsigned seed = 1;

    (void)unused;
    for (unsigned step = 0; step < 10000; step++) {
        const unsigned running_count = 1 + step / 100 % NODE_COUNT;
        const unsigned node = (unsigned)rand_r(&seed) % running_count;

        advance(records, node);
        assert_false(records[node].was_restored);
        if (step % 777 == 0)
            records[node] = (struct admin_record){.sequence = 0};
    }
    assert_true(records[0].sequence > 100);
}

static void test_a_restored_disk_is_stale_and_needs_a_scan(void **unused)
{
    struct admin_record records[NODE_COUNT] = {{.sequence = 7}, {.sequence = 9}, {.sequence = 0}};

    (void)unused;
    advance(records, 0);
    const struct admin_record_work added = admin_record_exchange_work(&records[0], no_work, false);
    assert_true(added.is_stale);
    assert_int_equal(added.scan, REPLICA_SCAN_NEEDED);
    advance(records, 0);
    assert_false(records[0].was_restored);
}

static void test_a_restored_database_is_found_after_an_unreadable_one(void **unused)
{
    struct admin_record record = {.transaction_id = 500};

    (void)unused;
    admin_record_advance(&record, no_peers, 499); /* A power failure. */
    admin_record_advance(&record, no_peers, 0);
    assert_false(record.was_restored);
    admin_record_advance(&record, no_peers, 1);
    assert_true(record.was_restored);
}

static void test_only_an_unclean_stop_needs_a_scan(void **unused)
{
    struct admin_record record = {.sequence = 0};

    (void)unused;
    admin_record_note_start(&record);
    assert_true(record.is_new_server);
    record.transaction_id = 5;
    record.was_stopped_cleanly = true;
    admin_record_note_start(&record);
    assert_int_equal(admin_record_exchange_work(&record, no_work, true).scan, REPLICA_SCAN_NONE);
    admin_record_note_start(&record);
    assert_int_equal(admin_record_exchange_work(&record, no_work, true).scan, REPLICA_SCAN_NEEDED);
    assert_false(record.work.is_stale);
}

static void test_work_survives_reboots_until_the_monitor_has_done_it(void **unused)
{
    const struct admin_record_work work = {true, REPLICA_SCAN_QUEUED, true};
    struct admin_record record = {.sequence = 1};

    (void)unused;
    assert_false(admin_record_exchange_work(&record, work, false).is_stale);
    for (unsigned boot = 0; boot < 2; boot++) {
        const struct admin_record_work added = admin_record_exchange_work(&record, no_work, true);

        assert_memory_equal(&added, &work, sizeof(work));
    }
    (void)admin_record_exchange_work(&record, no_work, false);
    assert_memory_equal(&record.work, &no_work, sizeof(work));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_absent_node_or_a_new_disk_does_not_count_as_restored),
        cmocka_unit_test(test_a_restored_disk_is_stale_and_needs_a_scan),
        cmocka_unit_test(test_a_restored_database_is_found_after_an_unreadable_one),
        cmocka_unit_test(test_only_an_unclean_stop_needs_a_scan),
        cmocka_unit_test(test_work_survives_reboots_until_the_monitor_has_done_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
