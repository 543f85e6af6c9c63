/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/conflict.h"

#include "base/macro.h"

/*
 * Minimum time for which an address must not have moved before a conflict is counted. `guard_ns`
 * applies if it is longer.
 */
#define STABLE_MIN_NS NS_PER_S

static int64_t required_stable_ns(const struct vrrp_conflict_ownership *ownership)
{
    return MAX(ownership->guard_ns, STABLE_MIN_NS);
}

static bool was_stable(const struct vrrp_conflict_ownership *ownership, struct monotime checked_at)
{
    return ownership->is_watched &&
           monotime_since(ownership->since, checked_at) >= required_stable_ns(ownership);
}

void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_ownership *ownership,
                                const struct vrrp_address_claim *claim,
                                struct monotime arrived_after, struct monotime now)
{
    if (!was_stable(ownership, arrived_after) || conflict->is_claim_pending ||
        (conflict->count > 0 &&
         monotime_since(conflict->detected_at, now) < VRRP_CONFLICT_DEFEND_INTERVAL_NS))
        return;
    conflict->is_claim_pending = true;
    conflict->claimed_at = now;
    conflict->claim = *claim;
}

bool vrrp_conflict_evaluate(struct vrrp_conflict *conflict,
                            const struct vrrp_conflict_ownership *ownership, struct monotime now)
{
    if (!conflict->is_claim_pending ||
        monotime_since(conflict->claimed_at, now) < required_stable_ns(ownership))
        return false;
    conflict->is_claim_pending = false;
    /* The address has moved between our nodes since the claim, so this is no conflict. */
    if (!was_stable(ownership, conflict->claimed_at))
        return false;
    conflict->count++;
    conflict->was_local = ownership->is_local;
    conflict->detected_at = now;
    conflict->probe_at = monotime_add(now, VRRP_CONFLICT_DEFEND_INTERVAL_NS);
    return true;
}

struct monotime vrrp_conflict_next_probe_time(const struct vrrp_conflict_watch *watch)
{
    const struct vrrp_conflict_ownership *ownership = &watch->ownership;

    if (!ownership->is_watched)
        return MONOTIME_NEVER;
    return watch->probed_at.ns <= ownership->since.ns
               ? monotime_add(ownership->since, 2 * required_stable_ns(ownership))
               : monotime_add(watch->probed_at, VRRP_CONFLICT_PROBE_INTERVAL_NS);
}
