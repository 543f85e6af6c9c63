/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/lease.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/store/intent.h"

/*
 * Interval for renewing the gc lock and for checking that all nodes still allow garbage collection.
 */
#define LOCK_RENEW_INTERVAL_NS (2 * NS_PER_S)
/* While the registries are read-only, each lock renewal extends the pause by this much. */
#define READONLY_PAUSE_EXTENSION_NS (10 * NS_PER_S)
/*
 * Between two pauses the registries run for this multiple of the longest pause, so that waiting
 * clients are served. Even a short pause delays clients by a restart and a SYN retransmission.
 */
#define REGISTRY_UPTIME_TO_PAUSE_RATIO 3
#define ASSUMED_PAUSE_MIN_NS           (2 * NS_PER_S)
#define STORAGE_RESPONSE_GRACE_NS      (2 * NS_PER_S)
#define SELF_KILL_DELAY_NS             (1 * NS_PER_S)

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

int gc_lease_fail_timeout(const struct gc_run *gc_run)
{
    if (gc_run->job->readonly)
        return err_set(gc_run->err, EIO, "the storage did not respond in time");
    return err_set(
        gc_run->err, EAGAIN,
        "cannot list the manifests within a pause of %lld ms; raise gc.closed in regha.conf, or "
        "run gc with --readonly",
        (long long)(gc_run->job->settings.registry_pause_duration_ns / NS_PER_MS));
}

static struct monotime get_self_kill_time(struct monotime end)
{
    return monotime_add(end, STORAGE_RESPONSE_GRACE_NS + SELF_KILL_DELAY_NS);
}

/* Returns true if the deletions of this run need an intent record; see recovery.h. */
static bool needs_intent(const struct gc_run *gc_run)
{
    return gc_run->store->kind->failed_writes_may_persist && !gc_run->job->has_single_copy &&
           gc_run->job->task != GC_TASK_RECOVER;
}

static int send_extend_pause_request(struct gc_run *gc_run, struct monotime end)
{
    const int64_t remaining_ns = monotime_since(monotime_now(), get_self_kill_time(end));
    const int r = gc_channel_send_request(
        gc_run,
        needs_intent(gc_run) ? GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED : GC_REQUEST_EXTEND_PAUSE,
        remaining_ns + gc_run->job->settings.unanswered_request_wait_ns, gc_run->err);

    gc_run->is_pause_confirmed = r == 0;
    return r;
}

/* A recovery does not pause the other nodes, so only the lock excludes another recovery. */
static int allow_missing_lock(const struct gc_run *gc_run, int result)
{
    return gc_store_is_out_of_space(result) && gc_run->job->task != GC_TASK_RECOVER ? 0 : result;
}

static int renew_lock(struct gc_run *gc_run)
{
    const struct monotime next_renewal_at = gc_run->next_lock_renewal_at;

    /* Waiting for the lock runs the periodic tasks, which must not start another renewal. */
    gc_run->next_lock_renewal_at = MONOTIME_NEVER;
    const int r = gc_run->store->driver->renew_lock(gc_run->store);
    gc_run->next_lock_renewal_at = next_renewal_at;
    return allow_missing_lock(gc_run, r);
}

static int check_nodes_can_recover_under_quota(void *owner)
{
    struct gc_run *gc_run = owner;
    struct err cause;

    if (!gc_run->can_recover_under_quota &&
        gc_channel_send_request(gc_run, GC_REQUEST_CHECK_QUOTA_RECOVERY, 0, &cause) < 0)
        return err_set(
            gc_run->err, EDQUOT,
            "the bucket's quota is reached; raise it, or upgrade regha on all nodes (%.150s)",
            cause.text);
    gc_run->can_recover_under_quota = true;
    return 0;
}

int gc_lease_extend(struct gc_run *gc_run, struct monotime end)
{
    struct gc_store *store = gc_run->store;
    const struct monotime start = monotime_now();

    store->storage_time_ns = 0;
    store->deadline = monotime_add(gc_run->pause_end_at, STORAGE_RESPONSE_GRACE_NS);
    int r = renew_lock(gc_run);
    if (r == 0 && monotime_is_deadline_reached(end, monotime_now()))
        r = gc_lease_fail_timeout(gc_run);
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
                               monotime_since(start, store->deadline) +
                                   GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS,
                               &store->storage_deadline_ns))
        return err_set(gc_run->err, EPROTO, "the storage reports an invalid time");
    return arm_self_kill_timer(gc_run, get_self_kill_time(end));
}

static int renew_lock_and_extend_pause(struct gc_run *gc_run, struct monotime now)
{
    gc_run->next_lock_renewal_at = monotime_add(now, LOCK_RENEW_INTERVAL_NS);
    if (gc_run->pause_id != 0)
        return gc_run->job->readonly
                   ? gc_lease_extend(gc_run, monotime_add(now, READONLY_PAUSE_EXTENSION_NS))
                   : 0;
    const int r = gc_channel_send_request(gc_run, GC_REQUEST_CHECK_GC_ALLOWED, 0, gc_run->err);
    return r < 0 || !gc_run->has_gc_lock ? r : renew_lock(gc_run);
}

static int run_periodic_tasks(void *owner)
{
    struct gc_run *gc_run = owner;
    const struct monotime now = monotime_now();
    int r = 0;

    if (monotime_is_deadline_reached(gc_run->next_report_at, now))
        r = gc_channel_send_progress(gc_run);
    /*
     * Do not renew while DELETE requests are in flight. A failed renewal would abort them with an
     * unknown outcome, and the registries could then not be resumed early.
     */
    if (r == 0 && monotime_is_deadline_reached(gc_run->next_lock_renewal_at, now) &&
        gc_run->store->unanswered_delete_count == 0)
        r = renew_lock_and_extend_pause(gc_run, now);
    return r;
}

int gc_lease_sleep(struct gc_run *gc_run, int64_t duration_ns)
{
    const struct monotime end = monotime_add(monotime_now(), duration_ns);
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(end, monotime_now())) {
        gc_store_sleep_until(monotime_min(end, gc_run->next_report_at));
        r = run_periodic_tasks(gc_run);
    }
    return r;
}

/*
 * Checks that the registries on all nodes are still paused. If this machine was suspended, its
 * clock and the self-kill timer stopped too, so only the other nodes can detect that the pause has
 * expired. The check is an extension request with an unchanged end time, which the nodes need not
 * save to disk.
 */
int gc_lease_confirm(struct gc_run *gc_run)
{
    struct gc_store *store = gc_run->store;
    int64_t unused_ns;
    int r = 0;

    if (gc_run->job->has_other_nodes && !gc_run->is_pause_confirmed)
        r = send_extend_pause_request(gc_run, gc_run->pause_end_at);
    gc_run->is_pause_confirmed = false;
    if (r == 0)
        r = store->driver->read_clock(store, &unused_ns);
    if (r == 0)
        r = gc_store_check_storage_deadline(store);
    if (r < 0 || gc_run->report->may_have_deleted_objects)
        return r;
    gc_run->report->may_have_deleted_objects = true;
    return gc_channel_send_progress(gc_run);
}

int gc_lease_begin(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    const int64_t duration_ns =
        job->readonly ? job->restart_timeout_ns : job->settings.registry_pause_duration_ns;
    uint64_t pause_id;

    randombytes_buf(&pause_id, sizeof(pause_id));
    pause_id |= 3; /* Not 0, even without its lowest bit. */
    int r = needs_intent(gc_run) ? gc_intent_prepare_pause(gc_run->store, &pause_id) : 0;
    gc_run->pause_id = pause_id;
    gc_run->store->intent_pause_id = needs_intent(gc_run) ? gc_run->pause_id : 0;
    gc_run->pause_start_at = monotime_now();
    gc_run->store->deadline = gc_run->pause_end_at = monotime_add(monotime_now(), duration_ns);
    gc_run->store->max_requests_per_s = 0;
    if (r == 0)
        r = gc_channel_send_request(gc_run, GC_REQUEST_PAUSE_REGISTRY, duration_ns, gc_run->err);
    if (r < 0 || !job->readonly)
        return r;
    /*
     * The registries were restarted in read-only mode, which may have interrupted a write. Wait for
     * the gc.settle time, so that the storage can finish that write.
     */
    r = renew_lock_and_extend_pause(gc_run, monotime_now());
    return r < 0 ? r : gc_lease_sleep(gc_run, job->settings.unanswered_request_wait_ns);
}

int gc_lease_end(struct gc_run *gc_run, int result)
{
    struct gc_store *store = gc_run->store;
    const struct err result_err = *gc_run->err;
    struct err ignored_err;
    const int r =
        store->has_intent && store->unanswered_delete_count == 0 ? gc_intent_clear(store) : 0;

    gc_run->report->pause_count++;
    gc_run->report->longest_pause_ns = MAX(gc_run->report->longest_pause_ns,
                                           monotime_since(gc_run->pause_start_at, monotime_now()));
    (void)arm_self_kill_timer(gc_run, (struct monotime){0});
    /* Errors are ignored, because each node also resumes at its own deadline. */
    if (r == 0 && store->unanswered_delete_count == 0)
        (void)gc_channel_send_request(gc_run, GC_REQUEST_RESUME_REGISTRY, 0, &ignored_err);
    gc_run->pause_id = store->intent_pause_id = 0;
    store->deadline = MONOTIME_NEVER;
    store->storage_deadline_ns = 0;
    store->max_requests_per_s = gc_run->job->settings.max_requests_per_s;
    /* A full storage may accept the file only after a later pause has freed space. */
    gc_removal_log_try_save(&gc_run->removal_log);
    if (result == 0)
        return r;
    *gc_run->err = result_err;
    return result;
}

bool gc_lease_is_over(const struct gc_run *gc_run)
{
    return monotime_is_deadline_reached(gc_run->pause_end_at, monotime_now());
}

int gc_lease_wait_for_next(struct gc_run *gc_run)
{
    const int64_t pause_ns = MIN(gc_run->job->settings.registry_pause_duration_ns,
                                 MAX(gc_run->report->longest_pause_ns, ASSUMED_PAUSE_MIN_NS));

    return gc_run->job->readonly
               ? 0
               : gc_lease_sleep(gc_run, pause_ns * REGISTRY_UPTIME_TO_PAUSE_RATIO);
}

static int fail_unknown_listing_consistency(struct err *err)
{
    char products[128] = "";

    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++) {
        const struct store_kind_info *info = store_kind_get(kind);
        const size_t length = strlen(products);

        if (info->listing != STORE_LISTING_NOT_GUARANTEED && kind != STORE_KIND_DIRECTORY)
            snprintf(products + length, sizeof(products) - length, "%s%s", length > 0 ? ", " : "",
                     info->product);
    }
    return err_set(err, ENOTSUP,
                   "the storage is not one of %s, so its listings may lag behind writes; if "
                   "they are strongly consistent across all endpoints, set "
                   "gc.consistent_listing = true in regha.conf; see regha-gc(8)",
                   products);
}

int gc_lease_acquire_lock(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    struct gc_store *store = gc_run->store;
    /* The lifetime covers the longest pause that can follow a renewal. */
    const int64_t lifetime_ns = job->settings.registry_pause_duration_ns +
                                READONLY_PAUSE_EXTENSION_NS + STORAGE_RESPONSE_GRACE_NS +
                                SELF_KILL_DELAY_NS + job->settings.unanswered_request_wait_ns;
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
    if (needs_intent(gc_run) && gc_run->config->cache == REGISTRY_STORAGE_CACHE_REDIS)
        return err_set(
            gc_run->err, ENOTSUP,
            "nothing is deleted on a replicated %s while Redis is the registry's cache, because pulls could refill the cache with deleted blobs after a failure; see regha-gc(8)",
            store->kind->product);
    snprintf(holder, sizeof(holder), "%s in cluster %.12s", job->node_name, job->node_list_digest);
    const int r =
        allow_missing_lock(gc_run, store->driver->acquire_lock(store, holder, lifetime_ns));
    gc_run->has_gc_lock = r == 0;
    return r < 0 ? r : store->driver->check_listing_consistency(store);
}

int gc_lease_init(struct gc_run *gc_run)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};

    if (timer_create(CLOCK_MONOTONIC, &event, &gc_run->self_kill_timer) < 0)
        return err_set_from_errno(gc_run->err, "cannot create a timer");
    gc_run->next_lock_renewal_at = monotime_add(monotime_now(), LOCK_RENEW_INTERVAL_NS);
    gc_run->store->on_progress = run_periodic_tasks;
    gc_run->store->on_intent_refused = check_nodes_can_recover_under_quota;
    gc_run->store->owner = gc_run;
    gc_run->store->max_requests_per_s = gc_run->job->settings.max_requests_per_s;
    return 0;
}

void gc_lease_fini(struct gc_run *gc_run)
{
    gc_run->store->owner = NULL;
    timer_delete(gc_run->self_kill_timer);
}
