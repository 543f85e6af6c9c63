/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/run.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/cleanup.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/recovery.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/retention.h"
#include "supervisord/tools/gc/sweep.h"
#include "supervisord/tools/gc/uploads.h"
#include "supervisord/tools/gc/usage.h"
#include "supervisord/tools/gc/verify/repair.h"
#include "supervisord/tools/gc/verify/verify.h"

/* Give up after this many consecutive registry pauses that delete nothing. */
#define PAUSES_WITHOUT_DELETION_MAX 3
/*
 * Number of manifests to select for deletion the first time that the registries are paused. In each
 * later pause the limit is this number plus twice the number deleted in the previous pause.
 */
#define MANIFESTS_PER_PAUSE_MIN 32

int gc_run_receive_job(int socket, struct gc_job *ret_job,
                       struct settings_retention_rule ret_rules[SETTINGS_GC_RETENTION_RULES_MAX],
                       struct err *err)
{
    int r = gc_channel_receive(socket, &gc_message_job_layout, ret_job, 0, err);

    ret_job->settings.retention_rules = ret_rules;
    for (size_t i = 0; r == 0 && i < ret_job->settings.retention_rule_count; i++) {
        r = gc_channel_receive(socket, &gc_message_retention_rule_layout, &ret_rules[i], 0, err);
        ret_rules[i].tag_patterns[sizeof(ret_rules[i].tag_patterns) - 1] = '\0';
        ret_rules[i].selected_tags[sizeof(ret_rules[i].selected_tags) - 1] = '\0';
        ret_rules[i].excluded_repositories[sizeof(ret_rules[i].excluded_repositories) - 1] = '\0';
    }
    return r;
}

static void find_garbage(struct gc_run *gc_run)
{
    gc_plan_find_garbage(&gc_run->mark.graph, &gc_run->job->settings, gc_run->start_ns,
                         gc_run->report);
}

static int find_garbage_and_problems(struct gc_run *gc_run)
{
    find_garbage(gc_run);
    return gc_problem_report_all(&gc_run->mark, gc_run->job->remove_dangling_tags,
                                 gc_channel_send_problem, gc_run);
}

/*
 * Returns true if garbage blobs or removable tags remain. Without --remove-dangling-tags, a dangling
 * tag has already made the gc run fail.
 */
static bool has_garbage_left(const struct gc_run *gc_run)
{
    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next)
        if (gc_plan_is_removable_tag(tag))
            return true;
    return gc_run->report->garbage.blobs > gc_run->report->deleted.blobs;
}

static bool has_work_left(const struct gc_run *gc_run)
{
    return has_garbage_left(gc_run) || gc_cleanup_has_removable_repository(gc_run);
}

/*
 * Rescans the storage while the registries are paused. Fails if another program is writing to the
 * storage. This is detected by a link that was written after the pause began or, if time permits,
 * by a change between two scans.
 */
static int rescan_while_registries_paused(struct gc_run *gc_run)
{
    struct gc_mark_state *mark = &gc_run->mark;
    int64_t pause_start_ns = 0;
    int r = gc_run->store->driver->read_clock(gc_run->store, &pause_start_ns);

    if (r == 0)
        r = gc_run->store->driver->check_listing_consistency(gc_run->store);
    const struct monotime start = monotime_now();
    if (r == 0)
        r = gc_mark_rescan(mark, true);
    bool has_other_writer =
        mark->newest_link_written_ns - pause_start_ns > GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS;
    const struct monotime now = monotime_now();
    if (r == 0 && !has_other_writer &&
        (gc_run->job->readonly ||
         3 * monotime_since(start, now) < monotime_since(now, gc_run->pause_end_at))) {
        r = gc_mark_rescan(mark, true);
        has_other_writer = mark->newest_link_key != NULL;
    }
    if (r == 0 && has_other_writer)
        return err_set(gc_run->err, EBUSY,
                       "a program outside this cluster writes to the storage: while all nodes were "
                       "paused, it wrote %.160s",
                       mark->newest_link_key);
    return r == -ETIME ? gc_lease_fail_timeout(gc_run) : r;
}

static int delete_during_pause(struct gc_run *gc_run)
{
    const uint64_t tags_removed_before = gc_run->report->removed_tag_count;
    const int r = gc_sweep_delete(gc_run);

    if (r < 0)
        return r;
    /* The images of the removed tags are garbage now. The next pause selects and checks them. */
    if (gc_run->report->removed_tag_count > tags_removed_before)
        find_garbage(gc_run);
    return has_garbage_left(gc_run) ? 0 : gc_cleanup_remove_repositories(gc_run);
}

/*
 * Pauses the registries once and deletes as much as time allows. Returns -EAGAIN if nothing was
 * deleted but another pause may succeed.
 */
static int pause_registries_and_delete(struct gc_run *gc_run)
{
    const struct gc_report *report = gc_run->report, before = *report;
    const uint64_t deletions_before = gc_run->deletion_count;

    gc_plan_select_deletions(&gc_run->mark.graph,
                             gc_run->job->readonly
                                 ? UINT64_MAX
                                 : MANIFESTS_PER_PAUSE_MIN + 2 * gc_run->deletions_in_last_pause);
    int r = gc_lease_begin(gc_run);
    if (r == 0)
        r = rescan_while_registries_paused(gc_run);
    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0)
        r = gc_cleanup_check_deletion(gc_run);
    if (r == 0)
        r = gc_lease_extend(gc_run, gc_run->pause_end_at);
    /*
     * Do not retry after a failed deletion, because the in-memory graph no longer matches the
     * storage.
     */
    if (r == 0 && delete_during_pause(gc_run) < 0)
        r = -EIO;
    r = gc_lease_end(gc_run, r);
    gc_run->deletions_in_last_pause = MAX(report->deleted.manifests - before.deleted.manifests,
                                          report->removed_tag_count - before.removed_tag_count);
    return r == 0 && gc_run->deletion_count == deletions_before && has_work_left(gc_run)
               ? gc_lease_fail_timeout(gc_run)
               : r;
}

/*
 * Rescans the storage while the registries are running, so that the scan during the next pause has
 * little to read.
 */
static int rescan_while_registries_run(struct gc_run *gc_run, struct gc_retention *retention)
{
    int r = gc_mark_rescan(&gc_run->mark, false);

    if (r == 0)
        r = gc_retention_review(retention);
    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0)
        r = gc_cleanup_check_deletion(gc_run);
    if (r == 0)
        r = gc_mark_recheck_deleted_blobs(&gc_run->mark);
    return r < 0 ? r : gc_problem_check_deleted_blob_references(&gc_run->mark);
}

static int run_sweep_phase(struct gc_run *gc_run, struct gc_retention *retention)
{
    int pauses_without_deletion = 0, r = rescan_while_registries_run(gc_run, retention);

    while (r == 0 && has_work_left(gc_run)) {
        r = pause_registries_and_delete(gc_run);
        pauses_without_deletion = r == -EAGAIN ? pauses_without_deletion + 1 : 0;
        if (r == -EAGAIN && pauses_without_deletion < PAUSES_WITHOUT_DELETION_MAX &&
            !gc_run->job->readonly)
            r = 0;
        if (r == 0 && has_work_left(gc_run))
            r = gc_lease_wait_for_next(gc_run);
        if (r == 0)
            r = rescan_while_registries_run(gc_run, retention);
    }
    return r;
}

/* Reports the tags and repositories that a real run would remove. */
static int announce_removals(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (gc_plan_is_removable_tag(tag) || (tag->is_signature && tag->signed_blob->is_garbage))
            r = gc_sweep_announce_tag(gc_run, tag);
    return r < 0 ? r : gc_cleanup_announce_repositories(gc_run);
}

/* Computes the outcome of the whole run. A dry run reports it; a real run saves the releases. */
static int preview_collection(struct gc_run *gc_run, const struct gc_retention *retention)
{
    int r = 0;

    gc_run->mark.graph.is_preview = true;
    find_garbage(gc_run);
    if (gc_run->job->dry_run)
        r = announce_removals(gc_run);
    else
        r = gc_retention_save(retention);
    gc_run->mark.graph.is_preview = false;
    return r;
}

static int collect_garbage(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    struct gc_retention retention = {
        .mark = &gc_run->mark, .job = job, .report = gc_run->report, .now_ns = gc_run->start_ns};
    int r = gc_retention_load(&retention);

    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0 && job->repository_to_delete[0] != '\0')
        r = gc_cleanup_begin_deletion(gc_run);
    if (r == 0)
        r = gc_retention_expire_tags(&retention);
    if (r == 0)
        r = gc_uploads_remove_abandoned(gc_run);
    if (r == 0)
        r = preview_collection(gc_run, &retention);
    if (r < 0 || job->dry_run)
        return r;
    gc_run->report->phase = GC_PHASE_SWEEPING;
    r = gc_channel_send_progress(gc_run);
    find_garbage(gc_run);
    if (r == 0 && has_work_left(gc_run))
        r = run_sweep_phase(gc_run, &retention);
    return r < 0 ? r : gc_usage_report(gc_run);
}

static int measure_usage(struct gc_run *gc_run)
{
    int r = gc_retention_load(&(struct gc_retention){
        .mark = &gc_run->mark, .job = gc_run->job, .now_ns = gc_run->start_ns});

    /* An object that hides a directory makes the figures wrong; other damage does not. */
    if (r == 0)
        r = gc_problem_report_hidden_content(&gc_run->mark, gc_channel_send_problem, gc_run);
    if (r > 0)
        return err_set(gc_run->err, EPROTO, "part of the storage cannot be listed");
    find_garbage(gc_run);
    if (r == 0)
        r = gc_uploads_remove_abandoned(gc_run);
    return r < 0 ? r : gc_usage_report(gc_run);
}

static int verify_and_repair(struct gc_run *gc_run)
{
    int r = gc_verify_find_damage(gc_run);

    if (r < 0)
        return r;
    r = gc_run->job->should_repair ? gc_repair_run(gc_run) : 0;
    const struct err repair_err = *gc_run->err;
    const int report_result = gc_verify_report(gc_run);
    if (r < 0)
        *gc_run->err = repair_err;
    return r < 0 ? r : report_result;
}

static int run_task(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    int r = gc_channel_send_request(gc_run, GC_REQUEST_CHECK_GC_ALLOWED, 0, gc_run->err);

    if (r == 0 && (job->task == GC_TASK_COLLECT || !job->dry_run))
        r = gc_redis_evict_blobs(&gc_run->config->redis, job, NULL, 0, gc_run->err);
    if (r == 0)
        r = gc_run->store->driver->detect_properties(gc_run->store);
    if (r == 0 && !job->dry_run)
        r = gc_lease_acquire_lock(gc_run);
    if (r == 0 && job->task == GC_TASK_RECOVER)
        return gc_recovery_run(gc_run);
    if (r == 0 && !job->dry_run)
        r = gc_removal_log_open(&gc_run->removal_log, gc_run->store);
    /* Let the clock tick, so that a push before this command is older than the run. */
    if (r == 0 && job->repository_to_delete[0] != '\0')
        r = gc_lease_sleep(gc_run, GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS);
    if (r == 0)
        r = gc_run->store->driver->read_clock(gc_run->store, &gc_run->start_ns);
    if (r == 0)
        r = gc_mark_scan_all(&gc_run->mark);
    if (r < 0)
        return r;
    if (job->task == GC_TASK_COLLECT)
        return collect_garbage(gc_run);
    return job->task == GC_TASK_USAGE ? measure_usage(gc_run) : verify_and_repair(gc_run);
}

/* A store that is still over its quota does not fail the run, because reghad has logged the tags. */
static int save_removal_log(struct gc_run *gc_run)
{
    const int r = gc_removal_log_save(&gc_run->removal_log);

    if (!gc_store_is_out_of_space(r))
        return r;
    fprintf(stderr, "the removed tags are listed only in the log of reghad: %s\n",
            gc_run->err->text);
    return 0;
}

int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage *config, struct gc_report *report)
{
    struct gc_run gc_run = {
        .socket = socket,
        .job = job,
        .config = config,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store, .is_verifying = job->task == GC_TASK_VERIFY},
    };
    int r = gc_lease_init(&gc_run);

    if (r < 0)
        return r;
    report->phase = GC_PHASE_MARKING;
    r = run_task(&gc_run);
    if (r == 0)
        r = save_removal_log(&gc_run);
    gc_removal_log_close(&gc_run.removal_log);
    report->request_count = store->request_count;
    report->is_bucket_versioned = store->is_versioned;
    gc_graph_fini(&gc_run.mark);
    gc_lease_fini(&gc_run);
    return r;
}
