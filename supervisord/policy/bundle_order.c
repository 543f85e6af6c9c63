/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_order.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"

static bool is_same_digest(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

bool bundle_order_is_same_version(const struct bundle_order_version *a,
                                  const struct bundle_order_version *b)
{
    return a->generation == b->generation && is_same_digest(a->digest, b->digest);
}

size_t bundle_order_majority_size(size_t count)
{
    return count / 2 + 1;
}

size_t bundle_order_tolerated_failures(size_t count)
{
    return count - bundle_order_majority_size(count);
}

size_t bundle_order_count_reachable(const struct bundle_order *order)
{
    size_t reachable_count = 0;

    for (size_t i = 0; i < order->node_count; i++)
        reachable_count += order->reports[i].is_reachable;
    return reachable_count;
}

bool bundle_order_has_majority(const struct bundle_order *order)
{
    size_t voter_count = 0;

    for (size_t i = 0; i < order->node_count; i++)
        voter_count += order->reports[i].is_reachable && !order->reports[i].lacks_vote_record;
    return voter_count >= bundle_order_majority_size(order->node_count);
}

static uint64_t highest_generation_in_report(const struct bundle_order_report *report)
{
    return MAX(MAX(report->acknowledged.generation, report->current.generation),
               MAX(report->highest_seen_generation, report->vote_floor));
}

/* Returns the highest generation in the report of any reachable node. */
static uint64_t highest_reachable_generation(const struct bundle_order *order)
{
    uint64_t generation = 0;

    for (size_t i = 0; i < order->node_count; i++)
        if (order->reports[i].is_reachable)
            generation = MAX(generation, highest_generation_in_report(&order->reports[i]));
    return generation;
}

uint64_t bundle_order_highest_seen(const struct bundle_order *order)
{
    uint64_t generation = 0;

    for (size_t i = 0; i < order->node_count; i++)
        generation = MAX(generation, highest_generation_in_report(&order->reports[i]));
    return generation;
}

bool bundle_order_may_resume_voting(const struct bundle_order *order)
{
    for (size_t i = 0; i < order->node_count; i++)
        if (i != order->self_index &&
            !(order->reports[i].is_reachable && order->reports[i].knows_our_store_id))
            return false;
    return order->reports[order->self_index].lacks_vote_record;
}

enum bundle_order_vote bundle_order_check_offer(const struct bundle_order *order,
                                                const struct bundle_order_version *offered_version)
{
    const struct bundle_order_report *own_report = &order->reports[order->self_index];
    const struct bundle_order_version *last_vote = &own_report->acknowledged;

    if (own_report->lacks_vote_record)
        return BUNDLE_ORDER_NO_VOTE_RECORD;
    if (offered_version->generation == last_vote->generation)
        return is_same_digest(offered_version->digest, last_vote->digest)
                   ? BUNDLE_ORDER_VOTE_DUPLICATE
                   : BUNDLE_ORDER_VOTE_CONFLICT;
    return offered_version->generation > MAX(last_vote->generation, own_report->vote_floor)
               ? BUNDLE_ORDER_VOTE_YES
               : BUNDLE_ORDER_VOTE_TOO_OLD;
}

const char *bundle_order_vote_name(enum bundle_order_vote vote)
{
    static const char *const names[BUNDLE_ORDER_VOTE_COUNT] = {
        "acknowledged", "again", "older", "other", "blank", "nodes-differ", "former",
    };

    assert(vote < BUNDLE_ORDER_VOTE_COUNT);
    return names[vote];
}

const char *bundle_order_vote_text(enum bundle_order_vote vote)
{
    static const char *const texts[BUNDLE_ORDER_VOTE_COUNT] = {
        [BUNDLE_ORDER_VOTE_YES] = "acknowledged",
        [BUNDLE_ORDER_VOTE_DUPLICATE] = "acknowledged before",
        [BUNDLE_ORDER_VOTE_TOO_OLD] = "knows a newer generation",
        [BUNDLE_ORDER_VOTE_CONFLICT] = "acknowledged another bundle in this generation",
        [BUNDLE_ORDER_NO_VOTE_RECORD] =
            "has no record of its votes and has not heard all other nodes yet",
        [BUNDLE_ORDER_NODES_DIFFER] = "has another list of nodes",
        [BUNDLE_ORDER_STALE_SENDER] = "does not know yet that this node lost its state",
    };

    assert(vote < BUNDLE_ORDER_VOTE_COUNT);
    return texts[vote];
}

static size_t count_votes(const struct bundle_order *order,
                          const struct bundle_order_version *version)
{
    size_t votes = 0;

    for (size_t i = 0; i < order->node_count; i++)
        votes += order->reports[i].is_reachable &&
                 bundle_order_is_same_version(&order->reports[i].acknowledged, version);
    return votes;
}

struct bundle_order_version bundle_order_current_version(const struct bundle_order *order)
{
    struct bundle_order_version current = {.generation = 0};

    for (size_t i = 0; i < order->node_count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (!report->is_reachable)
            continue;
        if (report->current.generation > current.generation)
            current = report->current;
        if (report->acknowledged.generation > current.generation &&
            count_votes(order, &report->acknowledged) >=
                bundle_order_majority_size(order->node_count))
            current = report->acknowledged;
    }
    return current;
}

struct bundle_order_version bundle_order_undecided_version(const struct bundle_order *order)
{
    const struct bundle_order_version current = bundle_order_current_version(order);
    struct bundle_order_version undecided = {.generation = 0};
    /* Counts the nodes that are unreachable or have lost their saved votes. */
    size_t unknown_votes = 0;

    for (size_t i = 0; i < order->node_count; i++)
        unknown_votes += !order->reports[i].is_reachable || order->reports[i].lacks_vote_record;
    for (size_t i = 0; i < order->node_count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (!report->is_reachable || report->acknowledged.generation <= current.generation ||
            report->acknowledged.generation <= undecided.generation)
            continue;
        if (count_votes(order, &report->acknowledged) + unknown_votes >=
            bundle_order_majority_size(order->node_count))
            undecided = report->acknowledged;
    }
    return undecided;
}

/* Whether a reachable node has voted for another bundle in the same generation. */
static bool is_vote_split(const struct bundle_order *order,
                          const struct bundle_order_version *version)
{
    for (size_t i = 0; i < order->node_count; i++)
        if (order->reports[i].is_reachable &&
            order->reports[i].acknowledged.generation == version->generation &&
            !bundle_order_is_same_version(&order->reports[i].acknowledged, version))
            return true;
    return false;
}

struct bundle_order_version bundle_order_version_to_settle(const struct bundle_order *order)
{
    struct bundle_order_version version = bundle_order_undecided_version(order);

    if (version.generation != 0 && (bundle_order_next_generation(order) > version.generation + 1 ||
                                    is_vote_split(order, &version)))
        version.generation = bundle_order_next_generation(order);
    return version;
}

uint64_t bundle_order_next_generation(const struct bundle_order *order)
{
    return highest_reachable_generation(order) + 1;
}

bool bundle_order_is_disputed(const struct bundle_order *order,
                              const struct bundle_order_version *version)
{
    for (size_t i = 0; i < order->node_count; i++)
        if (order->reports[i].is_reachable &&
            order->reports[i].current.generation == version->generation &&
            !is_same_digest(order->reports[i].current.digest, version->digest))
            return true;
    return false;
}

const char *bundle_order_common_files_digest(const struct bundle_order *order)
{
    const struct bundle_order_version current = bundle_order_current_version(order);
    const char *files_digest = NULL;

    for (size_t i = 0; i < order->node_count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (!report->is_reachable)
            return NULL;
        if (!report->has_files)
            continue;
        if (report->files_digest[0] == '\0' ||
            (files_digest != NULL && !is_same_digest(files_digest, report->files_digest)))
            return NULL;
        files_digest = report->files_digest;
    }
    if (files_digest == NULL ||
        (current.generation > 0 && is_same_digest(files_digest, current.digest) &&
         !bundle_order_is_disputed(order, &current)))
        return NULL;
    return files_digest;
}

bool bundle_order_is_publisher(const struct bundle_order *order)
{
    for (size_t i = 0; i < order->self_index; i++)
        if (order->reports[i].has_files)
            return false;
    return order->reports[order->self_index].has_files;
}

enum bundle_order_start bundle_order_start(const struct bundle_order *order, bool wait_expired)
{
    const struct bundle_order_report *own_report = &order->reports[order->self_index];
    const bool is_settled = bundle_order_undecided_version(order).generation == 0;

    if (bundle_order_has_majority(order) && is_settled)
        return bundle_order_current_version(order).generation > 0
                   ? BUNDLE_ORDER_START_WITH_CURRENT
                   : BUNDLE_ORDER_START_WITH_LOCAL_FILES;
    if (!wait_expired)
        return BUNDLE_ORDER_START_WAIT;
    return own_report->current.generation > 0 ? BUNDLE_ORDER_START_WITH_UNCONFIRMED
                                              : BUNDLE_ORDER_START_WITH_LOCAL_FILES;
}

bool bundle_order_is_idle(const struct bundle_order *order)
{
    const struct bundle_order_report *own_report = &order->reports[order->self_index];
    const char *files_digest = NULL;

    for (size_t i = 0; i < order->node_count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (!report->is_reachable || report->lacks_vote_record ||
            !bundle_order_is_same_version(&report->acknowledged, &own_report->acknowledged) ||
            !bundle_order_is_same_version(&report->current, &own_report->current))
            return false;
        if (!report->has_files)
            continue;
        if (files_digest != NULL && !is_same_digest(files_digest, report->files_digest))
            return false;
        files_digest = report->files_digest;
    }
    return bundle_order_common_files_digest(order) == NULL;
}

void bundle_order_begin_ballot(struct bundle_order_ballot *ballot, size_t count,
                               const struct bundle_order_version *version)
{
    assert(count > 0 && count <= BUNDLE_ORDER_NODES_MAX && version->generation > 0);
    memset(ballot, 0, sizeof(*ballot));
    ballot->node_count = count;
    ballot->version = *version;
}

void bundle_order_record_vote(struct bundle_order_ballot *ballot, size_t node, bool acknowledged)
{
    assert(node < ballot->node_count);
    if (acknowledged)
        ballot->is_acknowledged[node] = true;
    else
        ballot->is_refused[node] = !ballot->is_acknowledged[node];
}

enum bundle_order_outcome bundle_order_outcome(const struct bundle_order_ballot *ballot)
{
    size_t acknowledged_count = 0, refused_count = 0;

    for (size_t i = 0; i < ballot->node_count; i++) {
        acknowledged_count += ballot->is_acknowledged[i];
        refused_count += ballot->is_refused[i];
    }
    if (acknowledged_count >= bundle_order_majority_size(ballot->node_count))
        return BUNDLE_ORDER_BALLOT_WON;
    return ballot->node_count - refused_count < bundle_order_majority_size(ballot->node_count)
               ? BUNDLE_ORDER_BALLOT_LOST
               : BUNDLE_ORDER_BALLOT_PENDING;
}
