/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict/conflicts.h"

#include <stdlib.h>

/*
 * Limit on address probes per second. The socket can queue this many replies, and sending this many
 * does not delay adverts.
 */
#define CONFLICT_PROBES_PER_CHECK_MAX VRRP_ARP_SOCKET_BATCH_SIZE
#define FAILURE_LOG_INTERVAL_NS       NS_PER_S
#define LOG_INTERVAL_NS               (60 * NS_PER_S)

/*
 * The address claims (ARP packets and Neighbor Advertisements) of the last second, sorted by
 * address.
 */
struct address_claims {
    struct vrrp_address_claim entries[2 * VRRP_ARP_SOCKET_BATCH_SIZE];
    size_t count;
};

static int compare_addresses(const struct address *left, const struct address *right)
{
    return left->family != right->family
               ? left->family - right->family
               : memcmp(left->bytes, right->bytes, address_size_bytes(left));
}

static int compare_claimed_addresses(const void *left, const void *right)
{
    return compare_addresses(&((const struct vrrp_address_claim *)left)->address,
                             &((const struct vrrp_address_claim *)right)->address);
}

static void read_address_claims(const struct vrrp_conflict_monitor *monitor,
                                struct address_claims *address_claims)
{
    address_claims->count =
        monitor->has_watched_addresses
            ? vrrp_arp_socket_read_address_claims(&monitor->socket, address_claims->entries)
            : 0;
    qsort(address_claims->entries, address_claims->count, sizeof(address_claims->entries[0]),
          compare_claimed_addresses);
}

/*
 * Returns the index of the first received ARP packet or Neighbor Advertisement whose address is not
 * less than `address`.
 */
static size_t find_first_address_claim(const struct address_claims *address_claims,
                                       const struct address *address)
{
    size_t first = 0, end = address_claims->count;

    while (first < end) {
        const size_t middle = first + (end - first) / 2;

        if (compare_addresses(&address_claims->entries[middle].address, address) < 0)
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
static bool is_own_mac(const struct vrrp_conflict_monitor *monitor,
                       const struct vrrp_params *params, const uint8_t mac[NET_MAC_BYTES])
{
    static const uint8_t zero_mac[NET_MAC_BYTES];
    uint8_t virtual_mac[NET_MAC_BYTES];

    if (memcmp(mac, zero_mac, sizeof(zero_mac)) == 0)
        return false;
    net_message_get_virtual_mac(params->family, params->vrid, virtual_mac);
    if (memcmp(mac, virtual_mac, sizeof(virtual_mac)) == 0)
        return true;
    for (size_t i = 0; i < monitor->local_macs.used_bytes; i += NET_MAC_BYTES)
        if (memcmp(monitor->local_macs.addresses + i, mac, NET_MAC_BYTES) == 0)
            return true;
    return false;
}

/*
 * Returns whether this node has `address` and whether it is watched for conflicts. An address that
 * regha-net has not added yet, or cannot add, is not watched.
 */
static struct vrrp_conflict_address_ownership
get_address_ownership(const struct vrrp_router *router, const struct address *address)
{
    const struct net_status *status =
        vrrp_net_cache_find_address_status(&router->context->net_cache, &router->params);
    struct vrrp_conflict_address_ownership ownership = router->conflict_detector.ownership;

    if (address_is_same(address, &router->conflict_detector.advert_source_address))
        return (struct vrrp_conflict_address_ownership){.is_detection_enabled = true,
                                                        .is_owned_by_this_node = true};
    if (!ownership.is_owned_by_this_node)
        return ownership;
    ownership.is_detection_enabled = status && status->should_own_addresses && status->is_converged;
    if (ownership.is_detection_enabled && status->converged_at_ns > ownership.changed_at.ns)
        ownership.changed_at.ns = status->converged_at_ns;
    return ownership;
}

/*
 * Returns the conflict record for `address`, creating it if needed. Returns NULL if out of memory;
 * the next packet that claims the address retries.
 */
static struct vrrp_conflict *find_or_create_conflict(struct vrrp_router *router,
                                                     const struct address *address)
{
    struct vrrp_conflict *conflict = router->conflict_detector.first_conflict;

    while (conflict && !address_is_same(&conflict->claim.address, address))
        conflict = conflict->next;
    if (conflict)
        return conflict;
    conflict = calloc(1, sizeof(*conflict));
    if (conflict) {
        conflict->next = router->conflict_detector.first_conflict;
        router->conflict_detector.first_conflict = conflict;
    }
    return conflict;
}

static size_t count_watched_vips(const struct vrrp_router *router)
{
    return router->conflict_detector.ownership.is_detection_enabled ? router->params.address_count
                                                                    : 0;
}

/*
 * Returns the number of addresses watched for conflicts: the virtual addresses and the advert
 * source address. Watching the source detects a clone of this host. Its adverts cannot reveal it,
 * because the kernel drops IPv4 packets that have a local source address.
 */
static size_t count_watched_addresses(const struct vrrp_router *router)
{
    return count_watched_vips(router) +
           (router->conflict_detector.advert_source_address.family != 0);
}

static const struct address *get_watched_address(const struct vrrp_router *router,
                                                 size_t address_index)
{
    return address_index < count_watched_vips(router)
               ? &router->params.addresses[address_index]
               : &router->conflict_detector.advert_source_address;
}

static void record_address_claims(const struct vrrp_conflict_monitor *monitor,
                                  struct vrrp_router *router,
                                  const struct address_claims *address_claims, struct monotime now)
{
    const struct net_link *link =
        vrrp_net_cache_find_link(&router->context->net_cache, router->params.interface);

    for (size_t i = 0; link && i < count_watched_addresses(router); i++) {
        const struct address *address = get_watched_address(router, i);

        for (size_t j = find_first_address_claim(address_claims, address);
             j < address_claims->count &&
             address_is_same(&address_claims->entries[j].address, address);
             j++) {
            const struct vrrp_conflict_address_ownership ownership =
                get_address_ownership(router, address);
            const struct vrrp_address_claim *claim = &address_claims->entries[j];
            struct vrrp_conflict *conflict =
                claim->ifindex == link->ifindex && !is_own_mac(monitor, &router->params, claim->mac)
                    ? find_or_create_conflict(router, address)
                    : NULL;

            if (conflict)
                vrrp_conflict_record_claim(conflict, &ownership, claim, monitor->last_read_at, now);
        }
    }
}

static void log_conflict(struct vrrp_conflict_monitor *monitor, const struct vrrp_router *router,
                         const struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_address_claim *claim = &conflict->claim;
    const uint8_t *mac = claim->mac;
    char address[ADDRESS_TEXT_BYTES], source[ADDRESS_TEXT_BYTES] = "none";

    if (claim->source.family != 0)
        (void)address_format_host(&claim->source, source);
    log_limited(LOG_LEVEL_WARNING, &monitor->conflict_log_limit, LOG_INTERVAL_NS, now,
                "address conflict: another host is using a VIP" LOG_ID(
                    "another host has a virtual address of ours"),
                "vrouter=%s interface=%s address=%s mac=%02x:%02x:%02x:%02x:%02x:%02x "
                "source=%s held=%d times=%llu",
                router->params.name, router->params.interface,
                address_format_host(&claim->address, address), mac[0], mac[1], mac[2], mac[3],
                mac[4], mac[5], source, conflict->was_owned_by_this_node,
                (unsigned long long)conflict->count);
}

/*
 * Makes regha-net announce `address` again, by incrementing the address's serial number in the
 * desired state.
 */
static void reannounce_address(struct vrrp_router *router, const struct address *address)
{
    for (size_t i = 0; i < router->address_desired_state.address_count; i++)
        if (address_is_same(&router->address_desired_state.addresses[i], address))
            router->address_desired_state.reannounce_counters[i]++;
    router->is_address_desired_state_dirty = true;
}

static void send_conflict_probe(struct vrrp_conflict_monitor *monitor,
                                const struct vrrp_router *router, const struct address *address)
{
    /*
     * Probe from the physical interface. A probe from the virtual MAC address would make switches
     * forward that address's traffic to this Backup.
     */
    const struct net_link *link =
        vrrp_net_cache_find_link(&router->context->net_cache, router->params.interface);

    if (link && link->is_up)
        vrrp_arp_socket_send_probe(&monitor->socket, link->ifindex, link->mac, address);
    monitor->remaining_probe_budget--;
}

static void process_conflict(struct vrrp_conflict_monitor *monitor, struct vrrp_router *router,
                             struct vrrp_conflict *conflict, struct monotime now)
{
    const struct vrrp_conflict_address_ownership ownership =
        get_address_ownership(router, &conflict->claim.address);

    if (vrrp_conflict_evaluate_claim(conflict, &ownership, now)) {
        log_conflict(monitor, router, conflict, now);
        if (conflict->was_owned_by_this_node)
            reannounce_address(router, &conflict->claim.address);
        router->is_status_dirty = router->context->has_pending_messages = true;
    }
    if (conflict->count > 0 && ownership.is_detection_enabled &&
        monitor->remaining_probe_budget > 0 &&
        monotime_is_deadline_reached(conflict->next_probe_at, now)) {
        send_conflict_probe(monitor, router, &conflict->claim.address);
        if (monitor->remaining_probe_budget > 0 && router->params.source.family == AF_INET &&
            !address_is_same(&conflict->claim.address, &router->params.source))
            send_conflict_probe(monitor, router, &router->params.source);
        conflict->next_probe_at = MONOTIME_NEVER;
    }
}

/*
 * Probes all of the router's addresses for conflicts when that is due. With thousands of addresses,
 * the per-second probe budget spreads the probes over several seconds.
 */
static void probe_all_addresses(struct vrrp_conflict_monitor *monitor, struct vrrp_router *router,
                                struct monotime now)
{
    if (!monotime_is_deadline_reached(vrrp_conflict_next_probe_time(&router->conflict_detector),
                                      now) ||
        monitor->remaining_probe_budget < router->params.address_count)
        return;
    for (size_t i = 0; i < router->params.address_count; i++)
        send_conflict_probe(monitor, router, &router->params.addresses[i]);
    router->conflict_detector.last_probed_at = now;
}

/*
 * Updates whether this node has the router's addresses and whether they are watched for conflicts.
 * Returns whether either changed.
 */
static bool update_address_ownership(struct vrrp_router *router, struct monotime now)
{
    struct vrrp_conflict_address_ownership *ownership = &router->conflict_detector.ownership;
    const bool has_addresses = router->address_desired_state.should_own_addresses;
    const bool is_watched = has_addresses || vrrp_router_is_backup_without_active(router);

    ownership->fencing_timeout_ns = router->address_desired_state.fencing_timeout_ns;
    if (is_watched == ownership->is_detection_enabled &&
        has_addresses == ownership->is_owned_by_this_node)
        return false;
    *ownership = (struct vrrp_conflict_address_ownership){is_watched, has_addresses, now,
                                                          ownership->fencing_timeout_ns};
    return true;
}

/*
 * Updates the advert source address that is watched for conflicts, and returns whether it changed.
 * A source that is also a virtual address is not watched, because another node may legitimately
 * have it.
 */
static bool update_watched_advert_source(struct vrrp_router *router)
{
    const struct vrrp_params *params = &router->params;
    const struct address previous_source = router->conflict_detector.advert_source_address;
    bool is_watched = params->source.family == AF_INET;

    for (size_t i = 0; i < params->address_count; i++)
        is_watched &= !address_is_same(&params->addresses[i], &params->source);
    router->conflict_detector.advert_source_address =
        is_watched ? params->source : (struct address){0};
    return is_watched ? !address_is_same(&previous_source, &params->source)
                      : previous_source.family != 0;
}

/*
 * Rebuilds the socket filter for the watched addresses. Addresses that another of our nodes has are
 * omitted, because that node's announcements are not conflicts.
 */
static void update_filter(struct vrrp_conflict_monitor *monitor, struct monotime now)
{
    size_t capacity = 1, count = 0;

    for (const struct vrrp_router *router = monitor->routers->first_router; router;
         router = router->next)
        capacity += count_watched_addresses(router);
    const struct address **addresses = calloc(capacity, sizeof(*addresses));
    for (const struct vrrp_router *router = monitor->routers->first_router; addresses && router;
         router = router->next)
        for (size_t i = 0; i < count_watched_addresses(router); i++)
            addresses[count++] = get_watched_address(router, i);
    monitor->is_filter_outdated =
        !addresses || vrrp_arp_socket_set_filter(&monitor->socket, addresses, count) < 0;
    monitor->has_watched_addresses = count > 0;
    free(addresses);
    if (monitor->is_filter_outdated)
        log_limited(LOG_LEVEL_WARNING, &monitor->failure_log_limit, FAILURE_LOG_INTERVAL_NS, now,
                    "cannot monitor the VIPs for address conflicts, retrying", "addresses=%zu",
                    count);
}

void vrrp_conflicts_check(struct vrrp_conflict_monitor *monitor, struct monotime now)
{
    struct address_claims address_claims;
    bool has_watch_list_changed = false;

    read_address_claims(monitor, &address_claims);
    monitor->remaining_probe_budget = CONFLICT_PROBES_PER_CHECK_MAX;
    for (struct vrrp_router *router = monitor->routers->first_router; router;
         router = router->next) {
        has_watch_list_changed |= update_address_ownership(router, now);
        has_watch_list_changed |= update_watched_advert_source(router);
        if (address_claims.count > 0)
            record_address_claims(monitor, router, &address_claims, now);
        for (struct vrrp_conflict *conflict = router->conflict_detector.first_conflict; conflict;
             conflict = conflict->next)
            process_conflict(monitor, router, conflict, now);
        probe_all_addresses(monitor, router, now);
    }
    /*
     * Do not rebuild the filter while addresses are moving between nodes. Conflicts are ignored
     * during that time, and the takeover needs the CPU.
     */
    if (monitor->is_filter_outdated && !has_watch_list_changed)
        update_filter(monitor, now);
    monitor->is_filter_outdated |= has_watch_list_changed;
    monitor->last_read_at = now;
}
