/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/lb/evidence.h"

#include "base/macro.h"

#define OWN_WINDOW 128.0
/* Makes old counts fade while the node gets few connections and the others get many. */
#define REFERENCE_WINDOW (128 * OWN_WINDOW)

static void add_and_scale(struct lb_tally *tally, struct lb_tally addition, double scale)
{
    tally->total = (tally->total + addition.total) * scale;
    tally->failed = (tally->failed + addition.failed) * scale;
}

void lb_evidence_add(struct lb_evidence *evidence, struct lb_tally own, struct lb_tally reference)
{
    const double own_fill =
        MAX(evidence->own.total + own.total, evidence->own.failed + own.failed) / OWN_WINDOW;
    const double reference_fill = (evidence->reference.total + reference.total) / REFERENCE_WINDOW;
    const double fill = MAX(own_fill, reference_fill);
    const double scale = fill > 1 ? 1 / fill : 1;

    add_and_scale(&evidence->own, own, scale);
    add_and_scale(&evidence->reference, reference, scale);
}

struct counts {
    double failed, succeeded; /* Whole numbers, not negative. */
};

static double round_count(double count)
{
    return count > 0 ? (double)(long long)(count + 0.5) : 0;
}

static struct counts round_tally(struct lb_tally tally)
{
    const double failed = round_count(tally.failed);

    return (struct counts){failed, round_count(tally.total - failed)};
}

double lb_evidence_excess(const struct lb_evidence *evidence)
{
    const struct counts own = round_tally(evidence->own),
                        reference = round_tally(evidence->reference);

    if (own.failed + own.succeeded < 1 || reference.failed + reference.succeeded < 1)
        return 0;
    return own.failed / (own.failed + own.succeeded) -
           reference.failed / (reference.failed + reference.succeeded);
}

/* Returns the hypergeometric probability of exactly this split of the failures. */
static double probability_of_split(struct counts own, struct counts reference)
{
    const double failed = own.failed + reference.failed,
                 succeeded = own.succeeded + reference.succeeded;
    double probability = 1;

    for (int i = 0; i < (int)own.failed; i++)
        probability *= (failed - i) / (failed + succeeded - i);
    for (int i = 0; i < (int)own.succeeded; i++)
        probability *= (succeeded - i) / (failed + succeeded - own.failed - i) *
                       (own.failed + i + 1) / (i + 1);
    return probability;
}

double lb_evidence_p_value(const struct lb_evidence *evidence)
{
    const struct counts own = round_tally(evidence->own),
                        reference = round_tally(evidence->reference);
    double probability = probability_of_split(own, reference), sum = probability;

    /* Each step moves one more failure from the reference to the node. */
    for (int i = 0; i < (int)MIN(own.succeeded, reference.failed); i++) {
        probability *= (own.succeeded - i) * (reference.failed - i) /
                       ((own.failed + i + 1) * (reference.succeeded + i + 1));
        sum += probability;
    }
    return sum;
}
