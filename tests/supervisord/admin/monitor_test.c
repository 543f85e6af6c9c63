/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the monitor's loop and child processes. reghad, the disks and Garage are stand-ins. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/tools/admin/garage/workers.h"
#include "supervisord/tools/admin/monitor/copies.h"
#include "supervisord/tools/admin/monitor/disk.h"
#include "supervisord/tools/admin/monitor/monitor.h"
#include "tests/supervisord/replace.h"

#define TIMEOUT_S 60

static atomic_bool *has_fetch_begun; /* Shared with the child processes. */
static bool does_fetch_crash, has_caught_up;
static struct err last_problem;
static unsigned moving_tick_count; /* Until Garage's layout change ends. */
static atomic_uint *postponed_count;

/* Keeps the lock out of /run. */
REPLACE(open);
int __wrap_open(const char *path, int flags, ...)
{
    (void)flags;
    return memfd_create(path, MFD_CLOEXEC);
}

/* A node command ends while the first fetch runs. The requests end with the catch-up. */
REPLACE(garage_monitor_load_request);
int __wrap_garage_monitor_load_request(struct garage_monitor_request *ret_request)
{
    if (moving_tick_count > 0 && --moving_tick_count == 0)
        *has_fetch_begun = true; /* That ends the node command. */
    *ret_request = (struct garage_monitor_request){
        .written_at = has_caught_up ? (struct monotime){0} : monotime_now(),
        .is_managed = true,
        .is_layout_pending = !*has_fetch_begun,
    };
    return 0;
}

REPLACE(garage_monitor_load_report);
int __wrap_garage_monitor_load_report(struct garage_monitor_report *ret_report)
{
    *ret_report = (struct garage_monitor_report){.disk = REPLICA_DISK_WORKS};
    return 0;
}

REPLACE(garage_monitor_save_report);
int __wrap_garage_monitor_save_report(const struct garage_monitor_report *report)
{
    if (report->catch_up_problem.text[0] != '\0')
        last_problem = report->catch_up_problem;
    has_caught_up =
        replica_evaluate_copies(&report->progress, (struct monotime){0}) == REPLICA_COPIES_COMPLETE;
    return 0;
}

REPLACE(admin_monitor_disk_test);
enum replica_test __wrap_admin_monitor_disk_test(const struct admin_monitor_disk_task *task,
                                                 struct admin_monitor_disk_result *result)
{
    (void)task;
    (void)result;
    return REPLICA_TEST_PASSED;
}

/* The first fetch never finishes by itself. */
REPLACE(admin_monitor_copies_advance);
int __wrap_admin_monitor_copies_advance(struct admin_monitor_copies_task task,
                                        struct admin_monitor_copies *counts, struct err *err)
{
    (void)err;
    if (moving_tick_count > 0) {
        (*postponed_count)++;
        return -EAGAIN;
    }
    if (task.step != REPLICA_STEP_FETCH_BLOCKS || *has_fetch_begun)
        return 0;
    if (!does_fetch_crash)
        counts->fastest_method = ADMIN_WORKERS_CLEAR_AND_SCAN;
    *has_fetch_begun = true;
    if (!does_fetch_crash)
        sleep(TIMEOUT_S);
    return raise(SIGKILL);
}

static void run_until_caught_up(void)
{
    struct admin_call call = {.is_dry_run = false};
    struct err err;

    has_fetch_begun = mmap(NULL, sizeof(*has_fetch_begun), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(has_fetch_begun != MAP_FAILED);
    has_caught_up = false;
    last_problem = (struct err){""};
    alarm(TIMEOUT_S);
    assert_int_equal(admin_monitor_run(&call, &err), 0);
    assert_true(*has_fetch_begun && has_caught_up);
    munmap(has_fetch_begun, sizeof(*has_fetch_begun));
}

static void test_a_step_that_the_monitor_replaces_is_no_problem(void **unused)
{
    (void)unused;
    does_fetch_crash = false;
    run_until_caught_up();
    assert_string_equal(last_problem.text, "");
}

static void test_a_step_that_crashes_is_reported_and_repeated(void **unused)
{
    (void)unused;
    does_fetch_crash = true;
    run_until_caught_up();
    assert_string_equal(last_problem.text, "the check was interrupted");
}

static void test_a_changing_layout_is_polled_rarely(void **unused)
{
    (void)unused;
    postponed_count = mmap(NULL, sizeof(*postponed_count), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(postponed_count != MAP_FAILED);
    moving_tick_count = 6;
    run_until_caught_up();
    assert_true(*postponed_count <= 1);
    munmap(postponed_count, sizeof(*postponed_count));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_changing_layout_is_polled_rarely),
        cmocka_unit_test(test_a_step_that_the_monitor_replaces_is_no_problem),
        cmocka_unit_test(test_a_step_that_crashes_is_reported_and_repeated),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
