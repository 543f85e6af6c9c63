/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/lease.h"

#include <errno.h>
#include <signal.h>
#include <stdckdint.h>
#include <stdio.h>

#include "base/strbuf.h"

#define RENEWAL_INTERVAL_NS (2 * NS_PER_S)
#define DELETION_WINDOW_NS  (14 * NS_PER_S)
#define SELF_KILL_DELAY_NS  (1 * NS_PER_S)

bool gc_lease_is_stopping(const struct gc_run *gc_run)
{
    return gc_run->stop_cause.text[0] != '\0';
}

int gc_lease_check_not_stopping(const struct gc_run *gc_run)
{
    return gc_lease_is_stopping(gc_run)
               ? err_set(gc_run->err, ECANCELED, "%s", gc_run->stop_cause.text)
               : 0;
}

static int send_request(struct gc_run *gc_run, int64_t wait_ns)
{
    const bool needs_lease = gc_message_needs_lease(gc_run->job);
    struct err cause;
    const int r = gc_channel_send_request(
        gc_run, needs_lease ? GC_REQUEST_HOLD_LEASE : GC_REQUEST_CHECK_GC_ALLOWED,
        needs_lease ? wait_ns : 0, &cause);

    if (r == 0)
        return 0;
    if (r != -EAGAIN || !(gc_run->is_sweeping || gc_lease_is_stopping(gc_run)))
        return err_set(gc_run->err, -r, "%s", cause.text);
    if (!gc_lease_is_stopping(gc_run))
        gc_run->stop_cause = cause;
    return 0;
}

/* The first request may wait for a restart of the registries that turns their cache off. */
int gc_lease_request(struct gc_run *gc_run)
{
    return send_request(gc_run, gc_run->job->lease_timeout_ns);
}

bool gc_lease_has_replicas(const struct gc_run *gc_run)
{
    return gc_run->store->kind->failed_writes_may_persist && !gc_run->job->has_single_copy;
}

/* A delete marker that one MinIO server has missed can be lost when another server fails. */
static bool needs_all_storage_nodes(const struct gc_run *gc_run)
{
    const struct store *store = gc_run->store;

    return gc_lease_has_replicas(gc_run) || (store->is_minio && store->must_list_versions);
}

int gc_lease_check_replicas(struct gc_run *gc_run)
{
    struct err cause;

    if (!needs_all_storage_nodes(gc_run))
        return 0;
    const int r = gc_channel_send_request(gc_run, GC_REQUEST_CHECK_REPLICAS, 0, &cause);
    if (r != -EAGAIN)
        return r < 0 ? err_set(gc_run->err, -r, "%s", cause.text) : 0;
    (void)err_set(gc_run->is_sweeping ? &gc_run->stop_cause : gc_run->err, EAGAIN,
                  "nothing is deleted while a node of %s is down or behind: %s",
                  gc_run->store->kind->product, cause.text);
    gc_run->may_have_stale_replica |= gc_run->is_sweeping;
    return gc_run->is_sweeping ? 0 : r;
}

static int allow_missing_lock(int result)
{
    return store_is_out_of_space(result) ? 0 : result;
}

/* A zero time disarms the timer. */
static int arm_self_kill_timer(const struct gc_run *gc_run, struct monotime kill_at)
{
    const struct itimerspec expiry = {.it_value = {kill_at.ns / NS_PER_S, kill_at.ns % NS_PER_S}};

    return timer_settime(gc_run->self_kill_timer, TIMER_ABSTIME, &expiry, NULL) < 0
               ? err_set_from_errno(gc_run->err, "cannot set a timer")
               : 0;
}

/* `renewed_at` is the time before the renewal, in which the storage's clock was read. */
static int extend_deletion_window(struct gc_run *gc_run, struct monotime renewed_at)
{
    struct store *store = gc_run->store;

    store->deadline = monotime_add(renewed_at, DELETION_WINDOW_NS);
    if (ckd_add(&store->storage_deadline_ns, store->storage_time_ns,
                DELETION_WINDOW_NS + GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS))
        return err_set(gc_run->err, EPROTO, "the storage reports an invalid time");
    if (monotime_is_deadline_reached(store->deadline, monotime_now()))
        return err_set(gc_run->err, ETIME, "the storage did not respond in time");
    return arm_self_kill_timer(gc_run, monotime_add(store->deadline, SELF_KILL_DELAY_NS));
}

static int renew(struct gc_run *gc_run)
{
    struct store *store = gc_run->store;
    int r = send_request(gc_run, 0);

    if (r == 0 && (gc_run->is_sweeping || gc_run->is_deleting))
        r = gc_lease_check_replicas(gc_run);
    const struct monotime start = monotime_now();
    /* Waiting for the lock runs the periodic tasks, which must not start another renewal. */
    gc_run->next_renewal_at = MONOTIME_NEVER;
    if (r == 0 && gc_run->has_gc_lock)
        r = allow_missing_lock(store->driver->renew_lock(store));
    gc_run->next_renewal_at = monotime_add(start, RENEWAL_INTERVAL_NS);
    /* An eviction has no lock that could expire. */
    if (r < 0 || !gc_run->is_deleting || gc_message_is_eviction(gc_run->job))
        return r;
    return extend_deletion_window(gc_run, start);
}

static int run_periodic_tasks(void *owner)
{
    struct gc_run *gc_run = owner;
    const struct monotime now = monotime_now();
    int r = 0;

    if (monotime_is_deadline_reached(gc_run->next_report_at, now))
        r = gc_channel_send_progress(gc_run);
    if (r == 0 && monotime_is_deadline_reached(gc_run->next_renewal_at, now))
        r = renew(gc_run);
    return r;
}

int gc_lease_sleep(struct gc_run *gc_run, int64_t duration_ns)
{
    const struct monotime end = monotime_add(monotime_now(), duration_ns);
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(end, monotime_now())) {
        store_sleep_until(monotime_min(end, gc_run->next_report_at));
        r = run_periodic_tasks(gc_run);
    }
    return r;
}

int gc_lease_begin_removal(struct gc_run *gc_run)
{
    int r = gc_lease_check_not_stopping(gc_run);

    if (r == 0 && !gc_run->has_begun_removal)
        r = gc_channel_send_request(gc_run, GC_REQUEST_BEGIN_REMOVAL, 0, gc_run->err);
    gc_run->has_begun_removal |= r == 0;
    gc_run->is_storage_settled &= r < 0;
    return r;
}

static int run_deletions_in_window(struct gc_run *gc_run)
{
    struct store *store = gc_run->store;
    int64_t unused_ns;

    store->storage_time_ns = 0;
    int r = renew(gc_run);
    if (r == 0)
        r = store->driver->read_clock(store, &unused_ns);
    if (r == 0)
        r = store_check_storage_deadline(store);
    if (r < 0)
        return r;
    if (gc_lease_is_stopping(gc_run))
        return GC_LEASE_DELETIONS_DISCARDED;
    gc_run->report->may_have_deleted_objects = true;
    r = gc_channel_send_progress(gc_run);
    if (r == 0)
        r = store_run_requests(store, NULL);
    return r < 0 ? r : GC_LEASE_DELETIONS_DONE;
}

int gc_lease_run_deletions(struct gc_run *gc_run)
{
    struct store *store = gc_run->store;

    if (!store->queue)
        return GC_LEASE_DELETIONS_DONE;
    gc_run->is_deleting = true;
    const int r = run_deletions_in_window(gc_run);
    gc_run->is_deleting = false;
    (void)arm_self_kill_timer(gc_run, (struct monotime){0});
    store_discard_queue(store);
    store->deadline = MONOTIME_NEVER;
    store->storage_deadline_ns = 0;
    return r;
}

static int fail_unknown_listing_consistency(struct err *err)
{
    char text[ERR_TEXT_BYTES];
    struct strbuf products = strbuf_from_buffer(text, sizeof(text));

    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++) {
        const struct store_kind_info *info = store_kind_get(kind);

        if (info->listing != STORE_LISTING_NOT_GUARANTEED && kind != STORE_KIND_DIRECTORY)
            strbuf_add_item(&products, ", ", "%s", info->product);
    }
    return err_set(err, ENOTSUP,
                   "the storage is not one of %s, so its listings may lag behind writes; if "
                   "they are strongly consistent across all endpoints, set "
                   "gc.consistent_listing = true in regha.conf; see regha-gc(8)",
                   text);
}

int gc_lease_acquire_lock(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    struct store *store = gc_run->store;
    const int64_t lifetime_ns =
        DELETION_WINDOW_NS + SELF_KILL_DELAY_NS + job->settings.unanswered_request_wait_ns;
    char holder[GC_MESSAGE_NODE_NAME_BYTES + 32];

    if (store->kind->listing == STORE_LISTING_CONSISTENT_IF_CONFIRMED &&
        !job->settings.has_consistent_listing)
        return err_set(
            gc_run->err, ENOTSUP,
            "%s returns reliable listings only in its consistent mode; if all its nodes use "
            "that mode, set store.consistent = true in regha.conf; see regha-gc(8)",
            store->kind->product);
    if (store->kind->listing == STORE_LISTING_NOT_GUARANTEED &&
        !job->settings.has_consistent_listing)
        return fail_unknown_listing_consistency(gc_run->err);
    snprintf(holder, sizeof(holder), "%s in cluster %.12s", job->node_name, job->node_list_digest);
    const int r = allow_missing_lock(store->driver->acquire_lock(store, holder, lifetime_ns));
    gc_run->has_gc_lock = r == 0;
    return r < 0 ? r : store->driver->check_listing_consistency(store);
}

int gc_lease_init(struct gc_run *gc_run)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};

    if (timer_create(CLOCK_MONOTONIC, &event, &gc_run->self_kill_timer) < 0)
        return err_set_from_errno(gc_run->err, "cannot create a timer");
    gc_run->next_renewal_at = monotime_add(monotime_now(), RENEWAL_INTERVAL_NS);
    gc_run->store->on_progress = run_periodic_tasks;
    gc_run->store->owner = gc_run;
    gc_run->store->max_requests_per_s = gc_run->job->settings.max_requests_per_s;
    gc_run->store->settle_ns = gc_run->job->settings.unanswered_request_wait_ns;
    return 0;
}

void gc_lease_fini(struct gc_run *gc_run)
{
    gc_run->store->owner = NULL;
    timer_delete(gc_run->self_kill_timer);
}
