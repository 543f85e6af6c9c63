/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_trial.h"

#include <string.h>

static bool is_same_digest(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

enum bundle_order_trial_state bundle_trial_state(const struct bundle_order_report *report)
{
    const struct bundle_order_trial *trial = &report->trial;

    /* A later release may define more states. */
    return report->current.generation > 0 && trial->generation == report->current.generation &&
                   trial->state < BUNDLE_ORDER_TRIAL_STATES
               ? (enum bundle_order_trial_state)trial->state
               : BUNDLE_ORDER_TRIAL_NONE;
}

bool bundle_trial_is_open(const struct bundle_order_report *report)
{
    const enum bundle_order_trial_state state = bundle_trial_state(report);

    return state == BUNDLE_ORDER_TRIAL_NEW || state == BUNDLE_ORDER_TRIAL_ROLLBACK;
}

bool bundle_trial_has_failed(const struct bundle_order_report *report, const char *digest)
{
    const enum bundle_order_trial_state state = bundle_trial_state(report);

    return (state == BUNDLE_ORDER_TRIAL_ROLLBACK || state == BUNDLE_ORDER_TRIAL_ROLLED_BACK) &&
           is_same_digest(report->trial.other.digest, digest);
}

struct bundle_order_trial bundle_trial_begin(const struct bundle_order_report *report,
                                             const struct bundle_order_version *next,
                                             enum bundle_trial_cause cause)
{
    const enum bundle_order_trial_state state = bundle_trial_state(report);
    const bool matches_other = state != BUNDLE_ORDER_TRIAL_NONE &&
                               state != BUNDLE_ORDER_TRIAL_ACCEPTED &&
                               is_same_digest(report->trial.other.digest, next->digest);
    struct bundle_order_trial trial = {.generation = next->generation,
                                       .state = BUNDLE_ORDER_TRIAL_ACCEPTED};

    if (report->current.generation == 0 || cause == BUNDLE_TRIAL_BY_ROLLBACK ||
        is_same_digest(report->current.digest, next->digest) ||
        (cause == BUNDLE_TRIAL_BY_PUBLISH && matches_other))
        return trial;
    trial.state = BUNDLE_ORDER_TRIAL_NEW;
    trial.other = report->current;
    if (matches_other && state == BUNDLE_ORDER_TRIAL_NEW) {
        trial.state = BUNDLE_ORDER_TRIAL_ROLLBACK;
    } else if (matches_other && state == BUNDLE_ORDER_TRIAL_ROLLBACK) {
        trial.state = BUNDLE_ORDER_TRIAL_BOTH_FAILED;
        memcpy(trial.reason, report->trial.reason, sizeof(trial.reason));
    } else if (state == BUNDLE_ORDER_TRIAL_NEW) {
        trial.other = report->trial.other; /* The last bundle known to have served. */
    }
    return trial;
}

struct bundle_order_trial bundle_trial_guess(const struct bundle_order_report *report,
                                             const struct bundle_order_version *next)
{
    const struct bundle_order_trial trial =
        bundle_trial_begin(report, next, BUNDLE_TRIAL_AUTOMATIC);

    /* An operator may have republished a bundle of the previous trial. */
    if (trial.state != BUNDLE_ORDER_TRIAL_NEW ||
        is_same_digest(report->trial.other.digest, next->digest))
        return (struct bundle_order_trial){.generation = next->generation};
    return trial;
}

/*
 * Whether their trial state supersedes ours. A node that was down may have an outdated rollback
 * target.
 */
static bool has_newer_trial(const struct bundle_order_report *theirs,
                            const struct bundle_order_report *ours)
{
    const struct bundle_order_trial *a = &theirs->trial, *b = &ours->trial;

    if (bundle_trial_state(theirs) != bundle_trial_state(ours))
        return bundle_trial_state(theirs) > bundle_trial_state(ours);
    if (bundle_trial_state(ours) == BUNDLE_ORDER_TRIAL_NONE)
        return false;
    return a->other.generation != b->other.generation
               ? a->other.generation > b->other.generation
               : a->reason[0] != '\0' && b->reason[0] == '\0';
}

void bundle_trial_merge(const struct bundle_order *order, struct bundle_order_report *own)
{
    for (size_t i = 0; i < order->count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (i != order->self && report->is_reachable &&
            bundle_order_is_same(&report->current, &own->current) && has_newer_trial(report, own))
            own->trial = report->trial;
    }
}

/* Ends the trial because the bundle serves; no rollback follows. */
static void accept_bundle(struct bundle_order_report *own)
{
    const enum bundle_order_trial_state state = bundle_trial_state(own);

    if (state == BUNDLE_ORDER_TRIAL_ROLLBACK)
        own->trial.state = BUNDLE_ORDER_TRIAL_ROLLED_BACK;
    else if (state == BUNDLE_ORDER_TRIAL_NEW || state == BUNDLE_ORDER_TRIAL_BOTH_FAILED)
        own->trial.state = BUNDLE_ORDER_TRIAL_ACCEPTED;
}

bool bundle_trial_watch(struct bundle_trial_watch *watch, struct bundle_order_report *own,
                        const struct bundle_trial_evidence *evidence, struct monotime now)
{
    if (!bundle_order_is_same(&watch->version, &own->current))
        *watch = (struct bundle_trial_watch){
            .version = own->current, .since = now, .starts = evidence->starts};
    if (!evidence->has_errors)
        watch->errors_since = (struct monotime){0};
    else if (watch->errors_since.ns == 0)
        watch->errors_since = now;
    const bool has_timed_out = monotime_since(watch->since, now) >= evidence->start_timeout_ns;

    if (evidence->serves || (has_timed_out && evidence->is_unproven)) {
        accept_bundle(own);
        return false;
    }
    /* The first start may still have used the previous bundle. */
    return has_timed_out || (evidence->is_crashing && evidence->starts - watch->starts >= 2) ||
           (watch->errors_since.ns != 0 &&
            monotime_since(watch->errors_since, now) >= BUNDLE_TRIAL_ERRORS_NS);
}
