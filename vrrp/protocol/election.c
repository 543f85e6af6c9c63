/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/election.h"

#include <string.h>

/* A member counts as silent after this many Active_Down_Intervals. */
#define SILENT_DOWN_INTERVALS 2

static const struct address NO_ADDRESS;

/*
 * The order must be the same on all nodes, so interface names, which may differ, are not compared.
 */
static bool sorts_before(const struct vrrp_election_member *a, const struct vrrp_election_member *b)
{
    if (a->vrid != b->vrid)
        return a->vrid < b->vrid;
    if (a->family != b->family)
        return a->family < b->family;
    return memcmp(a->name, b->name, VRRP_PARAMS_NAME_BYTES) < 0;
}

void vrrp_election_add(struct vrrp_election *election, struct vrrp_election_member *member)
{
    struct vrrp_election_member **link = &election->first;

    while (*link && sorts_before(*link, member))
        link = &(*link)->next;
    member->next = *link;
    *link = member;
}

void vrrp_election_remove(struct vrrp_election *election, struct vrrp_election_member *member)
{
    struct vrrp_election_member **link = &election->first;

    while (*link != member)
        link = &(*link)->next;
    *link = member->next;
    member->next = NULL;
    member->active = NO_ADDRESS;
    member->last_seen = member->seen_since = (struct monotime){0};
}

/* If the followed Active router changed, its addresses on the other segments are not known yet. */
static void forget_previous_active(struct vrrp_election *election, const struct address *before)
{
    if (address_is_same(&election->fsm.active, before))
        return;
    for (struct vrrp_election_member *member = election->first; member; member = member->next)
        member->active = NO_ADDRESS;
}

unsigned vrrp_election_handle(struct vrrp_election *election, const struct vrrp_event *event,
                              struct monotime now)
{
    const struct address before = election->fsm.active;
    const unsigned actions = vrrp_fsm_handle(&election->fsm, event, now);

    forget_previous_active(election, &before);
    return actions;
}

/*
 * Maps the sender to the address that the state machine uses for it. If the followed Active router
 * has not been seen on this segment yet, a sender with the same priority is assumed to be that
 * router.
 */
static struct address canonical_sender(const struct vrrp_election *election,
                                       const struct vrrp_election_member *member,
                                       const struct vrrp_advert *advert)
{
    const struct vrrp_fsm *fsm = &election->fsm;
    const bool is_active = member->active.family != 0
                               ? address_is_same(&member->active, &advert->sender)
                               : advert->priority == fsm->active_priority;

    return fsm->active.family != 0 && is_active ? fsm->active : advert->sender;
}

static bool is_recent(const struct vrrp_election *election, struct monotime last_seen,
                      struct monotime now)
{
    return last_seen.ns != 0 &&
           monotime_since(last_seen, now) < vrrp_fsm_active_down_ns(&election->fsm);
}

/*
 * Ties are broken on the first segment that receives adverts. A later segment takes that role only
 * after all earlier ones were silent for an Active_Down_Interval.
 */
static bool decides_ties(const struct vrrp_election *election,
                         const struct vrrp_election_member *member, struct monotime now)
{
    if (member == election->first)
        return true;
    for (const struct vrrp_election_member *other = election->first; other != member;
         other = other->next)
        if (is_recent(election, other->last_seen, now))
            return false;
    return monotime_since(member->seen_since, now) >= vrrp_fsm_active_down_ns(&election->fsm);
}

unsigned vrrp_election_handle_advert(struct vrrp_election *election,
                                     struct vrrp_election_member *member,
                                     const struct vrrp_advert *advert, struct monotime now)
{
    struct vrrp_event event = {.kind = VRRP_EVENT_ADVERT, .advert = *advert};
    const struct address before = election->fsm.active;

    if (!is_recent(election, member->last_seen, advert->received_at))
        member->seen_since = advert->received_at;
    member->last_seen = advert->received_at;
    event.advert.sender = canonical_sender(election, member, advert);
    event.advert.sender_is_greater &= decides_ties(election, member, advert->received_at);
    const unsigned actions = vrrp_fsm_handle(&election->fsm, &event, now);

    forget_previous_active(election, &before);
    if (election->fsm.active.family != 0 &&
        address_is_same(&election->fsm.active, &event.advert.sender))
        member->active = advert->sender;
    return actions;
}

unsigned vrrp_election_peer_resigned(struct vrrp_election *election, struct monotime now)
{
    const struct vrrp_fsm *fsm = &election->fsm;
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_ADVERT,
        .advert = {.sender = fsm->active, .received_at = now},
    };
    const bool waits_already =
        fsm->wait == VRRP_WAIT_SKEW && fsm->wait_reason == VRRP_REASON_PEER_RESIGNED;

    if (fsm->state != VRRP_BACKUP || fsm->active.family == 0 || waits_already)
        return 0;
    return vrrp_election_handle(election, &event, now);
}

const struct vrrp_election_member *
vrrp_election_find_silent_member(const struct vrrp_election *election, struct monotime now)
{
    const int64_t threshold_ns = SILENT_DOWN_INTERVALS * vrrp_fsm_active_down_ns(&election->fsm);
    const struct vrrp_election_member *silent = NULL;
    bool has_active = false;

    if (election->fsm.state != VRRP_BACKUP ||
        monotime_since(election->fsm.changed_at, now) < threshold_ns)
        return NULL;
    for (const struct vrrp_election_member *member = election->first; member;
         member = member->next) {
        if (member->joined && monotime_since(member->last_seen, now) >= threshold_ns &&
            monotime_since(member->joined_at, now) >= threshold_ns)
            silent = member;
        has_active |= is_recent(election, member->last_seen, now) &&
                      monotime_since(member->seen_since, now) >= threshold_ns;
    }
    return has_active ? silent : NULL;
}
