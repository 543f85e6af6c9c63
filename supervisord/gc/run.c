/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/run.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include <sodium.h>

#include "base/macro.h"
#include "supervisord/gc/offender.h"
#include "supervisord/gc/redis.h"
#include "supervisord/gc/untagged.h"

/* How long to wait for reghad, in addition to the time that reghad waits for the nodes. */
#define REGHAD_TIMEOUT_NS  (10 * NS_PER_S)
#define REPORT_INTERVAL_NS (250 * NS_PER_MS)
/*
 * Interval for renewing the gc lock and for checking that all nodes still allow garbage collection.
 */
#define LOCK_RENEW_INTERVAL_NS (2 * NS_PER_S)
#define READONLY_PAUSE_EXTENSION_NS                                                                \
    (10 *                                                                                          \
     NS_PER_S) /* While the registries are read-only, each lock renewal extends the pause by this much. */
#define RESPONSE_GRACE_NS (2 * NS_PER_S)
#define KILL_DELAY_NS     (1 * NS_PER_S)
/*
 * Between two pauses the registries run for this multiple of the maximum pause duration
 * (gc.closed), so that waiting clients are served.
 */
#define RUN_TO_PAUSE_RATIO  3
#define CLOCK_RESOLUTION_NS NS_PER_S /* Resolution of the storage's clock. */
/* Give up after this many consecutive registry pauses that delete nothing. */
#define UNPRODUCTIVE_PAUSES_MAX 3
#define BATCH_BLOBS_MAX         16
/* Maximum number of links deleted between two checks of the deadline. */
#define BATCH_LINKS_MAX 64
/*
 * Number of manifests to select for deletion in the first registry pause. Each later pause adds
 * twice the number that the previous pause deleted.
 */
#define SELECTED_MANIFESTS_MIN 32

struct run {
    int socket;
    const struct gc_job *job;
    const struct registry_storage_redis *redis;
    struct gc_store *store;
    struct gc_report *report;
    struct err *err;
    struct gc_mark mark;
    int64_t start_ns; /* Start of the gc run on the storage's clock; all ages are relative to it. */
    struct monotime next_report_at, next_renewal_at;
    timer_t kill_timer;
    uint64_t removed_tag_count;
    /*
     * Number of manifests or tags, whichever is larger, that were deleted during the last registry
     * pause.
     */
    uint64_t last_deleted_count;
    uint64_t pause_id; /* ID of the current registry pause; 0 while the registries are running. */
    struct monotime pause_end; /* No deletion starts after this time. */
    bool is_locked;
    /* The nodes have confirmed the pause, and nothing has been deleted since. */
    bool is_pause_confirmed;
};

/*
 * Blobs and tags that are deleted together: first their links, in the order of enum delete_stage,
 * then the blobs' data.
 */
struct batch {
    struct gc_blob *blobs[BATCH_BLOBS_MAX];
    size_t blob_count;
    struct gc_tag *tags; /* List linked by `next_in_batch`. */
};

/*
 * The order in which a batch's links are deleted. It is safe to stop between any two stages:
 * - Blob links go first, so that an image is no longer served when its signature tags are removed.
 *   Its data still exists, so the next gc run would find and remove those tags.
 * - A tag's history links go before its current link, because the registry would still list a tag
 *   that has only history links.
 */
enum delete_stage { STAGE_BLOB_LINKS, STAGE_TAG_HISTORY_LINKS, STAGE_TAG_CURRENT_LINK };

/*
 * Shuts down the socket to reghad after an error, because a late reply would be taken for the reply
 * to the next request.
 */
static int disconnect(int socket, struct err *err)
{
    (void)shutdown(socket, SHUT_RDWR);
    return err_set(err, EPIPE, "reghad does not answer, or is of another version");
}

static bool wait_for_socket(int socket, short event, int64_t extra_timeout_ns)
{
    struct pollfd entry = {.fd = socket, .events = event};

    return poll(&entry, 1, (int)((extra_timeout_ns + REGHAD_TIMEOUT_NS) / NS_PER_MS)) == 1;
}

static int send_message(int socket, const struct wire_layout *layout, const void *value,
                        struct err *err)
{
    return wait_for_socket(socket, POLLOUT, 0) && gc_message_send(socket, layout, value) == 0
               ? 0
               : disconnect(socket, err);
}

static int receive_message(int socket, const struct wire_layout *layout, void *value,
                           int64_t extra_timeout_ns, struct err *err)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const ssize_t length = wait_for_socket(socket, POLLIN, extra_timeout_ns)
                               ? recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT)
                               : -1;

    if (length <= 0 || wire_decode(layout, bytes, (size_t)length, value, layout->struct_bytes) < 0)
        return disconnect(socket, err);
    return 0;
}

int gc_run_receive_job(int socket, struct gc_job *ret_job, struct err *err)
{
    return receive_message(socket, &gc_message_job_layout, ret_job, 0, err);
}

int gc_run_send_report(int socket, const struct gc_report *report, struct err *err)
{
    return send_message(socket, &gc_message_report_layout, report, err);
}

static int send_progress(struct run *run)
{
    struct gc_report *report = run->report;

    if (report->phase == GC_PHASE_MARKING) {
        report->stored.blobs = run->mark.blob_count;
        report->stored.manifests = run->mark.manifest_count;
    }
    report->request_count = run->store->request_count;
    run->next_report_at = monotime_add(monotime_now(), REPORT_INTERVAL_NS);
    return gc_run_send_report(run->socket, report, run->err);
}

static int send_offender(void *owner, const struct gc_offender *offender)
{
    const struct run *run = owner;

    return send_message(run->socket, &gc_message_offender_layout, offender, run->err);
}

/*
 * Sends a request to all nodes through reghad. Returns 0 if every node executed it, or -EAGAIN if
 * one refused or did not reply.
 */
static int send_request(const struct run *run, enum gc_request_kind kind, int64_t duration_ns,
                        struct err *err)
{
    const struct gc_request request = {.kind = (uint8_t)kind,
                                       .readonly = run->job->readonly,
                                       .pause_id = run->pause_id,
                                       .duration_ns = duration_ns};
    struct gc_reply reply = {""};
    int r = send_message(run->socket, &gc_message_request_layout, &request, err);

    if (r == 0)
        r = receive_message(run->socket, &gc_message_reply_layout, &reply, duration_ns, err);
    return r == 0 && reply.refusal_reason[0] ? err_set(err, EAGAIN, "%s", reply.refusal_reason) : r;
}

/*
 * Arms a timer that kills this process with SIGKILL before any node resumes its registry. Otherwise
 * the process could stall after checking the deadline, and send a DELETE while clients push again.
 * A zero time disarms the timer.
 */
static int arm_kill_timer(const struct run *run, struct monotime kill_at)
{
    const struct itimerspec expiry = {.it_value = {kill_at.ns / NS_PER_S, kill_at.ns % NS_PER_S}};

    return timer_settime(run->kill_timer, TIMER_ABSTIME, &expiry, NULL) < 0
               ? err_set_from_errno(run->err, "cannot set a timer")
               : 0;
}

static int set_timeout_error(const struct run *run)
{
    if (run->job->readonly)
        return err_set(run->err, EIO, "the storage did not answer in time");
    return err_set(
        run->err, EAGAIN,
        "the manifests could not be listed within a close of %lld ms; raise gc.closed, or use --readonly",
        (long long)(run->job->settings.registry_pause_ns / NS_PER_MS));
}

static struct monotime get_kill_time(struct monotime end)
{
    return monotime_add(end, RESPONSE_GRACE_NS + KILL_DELAY_NS);
}

static int send_extend_request(struct run *run, struct monotime end)
{
    const int64_t remaining_ns = monotime_since(monotime_now(), get_kill_time(end));
    const int r =
        send_request(run, GC_REQUEST_EXTEND_PAUSE,
                     remaining_ns + run->job->settings.unanswered_request_wait_ns, run->err);

    run->is_pause_confirmed = r == 0;
    return r;
}

/* Renews the gc lock and has every node extend its pause, so that deleting is safe until `end`. */
static int extend_pause(struct run *run, struct monotime end)
{
    struct gc_store *store = run->store;
    const struct monotime start = monotime_now();

    store->time_ns = 0;
    store->deadline = monotime_add(run->pause_end, RESPONSE_GRACE_NS);
    int r = store->driver->renew_lock(store);
    if (r == 0 && monotime_is_deadline_reached(end, monotime_now()))
        r = set_timeout_error(run);
    if (r == 0)
        r = send_extend_request(run, end);
    if (r < 0)
        return r;
    run->pause_end = end;
    store->deadline = monotime_add(end, RESPONSE_GRACE_NS);
    /*
     * Also express the deadline in the storage's clock, which keeps running if this machine is
     * suspended. That clock was read before the pause was extended, so the limit errs on the early
     * side.
     */
    if (__builtin_add_overflow(store->time_ns,
                               monotime_since(start, store->deadline) + CLOCK_RESOLUTION_NS,
                               &store->time_limit_ns))
        return err_set(run->err, EPROTO, "the store reports an invalid time");
    return arm_kill_timer(run, get_kill_time(end));
}

static int renew_lock_and_pause(struct run *run, struct monotime now)
{
    run->next_renewal_at = monotime_add(now, LOCK_RENEW_INTERVAL_NS);
    if (run->pause_id != 0)
        return run->job->readonly
                   ? extend_pause(run, monotime_add(now, READONLY_PAUSE_EXTENSION_NS))
                   : 0;
    const int r = send_request(run, GC_REQUEST_CHECK, 0, run->err);
    return r < 0 || !run->is_locked ? r : run->store->driver->renew_lock(run->store);
}

static int run_periodic_tasks(void *owner)
{
    struct run *run = owner;
    const struct monotime now = monotime_now();
    int r = 0;

    if (monotime_is_deadline_reached(run->next_report_at, now))
        r = send_progress(run);
    /*
     * Do not renew while DELETE requests are in flight. A failed renewal would abort them with an
     * unknown outcome, and the registries could then not be resumed early.
     */
    if (r == 0 && monotime_is_deadline_reached(run->next_renewal_at, now) &&
        run->store->unanswered_deletes == 0)
        r = renew_lock_and_pause(run, now);
    return r;
}

static int sleep_with_renewals(struct run *run, int64_t duration_ns)
{
    const struct monotime end = monotime_add(monotime_now(), duration_ns);
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(end, monotime_now())) {
        gc_store_sleep_until(monotime_min(end, run->next_report_at));
        r = run_periodic_tasks(run);
    }
    return r;
}

static int make_plan(struct run *run)
{
    gc_plan_make(&run->mark.graph, &run->job->settings, run->start_ns, run->report);
    return gc_offender_check(&run->mark, run->job->remove_dangling_tags, send_offender, run);
}

/*
 * Returns true if garbage blobs or dangling tags remain. Without --remove-dangling-tags, a dangling
 * tag has already made the gc run fail.
 */
static bool has_garbage_left(const struct run *run)
{
    for (const struct gc_tag *tag = run->mark.graph.tags; tag; tag = tag->next)
        if (gc_plan_is_dangling_tag(tag))
            return true;
    return run->report->garbage.blobs > run->report->deleted.blobs;
}

static int report_dangling_tag(struct run *run, const struct gc_tag *tag, const char *outcome)
{
    struct gc_offender offender;

    gc_offender_describe_dangling_tag(tag, outcome, &offender);
    return send_offender(run, &offender);
}

/*
 * Checks that the registries on all nodes are still paused. If this machine was suspended, its
 * clock and the kill timer stopped too, so only the other nodes can detect that the pause has
 * expired. The request keeps the same end time, so the nodes need not write to disk.
 */
static int confirm_pause(struct run *run)
{
    struct gc_store *store = run->store;
    int64_t unused_ns;
    int r = 0;

    if (run->job->has_peers && !run->is_pause_confirmed)
        r = send_extend_request(run, run->pause_end);
    run->is_pause_confirmed = false;
    if (r == 0)
        r = store->driver->read_clock(store, &unused_ns);
    return r < 0 ? r : gc_store_check_time_limit(store);
}

/*
 * Queues the deletion of a link, unless it is already deleted or the batch is full. `*count` is the
 * number of queued links, or a negative errno.
 */
static void queue_link_deletion(struct gc_store *store, struct gc_link *link, int *count)
{
    if (link->fingerprint == 0 || *count < 0 || *count == BATCH_LINKS_MAX)
        return;
    const int r = gc_store_enqueue(store, GC_STORE_DELETE, NULL, "%s", link->key);
    link->fingerprint = 0;
    *count = r < 0 ? r : *count + 1;
}

/*
 * Queues the deletion of up to BATCH_LINKS_MAX links of this stage. Returns their number, or a negative
 * errno.
 */
static int queue_link_deletions(struct gc_store *store, const struct batch *batch,
                                enum delete_stage stage)
{
    int count = 0;

    for (size_t i = 0; stage == STAGE_BLOB_LINKS && i < batch->blob_count; i++)
        for (struct gc_link *link = batch->blobs[i]->links; link; link = link->next)
            queue_link_deletion(store, link, &count);
    for (struct gc_tag *tag = batch->tags; tag; tag = tag->next_in_batch) {
        for (const struct gc_tag_history_entry *entry = tag->history;
             entry && stage == STAGE_TAG_HISTORY_LINKS; entry = entry->next)
            queue_link_deletion(store, entry->link, &count);
        if (stage == STAGE_TAG_CURRENT_LINK)
            queue_link_deletion(store, &tag->current_link, &count);
    }
    return count;
}

/*
 * Deletes the links of one stage. Returns 1 if the registry pause ends first, which can happen if a
 * layer is linked from a thousand repositories.
 */
static int delete_links(struct run *run, const struct batch *batch, enum delete_stage stage)
{
    int count = BATCH_LINKS_MAX, r = 0;

    while (r == 0 && count == BATCH_LINKS_MAX) {
        if (monotime_is_deadline_reached(run->pause_end, monotime_now()))
            return 1;
        r = confirm_pause(run);
        if (r == 0 && !run->report->may_have_deleted) {
            run->report->may_have_deleted = true;
            r = send_progress(run);
        }
        count = r < 0 ? r : queue_link_deletions(run->store, batch, stage);
        r = count < 0 ? count : gc_store_run(run->store, NULL);
    }
    return r;
}

static int remove_tags(struct run *run, const struct batch *batch)
{
    int r = delete_links(run, batch, STAGE_TAG_HISTORY_LINKS);

    if (r == 0)
        r = delete_links(run, batch, STAGE_TAG_CURRENT_LINK);
    for (struct gc_tag *tag = batch->tags; tag && r == 0; tag = tag->next_in_batch) {
        if (!tag->is_signature)
            r = report_dangling_tag(run, tag, "none needed, the tag was removed");
        gc_plan_record_tag_removed(tag);
        run->removed_tag_count++;
    }
    return r;
}

static int delete_batch(struct run *run, const struct batch *batch)
{
    int r = gc_redis_evict(run->redis, run->job, batch->blobs, batch->blob_count, run->err);

    if (r == 0 && batch->blob_count > 0)
        r = delete_links(run, batch, STAGE_BLOB_LINKS);
    if (r == 0 && batch->tags)
        r = remove_tags(run, batch);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        r = gc_store_enqueue_blob(run->store, GC_STORE_DELETE, NULL, batch->blobs[i]->digest);
    if (r == 0)
        r = gc_store_run(run->store, NULL);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        gc_plan_record_deleted(batch->blobs[i], &run->report->deleted);
    return MIN(r, 0);
}

static void add_tag_to_batch(struct batch *batch, struct gc_tag *tag)
{
    tag->next_in_batch = batch->tags;
    batch->tags = tag;
}

/*
 * Fills the batch with deletable blobs and tags from `remaining`, and advances its lists. Returns
 * false if the batch is empty.
 */
static bool fill_batch(struct gc_graph *remaining, struct batch *batch)
{
    *batch = (struct batch){.blob_count = 0};
    for (size_t count = 0; remaining->tags && count < BATCH_BLOBS_MAX;
         remaining->tags = remaining->tags->next) {
        if (!remaining->tags->is_selected || !gc_plan_is_dangling_tag(remaining->tags))
            continue;
        add_tag_to_batch(batch, remaining->tags);
        count++;
    }
    for (; remaining->blobs && batch->blob_count < BATCH_BLOBS_MAX;
         remaining->blobs = remaining->blobs->next) {
        if (!gc_plan_may_delete(remaining->blobs))
            continue;
        batch->blobs[batch->blob_count++] = remaining->blobs;
        for (struct gc_tag *tag = remaining->blobs->signature_tags; tag; tag = tag->next_signature)
            if (tag->is_signature)
                add_tag_to_batch(batch, tag);
    }
    return batch->blob_count > 0 || batch->tags;
}

/*
 * Deletes garbage in batches. A new batch starts only if the time left in the pause is at least
 * twice the duration of the last batch.
 */
static int delete_garbage(struct run *run)
{
    struct gc_graph remaining = run->mark.graph;
    struct batch batch;
    int64_t last_batch_ns = 0;
    int r = 0;

    while (r == 0) {
        const struct monotime now = monotime_now();

        if (!fill_batch(&remaining, &batch)) {
            /* Start over: deleting manifests has made earlier blobs deletable. */
            remaining.blobs = run->mark.graph.blobs;
            if (!fill_batch(&remaining, &batch))
                break;
        }
        if (monotime_is_deadline_reached(run->pause_end, monotime_add(now, 2 * last_batch_ns)))
            break;
        r = delete_batch(run, &batch);
        last_batch_ns = monotime_since(now, monotime_now());
    }
    return r;
}

/* Pauses the registry on all nodes. */

static int pause_registries(struct run *run)
{
    const struct gc_job *job = run->job;
    const int64_t duration_ns =
        job->readonly ? job->restart_timeout_ns : job->settings.registry_pause_ns;

    randombytes_buf(&run->pause_id, sizeof(run->pause_id));
    run->pause_id |= 1;
    run->store->deadline = run->pause_end = monotime_add(monotime_now(), duration_ns);
    run->store->rate_limit = 0;
    int r = send_request(run, GC_REQUEST_PAUSE, duration_ns, run->err);
    if (r < 0 || !job->readonly)
        return r;
    /*
     * The registries were restarted in read-only mode, which may have interrupted a write. Wait for
     * the gc.settle time, so that the storage can finish that write.
     */
    r = renew_lock_and_pause(run, monotime_now());
    return r < 0 ? r : sleep_with_renewals(run, job->settings.unanswered_request_wait_ns);
}

/*
 * Rescans the storage while the registries are paused. Fails if another program is writing to the
 * storage. This is detected by a link that was written after the pause began or, if time permits,
 * by a change between two scans.
 */
static int rescan_while_paused(struct run *run)
{
    struct gc_mark *mark = &run->mark;
    int64_t pause_start_ns = 0;
    int r = run->store->driver->read_clock(run->store, &pause_start_ns);

    if (r == 0)
        r = run->store->driver->check_listing_consistency(run->store);
    const struct monotime start = monotime_now();
    if (r == 0)
        r = gc_mark_update(mark, true);
    bool has_other_writer = mark->newest_link_ns - pause_start_ns > CLOCK_RESOLUTION_NS;
    const struct monotime now = monotime_now();
    if (r == 0 && !has_other_writer &&
        (run->job->readonly ||
         3 * monotime_since(start, now) < monotime_since(now, run->pause_end))) {
        r = gc_mark_update(mark, true);
        has_other_writer = mark->newest_link_key != NULL;
    }
    if (r == 0 && has_other_writer)
        return err_set(run->err, EBUSY,
                       "another writer uses the store: while all nodes were paused it wrote %.180s",
                       mark->newest_link_key);
    return r == -ETIME ? set_timeout_error(run) : r;
}

static void resume_registries(struct run *run)
{
    struct err unused;

    (void)arm_kill_timer(run, (struct monotime){0});
    /* Errors are ignored, because each node also resumes at its own deadline. */
    if (run->store->unanswered_deletes == 0)
        (void)send_request(run, GC_REQUEST_RESUME, 0, &unused);
    run->pause_id = 0;
    run->store->deadline = MONOTIME_NEVER;
    run->store->time_limit_ns = 0;
    run->store->rate_limit = run->job->settings.max_requests_per_s;
}

/*
 * Pauses the registries once and deletes as much as time allows. Returns -EAGAIN if nothing was
 * deleted but another pause may succeed.
 */
static int pause_and_sweep(struct run *run)
{
    struct gc_report *report = run->report;
    const struct gc_totals deleted_before = report->deleted;
    const uint64_t tags_before = run->removed_tag_count;

    gc_plan_select_deletions(
        &run->mark.graph,
        run->job->readonly ? UINT64_MAX : SELECTED_MANIFESTS_MIN + 2 * run->last_deleted_count);
    const struct monotime start = monotime_now();
    int r = pause_registries(run);
    if (r == 0)
        r = rescan_while_paused(run);
    if (r == 0)
        r = make_plan(run);
    if (r == 0)
        r = extend_pause(run, run->pause_end);
    /*
     * Do not retry after a failed deletion, because the in-memory graph no longer matches the
     * storage.
     */
    if (r == 0 && delete_garbage(run) < 0)
        r = -EIO;
    const int64_t duration_ns = monotime_since(start, monotime_now());
    resume_registries(run);
    const uint64_t tags_removed = run->removed_tag_count - tags_before;
    run->last_deleted_count =
        MAX(report->deleted.manifests - deleted_before.manifests, tags_removed);
    report->pause_count++;
    report->longest_pause_ns = MAX(report->longest_pause_ns, duration_ns);
    return r == 0 && report->deleted.blobs == deleted_before.blobs && tags_removed == 0 &&
                   has_garbage_left(run)
               ? set_timeout_error(run)
               : r;
}

/*
 * Rescans the storage while the registries are running, so that the scan during the next pause has
 * little to read.
 */
static int rescan_while_running(struct run *run)
{
    int r = gc_mark_update(&run->mark, false);

    if (r == 0)
        r = make_plan(run);
    if (r == 0)
        r = gc_mark_recheck_deleted_blobs(&run->mark);
    return r < 0 ? r : gc_offender_check_deleted_references(&run->mark);
}

static int sweep(struct run *run)
{
    const int64_t gap_ns =
        run->job->readonly ? 0 : run->job->settings.registry_pause_ns * RUN_TO_PAUSE_RATIO;
    int unproductive_pauses = 0, r = rescan_while_running(run);

    while (r == 0 && has_garbage_left(run)) {
        r = pause_and_sweep(run);
        unproductive_pauses = r == -EAGAIN ? unproductive_pauses + 1 : 0;
        if (r == -EAGAIN && unproductive_pauses < UNPRODUCTIVE_PAUSES_MAX && !run->job->readonly)
            r = 0;
        if (r == 0 && has_garbage_left(run))
            r = sleep_with_renewals(run, gap_ns);
        if (r == 0)
            r = rescan_while_running(run);
    }
    return r;
}

/*
 * Acquires the gc lock. Its lifetime covers the longest registry pause that can follow a renewal.
 */
static int acquire_lock(struct run *run)
{
    const struct gc_job *job = run->job;
    struct gc_store *store = run->store;
    char holder[GC_MESSAGE_NODE_NAME_BYTES + 32];

    if (!store->has_consistent_listings && !job->settings.has_consistent_listing)
        return err_set(
            run->err, ENOTSUP,
            "the store is not MinIO, Silo or Amazon S3, so its listings may lag behind writes; if they are strongly consistent across all endpoints, set gc.consistent_listing = true in regha.conf; see regha-gc(8)");
    snprintf(holder, sizeof(holder), "%s in cluster %.12s", job->node_name, job->cluster_digest);
    const int r = store->driver->acquire_lock(
        store, holder,
        job->settings.registry_pause_ns + READONLY_PAUSE_EXTENSION_NS + RESPONSE_GRACE_NS +
            KILL_DELAY_NS + job->settings.unanswered_request_wait_ns);
    run->is_locked = r == 0;
    return r < 0 ? r : store->driver->check_listing_consistency(store);
}

static int finish_dry_run(struct run *run)
{
    int r = 0;

    for (const struct gc_tag *tag = run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (gc_plan_is_dangling_tag(tag))
            r = report_dangling_tag(run, tag, "none needed, the tag would be removed");
    return r;
}

static int collect_garbage(struct run *run)
{
    int r = send_request(run, GC_REQUEST_CHECK, 0, run->err);

    if (r == 0)
        r = gc_redis_evict(run->redis, run->job, NULL, 0, run->err);
    if (r == 0)
        r = run->store->driver->detect_properties(run->store);
    if (r == 0 && !run->job->dry_run)
        r = acquire_lock(run);
    if (r == 0)
        r = run->store->driver->read_clock(run->store, &run->start_ns);
    if (r == 0)
        r = gc_mark_all(&run->mark);
    if (r == 0)
        r = gc_untagged_load(&run->mark);
    if (r == 0)
        r = make_plan(run);
    if (r < 0 || run->job->dry_run)
        return r < 0 ? r : finish_dry_run(run);
    run->report->phase = GC_PHASE_SWEEPING;
    r = send_progress(run);
    if (r == 0)
        r = gc_untagged_save(&run->mark);
    return r == 0 && has_garbage_left(run) ? sweep(run) : r;
}

int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    struct run run = {
        .socket = socket,
        .job = job,
        .redis = redis,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store},
        .next_renewal_at = monotime_add(monotime_now(), LOCK_RENEW_INTERVAL_NS),
    };

    if (timer_create(CLOCK_MONOTONIC, &event, &run.kill_timer) < 0)
        return err_set_from_errno(store->err, "cannot create a timer");
    store->on_progress = run_periodic_tasks;
    store->owner = &run;
    store->rate_limit = job->settings.max_requests_per_s;
    report->phase = GC_PHASE_MARKING;
    const int r = collect_garbage(&run);
    store->owner = NULL;
    report->request_count = store->request_count;
    report->is_versioned = store->is_versioned;
    gc_mark_fini(&run.mark);
    timer_delete(run.kill_timer);
    return r;
}
