/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/conflict.h"

#include "base/macro.h"

/*
 * Minimum time for which an address must not have moved before a conflict is counted.
 * `fencing_timeout_ns` applies if it is longer.
 */
#define STABLE_OWNERSHIP_MIN_NS NS_PER_S

static int64_t required_stable_ownership_ns(const struct vrrp_conflict_address_ownership *ownership)
{
    return MAX(ownership->fencing_timeout_ns, STABLE_OWNERSHIP_MIN_NS);
}

static bool was_ownership_stable(const struct vrrp_conflict_address_ownership *ownership,
                                 struct monotime checked_at)
{
    return ownership->is_detection_enabled && monotime_since(ownership->changed_at, checked_at) >=
                                                  required_stable_ownership_ns(ownership);
}

void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_address_ownership *ownership,
                                const struct vrrp_address_claim *claim,
                                struct monotime arrived_after, struct monotime now)
{
    if (!was_ownership_stable(ownership, arrived_after) || conflict->is_claim_pending ||
        (conflict->count > 0 &&
         monotime_since(conflict->detected_at, now) < VRRP_CONFLICT_DEFEND_INTERVAL_NS))
        return;
    conflict->is_claim_pending = true;
    conflict->claimed_at = now;
    conflict->claim = *claim;
}

bool vrrp_conflict_evaluate_claim(struct vrrp_conflict *conflict,
                                  const struct vrrp_conflict_address_ownership *ownership,
                                  struct monotime now)
{
    if (!conflict->is_claim_pending ||
        monotime_since(conflict->claimed_at, now) < required_stable_ownership_ns(ownership))
        return false;
    conflict->is_claim_pending = false;
    /* The address has moved between our nodes since the claim, so this is no conflict. */
    if (!was_ownership_stable(ownership, conflict->claimed_at))
        return false;
    conflict->count++;
    conflict->was_owned_by_this_node = ownership->is_owned_by_this_node;
    conflict->detected_at = now;
    conflict->next_probe_at = monotime_add(now, VRRP_CONFLICT_DEFEND_INTERVAL_NS);
    return true;
}

struct monotime vrrp_conflict_next_probe_time(const struct vrrp_conflict_detector *detector)
{
    const struct vrrp_conflict_address_ownership *ownership = &detector->ownership;

    if (!ownership->is_detection_enabled)
        return MONOTIME_NEVER;
    return detector->last_probed_at.ns <= ownership->changed_at.ns
               ? monotime_add(ownership->changed_at, 2 * required_stable_ownership_ns(ownership))
               : monotime_add(detector->last_probed_at, VRRP_CONFLICT_PROBE_INTERVAL_NS);
}
