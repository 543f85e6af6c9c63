/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/run.h"

#include <errno.h>
#include <stdio.h>

#include "supervisord/tools/gc/broken.h"
#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/cleanup.h"
#include "supervisord/tools/gc/eviction/eviction.h"
#include "supervisord/tools/gc/inventory/cache.h"
#include "supervisord/tools/gc/inventory/scan.h"
#include "supervisord/tools/gc/lease.h"
#include "supervisord/tools/gc/leftover.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/removal/condemn.h"
#include "supervisord/tools/gc/removal/reclaim.h"
#include "supervisord/tools/gc/removal/removal.h"
#include "supervisord/tools/gc/retention.h"
#include "supervisord/tools/gc/undelete/undelete.h"
#include "supervisord/tools/gc/uploads.h"
#include "supervisord/tools/gc/usage.h"
#include "supervisord/tools/gc/verify/repair.h"
#include "supervisord/tools/gc/verify/verify.h"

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

static int find_garbage_and_problems(struct gc_run *gc_run)
{
    gc_reclaim_find_garbage(gc_run);
    return gc_problem_report_all(&gc_run->mark, gc_run->job->remove_dangling_tags,
                                 gc_channel_send_problem, gc_run);
}

/* The first scan of a large storage takes minutes, in which clients change the tags. */
static int review_expired_tags(struct gc_run *gc_run, struct gc_retention *retention)
{
    const struct gc_blob_graph *graph = &gc_run->mark.graph;
    bool has_expired_tag = false;

    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next) {
        tag->current_link.repository->is_watched |= gc_plan_is_expired_tag(tag);
        has_expired_tag |= gc_plan_is_expired_tag(tag);
    }
    int r = has_expired_tag ? gc_mark_rescan(&gc_run->mark, GC_RESCAN_TAGS) : 0;
    for (struct gc_repository *each = graph->repositories; each; each = each->next)
        each->is_watched = false;
    if (r == 0 && has_expired_tag)
        r = gc_leftover_find_tags(&gc_run->mark);
    if (r == 0 && has_expired_tag)
        r = gc_retention_review(retention);
    return r < 0 ? r : gc_cleanup_check_deletion(gc_run, false);
}

static int remove_garbage(struct gc_run *gc_run, const struct gc_retention *retention)
{
    struct gc_journal *journal = gc_removal_new_journal(gc_run);

    if (!journal)
        return -ENOMEM;
    gc_run->mark.graph.is_preview = true;
    int r = find_garbage_and_problems(gc_run);
    if (r == 0 && !gc_run->job->dry_run) {
        gc_run->report->phase = GC_PHASE_SWEEPING;
        r = gc_retention_save(retention);
    }
    if (r == 0)
        r = gc_channel_send_progress(gc_run);
    if (r == 0)
        r = gc_condemn_garbage(gc_run, journal);
    gc_run->mark.graph.is_preview = false;
    return r < 0 ? r : gc_removal_run(gc_run, journal);
}

/* Frees the data of earlier runs even if the storage has no space for this run's record. */
static int remove_and_reclaim(struct gc_run *gc_run, struct gc_retention *retention)
{
    int result = review_expired_tags(gc_run, retention);

    if (result == 0)
        result = remove_garbage(gc_run, retention);
    if (result < 0 && !(store_is_out_of_space(result) && gc_run->is_storage_settled))
        return result;
    const struct err cause = *gc_run->err;
    int r = gc_reclaim_run(gc_run);
    if (r == 0 && result < 0)
        return err_set(gc_run->err, -result, "%s", cause.text);
    if (r == 0)
        r = gc_cleanup_check_deletion(gc_run, true);
    return r < 0 ? r : gc_usage_report(gc_run);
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
    if (r == 0 && job->repository_to_delete[0] != '\0')
        r = gc_cleanup_delete_empty_tags(gc_run);
    if (r == 0)
        r = gc_uploads_remove_abandoned(gc_run);
    if (r < 0)
        return r;
    return job->dry_run ? remove_garbage(gc_run, &retention)
                        : remove_and_reclaim(gc_run, &retention);
}

/* An object that hides a directory makes an inventory wrong; other damage does not. */
static int check_listing_is_complete(struct gc_run *gc_run)
{
    const int r = gc_problem_report_hidden_content(&gc_run->mark, gc_channel_send_problem, gc_run);

    return r > 0 ? err_set(gc_run->err, EPROTO, "part of the storage cannot be listed") : r;
}

static int measure_usage(struct gc_run *gc_run)
{
    int r = gc_retention_load(&(struct gc_retention){
        .mark = &gc_run->mark, .job = gc_run->job, .now_ns = gc_run->start_ns});

    if (r == 0)
        r = check_listing_is_complete(gc_run);
    if (r < 0)
        return r;
    gc_reclaim_find_garbage(gc_run);
    r = gc_uploads_remove_abandoned(gc_run);
    return r < 0 ? r : gc_usage_report(gc_run);
}

static int list_images(struct gc_run *gc_run)
{
    const int r = check_listing_is_complete(gc_run);

    return r < 0 ? r : gc_usage_report_images(gc_run);
}

static int verify_and_repair(struct gc_run *gc_run)
{
    int r = gc_verify_find_damage(gc_run);

    /* A collector on another node may have begun to remove images since the scan. */
    if (r == 0 && gc_run->job->dry_run)
        r = gc_journal_list(&gc_run->mark, &gc_run->listing);
    if (r == 0 && gc_run->job->dry_run)
        r = gc_removal_hide_unfinished(gc_run);
    if (r < 0)
        return r;
    r = gc_run->job->should_repair ? gc_repair_run(gc_run) : 0;
    const struct err repair_err = *gc_run->err;
    const int report_result = gc_verify_report(gc_run);
    if (r < 0)
        *gc_run->err = repair_err;
    return r < 0 ? r : report_result;
}

/* A removal can leave blobs without any repository. Otherwise the listing is suspect. */
static int check_blobs_have_repository(const struct gc_run *gc_run)
{
    if (gc_run->mark.link_count > 0 || gc_run->mark.unsafe_objects)
        return 0;
    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (blob->has_stored_data && !blob->is_named_by_record)
            return err_set(
                gc_run->err, EPROTO,
                "the storage lists blobs but no repository, so part of the data might be missing");
    return 0;
}

static int build_graph(struct gc_mark_state *mark, const struct gc_job *job)
{
    if (!gc_message_is_inventory(job) || !job->dry_run)
        return gc_mark_scan_all(mark);
    /* `usage` needs all repositories, to find the blobs that they share. */
    return job->task == GC_TASK_IMAGES && job->report_pattern[0] != '\0'
               ? gc_inventory_scan_matching(mark, job->report_pattern)
               : gc_inventory_scan_all(mark);
}

static int scan(struct gc_run *gc_run)
{
    gc_graph_fini(&gc_run->mark);
    gc_run->mark = (struct gc_mark_state){.store = gc_run->store,
                                          .is_verifying = gc_run->job->task == GC_TASK_VERIFY ||
                                                          gc_run->job->task == GC_TASK_UNDELETE};
    int r = gc_run->store->driver->read_clock(gc_run->store, &gc_run->start_ns);
    if (r == 0)
        r = build_graph(&gc_run->mark, gc_run->job);
    if (r == 0)
        r = gc_journal_list(&gc_run->mark, &gc_run->listing);
    if (r < 0 || gc_run->mark.repository_pattern)
        return r;
    r = gc_reclaim_read_records(gc_run);
    return r < 0 ? r : check_blobs_have_repository(gc_run);
}

/* Leaves a graph of the storage in which no removal is in progress. */
static int scan_and_resume(struct gc_run *gc_run)
{
    int r = scan(gc_run);

    if (r == 0 && gc_run->job->dry_run)
        return gc_removal_hide_unfinished(gc_run);
    if (r < 0 || gc_run->is_storage_settled)
        return r;
    r = gc_lease_begin_removal(gc_run);
    if (r == 0)
        r = gc_removal_resume(gc_run);
    if (r == 0)
        r = gc_reclaim_resume(gc_run);
    gc_run->is_storage_settled = r == 0;
    if (r == 0)
        r = gc_lease_check_not_stopping(gc_run);
    return r < 0 ? r : scan(gc_run);
}

static bool has_expired_record(const struct gc_run *gc_run)
{
    for (const struct gc_journal *each = gc_run->listing.journals; each; each = each->next)
        if (gc_journal_is_expired(each, gc_run->job->settings.keep_deleted_ns,
                                  gc_run->store->storage_time_ns))
            return true;
    return false;
}

static int prepare_writing(struct gc_run *gc_run)
{
    gc_run->mark.arena = arena_new();
    int r = gc_run->mark.arena ? gc_journal_list(&gc_run->mark, &gc_run->listing)
                               : gc_graph_fail_no_memory(&gc_run->mark);

    gc_run->is_storage_settled = r == 0 && !gc_journal_has_unfinished_removal(&gc_run->listing);
    if (r == 0)
        r = gc_removal_log_open(&gc_run->removal_log, gc_run->store);
    /* Let the clock tick, so that a push before this command is older than the run. */
    return r < 0 || gc_run->job->repository_to_delete[0] == '\0'
               ? r
               : gc_lease_sleep(gc_run, GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS);
}

static int finish_interrupted_run(struct gc_run *gc_run)
{
    if (gc_run->is_storage_settled && !has_expired_record(gc_run))
        return 0;
    const int r = scan_and_resume(gc_run);
    /* While a storage node is down, a run is finished once its deletions are undone. */
    if (gc_run->is_storage_settled && gc_run->may_have_stale_replica)
        return 0;
    if (r < 0)
        return r;
    /* Either condition also blocks the next collection, which then reports it. */
    if (gc_lease_check_replicas(gc_run) < 0 ||
        gc_problem_report_all(&gc_run->mark, false, NULL, NULL) < 0)
        return 0;
    return gc_reclaim_run(gc_run);
}

static int run_task(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    int r = gc_lease_request(gc_run);

    /* A resumed run must repair even while Redis is down. */
    if (r == 0 && (job->task == GC_TASK_COLLECT || !job->dry_run) && job->task != GC_TASK_RESUME)
        r = gc_redis_evict_blobs(gc_run, NULL, 0);
    if (r == 0)
        r = gc_run->store->driver->detect_properties(gc_run->store);
    if (r == 0 && gc_message_is_eviction(job))
        return gc_eviction_run(gc_run);
    /* Before the lock, because a stale replica also lists the claims of finished runs. */
    if (r == 0 && !job->dry_run && (job->task == GC_TASK_COLLECT || job->task == GC_TASK_VERIFY))
        r = gc_lease_check_replicas(gc_run);
    if (r == 0 && !job->dry_run)
        r = gc_lease_acquire_lock(gc_run);
    if (r == 0 && !job->dry_run)
        r = prepare_writing(gc_run);
    if (r == 0 && job->task == GC_TASK_RESUME)
        return finish_interrupted_run(gc_run);
    if (r == 0)
        r = scan_and_resume(gc_run);
    if (r == 0)
        r = gc_leftover_find_tags(&gc_run->mark);
    if (r < 0)
        return r;
    if (job->task == GC_TASK_COLLECT)
        return collect_garbage(gc_run);
    if (job->task == GC_TASK_UNDELETE)
        return gc_undelete_run(gc_run);
    if (job->task == GC_TASK_IMAGES)
        return list_images(gc_run);
    return job->task == GC_TASK_USAGE ? measure_usage(gc_run) : verify_and_repair(gc_run);
}

/* A store that is still over its quota does not fail the run, because reghad has logged the tags. */
static int save_removal_log(struct gc_run *gc_run)
{
    const int r = gc_removal_log_save(&gc_run->removal_log);

    if (!store_is_out_of_space(r))
        return r;
    fprintf(stderr, "the removed tags are listed only in the log of reghad: %s\n",
            gc_run->err->text);
    return 0;
}

int gc_run_execute(int socket, const struct gc_job *job, struct store *store,
                   const struct registry_storage *config, struct gc_report *report)
{
    struct gc_run gc_run = {
        .socket = socket,
        .job = job,
        .config = config,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store},
    };
    int r = gc_lease_init(&gc_run);

    if (r < 0)
        return r;
    report->phase = GC_PHASE_MARKING;
    r = run_task(&gc_run);
    /* If this request is lost, another collector finds nothing to resume. */
    if (gc_run.is_storage_settled)
        (void)gc_channel_send_request(&gc_run, GC_REQUEST_END_REMOVAL, 0, &(struct err){""});
    if (r == 0)
        r = save_removal_log(&gc_run);
    if (r == 0 && gc_message_finds_broken_tags(job))
        r = gc_broken_report_tags(&gc_run);
    if (r == 0 && job->task == GC_TASK_COLLECT && !job->dry_run && !gc_message_is_eviction(job))
        gc_inventory_cache_save(&gc_run.mark);
    gc_removal_log_close(&gc_run.removal_log);
    report->request_count = store->request_count;
    report->is_bucket_versioned = store->is_versioned;
    gc_graph_fini(&gc_run.mark);
    gc_lease_fini(&gc_run);
    return r;
}
