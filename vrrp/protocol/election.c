/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/election.h"

#include <string.h>

/* A router of a group counts as silent after this many Active_Down_Intervals without an advert. */
#define ACTIVE_DOWN_INTERVALS_UNTIL_SILENT 2

static const struct address NO_ADDRESS;

/*
 * Sorts the local virtual routers that share one election. The order must be the same on all nodes,
 * so interface names, which may differ, are not compared.
 */
static bool does_member_sort_before(const struct vrrp_election_member *a,
                                    const struct vrrp_election_member *b)
{
    if (a->vrid != b->vrid)
        return a->vrid < b->vrid;
    if (a->family != b->family)
        return a->family < b->family;
    return memcmp(a->name, b->name, VRRP_PARAMS_NAME_BYTES) < 0;
}

void vrrp_election_add_member(struct vrrp_election *election, struct vrrp_election_member *member)
{
    struct vrrp_election_member **link = &election->first_member;

    while (*link && does_member_sort_before(*link, member))
        link = &(*link)->next;
    member->next = *link;
    *link = member;
}

void vrrp_election_remove_member(struct vrrp_election *election,
                                 struct vrrp_election_member *member)
{
    struct vrrp_election_member **link = &election->first_member;

    while (*link != member)
        link = &(*link)->next;
    *link = member->next;
    member->next = NULL;
    member->active_router_address = NO_ADDRESS;
    member->last_advert_at = member->adverts_seen_since = (struct monotime){0};
}

/*
 * Clears the Active router's address on every network segment if a different router has become
 * Active.
 */
static void clear_active_addresses_if_changed(struct vrrp_election *election,
                                              const struct address *previous_active_address)
{
    if (address_is_same(&election->fsm.active_router_address, previous_active_address))
        return;
    for (struct vrrp_election_member *member = election->first_member; member;
         member = member->next)
        member->active_router_address = NO_ADDRESS;
}

unsigned vrrp_election_handle_event(struct vrrp_election *election, const struct vrrp_event *event,
                                    struct monotime now)
{
    const struct address previous_active_address = election->fsm.active_router_address;
    const unsigned actions = vrrp_fsm_handle_event(&election->fsm, event, now);

    clear_active_addresses_if_changed(election, &previous_active_address);
    return actions;
}

/*
 * Returns the address under which the state machine tracks the advert's sender, whose address
 * differs per segment. If the Active router has not been seen on this segment yet, a sender with
 * its priority is assumed to be the Active router.
 */
static struct address canonical_sender_address(const struct vrrp_election *election,
                                               const struct vrrp_election_member *member,
                                               const struct vrrp_advert *advert)
{
    const struct vrrp_fsm *fsm = &election->fsm;
    const bool is_from_active_router =
        member->active_router_address.family != 0
            ? address_is_same(&member->active_router_address, &advert->sender)
            : advert->priority == fsm->active_router_priority;

    return fsm->active_router_address.family != 0 && is_from_active_router
               ? fsm->active_router_address
               : advert->sender;
}

static bool is_within_active_down_interval(const struct vrrp_election *election,
                                           struct monotime last_seen_at, struct monotime now)
{
    return last_seen_at.ns != 0 &&
           monotime_since(last_seen_at, now) < vrrp_fsm_active_down_interval_ns(&election->fsm);
}

/*
 * Whether this member's network segment breaks priority ties. That is the first segment that
 * receives adverts. A later segment qualifies only after all earlier ones were silent for an
 * Active_Down_Interval.
 */
static bool is_tie_breaking_network_segment(const struct vrrp_election *election,
                                            const struct vrrp_election_member *member,
                                            struct monotime now)
{
    if (member == election->first_member)
        return true;
    for (const struct vrrp_election_member *earlier_member = election->first_member;
         earlier_member != member; earlier_member = earlier_member->next)
        if (is_within_active_down_interval(election, earlier_member->last_advert_at, now))
            return false;
    return monotime_since(member->adverts_seen_since, now) >=
           vrrp_fsm_active_down_interval_ns(&election->fsm);
}

unsigned vrrp_election_handle_advert(struct vrrp_election *election,
                                     struct vrrp_election_member *member,
                                     const struct vrrp_advert *advert, struct monotime now)
{
    struct vrrp_event event = {.kind = VRRP_EVENT_ADVERT, .advert = *advert};
    const struct address previous_active_address = election->fsm.active_router_address;

    if (!is_within_active_down_interval(election, member->last_advert_at, advert->received_at))
        member->adverts_seen_since = advert->received_at;
    member->last_advert_at = advert->received_at;
    event.advert.sender = canonical_sender_address(election, member, advert);
    event.advert.has_greater_sender_address &=
        is_tie_breaking_network_segment(election, member, advert->received_at);
    const unsigned actions = vrrp_fsm_handle_event(&election->fsm, &event, now);

    clear_active_addresses_if_changed(election, &previous_active_address);
    if (election->fsm.active_router_address.family != 0 &&
        address_is_same(&election->fsm.active_router_address, &event.advert.sender))
        member->active_router_address = advert->sender;
    return actions;
}

unsigned vrrp_election_handle_peer_resignation(struct vrrp_election *election, struct monotime now)
{
    const struct vrrp_fsm *fsm = &election->fsm;
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_ADVERT,
        .advert = {.sender = fsm->active_router_address, .received_at = now},
    };
    const bool is_already_waiting = fsm->backup_timeout_kind == VRRP_WAIT_SKEW_TIME &&
                                    fsm->takeover_reason == VRRP_REASON_PEER_RESIGNED;

    if (fsm->state != VRRP_BACKUP || fsm->active_router_address.family == 0 || is_already_waiting)
        return 0;
    return vrrp_election_handle_event(election, &event, now);
}

const struct vrrp_election_member *
vrrp_election_find_member_without_adverts(const struct vrrp_election *election, struct monotime now)
{
    const int64_t silence_threshold_ns =
        ACTIVE_DOWN_INTERVALS_UNTIL_SILENT * vrrp_fsm_active_down_interval_ns(&election->fsm);
    const struct vrrp_election_member *member_without_adverts = NULL;
    bool has_active_router = false;

    if (election->fsm.state != VRRP_BACKUP ||
        monotime_since(election->fsm.changed_at, now) < silence_threshold_ns)
        return NULL;
    for (const struct vrrp_election_member *member = election->first_member; member;
         member = member->next) {
        if (member->has_joined_election &&
            monotime_since(member->last_advert_at, now) >= silence_threshold_ns &&
            monotime_since(member->joined_at, now) >= silence_threshold_ns)
            member_without_adverts = member;
        has_active_router |=
            is_within_active_down_interval(election, member->last_advert_at, now) &&
            monotime_since(member->adverts_seen_since, now) >= silence_threshold_ns;
    }
    return has_active_router ? member_without_adverts : NULL;
}
