/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/monitor.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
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
#define ALLOCATION_INTERVAL_NS  NS_PER_MINUTE
#define BLOCK_CHECK_INTERVAL_NS (30 * NS_PER_S)
/* Each attempt makes three calls of the admin API, and Garage hashes the token of each. */
#define LAYOUT_RETRY_NS     (15 * NS_PER_S)
#define CLEANUP_INTERVAL_NS (24 * NS_PER_HOUR)
#define CLEANUP_RETRY_NS    NS_PER_HOUR
#define JOB_TIMEOUT_NS      (24 * 60 * NS_PER_MINUTE)

/* Shared with the child processes, which have fewer privileges. */
struct job_output {
    struct admin_monitor_disk_result disk;
    struct err copies_problem, cleanup_problem;
    struct admin_monitor_copies counts;
};

enum unit_result { UNIT_UNCHANGED, UNIT_WAS_STOPPED, UNIT_STOPPING, UNIT_STOPPED, UNIT_STARTED };

struct monitor {
    struct loop *loop;
    struct loop_timer tick;
    struct garage_monitor_request request;
    struct garage_monitor_report report;
    struct job_output *output;

    struct child_job disk_job, unit_job, copies_job, cleanup_job;
    struct replica_disk_history disk;
    struct admin_monitor_disk_task disk_task; /* Of the running or the last `disk_job`. */
    struct monotime disk_started_at, next_allocation_at;
    struct monotime disk_tested_at;        /* The start of the last finished test. */
    bool has_stored_work;                  /* The work in the disk's record was received. */
    struct admin_monitor_copies_task task; /* Of the running or the last `copies_job`. */
    bool is_task_cancelled;                /* The monitor has killed that job as outdated. */
    bool is_task_postponed;                /* That job could not begin its step. */
    struct monotime copies_started_at, retry_at;
    struct monotime recorded_deletion_at;
    struct monotime next_cleanup_at;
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
    const bool was_exhausted = monitor->disk.is_exhausted;
    char quoted[sizeof(report->disk_problem.text)];

    replica_record_test(&monitor->disk, test);
    report->disk = (uint8_t)monitor->disk.state;
    report->is_disk_exhausted = monitor->disk.is_exhausted;
    if (monitor->disk.is_failing || test == REPLICA_TEST_IMPOSSIBLE)
        report->disk_problem = read_child_message(&monitor->output->disk.problem);
    if (monitor->disk.state == previous_state && monitor->disk.is_exhausted == was_exhausted)
        return;
    report->is_server_stopped = false;
    log_quote(report->disk_problem.text, quoted, sizeof(quoted));
    if (report->disk == REPLICA_DISK_FAILED)
        log_err("storage disk failed", "error=\"%s\"", quoted);
    else if (report->is_disk_exhausted)
        log_warning("storage disk is completely full", "error=\"%s\"", quoted);
    else if (report->disk == REPLICA_DISK_SUSPECT)
        log_warning("storage disk may be failing", "error=\"%s\"", quoted);
    else if (previous_state >= REPLICA_DISK_SUSPECT)
        log_info("storage disk works again", "last_error=\"%s\"", quoted);
}

static int run_disk_job(void *argument)
{
    struct monitor *monitor = argument;

    return (int)admin_monitor_disk_test(&monitor->disk_task, &monitor->output->disk);
}

static void add_work(struct monitor *monitor, enum replica_test test, struct monotime now)
{
    const struct admin_monitor_disk_result result = monitor->output->disk;
    struct garage_monitor_report *report = &monitor->report;

    if (result.is_new_server)
        report->progress.stale_at = (struct monotime){0};
    if (result.added_work.is_stale || test == REPLICA_TEST_NO_SPACE)
        report->progress.stale_at = now;
    if (result.added_work.scan == REPLICA_SCAN_NEEDED || test == REPLICA_TEST_NO_SPACE ||
        test == REPLICA_TEST_FAILED)
        replica_record_damage(&report->progress, now);
    else if (result.added_work.scan == REPLICA_SCAN_QUEUED)
        report->progress.scan = REPLICA_SCAN_QUEUED;
    if (result.added_work.needs_rescan)
        report->rescan_at = monotime_add(now, ADMIN_WORKERS_DELETION_DELAY_NS);
    if (result.is_record_saved) {
        monitor->has_stored_work = true;
        report->sequence = result.sequence;
    }
}

static void finish_disk_job(void *argument, int status, struct monotime now)
{
    struct monitor *monitor = argument;
    const bool has_verdict = status >= REPLICA_TEST_PASSED && status < REPLICA_TEST_IMPOSSIBLE;
    const enum replica_test test =
        has_verdict ? (enum replica_test)status : REPLICA_TEST_IMPOSSIBLE;

    monitor->disk_tested_at = monitor->disk_started_at;
    record_disk_test(monitor, test);
    if (monitor->disk_task.is_managed)
        add_work(monitor, test, now);
    publish_report(monitor, now);
}

static void start_disk_job(struct monitor *monitor, bool is_urgent, struct monotime now)
{
    const struct garage_monitor_report *report = &monitor->report;
    const bool is_allocation_due = monotime_is_deadline_reached(monitor->next_allocation_at, now);

    monitor->disk_task = (struct admin_monitor_disk_task){
        .is_managed = monitor->request.is_managed,
        .allocates = is_urgent || is_allocation_due,
        .keeps_ballast = is_allocation_due && !is_urgent,
        .peers = monitor->request.peers,
        .known_work = {.is_stale = replica_is_stale(&report->progress),
                       .scan = report->progress.scan,
                       .needs_rescan = report->rescan_at.ns != 0},
        .is_first = !monitor->has_stored_work,
    };
    if (is_allocation_due)
        monitor->next_allocation_at = monotime_add(now, ALLOCATION_INTERVAL_NS);
    monitor->output->disk = (struct admin_monitor_disk_result){.is_record_saved = false};
    monitor->disk_started_at = now;
    (void)child_job_start(&monitor->disk_job, now);
}

static bool is_disrupted(const struct monitor *monitor)
{
    return monitor->request.disrupted_at.ns == monitor->request.written_at.ns;
}

/* Only the disk's record shows whether a restarted server has crashed or was restored. */
static bool needs_test_after_disruption(const struct monitor *monitor)
{
    return !is_disrupted(monitor) && monitor->disk_tested_at.ns <= monitor->request.disrupted_at.ns;
}

/* A reboot right after `wait redundant` must not find finished work in the record. */
static bool has_unsaved_work(const struct monitor *monitor)
{
    const struct admin_record_work *saved = &monitor->disk_task.known_work;
    const struct garage_monitor_report *report = &monitor->report;

    return saved->is_stale != replica_is_stale(&report->progress) ||
           saved->scan != report->progress.scan ||
           saved->needs_rescan != (report->rescan_at.ns != 0);
}

static bool is_disk_test_due(const struct monitor *monitor, struct monotime now)
{
    const bool may_be_restored =
        monitor->disk.state == REPLICA_DISK_WORKS &&
        monitor->request.peers.highest_sequence > monitor->report.sequence + 1;

    if (monitor->request.is_managed &&
        (may_be_restored || needs_test_after_disruption(monitor) || has_unsaved_work(monitor)))
        return true;
    return monitor->disk_started_at.ns == 0 ||
           monotime_since(monitor->disk_started_at, now) >= DISK_TEST_INTERVAL_NS;
}

static void poll_disks(struct monitor *monitor, struct monotime now)
{
    const bool is_urgent =
        monitor->request.is_gc_deleting || monitor->disk.state >= REPLICA_DISK_SUSPECT;

    if (child_job_is_busy(&monitor->disk_job))
        record_disk_test(monitor, REPLICA_TEST_RUNNING);
    else if (is_urgent || is_disk_test_due(monitor, now))
        start_disk_job(monitor, is_urgent, now);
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

static bool is_copies_job_outdated(const struct monitor *monitor, enum replica_step next_step)
{
    const struct replica_progress *progress = &monitor->report.progress;

    if (progress->damaged_at.ns >= monitor->copies_started_at.ns)
        return true;
    /* Pushes wait for the sync. */
    if (replica_is_stale(progress) && next_step == REPLICA_STEP_SYNC_METADATA &&
        monitor->task.step != next_step)
        return true;
    /* Queueing needs no other server, and would have to begin again. */
    if (monitor->request.disrupted_at.ns >= monitor->copies_started_at.ns)
        return monitor->task.step != REPLICA_STEP_QUEUE_SCAN;
    /* admin_workers_restrict_method() would now decide differently. */
    return is_fetch_by_clearing(monitor) &&
           monitor->task.is_layout_pending != monitor->request.is_layout_pending;
}

static void update_scan_percent(struct garage_monitor_report *report,
                                struct admin_monitor_copies counts)
{
    if (report->progress.scan != REPLICA_SCAN_QUEUED)
        report->scan_percent = 0;
    else if (counts.queue_length < counts.block_count)
        report->scan_percent =
            (uint8_t)(99 * (counts.block_count - counts.queue_length) / counts.block_count);
}

static enum replica_step choose_step(const struct monitor *monitor, struct monotime now)
{
    const struct garage_monitor_request *request = &monitor->request;
    const enum replica_step step = replica_choose_step(
        &monitor->report.progress, request->disrupted_at, request->check_after, now);

    /* The scan's queue would take the room that gc needs. */
    if (step == REPLICA_STEP_QUEUE_SCAN && request->is_space_critical)
        return REPLICA_STEP_COUNT_ERRORS;
    return step;
}

static bool is_retry_due(const struct monitor *monitor, struct monotime now)
{
    if (monitor->is_task_postponed && monitor->request.is_layout_pending)
        return monotime_since(monitor->copies_started_at, now) >= LAYOUT_RETRY_NS;
    return monotime_is_deadline_reached(monitor->retry_at, now);
}

static void poll_copies(struct monitor *monitor, struct monotime now)
{
    struct garage_monitor_report *report = &monitor->report;
    const struct monotime disrupted_at = monitor->request.disrupted_at;
    const enum replica_step step = choose_step(monitor, now);

    /* A node command may clear the server's queue too. */
    if (is_fetch_by_clearing(monitor) || monitor->request.is_layout_pending)
        report->rescan_at = monotime_add(now, ADMIN_WORKERS_DELETION_DELAY_NS);
    if (child_job_is_busy(&monitor->copies_job)) {
        if (is_copies_job_outdated(monitor, step)) {
            monitor->is_task_cancelled = true;
            (void)kill(monitor->copies_job.pid, SIGKILL);
        }
        return;
    }
    /* The disruption explains the failures, and a returning server must catch up at once. */
    if (disrupted_at.ns >= monitor->copies_started_at.ns) {
        report->failed_step_count = 0;
        report->catch_up_problem = (struct err){""};
        monitor->retry_at = now;
    }
    if (is_disrupted(monitor) || needs_test_after_disruption(monitor) ||
        !is_retry_due(monitor, now))
        return;
    if (step == REPLICA_STEP_COUNT_ERRORS &&
        monotime_since(monitor->copies_started_at, now) < BLOCK_CHECK_INTERVAL_NS)
        return;
    monitor->task = (struct admin_monitor_copies_task){
        .step = step,
        .is_layout_pending = monitor->request.is_layout_pending,
        .is_stale = replica_is_stale(&report->progress),
        .is_scan_queued = report->progress.scan == REPLICA_SCAN_QUEUED,
        .may_be_cleared = report->rescan_at.ns != 0,
        .must_rescan = step == REPLICA_STEP_COUNT_ERRORS && is_rescan_due(report, now)};
    monitor->is_task_cancelled = false;
    monitor->copies_started_at = now;
    monitor->output->counts.missing_block_count = report->progress.missing_block_count;
    monitor->output->counts.queue_length = UINT64_MAX;
    monitor->output->counts.has_lost_files = false;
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
    report->is_patched = counts.is_patched;
    report->progress.missing_block_count = counts.missing_block_count;
}

static void record_failed_step(struct monitor *monitor, int status, struct monotime now)
{
    struct garage_monitor_report *report = &monitor->report;

    /* One cancellation by the monitor is routine. After another failure, health needs a cause. */
    if (status > 0)
        report->catch_up_problem = read_child_message(&monitor->output->copies_problem);
    else if (!monitor->is_task_cancelled || report->failed_step_count > 0)
        report->catch_up_problem = (struct err){"the check was interrupted"};
    /* A step that could not begin has cost little. */
    if (status != EAGAIN)
        report->failed_step_count++;
    monitor->retry_at = monotime_add(now, replica_get_retry_delay_ns(report->failed_step_count));
}

static void record_block_check(struct garage_monitor_report *report,
                               struct admin_monitor_copies counts, struct monotime now)
{
    if (counts.has_scanned) {
        report->scan_finished_at = now;
    } else if (counts.has_lost_files) {
        log_warning("storage server has too few block files", "blocks=%" PRIu64,
                    counts.block_count);
        replica_record_damage(&report->progress, now);
    }
}

static void finish_copies_job(void *argument, int status, struct monotime now)
{
    struct monitor *monitor = argument;
    struct garage_monitor_report *report = &monitor->report;

    monitor->is_task_postponed = status == EAGAIN;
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
    replica_record_step(&report->progress, monitor->task.step, monitor->copies_started_at);
    if (monitor->task.step == REPLICA_STEP_FETCH_BLOCKS)
        record_block_check(report, monitor->output->counts, now);
    if (monitor->task.step < REPLICA_STEP_FETCH_BLOCKS)
        poll_copies(monitor, now);
    else
        record_counts(report, monitor->output->counts, now);
    publish_report(monitor, now);
}

/* The unfinished uploads. */

static int run_cleanup_job(void *argument)
{
    struct monitor *monitor = argument;

    return -admin_monitor_copies_clean_up(&monitor->request.cleanup,
                                          &monitor->output->cleanup_problem);
}

static void finish_cleanup_job(void *argument, int status, struct monotime now)
{
    struct monitor *monitor = argument;
    const struct err problem = read_child_message(&monitor->output->cleanup_problem);
    char quoted[sizeof(problem.text)];

    monitor->next_cleanup_at =
        monotime_add(now, status == 0 ? CLEANUP_INTERVAL_NS : CLEANUP_RETRY_NS);
    log_quote(problem.text, quoted, sizeof(quoted));
    if (status == 0)
        log_info("storage has no expired unfinished uploads left", "buckets=%d",
                 monitor->request.cleanup.bucket_count);
    else if (status > 0)
        log_warning("cannot abort the storage's expired uploads", "error=\"%s\"", quoted);
}

static void poll_cleanup(struct monitor *monitor, struct monotime now)
{
    const bool is_permitted = monitor->request.cleanup.bucket_count > 0;

    if (child_job_is_busy(&monitor->cleanup_job)) {
        if (!is_permitted)
            (void)kill(monitor->cleanup_job.pid, SIGKILL);
    } else if (is_permitted && monotime_is_deadline_reached(monitor->next_cleanup_at, now)) {
        (void)child_job_start(&monitor->cleanup_job, now);
    }
}

/* The loop. */

/* Each deletion counts once, because a later server on this node has not missed it. */
static void record_unsafe_deletion(struct monitor *monitor)
{
    struct replica_progress *progress = &monitor->report.progress;
    const struct monotime deleted_at = monitor->request.unsafe_deletion_at;

    if (deleted_at.ns != monitor->recorded_deletion_at.ns)
        progress->stale_at = monotime_max(progress->stale_at, deleted_at);
    monitor->recorded_deletion_at = deleted_at;
}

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
        record_unsafe_deletion(monitor);
        update_scan_percent(&monitor->report, monitor->output->counts);
        poll_unit(monitor, now);
        poll_copies(monitor, now);
        poll_cleanup(monitor, now);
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
    init_job(monitor, &monitor->cleanup_job, run_cleanup_job, finish_cleanup_job);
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
    child_job_fini(&monitor->cleanup_job);
    loop_free(monitor->loop);
    return r < 0 ? err_set(err, -r, "cannot run the event loop: %s", strerror(-r)) : 0;
}

int admin_monitor_run(struct admin_call *call, struct err *err)
{
    struct monitor monitor = {.loop = NULL};

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    CLEANUP(cleanup_close) const int lock_fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_fd < 0 || lockf(lock_fd, F_TLOCK, 0) < 0)
        return err_set_from_errno(err, "cannot lock " LOCK_PATH);
    monitor.output = mmap(NULL, sizeof(*monitor.output), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (monitor.output == MAP_FAILED)
        return err_set(err, ENOMEM, "out of memory");
    log_open("regha-monitor", LOG_LEVEL_INFO);
    (void)garage_monitor_load_report(&monitor.report);
    monitor.disk.state = monitor.report.disk;
    monitor.disk.is_exhausted = monitor.report.is_disk_exhausted;
    const int r = run_loop(&monitor, err);
    (void)munmap(monitor.output, sizeof(*monitor.output));
    return r;
}
