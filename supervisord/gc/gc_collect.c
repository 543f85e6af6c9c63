/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_collect.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <sodium.h>

#include "supervisord/gc/gc_mark.h"
#include "supervisord/gc/gc_nodes.h"
#include "supervisord/gc/gc_redis.h"
#include "supervisord/gc/gc_untagged.h"

#define REPORT_NS     (250 * NS_PER_MS)
#define RENEW_NS      (2 * NS_PER_S)  /* the lock, and the consent of the nodes */
#define READONLY_NS   (10 * NS_PER_S) /* a read-only close goes on so long after each renewal */
#define FINISH_NS     (2 * NS_PER_S)
#define KILL_NS       (1 * NS_PER_S)
#define PAUSE_FACTOR  3 /* open so much longer than closed: a client that waited is in by then */
#define CLOCK_STEP_NS NS_PER_S /* of the time that a store tells */
#define IDLE_CLOSES   3        /* in a row that delete nothing */
#define BATCH         16       /* blobs */
#define MANIFESTS     32 /* are chosen for a close, and twice those that the last one deleted */
#define LINKS         64 /* between two looks at the clock */

struct collection {
    int socket;
    const struct gc_job *job;
    const struct registry_storage_redis *redis;
    struct gc_store *store;
    struct gc_report *report;
    struct err *err;
    struct gc_mark mark;
    int64_t begun_ns; /* by the store's clock; all ages are those of this moment */
    struct monotime next_report, next_renewal;
    timer_t killer;
    uint64_t last_manifests; /* that the last close deleted */
    uint64_t token;          /* of the close; 0: the registries are open */
    struct monotime end;     /* of the close */
    bool is_confirmed;       /* by the nodes, and nothing was deleted since */
};

static int tell(struct collection *collection)
{
    struct gc_report *report = collection->report;

    if (report->phase == GC_PHASE_MARKING) {
        report->stored.blobs = collection->mark.blob_count;
        report->stored.manifests = collection->mark.manifest_count;
    }
    report->requests = collection->store->requests;
    collection->next_report = monotime_add(monotime_now(), REPORT_NS);
    return gc_nodes_report(collection->socket, report, collection->err);
}

static int order(const struct collection *collection, enum gc_order_kind kind, int64_t span_ns,
                 struct err *err)
{
    const struct gc_order wanted = {.kind = (uint8_t)kind,
                                    .readonly = collection->job->readonly,
                                    .token = collection->token,
                                    .span_ns = span_ns};

    return gc_nodes_order(collection->socket, &wanted, err);
}

/*
 * A process may stand still between a look at the clock and its next request, so the kernel ends it
 * before any node opens. 0: never.
 */
static int die_at(const struct collection *collection, struct monotime at)
{
    const struct itimerspec when = {.it_value = {at.ns / NS_PER_S, at.ns % NS_PER_S}};

    return timer_settime(collection->killer, TIMER_ABSTIME, &when, NULL) < 0
               ? err_errno(collection->err, "cannot set a timer")
               : 0;
}

static int too_slow(const struct collection *collection)
{
    if (collection->job->readonly)
        return err_set(collection->err, EIO, "the storage did not answer in time");
    return err_set(
        collection->err, EAGAIN,
        "the manifests could not be listed within a close of %lld ms; raise gc.closed, or use --readonly",
        (long long)(collection->job->settings.closed_ns / NS_PER_MS));
}

static struct monotime death_after(struct monotime end)
{
    return monotime_add(end, FINISH_NS + KILL_NS);
}

static int order_keep(struct collection *collection, struct monotime end)
{
    const int64_t left_ns = monotime_since(monotime_now(), death_after(end));
    const int failed = order(collection, GC_ORDER_KEEP,
                             left_ns + collection->job->settings.settle_ns, collection->err);

    collection->is_confirmed = failed == 0;
    return failed;
}

/* Get the right to delete until `end`, from the lock and from every node. */
static int keep_closed(struct collection *collection, struct monotime end)
{
    struct gc_store *store = collection->store;
    const struct monotime asked = monotime_now();

    store->told_ns = 0;
    store->deadline = monotime_add(collection->end, FINISH_NS);
    int failed = store->driver->renew(store);
    if (failed == 0 && monotime_reached(end, monotime_now()))
        failed = too_slow(collection);
    if (failed == 0)
        failed = order_keep(collection, end);
    if (failed < 0)
        return failed;
    collection->end = end;
    store->deadline = monotime_add(end, FINISH_NS);
    /* The store told its time before the nodes were asked, so a pause since then counts. */
    if (__builtin_add_overflow(store->told_ns,
                               monotime_since(asked, store->deadline) + CLOCK_STEP_NS,
                               &store->told_deadline_ns))
        return err_set(collection->err, EPROTO, "the store does not tell its time");
    return die_at(collection, death_after(end));
}

static int renew(struct collection *collection, struct monotime now)
{
    const struct gc_job *job = collection->job;

    collection->next_renewal = monotime_add(now, RENEW_NS);
    if (collection->token != 0)
        return job->readonly ? keep_closed(collection, monotime_add(now, READONLY_NS)) : 0;
    const int failed = order(collection, GC_ORDER_ASK, 0, collection->err);
    return failed < 0 || job->dry_run ? failed
                                      : collection->store->driver->renew(collection->store);
}

static int pulse(void *owner)
{
    struct collection *collection = owner;
    const struct monotime now = monotime_now();
    int failed = 0;

    if (monotime_reached(collection->next_report, now))
        failed = tell(collection);
    /* A refusal must not cut requests to delete, or the nodes would stay closed for them. */
    if (failed == 0 && monotime_reached(collection->next_renewal, now) &&
        collection->store->unanswered == 0)
        failed = renew(collection, now);
    return failed;
}

static int rest(struct collection *collection, int64_t span_ns)
{
    const struct monotime end = monotime_add(monotime_now(), span_ns);
    int failed = 0;

    while (failed == 0 && !monotime_reached(end, monotime_now())) {
        gc_store_wait(monotime_earlier(end, collection->next_report));
        failed = pulse(collection);
    }
    return failed;
}

static int plan(struct collection *collection)
{
    gc_plan_make(collection->mark.blobs, &collection->job->settings, collection->begun_ns,
                 collection->report);
    return gc_mark_check_tagged(&collection->mark);
}

static bool has_garbage(const struct collection *collection)
{
    return collection->report->garbage.blobs > collection->report->deleted.blobs;
}

/* Deleting. */

/*
 * The clock and the timer of a paused machine stand still, and so does a store on it. The other nodes
 * know whether they are still closed; this KEEP is shorter than the one before, so it waits for no disk.
 */
static int confirm(struct collection *collection)
{
    struct gc_store *store = collection->store;
    int64_t unused_ns;
    int failed = 0;

    if (collection->job->has_peers && !collection->is_confirmed)
        failed = order_keep(collection, collection->end);
    collection->is_confirmed = false;
    if (failed == 0)
        failed = store->driver->clock(store, &unused_ns);
    return failed < 0 ? failed : gc_store_check_told(store);
}

/* Queue some of the links that these blobs still have. Returns their number, or a negative errno. */
static int queue_links(struct gc_store *store, struct gc_blob *const *blobs, size_t count)
{
    int queued = 0;

    for (size_t at = 0; at < count; at++)
        for (struct gc_link *link = blobs[at]->links; link && queued < LINKS; link = link->next) {
            if (link->stamp == 0)
                continue;
            if (gc_store_add(store, GC_STORE_DELETE, NULL, "%s", link->key) < 0)
                return -ENOMEM;
            link->stamp = 0;
            queued++;
        }
    return queued;
}

/* Returns 1 if the close is over first, as with a layer in a thousand repositories. */
static int delete_links(struct collection *collection, struct gc_blob *const *blobs, size_t count)
{
    int queued = LINKS, failed = 0;

    while (failed == 0 && queued == LINKS) {
        if (monotime_reached(collection->end, monotime_now()))
            return 1;
        failed = confirm(collection);
        if (failed == 0 && !collection->report->has_deleted) {
            collection->report->has_deleted = true;
            failed = tell(collection);
        }
        queued = failed < 0 ? failed : queue_links(collection->store, blobs, count);
        failed = queued < 0 ? queued : gc_store_run(collection->store, NULL);
    }
    return failed;
}

/* The links go first: without them no registry offers the blob, whatever becomes of its data. */
static int delete_batch(struct collection *collection, struct gc_blob *const *blobs, size_t count)
{
    struct gc_store *store = collection->store;
    int failed = gc_redis_forget(collection->redis, collection->job, blobs, count, collection->err);

    if (failed == 0)
        failed = delete_links(collection, blobs, count);
    for (size_t at = 0; at < count && failed == 0; at++)
        failed = gc_store_add(store, GC_STORE_DELETE, NULL, GC_KEY_BLOBS "sha256/%.2s/%s/data",
                              blobs[at]->digest, blobs[at]->digest);
    if (failed == 0)
        failed = gc_store_run(store, NULL);
    for (size_t at = 0; at < count && failed == 0; at++)
        gc_plan_note_deleted(blobs[at], &collection->report->deleted);
    return failed < 0 ? failed : 0;
}

/* Fill `batch` with blobs from `*next` on; returns their number. */
static size_t pick(struct gc_blob **next, struct gc_blob *batch[BATCH])
{
    size_t count = 0;

    for (; *next && count < BATCH; *next = (*next)->next)
        if (gc_plan_may_delete(*next))
            batch[count++] = *next;
    return count;
}

/* Batch after batch, while twice the time of the last one is left. */
static int delete_garbage(struct collection *collection)
{
    struct gc_blob *next = NULL, *batch[BATCH];
    int64_t batch_ns = 0;
    int failed = 0;

    while (failed == 0) {
        const struct monotime now = monotime_now();
        size_t count = pick(&next, batch);

        if (count == 0) { /* deleted manifests have let go of blobs that were passed */
            next = collection->mark.blobs;
            count = pick(&next, batch);
        }
        if (count == 0 || monotime_reached(collection->end, monotime_add(now, 2 * batch_ns)))
            break;
        failed = delete_batch(collection, batch, count);
        batch_ns = monotime_since(now, monotime_now());
    }
    return failed;
}

/* One close. */

static int close_nodes(struct collection *collection)
{
    const struct gc_job *job = collection->job;
    const int64_t span_ns = job->readonly ? job->restart_ns : job->settings.closed_ns;

    randombytes_buf(&collection->token, sizeof(collection->token));
    collection->token |= 1;
    collection->store->deadline = collection->end = monotime_add(monotime_now(), span_ns);
    collection->store->rate = 0;
    int failed = order(collection, GC_ORDER_CLOSE, span_ns, collection->err);
    if (failed < 0 || !job->readonly)
        return failed;
    /* The restart may have cut a request of the registry that the store still carries out. */
    failed = renew(collection, monotime_now());
    return failed < 0 ? failed : rest(collection, job->settings.settle_ns);
}

/* Another writer shows by the time of a link, or by a second update, if there is time for one. */
static int update_closed(struct collection *collection)
{
    struct gc_mark *mark = &collection->mark;
    const struct monotime begun = monotime_now();
    int64_t closed_ns = 0;
    int failed = collection->store->driver->clock(collection->store, &closed_ns);

    if (failed == 0)
        failed = gc_mark_update(mark, true);
    bool is_foreign = mark->newest_ns - closed_ns > CLOCK_STEP_NS;
    const struct monotime now = monotime_now();
    if (failed == 0 && !is_foreign &&
        (collection->job->readonly ||
         3 * monotime_since(begun, now) < monotime_since(now, collection->end))) {
        failed = gc_mark_update(mark, true);
        is_foreign = mark->newest != NULL;
    }
    if (failed == 0 && is_foreign)
        return err_set(collection->err, EBUSY,
                       "another writer uses the store: while all nodes were closed it wrote %.180s",
                       mark->newest);
    return failed == -ETIME ? too_slow(collection) : failed;
}

static void open_nodes(struct collection *collection)
{
    struct err unused;

    (void)die_at(collection, (struct monotime){0});
    if (collection->store->unanswered == 0)
        (void)order(collection, GC_ORDER_OPEN, 0, &unused); /* each node has its deadline */
    collection->token = 0;
    collection->store->deadline = MONOTIME_NEVER;
    collection->store->told_deadline_ns = 0;
    collection->store->rate = collection->job->settings.rate;
}

/* -EAGAIN: it deleted nothing, and another close may fare better. */
static int sweep_once(struct collection *collection)
{
    struct gc_report *report = collection->report;
    const struct gc_amount before = report->deleted;

    gc_plan_choose(collection->mark.blobs, collection->job->readonly
                                               ? UINT64_MAX
                                               : MANIFESTS + 2 * collection->last_manifests);
    const struct monotime begun = monotime_now();
    int failed = close_nodes(collection);
    if (failed == 0)
        failed = update_closed(collection);
    if (failed == 0)
        failed = plan(collection);
    if (failed == 0)
        failed = keep_closed(collection, collection->end);
    if (failed == 0 && delete_garbage(collection) < 0)
        failed = -EIO; /* never another close: the marks no longer say what is in the store */
    const int64_t closed_ns = monotime_since(begun, monotime_now());
    open_nodes(collection);
    collection->last_manifests = report->deleted.manifests - before.manifests;
    report->closes++;
    report->closed_ns = closed_ns > report->closed_ns ? closed_ns : report->closed_ns;
    return failed == 0 && report->deleted.blobs == before.blobs && has_garbage(collection)
               ? too_slow(collection)
               : failed;
}

/* The whole. */

/* With the registries open, so that the next close has little to read. */
static int catch_up(struct collection *collection)
{
    int failed = gc_mark_update(&collection->mark, false);

    if (failed == 0)
        failed = plan(collection);
    return failed < 0 ? failed : gc_mark_audit(&collection->mark);
}

static int sweep(struct collection *collection)
{
    const int64_t pause_ns =
        collection->job->readonly ? 0 : collection->job->settings.closed_ns * PAUSE_FACTOR;
    int idle = 0, failed = catch_up(collection);

    while (failed == 0 && has_garbage(collection)) {
        failed = sweep_once(collection);
        idle = failed == -EAGAIN ? idle + 1 : 0;
        if (failed == -EAGAIN && idle < IDLE_CLOSES && !collection->job->readonly)
            failed = 0;
        if (failed == 0 && has_garbage(collection))
            failed = rest(collection, pause_ns);
        if (failed == 0)
            failed = catch_up(collection);
    }
    return failed;
}

/* The lock outlives the longest span that a KEEP after its renewal can have. */
static int lock(const struct collection *collection)
{
    const struct gc_job *job = collection->job;
    char holder[GC_MESSAGE_NODE_BYTES + 32];

    snprintf(holder, sizeof(holder), "%s in cluster %.12s", job->node, job->cluster);
    return collection->store->driver->lock(collection->store, holder,
                                           job->settings.closed_ns + READONLY_NS + FINISH_NS +
                                               KILL_NS + job->settings.settle_ns);
}

static int collect(struct collection *collection)
{
    int failed = order(collection, GC_ORDER_ASK, 0, collection->err);

    if (failed == 0)
        failed = gc_redis_forget(collection->redis, collection->job, NULL, 0, collection->err);
    if (failed == 0 && !collection->job->dry_run)
        failed = lock(collection);
    if (failed == 0)
        failed = collection->store->driver->clock(collection->store, &collection->begun_ns);
    if (failed == 0)
        failed = gc_mark_all(&collection->mark);
    if (failed == 0)
        failed = gc_untagged_load(&collection->mark);
    if (failed == 0)
        failed = plan(collection);
    if (failed < 0 || collection->job->dry_run)
        return failed;
    collection->report->phase = GC_PHASE_SWEEPING;
    failed = tell(collection);
    if (failed == 0)
        failed = gc_untagged_save(&collection->mark);
    return failed == 0 && has_garbage(collection) ? sweep(collection) : failed;
}

int gc_collect_run(int socket, const struct gc_job *job, struct gc_store *store,
                   const struct registry_storage_redis *redis, struct gc_report *report)
{
    struct sigevent death = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    struct collection collection = {
        .socket = socket,
        .job = job,
        .redis = redis,
        .store = store,
        .report = report,
        .err = store->err,
        .mark = {.store = store},
        .next_renewal = monotime_add(monotime_now(), RENEW_NS),
    };

    if (timer_create(CLOCK_MONOTONIC, &death, &collection.killer) < 0)
        return err_errno(store->err, "cannot make a timer");
    store->pulse = pulse;
    store->owner = &collection;
    store->rate = job->settings.rate;
    report->phase = GC_PHASE_MARKING;
    const int failed = collect(&collection);
    store->owner = NULL;
    report->requests = store->requests;
    report->is_versioned = store->is_versioned;
    gc_mark_fini(&collection.mark);
    timer_delete(collection.killer);
    return failed;
}
