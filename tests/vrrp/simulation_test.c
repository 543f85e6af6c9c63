/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Simulates three routers on a LAN with a simulated clock, so that hours run in microseconds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/fsm.h"

#define SECOND  NS_PER_S
#define ROUTERS 3

struct lan {
    struct vrrp_fsm routers[ROUTERS];
    bool holds_addresses[ROUTERS]; /* The router has the addresses. */
    bool disconnected[ROUTERS];    /* A disconnected router neither sends nor receives. */
    int rx_blocked_mask;           /* Bit mask of the routers that currently receive nothing. */
    int takeovers;                 /* Number of times that a router became Active. */
    int last_announcer;            /* The router that announced last. */
    int announcements;
    struct monotime now;
};

static void deliver(struct lan *lan, int from, uint8_t priority);

static void handle_event(struct lan *lan, int router, const struct vrrp_event *event)
{
    struct vrrp_fsm *fsm = &lan->routers[router];
    const unsigned actions = vrrp_fsm_handle_event(fsm, event, lan->now);

    lan->takeovers += (actions & VRRP_ADD_ADDRESSES) != 0;
    if (actions & VRRP_REMOVE_ADDRESSES)
        lan->holds_addresses[router] = false;
    if (actions & VRRP_SEND_ADVERT)
        deliver(lan, router, fsm->conditions.priority);
    if (actions & VRRP_SEND_RESIGNATION)
        deliver(lan, router, 0);
    if (actions & VRRP_ADD_ADDRESSES)
        lan->holds_addresses[router] = true;
    if ((actions & VRRP_ANNOUNCE_ADDRESSES) && !lan->disconnected[router]) {
        lan->last_announcer = router;
        lan->announcements++;
    }
}

static void deliver(struct lan *lan, int from, uint8_t priority)
{
    if (lan->disconnected[from])
        return;
    for (int i = 0; i < ROUTERS; i++) {
        struct vrrp_event event = {
            .kind = VRRP_EVENT_ADVERT,
            .advert = {{AF_INET, 32, {10, 0, 0, (uint8_t)from}},
                       priority,
                       SECOND,
                       from > i,
                       lan->now,
                       true},
        };

        if (i != from && !lan->disconnected[i] && !(lan->rx_blocked_mask >> i & 1))
            handle_event(lan, i, &event);
    }
}

static void run_for(struct lan *lan, int64_t duration_ns)
{
    const struct monotime end = monotime_add(lan->now, duration_ns);
    const struct vrrp_event timer = {.kind = VRRP_EVENT_TIMER};

    for (;;) {
        int next = 0;
        for (int i = 1; i < ROUTERS; i++)
            if (lan->routers[i].deadline.ns < lan->routers[next].deadline.ns)
                next = i;
        if (!monotime_is_deadline_reached(lan->routers[next].deadline, end))
            break;
        lan->now = lan->routers[next].deadline;
        handle_event(lan, next, &timer);
    }
    lan->now = end;
}

static void set_conditions(struct lan *lan, int router, uint8_t priority, bool candidate)
{
    struct vrrp_event event = {
        .kind = VRRP_EVENT_CONDITIONS_CHANGED,
        .conditions = lan->routers[router].conditions,
    };

    event.conditions.priority = priority;
    event.conditions.is_allowed_to_be_active = candidate;
    handle_event(lan, router, &event);
}

/* Returns the only connected Active router, or -1. */
static int find_active(const struct lan *lan)
{
    int found = -1;

    for (int i = 0; i < ROUTERS; i++) {
        if (lan->disconnected[i] || lan->routers[i].state != VRRP_ACTIVE)
            continue;
        if (found >= 0)
            fail_msg("%d and %d are Active", found, i);
        found = i;
    }
    return found;
}

/* Creates routers with priorities 100, 110 and 120, and runs 10 s for the election. */
static struct lan lan_new(bool preempt)
{
    const struct vrrp_event startup = {.kind = VRRP_EVENT_STARTUP};
    struct lan lan = {.now = {SECOND}};

    for (int i = 0; i < ROUTERS; i++) {
        const struct vrrp_election_conditions conditions = {
            .advert_interval_ns = SECOND,
            .priority = (uint8_t)(100 + 10 * i),
            .preempt_mode = preempt,
            .is_allowed_to_be_active = true,
            .is_regha_net_ready = true,
        };
        vrrp_fsm_init(&lan.routers[i], &conditions);
        handle_event(&lan, i, &startup);
    }
    run_for(&lan, 10 * SECOND);
    assert_int_equal(find_active(&lan), 2);
    lan.takeovers = 0;
    return lan;
}

static void test_preempts_after_partition_heals(void **state)
{
    struct lan lan = lan_new(true);

    (void)state;
    lan.disconnected[2] = true;
    /* Longer than three advert intervals plus the skew of priority 110. */
    run_for(&lan, 4 * SECOND);
    assert_int_equal(find_active(&lan), 1);
    lan.disconnected[2] = false;
    run_for(&lan, SECOND);
    assert_int_equal(find_active(&lan), 2);
    run_for(&lan, 3600 * SECOND);
    assert_int_equal(find_active(&lan), 2);
    assert_int_equal(lan.takeovers, 1);
}

/*
 * Without preemption, the higher-priority router returns as Backup, so there is no second failover.
 */
static void test_no_failback_without_preempt(void **state)
{
    const struct vrrp_event stop = {.kind = VRRP_EVENT_SHUTDOWN, .reason = VRRP_REASON_SHUTDOWN};
    const struct vrrp_event start = {.kind = VRRP_EVENT_STARTUP};
    struct lan lan = lan_new(false);

    (void)state;
    handle_event(&lan, 2, &stop);
    run_for(&lan, SECOND); /* After priority 0, only Skew_Time elapses. */
    assert_int_equal(find_active(&lan), 1);
    handle_event(&lan, 2, &start);
    run_for(&lan, 3600 * SECOND);
    assert_int_equal(find_active(&lan), 1);
    assert_int_equal(lan.takeovers, 1);
}

static int count_holders(const struct lan *lan)
{
    int count = 0;

    for (int i = 0; i < ROUTERS; i++)
        count += lan->holds_addresses[i];
    return count;
}

/* Starts a handover from the Active router to `to`, up to the removal of the addresses. */
static void yield_to(struct lan *lan, int to)
{
    struct vrrp_event successor_event = {.kind = VRRP_EVENT_CONDITIONS_CHANGED,
                                         .conditions = lan->routers[to].conditions};
    struct vrrp_event yield_event = {.kind = VRRP_EVENT_CONDITIONS_CHANGED,
                                     .conditions = lan->routers[2].conditions};

    successor_event.conditions.is_handover_target = true;
    handle_event(lan, to, &successor_event);
    yield_event.conditions.should_hand_over_gracefully = true;
    yield_event.conditions.is_allowed_to_be_active = false;
    handle_event(lan, 2, &yield_event);
    assert_int_equal(find_active(lan), 2);
    assert_int_equal(count_holders(lan), 0);
}

/*
 * A handover to the lowest-priority router is immediate. The middle router does not interfere, and
 * no failover follows.
 */
static void test_handover_to_successor_is_immediate(void **state)
{
    const struct vrrp_event released = {.kind = VRRP_EVENT_ADDRESSES_REMOVED};
    struct lan lan = lan_new(false);

    (void)state;
    yield_to(&lan, 0);
    handle_event(&lan, 2, &released);
    assert_int_equal(find_active(&lan), 0); /* No time has passed. */
    assert_true(lan.holds_addresses[0] && count_holders(&lan) == 1);
    set_conditions(&lan, 2, 120, true);
    run_for(&lan, 3600 * SECOND);
    assert_int_equal(find_active(&lan), 0);
    assert_int_equal(count_holders(&lan), 1);
    assert_int_equal(lan.takeovers, 1);
}

/* If the successor fails at that moment, the next router takes over after only its Skew_Time. */
static void test_handover_survives_lost_successor(void **state)
{
    const struct vrrp_event released = {.kind = VRRP_EVENT_ADDRESSES_REMOVED};
    struct lan lan = lan_new(false);

    (void)state;
    yield_to(&lan, 0);
    lan.disconnected[0] = true;
    handle_event(&lan, 2, &released);
    assert_int_equal(find_active(&lan), -1);
    run_for(&lan, SECOND);
    assert_int_equal(find_active(&lan), 1);
}

/* A degraded Active router is replaced even without preemption, with only one failover. */
static void test_degraded_active_is_replaced_once(void **state)
{
    struct lan lan = lan_new(false);

    (void)state;
    set_conditions(&lan, 2, VRRP_PRIORITY_WITHOUT_REGHAD, true);
    run_for(&lan, SECOND);
    assert_int_equal(find_active(&lan), 1);
    set_conditions(&lan, 2, 120, true);
    run_for(&lan, 60 * SECOND);
    assert_int_equal(find_active(&lan), 1);
    assert_int_equal(lan.takeovers, 1);
}

/*
 * If a shared failure degrades all routers, the Active router stays, whichever node notices first.
 */
static void test_no_failover_if_all_are_degraded(void **state)
{
    struct lan lan = lan_new(false);

    (void)state;
    set_conditions(&lan, 0, 5, true);
    set_conditions(&lan, 1, 6, true);
    set_conditions(&lan, 2, 7, true);
    run_for(&lan, 60 * SECOND);
    assert_int_equal(find_active(&lan), 2);
    assert_int_equal(lan.takeovers, 0);
}

/* Reports to every router without addresses that the kernel has removed them. */
static void report_released(struct lan *lan)
{
    const struct vrrp_event released = {.kind = VRRP_EVENT_ADDRESSES_REMOVED};

    for (int i = 0; i < ROUTERS; i++)
        if (!lan->holds_addresses[i])
            handle_event(lan, i, &released);
}

/*
 * Disconnects the highest-priority router for `partition_ns`, so that two routers are Active, then
 * heals the partition. Router `first` advertises first, after `delay_ns`. The split brain must end,
 * and the winner must announce last.
 */
static void check_heal(bool preempt, int64_t partition_ns, int first, int64_t delay_ns)
{
    struct lan lan = lan_new(preempt);
    const struct vrrp_event timer = {.kind = VRRP_EVENT_TIMER};

    lan.disconnected[2] = true;
    run_for(&lan, partition_ns);
    /* Short partition: assume that the last advert was sent long before it. */
    if (lan.routers[1].state != VRRP_ACTIVE) {
        lan.now = lan.routers[1].deadline;
        lan.routers[2].deadline = monotime_add(lan.now, SECOND / 2);
        lan.routers[2].last_advert_sent_at = lan.now;
        handle_event(&lan, 1, &timer);
    }
    assert_int_equal(count_holders(&lan), 2);
    lan.disconnected[2] = false;
    lan.last_announcer = -1;
    lan.announcements = 0;
    const struct monotime healed = lan.now;

    /* Router `first` advertises after the given delay, the other one after a full interval. */
    lan.routers[first].deadline = monotime_add(lan.now, delay_ns);
    lan.routers[3 - first].deadline = monotime_add(lan.now, SECOND);
    run_for(&lan, delay_ns);
    assert_int_equal(find_active(&lan), 2);
    assert_int_equal(count_holders(&lan), 1);
    report_released(&lan);
    run_for(&lan, SECOND + SECOND / 4);
    if (lan.last_announcer != 2 || lan.announcements > 4)
        fail_msg("%d announced last, of %d", lan.last_announcer, lan.announcements);
    assert_true(monotime_since(healed, lan.now) < 2 * SECOND + SECOND / 4);
    run_for(&lan, 3600 * SECOND);
    assert_int_equal(find_active(&lan), 2);
    assert_true(lan.last_announcer == 2 && lan.announcements <= 4);
}

/* Covers long and short partitions, with either router advertising first. */
static void test_split_brain_resolves_after_partition(void **state)
{
    (void)state;
    for (int row = 0; row < 8; row++)
        for (int64_t delay_ns = NS_PER_MS; delay_ns < SECOND; delay_ns += 37 * NS_PER_MS)
            check_heal(row & 1, row & 2 ? 4 * SECOND : SECOND / 3, row & 4 ? 1 : 2, delay_ns);
}

/* The loser's first final advert is lost; its second one triggers the winner's announcement. */
static void test_split_brain_resolves_despite_loss(void **state)
{
    struct lan lan = lan_new(true);

    (void)state;
    lan.disconnected[2] = true;
    run_for(&lan, 4 * SECOND);
    lan.disconnected[2] = false;
    lan.last_announcer = -1;
    lan.rx_blocked_mask = 1 << 2;
    run_for(&lan, SECOND);
    lan.rx_blocked_mask = 0;
    assert_int_equal(find_active(&lan), 2);
    assert_int_equal(lan.last_announcer, -1);
    report_released(&lan);
    assert_int_equal(lan.last_announcer, 2);
}

static void test_only_candidates_become_active(void **state)
{
    struct lan lan = lan_new(false);

    (void)state;
    set_conditions(&lan, 2, 120, false);
    run_for(&lan, SECOND);
    assert_int_equal(find_active(&lan), 1);
    set_conditions(&lan, 0, 100, false);
    set_conditions(&lan, 1, 110, false);
    run_for(&lan, 60 * SECOND);
    assert_int_equal(find_active(&lan), -1);
    set_conditions(&lan, 0, 100, true);
    run_for(&lan, SECOND); /* The down timer has already expired, so only Skew_Time remains. */
    assert_int_equal(find_active(&lan), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_preempts_after_partition_heals),
        cmocka_unit_test(test_no_failback_without_preempt),
        cmocka_unit_test(test_handover_to_successor_is_immediate),
        cmocka_unit_test(test_handover_survives_lost_successor),
        cmocka_unit_test(test_degraded_active_is_replaced_once),
        cmocka_unit_test(test_no_failover_if_all_are_degraded),
        cmocka_unit_test(test_split_brain_resolves_after_partition),
        cmocka_unit_test(test_split_brain_resolves_despite_loss),
        cmocka_unit_test(test_only_candidates_become_active),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
