/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/job.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/tools/backup/parser.h"
#include "supervisord/tools/gc/removal/journal.h"

#define LOCK_LIFETIME_NS    (60 * NS_PER_S)
#define RENEWAL_INTERVAL_NS (5 * NS_PER_S)
#define PIN_INTERVAL_NS     NS_PER_MINUTE
#define SHORT_OUTAGE_NS     (5 * NS_PER_S)
#define PIN_TIMEOUT_NS      (10 * NS_PER_S)
/* A prune must take the lock as soon as it has made room, because another command then can. */
#define FULL_BACKUP_RETRY_NS (100 * NS_PER_MS)

/* A backup can be on any S3 product, and its readers write their pins without the lock. */
static const struct store_policy archive_policy = {
    .tolerated_outage_ns = SHORT_OUTAGE_NS,
    .has_no_pushes = true,
    .allows_replication = true,
    .allows_unlocked_writes = true,
    .avoids_conditional_writes = true,
};

static bool is_tolerated(const struct backup_job *job, size_t side, int lock_result)
{
    return job->may_be_full[side] && store_is_out_of_space(lock_result);
}

static int renew_locks(struct backup_job *job)
{
    int64_t interval_ns = RENEWAL_INTERVAL_NS;
    int r = 0;

    job->next_renewal_at = MONOTIME_NEVER; /* A renewal can run the periodic tasks. */
    for (size_t side = 0; side < BACKUP_SIDE_COUNT && r == 0; side++) {
        struct store *store = job->stores[side];

        r = job->is_locked[side] ? store->driver->renew_lock(store) : 0;
        if (!is_tolerated(job, side, r))
            continue;
        r = 0;
        if (job->is_archive[side])
            interval_ns = FULL_BACKUP_RETRY_NS;
    }
    job->next_renewal_at = monotime_add(monotime_now(), interval_ns);
    return r == -EBUSY
               ? err_set(job->err, ENOLCK, "the lock has expired, or another process has taken it")
               : r;
}

static int write_pin(struct backup_job *job)
{
    struct store *source = job->stores[BACKUP_SOURCE];

    job->next_pin_at = MONOTIME_NEVER;
    const int r = source->driver->write_object(source, job->pin_key, "");
    job->next_pin_at = monotime_add(monotime_now(), PIN_INTERVAL_NS);
    return r;
}

void backup_job_pin(struct backup_job *job, const char *key)
{
    snprintf(job->pin_key, sizeof(job->pin_key), "%s", key);
    if (write_pin(job) < 0)
        job->pin_key[0] = '\0';
}

/* The pin outlasts several failures, so the transfers need not wait for the end of an outage. */
static void renew_pin(struct backup_job *job)
{
    struct store *source = job->stores[BACKUP_SOURCE];

    source->deadline = monotime_add(monotime_now(), PIN_TIMEOUT_NS);
    (void)write_pin(job);
    source->deadline = MONOTIME_NEVER;
}

static int run_periodic_tasks(void *owner)
{
    struct backup_job *job = owner;
    const struct monotime now = monotime_now();

    if (job->callbacks.on_progress && monotime_is_deadline_reached(job->next_progress_at, now)) {
        job->next_progress_at = monotime_add(now, NS_PER_S);
        job->callbacks.on_progress(job->callbacks.owner, job);
    }
    if (job->pin_key[0] != '\0' && monotime_is_deadline_reached(job->next_pin_at, now))
        renew_pin(job);
    if (!monotime_is_deadline_reached(job->next_renewal_at, now))
        return 0;
    const int r = renew_locks(job);
    if (job->stores[BACKUP_SOURCE] && monotime_since(now, monotime_now()) > SHORT_OUTAGE_NS)
        job->stores[BACKUP_SOURCE]->resumed_at = monotime_now();
    return r;
}

int backup_job_open(struct backup_job *job, enum backup_side side,
                    const struct backup_location *location)
{
    int r = backup_location_open(location, &job->stores[side], job->err);

    job->locations[side] = location;
    job->next_progress_at = monotime_add(monotime_now(), NS_PER_S);
    if (r < 0)
        return r;
    struct store *store = job->stores[side];
    if (job->is_archive[side])
        store->policy = archive_policy;
    if (job->is_archive[side] && job->tolerated_outage_ns > 0)
        store->policy.tolerated_outage_ns = job->tolerated_outage_ns;
    store->on_progress = run_periodic_tasks;
    store->owner = job;
    r = store->driver->detect_properties(store);
    return r < 0 ? err_set(job->err, -r, "%s: %s", location->name, job->err->text) : 0;
}

void backup_job_fini(struct backup_job *job)
{
    const struct err cause = *job->err;

    job->next_renewal_at = job->next_pin_at = MONOTIME_NEVER;
    backup_parser_stop(job->parser);
    job->parser = NULL;
    if (job->pin_key[0] != '\0') {
        job->stores[BACKUP_SOURCE]->policy.tolerated_outage_ns = 0; /* The pin also expires. */
        store_discard_queue(job->stores[BACKUP_SOURCE]);
        (void)store_run_request(job->stores[BACKUP_SOURCE], STORE_DELETE, job->pin_key, NULL);
    }
    for (size_t i = 0; i < BACKUP_SIDE_COUNT; i++) {
        store_close(job->stores[i]);
        job->stores[i] = NULL;
    }
    backup_inventory_fini(&job->inventory);
    backup_inventory_fini(&job->common);
    *job->err = cause;
}

int backup_job_lock(struct backup_job *job, enum backup_side side)
{
    struct store *store = job->stores[side];
    const char *name = job->locations[side]->name;

    if (job->is_dry_run)
        return 0;
    const int r = store->driver->acquire_lock(store, job->lock_holder,
                                              LOCK_LIFETIME_NS + job->longest_pause_ns +
                                                  store->policy.tolerated_outage_ns);
    if (r == -EBUSY || r == -EAGAIN)
        return err_set(job->err, EBUSY, "%s has the lock on %s",
                       job->is_archive[side] ? "another backup command"
                                             : "gc, a move or another restore",
                       name);
    if (r < 0 && !is_tolerated(job, side, r))
        return err_set(job->err, -r, "%s: %s", name, job->err->text);
    job->is_locked[side] = true;
    job->next_renewal_at = monotime_add(monotime_now(), r < 0 ? 0 : RENEWAL_INTERVAL_NS);
    return 0;
}

int backup_job_flush(struct backup_job *job)
{
    struct store *target = job->stores[BACKUP_TARGET];
    const int r = job->is_dry_run ? 0 : target->driver->flush(target);

    return r < 0 ? r : renew_locks(job);
}

int backup_job_find_removal(struct backup_job *job, enum backup_side side, bool *ret_is_deleting)
{
    CLEANUP(gc_graph_fini)
    struct gc_mark_state mark = {.store = job->stores[side], .arena = arena_new()};
    struct gc_journal_listing listing = {.journals = NULL};
    const int r = mark.arena ? gc_journal_list(&mark, &listing) : backup_job_fail_no_memory(job);

    *ret_is_deleting = r == 0 && gc_journal_has_unfinished_removal(&listing);
    return r;
}

int backup_job_exclude_gc(struct backup_job *job, enum backup_side side)
{
    bool is_deleting = false;
    int r = backup_job_lock(job, side);

    if (r == -ENOLCK || r == -ENOTSUP) /* gc refuses such a storage. */
        return 0;
    if (r == 0 && !job->is_dry_run)
        r = backup_job_find_removal(job, side, &is_deleting);
    return is_deleting
               ? err_set(job->err, EBUSY,
                         "an interrupted garbage collection is not finished; see reghactl show gc")
               : r;
}

void backup_job_report(struct backup_job *job, enum backup_outcome outcome, const char *subject,
                       const char *detail)
{
    job->outcome_counts[outcome]++;
    job->callbacks.on_outcome(job->callbacks.owner, outcome, subject, detail);
}

void backup_job_report_name(struct backup_job *job, enum backup_outcome outcome,
                            const struct backup_name *name, const char *detail)
{
    char image[STORE_KEY_BYTES];

    backup_inventory_format_name(name, image);
    backup_job_report(job, outcome, image, detail);
}

int backup_job_tolerate_damage(void *owner, const struct store_request *request,
                               const struct store_read_failure *failure)
{
    (void)owner;
    (void)request;
    return failure->kind == STORE_FAILURE_DATA ? 0 : -EIO;
}

int backup_job_fail_no_memory(const struct backup_job *job)
{
    return err_set(job->err, ENOMEM, "out of memory");
}
