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
#include "supervisord/gc/problem.h"
#include "supervisord/gc/redis.h"
#include "supervisord/gc/untagged.h"

/* How long to wait for reghad, in addition to the time that reghad waits for the nodes. */
#define REGHAD_REPLY_TIMEOUT_NS     (10 * NS_PER_S)
#define PROGRESS_REPORT_INTERVAL_NS (250 * NS_PER_MS)
/*
 * Interval for renewing the gc lock and for checking that all nodes still allow garbage collection.
 */
#define LOCK_RENEW_INTERVAL_NS (2 * NS_PER_S)
#define READONLY_PAUSE_EXTENSION_NS                                                                \
    (10 *                                                                                          \
     NS_PER_S) /* While the registries are read-only, each lock renewal extends the pause by this much. */
#define STORAGE_RESPONSE_GRACE_NS (2 * NS_PER_S)
#define SELF_KILL_DELAY_NS        (1 * NS_PER_S)
/*
 * Between two pauses the registries run for this multiple of the maximum pause duration
 * (gc.closed), so that waiting clients are served.
 */
#define REGISTRY_UPTIME_TO_PAUSE_RATIO 3
#define STORAGE_CLOCK_RESOLUTION_NS    NS_PER_S /* Resolution of the storage's clock. */
/* Give up after this many consecutive registry pauses that delete nothing. */
#define PAUSES_WITHOUT_DELETION_MAX 3
#define BLOBS_PER_BATCH_MAX         16
/* Maximum number of links deleted between two checks of the deadline. */
#define LINKS_PER_BATCH_MAX 64
/*
 * Number of manifests to select for deletion the first time that the registries are paused. In each
 * later pause the limit is this number plus twice the number deleted in the previous pause.
 */
#define MANIFESTS_PER_PAUSE_MIN 32

struct gc_run {
    int socket;
    const struct gc_job *job;
    const struct registry_storage_redis *redis;
    struct gc_store *store;
    struct gc_report *report;
    struct err *err;
    struct gc_mark_state mark;
    int64_t start_ns; /* Start of the gc run on the storage's clock; all ages are relative to it. */
    struct monotime next_report_at, next_lock_renewal_at;
    timer_t self_kill_timer;
    uint64_t removed_tag_count;
    /*
     * Number of manifests or tags, whichever is larger, that were deleted during the last registry
     * pause.
     */
    uint64_t deletions_in_last_pause;
    uint64_t pause_id; /* ID of the current registry pause; 0 while the registries are running. */
    struct monotime pause_end_at; /* No deletion starts after this time. */
    bool has_gc_lock;
    /* The nodes have confirmed the pause, and nothing has been deleted since. */
    bool is_pause_confirmed;
};

/*
 * Blobs and tags that are deleted together: first their links, in the order of enum
 * link_deletion_stage, then the blobs' data.
 */
struct batch {
    struct gc_blob *blobs[BLOBS_PER_BATCH_MAX];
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
enum link_deletion_stage {
    DELETION_STAGE_BLOB_LINKS,
    DELETION_STAGE_TAG_HISTORY_LINKS,
    DELETION_STAGE_TAG_CURRENT_LINK
};

/*
 * Shuts down the socket to reghad after an error, because a late reply would be taken for the reply
 * to the next request.
 */
static int disconnect_from_reghad(int socket, struct err *err)
{
    (void)shutdown(socket, SHUT_RDWR);
    return err_set(err, EPIPE, "reghad does not answer, or is of another version");
}

static bool wait_for_socket(int socket, short event, int64_t extra_timeout_ns)
{
    struct pollfd entry = {.fd = socket, .events = event};

    return poll(&entry, 1, (int)((extra_timeout_ns + REGHAD_REPLY_TIMEOUT_NS) / NS_PER_MS)) == 1;
}

static int send_message(int socket, const struct wire_layout *layout, const void *value,
                        struct err *err)
{
    return wait_for_socket(socket, POLLOUT, 0) && gc_message_send(socket, layout, value) == 0
               ? 0
               : disconnect_from_reghad(socket, err);
}

static int receive_message(int socket, const struct wire_layout *layout, void *value,
                           int64_t extra_timeout_ns, struct err *err)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const ssize_t length = wait_for_socket(socket, POLLIN, extra_timeout_ns)
                               ? recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT)
                               : -1;

    if (length <= 0 || wire_decode(layout, bytes, (size_t)length, value, layout->struct_bytes) < 0)
        return disconnect_from_reghad(socket, err);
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

static int send_progress_report(struct gc_run *gc_run)
{
    struct gc_report *report = gc_run->report;

    if (report->phase == GC_PHASE_MARKING) {
        report->stored.blobs = gc_run->mark.blob_count;
        report->stored.manifests = gc_run->mark.manifest_count;
    }
    report->request_count = gc_run->store->request_count;
    gc_run->next_report_at = monotime_add(monotime_now(), PROGRESS_REPORT_INTERVAL_NS);
    return gc_run_send_report(gc_run->socket, report, gc_run->err);
}

static int send_storage_problem(void *owner, const struct gc_storage_problem *problem)
{
    const struct gc_run *gc_run = owner;

    return send_message(gc_run->socket, &gc_message_storage_problem_layout, problem, gc_run->err);
}

/*
 * Sends a request to all nodes through reghad. Returns 0 if every node executed it, or -EAGAIN if
 * one refused or did not reply.
 */
static int send_request_to_nodes(const struct gc_run *gc_run, enum gc_request_kind kind,
                                 int64_t duration_ns, struct err *err)
{
    const struct gc_request request = {.kind = (uint8_t)kind,
                                       .readonly = gc_run->job->readonly,
                                       .pause_id = gc_run->pause_id,
                                       .duration_ns = duration_ns};
    struct gc_reply reply = {""};
    int r = send_message(gc_run->socket, &gc_message_request_layout, &request, err);

    if (r == 0)
        r = receive_message(gc_run->socket, &gc_message_reply_layout, &reply, duration_ns, err);
    return r == 0 && reply.refusal_reason[0] ? err_set(err, EAGAIN, "%s", reply.refusal_reason) : r;
}

/*
 * Arms a timer that kills this process with SIGKILL before any node resumes its registry. Otherwise
 * the process could stall after checking the deadline, and send a DELETE while clients push again.
 * A zero time disarms the timer.
 */
static int arm_self_kill_timer(const struct gc_run *gc_run, struct monotime kill_at)
{
    const struct itimerspec expiry = {.it_value = {kill_at.ns / NS_PER_S, kill_at.ns % NS_PER_S}};

    return timer_settime(gc_run->self_kill_timer, TIMER_ABSTIME, &expiry, NULL) < 0
               ? err_set_from_errno(gc_run->err, "cannot set a timer")
               : 0;
}

static int set_timeout_error(const struct gc_run *gc_run)
{
    if (gc_run->job->readonly)
        return err_set(gc_run->err, EIO, "the storage did not answer in time");
    return err_set(
        gc_run->err, EAGAIN,
        "the manifests could not be listed within a close of %lld ms; raise gc.closed, or use --readonly",
        (long long)(gc_run->job->settings.registry_pause_duration_ns / NS_PER_MS));
}

static struct monotime get_self_kill_time(struct monotime end)
{
    return monotime_add(end, STORAGE_RESPONSE_GRACE_NS + SELF_KILL_DELAY_NS);
}

static int send_extend_pause_request(struct gc_run *gc_run, struct monotime end)
{
    const int64_t remaining_ns = monotime_since(monotime_now(), get_self_kill_time(end));
    const int r = send_request_to_nodes(
        gc_run, GC_REQUEST_EXTEND_PAUSE,
        remaining_ns + gc_run->job->settings.unanswered_request_wait_ns, gc_run->err);

    gc_run->is_pause_confirmed = r == 0;
    return r;
}

/* Renews the gc lock and has every node extend its pause, so that deleting is safe until `end`. */
static int extend_registry_pause(struct gc_run *gc_run, struct monotime end)
{
    struct gc_store *store = gc_run->store;
    const struct monotime start = monotime_now();

    store->storage_time_ns = 0;
    store->deadline = monotime_add(gc_run->pause_end_at, STORAGE_RESPONSE_GRACE_NS);
    int r = store->driver->renew_lock(store);
    if (r == 0 && monotime_is_deadline_reached(end, monotime_now()))
        r = set_timeout_error(gc_run);
    if (r == 0)
        r = send_extend_pause_request(gc_run, end);
    if (r < 0)
        return r;
    gc_run->pause_end_at = end;
    store->deadline = monotime_add(end, STORAGE_RESPONSE_GRACE_NS);
    /*
     * Also express the deadline in the storage's clock, which keeps running if this machine is
     * suspended. That clock was read before the pause was extended, so the limit errs on the early
     * side.
     */
    if (__builtin_add_overflow(store->storage_time_ns,
                               monotime_since(start, store->deadline) + STORAGE_CLOCK_RESOLUTION_NS,
                               &store->storage_deadline_ns))
        return err_set(gc_run->err, EPROTO, "the store reports an invalid time");
    return arm_self_kill_timer(gc_run, get_self_kill_time(end));
}

static int renew_lock_and_extend_pause(struct gc_run *gc_run, struct monotime now)
{
    gc_run->next_lock_renewal_at = monotime_add(now, LOCK_RENEW_INTERVAL_NS);
    if (gc_run->pause_id != 0)
        return gc_run->job->readonly
                   ? extend_registry_pause(gc_run, monotime_add(now, READONLY_PAUSE_EXTENSION_NS))
                   : 0;
    const int r = send_request_to_nodes(gc_run, GC_REQUEST_CHECK_GC_ALLOWED, 0, gc_run->err);
    return r < 0 || !gc_run->has_gc_lock ? r : gc_run->store->driver->renew_lock(gc_run->store);
}

static int run_periodic_tasks(void *owner)
{
    struct gc_run *gc_run = owner;
    const struct monotime now = monotime_now();
    int r = 0;

    if (monotime_is_deadline_reached(gc_run->next_report_at, now))
        r = send_progress_report(gc_run);
    /*
     * Do not renew while DELETE requests are in flight. A failed renewal would abort them with an
     * unknown outcome, and the registries could then not be resumed early.
     */
    if (r == 0 && monotime_is_deadline_reached(gc_run->next_lock_renewal_at, now) &&
        gc_run->store->unanswered_delete_count == 0)
        r = renew_lock_and_extend_pause(gc_run, now);
    return r;
}

static int sleep_while_renewing_lock(struct gc_run *gc_run, int64_t duration_ns)
{
    const struct monotime end = monotime_add(monotime_now(), duration_ns);
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(end, monotime_now())) {
        gc_store_sleep_until(monotime_min(end, gc_run->next_report_at));
        r = run_periodic_tasks(gc_run);
    }
    return r;
}

static int find_garbage_and_problems(struct gc_run *gc_run)
{
    gc_plan_find_garbage(&gc_run->mark.graph, &gc_run->job->settings, gc_run->start_ns,
                         gc_run->report);
    return gc_problem_report_all(&gc_run->mark, gc_run->job->remove_dangling_tags,
                                 send_storage_problem, gc_run);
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

static int report_dangling_tag(struct gc_run *gc_run, const struct gc_tag *tag, const char *outcome)
{
    struct gc_storage_problem problem;

    gc_problem_describe_dangling_tag(tag, outcome, &problem);
    return send_storage_problem(gc_run, &problem);
}

/*
 * Checks that the registries on all nodes are still paused. If this machine was suspended, its
 * clock and the self-kill timer stopped too, so only the other nodes can detect that the pause has
 * expired. The check is an extension request with an unchanged end time, which the nodes need not
 * save to disk.
 */
static int confirm_registries_are_paused(struct gc_run *gc_run)
{
    struct gc_store *store = gc_run->store;
    int64_t unused_ns;
    int r = 0;

    if (gc_run->job->has_other_nodes && !gc_run->is_pause_confirmed)
        r = send_extend_pause_request(gc_run, gc_run->pause_end_at);
    gc_run->is_pause_confirmed = false;
    if (r == 0)
        r = store->driver->read_clock(store, &unused_ns);
    return r < 0 ? r : gc_store_check_storage_deadline(store);
}

/*
 * Queues the deletion of a link, unless it is already deleted or the batch is full. `*count` is the
 * number of queued links, or a negative errno.
 */
static void queue_link_deletion(struct gc_store *store, struct gc_link_file *link, int *count)
{
    if (link->fingerprint == 0 || *count < 0 || *count == LINKS_PER_BATCH_MAX)
        return;
    const int r = gc_store_enqueue(store, GC_STORE_DELETE, NULL, "%s", link->key);
    link->fingerprint = 0;
    *count = r < 0 ? r : *count + 1;
}

/*
 * Queues the deletion of up to LINKS_PER_BATCH_MAX links of this stage. Returns their number, or a
 * negative errno.
 */
static int queue_link_deletions(struct gc_store *store, const struct batch *batch,
                                enum link_deletion_stage stage)
{
    int count = 0;

    for (size_t i = 0; stage == DELETION_STAGE_BLOB_LINKS && i < batch->blob_count; i++)
        for (struct gc_link_file *link = batch->blobs[i]->links; link; link = link->next)
            queue_link_deletion(store, link, &count);
    for (struct gc_tag *tag = batch->tags; tag; tag = tag->next_in_batch) {
        for (const struct gc_tag_history_entry *entry = tag->history;
             entry && stage == DELETION_STAGE_TAG_HISTORY_LINKS; entry = entry->next)
            queue_link_deletion(store, entry->link, &count);
        if (stage == DELETION_STAGE_TAG_CURRENT_LINK)
            queue_link_deletion(store, &tag->current_link, &count);
    }
    return count;
}

/*
 * Deletes the links of one stage. Returns 1 if the registry pause ends first, which can happen if a
 * layer is linked from a thousand repositories.
 */
static int delete_links(struct gc_run *gc_run, const struct batch *batch,
                        enum link_deletion_stage stage)
{
    int count = LINKS_PER_BATCH_MAX, r = 0;

    while (r == 0 && count == LINKS_PER_BATCH_MAX) {
        if (monotime_is_deadline_reached(gc_run->pause_end_at, monotime_now()))
            return 1;
        r = confirm_registries_are_paused(gc_run);
        if (r == 0 && !gc_run->report->may_have_deleted_objects) {
            gc_run->report->may_have_deleted_objects = true;
            r = send_progress_report(gc_run);
        }
        count = r < 0 ? r : queue_link_deletions(gc_run->store, batch, stage);
        r = count < 0 ? count : gc_store_run_requests(gc_run->store, NULL);
    }
    return r;
}

static int remove_tags(struct gc_run *gc_run, const struct batch *batch)
{
    int r = delete_links(gc_run, batch, DELETION_STAGE_TAG_HISTORY_LINKS);

    if (r == 0)
        r = delete_links(gc_run, batch, DELETION_STAGE_TAG_CURRENT_LINK);
    for (struct gc_tag *tag = batch->tags; tag && r == 0; tag = tag->next_in_batch) {
        if (!tag->is_signature)
            r = report_dangling_tag(gc_run, tag, "none needed, the tag was removed");
        gc_plan_record_tag_removed(tag);
        gc_run->removed_tag_count++;
    }
    return r;
}

static int delete_batch(struct gc_run *gc_run, const struct batch *batch)
{
    int r = gc_redis_evict_blobs(gc_run->redis, gc_run->job, batch->blobs, batch->blob_count,
                                 gc_run->err);

    if (r == 0 && batch->blob_count > 0)
        r = delete_links(gc_run, batch, DELETION_STAGE_BLOB_LINKS);
    if (r == 0 && batch->tags)
        r = remove_tags(gc_run, batch);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        r = gc_store_enqueue_blob_request(gc_run->store, GC_STORE_DELETE, NULL,
                                          batch->blobs[i]->digest);
    if (r == 0)
        r = gc_store_run_requests(gc_run->store, NULL);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        gc_plan_record_blob_deleted(batch->blobs[i], &gc_run->report->deleted);
    return MIN(r, 0);
}

static void add_tag_to_batch(struct batch *batch, struct gc_tag *tag)
{
    tag->next_in_batch = batch->tags;
    batch->tags = tag;
}

/*
 * Fills the batch with deletable blobs and tags from `remaining_graph`, and advances that graph's
 * list pointers. Returns false if the batch is empty.
 */
static bool fill_deletion_batch(struct gc_blob_graph *remaining_graph, struct batch *batch)
{
    *batch = (struct batch){.blob_count = 0};
    for (size_t count = 0; remaining_graph->tags && count < BLOBS_PER_BATCH_MAX;
         remaining_graph->tags = remaining_graph->tags->next) {
        if (!remaining_graph->tags->is_selected_for_deletion ||
            !gc_plan_is_dangling_tag(remaining_graph->tags))
            continue;
        add_tag_to_batch(batch, remaining_graph->tags);
        count++;
    }
    for (; remaining_graph->blobs && batch->blob_count < BLOBS_PER_BATCH_MAX;
         remaining_graph->blobs = remaining_graph->blobs->next) {
        if (!gc_plan_may_delete_blob(remaining_graph->blobs))
            continue;
        batch->blobs[batch->blob_count++] = remaining_graph->blobs;
        for (struct gc_tag *tag = remaining_graph->blobs->signature_tags; tag;
             tag = tag->next_signature_tag)
            if (tag->is_signature)
                add_tag_to_batch(batch, tag);
    }
    return batch->blob_count > 0 || batch->tags;
}

/*
 * Deletes garbage in batches. A new batch starts only if the time left in the pause is at least
 * twice the duration of the last batch.
 */
static int delete_garbage(struct gc_run *gc_run)
{
    struct gc_blob_graph remaining_graph = gc_run->mark.graph;
    struct batch batch;
    int64_t last_batch_ns = 0;
    int r = 0;

    while (r == 0) {
        const struct monotime now = monotime_now();

        if (!fill_deletion_batch(&remaining_graph, &batch)) {
            /* Start over: deleting manifests has made earlier blobs deletable. */
            remaining_graph.blobs = gc_run->mark.graph.blobs;
            if (!fill_deletion_batch(&remaining_graph, &batch))
                break;
        }
        if (monotime_is_deadline_reached(gc_run->pause_end_at,
                                         monotime_add(now, 2 * last_batch_ns)))
            break;
        r = delete_batch(gc_run, &batch);
        last_batch_ns = monotime_since(now, monotime_now());
    }
    return r;
}

/* Pauses the registry on all nodes. */

static int pause_registries(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    const int64_t duration_ns =
        job->readonly ? job->restart_timeout_ns : job->settings.registry_pause_duration_ns;

    randombytes_buf(&gc_run->pause_id, sizeof(gc_run->pause_id));
    gc_run->pause_id |= 1;
    gc_run->store->deadline = gc_run->pause_end_at = monotime_add(monotime_now(), duration_ns);
    gc_run->store->max_requests_per_s = 0;
    int r = send_request_to_nodes(gc_run, GC_REQUEST_PAUSE_REGISTRY, duration_ns, gc_run->err);
    if (r < 0 || !job->readonly)
        return r;
    /*
     * The registries were restarted in read-only mode, which may have interrupted a write. Wait for
     * the gc.settle time, so that the storage can finish that write.
     */
    r = renew_lock_and_extend_pause(gc_run, monotime_now());
    return r < 0 ? r : sleep_while_renewing_lock(gc_run, job->settings.unanswered_request_wait_ns);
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
        mark->newest_link_written_ns - pause_start_ns > STORAGE_CLOCK_RESOLUTION_NS;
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
    return r == -ETIME ? set_timeout_error(gc_run) : r;
}

static void resume_registries(struct gc_run *gc_run)
{
    struct err ignored_err;

    (void)arm_self_kill_timer(gc_run, (struct monotime){0});
    /* Errors are ignored, because each node also resumes at its own deadline. */
    if (gc_run->store->unanswered_delete_count == 0)
        (void)send_request_to_nodes(gc_run, GC_REQUEST_RESUME_REGISTRY, 0, &ignored_err);
    gc_run->pause_id = 0;
    gc_run->store->deadline = MONOTIME_NEVER;
    gc_run->store->storage_deadline_ns = 0;
    gc_run->store->max_requests_per_s = gc_run->job->settings.max_requests_per_s;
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
    int r = pause_registries(gc_run);
    if (r == 0)
        r = rescan_while_registries_paused(gc_run);
    if (r == 0)
        r = find_garbage_and_problems(gc_run);
    if (r == 0)
        r = extend_registry_pause(gc_run, gc_run->pause_end_at);
    /*
     * Do not retry after a failed deletion, because the in-memory graph no longer matches the
     * storage.
     */
    if (r == 0 && delete_garbage(gc_run) < 0)
        r = -EIO;
    const int64_t duration_ns = monotime_since(start, monotime_now());
    resume_registries(gc_run);
    const uint64_t tags_removed = gc_run->removed_tag_count - tags_removed_before;
    gc_run->deletions_in_last_pause =
        MAX(report->deleted.manifests - totals_before_pause.manifests, tags_removed);
    report->pause_count++;
    report->longest_pause_ns = MAX(report->longest_pause_ns, duration_ns);
    return r == 0 && report->deleted.blobs == totals_before_pause.blobs && tags_removed == 0 &&
                   has_garbage_left(gc_run)
               ? set_timeout_error(gc_run)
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
            r = sleep_while_renewing_lock(gc_run, time_between_pauses_ns);
        if (r == 0)
            r = rescan_while_registries_run(gc_run);
    }
    return r;
}

/*
 * Acquires the gc lock. Its lifetime covers the longest registry pause that can follow a renewal.
 */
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
    const int r = store->driver->acquire_lock(store, holder,
                                              job->settings.registry_pause_duration_ns +
                                                  READONLY_PAUSE_EXTENSION_NS +
                                                  STORAGE_RESPONSE_GRACE_NS + SELF_KILL_DELAY_NS +
                                                  job->settings.unanswered_request_wait_ns);
    gc_run->has_gc_lock = r == 0;
    return r < 0 ? r : store->driver->check_listing_consistency(store);
}

static int finish_dry_run(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (gc_plan_is_dangling_tag(tag))
            r = report_dangling_tag(gc_run, tag, "none needed, the tag would be removed");
    return r;
}

static int collect_garbage(struct gc_run *gc_run)
{
    int r = send_request_to_nodes(gc_run, GC_REQUEST_CHECK_GC_ALLOWED, 0, gc_run->err);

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
    r = send_progress_report(gc_run);
    if (r == 0)
        r = gc_untagged_save_timestamps(&gc_run->mark);
    return r == 0 && has_garbage_left(gc_run) ? run_sweep_phase(gc_run) : r;
}

int gc_run_execute(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    struct gc_run gc_run = {
        .socket = socket,
        .job = job,
        .redis = redis,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store},
        .next_lock_renewal_at = monotime_add(monotime_now(), LOCK_RENEW_INTERVAL_NS),
    };

    if (timer_create(CLOCK_MONOTONIC, &event, &gc_run.self_kill_timer) < 0)
        return err_set_from_errno(store->err, "cannot create a timer");
    store->on_progress = run_periodic_tasks;
    store->owner = &gc_run;
    store->max_requests_per_s = job->settings.max_requests_per_s;
    report->phase = GC_PHASE_MARKING;
    const int r = collect_garbage(&gc_run);
    store->owner = NULL;
    report->request_count = store->request_count;
    report->is_bucket_versioned = store->is_versioned;
    gc_mark_fini(&gc_run.mark);
    timer_delete(gc_run.self_kill_timer);
    return r;
}
