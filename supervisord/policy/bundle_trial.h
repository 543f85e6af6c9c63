/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_trial - whether a new bundle serves, and which one comes back if it does not.
 *
 * Pure. The node that publishes a bundle says which one comes back, and the one where the registry
 * runs sees whether that is needed. All of them learn it from each other's reports, and guess until
 * then.
 *
 *     NEW -> STAYS                it serves
 *     NEW => BACK -> RETURNED     it does not: the former one is published again, and serves
 *            BACK => NEITHER      nor does that: the new one is published again, and stays
 *
 * An arrow => is another generation. Nothing leads from the end of a row to another generation, so
 * nothing alternates. A bundle that people choose once more, or that they roll back to, stays.
 */
#ifndef SUPERVISORD_BUNDLE_TRIAL_H
#define SUPERVISORD_BUNDLE_TRIAL_H

#include "base/monotime.h"
#include "supervisord/policy/bundle_order.h"

/* A registry that answers its ready probe with errors for so long does not serve. */
#define BUNDLE_TRIAL_ERRORS_NS (5 * NS_PER_S)

/* By whom a bundle is published. */
enum bundle_trial_cause {
    BUNDLE_TRIAL_AUTOMATIC,
    BUNDLE_TRIAL_BY_PUBLISH, /* people, their files */
    BUNDLE_TRIAL_BY_ROLLBACK,
};

/* The trial of `next`, which is to follow `report->current`. */
struct bundle_order_trial bundle_trial_begin(const struct bundle_order_report *report,
                                             const struct bundle_order_version *next,
                                             enum bundle_trial_cause cause);

/*
 * The same if another node has published it, as far as that is clear. What that node says is believed
 * as soon as it is heard; but it may be gone, or know no trials.
 */
struct bundle_order_trial bundle_trial_guess(const struct bundle_order_report *report,
                                             const struct bundle_order_version *next);

/* The state of the trial of the current generation, as far as it is known. */
enum bundle_order_trial_state bundle_trial_state(const struct bundle_order_report *report);

/* The current generation has not served yet, and another one may come back. */
bool bundle_trial_is_open(const struct bundle_order_report *report);

/* Whether a bundle did not serve, and the former one came back for it. */
bool bundle_trial_has_failed(const struct bundle_order_report *report, const char *digest);

/* Take what other nodes know of the trial of our current generation. */
void bundle_trial_merge(const struct bundle_order *order, struct bundle_order_report *own);

/*
 * The registry of this node, as its ready probe and the launcher see it. Where that probe reads
 * nothing from the storage, the probe of the bucket speaks with it.
 */
struct bundle_trial_evidence {
    bool is_known;    /* the launcher reports it */
    bool serves;      /* it has answered its ready probe since it was started */
    bool has_errors;  /* its last answer was an error */
    bool is_unproven; /* the probe cannot tell: that it runs is all that is known */
    bool is_crashing; /* its last process ended by itself, and the next one waits */
    bool is_down;     /* as the probe counts: for some time */
    uint32_t starts;  /* ever; only processes that were started in the trial are on it */
    int64_t start_timeout_ns;
};

/* How a bundle has done here so far. All zero at first. */
struct bundle_trial_watch {
    struct bundle_order_version version; /* generation 0: none is tried here */
    struct monotime since;
    uint32_t starts;              /* before that */
    struct monotime errors_since; /* since when it has answered with errors only; 0: it does not */
};

/* It is tried here, now. Returns whether it does not serve; if it does, the trial is over. */
bool bundle_trial_watch(struct bundle_trial_watch *watch, struct bundle_order_report *own,
                        const struct bundle_trial_evidence *evidence, struct monotime now);

#endif
