/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/address/reconcile.h"

#include <errno.h>

#define ADD_WINDOW_NS NS_PER_S

/*
 * Renewals are spread over the last quarter of their period, so that they are not all due at once.
 */
#define SPREAD_SLOTS   8
#define SPREAD_DIVISOR 4

/* Maximum number of temporary local routes that one call replaces with real addresses. */
#define REPLACEMENTS_MAX 32

/*
 * Marks for observed addresses that belong to a virtual router: whether this host should have them
 * or not.
 */
enum mark_kind {
    MARK_DESIRED,
    MARK_UNDESIRED,
    MARK_KIND_COUNT,
};

/*
 * Collects the address changes of one comparison. If the array overflows, the next comparison is
 * due immediately.
 */
struct output {
    const struct kernel_reconcile *reconcile;
    struct kernel_change *changes;
    size_t count;
    size_t max;
    struct monotime now;
    struct monotime next;
    bool is_orphaned;
    /* Number of temporary local routes found so far that must be replaced with addresses. */
    size_t replacement_count;
};

static void schedule_next_call(struct output *output, struct monotime deadline)
{
    output->next = monotime_min(output->next, deadline);
}

static bool is_guarded(const struct kernel_reconcile *reconcile, uint32_t desired_index)
{
    return desired_index != KERNEL_RECONCILE_NO_INDEX &&
           reconcile->desired_addresses[desired_index].guarded;
}

static uint32_t valid_s(const struct kernel_reconcile *reconcile, uint32_t desired_index)
{
    return is_guarded(reconcile, desired_index)
               ? KERNEL_RECONCILE_GUARDED_VALID_S *
                     kernel_reconcile_lifetime_factor(reconcile->desired_count)
               : KERNEL_RECONCILE_VALID_S;
}

static void emit_change(struct output *output, enum kernel_change_kind kind,
                        const struct kernel_observed_entry *entry, uint32_t desired_index)
{
    if (output->count == output->max) {
        schedule_next_call(output, output->now);
        return;
    }
    output->changes[output->count++] = (struct kernel_change){
        .kind = kind,
        .ifindex = entry->ifindex,
        .address = entry->address,
        .desired_index = desired_index,
        .valid_s = kind == KERNEL_CHANGE_REMOVE ? 0 : valid_s(output->reconcile, desired_index),
        .has_placeholder = entry->is_placeholder,
    };
}

/*
 * Returns the mark value for the current comparison. It differs in each comparison, so that old
 * marks need not be cleared.
 */
static uint32_t current_mark(const struct kernel_reconcile *reconcile, enum mark_kind mark_kind)
{
    return reconcile->round * MARK_KIND_COUNT + (uint32_t)mark_kind;
}

/*
 * Returns the earliest time at which the address may be added. This limits the rate if another
 * program keeps removing it.
 */
static struct monotime earliest_add_time(struct kernel_desired_address *desired_address,
                                         struct monotime now)
{
    if (monotime_reached(monotime_add(desired_address->window_start, ADD_WINDOW_NS), now)) {
        desired_address->window_start = now;
        desired_address->add_count = 0;
    }
    if (desired_address->add_count >= KERNEL_RECONCILE_ADDS_PER_S)
        return monotime_add(desired_address->window_start, ADD_WINDOW_NS);
    return desired_address->not_before;
}

/*
 * Returns an existing IPv6 address that must be removed before the desired one can be added, or
 * NULL.
 *
 * The kernel keeps only one instance of an IPv6 address. Adding it again updates the lifetime, but
 * does not change the prefix length or clear a failed duplicate address detection (see
 * inet6_addr_modify() in Linux).
 */
static struct kernel_observed_entry *
find_blocker(const struct kernel_reconcile *reconcile,
             const struct kernel_desired_address *desired_address)
{
    struct kernel_observed_entry *entry =
        desired_address->address.family == AF_INET6
            ? kernel_observed_next(reconcile->observed, desired_address->ifindex,
                                   &desired_address->address, NULL)
            : NULL;

    if (!entry ||
        (entry->usable && entry->address.prefix_bits == desired_address->address.prefix_bits))
        return NULL;
    return entry;
}

static void request_add(struct kernel_desired_address *desired_address, uint32_t desired_index,
                        struct output *output)
{
    const struct kernel_observed_entry missing_entry = {.ifindex = desired_address->ifindex,
                                                        .address = desired_address->address};
    struct kernel_observed_entry *blocker = find_blocker(output->reconcile, desired_address);
    const struct monotime earliest_at = earliest_add_time(desired_address, output->now);

    if (!monotime_reached(earliest_at, output->now)) {
        schedule_next_call(output, earliest_at);
        return;
    }
    if (!blocker) {
        emit_change(output, KERNEL_CHANGE_ADD, &missing_entry, desired_index);
        return;
    }
    blocker->mark = current_mark(output->reconcile, MARK_UNDESIRED);
    /* The kernel's event for this removal triggers the next comparison, which adds the address. */
    emit_change(output, KERNEL_CHANGE_REMOVE, blocker, desired_index);
}

/*
 * Handles an address that this host should have, and requests it if it is missing. A copy with
 * regha's tag but another prefix length stays unmarked, so it is removed as a leftover.
 */
static void reconcile_owned(struct kernel_reconcile *reconcile, uint32_t desired_index,
                            struct output *output)
{
    struct kernel_desired_address *desired_address = &reconcile->desired_addresses[desired_index];
    struct kernel_observed_entry *entry = NULL;
    bool is_present = false;

    if (desired_address->ifindex == 0) {
        desired_address->error = ENODEV;
        return;
    }
    while ((entry = kernel_observed_next(reconcile->observed, desired_address->ifindex,
                                         &desired_address->address, entry)) != NULL) {
        const bool has_same_prefix =
            entry->address.prefix_bits == desired_address->address.prefix_bits;

        if (entry->tagged && !has_same_prefix)
            continue;
        entry->mark = current_mark(reconcile, MARK_DESIRED);
        entry->desired_index = desired_index;
        is_present |= entry->tagged;
    }
    if (is_present)
        desired_address->was_present = true;
    /* regha-vrrp is silent, so the address expired and was not removed by another program. */
    else if (output->is_orphaned)
        desired_address->was_present = false;
    else
        request_add(desired_address, desired_index, output);
}

/*
 * If more addresses are missing than fit in one call, turns the additions into local routes, which
 * are faster to add; see address/route.h.
 */
static void prefer_routes(struct kernel_reconcile *reconcile, const struct output *output)
{
    reconcile->use_placeholders =
        output->count > 0 && (output->count == output->max || reconcile->use_placeholders);
    for (size_t i = 0; reconcile->use_placeholders && i < output->count; i++) {
        struct kernel_change *change = &output->changes[i];

        /*
         * Use no route if another program has already added the address; that address is replaced
         * directly.
         */
        if (reconcile->desired_addresses[change->desired_index].allows_placeholder_route &&
            kernel_observed_find(reconcile->observed, change->ifindex, &change->address) == NULL)
            change->kind = KERNEL_CHANGE_ROUTE;
    }
}

static void reconcile_released(struct kernel_reconcile *reconcile, uint32_t desired_index,
                               struct output *output)
{
    struct kernel_desired_address *desired_address = &reconcile->desired_addresses[desired_index];
    struct kernel_observed_entry *entry = NULL;
    bool is_still_present = false;

    while ((entry = kernel_observed_next(reconcile->observed, desired_address->ifindex,
                                         &desired_address->address, entry)) != NULL) {
        if (entry->mark == current_mark(reconcile, MARK_DESIRED))
            continue;
        entry->mark = current_mark(reconcile, MARK_UNDESIRED);
        is_still_present |= entry->tagged;
        if (!entry->tagged)
            continue;
        if (monotime_reached(desired_address->not_before, output->now))
            emit_change(output, KERNEL_CHANGE_REMOVE, entry, desired_index);
        else
            schedule_next_call(output, desired_address->not_before);
    }
    if (!is_still_present) {
        desired_address->error = 0;
        desired_address->was_present = false;
    }
}

static int64_t renewal_period_ns(const struct kernel_reconcile *reconcile, uint32_t desired_index)
{
    return is_guarded(reconcile, desired_index)
               ? KERNEL_RECONCILE_GUARDED_RENEW_NS *
                     kernel_reconcile_lifetime_factor(reconcile->desired_count)
               : KERNEL_RECONCILE_RENEW_NS;
}

static int64_t spread_slot_ns(const struct kernel_reconcile *reconcile, uint32_t desired_index)
{
    return renewal_period_ns(reconcile, desired_index) / SPREAD_DIVISOR / SPREAD_SLOTS;
}

/*
 * Returns when to renew the address's lifetime. The renewal is due soon if the lifetime must
 * change, for example because self-fencing was enabled or disabled.
 */
static struct monotime renewal_time(const struct kernel_reconcile *reconcile,
                                    const struct kernel_observed_entry *entry,
                                    uint32_t desired_index)
{
    const uint32_t desired_valid_s = valid_s(reconcile, desired_index);
    const int64_t slots = entry->order % SPREAD_SLOTS;

    /* Allow a difference of one second, because the kernel rounds lifetimes. */
    if (entry->valid_s > desired_valid_s || entry->valid_s + 1 < desired_valid_s)
        return monotime_add(entry->last_event_at, KERNEL_RECONCILE_RETRY_NS);
    return monotime_add(entry->last_event_at, renewal_period_ns(reconcile, desired_index) -
                                                  slots * spread_slot_ns(reconcile, desired_index));
}

static void renew_if_due(const struct kernel_observed_entry *entry, uint32_t desired_index,
                         struct output *output)
{
    const struct monotime due_at = renewal_time(output->reconcile, entry, desired_index);
    /* Addresses that are due soon are renewed early, to save wake-ups. */
    const struct monotime early_limit =
        monotime_add(output->now, spread_slot_ns(output->reconcile, desired_index));

    if (!monotime_reached(entry->renew_not_before, output->now))
        schedule_next_call(output, entry->renew_not_before);
    else if (monotime_reached(due_at, early_limit))
        emit_change(output, KERNEL_CHANGE_RENEW, entry, desired_index);
    else
        schedule_next_call(output, due_at);
}

/*
 * Replaces a temporary local route with the real address. Only a few are replaced per call, because
 * each takes the kernel 0.1 ms and delays announcements.
 */
static void replace_placeholder(const struct kernel_observed_entry *entry, struct output *output)
{
    if (output->replacement_count++ < REPLACEMENTS_MAX)
        emit_change(output, KERNEL_CHANGE_ADD, entry, entry->desired_index);
    else
        schedule_next_call(output, output->now);
}

static void reconcile_entry(const struct kernel_reconcile *reconcile,
                            const struct kernel_observed_entry *entry, struct output *output)
{
    if (entry->mark == current_mark(reconcile, MARK_DESIRED) && entry->is_placeholder)
        replace_placeholder(entry, output);
    else if (entry->mark == current_mark(reconcile, MARK_DESIRED))
        renew_if_due(entry, entry->desired_index, output);
    else if (!reconcile->has_all_goals)
        renew_if_due(entry, KERNEL_RECONCILE_NO_INDEX, output);
    else if (entry->mark == current_mark(reconcile, MARK_UNDESIRED))
        return;
    else if (monotime_reached(reconcile->strays_not_before, output->now))
        emit_change(output, KERNEL_CHANGE_REMOVE, entry, KERNEL_RECONCILE_NO_INDEX);
    else
        schedule_next_call(output, reconcile->strays_not_before);
}

/*
 * Renews or removes the tagged addresses, starting at the slot where the previous call's output was
 * full. Always starting at slot 0 could starve the last addresses on a busy machine.
 */
static void reconcile_entries(struct kernel_reconcile *reconcile, struct output *output)
{
    const struct kernel_observed *observed = reconcile->observed;
    const size_t first = reconcile->first_entry;

    for (size_t scanned = 0; scanned < observed->size; scanned++) {
        const size_t slot = (first + scanned) & (observed->size - 1);

        if (observed->entries[slot].ifindex == 0 || !observed->entries[slot].tagged)
            continue;
        if (output->count < output->max)
            reconcile->first_entry = slot + 1;
        reconcile_entry(reconcile, &observed->entries[slot], output);
    }
}

static void reconcile_desired_addresses(struct kernel_reconcile *reconcile, struct output *output)
{
    reconcile->round = (reconcile->round + 1) % (UINT32_MAX / MARK_KIND_COUNT);
    for (uint32_t i = 0; i < reconcile->desired_count; i++)
        if (reconcile->desired_addresses[i].should_own)
            reconcile_owned(reconcile, i, output);
    prefer_routes(reconcile, output);
    for (uint32_t i = 0; i < reconcile->desired_count; i++)
        if (!reconcile->desired_addresses[i].should_own)
            reconcile_released(reconcile, i, output);
    reconcile->is_converged =
        !output->is_orphaned && output->count == 0 && output->next.ns == MONOTIME_NEVER.ns;
}

size_t kernel_reconcile_diff(struct kernel_reconcile *reconcile, struct monotime now,
                             struct kernel_change *changes, size_t max, struct monotime *ret_next)
{
    const bool is_orphaned = monotime_reached(reconcile->orphaned_at, now);
    /*
     * Run the comparison even if regha-vrrp is silent, with `max` 0, because
     * kernel_reconcile_is_virtual() needs the marks.
     */
    struct output output = {.reconcile = reconcile,
                            .changes = changes,
                            .max = is_orphaned ? 0 : max,
                            .now = now,
                            .next = MONOTIME_NEVER,
                            .is_orphaned = is_orphaned};

    if (is_orphaned || !reconcile->is_unchanged || !reconcile->is_converged)
        reconcile_desired_addresses(reconcile, &output);
    reconcile->is_unchanged = false;
    reconcile_entries(reconcile, &output);
    *ret_next = is_orphaned ? MONOTIME_NEVER : monotime_min(output.next, reconcile->orphaned_at);
    return output.count;
}

/*
 * Records an added route or IPv6 address in `observed` without waiting for the kernel's event.
 * Route events are not subscribed to, and the event for an IPv6 address arrives only after the
 * reply. Without this record the address would appear to have been removed, and would be added
 * again instead of announced.
 */
static void record_observed(struct kernel_reconcile *reconcile, const struct kernel_change *change,
                            struct monotime now)
{
    const struct kernel_observed_entry entry = {
        .ifindex = change->ifindex,
        .address = change->address,
        .tagged = true,
        .usable = true,
        .last_event_at = now,
        .valid_s = change->valid_s,
        .is_placeholder = change->kind == KERNEL_CHANGE_ROUTE,
    };

    if ((change->address.family == AF_INET6 || entry.is_placeholder) &&
        kernel_observed_find(reconcile->observed, change->ifindex, &change->address) == NULL)
        /* Ignore a full table; it grows when the kernel's event for the address arrives. */
        (void)kernel_observed_upsert(reconcile->observed, &entry);
}

static enum kernel_outcome handle_add_result(struct kernel_reconcile *reconcile,
                                             const struct kernel_change *change, int error,
                                             struct monotime now)
{
    struct kernel_desired_address *desired_address =
        &reconcile->desired_addresses[change->desired_index];
    const bool is_restored = desired_address->was_present;

    desired_address->add_count++;
    desired_address->error = error;
    if (error != 0) {
        desired_address->not_before = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
        return KERNEL_OUTCOME_FAILED;
    }
    desired_address->was_present = true;
    record_observed(reconcile, change, now);
    return is_restored ? KERNEL_OUTCOME_RESTORED : KERNEL_OUTCOME_ADDED;
}

/*
 * Handles the reply to replacing a temporary route with its address. The route is gone afterwards,
 * even if adding the address failed.
 */
static enum kernel_outcome handle_replace_result(struct kernel_reconcile *reconcile,
                                                 const struct kernel_change *change, int error,
                                                 struct monotime now)
{
    struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, change->ifindex, &change->address);

    if (error != 0) {
        kernel_observed_remove(reconcile->observed, change->ifindex, &change->address);
        return handle_add_result(reconcile, change, error, now);
    }
    if (entry != NULL && entry->is_placeholder) {
        entry->is_placeholder = false;
        entry->last_event_at = now;
        entry->valid_s = change->valid_s;
    }
    return KERNEL_OUTCOME_RENEWED;
}

/*
 * Handles the reply to a removal. The caller must read the kernel's removal event before the next
 * comparison, which would otherwise request the removal again.
 */
static enum kernel_outcome handle_remove_result(struct kernel_reconcile *reconcile,
                                                const struct kernel_change *change, int error,
                                                struct monotime now)
{
    struct kernel_desired_address *desired_address =
        change->desired_index == KERNEL_RECONCILE_NO_INDEX
            ? NULL
            : &reconcile->desired_addresses[change->desired_index];
    const struct monotime retry_at = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    bool was_added_here = false;

    if (error == EADDRNOTAVAIL || error == ENODEV || (change->has_placeholder && error == ESRCH))
        error = 0; /* Already gone, which is the desired result. */
    if (change->has_placeholder && error == 0)
        kernel_observed_remove(reconcile->observed, change->ifindex, &change->address);
    if (desired_address == NULL && error != 0)
        reconcile->strays_not_before = retry_at;
    if (desired_address != NULL) {
        was_added_here = desired_address->was_present;
        desired_address->error = error;
        desired_address->not_before = error == 0 ? now : retry_at;
        desired_address->was_present = false;
    }
    if (error != 0)
        return KERNEL_OUTCOME_FAILED;
    return was_added_here ? KERNEL_OUTCOME_REMOVED : KERNEL_OUTCOME_REMOVED_STRAY;
}

static enum kernel_outcome handle_renew_result(struct kernel_reconcile *reconcile,
                                               const struct kernel_change *change, int error,
                                               struct monotime now)
{
    struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, change->ifindex, &change->address);

    if (entry != NULL && error == 0) {
        /* Update the entry now, because the kernel's event arrives later. */
        entry->last_event_at = now;
        entry->valid_s = change->valid_s;
    } else if (entry != NULL) {
        entry->renew_not_before = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    }
    if (change->desired_index != KERNEL_RECONCILE_NO_INDEX)
        reconcile->desired_addresses[change->desired_index].error = error;
    return error == 0 ? KERNEL_OUTCOME_RENEWED : KERNEL_OUTCOME_FAILED;
}

enum kernel_outcome kernel_reconcile_handle_reply(struct kernel_reconcile *reconcile,
                                                  const struct kernel_change *change, int error,
                                                  struct monotime now)
{
    switch (change->kind) {
    case KERNEL_CHANGE_ADD:
        return change->has_placeholder ? handle_replace_result(reconcile, change, error, now)
                                       : handle_add_result(reconcile, change, error, now);
    case KERNEL_CHANGE_ROUTE:
        return handle_add_result(reconcile, change, error, now);
    case KERNEL_CHANGE_RENEW:
        return handle_renew_result(reconcile, change, error, now);
    case KERNEL_CHANGE_REMOVE:
        return handle_remove_result(reconcile, change, error, now);
    }
    return KERNEL_OUTCOME_FAILED;
}

bool kernel_reconcile_is_present(const struct kernel_reconcile *reconcile,
                                 const struct kernel_desired_address *desired_address)
{
    return kernel_observed_next(reconcile->observed, desired_address->ifindex,
                                &desired_address->address, NULL) != NULL;
}

bool kernel_reconcile_is_settled(const struct kernel_reconcile *reconcile,
                                 const struct kernel_desired_address *desired_address)
{
    const struct kernel_observed_entry *entry = kernel_observed_find(
        reconcile->observed, desired_address->ifindex, &desired_address->address);

    if (desired_address->should_own)
        return entry != NULL && entry->tagged;
    return !kernel_reconcile_is_present(reconcile, desired_address);
}

bool kernel_reconcile_is_virtual(const struct kernel_reconcile *reconcile,
                                 const struct kernel_observed_entry *entry)
{
    return entry->tagged || entry->mark == current_mark(reconcile, MARK_DESIRED) ||
           entry->mark == current_mark(reconcile, MARK_UNDESIRED);
}
