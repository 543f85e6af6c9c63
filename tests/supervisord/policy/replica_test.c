/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/policy/replica.h"

static enum replica_disk record(struct replica_disk_history *disk, enum replica_test test,
                                unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        replica_record_test(disk, test);
    return disk->state;
}

static void test_only_errors_of_the_disk_fail_a_test(void **unused)
{
    (void)unused;
    assert_int_equal(replica_classify_test(EROFS), REPLICA_TEST_FAILED);
    assert_int_equal(replica_classify_test(EIO), REPLICA_TEST_FAILED);
    assert_int_equal(replica_classify_test(ENOSPC), REPLICA_TEST_NO_SPACE);
    assert_int_equal(replica_classify_test(EDQUOT), REPLICA_TEST_NO_SPACE);
    assert_int_equal(replica_classify_test(ENOMEM), REPLICA_TEST_IMPOSSIBLE);
    assert_int_equal(replica_classify_test(EACCES), REPLICA_TEST_IMPOSSIBLE);
}

static void test_intermittent_errors_add_up_until_the_disk_has_recovered(void **unused)
{
    struct replica_disk_history disk = {.state = REPLICA_DISK_WORKS};

    (void)unused;
    assert_int_equal(record(&disk, REPLICA_TEST_FAILED, 2), REPLICA_DISK_SUSPECT);
    assert_int_equal(record(&disk, REPLICA_TEST_PASSED, 9), REPLICA_DISK_SUSPECT);
    assert_int_equal(record(&disk, REPLICA_TEST_FAILED, 1), REPLICA_DISK_FAILED);
    assert_int_equal(record(&disk, REPLICA_TEST_IMPOSSIBLE, 20), REPLICA_DISK_FAILED);
    assert_int_equal(record(&disk, REPLICA_TEST_PASSED, 9), REPLICA_DISK_FAILED);
    assert_false(disk.is_failing);
    assert_int_equal(record(&disk, REPLICA_TEST_PASSED, 1), REPLICA_DISK_WORKS);
    assert_int_equal(record(&disk, REPLICA_TEST_FAILED, 1), REPLICA_DISK_SUSPECT);
}

static void test_a_slow_disk_never_fails_but_a_hung_one_does(void **unused)
{
    struct replica_disk_history disk = {.state = REPLICA_DISK_WORKS};

    (void)unused;
    assert_int_equal(record(&disk, REPLICA_TEST_RUNNING, 14), REPLICA_DISK_WORKS);
    for (int i = 0; i < 20; i++) {
        replica_record_test(&disk, REPLICA_TEST_PASSED);
        assert_int_equal(record(&disk, REPLICA_TEST_RUNNING, 59), REPLICA_DISK_SUSPECT);
    }
    assert_int_equal(record(&disk, REPLICA_TEST_RUNNING, 1), REPLICA_DISK_FAILED);
}

static void test_only_a_catch_up_after_the_disruption_counts(void **unused)
{
    struct replica_progress progress = {.has_metadata_of = {20}, .has_blocks_of = {10}};

    (void)unused;
    assert_int_equal(replica_evaluate_copies(&progress, (struct monotime){20}),
                     REPLICA_COPIES_SYNCING_METADATA);
    assert_int_equal(replica_evaluate_copies(&progress, (struct monotime){10}),
                     REPLICA_COPIES_FETCHING_BLOCKS);
    assert_int_equal(replica_evaluate_copies(&progress, (struct monotime){9}),
                     REPLICA_COPIES_COMPLETE);
    progress.missing_block_count = 1;
    assert_int_equal(replica_evaluate_copies(&progress, (struct monotime){9}),
                     REPLICA_COPIES_MISSING_BLOCKS);
}

static void test_a_requested_check_waits_for_its_time_and_the_running_one(void **unused)
{
    struct replica_progress progress = {.has_metadata_of = {20}, .has_blocks_of = {10}};
    const struct monotime never = {0}, requested = {30}, later = {31};

    (void)unused;
    assert_int_equal(replica_choose_step(&progress, requested, never, later),
                     REPLICA_STEP_SYNC_METADATA);
    assert_int_equal(replica_choose_step(&progress, never, requested, later),
                     REPLICA_STEP_FETCH_BLOCKS);
    progress.has_blocks_of = progress.has_metadata_of;
    assert_int_equal(replica_choose_step(&progress, never, requested, requested),
                     REPLICA_STEP_COUNT_ERRORS);
    assert_int_equal(replica_choose_step(&progress, never, requested, later),
                     REPLICA_STEP_SYNC_METADATA);
    progress.has_blocks_of = progress.has_metadata_of = later;
    assert_int_equal(replica_choose_step(&progress, never, requested, later),
                     REPLICA_STEP_COUNT_ERRORS);
}

static void test_retries_slow_down_to_a_limit(void **unused)
{
    (void)unused;
    assert_int_equal(replica_get_retry_delay_ns(1), 2 * NS_PER_S);
    assert_int_equal(replica_get_retry_delay_ns(3), 8 * NS_PER_S);
    assert_int_equal(replica_get_retry_delay_ns(UINT32_MAX), 128 * NS_PER_S);
}

static void test_a_large_store_may_pause_for_longer(void **unused)
{
    (void)unused;
    assert_int_equal(replica_get_scan_pause_ns(0), 0);
    assert_int_equal(replica_get_scan_pause_ns(250000), 1500 * NS_PER_MS);
    assert_int_equal(replica_get_scan_pause_ns(UINT32_MAX), 30 * NS_PER_S);
}

static void test_an_exhausted_disk_is_suspect_but_never_fails(void **unused)
{
    struct replica_disk_history history = {.state = REPLICA_DISK_WORKS};

    (void)unused;
    for (unsigned i = 0; i < 100; i++)
        replica_record_test(&history, REPLICA_TEST_NO_SPACE);
    for (unsigned i = 0; i < REPLICA_PASSES_TO_RECOVER; i++) {
        assert_int_equal(history.state, REPLICA_DISK_SUSPECT);
        assert_true(history.is_exhausted);
        replica_record_test(&history, REPLICA_TEST_PASSED);
    }
    assert_int_equal(history.state, REPLICA_DISK_WORKS);
    assert_false(history.is_exhausted);
}

static struct monotime at_second(int64_t second)
{
    return (struct monotime){second * NS_PER_S};
}

static void take_step(struct replica_progress *progress, enum replica_step expected,
                      int64_t disrupted_s, int64_t now_s)
{
    assert_int_equal(
        replica_choose_step(progress, at_second(disrupted_s), at_second(0), at_second(now_s)),
        expected);
    replica_record_step(progress, expected, at_second(now_s));
}

static void test_only_a_later_sync_ends_staleness(void **unused)
{
    struct replica_progress progress = {.stale_at = at_second(10)};

    (void)unused;
    replica_record_step(&progress, REPLICA_STEP_SYNC_METADATA, at_second(9));
    take_step(&progress, REPLICA_STEP_FETCH_BLOCKS, 0, 11);
    assert_true(replica_is_stale(&progress));
    take_step(&progress, REPLICA_STEP_SYNC_METADATA, 0, 20);
    assert_false(replica_is_stale(&progress));
}

static void test_damage_needs_one_scan_which_survives_a_disruption(void **unused)
{
    struct replica_progress progress = {.has_metadata_of = at_second(1)};

    (void)unused;
    replica_record_damage(&progress, at_second(10));
    replica_record_step(&progress, REPLICA_STEP_FETCH_BLOCKS, at_second(9));
    take_step(&progress, REPLICA_STEP_SYNC_METADATA, 0, 11);
    take_step(&progress, REPLICA_STEP_QUEUE_SCAN, 0, 12);
    take_step(&progress, REPLICA_STEP_SYNC_METADATA, 13, 14);
    assert_int_equal(replica_evaluate_copies(&progress, at_second(13)),
                     REPLICA_COPIES_FETCHING_BLOCKS);
    take_step(&progress, REPLICA_STEP_FETCH_BLOCKS, 13, 15);
    assert_int_equal(replica_evaluate_copies(&progress, at_second(13)), REPLICA_COPIES_COMPLETE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_exhausted_disk_is_suspect_but_never_fails),
        cmocka_unit_test(test_only_a_later_sync_ends_staleness),
        cmocka_unit_test(test_damage_needs_one_scan_which_survives_a_disruption),
        cmocka_unit_test(test_a_large_store_may_pause_for_longer),
        cmocka_unit_test(test_a_requested_check_waits_for_its_time_and_the_running_one),
        cmocka_unit_test(test_retries_slow_down_to_a_limit),
        cmocka_unit_test(test_only_errors_of_the_disk_fail_a_test),
        cmocka_unit_test(test_intermittent_errors_add_up_until_the_disk_has_recovered),
        cmocka_unit_test(test_a_slow_disk_never_fails_but_a_hung_one_does),
        cmocka_unit_test(test_only_a_catch_up_after_the_disruption_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
