/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict/conflicts.h"

#include <errno.h>
#include <stdlib.h>

/*
 * Limit on address probes per second. The socket can queue this many replies, and sending this many
 * does not delay adverts.
 */
#define PROBES_PER_CHECK_MAX    VRRP_ARP_SOCKET_BATCH_SIZE
#define FAILURE_LOG_INTERVAL_NS NS_PER_S
#define LOG_INTERVAL_NS         (60 * NS_PER_S)

/*
 * The address claims (ARP packets and Neighbor Advertisements) of the last second, sorted by
 * address.
 */
struct claims {
    struct vrrp_address_claim entries[2 * VRRP_ARP_SOCKET_BATCH_SIZE];
    size_t count;
};

static int compare_addresses(const struct address *left, const struct address *right)
{
    return left->family != right->family
               ? left->family - right->family
               : memcmp(left->bytes, right->bytes, address_size_bytes(left));
}

static int compare_claims(const void *left, const void *right)
{
    return compare_addresses(&((const struct vrrp_address_claim *)left)->address,
                             &((const struct vrrp_address_claim *)right)->address);
}

static void read_claims(const struct vrrp_conflicts *conflicts, struct claims *claims)
{
    claims->count = conflicts->has_watched_addresses
                        ? vrrp_arp_socket_read_claims(&conflicts->socket, claims->entries)
                        : 0;
    qsort(claims->entries, claims->count, sizeof(claims->entries[0]), compare_claims);
}

/* Returns the index of the first claim whose address is not less than `address`. */
static size_t find_claim(const struct claims *claims, const struct address *address)
{
    size_t first = 0, end = claims->count;

    while (first < end) {
        const size_t middle = first + (end - first) / 2;

        if (compare_addresses(&claims->entries[middle].address, address) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    return first;
}

/*
 * Whether `mac` belongs to this host or is the virtual router MAC address. The virtual MAC address
 * belongs to whichever node is Active (RFC 9568 section 7.3), so it never indicates a conflict.
 */
static bool is_own_mac(const struct vrrp_conflicts *conflicts, const struct vrrp_params *params,
                       const uint8_t mac[KERNEL_MAC_BYTES])
{
    static const uint8_t zero_mac[KERNEL_MAC_BYTES];
    uint8_t virtual_mac[KERNEL_MAC_BYTES];

    if (memcmp(mac, zero_mac, sizeof(zero_mac)) == 0)
        return false;
    kernel_message_virtual_mac(params->family, params->vrid, virtual_mac);
    if (memcmp(mac, virtual_mac, sizeof(virtual_mac)) == 0)
        return true;
    for (size_t i = 0; i < conflicts->local_macs.used_bytes; i += KERNEL_MAC_BYTES)
        if (memcmp(conflicts->local_macs.addresses + i, mac, KERNEL_MAC_BYTES) == 0)
            return true;
    return false;
}

/*
 * Returns whether this node has `address` and whether it is watched for conflicts. An address that
 * regha-net has not added yet, or cannot add, is not watched.
 */
static struct vrrp_conflict_address_location get_ownership(const struct vrrp_router *router,
                                                           const struct address *address)
{
    const struct kernel_status *status =
        vrrp_net_cache_find_status(&router->shared->view, &router->params);
    struct vrrp_conflict_address_location ownership = router->conflicts.location;

    if (address_is_same(address, &router->conflicts.advert_source))
        return (struct vrrp_conflict_address_location){.is_detection_enabled = true,
                                                       .is_on_this_node = true};
    if (!ownership.is_on_this_node)
        return ownership;
    ownership.is_detection_enabled = status && status->should_own && status->is_converged;
    if (ownership.is_detection_enabled && status->converged_ns > ownership.changed_at.ns)
        ownership.changed_at.ns = status->converged_ns;
    return ownership;
}

/*
 * Returns the conflict record for `address`, creating it if needed. Returns NULL if out of memory;
 * the next packet that claims the address retries.
 */
static struct vrrp_conflict *find_or_create_conflict(struct vrrp_router *router,
                                                     const struct address *address)
{
    struct vrrp_conflict *conflict = router->conflicts.first_conflict;

    while (conflict && !address_is_same(&conflict->claim.address, address))
        conflict = conflict->next;
    if (conflict)
        return conflict;
    conflict = calloc(1, sizeof(*conflict));
    if (conflict) {
        conflict->next = router->conflicts.first_conflict;
        router->conflicts.first_conflict = conflict;
    }
    return conflict;
}

static size_t count_watched_vips(const struct vrrp_router *router)
{
    return router->conflicts.location.is_detection_enabled ? router->params.address_count : 0;
}

/*
 * Returns the number of addresses watched for conflicts: the virtual addresses and the advert
 * source address. Watching the source detects a clone of this host. Its adverts cannot reveal it,
 * because the kernel drops IPv4 packets that have a local source address.
 */
static size_t count_watched_addresses(const struct vrrp_router *router)
{
    return count_watched_vips(router) + (router->conflicts.advert_source.family != 0);
}

static const struct address *get_watched_address(const struct vrrp_router *router,
                                                 size_t address_index)
{
    return address_index < count_watched_vips(router) ? &router->params.addresses[address_index]
                                                      : &router->conflicts.advert_source;
}

static void record_claims(const struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                          const struct claims *claims, struct monotime now)
{
    const struct kernel_link *link =
        vrrp_net_cache_find_link(&router->shared->view, router->params.interface);

    for (size_t i = 0; link && i < count_watched_addresses(router); i++) {
        const struct address *address = get_watched_address(router, i);

        for (size_t j = find_claim(claims, address);
             j < claims->count && address_is_same(&claims->entries[j].address, address); j++) {
            const struct vrrp_conflict_address_location ownership = get_ownership(router, address);
            const struct vrrp_address_claim *claim = &claims->entries[j];
            struct vrrp_conflict *conflict =
                claim->ifindex == link->ifindex &&
                        !is_own_mac(conflicts, &router->params, claim->mac)
                    ? find_or_create_conflict(router, address)
                    : NULL;

            if (conflict)
                vrrp_conflict_record_claim(conflict, &ownership, claim, conflicts->last_read_at,
                                           now);
        }
    }
}

static void log_conflict(struct vrrp_conflicts *conflicts, const struct vrrp_router *router,
                         const struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_address_claim *claim = &conflict->claim;
    const uint8_t *mac = claim->mac;
    char address[ADDRESS_TEXT_BYTES], source[ADDRESS_TEXT_BYTES] = "none";
    uint64_t suppressed_count;

    if (!log_limit_allows(&conflicts->conflict_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
        return;
    if (claim->source.family != 0)
        (void)address_format_host(&claim->source, source);
    log_warning("another host has a virtual address of ours",
                "vrouter=%s interface=%s address=%s mac=%02x:%02x:%02x:%02x:%02x:%02x "
                "source=%s held=%d times=%llu suppressed=%llu",
                router->params.name, router->params.interface,
                address_format_host(&claim->address, address), mac[0], mac[1], mac[2], mac[3],
                mac[4], mac[5], source, conflict->was_on_this_node,
                (unsigned long long)conflict->count, (unsigned long long)suppressed_count);
}

/*
 * Makes regha-net announce `address` again, by incrementing the address's serial number in the
 * desired state.
 */
static void reannounce_address(struct vrrp_router *router, const struct address *address)
{
    for (size_t i = 0; i < router->kernel_goal.address_count; i++)
        if (address_is_same(&router->kernel_goal.addresses[i], address))
            router->kernel_goal.reannounce_serials[i]++;
    router->is_kernel_goal_dirty = true;
}

static void send_probe(struct vrrp_conflicts *conflicts, const struct vrrp_router *router,
                       const struct address *address)
{
    /*
     * Probe from the physical interface. A probe from the virtual MAC address would make switches
     * forward that address's traffic to this Backup.
     */
    const struct kernel_link *link =
        vrrp_net_cache_find_link(&router->shared->view, router->params.interface);

    if (link && link->is_up)
        vrrp_arp_socket_send_probe(&conflicts->socket, link->ifindex, link->mac, address);
    conflicts->remaining_probe_budget--;
}

static void process_conflict(struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                             struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_conflict_address_location ownership =
        get_ownership(router, &conflict->claim.address);

    if (vrrp_conflict_evaluate(conflict, &ownership, now)) {
        log_conflict(conflicts, router, conflict, now);
        if (conflict->was_on_this_node)
            reannounce_address(router, &conflict->claim.address);
        router->is_status_dirty = router->shared->flush_pending = true;
    }
    if (conflict->count > 0 && ownership.is_detection_enabled &&
        conflicts->remaining_probe_budget > 0 &&
        monotime_is_deadline_reached(conflict->next_probe_at, now)) {
        send_probe(conflicts, router, &conflict->claim.address);
        if (conflicts->remaining_probe_budget > 0 && router->params.source.family == AF_INET &&
            !address_is_same(&conflict->claim.address, &router->params.source))
            send_probe(conflicts, router, &router->params.source);
        conflict->next_probe_at = MONOTIME_NEVER;
    }
}

/*
 * Probes all of the router's addresses for conflicts when that is due. With thousands of addresses,
 * the per-second probe budget spreads the probes over several seconds.
 */
static void probe_all_addresses(struct vrrp_conflicts *conflicts, struct vrrp_router *router,
                                struct monotime now)
{
    if (!monotime_is_deadline_reached(vrrp_conflict_next_probe_time(&router->conflicts), now) ||
        conflicts->remaining_probe_budget < router->params.address_count)
        return;
    for (size_t i = 0; i < router->params.address_count; i++)
        send_probe(conflicts, router, &router->params.addresses[i]);
    router->conflicts.last_probed_at = now;
}

/*
 * Updates whether this node has the router's addresses and whether they are watched for conflicts.
 * Returns whether either changed.
 */
static bool update_ownership(struct vrrp_router *router, struct monotime now)
{
    struct vrrp_conflict_address_location *ownership = &router->conflicts.location;
    const bool has_addresses = router->kernel_goal.should_own;
    const bool is_watched = has_addresses || vrrp_router_is_backup_without_active(router);

    ownership->fencing_timeout_ns = router->kernel_goal.guard_ns;
    if (is_watched == ownership->is_detection_enabled &&
        has_addresses == ownership->is_on_this_node)
        return false;
    *ownership = (struct vrrp_conflict_address_location){is_watched, has_addresses, now,
                                                         ownership->fencing_timeout_ns};
    return true;
}

/*
 * Updates the advert source address that is watched for conflicts, and returns whether it changed.
 * A source that is also a virtual address is not watched, because another node may legitimately
 * have it.
 */
static bool update_watched_source(struct vrrp_router *router)
{
    const struct vrrp_params *params = &router->params;
    const struct address previous_source = router->conflicts.advert_source;
    bool is_watched = params->source.family == AF_INET;

    for (size_t i = 0; i < params->address_count; i++)
        is_watched &= !address_is_same(&params->addresses[i], &params->source);
    router->conflicts.advert_source = is_watched ? params->source : (struct address){0};
    return is_watched ? !address_is_same(&previous_source, &params->source)
                      : previous_source.family != 0;
}

/*
 * Rebuilds the socket filter for the watched addresses. Addresses that another of our nodes has are
 * omitted, because that node's announcements are not conflicts.
 */
static void update_filter(struct vrrp_conflicts *conflicts, struct monotime now)
{
    size_t capacity = 1, count = 0;
    uint64_t suppressed_count;

    for (const struct vrrp_router *router = conflicts->routers->first; router;
         router = router->next)
        capacity += count_watched_addresses(router);
    const struct address **addresses = calloc(capacity, sizeof(*addresses));
    for (const struct vrrp_router *router = conflicts->routers->first; addresses && router;
         router = router->next)
        for (size_t i = 0; i < count_watched_addresses(router); i++)
            addresses[count++] = get_watched_address(router, i);
    conflicts->is_filter_outdated =
        !addresses || vrrp_arp_socket_set_filter(&conflicts->socket, addresses, count) < 0;
    conflicts->has_watched_addresses = count > 0;
    free(addresses);
    if (conflicts->is_filter_outdated &&
        log_limit_allows(&conflicts->failure_log_limit, FAILURE_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_warning("whether other hosts have an address of ours is not watched, trying again",
                    "addresses=%zu suppressed=%llu", count, (unsigned long long)suppressed_count);
}

void vrrp_conflicts_check(struct vrrp_conflicts *conflicts, struct monotime now)
{
    struct claims claims;
    bool has_watch_list_changed = false;

    read_claims(conflicts, &claims);
    conflicts->remaining_probe_budget = PROBES_PER_CHECK_MAX;
    for (struct vrrp_router *router = conflicts->routers->first; router; router = router->next) {
        has_watch_list_changed |= update_ownership(router, now);
        has_watch_list_changed |= update_watched_source(router);
        if (claims.count > 0)
            record_claims(conflicts, router, &claims, now);
        for (struct vrrp_conflict *conflict = router->conflicts.first_conflict; conflict;
             conflict = conflict->next)
            process_conflict(conflicts, router, conflict, now);
        probe_all_addresses(conflicts, router, now);
    }
    /*
     * Do not rebuild the filter while addresses are moving between nodes. Conflicts are ignored
     * during that time, and the takeover needs the CPU.
     */
    if (conflicts->is_filter_outdated && !has_watch_list_changed)
        update_filter(conflicts, now);
    conflicts->is_filter_outdated |= has_watch_list_changed;
    conflicts->last_read_at = now;
}

int vrrp_conflicts_open(struct vrrp_conflicts *conflicts, struct vrrp_routers *routers,
                        struct err *err)
{
    *conflicts = (struct vrrp_conflicts){.routers = routers};
    return vrrp_arp_socket_open(&conflicts->socket, err);
}

void vrrp_conflicts_close(struct vrrp_conflicts *conflicts)
{
    vrrp_arp_socket_close(&conflicts->socket);
}
