/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/coordinator.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/gc/holder.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/gc/stamps.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/world/journal.h"

/*
 * The garbage collector counts as hung after this long without a message. It reports several times
 * per second, unless it is blocked on a mounted file system.
 */
#define GC_PROCESS_SILENCE_TIMEOUT_NS (5 * NS_PER_MINUTE)
/* How long a job waits for the transfers of a registry process that has an in-memory cache. */
#define CACHE_WAIT_NS (10 * NS_PER_MINUTE)
/* For this long after an interruption, reghad stops usage and verify to resume the removal. */
#define RESUME_PREEMPTION_PERIOD_NS (10 * NS_PER_MINUTE)
#define DIFFERENT_RELEASES          "regha-gc and reghad are from different releases"
#define STOPPED_FOR_INTERRUPTED_RUN "stopped, because an interrupted gc must be finished first"

struct gc_coordinator {
    struct core *core;
    struct loop_io io; /* Socket to the collector; its fd is -1 if none is running. */
    struct gc_voter voter;
    struct gc_holder holder;
    struct gc_stamps stamps;
    struct monotime last_message_at;
    struct monotime lease_seen_at; /* When a job last had this node's vote, or failed to start. */
    const char *stop_reason;       /* NULL unless the job must stop. */
    bool is_refused_temporarily;   /* A request of the job has failed for a cause that may pass. */
    struct gc_coordinator_run run;
};

static void log_gc_progress(struct world *world, const struct world_registry *registry,
                            struct monotime now)
{
    const enum gc_phase phase = registry->gc.report.phase;
    const bool has_skipped_retention =
        registry->gc.report.retention_warning[0] != '\0' && !registry->gc.dry_run;
    const struct journal_entry entry = {
        WORLD_EVENT_GC,
        phase == GC_PHASE_FAILED || has_skipped_retention ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        registry->settings.params.name, "", gc_message_phase_name(phase)};
    char summary[WORLD_GC_SUMMARY_BYTES];

    journal_add(world, now, &entry, "%s", world_gc_format_summary(&registry->gc, summary));
}

static void postpone_scheduled_gc(struct world *world, struct world_registry *registry,
                                  const char *reason, struct monotime now)
{
    struct world_gc *gc = &registry->gc;
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "", "postponed"};

    if (gc->postponement_reason[0] == '\0')
        journal_add(world, now, &entry, "%s", reason);
    strbuf_format_message(gc->postponement_reason, sizeof(gc->postponement_reason), "%s", reason);
}

/* Plans to repeat a scheduled run that a passing cause has ended, and returns whether it did. */
static bool plan_retry(const struct gc_coordinator *coordinator, struct world_registry *registry,
                       struct monotime now)
{
    const struct world *world = &coordinator->core->world;
    const struct gc_coordinator_run *run = &coordinator->run;
    struct err unused;

    if (!run->job.is_scheduled || run->result.report.phase == GC_PHASE_DONE ||
        coordinator->stop_reason)
        return false;
    /* The loss of a node can also fail a request to the storage before reghad refuses anything. */
    const bool may_pass = coordinator->is_refused_temporarily ||
                          gc_precondition_check_schedule(world, registry, now, &unused) == -EAGAIN;
    return may_pass && gc_schedule_plan_retry(&registry->gc.schedule, now);
}

static bool is_full_collection(const struct gc_job *job)
{
    return job->task == GC_TASK_COLLECT && !job->dry_run && job->repository_to_delete[0] == '\0';
}

static enum gc_outcome get_outcome(const struct gc_coordinator_run *run)
{
    const struct gc_report *report = &run->result.report;

    if (!is_full_collection(&run->job))
        return GC_OUTCOME_NONE;
    if (report->phase != GC_PHASE_DONE)
        return run->job.is_scheduled ? GC_OUTCOME_ABANDONED : GC_OUTCOME_NONE;
    return report->retention_warning[0] != '\0' ? GC_OUTCOME_RETENTION_SKIPPED
                                                : GC_OUTCOME_COLLECTED;
}

static void disconnect_collector(struct gc_coordinator *coordinator, enum gc_outcome outcome)
{
    gc_holder_end_job(&coordinator->holder, outcome, monotime_now());
    loop_io_close(coordinator->core->loop, &coordinator->io);
}

static void record_collection(struct world *world, struct world_registry *registry,
                              struct monotime now)
{
    struct world_gc *gc = &registry->gc;

    gc->is_running = gc->is_failure_handled = false;
    gc->outcome_counts[gc->report.phase] += !gc->dry_run;
    gc->freed_bytes += gc->report.deleted.bytes;
    gc->removed_tag_count += gc->dry_run ? 0 : gc->report.removed_tag_count;
    if (gc->report.phase == GC_PHASE_DONE && !gc->dry_run)
        gc->cluster_success_wall_ns = gc->last_success_wall_ns = world->wall_ns;
    log_gc_progress(world, registry, now);
}

static void record_usage(struct world_gc *gc, const struct gc_result *result)
{
    gc->largest_repository_count = MIN(result->stored_repository_count, WORLD_GC_REPOSITORIES_MAX);
    for (size_t i = 0; i < gc->largest_repository_count; i++)
        gc->largest_repositories[i] = result->repositories[i];
}

/* Logs only the first failure, because the job is repeated until it succeeds. */
static void record_resume_error(struct gc_coordinator *coordinator, struct world_registry *registry,
                                const char *reason, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "", "postponed"};

    if (registry->gc.resume_error[0] == '\0')
        journal_add(&coordinator->core->world, now, &entry,
                    "cannot finish an interrupted gc yet, and will retry: %s", reason);
    strbuf_format_message(registry->gc.resume_error, sizeof(registry->gc.resume_error), "%s",
                          reason);
    coordinator->lease_seen_at = now;
}

static void record_resume(struct gc_coordinator *coordinator, struct world_registry *registry,
                          struct monotime now)
{
    const struct gc_report *report = &coordinator->run.result.report;
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_INFO,
                                        registry->settings.params.name, "unfinished", "done"};
    char summary[WORLD_GC_SUMMARY_BYTES];

    registry->gc.freed_bytes += report->deleted.bytes;
    registry->gc.removed_tag_count += report->removed_tag_count;
    if (report->phase == GC_PHASE_DONE)
        journal_add(&coordinator->core->world, now, &entry, "finished an interrupted gc: %s",
                    world_gc_format_summary(&(struct world_gc){.report = *report}, summary));
    else
        record_resume_error(coordinator, registry, report->reason, now);
}

/* Ends the job. If the collector has not reported a result, the job fails with `reason`. */
static void finish_garbage_collection(struct gc_coordinator *coordinator, const char *reason,
                                      struct monotime now)
{
    struct world *world = &coordinator->core->world;
    struct world_registry *registry = world_find_registry(world, coordinator->run.result.registry);
    const struct gc_job *job = &coordinator->run.job;
    struct gc_report *report = &coordinator->run.result.report;
    const bool will_retry = registry && plan_retry(coordinator, registry, now);
    const enum gc_outcome outcome = will_retry ? GC_OUTCOME_NONE : get_outcome(&coordinator->run);

    if (report->phase == GC_PHASE_DONE && gc_message_finds_broken_tags(job))
        coordinator->holder.request.broken_tags =
            gc_result_get_broken_tags(&coordinator->run.result);
    disconnect_collector(coordinator, outcome);
    coordinator->run.is_running = false;
    gc_result_sort(&coordinator->run.result);
    if (report->phase < GC_PHASE_DONE) {
        report->phase = GC_PHASE_FAILED;
        strbuf_format_message(report->reason, sizeof(report->reason), "%s", reason);
    }
    if (!registry)
        return;
    if (job->task == GC_TASK_RESUME)
        record_resume(coordinator, registry, now);
    if (registry->settings.is_pull_through_cache &&
        (gc_message_is_eviction(job) || job->task == GC_TASK_USAGE))
        world_gc_record_cache_size(&registry->cache, report, world->wall_ns);
    const bool has_collected = job->task == GC_TASK_COLLECT && !job->dry_run;
    if (report->phase == GC_PHASE_DONE && (has_collected || job->task == GC_TASK_USAGE))
        record_usage(&registry->gc, &coordinator->run.result);
    if (report->phase == GC_PHASE_DONE && is_full_collection(job))
        registry->gc.is_retention_skipped = outcome == GC_OUTCOME_RETENTION_SKIPPED;
    if (outcome == GC_OUTCOME_COLLECTED)
        registry->gc.lag.completed_ns = world->wall_ns;
    if (job->task != GC_TASK_COLLECT)
        return;
    registry->gc.report = *report;
    record_collection(world, registry, now);
    if (will_retry) {
        registry->gc.is_failure_handled = true;
        postpone_scheduled_gc(world, registry, report->reason, now);
    }
}

static void handle_collector_report(struct gc_coordinator *coordinator, struct gc_report *report,
                                    struct monotime now)
{
    struct world *world = &coordinator->core->world;
    struct world_registry *registry = world_find_registry(world, coordinator->run.result.registry);

    display_sanitize_text(report->reason);
    display_sanitize_text(report->retention_warning);
    coordinator->run.result.report = *report;
    /* If the registry was removed from the configuration, the collector's next request is refused. */
    if (!registry || coordinator->run.job.task != GC_TASK_COLLECT)
        return;
    const bool has_mark_phase_ended =
        report->phase == GC_PHASE_SWEEPING && registry->gc.report.phase != GC_PHASE_SWEEPING;
    registry->gc.report = *report;
    if (has_mark_phase_ended && report->garbage.blobs > 0)
        log_gc_progress(world, registry, now);
}

/* Stores an entry of one of the result's lists. Returns false for any other message. */
static bool record_list_entry(struct gc_coordinator_run *run, const uint8_t *bytes, size_t length)
{
    struct gc_storage_problem problem;
    struct gc_removal removal;
    struct gc_repository_usage usage;
    struct gc_image image;

    if (wire_decode(&gc_message_storage_problem_layout, bytes, length, &problem, sizeof(problem)) ==
        0)
        gc_result_add_problem(&run->result, &problem);
    else if (wire_decode(&gc_message_removal_layout, bytes, length, &removal, sizeof(removal)) == 0)
        gc_result_add_removal(&run->result, &removal, &run->job);
    else if (wire_decode(&gc_message_usage_layout, bytes, length, &usage, sizeof(usage)) == 0)
        gc_result_add_usage(&run->result, &usage);
    else if (wire_decode(&gc_message_image_layout, bytes, length, &image, sizeof(image)) == 0)
        gc_result_add_image(&run->result, &image, &run->job);
    else
        return false;
    return true;
}

static void reply_to_collector(void *owner, const char *error_text)
{
    struct gc_coordinator *coordinator = owner;
    struct gc_reply reply = {""};

    strbuf_format_message(reply.refusal_reason, sizeof(reply.refusal_reason), "%s", error_text);
    coordinator->last_message_at = monotime_now();
    /* A send error is ignored, because the collector aborts if it gets no reply. */
    (void)gc_message_send(coordinator->io.fd, &gc_message_reply_layout, &reply);
}

/* A job that must stop keeps its lease, because it still has to roll back. */
static void reply_on_lease(void *owner, const char *refusal)
{
    struct gc_coordinator *coordinator = owner;
    const bool must_stop = coordinator->stop_reason &&
                           coordinator->holder.collector_request.kind != GC_REQUEST_END_REMOVAL;

    if (refusal[0] != '\0')
        coordinator->is_refused_temporarily =
            coordinator->holder.tenure.last_result != GC_LEASE_VOTE_REFUSED;
    reply_to_collector(coordinator, must_stop ? coordinator->stop_reason : refusal);
}

static void reply_whether_storage_nodes_are_up(struct gc_coordinator *coordinator,
                                               enum gc_request_kind kind, struct monotime now)
{
    const struct world *world = &coordinator->core->world;
    const struct world_registry *registry =
        world_find_registry(world, coordinator->run.result.registry);
    struct err err = {"the registry is no longer configured"};
    const struct gc_job *job = &coordinator->run.job;
    int r = -ENOENT;

    if (registry && kind == GC_REQUEST_CHECK_REPLICAS)
        r = gc_precondition_check_replicas(world, registry, now, &err);
    else if (registry)
        r = gc_precondition_check_storage_nodes(world, registry, job->is_confirmed || job->dry_run,
                                                now, &err);
    coordinator->is_refused_temporarily |= r == -EAGAIN;
    reply_to_collector(coordinator, r == 0 ? "" : err.text);
}

static void handle_collector_request(struct gc_coordinator *coordinator,
                                     const struct gc_request *request, struct monotime now)
{
    const struct gc_job *job = &coordinator->run.job;

    if (request->kind == GC_REQUEST_CHECK_REPLICAS)
        reply_whether_storage_nodes_are_up(coordinator, request->kind, now);
    else if (request->kind >= GC_REQUEST_HOLD_LEASE && gc_message_needs_lease(job))
        gc_holder_handle_request(&coordinator->holder, request, now);
    else if (coordinator->stop_reason)
        reply_to_collector(coordinator, coordinator->stop_reason);
    else if (request->kind == GC_REQUEST_CHECK_STORAGE_NODES)
        reply_whether_storage_nodes_are_up(coordinator, request->kind, now);
    else if (request->kind != GC_REQUEST_CHECK_GC_ALLOWED || gc_message_needs_lease(job))
        reply_to_collector(coordinator, DIFFERENT_RELEASES);
    else
        reply_to_collector(coordinator, "");
}

static void handle_collector_message(struct loop_io *io, unsigned events, struct monotime now)
{
    struct gc_coordinator *coordinator = io->owner;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    struct gc_report report;
    struct gc_request request;
    const ssize_t length = recv(io->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

    (void)events;
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    coordinator->last_message_at = now;
    if (length > 0 && record_list_entry(&coordinator->run, bytes, (size_t)length))
        return;
    if (length <= 0)
        finish_garbage_collection(
            coordinator,
            "the garbage collector exited without a result; see the log of regha-launcher", now);
    else if (wire_decode(&gc_message_report_layout, bytes, (size_t)length, &report,
                         sizeof(report)) == 0)
        handle_collector_report(coordinator, &report, now);

    else if (!coordinator->holder.is_collector_waiting &&
             wire_decode(&gc_message_request_layout, bytes, (size_t)length, &request,
                         sizeof(request)) == 0)
        handle_collector_request(coordinator, &request, now);
    else
        finish_garbage_collection(coordinator, DIFFERENT_RELEASES, now);
}

static int launch_collector(struct gc_coordinator *coordinator, const struct gc_job *job,
                            struct err *err)
{
    struct registry_run_gc_request launch_request;
    int sockets[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        return err_set_from_errno(err, "cannot create a socket pair");
    CLEANUP(cleanup_close)
    int collector_fd = sockets[1];
    coordinator->io.fd = sockets[0];
    memcpy(launch_request.name, coordinator->holder.request.registry, sizeof(launch_request.name));
    int r = gc_message_send(coordinator->io.fd, &gc_message_job_layout, job);
    for (size_t i = 0; i < job->settings.retention_rule_count && r == 0; i++)
        r = gc_message_send(coordinator->io.fd, &gc_message_retention_rule_layout,
                            &job->settings.retention_rules[i]);
    if (r == 0)
        r = loop_io_start(coordinator->core->loop, &coordinator->io, LOOP_READ);
    if (r == 0)
        r = launcher_send_request_with_fd(coordinator->core, &registry_message_run_gc_layout,
                                          &launch_request, collector_fd);
    if (r == 0)
        return 0;
    disconnect_collector(coordinator, GC_OUTCOME_NONE);
    return err_set(err, -r, "cannot send the request to regha-launcher: %s", strerror(-r));
}

int gc_coordinator_start_collection(struct core *core, struct world_registry *registry,
                                    struct gc_job job, struct monotime now, struct err *err)
{
    struct gc_coordinator *coordinator = core->gc_coordinator;
    const struct settings *settings = core->world.settings;
    struct gc_request request = {.kind = GC_REQUEST_HOLD_LEASE};

    job.cache_limit_bytes = (uint64_t)registry->settings.cache.size_mib << 20;
    gc_precondition_fill_request(&core->world, registry, &request);
    if (job.task != GC_TASK_COLLECT || job.dry_run)
        request.retention_hash = 0;
    int r = gc_message_needs_lease(&job) ? gc_precondition_check(core, &request, err) : 0;
    if (r == 0 && gc_message_needs_lease(&job))
        r = gc_precondition_check_start(&core->world, registry, err);
    if (r < 0)
        return r;
    if (coordinator->io.fd >= 0)
        return err_set(
            err, EBUSY,
            !gc_message_is_inventory(&coordinator->run.job) &&
                    coordinator->run.job.task != GC_TASK_VERIFY &&
                    coordinator->run.job.task != GC_TASK_UNDELETE
                ? "garbage collection for \"%s\" is already running on this node; see reghactl "
                  "show gc"
                : "reghactl images, usage, verify or undelete is running for \"%s\" on this node; stop it with "
                  "reghactl gc --stop",
            coordinator->run.result.registry);
    gc_holder_begin_job(&coordinator->holder, &request, job.task == GC_TASK_RESUME);
    coordinator->stop_reason = NULL;
    coordinator->is_refused_temporarily = false;
    coordinator->last_message_at = now;
    job.has_other_nodes = settings->node_count > 1;
    job.has_single_copy = registry->settings.store.has_single_copy;
    job.lease_timeout_ns = CACHE_WAIT_NS;
    snprintf(job.node_name, sizeof(job.node_name), "%s",
             settings->self_index == SETTINGS_NO_NODE ? "a node"
                                                      : settings->nodes[settings->self_index].name);
    memcpy(job.node_list_digest, request.node_list_digest, sizeof(job.node_list_digest));
    r = launch_collector(coordinator, &job, err);
    if (r < 0)
        return r;
    struct gc_coordinator_run *run = &coordinator->run;
    gc_result_clear(&run->result);
    memcpy(run->result.registry, request.registry, sizeof(run->result.registry));
    run->result.report.phase = GC_PHASE_STARTING;
    run->serial++;
    run->is_running = true;
    run->job = job;
    if (job.task != GC_TASK_COLLECT)
        return 0;
    registry->gc.report = run->result.report;
    registry->gc.is_running = true;
    registry->gc.dry_run = job.dry_run;
    return 0;
}

const struct gc_coordinator_run *gc_coordinator_get_run(const struct core *core)
{
    return &core->gc_coordinator->run;
}

static void stop_job(struct gc_coordinator *coordinator, const char *reason)
{
    coordinator->stop_reason = reason;
    gc_holder_stop_waiting_for_lease(&coordinator->holder);
}

void gc_coordinator_abort_collection(struct core *core)
{
    stop_job(core->gc_coordinator, "stopped by reghactl gc --stop");
}

/*
 * Returns the wall clock time of the next scheduled garbage collection. It depends only on the
 * clock and the settings, so all nodes compute the same time, even after a restart.
 */
static int64_t compute_next_gc_time_ns(const struct settings_gc *settings, int64_t wall_ns)
{
    if (settings->interval_ns == 0)
        return 0;
    return wall_ns - (wall_ns - settings->schedule_offset_ns) % settings->interval_ns +
           settings->interval_ns;
}

static int64_t compute_last_gc_time_ns(const struct settings_gc *settings, int64_t wall_ns)
{
    return compute_next_gc_time_ns(settings, wall_ns) - settings->interval_ns;
}

static bool is_active(const struct world_registry *registry)
{
    return registry->tracked_router &&
           registry->tracked_router->group_leader->status.state == VRRP_ACTIVE;
}

static bool is_any_node_active(const struct world_registry *registry)
{
    if (!registry->tracked_router)
        return false;
    const struct world_router *leader = registry->tracked_router->group_leader;
    return leader->status.state == VRRP_ACTIVE || leader->status.active_address.family != 0;
}

static bool is_postponed_by_peer(const struct world *world, const struct world_registry *registry,
                                 struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local || !world_node_has_recent_status(node, now))
            continue;
        const struct peer_status_registry *status =
            peer_status_registry(&node->status, registry->settings.params.name);
        if (status && status->is_gc_postponed)
            return true;
    }
    return false;
}

/* A time in the future comes from a wrong clock, and would hide all later collections. */
static void merge_time(int64_t *latest_ns, uint32_t reported_s, int64_t wall_ns)
{
    const int64_t reported_ns = reported_s * NS_PER_S;

    if (*latest_ns > wall_ns)
        *latest_ns = 0;
    if (reported_ns > *latest_ns && reported_ns <= wall_ns)
        *latest_ns = reported_ns;
}

static void merge_success_times(const struct world *world, struct world_registry *registry)
{
    struct world_gc *gc = &registry->gc;

    merge_time(&gc->cluster_success_wall_ns, 0, world->wall_ns);
    merge_time(&gc->lag.completed_ns, 0, world->wall_ns);
    for (size_t i = 0; i < world->node_count; i++) {
        const struct peer_status_registry *status =
            peer_status_registry(&world->nodes[i]->status, registry->settings.params.name);

        if (!status)
            continue;
        merge_time(&gc->cluster_success_wall_ns, status->gc_success_s, world->wall_ns);
        merge_time(&gc->lag.completed_ns, status->gc_completed_s, world->wall_ns);
    }
    /* This node may have missed the message that ended a confirmed run on another node. */
    if (gc->lag.completed_ns > gc->last_success_wall_ns)
        gc->is_retention_skipped = false;
}

/* A rebuild concerns all registries, but only those with a backup have its mark. */
static int check_cluster_state(const struct world *world, const struct world_registry *registry,
                               struct err *err)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (cluster_state_is(&world->registries[i]->settings, CLI_STATE_REBUILD))
            registry = world->registries[i];
    return cluster_state_check(&registry->settings, &cli_state_for_scheduled_gc, err);
}

static int start_scheduled_gc(struct core *core, struct world_registry *registry,
                              struct monotime now, struct err *err)
{
    const struct world *world = &core->world;
    const struct gc_voter *voter = &core->gc_coordinator->voter;
    const struct gc_job job = {.settings = registry->settings.gc, .is_scheduled = true};

    if (check_cluster_state(world, registry, err) < 0)
        return -EAGAIN;
    if (gc_lease_is_granted(&voter->grant, now))
        return err_set(err, EBUSY, "garbage collection is already running on node %s",
                       voter->holder_name);
    if (operator_is_paused(&world->overrides, world->wall_ns))
        return err_set(err, EAGAIN, "this node is paused");
    const int r = gc_precondition_check_schedule(world, registry, now, err);
    return r < 0 ? r : gc_coordinator_start_collection(core, registry, job, now, err);
}

/* A collection that is due is postponed until its preconditions are met. */
static void start_scheduled_gc_if_due(struct core *core, struct world_registry *registry,
                                      struct monotime now)
{
    struct world *world = &core->world;
    struct world_gc *gc = &registry->gc;
    const struct gc_schedule_inputs inputs = {
        .is_enabled = world_is_gc_scheduled(registry),
        .is_scheduled_time = gc->next_run_wall_ns != 0 && world->wall_ns >= gc->next_run_wall_ns,
        .is_active = is_active(registry),
        .is_any_node_active = is_any_node_active(registry),
        .is_collecting = gc->is_running && is_full_collection(&core->gc_coordinator->run.job),
        .is_collected = gc->cluster_success_wall_ns >=
                        compute_last_gc_time_ns(&registry->settings.gc, world->wall_ns),
        .is_postponed_by_peer = is_postponed_by_peer(world, registry, now),
    };
    const enum gc_schedule_action action = gc_schedule_evaluate(&gc->schedule, &inputs, now);
    struct err err;

    gc->next_run_wall_ns = compute_next_gc_time_ns(&registry->settings.gc, world->wall_ns);
    if (action == GC_SCHEDULE_WAIT_FOR_RETRY)
        return;
    if (action == GC_SCHEDULE_START) {
        if (start_scheduled_gc(core, registry, now, &err) < 0) {
            postpone_scheduled_gc(world, registry, err.text, now);
            return;
        }
        gc_schedule_record_start(&gc->schedule);
    }
    gc->postponement_reason[0] = '\0';
}

/* A Backup only keeps the times, because it learns of a run's start and end with a delay. */
static void update_lag(const struct core *core, struct world_registry *registry,
                       int64_t scheduled_ns, struct monotime now)
{
    const struct settings_registry *settings = &registry->settings;
    struct world_gc *gc = &registry->gc;
    const bool is_expected = world_is_gc_scheduled(registry) &&
                             !cluster_state_is(settings, CLI_STATE_ADOPTION) &&
                             !cluster_state_is(settings, CLI_STATE_DRILL);
    const struct gc_schedule_lag_inputs inputs = {
        .wall_ns = core->world.wall_ns,
        .interval_ns = is_expected ? settings->gc.interval_ns : 0,
        .scheduled_ns = gc->schedule.is_missed
                            ? compute_last_gc_time_ns(&settings->gc, core->world.wall_ns)
                            : scheduled_ns,
        .may_catch_up = gc->is_running || gc->schedule.is_missed ||
                        gc_lease_is_granted(&core->gc_coordinator->voter.grant, now),
    };

    gc_schedule_update_lag(&gc->lag, &inputs);
    gc->lag.is_overdue &= is_active(registry);
}

static void save_schedule(struct core *core, struct world_registry *registry, struct monotime now)
{
    const struct settings_gc *settings = &registry->settings.gc;
    const int64_t last_time_ns = compute_last_gc_time_ns(settings, core->world.wall_ns);
    const int64_t stamp_ns =
        gc_schedule_get_stamp(&registry->gc.schedule, last_time_ns, settings->interval_ns);
    const struct gc_schedule_lag *lag = &registry->gc.lag;
    struct gc_stamps *stamps = &core->gc_coordinator->stamps;

    gc_stamps_save(stamps, registry, WORLD_GC_STAMP_SCHEDULE, stamp_ns, now);
    if (settings_cache_is_managed(&registry->settings.cache))
        return;
    /* Rounded down, because a time in the future is discarded. */
    gc_stamps_save(stamps, registry, WORLD_GC_STAMP_COMPLETED,
                   lag->completed_ns / NS_PER_S * NS_PER_S, now);
    gc_stamps_save(stamps, registry, WORLD_GC_STAMP_DUE, lag->due_ns, now);
}

void gc_coordinator_load_schedules(struct core *core, const char *dir)
{
    const struct world *world = &core->world;
    struct gc_stamps *stamps = &core->gc_coordinator->stamps;

    gc_stamps_init(stamps, core->loop, dir);
    for (size_t i = 0; i < world->registry_count; i++) {
        struct world_registry *registry = world->registries[i];
        const struct settings_gc *settings = &registry->settings.gc;
        const int64_t *saved_ns = registry->gc.stamps_wall_ns;

        gc_stamps_load(stamps, registry);
        registry->gc.lag.completed_ns = saved_ns[WORLD_GC_STAMP_COMPLETED];
        registry->gc.lag.due_ns = saved_ns[WORLD_GC_STAMP_DUE];
        gc_schedule_resume(&registry->gc.schedule, saved_ns[WORLD_GC_STAMP_SCHEDULE],
                           compute_last_gc_time_ns(settings, world->wall_ns));
        registry->gc.next_run_wall_ns = compute_next_gc_time_ns(settings, world->wall_ns);
    }
}

/*
 * Returns this node's position in a round-robin order that starts at the last lease holder, which need
 * not wait for the storage's lock. A holder whose attempt has failed moves to the end.
 */
static size_t get_turn_to_resume(const struct gc_coordinator *coordinator, bool has_failed)
{
    const struct world *world = &coordinator->core->world;
    const size_t count = MAX(world->node_count, (size_t)1);
    const size_t self = (size_t)MAX(world->settings->self_index, 0);
    const size_t turn = (self + count - coordinator->voter.holder_index % count) % count;

    return turn == 0 && has_failed ? count : turn;
}

static void resume_removal_if_due(struct gc_coordinator *coordinator,
                                  struct world_registry *registry, struct monotime now)
{
    struct core *core = coordinator->core;
    struct world_gc *gc = &registry->gc;
    const struct gc_job job = {.settings = registry->settings.gc, .task = GC_TASK_RESUME};
    struct err err;

    if (!gc_voter_is_removal_interrupted(&coordinator->voter, registry->settings.params.name,
                                         now)) {
        gc->interrupted_at = (struct monotime){0};
        gc->resume_error[0] = '\0';
        return;
    }
    if (gc->interrupted_at.ns == 0)
        gc->interrupted_at = coordinator->lease_seen_at = now;
    if (gc_lease_is_granted(&coordinator->voter.grant, now))
        coordinator->lease_seen_at = now;
    const int64_t interrupted_for_ns = monotime_since(gc->interrupted_at, now);
    if (monotime_since(coordinator->lease_seen_at, now) <
        gc_lease_get_resume_delay_ns(get_turn_to_resume(coordinator, gc->resume_error[0] != '\0'),
                                     interrupted_for_ns))
        return;
    if (!coordinator->run.is_running) {
        if (gc_coordinator_start_collection(core, registry, job, now, &err) < 0)
            record_resume_error(coordinator, registry, err.text, now);
    } else if (coordinator->run.job.dry_run && interrupted_for_ns < RESUME_PREEMPTION_PERIOD_NS) {
        stop_job(coordinator, STOPPED_FOR_INTERRUPTED_RUN);
    }
}

static void handle_request_of_node(void *owner, const struct incoming_request *incoming,
                                   struct monotime now)
{
    struct gc_coordinator *coordinator = owner;
    struct core *core = coordinator->core;
    struct gc_request request;
    struct err err = {""};
    int32_t result = WORLD_COMMAND_FAILED;

    if (wire_decode(&gc_message_request_layout, incoming->body, incoming->body_bytes, &request,
                    sizeof(request)) < 0 ||
        request.kind < GC_REQUEST_HOLD_LEASE)
        (void)err_set(&err, EPROTO, "cannot decode the gc request");
    else
        result = (int32_t)gc_voter_vote(&coordinator->voter, &request, incoming->node, now, &err);
    request_transport_send_reply(core->requests, incoming->call_id, result,
                                 (const uint8_t *)err.text, strlen(err.text));
}

/* Shows why the collector does not get its lease, which can take minutes. */
static void report_wait_for_lease(struct gc_coordinator *coordinator, struct monotime now)
{
    struct gc_report report = coordinator->run.result.report;

    if (report.phase != GC_PHASE_STARTING ||
        coordinator->holder.tenure.last_result != GC_LEASE_VOTE_CACHE_IN_USE)
        return;
    memcpy(report.reason, coordinator->holder.objection.text, sizeof(report.reason));
    handle_collector_report(coordinator, &report, now);
}

void gc_coordinator_run_periodic_checks(struct core *core, struct monotime now)
{
    struct gc_coordinator *coordinator = core->gc_coordinator;

    if (coordinator->holder.is_collector_waiting)
        report_wait_for_lease(coordinator, now);
    else if (coordinator->io.fd >= 0 &&
             monotime_since(coordinator->last_message_at, now) > GC_PROCESS_SILENCE_TIMEOUT_NS)
        finish_garbage_collection(
            coordinator, "the garbage collector is not responding, possibly because a mount hangs",
            now);
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        const int64_t scheduled_ns = registry->gc.next_run_wall_ns;

        merge_success_times(&core->world, registry);
        resume_removal_if_due(coordinator, registry, now);
        start_scheduled_gc_if_due(core, registry, now);
        update_lag(core, registry, scheduled_ns, now);
        save_schedule(core, registry, now);
    }
}

int gc_coordinator_new(struct core *core, struct err *err)
{
    struct gc_coordinator *coordinator = malloc(sizeof(*coordinator));

    core->gc_coordinator = coordinator;
    if (!coordinator)
        return err_set(err, ENOMEM, "cannot set up garbage collection: out of memory");
    *coordinator = (struct gc_coordinator){
        .core = core,
        .io = {.name = "collector",
               .fd = -1,
               .handler = handle_collector_message,
               .owner = coordinator},
    };
    gc_voter_init(&coordinator->voter, core, PROCESS_STATE_DIR);
    gc_holder_init(&coordinator->holder, &coordinator->voter, reply_on_lease, coordinator);
    core->request_handlers[REQUEST_TYPE_GARBAGE_COLLECTION] =
        (struct core_request_handler){handle_request_of_node, coordinator};
    return 0;
}

void gc_coordinator_free(struct core *core)
{
    if (!core->gc_coordinator)
        return;
    disconnect_collector(core->gc_coordinator, GC_OUTCOME_NONE);
    gc_result_clear(&core->gc_coordinator->run.result);
    gc_stamps_fini(&core->gc_coordinator->stamps);
    gc_voter_fini(&core->gc_coordinator->voter);
    core->request_handlers[REQUEST_TYPE_GARBAGE_COLLECTION].handle = NULL;
    free(core->gc_coordinator);
    core->gc_coordinator = NULL;
}
