/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflicts.h"

#include <errno.h>
#include <stdlib.h>

/* Probes in one second: the socket has room for the answers to so many, and adverts are not
 * delayed. */
#define QUESTIONS    VRRP_NEIGHBOURS_MAX
#define FAILED_NS    NS_PER_S
#define LOG_EVERY_NS (60 * NS_PER_S)

/* The claims of the last second, sorted by address. */
struct claims {
    struct vrrp_neighbour all[2 * VRRP_NEIGHBOURS_MAX];
    size_t count;
};

static int compare_addresses(const struct address *one, const struct address *other)
{
    return one->family != other->family ? one->family - other->family
                                        : memcmp(one->bytes, other->bytes, address_bytes(one));
}

static int compare_claims(const void *one, const void *other)
{
    return compare_addresses(&((const struct vrrp_neighbour *)one)->address,
                             &((const struct vrrp_neighbour *)other)->address);
}

static void read_claims(const struct vrrp_conflicts *conflicts, struct claims *claims)
{
    claims->count =
        conflicts->is_selected ? vrrp_neighbours_read(&conflicts->neighbours, claims->all) : 0;
    qsort(claims->all, claims->count, sizeof(claims->all[0]), compare_claims);
}

/* The first claim of this address, or of one behind it. */
static size_t find_claim(const struct claims *claims, const struct address *address)
{
    size_t first = 0, end = claims->count;

    while (first < end) {
        const size_t middle = first + (end - first) / 2;

        if (compare_addresses(&claims->all[middle].address, address) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    return first;
}

/* The virtual MAC address is that of the Active, whichever node it is: RFC 9568 section 7.3. So a
 * claim from there is no conflict. */
static bool is_own(const struct vrrp_conflicts *conflicts, const struct vrrp_params *params,
                   const uint8_t mac[KERNEL_MAC_BYTES])
{
    static const uint8_t unsaid[KERNEL_MAC_BYTES];
    uint8_t virtual[KERNEL_MAC_BYTES];

    if (memcmp(mac, unsaid, sizeof(unsaid)) == 0)
        return false;
    kernel_message_virtual_mac(params->family, params->vrid, virtual);
    if (memcmp(mac, virtual, sizeof(virtual)) == 0)
        return true;
    for (size_t at = 0; at < conflicts->macs.bytes; at += KERNEL_MAC_BYTES)
        if (memcmp(conflicts->macs.all + at, mac, KERNEL_MAC_BYTES) == 0)
            return true;
    return false;
}

/* Addresses that regha-net has not put in place yet, or cannot, are not held. */
static struct vrrp_conflict_standing standing_of(const struct vrrp_router *router,
                                                 const struct address *address)
{
    const struct kernel_status *status = vrrp_view_status(&router->shared->view, &router->params);
    struct vrrp_conflict_standing standing = router->conflicts.standing;

    if (address_is_same(address, &router->conflicts.source))
        return (struct vrrp_conflict_standing){.watched = true, .held = true};
    if (!standing.held)
        return standing;
    standing.watched = status && status->hold && status->settled;
    if (standing.watched && status->changed_ns > standing.since.ns)
        standing.since.ns = status->changed_ns;
    return standing;
}

/* NULL: no memory; the next claim finds some. */
static struct vrrp_conflict *get_conflict(struct vrrp_router *router, const struct address *address)
{
    struct vrrp_conflict *conflict = router->conflicts.first;

    while (conflict && !address_is_same(&conflict->neighbour.address, address))
        conflict = conflict->next;
    if (conflict)
        return conflict;
    conflict = calloc(1, sizeof(*conflict));
    if (conflict) {
        conflict->next = router->conflicts.first;
        router->conflicts.first = conflict;
    }
    return conflict;
}

static size_t virtual_count(const struct vrrp_router *router)
{
    return router->conflicts.standing.watched ? router->params.address_count : 0;
}

/* The virtual addresses, and behind them the source: the kernel drops the IPv4 adverts of a clone. */
static size_t watched_count(const struct vrrp_router *router)
{
    return virtual_count(router) + (router->conflicts.source.family != 0);
}

static const struct address *watched_at(const struct vrrp_router *router, size_t at)
{
    return at < virtual_count(router) ? &router->params.addresses[at] : &router->conflicts.source;
}

static void take_claims(const struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                        const struct claims *claims, struct monotime now)
{
    const struct kernel_link *link =
        vrrp_view_link(&router->shared->view, router->params.interface);

    for (size_t at = 0; link && at < watched_count(router); at++) {
        const struct address *address = watched_at(router, at);

        for (size_t of = find_claim(claims, address);
             of < claims->count && address_is_same(&claims->all[of].address, address); of++) {
            const struct vrrp_conflict_standing standing = standing_of(router, address);
            const struct vrrp_neighbour *claim = &claims->all[of];
            struct vrrp_conflict *conflict =
                claim->index == link->index && !is_own(conflicts, &router->params, claim->mac)
                    ? get_conflict(router, address)
                    : NULL;

            if (conflict)
                vrrp_conflict_claim(conflict, &standing, claim, conflicts->read, now);
        }
    }
}

static void log_conflict(struct vrrp_conflicts *conflicts, const struct vrrp_router *router,
                         const struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_neighbour *neighbour = &conflict->neighbour;
    const uint8_t *mac = neighbour->mac;
    char address[ADDRESS_TEXT_BYTES], source[ADDRESS_TEXT_BYTES] = "none";
    uint64_t suppressed;

    if (!log_limit_pass(&conflicts->found, LOG_EVERY_NS, now, &suppressed))
        return;
    if (neighbour->source.family != 0)
        (void)address_format_host(&neighbour->source, source);
    log_warning("another host has a virtual address of ours",
                "vrouter=%s interface=%s address=%s mac=%02x:%02x:%02x:%02x:%02x:%02x "
                "source=%s held=%d times=%llu suppressed=%llu",
                router->params.name, router->params.interface,
                address_format_host(&neighbour->address, address), mac[0], mac[1], mac[2], mac[3],
                mac[4], mac[5], source, conflict->held, (unsigned long long)conflict->count,
                (unsigned long long)suppressed);
}

/* regha-net announces an address once more when its number in the goal has changed. */
static void defend(struct vrrp_router *router, const struct address *address)
{
    for (size_t at = 0; at < router->kernel_goal.address_count; at++)
        if (address_is_same(&router->kernel_goal.addresses[at], address))
            router->kernel_goal.defences[at]++;
    router->kernel_dirty = true;
}

static void ask(struct vrrp_conflicts *conflicts, const struct vrrp_router *router,
                const struct address *address)
{
    /* Not from the virtual MAC address: a Backup that asks would draw its frames to itself. */
    const struct kernel_link *link =
        vrrp_view_link(&router->shared->view, router->params.interface);

    if (link && link->up)
        vrrp_neighbours_ask(&conflicts->neighbours, link->index, link->mac, address);
    conflicts->questions--;
}

static void attend_conflict(struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                            struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_conflict_standing standing =
        standing_of(router, &conflict->neighbour.address);

    if (vrrp_conflict_judge(conflict, &standing, now)) {
        log_conflict(conflicts, router, conflict, now);
        if (conflict->held)
            defend(router, &conflict->neighbour.address);
        router->status_dirty = router->shared->pending = true;
    }
    if (conflict->count > 0 && standing.watched && conflicts->questions > 0 &&
        monotime_reached(conflict->probe_at, now)) {
        ask(conflicts, router, &conflict->neighbour.address);
        if (conflicts->questions > 0 && router->params.source.family == AF_INET &&
            !address_is_same(&conflict->neighbour.address, &router->params.source))
            ask(conflicts, router, &router->params.source);
        conflict->probe_at = MONOTIME_NEVER;
    }
}

/* With thousands of addresses, each second asks for only as many as `questions` allows. */
static void ask_for_all(struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                        struct monotime now)
{
    if (!monotime_reached(vrrp_conflict_probe_due(&router->conflicts), now) ||
        conflicts->questions < router->params.address_count)
        return;
    for (size_t at = 0; at < router->params.address_count; at++)
        ask(conflicts, router, &router->params.addresses[at]);
    router->conflicts.probed = now;
}

/* Returns whether they are held or watched otherwise than before. */
static bool note_standing(struct vrrp_router *router, struct monotime now)
{
    struct vrrp_conflict_standing *standing = &router->conflicts.standing;
    const bool held = router->kernel_goal.hold;
    const bool watched = held || vrrp_router_is_vacant(router);

    standing->guard_ns = router->kernel_goal.guard_ns;
    if (watched == standing->watched && held == standing->held)
        return false;
    *standing = (struct vrrp_conflict_standing){watched, held, now, standing->guard_ns};
    return true;
}

/* Returns whether it is another one. That of an address owner is virtual, and may be held elsewhere. */
static bool note_source(struct vrrp_router *router)
{
    const struct vrrp_params *params = &router->params;
    const struct address former = router->conflicts.source;
    bool is_watched = params->source.family == AF_INET;

    for (size_t at = 0; at < params->address_count; at++)
        is_watched &= !address_is_same(&params->addresses[at], &params->source);
    router->conflicts.source = is_watched ? params->source : (struct address){0};
    return is_watched ? !address_is_same(&former, &params->source) : former.family != 0;
}

/* Addresses that another node of ours holds are left out: its announcements are no conflicts. */
static void select_addresses(struct vrrp_conflicts *conflicts, struct monotime now)
{
    size_t size = 1, count = 0;
    uint64_t suppressed;

    for (const struct vrrp_router *router = conflicts->routers->first; router;
         router = router->next)
        size += watched_count(router);
    const struct address **addresses = calloc(size, sizeof(*addresses));
    for (const struct vrrp_router *router = conflicts->routers->first; addresses && router;
         router = router->next)
        for (size_t at = 0; at < watched_count(router); at++)
            addresses[count++] = watched_at(router, at);
    conflicts->is_outdated =
        !addresses || vrrp_neighbours_select(&conflicts->neighbours, addresses, count) < 0;
    conflicts->is_selected = count > 0;
    free(addresses);
    if (conflicts->is_outdated && log_limit_pass(&conflicts->failed, FAILED_NS, now, &suppressed))
        log_warning("whether other hosts have an address of ours is not watched, trying again",
                    "addresses=%zu suppressed=%llu", count, (unsigned long long)suppressed);
}

void vrrp_conflicts_look(struct vrrp_conflicts *conflicts, struct monotime now)
{
    struct claims claims;
    bool changed = false;

    read_claims(conflicts, &claims);
    conflicts->questions = QUESTIONS;
    for (struct vrrp_router *router = conflicts->routers->first; router; router = router->next) {
        changed |= note_standing(router, now);
        changed |= note_source(router);
        if (claims.count > 0)
            take_claims(conflicts, router, &claims, now);
        for (struct vrrp_conflict *conflict = router->conflicts.first; conflict;
             conflict = conflict->next)
            attend_conflict(conflicts, router, conflict, now);
        ask_for_all(conflicts, router, now);
    }
    /* Not in the second in which addresses move: no claim counts yet, and the takeover needs the
     * processor. */
    if (conflicts->is_outdated && !changed)
        select_addresses(conflicts, now);
    conflicts->is_outdated |= changed;
    conflicts->read = now;
}

int vrrp_conflicts_open(struct vrrp_conflicts *conflicts, struct vrrp_routers *routers,
                        struct err *err)
{
    *conflicts = (struct vrrp_conflicts){.routers = routers};
    return vrrp_neighbours_open(&conflicts->neighbours, err);
}

void vrrp_conflicts_close(struct vrrp_conflicts *conflicts)
{
    vrrp_neighbours_close(&conflicts->neighbours);
}
