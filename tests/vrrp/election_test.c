/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Bound virtual routers on simulated nodes and segments, through whatever befalls them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/election.h"

#define SECOND     NS_PER_S
#define NODES      4
#define SEGMENTS   4
#define FLYING     1024
#define EPISODES   3000
#define ARRIVES_NS (10 * NS_PER_MS) /* there and back */

static const char names[SEGMENTS][VRRP_PARAMS_NAME_BYTES] = {"a", "b", "c", "d"};

struct node {
    struct vrrp_election election;
    struct vrrp_election_member members[SEGMENTS];
    bool dead;
    bool holds;
    struct monotime released; /* when its kernel has removed the addresses */
};

/* An advert on its way. */
struct flying {
    int from, to, segment;
    uint8_t priority;
    struct monotime due;
};

struct world {
    struct node nodes[NODES];
    int node_count, segment_count;
    uint8_t priorities[NODES];
    uint8_t hosts[SEGMENTS][NODES]; /* the last byte of each address: any order */
    int lost_percent[SEGMENTS];
    bool cut[SEGMENTS][NODES]; /* neither sends nor hears there */
    bool preempt;
    struct flying flying[FLYING];
    size_t flying_count;
    struct monotime now;
    uint64_t random;
    int moves;
};

/* xorshift64: the same on every machine. */
static unsigned dice(struct world *world, unsigned sides)
{
    world->random ^= world->random << 13;
    world->random ^= world->random >> 7;
    world->random ^= world->random << 17;
    return (unsigned)(world->random >> 33) % sides;
}

static void send_one(struct world *world, const struct flying *flying)
{
    if (world->cut[flying->segment][flying->from] || world->cut[flying->segment][flying->to] ||
        (int)dice(world, 100) < world->lost_percent[flying->segment])
        return;
    assert_true(world->flying_count < FLYING);
    world->flying[world->flying_count] = *flying;
    world->flying[world->flying_count++].due =
        monotime_add(world->now, (1 + dice(world, 40)) * NS_PER_MS / 10);
}

static void send_all(struct world *world, int from, uint8_t priority)
{
    for (int segment = 0; segment < world->segment_count; segment++)
        for (int to = 0; to < world->node_count; to++) {
            const struct flying flying = {from, to, segment, priority, {0}};
            if (to != from)
                send_one(world, &flying);
        }
}

static void perform(struct world *world, int at, unsigned actions)
{
    struct node *node = &world->nodes[at];

    if (actions & VRRP_SEND_ADVERT)
        send_all(world, at, node->election.fsm.conditions.priority);
    if (actions & VRRP_SEND_RESIGNATION)
        send_all(world, at, 0);
    world->moves += (actions & VRRP_ADD_ADDRESSES) && !node->holds;
    if (actions & VRRP_ADD_ADDRESSES)
        node->holds = true;
    if (actions & VRRP_REMOVE_ADDRESSES) {
        node->holds = false;
        node->released = monotime_add(world->now, (1 + dice(world, 30)) * NS_PER_MS / 10);
    }
}

static void handle(struct world *world, int at, const struct vrrp_event *event)
{
    perform(world, at, vrrp_election_handle(&world->nodes[at].election, event, world->now));
}

static void land(struct world *world, size_t which)
{
    const struct flying flying = world->flying[which];
    struct node *node = &world->nodes[flying.to];
    const uint8_t *hosts = world->hosts[flying.segment];
    const struct vrrp_advert advert = {
        .sender = {AF_INET, 32, {10, 0, (uint8_t)flying.segment, hosts[flying.from]}},
        .priority = flying.priority,
        .advert_interval_ns = SECOND,
        .sender_is_greater = hosts[flying.from] > hosts[flying.to],
        .received_at = world->now,
    };

    world->flying[which] = world->flying[--world->flying_count];
    if (!node->dead)
        perform(world, flying.to,
                vrrp_election_handle_advert(&node->election, &node->members[flying.segment],
                                            &advert, world->now));
}

/* Sets the clock to what is due first and does it; false: nothing before `end`. */
static bool step(struct world *world, struct monotime end)
{
    static const struct vrrp_event timer = {.kind = VRRP_EVENT_TIMER};
    static const struct vrrp_event released = {.kind = VRRP_EVENT_RELEASED};
    struct monotime first = end;
    int timed = -1, freed = -1, landing = -1;

    for (int at = 0; at < world->node_count; at++) {
        const struct node *node = &world->nodes[at];
        if (!node->dead && node->election.fsm.deadline.ns < first.ns) {
            first = node->election.fsm.deadline;
            timed = at;
        }
        if (!node->dead && node->released.ns < first.ns) {
            first = node->released;
            freed = at;
            timed = -1;
        }
    }
    for (size_t at = 0; at < world->flying_count; at++)
        if (world->flying[at].due.ns < first.ns) {
            first = world->flying[at].due;
            landing = (int)at;
        }
    if (first.ns > world->now.ns)
        world->now = first;
    if (landing >= 0) {
        land(world, (size_t)landing);
    } else if (timed >= 0) {
        handle(world, timed, &timer);
    } else if (freed >= 0) {
        world->nodes[freed].released = MONOTIME_NEVER;
        handle(world, freed, &released);
    }
    return landing >= 0 || timed >= 0 || freed >= 0;
}

static int actives(const struct world *world)
{
    int count = 0;

    for (int at = 0; at < world->node_count; at++)
        count += !world->nodes[at].dead && world->nodes[at].election.fsm.state == VRRP_ACTIVE;
    return count;
}

/* Runs for `span_ns`: there are `least` Actives at any time, and more than `most` no longer than
 * adverts take to arrive. */
static void run_for(struct world *world, int64_t span_ns, int least, int most)
{
    const struct monotime end = monotime_add(world->now, span_ns);
    struct monotime since = MONOTIME_NEVER; /* there have been too many */

    while (step(world, end)) {
        const int count = actives(world);
        since = count > most ? monotime_earlier(since, world->now) : MONOTIME_NEVER;
        if (count < least || monotime_since(since, world->now) > ARRIVES_NS)
            fail_msg("%d Actives of %d nodes on %d segments, %lld ms before the end", count,
                     world->node_count, world->segment_count,
                     (long long)(monotime_since(world->now, end) / NS_PER_MS));
    }
    world->now = end;
}

static void start(struct world *world, int at)
{
    static const struct vrrp_event startup = {.kind = VRRP_EVENT_STARTUP};
    struct node *node = &world->nodes[at];
    const struct vrrp_conditions conditions = {
        .advert_interval_ns = SECOND,
        .priority = world->priorities[at],
        .preempt = world->preempt,
        .candidate = true,
        .kernel_ready = true,
    };

    *node = (struct node){.released = MONOTIME_NEVER};
    vrrp_fsm_init(&node->election.fsm, &conditions);
    for (int segment = world->segment_count - 1; segment >= 0; segment--) {
        node->members[segment] = (struct vrrp_election_member){
            .vrid = (uint8_t)(segment + 1),
            .family = AF_INET,
            .name = names[segment],
            .joined = true,
        };
        vrrp_election_add(&node->election, &node->members[segment]);
    }
    handle(world, at, &startup);
}

static void deal(struct world *world, uint64_t seed)
{
    static const uint8_t priorities[] = {100, 100, 150, 254};

    *world = (struct world){.random = seed * 0x9e3779b97f4a7c15, .now = {1000 * SECOND}};
    world->node_count = 2 + (int)dice(world, NODES - 1);
    world->segment_count = 1 + (int)dice(world, SEGMENTS);
    world->preempt = dice(world, 2);
    for (int at = 0; at < world->node_count; at++) {
        world->priorities[at] = priorities[dice(world, sizeof(priorities))];
        world->nodes[at].dead = true; /* until it starts */
    }
    for (int segment = 0; segment < world->segment_count; segment++)
        for (int at = 0; at < world->node_count; at++) {
            const int other = (int)dice(world, (unsigned)at + 1);
            world->hosts[segment][at] = world->hosts[segment][other];
            world->hosts[segment][other] = (uint8_t)(at + 1);
        }
    for (int at = 0; at < world->node_count; at++) {
        start(world, at);
        run_for(world, dice(world, 1000) * NS_PER_MS, 0, NODES);
    }
    run_for(world, 12 * SECOND, 0, NODES);
}

/* Some segments lose many adverts or all, one segment loses none. */
static void lose_some(struct world *world)
{
    const unsigned whole = dice(world, (unsigned)world->segment_count);

    for (unsigned segment = 0; segment < (unsigned)world->segment_count; segment++)
        world->lost_percent[segment] = segment == whole ? 0 : (int)(50 * dice(world, 3));
}

static void change(struct world *world, int at)
{
    static const uint8_t priorities[] = {1, 5, 100, 200};
    struct vrrp_event event = {
        .kind = VRRP_EVENT_CONDITIONS,
        .conditions = world->nodes[at].election.fsm.conditions,
    };

    event.conditions.candidate = dice(world, 2);
    event.conditions.yield = dice(world, 2);
    event.conditions.successor = !dice(world, 4);
    event.conditions.priority = priorities[dice(world, 4)];
    handle(world, at, &event);
}

static void befall(struct world *world)
{
    const int at = (int)dice(world, (unsigned)world->node_count);
    const unsigned segment = dice(world, (unsigned)world->segment_count);

    switch (dice(world, 6)) {
    case 0:
        world->nodes[at].dead = true;
        break;
    case 1:
        start(world, at);
        break;
    case 2:
        if (!world->nodes[at].dead)
            change(world, at);
        break;
    case 3:
        world->lost_percent[segment] = (int)(25 * dice(world, 5));
        break;
    default:
        world->cut[segment][at] = dice(world, 3);
        break;
    }
}

static void mend(struct world *world)
{
    for (int segment = 0; segment < world->segment_count; segment++) {
        world->lost_percent[segment] = 0;
        for (int at = 0; at < world->node_count; at++)
            world->cut[segment][at] = false;
    }
    for (int at = 0; at < world->node_count; at++) {
        struct vrrp_event event = {
            .kind = VRRP_EVENT_CONDITIONS,
            .conditions = world->nodes[at].election.fsm.conditions,
        };
        event.conditions.priority = world->priorities[at];
        event.conditions.candidate = true;
        event.conditions.yield = event.conditions.successor = false;
        if (world->nodes[at].dead)
            start(world, at);
        else
            handle(world, at, &event);
    }
}

/* One holder for all, whichever segments fail while one is whole; after anything else, one again
 * within an interval, and then no more moves. */
static void test_episodes(void **state)
{
    static struct world world;

    (void)state;
    for (uint64_t seed = 1; seed <= EPISODES; seed++) {
        deal(&world, seed);
        lose_some(&world);
        world.moves = 0;
        run_for(&world, 20 * SECOND, 1, 1);
        assert_int_equal(world.moves, 0);
        for (int faults = 0; faults < 12; faults++) {
            befall(&world);
            run_for(&world, dice(&world, 3000) * NS_PER_MS, 0, NODES);
        }
        mend(&world);
        run_for(&world, SECOND + 50 * NS_PER_MS, 0, NODES);
        run_for(&world, 9 * SECOND, 0, 1);
        world.moves = 0;
        run_for(&world, 20 * SECOND, 1, 1);
        assert_int_equal(world.moves, 0);
    }
}

static struct world *two(uint8_t priority, uint8_t other)
{
    static struct world world; /* its elections are linked */

    world =
        (struct world){.random = 1, .now = {1000 * SECOND}, .node_count = 2, .segment_count = 2};
    world.priorities[0] = priority;
    world.priorities[1] = other;
    world.hosts[0][0] = world.hosts[1][1] = 1; /* the other way round on the other segment */
    world.hosts[0][1] = world.hosts[1][0] = 2;
    start(&world, 0);
    start(&world, 1);
    run_for(&world, 12 * SECOND, 0, 2);
    return &world;
}

/* Two equal ones whose addresses contradict each other: the first segment decides. */
static void test_contradicting_addresses(void **state)
{
    struct world *world = two(100, 100);

    (void)state;
    assert_int_equal(world->nodes[1].election.fsm.state, VRRP_ACTIVE);
    world->cut[0][0] = world->cut[1][0] = true;
    run_for(world, 6 * SECOND, 1, 2);
    assert_int_equal(actives(world), 2);
    world->cut[1][0] = false; /* on the second alone: it takes the first's place in time */
    run_for(world, 6 * SECOND, 1, 2);
    assert_int_equal(actives(world), 1);
    assert_int_equal(world->nodes[0].election.fsm.state, VRRP_ACTIVE);
}

static struct vrrp_advert advert_of(uint8_t host, uint8_t priority, struct monotime at)
{
    return (struct vrrp_advert){
        .sender = {AF_INET, 32, {10, 0, 9, host}},
        .priority = priority,
        .advert_interval_ns = SECOND,
        .received_at = at,
        .sender_is_listed = true,
    };
}

/* Between equal ones a later segment decides nothing while anything is heard on an earlier one. */
static void test_earlier_segment_decides(void **state)
{
    struct world *world = two(100, 100);
    struct node *node = &world->nodes[1];
    struct vrrp_advert advert = {
        .sender = {AF_INET, 32, {10, 0, 1, 2}},
        .priority = 100,
        .advert_interval_ns = SECOND,
        .sender_is_greater = true,
        .sender_is_listed = true,
    };

    (void)state;
    world->nodes[0].dead = true;
    for (int second = 0; second < 8; second++) { /* long enough to be no chance */
        run_for(world, SECOND, 1, 1);
        const struct vrrp_advert lesser = advert_of(9, 50, world->now);
        advert.received_at = world->now;
        (void)vrrp_election_handle_advert(&node->election, &node->members[0], &lesser, world->now);
        (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert, world->now);
        assert_int_equal(node->election.fsm.state, VRRP_ACTIVE);
    }
    run_for(world, 4 * SECOND, 1, 1); /* nothing is heard on the first one any more */
    for (int second = 0; second < 8 && node->election.fsm.state == VRRP_ACTIVE; second++) {
        advert.received_at = world->now;
        perform(
            world, 1,
            vrrp_election_handle_advert(&node->election, &node->members[1], &advert, world->now));
        run_for(world, SECOND, 0, 1);
    }
    assert_int_equal(node->election.fsm.state, VRRP_BACKUP);
}

/* A stranger that holds a part only: we give way everywhere, and say where nobody is. */
static void test_gap(void **state)
{
    struct world *world = two(100, 90);
    struct node *node = &world->nodes[0];

    (void)state;
    world->nodes[1].dead = true;
    run_for(world, SECOND, 1, 1);
    for (int second = 0; second < 20; second++) {
        const struct vrrp_advert advert = advert_of(9, 200, world->now);
        assert_true(second > 7 || !vrrp_election_find_silent_member(&node->election, world->now));
        perform(
            world, 0,
            vrrp_election_handle_advert(&node->election, &node->members[1], &advert, world->now));
        run_for(world, SECOND, 0, 0);
    }
    assert_ptr_equal(vrrp_election_find_silent_member(&node->election, world->now),
                     &node->members[0]);
    node->members[0].joined_at = world->now; /* a new one: nobody can have been heard for it */
    assert_null(vrrp_election_find_silent_member(&node->election, world->now));
}

/* One that resigns is believed on every segment where we have followed it, a stranger on none. */
static void test_resignation_anywhere(void **state)
{
    struct world *world = two(100, 90);
    struct node *node = &world->nodes[1];
    struct vrrp_advert advert = advert_of(9, 0, world->now);

    (void)state;
    (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert, world->now);
    assert_int_equal(node->election.fsm.wait, VRRP_WAIT_DOWN);
    advert.sender = node->members[1].active;
    (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert, world->now);
    assert_int_equal(node->election.fsm.wait, VRRP_WAIT_SKEW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_earlier_segment_decides), cmocka_unit_test(test_episodes),
        cmocka_unit_test(test_contradicting_addresses), cmocka_unit_test(test_gap),
        cmocka_unit_test(test_resignation_anywhere),

    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
