/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/reconcile.h"

#include <errno.h>

#define WINDOW_NS NS_PER_S

/* Renewals are spread over the last quarter of their period, so that not all come at once. */
#define SPREAD_SLOTS 8
#define SPREAD_PART  4

#define SETTLED_AT_ONCE 32 /* addresses that replace their routes */

/* The marks of observed addresses that a goal names. */
enum note {
    NOTE_WANTED,
    NOTE_UNWANTED,
    NOTES,
};

/* Where changes go. If one does not fit, the next call is due at once. */
struct output {
    const struct kernel_reconcile *reconcile;
    struct kernel_change *changes;
    size_t count;
    size_t max;
    struct monotime now;
    struct monotime next;
    bool orphaned;
    size_t settled; /* addresses so far that are to replace their routes */
};

static void wait_for(struct output *output, struct monotime deadline)
{
    output->next = monotime_earlier(output->next, deadline);
}

static bool is_guarded(const struct kernel_reconcile *reconcile, uint32_t want)
{
    return want != KERNEL_RECONCILE_NO_WANT && reconcile->wants[want].guarded;
}

static uint32_t valid_s(const struct kernel_reconcile *reconcile, uint32_t want)
{
    return is_guarded(reconcile, want)
               ? KERNEL_RECONCILE_GUARDED_VALID_S * kernel_reconcile_stretch(reconcile->want_count)
               : KERNEL_RECONCILE_VALID_S;
}

static void change(struct output *output, enum kernel_change_kind kind,
                   const struct kernel_observed_entry *entry, uint32_t want)
{
    if (output->count == output->max) {
        wait_for(output, output->now);
        return;
    }
    output->changes[output->count++] = (struct kernel_change){
        .kind = kind,
        .index = entry->index,
        .address = entry->address,
        .want = want,
        .valid_s = kind == KERNEL_CHANGE_REMOVE ? 0 : valid_s(output->reconcile, want),
        .early = entry->early,
    };
}

/* Another number in each comparison, so that marks need not be cleared. */
static uint32_t mark(const struct kernel_reconcile *reconcile, enum note note)
{
    return reconcile->round * NOTES + (uint32_t)note;
}

/* If another program removes the address again and again, it is added a limited number of times. */
static struct monotime earliest_add(struct kernel_want *want, struct monotime now)
{
    if (monotime_reached(monotime_add(want->window, WINDOW_NS), now)) {
        want->window = now;
        want->adds = 0;
    }
    if (want->adds >= KERNEL_RECONCILE_ADDS)
        return monotime_add(want->window, WINDOW_NS);
    return want->not_before;
}

/*
 * The kernel has an IPv6 address once. To add it again changes its lifetime, but not its prefix length,
 * nor the flag of a failed duplicate address detection, with which the kernel does not answer for it: such
 * an address is removed first (inet6_addr_modify() in Linux).
 */
static struct kernel_observed_entry *find_obstacle(const struct kernel_reconcile *reconcile,
                                                   const struct kernel_want *want)
{
    struct kernel_observed_entry *entry =
        want->address.family == AF_INET6
            ? kernel_observed_next(reconcile->observed, want->index, &want->address, NULL)
            : NULL;

    if (!entry || (entry->usable && entry->address.prefix_bits == want->address.prefix_bits))
        return NULL;
    return entry;
}

static void add(struct kernel_want *want, uint32_t ordinal, struct output *output)
{
    const struct kernel_observed_entry absent = {.index = want->index, .address = want->address};
    struct kernel_observed_entry *obstacle = find_obstacle(output->reconcile, want);
    const struct monotime earliest = earliest_add(want, output->now);

    if (!monotime_reached(earliest, output->now)) {
        wait_for(output, earliest);
        return;
    }
    if (!obstacle) {
        change(output, KERNEL_CHANGE_ADD, &absent, ordinal);
        return;
    }
    obstacle->mark = mark(output->reconcile, NOTE_UNWANTED);
    change(output, KERNEL_CHANGE_REMOVE, obstacle,
           ordinal); /* its event leads to the next comparison */
}

/* A tagged address with another prefix length gets no mark, and is removed as left over. */
static void reconcile_held(struct kernel_reconcile *reconcile, uint32_t ordinal,
                           struct output *output)
{
    struct kernel_want *want = &reconcile->wants[ordinal];
    struct kernel_observed_entry *entry = NULL;
    bool there = false;

    if (want->index == 0) {
        want->error = ENODEV;
        return;
    }
    while ((entry = kernel_observed_next(reconcile->observed, want->index, &want->address,
                                         entry)) != NULL) {
        const bool exact = entry->address.prefix_bits == want->address.prefix_bits;

        if (entry->tagged && !exact)
            continue;
        entry->mark = mark(reconcile, NOTE_WANTED);
        entry->want = ordinal;
        there |= entry->tagged;
    }
    if (there)
        want->held = true;
    else if (output->orphaned)
        want->held = false; /* it has ended with its lifetime */
    else
        add(want, ordinal, output);
}

/* Where more addresses are missing than fit one call, routes come first: see route.h. */
static void prefer_routes(struct kernel_reconcile *reconcile, const struct output *output)
{
    reconcile->many = output->count > 0 && (output->count == output->max || reconcile->many);
    for (size_t at = 0; reconcile->many && at < output->count; at++) {
        struct kernel_change *change = &output->changes[at];

        /* An address of another program is replaced in place. */
        if (reconcile->wants[change->want].routable &&
            kernel_observed_find(reconcile->observed, change->index, &change->address) == NULL)
            change->kind = KERNEL_CHANGE_ROUTE;
    }
}

static void reconcile_gone(struct kernel_reconcile *reconcile, uint32_t ordinal,
                           struct output *output)
{
    struct kernel_want *want = &reconcile->wants[ordinal];
    struct kernel_observed_entry *entry = NULL;
    bool left = false;

    while ((entry = kernel_observed_next(reconcile->observed, want->index, &want->address,
                                         entry)) != NULL) {
        if (entry->mark == mark(reconcile, NOTE_WANTED))
            continue;
        entry->mark = mark(reconcile, NOTE_UNWANTED);
        left |= entry->tagged;
        if (!entry->tagged)
            continue;
        if (monotime_reached(want->not_before, output->now))
            change(output, KERNEL_CHANGE_REMOVE, entry, ordinal);
        else
            wait_for(output, want->not_before);
    }
    if (!left) {
        want->error = 0;
        want->held = false;
    }
}

static int64_t period_ns(const struct kernel_reconcile *reconcile, uint32_t want)
{
    return is_guarded(reconcile, want)
               ? KERNEL_RECONCILE_GUARDED_RENEW_NS * kernel_reconcile_stretch(reconcile->want_count)
               : KERNEL_RECONCILE_RENEW_NS;
}

static int64_t slot_ns(const struct kernel_reconcile *reconcile, uint32_t want)
{
    return period_ns(reconcile, want) / SPREAD_PART / SPREAD_SLOTS;
}

/* A lifetime is renewed at once if it should have another length, for the guard came or went. */
static struct monotime renewal(const struct kernel_reconcile *reconcile,
                               const struct kernel_observed_entry *entry, uint32_t want)
{
    const uint32_t should_s = valid_s(reconcile, want);
    const int64_t slots = entry->order % SPREAD_SLOTS;

    if (entry->valid_s > should_s || entry->valid_s + 1 < should_s) /* the kernel rounds */
        return monotime_add(entry->seen, KERNEL_RECONCILE_RETRY_NS);
    return monotime_add(entry->seen, period_ns(reconcile, want) - slots * slot_ns(reconcile, want));
}

static void renew(const struct kernel_observed_entry *entry, uint32_t want, struct output *output)
{
    const struct monotime due = renewal(output->reconcile, entry, want);
    /* Addresses that are due soon are renewed along, for fewer wake-ups. */
    const struct monotime soon = monotime_add(output->now, slot_ns(output->reconcile, want));

    if (!monotime_reached(entry->renew_from, output->now))
        wait_for(output, entry->renew_from);
    else if (monotime_reached(due, soon))
        change(output, KERNEL_CHANGE_RENEW, entry, want);
    else
        wait_for(output, due);
}

/* A few at a time: each takes the kernel 0.1 ms, and announcements wait meanwhile. */
static void settle(const struct kernel_observed_entry *entry, struct output *output)
{
    if (output->settled++ < SETTLED_AT_ONCE)
        change(output, KERNEL_CHANGE_ADD, entry, entry->want);
    else
        wait_for(output, output->now);
}

static void reconcile_entry(const struct kernel_reconcile *reconcile,
                            const struct kernel_observed_entry *entry, struct output *output)
{
    if (entry->mark == mark(reconcile, NOTE_WANTED) && entry->early)
        settle(entry, output);
    else if (entry->mark == mark(reconcile, NOTE_WANTED))
        renew(entry, entry->want, output);
    else if (!reconcile->goals_known)
        renew(entry, KERNEL_RECONCILE_NO_WANT, output);
    else if (entry->mark == mark(reconcile, NOTE_UNWANTED))
        return;
    else if (monotime_reached(reconcile->strays_not_before, output->now))
        change(output, KERNEL_CHANGE_REMOVE, entry, KERNEL_RECONCILE_NO_WANT);
    else
        wait_for(output, reconcile->strays_not_before);
}

/*
 * Begins where the last call ran out of room. On a machine too busy to renew all addresses in a period,
 * the first ones would be due again before the last ones had their turn.
 */
static void reconcile_entries(struct kernel_reconcile *reconcile, struct output *output)
{
    const struct kernel_observed *observed = reconcile->observed;
    const size_t first = reconcile->first_entry;

    for (size_t passed = 0; passed < observed->size; passed++) {
        const size_t at = (first + passed) & (observed->size - 1);

        if (observed->entries[at].index == 0 || !observed->entries[at].tagged)
            continue;
        if (output->count < output->max)
            reconcile->first_entry = at + 1;
        reconcile_entry(reconcile, &observed->entries[at], output);
    }
}

static void reconcile_wants(struct kernel_reconcile *reconcile, struct output *output)
{
    reconcile->round = (reconcile->round + 1) % (UINT32_MAX / NOTES);
    for (uint32_t at = 0; at < reconcile->want_count; at++)
        if (reconcile->wants[at].hold)
            reconcile_held(reconcile, at, output);
    prefer_routes(reconcile, output);
    for (uint32_t at = 0; at < reconcile->want_count; at++)
        if (!reconcile->wants[at].hold)
            reconcile_gone(reconcile, at, output);
    reconcile->are_wants_met =
        !output->orphaned && output->count == 0 && output->next.ns == MONOTIME_NEVER.ns;
}

size_t kernel_reconcile_diff(struct kernel_reconcile *reconcile, struct monotime now,
                             struct kernel_change *changes, size_t max, struct monotime *ret_next)
{
    const bool orphaned = monotime_reached(reconcile->act_until, now);
    /* Marks are set all the same: kernel_reconcile_is_ours() needs them. */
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
    *ret_next = orphaned ? MONOTIME_NEVER : monotime_earlier(output.next, reconcile->act_until);
    return output.count;
}

/*
 * Routes have no events here. The event of an IPv6 address comes from a work queue of the kernel, after the
 * answer and later the busier the machine is; until then the address would be requested again, taken for one
 * that another program had removed, and not announced.
 */
static void see(struct kernel_reconcile *reconcile, const struct kernel_change *change,
                struct monotime now)
{
    const struct kernel_observed_entry entry = {
        .index = change->index,
        .address = change->address,
        .tagged = true,
        .usable = true,
        .seen = now,
        .valid_s = change->valid_s,
        .early = change->kind == KERNEL_CHANGE_ROUTE,
    };

    if ((change->address.family == AF_INET6 || entry.early) &&
        kernel_observed_find(reconcile->observed, change->index, &change->address) == NULL)
        /* The table is full: its event makes room. */
        (void)kernel_observed_put(reconcile->observed, &entry);
}

static enum kernel_outcome added(struct kernel_reconcile *reconcile,
                                 const struct kernel_change *change, int error, struct monotime now)
{
    struct kernel_want *want = &reconcile->wants[change->want];
    const bool restored = want->held;

    want->adds++;
    want->error = error;
    if (error != 0) {
        want->not_before = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
        return KERNEL_OUTCOME_FAILED;
    }
    want->held = true;
    see(reconcile, change, now);
    return restored ? KERNEL_OUTCOME_RESTORED : KERNEL_OUTCOME_ADDED;
}

/* The address has taken the place of its route, or neither is there. */
static enum kernel_outcome settled(struct kernel_reconcile *reconcile,
                                   const struct kernel_change *change, int error,
                                   struct monotime now)
{
    struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, change->index, &change->address);

    if (error != 0) {
        kernel_observed_remove(reconcile->observed, change->index, &change->address);
        return added(reconcile, change, error, now);
    }
    if (entry != NULL && entry->early) {
        entry->early = false;
        entry->seen = now;
        entry->valid_s = change->valid_s;
    }
    return KERNEL_OUTCOME_RENEWED;
}

/* Until its event has been read, the next comparison would ask for the same again. */
static enum kernel_outcome removed(struct kernel_reconcile *reconcile,
                                   const struct kernel_change *change, int error,
                                   struct monotime now)
{
    struct kernel_want *want =
        change->want == KERNEL_RECONCILE_NO_WANT ? NULL : &reconcile->wants[change->want];
    const struct monotime later = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    bool ours = false;

    if (error == EADDRNOTAVAIL || error == ENODEV || (change->early && error == ESRCH))
        error = 0; /* it is gone, which is what was wanted */
    if (change->early && error == 0)
        kernel_observed_remove(reconcile->observed, change->index, &change->address);
    if (want == NULL && error != 0)
        reconcile->strays_not_before = later;
    if (want != NULL) {
        ours = want->held;
        want->error = error;
        want->not_before = error == 0 ? now : later;
        want->held = false;
    }
    if (error != 0)
        return KERNEL_OUTCOME_FAILED;
    return ours ? KERNEL_OUTCOME_REMOVED : KERNEL_OUTCOME_REMOVED_STRAY;
}

static enum kernel_outcome renewed(struct kernel_reconcile *reconcile,
                                   const struct kernel_change *change, int error,
                                   struct monotime now)
{
    struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, change->index, &change->address);

    if (entry != NULL && error == 0) {
        entry->seen = now; /* the event comes later */
        entry->valid_s = change->valid_s;
    } else if (entry != NULL) {
        entry->renew_from = monotime_add(now, KERNEL_RECONCILE_RETRY_NS);
    }
    if (change->want != KERNEL_RECONCILE_NO_WANT)
        reconcile->wants[change->want].error = error;
    return error == 0 ? KERNEL_OUTCOME_RENEWED : KERNEL_OUTCOME_FAILED;
}

enum kernel_outcome kernel_reconcile_result(struct kernel_reconcile *reconcile,
                                            const struct kernel_change *change, int error,
                                            struct monotime now)
{
    switch (change->kind) {
    case KERNEL_CHANGE_ADD:
        return change->early ? settled(reconcile, change, error, now)
                             : added(reconcile, change, error, now);
    case KERNEL_CHANGE_ROUTE:
        return added(reconcile, change, error, now);
    case KERNEL_CHANGE_RENEW:
        return renewed(reconcile, change, error, now);
    case KERNEL_CHANGE_REMOVE:
        return removed(reconcile, change, error, now);
    }
    return KERNEL_OUTCOME_FAILED;
}

bool kernel_reconcile_is_present(const struct kernel_reconcile *reconcile,
                                 const struct kernel_want *want)
{
    return kernel_observed_next(reconcile->observed, want->index, &want->address, NULL) != NULL;
}

bool kernel_reconcile_is_settled(const struct kernel_reconcile *reconcile,
                                 const struct kernel_want *want)
{
    const struct kernel_observed_entry *entry =
        kernel_observed_find(reconcile->observed, want->index, &want->address);

    if (want->hold)
        return entry != NULL && entry->tagged;
    return !kernel_reconcile_is_present(reconcile, want);
}

bool kernel_reconcile_is_ours(const struct kernel_reconcile *reconcile,
                              const struct kernel_observed_entry *entry)
{
    return entry->tagged || entry->mark == mark(reconcile, NOTE_WANTED) ||
           entry->mark == mark(reconcile, NOTE_UNWANTED);
}
