/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/reconcile.h"

#include <errno.h>

#define ADD_RATE_LIMIT_WINDOW_NS NS_PER_S

/*
 * Renewals are spread over the last quarter of their period, so that they are not all due at once.
 */
#define RENEWAL_JITTER_SLOTS          8
#define RENEWAL_JITTER_PERIOD_DIVISOR 4

/* Maximum number of temporary local routes that one call replaces with real addresses. */
#define ROUTE_REPLACEMENTS_PER_CALL_MAX 32

/* Whether this host should have an address that belongs to a virtual router. */
enum desired_presence {
    ADDRESS_SHOULD_BE_PRESENT,
    ADDRESS_SHOULD_BE_ABSENT,
    DESIRED_PRESENCE_COUNT,
};

/*
 * Collects the address changes of one comparison. If the array overflows, the next comparison is
 * due immediately.
 */
struct change_list {
    const struct net_reconciler *reconciler;
    struct net_address_change *changes;
    size_t count;
    size_t max_changes;
    struct monotime now;
    struct monotime next_reconcile_at;
    bool is_keepalive_overdue;
    /* Number of temporary local routes found so far that must be replaced with addresses. */
    size_t route_replacement_count;
};

static void schedule_next_reconcile(struct change_list *change_list, struct monotime deadline)
{
    change_list->next_reconcile_at = monotime_min(change_list->next_reconcile_at, deadline);
}

static bool uses_self_fencing(const struct net_reconciler *reconciler, uint32_t desired_index)
{
    return desired_index != NET_RECONCILE_NO_INDEX &&
           reconciler->desired_addresses[desired_index].has_self_fencing;
}

static uint32_t address_lifetime_s(const struct net_reconciler *reconciler, uint32_t desired_index)
{
    return uses_self_fencing(reconciler, desired_index)
               ? NET_SELF_FENCING_ADDRESS_LIFETIME_S *
                     net_reconcile_lifetime_multiplier(reconciler->desired_address_count)
               : NET_ADDRESS_LIFETIME_S;
}

static void append_change(struct change_list *change_list, enum net_address_change_kind kind,
                          const struct net_observed_address *entry, uint32_t desired_index)
{
    if (change_list->count == change_list->max_changes) {
        schedule_next_reconcile(change_list, change_list->now);
        return;
    }
    change_list->changes[change_list->count++] = (struct net_address_change){
        .kind = kind,
        .ifindex = entry->ifindex,
        .address = entry->address,
        .desired_index = desired_index,
        .valid_lifetime_s = kind == NET_CHANGE_REMOVE_ADDRESS
                                ? 0
                                : address_lifetime_s(change_list->reconciler, desired_index),
        .has_placeholder_route = entry->is_placeholder_route,
    };
}

/*
 * Returns the value to store in an address's `desired_presence_stamp`. It encodes the desired
 * presence and the number of the current comparison, so stamps from earlier comparisons never match
 * and need no clearing.
 */
static uint32_t current_presence_stamp(const struct net_reconciler *reconciler,
                                       enum desired_presence desired_presence)
{
    return reconciler->comparison_count * DESIRED_PRESENCE_COUNT + (uint32_t)desired_presence;
}

/*
 * Returns the earliest time at which the address may be added. This limits the rate if another
 * program keeps removing it.
 */
static struct monotime earliest_add_time(struct net_desired_address *desired_address,
                                         struct monotime now)
{
    if (monotime_is_deadline_reached(
            monotime_add(desired_address->add_rate_window_started_at, ADD_RATE_LIMIT_WINDOW_NS),
            now)) {
        desired_address->add_rate_window_started_at = now;
        desired_address->adds_in_rate_window = 0;
    }
    if (desired_address->adds_in_rate_window >= NET_ADDRESS_ADDS_PER_SECOND_MAX)
        return monotime_add(desired_address->add_rate_window_started_at, ADD_RATE_LIMIT_WINDOW_NS);
    return desired_address->retry_not_before;
}

/*
 * Returns an existing IPv6 address that must be removed before the desired one can be added, or
 * NULL.
 *
 * The kernel keeps only one instance of an IPv6 address. Adding it again updates the lifetime, but
 * does not change the prefix length or clear a failed duplicate address detection (see
 * inet6_addr_modify() in Linux).
 */
static struct net_observed_address *
find_conflicting_ipv6_address(const struct net_reconciler *reconciler,
                              const struct net_desired_address *desired_address)
{
    struct net_observed_address *entry =
        desired_address->address.family == AF_INET6
            ? net_observed_find_next_address(reconciler->observed, desired_address->ifindex,
                                             &desired_address->address, NULL)
            : NULL;

    if (!entry || (entry->is_usable_as_source &&
                   entry->address.prefix_bits == desired_address->address.prefix_bits))
        return NULL;
    return entry;
}

static void request_address_add(struct net_desired_address *desired_address, uint32_t desired_index,
                                struct change_list *change_list)
{
    const struct net_observed_address missing_entry = {.ifindex = desired_address->ifindex,
                                                       .address = desired_address->address};
    struct net_observed_address *conflicting_entry =
        find_conflicting_ipv6_address(change_list->reconciler, desired_address);
    const struct monotime earliest_add_at = earliest_add_time(desired_address, change_list->now);

    if (!monotime_is_deadline_reached(earliest_add_at, change_list->now)) {
        schedule_next_reconcile(change_list, earliest_add_at);
        return;
    }
    if (!conflicting_entry) {
        append_change(change_list, NET_CHANGE_ADD_ADDRESS, &missing_entry, desired_index);
        return;
    }
    conflicting_entry->desired_presence_stamp =
        current_presence_stamp(change_list->reconciler, ADDRESS_SHOULD_BE_ABSENT);
    /* The kernel's event for this removal triggers the next comparison, which adds the address. */
    append_change(change_list, NET_CHANGE_REMOVE_ADDRESS, conflicting_entry, desired_index);
}

/*
 * Handles an address that this host should have, and requests it if it is missing. If regha added
 * the same address with another prefix length, that entry is skipped here and later removed as a
 * leftover.
 */
static void ensure_address_present(struct net_reconciler *reconciler, uint32_t desired_index,
                                   struct change_list *change_list)
{
    struct net_desired_address *desired_address = &reconciler->desired_addresses[desired_index];
    struct net_observed_address *entry = NULL;
    bool is_present = false;

    if (desired_address->ifindex == 0) {
        desired_address->error = ENODEV;
        return;
    }
    while ((entry = net_observed_find_next_address(reconciler->observed, desired_address->ifindex,
                                                   &desired_address->address, entry)) != NULL) {
        const bool has_same_prefix =
            entry->address.prefix_bits == desired_address->address.prefix_bits;

        if (entry->is_added_by_regha && !has_same_prefix)
            continue;
        entry->desired_presence_stamp =
            current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_PRESENT);
        entry->desired_address_index = desired_index;
        is_present |= entry->is_added_by_regha;
    }
    if (is_present)
        desired_address->was_present = true;
    /*
     * Without keepalives from regha-vrrp the address was not renewed, so it has expired. Do not
     * blame another program.
     */
    else if (change_list->is_keepalive_overdue)
        desired_address->was_present = false;
    else
        request_address_add(desired_address, desired_index, change_list);
}

/*
 * If more addresses are missing than fit in one batch, adds local routes for them first. A local
 * route also makes the host accept the traffic, and is much faster to add; see address/route.h.
 */
static void convert_adds_to_placeholder_routes(struct net_reconciler *reconciler,
                                               const struct change_list *change_list)
{
    reconciler->use_placeholder_routes =
        change_list->count > 0 &&
        (change_list->count == change_list->max_changes || reconciler->use_placeholder_routes);
    for (size_t i = 0; reconciler->use_placeholder_routes && i < change_list->count; i++) {
        struct net_address_change *change = &change_list->changes[i];

        /*
         * If another program has already added the address, no temporary route is needed: the
         * address is replaced directly.
         */
        if (reconciler->desired_addresses[change->desired_index].allows_placeholder_route &&
            net_observed_find_address(reconciler->observed, change->ifindex, &change->address) ==
                NULL)
            change->kind = NET_CHANGE_ADD_PLACEHOLDER_ROUTE;
    }
}

static void ensure_address_absent(struct net_reconciler *reconciler, uint32_t desired_index,
                                  struct change_list *change_list)
{
    struct net_desired_address *desired_address = &reconciler->desired_addresses[desired_index];
    struct net_observed_address *entry = NULL;
    bool is_still_present = false;

    while ((entry = net_observed_find_next_address(reconciler->observed, desired_address->ifindex,
                                                   &desired_address->address, entry)) != NULL) {
        if (entry->desired_presence_stamp ==
            current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_PRESENT))
            continue;
        entry->desired_presence_stamp =
            current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_ABSENT);
        is_still_present |= entry->is_added_by_regha;
        if (!entry->is_added_by_regha)
            continue;
        if (monotime_is_deadline_reached(desired_address->retry_not_before, change_list->now))
            append_change(change_list, NET_CHANGE_REMOVE_ADDRESS, entry, desired_index);
        else
            schedule_next_reconcile(change_list, desired_address->retry_not_before);
    }
    if (!is_still_present) {
        desired_address->error = 0;
        desired_address->was_present = false;
    }
}

static int64_t renewal_period_ns(const struct net_reconciler *reconciler, uint32_t desired_index)
{
    return uses_self_fencing(reconciler, desired_index)
               ? NET_SELF_FENCING_ADDRESS_RENEWAL_NS *
                     net_reconcile_lifetime_multiplier(reconciler->desired_address_count)
               : NET_ADDRESS_RENEW_INTERVAL_NS;
}

static int64_t renewal_jitter_slot_ns(const struct net_reconciler *reconciler,
                                      uint32_t desired_index)
{
    return renewal_period_ns(reconciler, desired_index) / RENEWAL_JITTER_PERIOD_DIVISOR /
           RENEWAL_JITTER_SLOTS;
}

/*
 * Returns the time at which to renew the address's lifetime. The renewal is due soon if the
 * lifetime must change, for example because self-fencing was enabled or disabled.
 */
static struct monotime next_renewal_time(const struct net_reconciler *reconciler,
                                         const struct net_observed_address *entry,
                                         uint32_t desired_index)
{
    const uint32_t desired_lifetime_s = address_lifetime_s(reconciler, desired_index);
    const int64_t jitter_slots = entry->insertion_order % RENEWAL_JITTER_SLOTS;

    /* Allow a difference of one second, because the kernel rounds lifetimes. */
    if (entry->valid_lifetime_s > desired_lifetime_s ||
        entry->valid_lifetime_s + 1 < desired_lifetime_s)
        return monotime_add(entry->last_event_at, NET_RECONCILE_RETRY_DELAY_NS);
    return monotime_add(entry->last_event_at,
                        renewal_period_ns(reconciler, desired_index) -
                            jitter_slots * renewal_jitter_slot_ns(reconciler, desired_index));
}

static void renew_lifetime_if_due(const struct net_observed_address *entry, uint32_t desired_index,
                                  struct change_list *change_list)
{
    const struct monotime renewal_due_at =
        next_renewal_time(change_list->reconciler, entry, desired_index);
    /* Addresses that are due soon are renewed early, to save wake-ups. */
    const struct monotime early_renewal_cutoff = monotime_add(
        change_list->now, renewal_jitter_slot_ns(change_list->reconciler, desired_index));

    if (!monotime_is_deadline_reached(entry->renew_not_before, change_list->now))
        schedule_next_reconcile(change_list, entry->renew_not_before);
    else if (monotime_is_deadline_reached(renewal_due_at, early_renewal_cutoff))
        append_change(change_list, NET_CHANGE_RENEW_ADDRESS_LIFETIME, entry, desired_index);
    else
        schedule_next_reconcile(change_list, renewal_due_at);
}

/*
 * Replaces a temporary local route with the real address. Only a few are replaced per call, because
 * each takes the kernel 0.1 ms and delays announcements.
 */
static void replace_placeholder_route(const struct net_observed_address *entry,
                                      struct change_list *change_list)
{
    if (change_list->route_replacement_count++ < ROUTE_REPLACEMENTS_PER_CALL_MAX)
        append_change(change_list, NET_CHANGE_ADD_ADDRESS, entry, entry->desired_address_index);
    else
        schedule_next_reconcile(change_list, change_list->now);
}

static void reconcile_observed_address(const struct net_reconciler *reconciler,
                                       const struct net_observed_address *entry,
                                       struct change_list *change_list)
{
    if (entry->desired_presence_stamp ==
            current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_PRESENT) &&
        entry->is_placeholder_route)
        replace_placeholder_route(entry, change_list);
    else if (entry->desired_presence_stamp ==
             current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_PRESENT))
        renew_lifetime_if_due(entry, entry->desired_address_index, change_list);
    else if (!reconciler->has_complete_desired_state)
        renew_lifetime_if_due(entry, NET_RECONCILE_NO_INDEX, change_list);
    else if (entry->desired_presence_stamp ==
             current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_ABSENT))
        return;
    else if (monotime_is_deadline_reached(reconciler->leftover_removal_retry_at, change_list->now))
        append_change(change_list, NET_CHANGE_REMOVE_ADDRESS, entry, NET_RECONCILE_NO_INDEX);
    else
        schedule_next_reconcile(change_list, reconciler->leftover_removal_retry_at);
}

/*
 * Renews or removes the addresses that regha added. The scan resumes where the previous call ran
 * out of output space, because always starting at slot 0 could starve the last addresses on a busy
 * machine.
 */
static void reconcile_observed_addresses(struct net_reconciler *reconciler,
                                         struct change_list *change_list)
{
    const struct net_observed_addresses *observed = reconciler->observed;
    const size_t first_slot = reconciler->scan_start_slot;

    for (size_t scanned_count = 0; scanned_count < observed->slot_count; scanned_count++) {
        const size_t slot = (first_slot + scanned_count) & (observed->slot_count - 1);

        if (observed->entries[slot].ifindex == 0 || !observed->entries[slot].is_added_by_regha)
            continue;
        if (change_list->count < change_list->max_changes)
            reconciler->scan_start_slot = slot + 1;
        reconcile_observed_address(reconciler, &observed->entries[slot], change_list);
    }
}

static void reconcile_desired_addresses(struct net_reconciler *reconciler,
                                        struct change_list *change_list)
{
    reconciler->comparison_count =
        (reconciler->comparison_count + 1) % (UINT32_MAX / DESIRED_PRESENCE_COUNT);
    for (uint32_t i = 0; i < reconciler->desired_address_count; i++)
        if (reconciler->desired_addresses[i].should_be_present)
            ensure_address_present(reconciler, i, change_list);
    convert_adds_to_placeholder_routes(reconciler, change_list);
    for (uint32_t i = 0; i < reconciler->desired_address_count; i++)
        if (!reconciler->desired_addresses[i].should_be_present)
            ensure_address_absent(reconciler, i, change_list);
    reconciler->is_converged = !change_list->is_keepalive_overdue && change_list->count == 0 &&
                               change_list->next_reconcile_at.ns == MONOTIME_NEVER.ns;
}

size_t net_reconcile_compute_changes(struct net_reconciler *reconciler, struct monotime now,
                                     struct net_address_change *changes, size_t max_changes,
                                     struct monotime *ret_next_reconcile_at)
{
    const bool is_keepalive_overdue =
        monotime_is_deadline_reached(reconciler->keepalive_deadline, now);
    /*
     * Without keepalives from regha-vrrp no changes are allowed. The comparison still runs, because
     * net_reconcile_is_virtual_address() needs its result.
     */
    struct change_list change_list = {.reconciler = reconciler,
                                      .changes = changes,
                                      .max_changes = is_keepalive_overdue ? 0 : max_changes,
                                      .now = now,
                                      .next_reconcile_at = MONOTIME_NEVER,
                                      .is_keepalive_overdue = is_keepalive_overdue};

    if (is_keepalive_overdue || !reconciler->were_all_events_renewals || !reconciler->is_converged)
        reconcile_desired_addresses(reconciler, &change_list);
    reconciler->were_all_events_renewals = false;
    reconcile_observed_addresses(reconciler, &change_list);
    *ret_next_reconcile_at = is_keepalive_overdue ? MONOTIME_NEVER
                                                  : monotime_min(change_list.next_reconcile_at,
                                                                 reconciler->keepalive_deadline);
    return change_list.count;
}

/*
 * Records an added route or IPv6 address in `observed` without waiting for the kernel's event.
 * Route events are not subscribed to, and the event for an IPv6 address arrives only after the
 * reply. Without this record the address would appear to have been removed, and would be added
 * again instead of announced.
 */
static void record_added_address(struct net_reconciler *reconciler,
                                 const struct net_address_change *change, struct monotime now)
{
    const struct net_observed_address entry = {
        .ifindex = change->ifindex,
        .address = change->address,
        .is_added_by_regha = true,
        .is_usable_as_source = true,
        .last_event_at = now,
        .valid_lifetime_s = change->valid_lifetime_s,
        .is_placeholder_route = change->kind == NET_CHANGE_ADD_PLACEHOLDER_ROUTE,
    };

    if ((change->address.family == AF_INET6 || entry.is_placeholder_route) &&
        net_observed_find_address(reconciler->observed, change->ifindex, &change->address) == NULL)
        /* Ignore a full table; it grows when the kernel's event for the address arrives. */
        (void)net_observed_upsert_address(reconciler->observed, &entry);
}

static enum net_address_change_result handle_add_result(struct net_reconciler *reconciler,
                                                        const struct net_address_change *change,
                                                        int error, struct monotime now)
{
    struct net_desired_address *desired_address =
        &reconciler->desired_addresses[change->desired_index];
    const bool is_readded_after_loss = desired_address->was_present;

    desired_address->adds_in_rate_window++;
    desired_address->error = error;
    if (error != 0) {
        desired_address->retry_not_before = monotime_add(now, NET_RECONCILE_RETRY_DELAY_NS);
        return NET_ADDRESS_CHANGE_FAILED;
    }
    desired_address->was_present = true;
    record_added_address(reconciler, change, now);
    return is_readded_after_loss ? NET_ADDRESS_READDED_AFTER_LOSS : NET_ADDRESS_ADDED;
}

/*
 * Handles the reply to replacing a temporary route with its address. The route is gone afterwards,
 * even if adding the address failed.
 */
static enum net_address_change_result
handle_route_replacement_result(struct net_reconciler *reconciler,
                                const struct net_address_change *change, int error,
                                struct monotime now)
{
    struct net_observed_address *entry =
        net_observed_find_address(reconciler->observed, change->ifindex, &change->address);

    if (error != 0) {
        net_observed_remove_address(reconciler->observed, change->ifindex, &change->address);
        return handle_add_result(reconciler, change, error, now);
    }
    if (entry != NULL && entry->is_placeholder_route) {
        entry->is_placeholder_route = false;
        entry->last_event_at = now;
        entry->valid_lifetime_s = change->valid_lifetime_s;
    }
    return NET_ADDRESS_LIFETIME_RENEWED;
}

/*
 * Handles the reply to a removal. The caller must read the kernel's removal event before the next
 * comparison, which would otherwise request the removal again.
 */
static enum net_address_change_result handle_remove_result(struct net_reconciler *reconciler,
                                                           const struct net_address_change *change,
                                                           int error, struct monotime now)
{
    struct net_desired_address *desired_address =
        change->desired_index == NET_RECONCILE_NO_INDEX
            ? NULL
            : &reconciler->desired_addresses[change->desired_index];
    const struct monotime retry_at = monotime_add(now, NET_RECONCILE_RETRY_DELAY_NS);
    bool was_added_by_this_process = false;

    if (error == EADDRNOTAVAIL || error == ENODEV ||
        (change->has_placeholder_route && error == ESRCH))
        error = 0; /* Already gone, which is the desired result. */
    if (change->has_placeholder_route && error == 0)
        net_observed_remove_address(reconciler->observed, change->ifindex, &change->address);
    if (desired_address == NULL && error != 0)
        reconciler->leftover_removal_retry_at = retry_at;
    if (desired_address != NULL) {
        was_added_by_this_process = desired_address->was_present;
        desired_address->error = error;
        desired_address->retry_not_before = error == 0 ? now : retry_at;
        desired_address->was_present = false;
    }
    if (error != 0)
        return NET_ADDRESS_CHANGE_FAILED;
    return was_added_by_this_process ? NET_ADDRESS_REMOVED : NET_ADDRESS_LEFTOVER_REMOVED;
}

static enum net_address_change_result handle_renew_result(struct net_reconciler *reconciler,
                                                          const struct net_address_change *change,
                                                          int error, struct monotime now)
{
    struct net_observed_address *entry =
        net_observed_find_address(reconciler->observed, change->ifindex, &change->address);

    if (entry != NULL && error == 0) {
        /* Update the entry now, because the kernel's event arrives later. */
        entry->last_event_at = now;
        entry->valid_lifetime_s = change->valid_lifetime_s;
    } else if (entry != NULL) {
        entry->renew_not_before = monotime_add(now, NET_RECONCILE_RETRY_DELAY_NS);
    }
    if (change->desired_index != NET_RECONCILE_NO_INDEX)
        reconciler->desired_addresses[change->desired_index].error = error;
    return error == 0 ? NET_ADDRESS_LIFETIME_RENEWED : NET_ADDRESS_CHANGE_FAILED;
}

enum net_address_change_result net_reconcile_handle_reply(struct net_reconciler *reconciler,
                                                          const struct net_address_change *change,
                                                          int error, struct monotime now)
{
    switch (change->kind) {
    case NET_CHANGE_ADD_ADDRESS:
        return change->has_placeholder_route
                   ? handle_route_replacement_result(reconciler, change, error, now)
                   : handle_add_result(reconciler, change, error, now);
    case NET_CHANGE_ADD_PLACEHOLDER_ROUTE:
        return handle_add_result(reconciler, change, error, now);
    case NET_CHANGE_RENEW_ADDRESS_LIFETIME:
        return handle_renew_result(reconciler, change, error, now);
    case NET_CHANGE_REMOVE_ADDRESS:
        return handle_remove_result(reconciler, change, error, now);
    }
    return NET_ADDRESS_CHANGE_FAILED;
}

bool net_reconcile_is_address_present(const struct net_reconciler *reconciler,
                                      const struct net_desired_address *desired_address)
{
    return net_observed_find_next_address(reconciler->observed, desired_address->ifindex,
                                          &desired_address->address, NULL) != NULL;
}

bool net_reconcile_is_in_desired_state(const struct net_reconciler *reconciler,
                                       const struct net_desired_address *desired_address)
{
    const struct net_observed_address *entry = net_observed_find_address(
        reconciler->observed, desired_address->ifindex, &desired_address->address);

    if (desired_address->should_be_present)
        return entry != NULL && entry->is_added_by_regha;
    return !net_reconcile_is_address_present(reconciler, desired_address);
}

bool net_reconcile_is_virtual_address(const struct net_reconciler *reconciler,
                                      const struct net_observed_address *entry)
{
    return entry->is_added_by_regha ||
           entry->desired_presence_stamp ==
               current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_PRESENT) ||
           entry->desired_presence_stamp ==
               current_presence_stamp(reconciler, ADDRESS_SHOULD_BE_ABSENT);
}
