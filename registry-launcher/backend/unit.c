/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "registry-launcher/validation.h"

#define UNIT_POLL_INTERVAL_NS (500 * NS_PER_MS)
/* Retry interval for the start request while D-Bus is not connected, as during launcher startup. */
#define START_REQUEST_RETRY_NS (50 * NS_PER_MS)
/*
 * After the main process has exited, the launcher polls systemd for the exit status. It kills the
 * unit's remaining processes after EXIT_POLLS_BEFORE_SIGKILL polls and gives up after
 * EXIT_POLLS_MAX.
 */
#define EXIT_POLLS_BEFORE_SIGKILL 2
#define EXIT_POLLS_MAX            10
/* Polls after which a start fails if systemd has reported no result. */
#define START_POLLS_MAX 60

/* etc/polkit/50-regha.rules and etc/systemd/regha-registry-slots know these too. */
static const char *const instance_suffixes[] = {"", ":2", ":3", ":4", ":5", ":6", ":7", ":8", ":9"};
static_assert(ARRAY_SIZE(instance_suffixes) == REGISTRY_SLOT_COUNT, "a slot without a unit");

static int build_failure_report_path(char path[PATH_MAX], const char *dir, const char *name)
{
    return strbuf_format_exact(path, PATH_MAX, "%s/%s.failure", dir, name);
}

int registry_unit_open_exec_failure_file(const char *dir, const char *name)
{
    char path[PATH_MAX];
    const int r = build_failure_report_path(path, dir, name);

    if (r < 0)
        return r;
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    return fd < 0 ? -errno : fd;
}

/* Reads and deletes the unit's failure report. Returns false if there is none. */
static bool consume_failure_report(const struct registry_unit *unit,
                                   struct registry_program_exec_failure *ret_failure)
{
    struct registry_program_exec_failure failure;
    char path[PATH_MAX];

    if (build_failure_report_path(path, unit->state_dir, unit->name) < 0)
        return false;
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0)
        return false;
    (void)unlink(path);
    if (read(fd, &failure, sizeof(failure)) != (ssize_t)sizeof(failure) ||
        (unsigned)failure.cause >= REGISTRY_EXIT_CAUSE_COUNT)
        return false;
    failure.detail[sizeof(failure.detail) - 1] = '\0';
    *ret_failure = failure;
    return true;
}

static int64_t poll_interval_ns(const struct registry_unit *unit)
{
    return unit->phase == REGISTRY_UNIT_STARTING && !unit->start_request_sent
               ? START_REQUEST_RETRY_NS
               : UNIT_POLL_INTERVAL_NS;
}

static void enter_phase(struct registry_unit *unit, enum registry_unit_phase phase,
                        struct monotime now)
{
    unit->phase = phase;
    unit->poll_count = 0;
    if (phase == REGISTRY_UNIT_STARTING || phase == REGISTRY_UNIT_EXITING)
        (void)loop_timer_set(unit->loop, &unit->poll_timer,
                             monotime_add(now, poll_interval_ns(unit)));
    else
        loop_timer_cancel(unit->loop, &unit->poll_timer);
}

static int request_unit_start(struct registry_unit *unit)
{
    const int r = registry_dbus_start_unit(&unit->watch);

    unit->start_request_sent = r == 0;
    return r == -ENOTCONN ? 0 : r; /* The next poll retries the request. */
}

static struct registry_backend_exit_info
classify_exit(const struct registry_dbus_unit_properties *state)
{
    struct registry_backend_exit_info exit_info = {REGISTRY_EXIT_CAUSE_UNKNOWN,
                                                   state->exec_main_status, "", false};

    if (strcmp(state->result, "oom-kill") == 0)
        exit_info.cause = REGISTRY_EXIT_OOM;
    else if (state->exec_main_code == CLD_EXITED)
        exit_info.cause = REGISTRY_EXIT_ON_ITS_OWN;
    else if (state->exec_main_code == CLD_KILLED || state->exec_main_code == CLD_DUMPED)
        exit_info.cause = REGISTRY_EXIT_SIGNALLED;
    return exit_info;
}

static void fail_start(struct registry_unit *unit, const char *reason, struct monotime now)
{
    const struct registry_backend_exit_info exit_info = {REGISTRY_EXIT_START_REFUSED, 0, reason,
                                                         true};

    registry_unit_detach(unit);
    unit->callbacks->on_exited(unit->owner, &exit_info, now);
}

/* Reports the exit, once the unit is down or systemd has stopped responding. */
static void report_exit(struct registry_unit *unit, struct registry_backend_exit_info exit_info,
                        struct monotime now)
{
    struct registry_program_exec_failure failure;
    char reason[REGISTRY_BACKEND_DETAIL_BYTES];

    if (consume_failure_report(unit, &failure)) {
        exit_info = (struct registry_backend_exit_info){failure.cause, 0, failure.detail, false};
    } else if (unit->phase == REGISTRY_UNIT_STARTING) {
        /* systemd reports "success" if it has not tried to run the program. */
        const char *result = unit->watch.properties.result;
        strbuf_format_message(
            reason, sizeof(reason), "%s did not start: %s", unit->watch.unit_name,
            strcmp(result, "success") == 0 ? "a mount or another dependency is missing" : result);
        fail_start(unit, reason, now);
        return;
    }
    registry_unit_detach(unit);
    unit->callbacks->on_exited(unit->owner, &exit_info, now);
}

static bool is_unit_down(const struct registry_dbus_unit_properties *state)
{
    return strcmp(state->active_state, "inactive") == 0 ||
           strcmp(state->active_state, "failed") == 0;
}

/* Watches the pidfd of the unit's main process, which detects its exit without delay. */
static int watch_process(struct registry_unit *unit, const struct registry_process *process,
                         struct monotime now)
{
    unit->process = *process;
    unit->pidfd_io.fd = process->pidfd;
    enter_phase(unit, REGISTRY_UNIT_RUNNING, now);
    return loop_io_start(unit->loop, &unit->pidfd_io, LOOP_READ);
}

static void handle_unit_active(struct registry_unit *unit, struct monotime now)
{
    struct registry_process process;

    if (registry_process_open_by_pid((pid_t)unit->watch.properties.main_pid, &process) < 0)
        return; /* The process has already exited; systemd reports that next. */
    if (watch_process(unit, &process, now) < 0) {
        registry_unit_kill(unit); /* Kill the process, because its exit could not be detected. */
        return;
    }
    unit->callbacks->on_forked(unit->owner, &unit->process);
    unit->callbacks->on_spawned(unit->owner, now);
}

static void handle_unit_changed(void *owner, struct monotime now)
{
    struct registry_unit *unit = owner;
    const struct registry_dbus_unit_properties *state = &unit->watch.properties;

    /* Until the start job completes, the properties may describe the unit's previous run. */
    if (unit->phase == REGISTRY_UNIT_STARTING && state->main_pid != 0 &&
        strcmp(state->active_state, "active") == 0)
        handle_unit_active(unit, now);
    else if (unit->phase == REGISTRY_UNIT_STARTING && is_unit_down(state) &&
             !state->has_pending_job && unit->start_job_queued)
        report_exit(unit, classify_exit(state), now);
    else if (unit->phase == REGISTRY_UNIT_EXITING && is_unit_down(state))
        report_exit(unit, classify_exit(state), now);
}

static void handle_job_queued(void *owner, const char *error, struct monotime now)
{
    struct registry_unit *unit = owner;

    if (unit->phase != REGISTRY_UNIT_STARTING)
        return;
    if (error != NULL) {
        fail_start(unit, error, now);
        return;
    }
    unit->start_job_queued = true;
    registry_dbus_query_unit(&unit->watch);
}

static void handle_exit(struct loop_io *io, unsigned callbacks, struct monotime now)
{
    struct registry_unit *unit = io->owner;

    (void)callbacks;
    loop_io_stop(unit->loop, io);
    registry_process_detach(&unit->process);
    enter_phase(unit, REGISTRY_UNIT_EXITING, now);
    registry_dbus_query_unit(&unit->watch);
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_unit *unit = timer->owner;
    const struct registry_backend_exit_info unknown_exit = {REGISTRY_EXIT_CAUSE_UNKNOWN, 0, "",
                                                            false};

    unit->poll_count++;
    if (unit->phase == REGISTRY_UNIT_STARTING && !unit->start_request_sent &&
        request_unit_start(unit) < 0) {
        fail_start(unit, "cannot send the request to systemd over D-Bus", now);
        return;
    }
    if (unit->phase == REGISTRY_UNIT_EXITING && unit->poll_count >= EXIT_POLLS_MAX) {
        report_exit(unit, unknown_exit, now);
        return;
    }
    if (unit->phase == REGISTRY_UNIT_STARTING && unit->poll_count >= START_POLLS_MAX) {
        (void)registry_dbus_stop_unit(&unit->watch);
        fail_start(unit, "systemd is not responding", now);
        return;
    }
    if (unit->phase == REGISTRY_UNIT_EXITING && unit->poll_count == EXIT_POLLS_BEFORE_SIGKILL)
        registry_dbus_kill_unit(&unit->watch);
    registry_dbus_query_unit(&unit->watch);
    (void)loop_timer_set(unit->loop, timer, monotime_add(now, poll_interval_ns(unit)));
}

void registry_unit_init(struct registry_unit *unit, struct loop *loop, const char *dir,
                        const struct registry_backend_callbacks *callbacks, void *owner)
{
    *unit = (struct registry_unit){
        .loop = loop,
        .state_dir = dir,
        .callbacks = callbacks,
        .owner = owner,
        .process = REGISTRY_PROCESS_NONE,
        .watch = {.owner = unit,
                  .on_changed = handle_unit_changed,
                  .on_job_queued = handle_job_queued},
        .pidfd_io = {.name = "unit-end", .fd = -1, .handler = handle_exit, .owner = unit},
    };
    loop_timer_init(&unit->poll_timer, "unit-check", handle_poll_timer, unit);
}

static int watch_unit(struct registry_unit *unit, struct registry_dbus *bus, const char *name)
{
    char instance[REGISTRY_NAME_BYTES + sizeof(":2")];

    snprintf(unit->name, sizeof(unit->name), "%s", name);
    snprintf(instance, sizeof(instance), "%s%s", unit->name, instance_suffixes[unit->slot]);
    return registry_dbus_watch(bus, &unit->watch, instance);
}

int registry_unit_start(struct registry_unit *unit, struct registry_dbus *bus, const char *name,
                        struct err *err)
{
    struct registry_program_exec_failure stale_report;

    if (bus == NULL)
        return err_set(err, EOPNOTSUPP,
                       "systemd is not running; set the registry's backend to \"exec\"");
    int r = watch_unit(unit, bus, name);
    if (r == 0) {
        /* Discard the report of a previous start. */
        (void)consume_failure_report(unit, &stale_report);
        unit->start_job_queued = false;
        r = request_unit_start(unit);
        enter_phase(unit, REGISTRY_UNIT_STARTING, monotime_now());
    }
    if (r == 0)
        return 0;
    registry_unit_detach(unit);
    return err_set(err, -r, "cannot connect to systemd over D-Bus");
}

int registry_unit_adopt(struct registry_unit *unit, struct registry_dbus *bus, const char *name,
                        const struct registry_process *process)
{
    const int r = bus == NULL ? -EOPNOTSUPP : watch_unit(unit, bus, name);

    if (r < 0)
        return r;
    registry_dbus_query_unit(&unit->watch);
    return watch_process(unit, process, monotime_now());
}

bool registry_unit_terminate(struct registry_unit *unit)
{
    if (unit->phase == REGISTRY_UNIT_STARTING && !unit->start_request_sent)
        registry_unit_detach(unit); /* The start request was not sent yet, so just cancel it. */
    if (unit->phase == REGISTRY_UNIT_IDLE)
        return false;
    if (unit->process.pid != 0)
        (void)registry_process_signal(&unit->process, SIGTERM);
    else
        (void)registry_dbus_stop_unit(&unit->watch);
    return true;
}

bool registry_unit_kill(struct registry_unit *unit)
{
    if (unit->phase == REGISTRY_UNIT_IDLE)
        return false;
    (void)registry_process_signal(&unit->process, SIGKILL);
    registry_dbus_kill_unit(&unit->watch);
    return true;
}

void registry_unit_detach(struct registry_unit *unit)
{
    loop_io_stop(unit->loop, &unit->pidfd_io);
    loop_timer_cancel(unit->loop, &unit->poll_timer);
    registry_process_detach(&unit->process);
    registry_dbus_unwatch(&unit->watch);
    unit->phase = REGISTRY_UNIT_IDLE;
}

struct registry_process registry_unit_take_draining_process(struct registry_unit *unit)
{
    const struct registry_process process = unit->process;

    loop_io_stop(unit->loop, &unit->pidfd_io);
    unit->process = REGISTRY_PROCESS_NONE;
    registry_unit_detach(unit);
    return process;
}

bool registry_unit_parse_instance_name(const char *instance, char ret_name[REGISTRY_NAME_BYTES],
                                       uint8_t *ret_slot)
{
    const size_t length = strcspn(instance, ":");
    uint8_t slot = 0;

    while (slot < REGISTRY_SLOT_COUNT && strcmp(instance + length, instance_suffixes[slot]) != 0)
        slot++;
    *ret_slot = slot;
    if (length >= REGISTRY_NAME_BYTES || slot == REGISTRY_SLOT_COUNT)
        return false;
    memcpy(ret_name, instance, length);
    ret_name[length] = '\0';
    return registry_validation_is_valid_name(ret_name);
}
