/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/address/reconcile.h"

#include <errno.h>

#define WINDOW_NS NS_PER_S

/*
 * Renewals are spread over the last quarter of their period, so that they are not all due at once.
 */
#define SPREAD_SLOTS   8
#define SPREAD_DIVISOR 4

#define REPLACEMENTS_MAX 32 /* Limit on placeholder routes replaced by their addresses per call. */

/* Marks for observed addresses that a goal names. */
enum mark_kind {
    MARK_WANTED,
    MARK_UNWANTED,
    MARK_KINDS,
};

/* Collects the changes. If one does not fit, the next call is due immediately. */
struct output {
    const struct kernel_reconcile *reconcile;
    struct kernel_change *changes;
    size_t count;
    size_t max;
    struct monotime now;
    struct monotime next;
    bool orphaned;
    size_t replacements; /* Placeholder routes found so far that need replacing. */
};

static void wait_for(struct output *output, struct monotime deadline)
{
    output->next = monotime_earlier(output->next, deadline);
}

static bool is_guarded(const struct kernel_reconcile *reconcile, uint32_t want_index)
{
    return want_index != KERNEL_RECONCILE_NO_WANT && reconcile->wants[want_index].guarded;
}

static uint32_t valid_s(const struct kernel_reconcile *reconcile, uint32_t want_index)
{
    return is_guarded(reconcile, want_index)
               ? KERNEL_RECONCILE_GUARDED_VALID_S *
                     kernel_reconcile_lifetime_factor(reconcile->want_count)
               : KERNEL_RECONCILE_VALID_S;
}

static void emit_change(struct output *output, enum kernel_change_kind kind,
                        const struct kernel_observed_entry *entry, uint32_t want_index)
{
    if (output->count == output->max) {
        wait_for(output, output->now);
        return;
    }
    output->changes[output->count++] = (struct kernel_change){
        .kind = kind,
        .ifindex = entry->ifindex,
        .address = entry->address,
        .want_index = want_index,
        .valid_s = kind == KERNEL_CHANGE_REMOVE ? 0 : valid_s(output->reconcile, want_index),
        .has_placeholder = entry->is_placeholder,
    };
}

/* The value differs in each comparison, so that old marks need not be cleared. */
static uint32_t current_mark(const struct kernel_reconcile *reconcile, enum mark_kind mark_kind)
{
    return reconcile->round * MARK_KINDS + (uint32_t)mark_kind;
}

/* Rate-limits adding an address that another program keeps removing. */
static struct monotime earliest_add(struct kernel_wanted_address *want, struct monotime now)
{
    if (monotime_reached(monotime_add(want->window_start, WINDOW_NS), now)) {
        want->window_start = now;
        want->adds = 0;
    }
    if (want->adds >= KERNEL_RECONCILE_ADDS_PER_S)
        return monotime_add(want->window_start, WINDOW_NS);
    return want->not_before;
}

/*
 * The kernel keeps only one instance of an IPv6 address. Adding it again updates the lifetime, but
 * neither the prefix length nor the flag for failed duplicate address detection, which makes the
 * address unusable. Such an address must be removed first (see inet6_addr_modify() in Linux).
 */
static struct kernel_observed_entry *find_blocker(const struct kernel_reconcile *reconcile,
                                                  const struct kernel_wanted_address *want)
{
    struct kernel_observed_entry *entry =
        want->address.family == AF_INET6
            ? kernel_observed_next(reconcile->observed, want->ifindex, &want->address, NULL)
            : NULL;

    if (!entry || (entry->usable && entry->address.prefix_bits == want->address.prefix_bits))
        return NULL;
    return entry;
}

static void request_add(struct kernel_wanted_address *want, uint32_t want_index,
                        struct output *output)
{
    const struct kernel_observed_entry absent = {.ifindex = want->ifindex,
                                                 .address = want->address};
    struct kernel_observed_entry *blocker = find_blocker(output->reconcile, want);
    const struct monotime earliest = earliest_add(want, output->now);

    if (!monotime_reached(earliest, output->now)) {
        wait_for(output, earliest);
        return;
    }
    if (!blocker) {
        emit_change(output, KERNEL_CHANGE_ADD, &absent, want_index);
        return;
    }
    blocker->mark = current_mark(output->reconcile, MARK_UNWANTED);
    emit_change(output, KERNEL_CHANGE_REMOVE, blocker,
                want_index); /* The removal's event triggers the next comparison. */
}

/* A tagged address with a different prefix length is not marked, so it is removed as a leftover. */
static void reconcile_held(struct kernel_reconcile *reconcile, uint32_t want_index,
                           struct output *output)
{
    struct kernel_wanted_address *want = &reconcile->wants[want_index];
    struct kernel_observed_entry *entry = NULL;
    bool is_present = false;

    if (want->ifindex == 0) {
        want->error = ENODEV;
        return;
    }
    while ((entry = kernel_observed_next(reconcile->observed, want->ifindex, &want->address,
                                         entry)) != NULL) {
        const bool exact = entry->address.prefix_bits == want->address.prefix_bits;

        if (entry->tagged && !exact)
            continue;
        entry->mark = current_mark(reconcile, MARK_WANTED);
        entry->want_index = want_index;
        is_present |= entry->tagged;
    }
    if (is_present)
        want->was_present = true;
    else if (output->orphaned)
        want->was_present = false; /* Its lifetime has expired. */
    else
        request_add(want, want_index, output);
}

/*
 * If more addresses are missing than fit in one call, placeholder routes are added first; see
 * address/route.h.
 */
static void prefer_routes(struct kernel_reconcile *reconcile, const struct output *output)
{
    reconcile->use_placeholders =
        output->count > 0 && (output->count == output->max || reconcile->use_placeholders);
    for (size_t i = 0; reconcile->use_placeholders && i < output->count; i++) {
        struct kernel_change *change = &output->changes[i];

        /* Another program's address is replaced directly. */
        if (reconcile->wants[change->want_index].routable &&
            kernel_observed_find(reconcile->observed, change->ifindex, &change->address) == NULL)
            change->kind = KERNEL_CHANGE_ROUTE;
    }
}

static void reconcile_released(struct kernel_reconcile *reconcile, uint32_t want_index,
                               struct output *output)
{
    struct kernel_wanted_address *want = &reconcile->wants[want_index];
    struct kernel_observed_entry *entry = NULL;
    bool is_left = false;

    while ((entry = kernel_observed_next(reconcile->observed, want->ifindex, &want->address,
                                         entry)) != NULL) {
        if (entry->mark == current_mark(reconcile, MARK_WANTED))
            continue;
        entry->mark = current_mark(reconcile, MARK_UNWANTED);
        is_left |= entry->tagged;
        if (!entry->tagged)
            continue;
        if (monotime_reached(want->not_before, output->now))
            emit_change(output, KERNEL_CHANGE_REMOVE, entry, want_index);
        else
            wait_for(output, want->not_before);
    }
    if (!is_left) {
        want->error = 0;
        want->was_present = false;
    }
}

static int64_t period_ns(const struct kernel_reconcile *reconcile, uint32_t want_index)
{
    return is_guarded(reconcile, want_index)
               ? KERNEL_RECONCILE_GUARDED_RENEW_NS *
                     kernel_reconcile_lifetime_factor(reconcile->want_count)
               : KERNEL_RECONCILE_RENEW_NS;
}

static int64_t slot_ns(const struct kernel_reconcile *reconcile, uint32_t want_index)
{
    return period_ns(reconcile, want_index) / SPREAD_DIVISOR / SPREAD_SLOTS;
}

/*
 * An address is renewed promptly if it needs a different lifetime because the guard was installed
 * or removed.
 */
static struct monotime renewal_time(const struct kernel_reconcile *reconcile,
                                    const struct kernel_observed_entry *entry, uint32_t want_index)
{
    const uint32_t wanted_s = valid_s(reconcile, want_index);
    const int64_t slots = entry->order % SPREAD_SLOTS;

    /* The kernel rounds lifetimes. */
    if (entry->valid_s > wanted_s || entry->valid_s + 1 < wanted_s)
        return monotime_add(entry->last_event, KERNEL_RECONCILE_RETRY_NS);
    return monotime_add(entry->last_event,
                        period_ns(reconcile, want_index) - slots * slot_ns(reconcile, want_index));
}

static void renew(const struct kernel_observed_entry *entry, uint32_t want_index,
                  struct output *output)
{
    const struct monotime due = renewal_time(output->reconcile, entry, want_index);
    /* Addresses that are due soon are renewed early, to save wake-ups. */
    const struct monotime soon = monotime_add(output->now, slot_ns(output->reconcile, want_index));

    if (!monotime_reached(entry->renew_not_before, output->now))
        wait_for(output, entry->renew_not_before);
    else if (monotime_reached(due, soon))
        emit_change(output, KERNEL_CHANGE_RENEW, entry, want_index);
    else
        wait_for(output, due);
}

/* Only a few per call, because each takes the kernel 0.1 ms and delays announcements. */
static void replace_placeholder(const struct kernel_observed_entry *entry, struct output *output)
{
    if (output->replacements++ < REPLACEMENTS_MAX)
        emit_change(output, KERNEL_CHANGE_ADD, entry, entry->want_index);
    else
        wait_for(output, output->now);
}

static void reconcile_entry(const struct kernel_reconcile *reconcile,
                            const struct kernel_observed_entry *entry, struct output *output)
{
    if (entry->mark == current_mark(reconcile, MARK_WANTED) && entry->is_placeholder)
        replace_placeholder(entry, output);
    else if (entry->mark == current_mark(reconcile, MARK_WANTED))
        renew(entry, entry->want_index, output);
    else if (!reconcile->goals_known)
        renew(entry, KERNEL_RECONCILE_NO_WANT, output);
    else if (entry->mark == current_mark(reconcile, MARK_UNWANTED))
        return;
    else if (monotime_reached(reconcile->strays_not_before, output->now))
        emit_change(output, KERNEL_CHANGE_REMOVE, entry, KERNEL_RECONCILE_NO_WANT);
    else
        wait_for(output, reconcile->strays_not_before);
}

/*
 * Resumes where the last call ran out of space. Otherwise, on a machine too busy to renew all
 * addresses in one period, the first ones would be due again before the last ones were reached.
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

static void reconcile_wants(struct kernel_reconcile *reconcile, struct output *output)
{
    reconcile->round = (reconcile->round + 1) % (UINT32_MAX / MARK_KINDS);
    for (uint32_t i = 0; i < reconcile->want_count; i++)
        if (reconcile->wants[i].hold)
            reconcile_held(reconcile, i, output);
    prefer_routes(reconcile, output);
    for (uint32_t i = 0; i < reconcile->want_count; i++)
        if (!reconcile->wants[i].hold)
            reconcile_released(reconcile, i, output);
    reconcile->are_wants_met =
        !output->orphaned && output->count == 0 && output->next.ns == MONOTIME_NEVER.ns;
}

size_t kernel_reconcile_diff(struct kernel_reconcile *reconcile, struct monotime now,
                             struct kernel_change *changes, size_t max, struct monotime *ret_next)
{
    const bool orphaned = monotime_reached(reconcile->orphaned_at, now);
    /* Marks are set even when orphaned, because kernel_reconcile_is_ours() needs them. */
    struct output output = {.reconcile = reconcile,
                            .changes = changes,
                            .max = orphaned ? 0 : max,
                            .now = now,
                            .next = MONOTIME_NEVER,
                            .orphaned = orphaned};

    if (orphaned || !reconcile->is_unchanged || !reconcile->are_wants_met)
        reconcile_wants(reconcile, &output);
    reconcile->is_unchanged = false;
    reconcile_entries(reconcile, &output);
    *ret_next = orphaned ? MONOTIME_NEVER : monotime_earlier(output.next, reconcile->orphaned_at);
    return output.count;
}

/*
 * Records the change in `observed` without waiting for an event. Route events are not subscribed
 * to, and an IPv6 address's event comes from a kernel work queue, after the reply and later under
 * load. Until then the address would be requested again, mistaken for one that another program
 * removed, and not announced.
 */
static void record_observed(struct kernel_reconcile *reconcile, const struct kernel_change *change,
                            struct monotime now)
{
    const struct kernel_observed_entry entry = {
        .ifindex = change->ifindex,
        .address = change->address,
        .tagged = true,
        .usable = true,
        .last_event = now,
        .valid_s = change->valid_s,
        .is_placeholder = change->kind == KERNEL_CHANGE_ROUTE,
    };

    if ((change->address.family == AF_INET6 || entry.is_placeholder) &&
        kernel_observed_find(reconcile->observed, change->ifindex, &change->address) == NULL)
        /* If the table is full, the address's event grows it. */
        (void)kernel_observed_put(reconcile->observed, &entry);
}

static enum kernel_outcome handle_add_result(struct kernel_reconcile *reconcile,
                                             const struct kernel_change *change, int error,
                                             struct monotime now)
{
    struct kernel_wanted_address *want = &reconcile->wants[change->want_index];
    const bool restored = want->was_present;

    want->adds++;
    want->error = error;
    if (error != 0) {
        want->not_before = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
        return KERNEL_OUTCOME_FAILED;
    }
    want->was_present = true;
    record_observed(reconcile, change, now);
    return restored ? KERNEL_OUTCOME_RESTORED : KERNEL_OUTCOME_ADDED;
}

/* Afterwards either the address has replaced its route, or neither exists. */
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
        entry->last_event = now;
        entry->valid_s = change->valid_s;
    }
    return KERNEL_OUTCOME_RENEWED;
}

/* Until the removal's event has been read, the next comparison would request it again. */
static enum kernel_outcome handle_remove_result(struct kernel_reconcile *reconcile,
                                                const struct kernel_change *change, int error,
                                                struct monotime now)
{
    struct kernel_wanted_address *want = change->want_index == KERNEL_RECONCILE_NO_WANT
                                             ? NULL
                                             : &reconcile->wants[change->want_index];
    const struct monotime retry_at = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    bool ours = false;

    if (error == EADDRNOTAVAIL || error == ENODEV || (change->has_placeholder && error == ESRCH))
        error = 0; /* Already gone, which is the desired result. */
    if (change->has_placeholder && error == 0)
        kernel_observed_remove(reconcile->observed, change->ifindex, &change->address);
    if (want == NULL && error != 0)
        reconcile->strays_not_before = retry_at;
    if (want != NULL) {
        ours = want->was_present;
        want->error = error;
        want->not_before = error == 0 ? now : retry_at;
        want->was_present = false;
    }
    if (error != 0)
        return KERNEL_OUTCOME_FAILED;
    return ours ? KERNEL_OUTCOME_REMOVED : KERNEL_OUTCOME_REMOVED_STRAY;
}

static enum kernel_outcome handle_renew_result(struct kernel_reconcile *reconcile,
                                               const struct kernel_change *change, int error,
                                               struct monotime now)
{
    struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, change->ifindex, &change->address);

    if (entry != NULL && error == 0) {
        entry->last_event = now; /* The event arrives later. */
        entry->valid_s = change->valid_s;
    } else if (entry != NULL) {
        entry->renew_not_before = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    }
    if (change->want_index != KERNEL_RECONCILE_NO_WANT)
        reconcile->wants[change->want_index].error = error;
    return error == 0 ? KERNEL_OUTCOME_RENEWED : KERNEL_OUTCOME_FAILED;
}

enum kernel_outcome kernel_reconcile_result(struct kernel_reconcile *reconcile,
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
                                 const struct kernel_wanted_address *want)
{
    return kernel_observed_next(reconcile->observed, want->ifindex, &want->address, NULL) != NULL;
}

bool kernel_reconcile_is_settled(const struct kernel_reconcile *reconcile,
                                 const struct kernel_wanted_address *want)
{
    const struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, want->ifindex, &want->address);

    if (want->hold)
        return entry != NULL && entry->tagged;
    return !kernel_reconcile_is_present(reconcile, want);
}

bool kernel_reconcile_is_ours(const struct kernel_reconcile *reconcile,
                              const struct kernel_observed_entry *entry)
{
    return entry->tagged || entry->mark == current_mark(reconcile, MARK_WANTED) ||
           entry->mark == current_mark(reconcile, MARK_UNWANTED);
}
