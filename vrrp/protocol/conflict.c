/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/conflict.h"

#include "base/macro.h"

/*
 * Minimum time for which an address must not have moved before a conflict is counted.
 * `fencing_timeout_ns` applies if it is longer.
 */
#define STABLE_LOCATION_MIN_NS NS_PER_S

static int64_t required_stable_ns(const struct vrrp_conflict_address_location *location)
{
    return MAX(location->fencing_timeout_ns, STABLE_LOCATION_MIN_NS);
}

static bool was_location_stable(const struct vrrp_conflict_address_location *location,
                                struct monotime checked_at)
{
    return location->is_detection_enabled &&
           monotime_since(location->changed_at, checked_at) >= required_stable_ns(location);
}

void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_address_location *location,
                                const struct vrrp_address_claim *claim,
                                struct monotime arrived_after, struct monotime now)
{
    if (!was_location_stable(location, arrived_after) || conflict->is_claim_pending ||
        (conflict->count > 0 &&
         monotime_since(conflict->detected_at, now) < VRRP_CONFLICT_DEFEND_INTERVAL_NS))
        return;
    conflict->is_claim_pending = true;
    conflict->claimed_at = now;
    conflict->claim = *claim;
}

bool vrrp_conflict_evaluate(struct vrrp_conflict *conflict,
                            const struct vrrp_conflict_address_location *location,
                            struct monotime now)
{
    if (!conflict->is_claim_pending ||
        monotime_since(conflict->claimed_at, now) < required_stable_ns(location))
        return false;
    conflict->is_claim_pending = false;
    /* The address has moved between our nodes since the claim, so this is no conflict. */
    if (!was_location_stable(location, conflict->claimed_at))
        return false;
    conflict->count++;
    conflict->was_on_this_node = location->is_on_this_node;
    conflict->detected_at = now;
    conflict->next_probe_at = monotime_add(now, VRRP_CONFLICT_DEFEND_INTERVAL_NS);
    return true;
}

struct monotime vrrp_conflict_next_probe_time(const struct vrrp_conflict_detector *detector)
{
    const struct vrrp_conflict_address_location *location = &detector->location;

    if (!location->is_detection_enabled)
        return MONOTIME_NEVER;
    return detector->last_probed_at.ns <= location->changed_at.ns
               ? monotime_add(location->changed_at, 2 * required_stable_ns(location))
               : monotime_add(detector->last_probed_at, VRRP_CONFLICT_PROBE_INTERVAL_NS);
}
