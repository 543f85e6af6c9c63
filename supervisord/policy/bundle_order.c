/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_order.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"

static bool is_same_digest(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

bool bundle_order_is_same(const struct bundle_order_version *a,
                          const struct bundle_order_version *b)
{
    return a->generation == b->generation && is_same_digest(a->digest, b->digest);
}

size_t bundle_order_majority(size_t count)
{
    return count / 2 + 1;
}

size_t bundle_order_survives(size_t count)
{
    return count - bundle_order_majority(count);
}

size_t bundle_order_heard(const struct bundle_order *order)
{
    size_t heard = 0;

    for (size_t at = 0; at < order->count; at++)
        heard += order->reports[at].is_heard;
    return heard;
}

bool bundle_order_has_majority(const struct bundle_order *order)
{
    size_t remembering = 0;

    for (size_t at = 0; at < order->count; at++)
        remembering += order->reports[at].is_heard && !order->reports[at].is_blank;
    return remembering >= bundle_order_majority(order->count);
}

static uint64_t highest_of(const struct bundle_order_report *report)
{
    return MAX(MAX(report->acknowledged.generation, report->current.generation),
               MAX(report->known, report->floor));
}

/* The highest generation that anybody heard has anything to do with. */
static uint64_t highest(const struct bundle_order *order)
{
    uint64_t generation = 0;

    for (size_t at = 0; at < order->count; at++)
        if (order->reports[at].is_heard)
            generation = MAX(generation, highest_of(&order->reports[at]));
    return generation;
}

uint64_t bundle_order_known(const struct bundle_order *order)
{
    uint64_t generation = 0;

    for (size_t at = 0; at < order->count; at++)
        generation = MAX(generation, highest_of(&order->reports[at]));
    return generation;
}

bool bundle_order_may_rejoin(const struct bundle_order *order)
{
    for (size_t at = 0; at < order->count; at++)
        if (at != order->self && !(order->reports[at].is_heard && order->reports[at].knows_us))
            return false;
    return order->reports[order->self].is_blank;
}

enum bundle_order_answer bundle_order_judge(const struct bundle_order *order,
                                            const struct bundle_order_version *offered)
{
    const struct bundle_order_report *self = &order->reports[order->self];
    const struct bundle_order_version *former = &self->acknowledged;

    if (self->is_blank)
        return BUNDLE_ORDER_BLANK;
    if (offered->generation == former->generation)
        return is_same_digest(offered->digest, former->digest) ? BUNDLE_ORDER_AGAIN
                                                               : BUNDLE_ORDER_OTHER;
    return offered->generation > MAX(former->generation, self->floor) ? BUNDLE_ORDER_YES
                                                                      : BUNDLE_ORDER_OLDER;
}

const char *bundle_order_answer_name(enum bundle_order_answer answer)
{
    static const char *const names[BUNDLE_ORDER_ANSWERS] = {
        "acknowledged", "again", "older", "other", "blank", "nodes-differ", "former",
    };

    assert(answer < BUNDLE_ORDER_ANSWERS);
    return names[answer];
}

const char *bundle_order_answer_text(enum bundle_order_answer answer)
{
    static const char *const texts[BUNDLE_ORDER_ANSWERS] = {
        [BUNDLE_ORDER_YES] = "acknowledged",
        [BUNDLE_ORDER_AGAIN] = "acknowledged before",
        [BUNDLE_ORDER_OLDER] = "knows a newer generation",
        [BUNDLE_ORDER_OTHER] = "acknowledged another bundle in this generation",
        [BUNDLE_ORDER_BLANK] = "has no record of its votes and has not heard all other nodes yet",
        [BUNDLE_ORDER_NODES_DIFFER] = "has another list of nodes",
        [BUNDLE_ORDER_FORMER] = "does not know yet that this node lost its state",
    };

    assert(answer < BUNDLE_ORDER_ANSWERS);
    return texts[answer];
}

static size_t count_votes(const struct bundle_order *order,
                          const struct bundle_order_version *version)
{
    size_t votes = 0;

    for (size_t at = 0; at < order->count; at++)
        votes += order->reports[at].is_heard &&
                 bundle_order_is_same(&order->reports[at].acknowledged, version);
    return votes;
}

struct bundle_order_version bundle_order_current(const struct bundle_order *order)
{
    struct bundle_order_version current = {.generation = 0};

    for (size_t at = 0; at < order->count; at++) {
        const struct bundle_order_report *report = &order->reports[at];

        if (!report->is_heard)
            continue;
        if (report->current.generation > current.generation)
            current = report->current;
        if (report->acknowledged.generation > current.generation &&
            count_votes(order, &report->acknowledged) >= bundle_order_majority(order->count))
            current = report->acknowledged;
    }
    return current;
}

struct bundle_order_version bundle_order_undecided(const struct bundle_order *order)
{
    const struct bundle_order_version current = bundle_order_current(order);
    struct bundle_order_version undecided = {.generation = 0};
    size_t silent = 0; /* or not knowing what it acknowledged */

    for (size_t at = 0; at < order->count; at++)
        silent += !order->reports[at].is_heard || order->reports[at].is_blank;
    for (size_t at = 0; at < order->count; at++) {
        const struct bundle_order_report *report = &order->reports[at];

        if (!report->is_heard || report->acknowledged.generation <= current.generation ||
            report->acknowledged.generation <= undecided.generation)
            continue;
        if (count_votes(order, &report->acknowledged) + silent >=
            bundle_order_majority(order->count))
            undecided = report->acknowledged;
    }
    return undecided;
}

/* A node that is heard has acknowledged another bundle in that generation, and keeps to it. */
static bool is_split(const struct bundle_order *order, const struct bundle_order_version *version)
{
    for (size_t at = 0; at < order->count; at++)
        if (order->reports[at].is_heard &&
            order->reports[at].acknowledged.generation == version->generation &&
            !bundle_order_is_same(&order->reports[at].acknowledged, version))
            return true;
    return false;
}

struct bundle_order_version bundle_order_settling(const struct bundle_order *order)
{
    struct bundle_order_version version = bundle_order_undecided(order);

    if (version.generation != 0 &&
        (bundle_order_next(order) > version.generation + 1 || is_split(order, &version)))
        version.generation = bundle_order_next(order);
    return version;
}

uint64_t bundle_order_next(const struct bundle_order *order)
{
    return highest(order) + 1;
}

bool bundle_order_is_disputed(const struct bundle_order *order,
                              const struct bundle_order_version *version)
{
    for (size_t at = 0; at < order->count; at++)
        if (order->reports[at].is_heard &&
            order->reports[at].current.generation == version->generation &&
            !is_same_digest(order->reports[at].current.digest, version->digest))
            return true;
    return false;
}

const char *bundle_order_common_files(const struct bundle_order *order)
{
    const struct bundle_order_version current = bundle_order_current(order);
    const char *files = NULL;

    for (size_t at = 0; at < order->count; at++) {
        const struct bundle_order_report *report = &order->reports[at];

        if (!report->is_heard)
            return NULL;
        if (!report->has_files)
            continue;
        if (report->files[0] == '\0' || (files != NULL && !is_same_digest(files, report->files)))
            return NULL;
        files = report->files;
    }
    if (files == NULL || (current.generation > 0 && is_same_digest(files, current.digest) &&
                          !bundle_order_is_disputed(order, &current)))
        return NULL;
    return files;
}

bool bundle_order_is_first(const struct bundle_order *order)
{
    for (size_t at = 0; at < order->self; at++)
        if (order->reports[at].has_files)
            return false;
    return order->reports[order->self].has_files;
}

enum bundle_order_start bundle_order_start(const struct bundle_order *order, bool waited)
{
    const struct bundle_order_report *self = &order->reports[order->self];
    const bool is_settled = bundle_order_undecided(order).generation == 0;

    if (bundle_order_has_majority(order) && is_settled)
        return bundle_order_current(order).generation > 0 ? BUNDLE_ORDER_CURRENT
                                                          : BUNDLE_ORDER_FILES;
    if (!waited)
        return BUNDLE_ORDER_WAIT;
    return self->current.generation > 0 ? BUNDLE_ORDER_UNCONFIRMED : BUNDLE_ORDER_FILES;
}

bool bundle_order_is_calm(const struct bundle_order *order)
{
    const struct bundle_order_report *self = &order->reports[order->self];
    const char *files = NULL;

    for (size_t at = 0; at < order->count; at++) {
        const struct bundle_order_report *report = &order->reports[at];

        if (!report->is_heard || report->is_blank ||
            !bundle_order_is_same(&report->acknowledged, &self->acknowledged) ||
            !bundle_order_is_same(&report->current, &self->current))
            return false;
        if (!report->has_files)
            continue;
        if (files != NULL && !is_same_digest(files, report->files))
            return false;
        files = report->files;
    }
    return bundle_order_common_files(order) == NULL;
}

void bundle_order_begin(struct bundle_order_ballot *ballot, size_t count,
                        const struct bundle_order_version *version)
{
    assert(count > 0 && count <= BUNDLE_ORDER_NODES && version->generation > 0);
    memset(ballot, 0, sizeof(*ballot));
    ballot->count = count;
    ballot->version = *version;
}

void bundle_order_count(struct bundle_order_ballot *ballot, size_t node, bool acknowledged)
{
    assert(node < ballot->count);
    if (acknowledged)
        ballot->is_acknowledged[node] = true;
    else
        ballot->is_refused[node] = !ballot->is_acknowledged[node];
}

enum bundle_order_outcome bundle_order_outcome(const struct bundle_order_ballot *ballot)
{
    size_t acknowledged = 0, refused = 0;

    for (size_t at = 0; at < ballot->count; at++) {
        acknowledged += ballot->is_acknowledged[at];
        refused += ballot->is_refused[at];
    }
    if (acknowledged >= bundle_order_majority(ballot->count))
        return BUNDLE_ORDER_WON;
    return ballot->count - refused < bundle_order_majority(ballot->count) ? BUNDLE_ORDER_LOST
                                                                          : BUNDLE_ORDER_PENDING;
}
