/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/peer_routers.h"

#define SAME_STANDSTILL_NS (1 * NS_PER_S) /* each node tells of it, in several frames */

static void put_those(const struct vrrp_routers *routers, bool resigned,
                      struct vrrp_peer_frame *frame)
{
    for (const struct vrrp_router *router = routers->first;
         router && frame->router_count < VRRP_PEER_ROUTERS; router = router->next)
        if (router->resigned == resigned)
            frame->routers[frame->router_count++] = (struct vrrp_peer_router){
                .vrid = router->params.vrid,
                .family = router->params.family,
                .state = (uint8_t)vrrp_router_state(router),
                .priority = resigned ? 0 : router->fsm->conditions.priority,
            };
}

/* Resignations first: if there is no room for all, they are what peers wait for. */
void vrrp_peer_routers_put(const struct vrrp_routers *routers, struct vrrp_peer_frame *frame)
{
    put_those(routers, true, frame);
    put_those(routers, false, frame);
}

static bool is_same(const struct vrrp_peer_router *a, const struct vrrp_peer_router *b)
{
    return a->vrid == b->vrid && a->family == b->family;
}

/* The only one of that VRID and family, or NULL. */
static const struct vrrp_peer_router *find_only(const struct vrrp_peer_frame *frame,
                                                const struct vrrp_peer_router *like)
{
    const struct vrrp_peer_router *found = NULL;

    for (size_t at = 0; at < frame->router_count; at++) {
        if (!is_same(&frame->routers[at], like))
            continue;
        if (found)
            return NULL;
        found = &frame->routers[at];
    }
    return found;
}

bool vrrp_peer_routers_is_active(const struct vrrp_peer_frame *frame,
                                 const struct vrrp_peer_router *router)
{
    for (size_t at = 0; at < frame->router_count; at++)
        if (is_same(&frame->routers[at], router) && frame->routers[at].state == VRRP_ACTIVE)
            return true;
    return false;
}

const struct vrrp_peer_router *vrrp_peer_routers_resigned(const struct vrrp_peer_frame *before,
                                                          const struct vrrp_peer_frame *frame,
                                                          size_t which)
{
    const struct vrrp_peer_router *listed = &frame->routers[which];
    const struct vrrp_peer_router *former = find_only(before, listed);

    if (listed->priority != 0 || listed->state != VRRP_INITIALIZE || !find_only(frame, listed))
        return NULL;
    return former && former->state == VRRP_ACTIVE ? former : NULL;
}

/* The only one of that VRID and family, or NULL. */
static struct vrrp_router *find_ours(const struct vrrp_routers *routers,
                                     const struct vrrp_peer_router *like)
{
    struct vrrp_router *found = NULL;

    for (struct vrrp_router *router = routers->first; router; router = router->next) {
        if (router->params.vrid != like->vrid || router->params.family != like->family)
            continue;
        if (found)
            return NULL;
        found = router;
    }
    return found;
}

/* A node has one address for frames and another one for adverts: the Active is known by its
 * priority. */
void vrrp_peer_routers_resign(const struct vrrp_routers *routers,
                              const struct vrrp_peer_router *former, struct monotime now)
{
    const struct vrrp_router *router = find_ours(routers, former);

    if (router && former->priority == router->fsm->active_priority)
        vrrp_group_peer_resigned(router->group, now);
}

struct monotime vrrp_peer_routers_followed(const struct vrrp_routers *routers)
{
    struct monotime last = {0};

    for (const struct vrrp_router *router = routers->first; router; router = router->next)
        if (vrrp_router_state(router) == VRRP_ACTIVE && router->fsm->last_heard.ns > last.ns)
            last = router->fsm->last_heard;
    return last;
}

void vrrp_peer_routers_replace(const struct vrrp_routers *routers,
                               const struct vrrp_peer_frame *frame, struct monotime now)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_REPLACED,
        .followed = {frame->times.followed_ns},
    };

    for (size_t at = 0; at < frame->router_count; at++) {
        const struct vrrp_peer_router *listed = &frame->routers[at];
        const struct vrrp_router *router = find_ours(routers, listed);

        /* A degraded peer would be relieved at once. */
        if (router && find_only(frame, listed) && listed->state == VRRP_ACTIVE &&
            listed->priority > VRRP_PRIORITY_DEGRADED_MAX)
            vrrp_group_handle(router->group, &event, now);
    }
}

void vrrp_peer_routers_note_standstill(struct vrrp_routers *routers, const char *node,
                                       int64_t lost_ns, struct monotime now)
{
    if (monotime_since(routers->shared.stood_still, now) < SAME_STANDSTILL_NS)
        return;
    routers->shared.stood_still = now;
    log_warning("this machine stood still, and its clock with it", "at_least_ms=%lld seen_by=%s",
                (long long)(lost_ns / NS_PER_MS), node);
    for (struct vrrp_router *router = routers->first; router; router = router->next)
        vrrp_router_note_status(router);
}
