/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which address claims of another host count as a conflict, and how often. */
#include "vrrp/protocol/conflict.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/macro.h"

#define MS        NS_PER_MS
#define INTERVAL  (100 * MS)
#define NEVER     (-1)
#define CLAIMS    4
#define NO_CHANGE INT64_MAX

/* The address is watched from time 0. Claims arrive, and the watch state may change. */
struct row {
    const char *description;
    int64_t guard_ns;
    int64_t claims_ms[CLAIMS]; /* Terminated by NEVER. */
    int64_t changes_ms;        /* Time at which watching stops or restarts. */
    bool watched_after;
    int64_t until_ms;
    uint64_t count;
};

static const struct row rows[] = {
    {"a claim at rest counts", 300 * MS, {5000, NEVER}, NO_CHANGE, true, 7000, 1},
    {"once the rest after it is over", 300 * MS, {5000, NEVER}, NO_CHANGE, true, 5900, 0},
    {"the former holder's last words do not", 300 * MS, {500, NEVER}, NO_CHANGE, true, 7000, 0},
    {"of a slow election neither", 3000 * MS, {2500, NEVER}, NO_CHANGE, true, 9000, 0},
    {"a slow election is waited for", 3000 * MS, {5000, NEVER}, NO_CHANGE, true, 7000, 0},
    {"and judged then", 3000 * MS, {5000, NEVER}, NO_CHANGE, true, 8000, 1},
    {"the new holder's first words do not", 300 * MS, {5000, NEVER}, 5100, false, 9000, 0},
    {"nor if it comes back meanwhile", 300 * MS, {5000, NEVER}, 5100, true, 9000, 0},
    {"claims that follow at once are one",
     300 * MS,
     {5000, 5001, 5500, NEVER},
     NO_CHANGE,
     true,
     7000,
     1},
    {"RFC 5227 2.4 (c): not again within 10 s",
     300 * MS,
     {5000, 7000, 15900, NEVER},
     NO_CHANGE,
     true,
     20000,
     1},
    {"but after them", 300 * MS, {5000, 16100, NEVER}, NO_CHANGE, true, 20000, 2},
};

static void apply_watch_change(struct vrrp_conflict_address_ownership *watch_state,
                               const struct row *row, int64_t at_ms)
{
    if (at_ms != row->changes_ms)
        return;
    watch_state->is_detection_enabled = row->watched_after;
    watch_state->changed_at = (struct monotime){NS_PER_S + at_ms * MS};
}

static void counts_claims_only_in_steady_state(void **state)
{
    static const struct vrrp_address_claim claim = {.address = {AF_INET, 32, {10, 0, 0, 100}}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_conflict_address_ownership watch_state = {
            true, true, {NS_PER_S}, rows[i].guard_ns};
        struct vrrp_conflict conflict = {0};
        size_t claimed = 0;
        uint64_t reported = 0;

        for (int64_t ms = 0; ms <= rows[i].until_ms; ms++) {
            const struct monotime now = {NS_PER_S + ms * MS};

            apply_watch_change(&watch_state, &rows[i], ms);
            if (claimed < CLAIMS && rows[i].claims_ms[claimed] == ms) {
                vrrp_conflict_record_claim(&conflict, &watch_state, &claim, now, now);
                claimed++;
            }
            reported += vrrp_conflict_evaluate_claim(&conflict, &watch_state, now);
        }
        if (conflict.count != rows[i].count || reported != rows[i].count)
            fail_msg("%s: %lu times, told %lu", rows[i].description, (unsigned long)conflict.count,
                     (unsigned long)reported);
    }
}

static void ignores_claims_for_unwatched_address(void **state)
{
    static const struct vrrp_address_claim claim;
    const struct vrrp_conflict_address_ownership watch_state = {.changed_at = {NS_PER_S}};
    const struct monotime now = {5 * NS_PER_S};
    struct vrrp_conflict conflict = {0};

    (void)state;
    vrrp_conflict_record_claim(&conflict, &watch_state, &claim, now, now);
    assert_false(conflict.is_claim_pending);
}

/* Claims are read once per second, so a claim can be one second old and date from a failover. */
static void assumes_earliest_possible_claim_time(void **state)
{
    static const struct vrrp_address_claim claim;
    const struct vrrp_conflict_address_ownership watch_state = {true, true, {NS_PER_S}, 300 * MS};
    struct vrrp_conflict conflict = {0};

    (void)state;
    vrrp_conflict_record_claim(&conflict, &watch_state, &claim, (struct monotime){1900 * MS},
                               (struct monotime){2900 * MS});
    assert_false(conflict.is_claim_pending);
    vrrp_conflict_record_claim(&conflict, &watch_state, &claim, (struct monotime){2000 * MS},
                               (struct monotime){3000 * MS});
    assert_true(conflict.is_claim_pending);
}

/*
 * The address is probed once per minute; a conflicting host is probed as soon as its claim would
 * count again.
 */
static void probes_for_conflicts_periodically(void **state)
{
    struct vrrp_conflict_detector watch = {.ownership = {true, true, {NS_PER_S}, 300 * MS}};
    struct vrrp_conflict conflict = {.is_claim_pending = true, .claimed_at = {3 * NS_PER_S}};

    (void)state;
    assert_int_equal(vrrp_conflict_next_probe_time(&watch).ns, 3 * NS_PER_S);
    watch.last_probed_at.ns = 3 * NS_PER_S;
    assert_int_equal(vrrp_conflict_next_probe_time(&watch).ns, 63 * NS_PER_S);
    /* The addresses have returned to this node in the meantime. */
    watch.ownership.changed_at.ns = 20 * NS_PER_S;
    assert_int_equal(vrrp_conflict_next_probe_time(&watch).ns, 22 * NS_PER_S);
    watch.ownership.is_detection_enabled = false;
    assert_int_equal(vrrp_conflict_next_probe_time(&watch).ns, MONOTIME_NEVER.ns);
    watch.ownership = (struct vrrp_conflict_address_ownership){true, true, {NS_PER_S}, 300 * MS};
    assert_true(
        vrrp_conflict_evaluate_claim(&conflict, &watch.ownership, (struct monotime){4 * NS_PER_S}));
    assert_int_equal(conflict.next_probe_at.ns, 14 * NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_claims_only_in_steady_state),
        cmocka_unit_test(ignores_claims_for_unwatched_address),
        cmocka_unit_test(assumes_earliest_possible_claim_time),
        cmocka_unit_test(probes_for_conflicts_periodically),
    };

    return cmocka_run_group_tests_name("vrrp/conflict", tests, NULL, NULL);
}
