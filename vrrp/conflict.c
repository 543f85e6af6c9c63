/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict.h"

#include "base/macro.h"

/* An address has settled after `guard`, or after this span if it is longer. */
#define SETTLED_NS NS_PER_S

static int64_t settled_ns(const struct vrrp_conflict_standing *standing)
{
    return MAX(standing->guard_ns, SETTLED_NS);
}

static bool was_settled(const struct vrrp_conflict_standing *standing, struct monotime at)
{
    return standing->watched && monotime_since(standing->since, at) >= settled_ns(standing);
}

void vrrp_conflict_claim(struct vrrp_conflict *conflict,
                         const struct vrrp_conflict_standing *standing,
                         const struct vrrp_neighbour *neighbour, struct monotime after,
                         struct monotime now)
{
    if (!was_settled(standing, after) || conflict->pending ||
        (conflict->count > 0 && monotime_since(conflict->at, now) < VRRP_CONFLICT_EVERY_NS))
        return;
    conflict->pending = true;
    conflict->claimed = now;
    conflict->neighbour = *neighbour;
}

bool vrrp_conflict_judge(struct vrrp_conflict *conflict,
                         const struct vrrp_conflict_standing *standing, struct monotime now)
{
    if (!conflict->pending || monotime_since(conflict->claimed, now) < settled_ns(standing))
        return false;
    conflict->pending = false;
    if (!was_settled(standing, conflict->claimed))
        return false; /* the address has moved since */
    conflict->count++;
    conflict->held = standing->held;
    conflict->at = now;
    conflict->probe_at = monotime_add(now, VRRP_CONFLICT_EVERY_NS);
    return true;
}

struct monotime vrrp_conflict_probe_due(const struct vrrp_conflict_watch *watch)
{
    const struct vrrp_conflict_standing *standing = &watch->standing;

    if (!standing->watched)
        return MONOTIME_NEVER;
    return watch->probed.ns <= standing->since.ns
               ? monotime_add(standing->since, 2 * settled_ns(standing))
               : monotime_add(watch->probed, VRRP_CONFLICT_PROBE_NS);
}
