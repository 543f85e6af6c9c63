/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <json.h>

#include "supervisord/tools/admin/garage/reader.h"

#define IDLE_WORKERS                                                                               \
    "{'name': 'object sync', 'state': 'idle'},"                                                    \
    "{'name': 'Block resync worker #1', 'state': 'idle', 'queueLength': 3},"                       \
    "{'name': 'Block repair worker', 'id': 50, 'state': 'done'}"
#define NEW_SCAN ", {'name': 'Block repair worker', 'id': 51, 'state': 'done'}"
#define NEVER_S  3600

/* Returns after how many seconds a wait ends if the workers stay as they are. */
static int64_t time_wait(enum admin_workers_goal goal, const char *text)
{
    struct admin_workers_wait wait = {.goal = goal, .previous_scan_id = 50};
    struct json_object *list = json_tokener_parse(text);
    struct admin_workers workers;
    struct monotime now = {0};

    assert_true(admin_reader_read_workers(list, NULL, &workers));
    json_object_put(list);
    while (now.ns < NEVER_S * NS_PER_S &&
           admin_workers_evaluate(&wait, &workers, now) != ADMIN_WORKERS_DONE)
        now = monotime_add(now, 200 * NS_PER_MS);
    return now.ns / NS_PER_S;
}

static struct admin_workers_sync read_sync(int queue_length, int error_count, const char *sets)
{
    struct admin_workers workers;
    char text[1024];

    snprintf(text, sizeof(text),
             "[" IDLE_WORKERS ", {'name': 'multipart_upload sync', 'queueLength': %d,"
             "'consecutiveErrors': %d, 'state': {'throttled': {'durationSecs': 57.6}},"
             "'lastError': {'message': 'Could not reach quorum of 4 (sets=%s). 0 of 4'}}]",
             queue_length, error_count, sets);
    struct json_object *list = json_tokener_parse(text);
    assert_true(admin_reader_read_workers(list, NULL, &workers));
    json_object_put(list);
    return workers.sync;
}

/* Garage 2.5 reported the first values after a node was lost just after another one had joined. */
static void test_a_stuck_offload_differs_from_an_unfinished_sync(void **unused)
{
    (void)unused;
    const struct admin_workers_sync stuck = read_sync(8, 21, "None");

    assert_int_equal(stuck.stuck_count, 8);
    assert_false(stuck.has_other_work || stuck.has_other_failure);
    assert_true(read_sync(8, 7, "None").has_other_work);
    assert_true(read_sync(8, 21, "Some(2)").has_other_failure);
    assert_true(read_sync(256, 300, "None").has_other_work);
}

/* `lines` is the status of one table's sync. Another table has finished sync 9. */
static enum admin_workers_verdict evaluate_sync(const char *lines, const char *receiver_id,
                                                int64_t elapsed_s)
{
    struct admin_workers_wait wait = {.goal = ADMIN_WORKERS_DELIVERED_TABLES,
                                      .previous_sync_id = 7};
    struct admin_workers workers;
    char text[1024];

    snprintf(text, sizeof(text),
             "[" IDLE_WORKERS ", {'name': 'version sync', 'state': 'idle', 'freeform': [%s]},"
             "{'name': 'block_ref sync', 'state': 'idle', 'freeform': ['Full sync: 9']}]",
             lines);
    struct json_object *list = json_tokener_parse(text);
    assert_true(admin_reader_read_workers(list, receiver_id, &workers));
    json_object_put(list);
    return admin_workers_evaluate(&wait, &workers, (struct monotime){elapsed_s * NS_PER_S});
}

static void test_a_sync_must_reach_its_receiver(void **unused)
{
    const char *failed = "'Full sync: 8', null, 'Not delivered to aa11: Timeout'";

    (void)unused;
    assert_int_equal(evaluate_sync("'Full sync: 8'", "aa11", 0), ADMIN_WORKERS_DONE);
    assert_int_equal(evaluate_sync(failed, "aa11", 0), ADMIN_WORKERS_UNDELIVERED);
    assert_int_equal(evaluate_sync(failed, NULL, 0), ADMIN_WORKERS_UNDELIVERED);
    assert_int_equal(evaluate_sync(failed, "bb22", 0), ADMIN_WORKERS_DONE);
}

static void test_an_earlier_sync_does_not_count(void **unused)
{
    (void)unused;
    assert_int_equal(evaluate_sync("'Full sync: 7'", "aa11", 0), ADMIN_WORKERS_BUSY);
    assert_int_equal(evaluate_sync("'Full sync: 0'", "aa11", 60), ADMIN_WORKERS_SYNC_LOST);
}

static void test_the_end_of_an_older_servers_sync_suffices(void **unused)
{
    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_DELIVERED_TABLES, "[" IDLE_WORKERS "]"), 0);
}

static void test_an_earlier_scan_does_not_count(void **unused)
{
    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_SCANNED_BLOCKS, "[" IDLE_WORKERS "]"), NEVER_S);
    assert_int_equal(time_wait(ADMIN_WORKERS_SCANNED_BLOCKS, "[" IDLE_WORKERS NEW_SCAN "]"), 0);
}

static void test_idle_workers_prove_nothing_while_checks_are_delayed(void **unused)
{
    const char *garage_2_5 = "[" IDLE_WORKERS NEW_SCAN
                             ", {'name': 'Block resync queue deferred worker', 'state': 'idle'}]";

    (void)unused;
    assert_in_range(time_wait(ADMIN_WORKERS_SCANNED_BLOCKS, garage_2_5), 603, 630);
    assert_in_range(time_wait(ADMIN_WORKERS_DELAYED_BLOCKS, "[" IDLE_WORKERS "]"), 601, 630);
}

static void test_a_throttled_worker_is_busy(void **unused)
{
    const char *text = "[" IDLE_WORKERS ", {'name': 'block_ref sync', 'state': {'throttled': {}}},"
                       "{'name': 'Block resync worker #2', 'state': {'throttled': {}}}]";

    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_SYNCED_TABLES, text), NEVER_S);
    assert_int_equal(time_wait(ADMIN_WORKERS_DUE_BLOCKS, text), NEVER_S);
}

static void test_an_interrupted_upload_is_no_image(void **unused)
{
    struct json_object *answer =
        json_tokener_parse("{'versions': [{'uuid': 'a'}, {'uuid': 'b', 'uploading': true}]}");

    (void)unused;
    assert_true(admin_reader_has_complete_version(answer, "a"));
    assert_false(admin_reader_has_complete_version(answer, "b"));
    assert_false(admin_reader_has_complete_version(answer, "c"));
    json_object_put(answer);
}

static void test_metrics_are_read_in_each_form(void **unused)
{
    const char *text = "# HELP a 9\na 1\ngarage_b_total{scope=\"x y\"} 2\nb{s=\"\",t=\"o\"} 3\nc";

    (void)unused;
    assert_int_equal(admin_reader_get_metric(text, "a", ""), 1);
    assert_int_equal(admin_reader_get_metric(text, "b", ""), 2);
    assert_int_equal(admin_reader_get_metric(text, "b", "t=\"o\""), 3);
    assert_int_equal(admin_reader_get_metric(text, "c", ""), 0);
}

static bool may_be_stuck_beside_regha4(const char *version)
{
    char text[160];

    snprintf(text, sizeof(text),
             "{'nodes': [{'isUp': true, 'garageVersion': 'v2.5.0+regha4'},"
             "{'isUp': true, 'garageVersion': %s}]}",
             version);
    struct json_object *status = json_tokener_parse(text);
    assert_non_null(status);
    const bool may_be_stuck = admin_reader_may_have_stuck_server(status);
    json_object_put(status);
    return may_be_stuck;
}

static void test_one_server_before_regha4_may_be_stuck(void **unused)
{
    (void)unused;
    assert_true(may_be_stuck_beside_regha4("'v2.5.0+regha3'"));
    assert_true(may_be_stuck_beside_regha4("'v2.5.0+regha2'"));
    assert_true(may_be_stuck_beside_regha4("'v2.2.0'"));
    assert_true(may_be_stuck_beside_regha4("null"));
    assert_false(may_be_stuck_beside_regha4("'v2.5.0+regha4'"));
    assert_false(may_be_stuck_beside_regha4("'v2.6.0+regha10'"));
}

static void test_a_busy_server_is_polled_rarely(void **unused)
{
    const struct admin_workers_wait wait = {.goal = ADMIN_WORKERS_SYNCED_TABLES};
    struct monotime now = wait.started_at;
    unsigned poll_count = 0;

    (void)unused;
    for (; now.ns < NS_PER_MINUTE; poll_count++)
        now = monotime_add(now, admin_workers_choose_pause_ns(&wait, false, now));
    assert_in_range(poll_count, 20, 30);
    assert_int_equal(admin_workers_choose_pause_ns(&wait, true, now), 200 * NS_PER_MS);
}

static void test_a_large_store_waits_for_two_rpc_timeouts(void **unused)
{
    struct admin_workers_wait wait = {.goal = ADMIN_WORKERS_DELAYED_BLOCKS,
                                      .rpc_timeout_ms = 60000};
    const struct admin_workers workers = {.queue_length = 1};
    struct monotime now = {0};

    (void)unused;
    while (admin_workers_evaluate(&wait, &workers, now) != ADMIN_WORKERS_DONE)
        now = monotime_add(now, NS_PER_S);
    assert_in_range(now.ns / NS_PER_S, 121, 140);
}

static void test_the_faster_method_is_chosen(void **unused)
{
    struct admin_workers_server server = {.block_count = 10000};

    (void)unused;
    assert_int_equal(admin_workers_choose_method(server), ADMIN_WORKERS_SCAN);
    server.rpc_timeout_ms = 60000;
    assert_int_equal(admin_workers_choose_method(server), ADMIN_WORKERS_AWAIT_CHECKS);
    assert_int_equal(admin_workers_estimate_ns(server), 135 * NS_PER_S);
    server.keeps_delays = true;
    assert_int_equal(admin_workers_choose_method(server), ADMIN_WORKERS_CLEAR_AND_SCAN);
    assert_int_equal(admin_workers_estimate_ns(server), 75 * NS_PER_S);
    server.block_count = 100000;
    assert_true(admin_workers_is_clearable(server));
    assert_int_equal(admin_workers_choose_method(server), ADMIN_WORKERS_AWAIT_CHECKS);
    server.block_count = UINT32_MAX;
    assert_false(admin_workers_is_clearable(server));
    assert_int_equal(admin_workers_choose_method(server), ADMIN_WORKERS_AWAIT_CHECKS);
}

static void test_a_cleared_queue_misleads_nobody(void **unused)
{
    const enum admin_workers_method await = ADMIN_WORKERS_AWAIT_CHECKS;
    const enum admin_workers_method clear = ADMIN_WORKERS_CLEAR_AND_SCAN;

    (void)unused;
    assert_int_equal(admin_workers_restrict_method(clear, false, true), clear);
    assert_int_equal(admin_workers_restrict_method(clear, true, false), ADMIN_WORKERS_SCAN);
    assert_int_equal(admin_workers_restrict_method(await, true, false), await);
    assert_int_equal(admin_workers_restrict_method(await, false, true), ADMIN_WORKERS_SCAN);
}

static void test_a_batch_that_is_being_written_is_awaited(void **unused)
{
    const char *text =
        "[" IDLE_WORKERS ", {'name': 'Block resync queue deferred worker', 'state': 'busy'}]";

    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_DUE_BLOCKS, text), NEVER_S);
}

static int64_t time_wait_on_garage_2_5(struct admin_workers_wait wait)
{
    const struct admin_workers workers = {
        .last_scan_id = 1, .queue_length = 1, .keeps_delays = true};
    struct monotime now = {0};

    while (admin_workers_evaluate(&wait, &workers, now) != ADMIN_WORKERS_DONE)
        now = monotime_add(now, admin_workers_choose_pause_ns(&wait, true, now));
    return now.ns / NS_PER_S;
}

static void test_a_block_can_be_queued_for_the_time_of_its_deletion(void **unused)
{
    struct admin_workers_wait wait = {.goal = ADMIN_WORKERS_DELAYED_BLOCKS,
                                      .rpc_timeout_ms = 60000};

    (void)unused;
    assert_in_range(time_wait_on_garage_2_5(wait), 611, 630);
    wait.goal = ADMIN_WORKERS_SCANNED_BLOCKS;
    assert_in_range(time_wait_on_garage_2_5(wait), 611, 630);
    wait.is_queue_cleared = true;
    assert_in_range(time_wait_on_garage_2_5(wait), 3, 4);
}

static void test_queueing_ends_before_the_checks(void **unused)
{
    const char *const checking =
        "[" IDLE_WORKERS NEW_SCAN ", {'name': 'Block resync worker #2', 'state': 'busy'}]";
    const char *const queueing =
        "[" IDLE_WORKERS NEW_SCAN ", {'name': 'Block resync queue', 'state': 'busy'}]";

    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_QUEUED_BLOCKS, "[" IDLE_WORKERS "]"), NEVER_S);
    assert_int_equal(time_wait(ADMIN_WORKERS_QUEUED_BLOCKS, queueing), NEVER_S);
    assert_int_equal(time_wait(ADMIN_WORKERS_QUEUED_BLOCKS, checking), 0);
    assert_int_equal(time_wait(ADMIN_WORKERS_DELAYED_BLOCKS, checking), NEVER_S);
}

static void test_a_sync_waits_for_hashing_that_has_failed(void **unused)
{
    const char *const text =
        "[" IDLE_WORKERS ", {'name': 'object Merkle', 'queueLength': 1, 'consecutiveErrors': 9}]";

    (void)unused;
    assert_int_equal(time_wait(ADMIN_WORKERS_HASHED_TABLES, text), NEVER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_queueing_ends_before_the_checks),
        cmocka_unit_test(test_a_sync_waits_for_hashing_that_has_failed),
        cmocka_unit_test(test_a_large_store_waits_for_two_rpc_timeouts),
        cmocka_unit_test(test_the_faster_method_is_chosen),
        cmocka_unit_test(test_a_block_can_be_queued_for_the_time_of_its_deletion),
        cmocka_unit_test(test_a_cleared_queue_misleads_nobody),
        cmocka_unit_test(test_a_batch_that_is_being_written_is_awaited),
        cmocka_unit_test(test_a_stuck_offload_differs_from_an_unfinished_sync),
        cmocka_unit_test(test_a_sync_must_reach_its_receiver),
        cmocka_unit_test(test_an_earlier_sync_does_not_count),
        cmocka_unit_test(test_the_end_of_an_older_servers_sync_suffices),
        cmocka_unit_test(test_an_earlier_scan_does_not_count),
        cmocka_unit_test(test_idle_workers_prove_nothing_while_checks_are_delayed),
        cmocka_unit_test(test_a_throttled_worker_is_busy),
        cmocka_unit_test(test_an_interrupted_upload_is_no_image),
        cmocka_unit_test(test_metrics_are_read_in_each_form),
        cmocka_unit_test(test_one_server_before_regha4_may_be_stuck),
        cmocka_unit_test(test_a_busy_server_is_polled_rarely),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
