/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/holder.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "supervisord/core/gc/precondition.h"

#define RETRY_DELAY_NS     (200 * NS_PER_MS)
#define LEASE_EXPIRED_TEXT "the collector's lease has expired, because it was not renewed in time"

/* One request to all nodes. It is freed after the last reply, which may follow the job's end. */
struct gc_ballot {
    struct gc_holder *holder; /* NULL if the result is no longer needed. */
    struct monotime started_at;
    size_t node_count, pending_count;
    enum gc_lease_vote votes[SETTINGS_NODES_MAX];
    struct err reasons[SETTINGS_NODES_MAX];
    char node_names[SETTINGS_NODES_MAX][SETTINGS_NAME_BYTES];
};

static void reply(struct gc_holder *holder, const char *refusal)
{
    if (!holder->is_collector_waiting)
        return;
    holder->is_collector_waiting = false;
    holder->on_reply(holder->owner, refusal);
}

/* A node that is cut off from this one may still serve clients from its cache. */
static void refuse_for_unknown_caches(const struct gc_holder *holder, struct gc_ballot *ballot)
{
    const struct world *world = &holder->voter->core->world;
    const struct world_registry *registry = world_find_registry(world, holder->request.registry);

    if (!registry || !registry->settings.is_cache_disabled)
        return;
    for (size_t i = 0; i < MIN(world->node_count, ballot->node_count); i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *status =
            peer_status_registry(&node->status, holder->request.registry);

        if (ballot->votes[i] != GC_LEASE_VOTE_ABSTAINED || node->is_local ||
            node->settings.is_witness ||
            (status && (status->flags & PEER_STATUS_REGISTRY_HAS_NO_CACHE)))
            continue;
        ballot->votes[i] = GC_LEASE_VOTE_POSTPONED;
        (void)err_set(&ballot->reasons[i], EAGAIN,
                      "the node does not respond and may still use the in-memory cache; bring it "
                      "back, or remove storage.cache from the registry's configuration");
    }
}

static void describe_objection(const struct gc_ballot *ballot, enum gc_lease_vote result,
                               struct err *err)
{
    (void)err_set(err, EAGAIN, "fewer than a majority of the nodes are reachable");
    for (size_t i = 0; i < ballot->node_count; i++)
        if (ballot->votes[i] == result && ballot->reasons[i].text[0] != '\0')
            (void)err_set(err, EAGAIN, "%s: %s", ballot->node_names[i], ballot->reasons[i].text);
}

static void finish_ballot(struct gc_holder *holder, struct gc_ballot *ballot, struct monotime now)
{
    holder->ballot = NULL;
    /* A node that missed the end resumes the removal later, and finds nothing to do. */
    if (holder->collector_request.kind == GC_REQUEST_END_REMOVAL) {
        reply(holder, "");
        return;
    }
    /* The interrupted job has already checked the caches, and a restarted registry has none. */
    if (holder->tenure.confirmed_at.ns == 0 && !holder->is_resuming)
        refuse_for_unknown_caches(holder, ballot);
    const enum gc_lease_vote result = gc_lease_count_votes(ballot->votes, ballot->node_count);
    gc_lease_record_ballot(&holder->tenure, result, ballot->started_at, now);
    describe_objection(ballot, result, &holder->objection);
    if (result == GC_LEASE_VOTE_GRANTED)
        reply(holder, gc_lease_has_expired(&holder->tenure, now) ? LEASE_EXPIRED_TEXT : "");
    else if (holder->is_collector_waiting &&
             gc_lease_should_retry(&holder->tenure, monotime_since(holder->requested_at, now),
                                   holder->collector_request.duration_ns))
        (void)loop_timer_set(holder->voter->core->loop, &holder->retry_timer,
                             monotime_add(now, RETRY_DELAY_NS));
    else
        reply(holder, holder->objection.text);
}

static void count_reply(struct gc_ballot *ballot, struct monotime now)
{
    if (--ballot->pending_count > 0)
        return;
    if (ballot->holder)
        finish_ballot(ballot->holder, ballot, now);
    free(ballot);
}

static void handle_vote(void *owner, const struct request_reply *vote, struct monotime now)
{
    struct gc_ballot *ballot = owner;
    struct err *reason = &ballot->reasons[vote->node];

    if (vote->result == GC_LEASE_VOTE_UNSUPPORTED || vote->result == -EOPNOTSUPP ||
        vote->result == -EPROTONOSUPPORT) {
        ballot->votes[vote->node] = GC_LEASE_VOTE_REFUSED;
        (void)err_set(reason, ENOTSUP, "the node runs an older release of regha; upgrade it");
    } else if (vote->result >= 0) {
        ballot->votes[vote->node] = (enum gc_lease_vote)MIN(vote->result, GC_LEASE_VOTE_REFUSED);
        if (vote->body_bytes > 0)
            (void)err_set(reason, EAGAIN, "%.*s", (int)vote->body_bytes, (const char *)vote->body);
    }
    count_reply(ballot, now);
}

static void request_votes_of_peers(struct gc_ballot *ballot, struct core *core,
                                   const struct gc_request *request)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&gc_message_request_layout, request, bytes, sizeof(bytes));

    for (size_t i = 0; i < core->world.node_count; i++) {
        const struct world_node *node = core->world.nodes[i];
        const struct outgoing_request outgoing = {
            .node = i,
            .type = REQUEST_TYPE_GARBAGE_COLLECTION,
            .body = bytes,
            .body_bytes = (size_t)length,
            .deadline = monotime_add(ballot->started_at, GC_MESSAGE_REPLY_TIMEOUT_NS),
            .on_reply = handle_vote,
            .owner = ballot,
        };

        memcpy(ballot->node_names[i], node->settings.name, sizeof(ballot->node_names[i]));
        ballot->votes[i] = GC_LEASE_VOTE_ABSTAINED;
        if (!node->is_local && node->is_reachable && length >= 0 &&
            request_transport_send(core->requests, &outgoing) == 0)
            ballot->pending_count++;
    }
}

static void abandon_ballot(struct gc_holder *holder)
{
    loop_timer_cancel(holder->voter->core->loop, &holder->retry_timer);
    if (holder->ballot)
        holder->ballot->holder = NULL;
    holder->ballot = NULL;
}

static void start_ballot(struct gc_holder *holder, const struct gc_request *request,
                         struct monotime now)
{
    struct core *core = holder->voter->core;
    const int self_index = core->world.settings->self_index;
    const size_t self = self_index == SETTINGS_NO_NODE ? 0 : (size_t)self_index;
    struct gc_ballot *ballot = calloc(1, sizeof(*ballot));

    abandon_ballot(holder);
    if (!ballot) {
        reply(holder, "reghad is out of memory");
        return;
    }
    ballot->started_at = now;
    ballot->node_count = MAX(core->world.node_count, (size_t)1);
    ballot->pending_count = 1; /* This node's own vote. */
    if (request->duration_ns != 0) {
        ballot->holder = holder;
        holder->ballot = ballot;
    }
    snprintf(ballot->node_names[self], sizeof(ballot->node_names[self]), "this node");
    request_votes_of_peers(ballot, core, request);
    ballot->votes[self] = gc_voter_vote(holder->voter, request, self, now, &ballot->reasons[self]);
    count_reply(ballot, now);
}

static void retry_ballot(struct loop_timer *timer, struct monotime now)
{
    struct gc_holder *holder = timer->owner;

    if (gc_lease_has_expired(&holder->tenure, now))
        reply(holder, holder->objection.text);
    else
        start_ballot(holder, &holder->request, now);
}

static void ensure_job_id(struct gc_request *request)
{
    if (request->id != 0)
        return;
    randombytes_buf(&request->id, sizeof(request->id));
    request->id |= 1;
}

void gc_holder_handle_request(struct gc_holder *holder, const struct gc_request *request,
                              struct monotime now)
{
    struct gc_request *next = &holder->request;
    const bool is_renewal = request->kind == GC_REQUEST_HOLD_LEASE;

    ensure_job_id(next);
    if (next->storage_hash == 0)
        gc_precondition_fill_storage_hash(holder->voter->core, next);
    holder->collector_request = *request;
    holder->requested_at = now;
    holder->is_collector_waiting = true;
    if (request->kind == GC_REQUEST_END_REMOVAL) {
        next->kind = GC_REQUEST_END_REMOVAL;
        start_ballot(holder, next, now);
        next->kind = GC_REQUEST_HOLD_LEASE;
        return;
    }
    if (gc_lease_has_expired(&holder->tenure, now)) {
        reply(holder, LEASE_EXPIRED_TEXT);
        return;
    }
    if (!is_renewal)
        next->kind = GC_REQUEST_BEGIN_REMOVAL;
    if (is_renewal && gc_lease_is_held(&holder->tenure, now))
        reply(holder, "");
    else if (holder->tenure.last_result == GC_LEASE_VOTE_REFUSED)
        reply(holder, holder->objection.text);
    if (!is_renewal || !holder->ballot)
        start_ballot(holder, next, now);
}

void gc_holder_stop_waiting_for_lease(struct gc_holder *holder)
{
    holder->collector_request.duration_ns = 0;
}

void gc_holder_begin_job(struct gc_holder *holder, const struct gc_request *request,
                         bool is_resuming)
{
    holder->request = *request;
    holder->request.kind = GC_REQUEST_HOLD_LEASE;
    holder->request.duration_ns = GC_LEASE_DURATION_NS;
    holder->tenure = (struct gc_lease_tenure){.last_result = GC_LEASE_VOTE_ABSTAINED};
    holder->is_resuming = is_resuming;
    gc_precondition_fill_storage_hash(holder->voter->core, &holder->request);
}

void gc_holder_end_job(struct gc_holder *holder, enum gc_outcome outcome, struct monotime now)
{
    holder->is_collector_waiting = false;
    holder->request.duration_ns = 0;
    holder->request.outcome = (uint8_t)outcome;
    /* The nodes need this outcome even if the job has ended before it requested the lease. */
    if (outcome == GC_OUTCOME_ABANDONED)
        ensure_job_id(&holder->request);
    if (holder->request.id != 0)
        start_ballot(holder, &holder->request, now);
    holder->request.id = 0;
}

void gc_holder_init(struct gc_holder *holder, struct gc_voter *voter, gc_holder_reply_fn *on_reply,
                    void *owner)
{
    *holder = (struct gc_holder){.voter = voter, .on_reply = on_reply, .owner = owner};
    loop_timer_init(&holder->retry_timer, "gc lease", retry_ballot, holder);
}
