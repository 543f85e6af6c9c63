/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/monitor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/os/child_job.h"
#include "base/os/process.h"
#include "supervisord/settings/garage_monitor.h"
#include "supervisord/tools/admin/garage/workers.h"
#include "supervisord/tools/admin/monitor/copies.h"
#include "supervisord/tools/admin/monitor/disk.h"
#include "supervisord/tools/admin/monitor/unit.h"

#define LOCK_PATH PROCESS_RUNTIME_DIR "/monitor.lock"
/* During deletions and after a fault the disks are tested every second. */
#define DISK_TEST_INTERVAL_NS   (8 * NS_PER_S)
#define BLOCK_CHECK_INTERVAL_NS (30 * NS_PER_S)
#define JOB_TIMEOUT_NS          (24 * 60 * NS_PER_MINUTE)

/* Shared with the child processes, which have fewer privileges. */
struct job_output {
    struct err disk_problem, copies_problem;
    struct admin_monitor_copies counts;
};

enum unit_result { UNIT_UNCHANGED, UNIT_WAS_STOPPED, UNIT_STOPPING, UNIT_STOPPED, UNIT_STARTED };

struct monitor {
    struct loop *loop;
    struct loop_timer tick;
    struct garage_monitor_request request;
    struct garage_monitor_report report;
    struct job_output *output;

    struct child_job disk_job, unit_job, copies_job;
    struct replica_disk_history disk;
    struct monotime next_disk_test_at;
    struct admin_monitor_copies_task task; /* Of the running or the last `copies_job`. */
    struct monotime copies_started_at, retry_at;
};

static void copy_child_text(char *text, const char *shared, size_t size_bytes)
{
    memcpy(text, shared, size_bytes);
    text[size_bytes - 1] = '\0';
    for (char *c = text; *c != '\0'; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
}

static struct err read_child_message(const struct err *shared)
{
    struct err message = {""};

    copy_child_text(message.text, shared->text, sizeof(message.text));
    return message;
}

static void publish_report(struct monitor *monitor, struct monotime now)
{
    monitor->report.written_at = now;
    (void)garage_monitor_save_report(&monitor->report); /* reghad notices an outdated report. */
}

/* The disks. */

static void record_disk_test(struct monitor *monitor, enum replica_test test)
{
    struct garage_monitor_report *report = &monitor->report;
    const enum replica_disk previous_state = monitor->disk.state;
    char quoted[sizeof(report->disk_problem.text)];

    replica_record_test(&monitor->disk, test);
    report->disk = (uint8_t)monitor->disk.state;
    if (monitor->disk.is_failing || test == REPLICA_TEST_IMPOSSIBLE)
        report->disk_problem = read_child_message(&monitor->output->disk_problem);
    if (monitor->disk.state == previous_state)
        return;
    report->is_server_stopped = false;
    log_quote(report->disk_problem.text, quoted, sizeof(quoted));
    if (report->disk == REPLICA_DISK_FAILED)
        log_err("storage disk failed", "error=\"%s\"", quoted);
    else if (report->disk == REPLICA_DISK_SUSPECT)
        log_warning("storage disk may be failing", "error=\"%s\"", quoted);
    else if (previous_state >= REPLICA_DISK_SUSPECT)
        log_info("storage disk works again", "last_error=\"%s\"", quoted);
}

static int run_disk_job(void *argument)
{
    struct monitor *monitor = argument;

    return (int)admin_monitor_disk_test(monitor->request.is_managed,
                                        &monitor->output->disk_problem);
}

static void finish_disk_job(void *argument, int status, struct monotime now)
{
    const bool has_verdict = status == REPLICA_TEST_PASSED || status == REPLICA_TEST_FAILED;

    record_disk_test(argument, has_verdict ? (enum replica_test)status : REPLICA_TEST_IMPOSSIBLE);
    publish_report(argument, now);
}

static void poll_disks(struct monitor *monitor, struct monotime now)
{
    if (child_job_is_busy(&monitor->disk_job)) {
        record_disk_test(monitor, REPLICA_TEST_RUNNING);
    } else if (monitor->request.is_gc_deleting || monitor->disk.state >= REPLICA_DISK_SUSPECT ||
               monotime_is_deadline_reached(monitor->next_disk_test_at, now)) {
        monitor->next_disk_test_at = monotime_add(now, DISK_TEST_INTERVAL_NS);
        (void)child_job_start(&monitor->disk_job, now);
    }
}

/* The server's unit. */

static int run_unit_job(void *argument)
{
    const struct monitor *monitor = argument;

    loop_reset_signals();
    if (monitor->disk.state == REPLICA_DISK_WORKS)
        return admin_monitor_unit_start() ? UNIT_STARTED : UNIT_UNCHANGED;
    const enum admin_monitor_unit_state state = admin_monitor_unit_get_state();
    if (state == ADMIN_MONITOR_UNIT_STOPPED)
        return UNIT_WAS_STOPPED;
    /* In an orderly shutdown Garage would keep answering while it waits for the disk. */
    if (state == ADMIN_MONITOR_UNIT_STOPPING)
        return monitor->report.is_server_stopped || admin_monitor_unit_kill() ? UNIT_WAS_STOPPED
                                                                              : UNIT_UNCHANGED;
    /* If the tests pass, an operator may have started the server on a new disk. */
    if (!monitor->request.may_stop_server || !monitor->disk.is_failing)
        return UNIT_UNCHANGED;
    if (!admin_monitor_unit_stop())
        return UNIT_UNCHANGED;
    return admin_monitor_unit_kill() ? UNIT_STOPPED : UNIT_STOPPING;
}

static void finish_unit_job(void *argument, int status, struct monotime now)
{
    struct monitor *monitor = argument;

    monitor->report.is_server_stopped = status == UNIT_WAS_STOPPED || status == UNIT_STOPPED;
    if (status == UNIT_STOPPING || status == UNIT_STOPPED || status == UNIT_STARTED)
        monitor->report.must_start_server = status != UNIT_STARTED;
    publish_report(monitor, now);
}

static void poll_unit(struct monitor *monitor, struct monotime now)
{
    const bool must_start =
        monitor->disk.state == REPLICA_DISK_WORKS && monitor->report.must_start_server;

    if (!child_job_is_busy(&monitor->unit_job) &&
        (monitor->disk.state == REPLICA_DISK_FAILED || must_start))
        (void)child_job_start(&monitor->unit_job, now);
}

/* The copies. */

static int run_copies_job(void *argument)
{
    struct monitor *monitor = argument;
    struct job_output *output = monitor->output;

    return -admin_monitor_copies_advance(monitor->task, &output->counts, &output->copies_problem);
}

static bool is_rescan_due(const struct garage_monitor_report *report, struct monotime now)
{
    return report->rescan_at.ns != 0 && monotime_is_deadline_reached(report->rescan_at, now);
}

/* About the running or the last job. */
static bool is_fetch_by_clearing(const struct monitor *monitor)
{
    return monitor->task.step == REPLICA_STEP_FETCH_BLOCKS &&
           monitor->output->counts.fastest_method == ADMIN_WORKERS_CLEAR_AND_SCAN;
}

static bool is_copies_job_outdated(const struct monitor *monitor)
{
    if (monitor->request.disrupted_at.ns >= monitor->copies_started_at.ns)
        return true;
    /* admin_workers_restrict_method() would now decide differently. */
    return is_fetch_by_clearing(monitor) &&
           monitor->task.is_layout_pending != monitor->request.is_layout_pending;
}

static void poll_copies(struct monitor *monitor, struct monotime now)
{
    struct garage_monitor_report *report = &monitor->report;
    const struct monotime disrupted_at = monitor->request.disrupted_at;
    const enum replica_step step =
        replica_choose_step(&report->progress, disrupted_at, monitor->request.check_after, now);
    const bool is_disrupted = disrupted_at.ns == monitor->request.written_at.ns;

    /* A node command may clear the server's queue too. */
    if (is_fetch_by_clearing(monitor) || monitor->request.is_layout_pending)
        report->rescan_at = monotime_add(now, ADMIN_WORKERS_DELETION_DELAY_NS);
    if (child_job_is_busy(&monitor->copies_job)) {
        if (is_copies_job_outdated(monitor))
            (void)kill(monitor->copies_job.pid, SIGKILL);
        return;
    }
    /* The disruption explains the failures, and a returning server must catch up at once. */
    if (disrupted_at.ns >= monitor->copies_started_at.ns) {
        report->failed_step_count = 0;
        report->catch_up_problem = (struct err){""};
        monitor->retry_at = now;
    }
    if (is_disrupted || !monotime_is_deadline_reached(monitor->retry_at, now))
        return;
    if (step == REPLICA_STEP_COUNT_ERRORS &&
        monotime_since(monitor->copies_started_at, now) < BLOCK_CHECK_INTERVAL_NS)
        return;
    monitor->task = (struct admin_monitor_copies_task){
        .step = step,
        .is_layout_pending = monitor->request.is_layout_pending,
        /* A reboot loses the report. */
        .may_be_cleared = report->rescan_at.ns != 0 || report->progress.has_blocks_of.ns == 0,
        .must_rescan = step == REPLICA_STEP_COUNT_ERRORS && is_rescan_due(report, now)};
    monitor->copies_started_at = now;
    monitor->output->counts.missing_block_count = report->progress.missing_block_count;
    (void)child_job_start(&monitor->copies_job, now);
}

static void record_counts(struct garage_monitor_report *report, struct admin_monitor_copies counts,
                          struct monotime now)
{
    if (counts.corrupt_block_count == 0)
        report->corruption_found_at = (struct monotime){0};
    else if (counts.corrupt_block_count != report->corrupt_block_count)
        report->corruption_found_at = now;
    report->corrupt_block_count = counts.corrupt_block_count;
    report->object_count = counts.object_count;
    report->progress.missing_block_count = counts.missing_block_count;
}

static void record_failed_step(struct monitor *monitor, int status, struct monotime now)
{
    struct garage_monitor_report *report = &monitor->report;

    report->catch_up_problem = status > 0 ? read_child_message(&monitor->output->copies_problem)
                                          : (struct err){"the check was interrupted"};
    /* A step that could not begin has cost little. */
    if (status != EAGAIN)
        report->failed_step_count++;
    monitor->retry_at = monotime_add(now, replica_get_retry_delay_ns(report->failed_step_count));
}

static void finish_copies_job(void *argument, int status, struct monotime now)
{
    struct monitor *monitor = argument;
    struct garage_monitor_report *report = &monitor->report;

    if (monitor->task.step == REPLICA_STEP_FETCH_BLOCKS) {
        report->block_check_s = monitor->output->counts.block_check_s;
        copy_child_text(report->untested_version, monitor->output->counts.untested_version,
                        sizeof(report->untested_version));
    }
    if (status != 0) {
        record_failed_step(monitor, status, now);
        return;
    }
    report->catch_up_problem = (struct err){""};
    report->failed_step_count = 0;
    if (monitor->task.must_rescan && is_rescan_due(report, now))
        report->rescan_at = (struct monotime){0};
    if (monitor->task.step == REPLICA_STEP_SYNC_METADATA) {
        report->progress.has_metadata_of = monitor->copies_started_at;
        poll_copies(monitor, now);
    } else {
        report->progress.has_blocks_of = report->progress.has_metadata_of;
        record_counts(report, monitor->output->counts, now);
    }
    publish_report(monitor, now);
}

/* The loop. */

static void handle_tick(struct loop_timer *timer, struct monotime now)
{
    struct monitor *monitor = timer->owner;

    (void)garage_monitor_load_request(&monitor->request);
    if (!garage_monitor_is_recent(monitor->request.written_at, now)) {
        loop_stop(monitor->loop, 0);
        return;
    }
    poll_disks(monitor, now);
    if (monitor->request.is_managed) {
        poll_unit(monitor, now);
        poll_copies(monitor, now);
    }
    publish_report(monitor, now);
    const int r = loop_timer_set(monitor->loop, timer, monotime_add(now, NS_PER_S));
    if (r < 0)
        loop_stop(monitor->loop, r);
}

static void handle_signal(void *owner, int signal_number, struct monotime now)
{
    (void)signal_number;
    (void)now;
    loop_stop(owner, 0);
}

typedef void job_done_handler(void *argument, int status, struct monotime now);

static void init_job(struct monitor *monitor, struct child_job *job, int (*run)(void *),
                     job_done_handler *on_done)
{
    child_job_init(job, monitor->loop, "monitor job");
    job->timeout_ns = JOB_TIMEOUT_NS;
    job->run = run;
    job->on_done = on_done;
    job->argument = monitor;
}

static int run_loop(struct monitor *monitor, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, 0};
    int r = loop_new(NS_PER_S, &monitor->loop, err);

    if (r < 0)
        return r;
    init_job(monitor, &monitor->disk_job, run_disk_job, finish_disk_job);
    init_job(monitor, &monitor->unit_job, run_unit_job, finish_unit_job);
    init_job(monitor, &monitor->copies_job, run_copies_job, finish_copies_job);
    loop_timer_init(&monitor->tick, "monitor tick", handle_tick, monitor);
    r = loop_watch_signals(monitor->loop, signals, handle_signal, monitor->loop);
    if (r == 0)
        r = loop_timer_set(monitor->loop, &monitor->tick, monotime_now());
    if (r == 0)
        r = loop_run(monitor->loop);
    loop_timer_cancel(monitor->loop, &monitor->tick);
    child_job_fini(&monitor->disk_job);
    child_job_fini(&monitor->unit_job);
    child_job_fini(&monitor->copies_job);
    loop_free(monitor->loop);
    return r < 0 ? err_set(err, -r, "cannot run the event loop: %s", strerror(-r)) : 0;
}

int admin_monitor_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    struct monitor monitor = {.loop = NULL};

    (void)argv;
    if (argc > 0 || call->is_dry_run)
        return ADMIN_CALL_USAGE_ERROR;
    CLEANUP(cleanup_close) const int lock_fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    /* Not flock(), whose lock would stay with a child that hangs on the disk. */
    if (lock_fd < 0 || lockf(lock_fd, F_TLOCK, 0) < 0)
        return err_set_from_errno(err, "cannot lock " LOCK_PATH);
    monitor.output = mmap(NULL, sizeof(*monitor.output), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (monitor.output == MAP_FAILED)
        return err_set(err, ENOMEM, "out of memory");
    log_open("regha-monitor", LOG_LEVEL_INFO);
    (void)garage_monitor_load_report(&monitor.report);
    monitor.disk.state = monitor.report.disk;
    const int r = run_loop(&monitor, err);
    (void)munmap(monitor.output, sizeof(*monitor.output));
    return r;
}
