/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/run.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/gc/channel.h"
#include "supervisord/gc/problem.h"
#include "supervisord/gc/redis.h"
#include "supervisord/gc/sweep.h"
#include "supervisord/gc/untagged.h"

/*
 * Between two pauses the registries run for this multiple of the maximum pause duration
 * (gc.closed), so that waiting clients are served.
 */
#define REGISTRY_UPTIME_TO_PAUSE_RATIO 3
/* Give up after this many consecutive registry pauses that delete nothing. */
#define PAUSES_WITHOUT_DELETION_MAX 3
/*
 * Number of manifests to select for deletion the first time that the registries are paused. In each
 * later pause the limit is this number plus twice the number deleted in the previous pause.
 */
#define MANIFESTS_PER_PAUSE_MIN 32

int gc_run_receive_job(int socket, struct gc_job *ret_job, struct err *err)
{
    return gc_channel_receive(socket, &gc_message_job_layout, ret_job, 0, err);
}

static int find_garbage_and_problems(struct gc_run *gc_run)
{
    gc_plan_find_garbage(&gc_run->mark.graph, &gc_run->job->settings, gc_run->start_ns,
                         gc_run->report);
    return gc_problem_report_all(&gc_run->mark, gc_run->job->remove_dangling_tags,
                                 gc_pause_send_problem, gc_run);
}

/*
 * Returns true if garbage blobs or dangling tags remain. Without --remove-dangling-tags, a dangling
 * tag has already made the gc run fail.
 */
static bool has_garbage_left(const struct gc_run *gc_run)
{
    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next)
        if (gc_plan_is_dangling_tag(tag))
            return true;
    return gc_run->report->garbage.blobs > gc_run->report->deleted.blobs;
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
        mark->newest_link_written_ns - pause_start_ns > GC_PAUSE_STORAGE_CLOCK_RESOLUTION_NS;
    const struct monotime now = monotime_now();
    if (r == 0 && !has_other_writer &&
        (gc_run->job->readonly ||
         3 * monotime_since(start, now) < monotime_since(now, gc_run->pause_end_at))) {
        r = gc_mark_rescan(mark, true);
        has_other_writer = mark->newest_link_key != NULL;
    }
    if (r == 0 && has_other_writer)
        return err_set(gc_run->err, EBUSY,
                       "another writer uses the store: while all nodes were paused it wrote %.180s",
                       mark->newest_link_key);
    return r == -ETIME ? gc_pause_fail_timeout(gc_run) : r;
}

/*
 * Pauses the registries once and deletes as much as time allows. Returns -EAGAIN if nothing was
 * deleted but another pause may succeed.
 */
static int pause_registries_and_delete(struct gc_run *gc_run)
{
    struct gc_report *report = gc_run->report;
    const struct gc_blob_totals totals_before_pause = report->deleted;
    const uint64_t tags_removed_before = gc_run->removed_tag_count;

    gc_plan_select_deletions(&gc_run->mark.graph,
                             gc_run->job->readonly
                                 ? UINT64_MAX
                                 : MANIFESTS_PER_PAUSE_MIN + 2 * gc_run->deletions_in_last_pause);
    const struct monotime start = monotime_now();
    int r = gc_pause_begin(gc_run);
    if (r == 0)
        r = rescan_while_registries_paused(gc_run);
    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0)
        r = gc_pause_extend(gc_run, gc_run->pause_end_at);
    /*
     * Do not retry after a failed deletion, because the in-memory graph no longer matches the
     * storage.
     */
    if (r == 0 && gc_sweep_delete(gc_run) < 0)
        r = -EIO;
    const int64_t duration_ns = monotime_since(start, monotime_now());
    gc_pause_end(gc_run);
    const uint64_t tags_removed = gc_run->removed_tag_count - tags_removed_before;
    gc_run->deletions_in_last_pause =
        MAX(report->deleted.manifests - totals_before_pause.manifests, tags_removed);
    report->pause_count++;
    report->longest_pause_ns = MAX(report->longest_pause_ns, duration_ns);
    return r == 0 && report->deleted.blobs == totals_before_pause.blobs && tags_removed == 0 &&
                   has_garbage_left(gc_run)
               ? gc_pause_fail_timeout(gc_run)
               : r;
}

/*
 * Rescans the storage while the registries are running, so that the scan during the next pause has
 * little to read.
 */
static int rescan_while_registries_run(struct gc_run *gc_run)
{
    int r = gc_mark_rescan(&gc_run->mark, false);

    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0)
        r = gc_mark_recheck_deleted_blobs(&gc_run->mark);
    return r < 0 ? r : gc_problem_check_deleted_blob_references(&gc_run->mark);
}

static int run_sweep_phase(struct gc_run *gc_run)
{
    const int64_t time_between_pauses_ns =
        gc_run->job->readonly
            ? 0
            : gc_run->job->settings.registry_pause_duration_ns * REGISTRY_UPTIME_TO_PAUSE_RATIO;
    int pauses_without_deletion = 0, r = rescan_while_registries_run(gc_run);

    while (r == 0 && has_garbage_left(gc_run)) {
        r = pause_registries_and_delete(gc_run);
        pauses_without_deletion = r == -EAGAIN ? pauses_without_deletion + 1 : 0;
        if (r == -EAGAIN && pauses_without_deletion < PAUSES_WITHOUT_DELETION_MAX &&
            !gc_run->job->readonly)
            r = 0;
        if (r == 0 && has_garbage_left(gc_run))
            r = gc_pause_sleep(gc_run, time_between_pauses_ns);
        if (r == 0)
            r = rescan_while_registries_run(gc_run);
    }
    return r;
}

static int acquire_lock(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    struct gc_store *store = gc_run->store;
    char holder[GC_MESSAGE_NODE_NAME_BYTES + 32];

    if (!store->has_consistent_listings && !job->settings.has_consistent_listing)
        return err_set(
            gc_run->err, ENOTSUP,
            "the store is not MinIO, Silo or Amazon S3, so its listings may lag behind writes; if they are strongly consistent across all endpoints, set gc.consistent_listing = true in regha.conf; see regha-gc(8)");
    snprintf(holder, sizeof(holder), "%s in cluster %.12s", job->node_name, job->node_list_digest);
    const int r =
        store->driver->acquire_lock(store, holder, gc_pause_get_lock_lifetime_ns(&job->settings));
    gc_run->has_gc_lock = r == 0;
    return r < 0 ? r : store->driver->check_listing_consistency(store);
}

static int finish_dry_run(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (gc_plan_is_dangling_tag(tag))
            r = gc_sweep_report_dangling_tag(gc_run, tag, "none needed, the tag would be removed");
    return r;
}

static int collect_garbage(struct gc_run *gc_run)
{
    int r = gc_pause_send_request(gc_run, GC_REQUEST_CHECK_GC_ALLOWED, 0, gc_run->err);

    if (r == 0)
        r = gc_redis_evict_blobs(gc_run->redis, gc_run->job, NULL, 0, gc_run->err);
    if (r == 0)
        r = gc_run->store->driver->detect_properties(gc_run->store);
    if (r == 0 && !gc_run->job->dry_run)
        r = acquire_lock(gc_run);
    if (r == 0)
        r = gc_run->store->driver->read_clock(gc_run->store, &gc_run->start_ns);
    if (r == 0)
        r = gc_mark_scan_all(&gc_run->mark);
    if (r == 0)
        r = gc_untagged_load_timestamps(&gc_run->mark);
    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r < 0 || gc_run->job->dry_run)
        return r < 0 ? r : finish_dry_run(gc_run);
    gc_run->report->phase = GC_PHASE_SWEEPING;
    r = gc_pause_send_progress(gc_run);
    if (r == 0)
        r = gc_untagged_save_timestamps(&gc_run->mark);
    return r == 0 && has_garbage_left(gc_run) ? run_sweep_phase(gc_run) : r;
}

int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report)
{
    struct gc_run gc_run = {
        .socket = socket,
        .job = job,
        .redis = redis,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store},
    };
    int r = gc_pause_init(&gc_run);

    if (r < 0)
        return r;
    report->phase = GC_PHASE_MARKING;
    r = collect_garbage(&gc_run);
    report->request_count = store->request_count;
    report->is_bucket_versioned = store->is_versioned;
    gc_graph_fini(&gc_run.mark);
    gc_pause_fini(&gc_run);
    return r;
}
