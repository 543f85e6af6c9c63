/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Simulates a group of virtual routers on several nodes and network segments, with random faults.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/election.h"

#define SECOND        NS_PER_S
#define NODES         4
#define SEGMENTS      4
#define MAX_IN_FLIGHT 1024
#define EPISODES      3000
#define ROUND_TRIP_NS (10 * NS_PER_MS) /* Upper bound of a round trip. */

static const char names[SEGMENTS][VRRP_PARAMS_NAME_BYTES] = {"a", "b", "c", "d"};

struct node {
    struct vrrp_election election;
    struct vrrp_election_member members[SEGMENTS];
    bool dead;
    bool holds_addresses;
    struct monotime released; /* Time at which the node's kernel finishes removing the addresses. */
};

/* An advert in flight. */
struct packet {
    int from, to, segment;
    uint8_t priority;
    struct monotime due;
};

struct simulation {
    struct node nodes[NODES];
    int node_count, segment_count;
    uint8_t priorities[NODES];
    uint8_t hosts[SEGMENTS][NODES]; /* Last byte of each node's address, in any order. */
    int lost_percent[SEGMENTS];
    bool disconnected[SEGMENTS][NODES]; /* The node can neither send nor receive on this segment. */
    bool preempt;
    struct packet in_flight[MAX_IN_FLIGHT];
    size_t in_flight_count;
    struct monotime now;
    uint64_t random;
    int takeovers;
};

/* xorshift64, so that the sequence is the same on every machine. */
static unsigned random_below(struct simulation *simulation, unsigned bound)
{
    simulation->random ^= simulation->random << 13;
    simulation->random ^= simulation->random >> 7;
    simulation->random ^= simulation->random << 17;
    return (unsigned)(simulation->random >> 33) % bound;
}

static void send_one(struct simulation *simulation, const struct packet *packet)
{
    if (simulation->disconnected[packet->segment][packet->from] ||
        simulation->disconnected[packet->segment][packet->to] ||
        (int)random_below(simulation, 100) < simulation->lost_percent[packet->segment])
        return;
    assert_true(simulation->in_flight_count < MAX_IN_FLIGHT);
    simulation->in_flight[simulation->in_flight_count] = *packet;
    simulation->in_flight[simulation->in_flight_count++].due =
        monotime_add(simulation->now, (1 + random_below(simulation, 40)) * NS_PER_MS / 10);
}

static void send_all(struct simulation *simulation, int from, uint8_t priority)
{
    for (int segment = 0; segment < simulation->segment_count; segment++)
        for (int to = 0; to < simulation->node_count; to++) {
            const struct packet packet = {from, to, segment, priority, {0}};
            if (to != from)
                send_one(simulation, &packet);
        }
}

static void apply_actions(struct simulation *simulation, int node_index, unsigned actions)
{
    struct node *node = &simulation->nodes[node_index];

    if (actions & VRRP_SEND_ADVERT)
        send_all(simulation, node_index, node->election.fsm.conditions.priority);
    if (actions & VRRP_SEND_RESIGNATION)
        send_all(simulation, node_index, 0);
    simulation->takeovers += (actions & VRRP_ADD_ADDRESSES) && !node->holds_addresses;
    if (actions & VRRP_ADD_ADDRESSES)
        node->holds_addresses = true;
    if (actions & VRRP_REMOVE_ADDRESSES) {
        node->holds_addresses = false;
        node->released =
            monotime_add(simulation->now, (1 + random_below(simulation, 30)) * NS_PER_MS / 10);
    }
}

static void handle_event(struct simulation *simulation, int node_index,
                         const struct vrrp_event *event)
{
    apply_actions(simulation, node_index,
                  vrrp_election_handle_event(&simulation->nodes[node_index].election, event,
                                             simulation->now));
}

static void deliver_packet(struct simulation *simulation, size_t position)
{
    const struct packet packet = simulation->in_flight[position];
    struct node *node = &simulation->nodes[packet.to];
    const uint8_t *hosts = simulation->hosts[packet.segment];
    const struct vrrp_advert advert = {
        .sender = {AF_INET, 32, {10, 0, (uint8_t)packet.segment, hosts[packet.from]}},
        .priority = packet.priority,
        .advert_interval_ns = SECOND,
        .has_greater_sender_address = hosts[packet.from] > hosts[packet.to],
        .received_at = simulation->now,
    };

    simulation->in_flight[position] = simulation->in_flight[--simulation->in_flight_count];
    if (!node->dead)
        apply_actions(simulation, packet.to,
                      vrrp_election_handle_advert(&node->election, &node->members[packet.segment],
                                                  &advert, simulation->now));
}

/*
 * Advances the clock to the next event and handles it. Returns false if there is none before `end`.
 */
static bool run_next_event(struct simulation *simulation, struct monotime end)
{
    static const struct vrrp_event timer = {.kind = VRRP_EVENT_TIMER};
    static const struct vrrp_event released = {.kind = VRRP_EVENT_ADDRESSES_REMOVED};
    struct monotime first = end;
    int timer_node = -1, released_node = -1, due_packet = -1;

    for (int i = 0; i < simulation->node_count; i++) {
        const struct node *node = &simulation->nodes[i];
        if (!node->dead && node->election.fsm.deadline.ns < first.ns) {
            first = node->election.fsm.deadline;
            timer_node = i;
        }
        if (!node->dead && node->released.ns < first.ns) {
            first = node->released;
            released_node = i;
            timer_node = -1;
        }
    }
    for (size_t i = 0; i < simulation->in_flight_count; i++)
        if (simulation->in_flight[i].due.ns < first.ns) {
            first = simulation->in_flight[i].due;
            due_packet = (int)i;
        }
    if (first.ns > simulation->now.ns)
        simulation->now = first;
    if (due_packet >= 0) {
        deliver_packet(simulation, (size_t)due_packet);
    } else if (timer_node >= 0) {
        handle_event(simulation, timer_node, &timer);
    } else if (released_node >= 0) {
        simulation->nodes[released_node].released = MONOTIME_NEVER;
        handle_event(simulation, released_node, &released);
    }
    return due_packet >= 0 || timer_node >= 0 || released_node >= 0;
}

static int count_active(const struct simulation *simulation)
{
    int count = 0;

    for (int i = 0; i < simulation->node_count; i++)
        count +=
            !simulation->nodes[i].dead && simulation->nodes[i].election.fsm.state == VRRP_ACTIVE;
    return count;
}

/*
 * Runs for `duration_ns`. There must always be at least `min_active` Active nodes, and more than
 * `max_active` only for one round trip.
 */
static void run_for(struct simulation *simulation, int64_t duration_ns, int min_active,
                    int max_active)
{
    const struct monotime end = monotime_add(simulation->now, duration_ns);
    struct monotime since = MONOTIME_NEVER; /* Since when there have been too many Active nodes. */

    while (run_next_event(simulation, end)) {
        const int count = count_active(simulation);
        since = count > max_active ? monotime_min(since, simulation->now) : MONOTIME_NEVER;
        if (count < min_active || monotime_since(since, simulation->now) > ROUND_TRIP_NS)
            fail_msg("%d Actives of %d nodes on %d segments, %lld ms before the end", count,
                     simulation->node_count, simulation->segment_count,
                     (long long)(monotime_since(simulation->now, end) / NS_PER_MS));
    }
    simulation->now = end;
}

static void start_node(struct simulation *simulation, int node_index)
{
    static const struct vrrp_event startup = {.kind = VRRP_EVENT_STARTUP};
    struct node *node = &simulation->nodes[node_index];
    const struct vrrp_election_conditions conditions = {
        .advert_interval_ns = SECOND,
        .priority = simulation->priorities[node_index],
        .preempt_mode = simulation->preempt,
        .is_allowed_to_be_active = true,
        .is_regha_net_ready = true,
    };

    *node = (struct node){.released = MONOTIME_NEVER};
    vrrp_fsm_init(&node->election.fsm, &conditions);
    for (int segment = simulation->segment_count - 1; segment >= 0; segment--) {
        node->members[segment] = (struct vrrp_election_member){
            .vrid = (uint8_t)(segment + 1),
            .family = AF_INET,
            .name = names[segment],
            .has_joined_election = true,
        };
        vrrp_election_add_member(&node->election, &node->members[segment]);
    }
    handle_event(simulation, node_index, &startup);
}

static void init_random_cluster(struct simulation *simulation, uint64_t seed)
{
    static const uint8_t priorities[] = {100, 100, 150, 254};

    *simulation = (struct simulation){.random = seed * 0x9e3779b97f4a7c15, .now = {1000 * SECOND}};
    simulation->node_count = 2 + (int)random_below(simulation, NODES - 1);
    simulation->segment_count = 1 + (int)random_below(simulation, SEGMENTS);
    simulation->preempt = random_below(simulation, 2);
    for (int i = 0; i < simulation->node_count; i++) {
        simulation->priorities[i] = priorities[random_below(simulation, sizeof(priorities))];
        simulation->nodes[i].dead = true; /* Until the node is started. */
    }
    for (int segment = 0; segment < simulation->segment_count; segment++)
        for (int i = 0; i < simulation->node_count; i++) {
            const int other = (int)random_below(simulation, (unsigned)i + 1);
            simulation->hosts[segment][i] = simulation->hosts[segment][other];
            simulation->hosts[segment][other] = (uint8_t)(i + 1);
        }
    for (int i = 0; i < simulation->node_count; i++) {
        start_node(simulation, i);
        run_for(simulation, random_below(simulation, 1000) * NS_PER_MS, 0, NODES);
    }
    run_for(simulation, 12 * SECOND, 0, NODES);
}

/* Some segments lose half or all of their adverts; one segment loses none. */
static void add_packet_loss(struct simulation *simulation)
{
    const unsigned intact_segment = random_below(simulation, (unsigned)simulation->segment_count);

    for (unsigned segment = 0; segment < (unsigned)simulation->segment_count; segment++)
        simulation->lost_percent[segment] =
            segment == intact_segment ? 0 : (int)(50 * random_below(simulation, 3));
}

static void randomize_conditions(struct simulation *simulation, int node_index)
{
    static const uint8_t priorities[] = {1, 5, 100, 200};
    struct vrrp_event event = {
        .kind = VRRP_EVENT_CONDITIONS_CHANGED,
        .conditions = simulation->nodes[node_index].election.fsm.conditions,
    };

    event.conditions.is_allowed_to_be_active = random_below(simulation, 2);
    event.conditions.should_hand_over_gracefully = random_below(simulation, 2);
    event.conditions.is_handover_target = !random_below(simulation, 4);
    event.conditions.priority = priorities[random_below(simulation, 4)];
    handle_event(simulation, node_index, &event);
}

static void inject_random_fault(struct simulation *simulation)
{
    const int node_index = (int)random_below(simulation, (unsigned)simulation->node_count);
    const unsigned segment = random_below(simulation, (unsigned)simulation->segment_count);

    switch (random_below(simulation, 6)) {
    case 0:
        simulation->nodes[node_index].dead = true;
        break;
    case 1:
        start_node(simulation, node_index);
        break;
    case 2:
        if (!simulation->nodes[node_index].dead)
            randomize_conditions(simulation, node_index);
        break;
    case 3:
        simulation->lost_percent[segment] = (int)(25 * random_below(simulation, 5));
        break;
    default:
        simulation->disconnected[segment][node_index] = random_below(simulation, 3);
        break;
    }
}

static void repair_all_faults(struct simulation *simulation)
{
    for (int segment = 0; segment < simulation->segment_count; segment++) {
        simulation->lost_percent[segment] = 0;
        for (int i = 0; i < simulation->node_count; i++)
            simulation->disconnected[segment][i] = false;
    }
    for (int i = 0; i < simulation->node_count; i++) {
        struct vrrp_event event = {
            .kind = VRRP_EVENT_CONDITIONS_CHANGED,
            .conditions = simulation->nodes[i].election.fsm.conditions,
        };
        event.conditions.priority = simulation->priorities[i];
        event.conditions.is_allowed_to_be_active = true;
        event.conditions.should_hand_over_gracefully = event.conditions.is_handover_target = false;
        if (simulation->nodes[i].dead)
            start_node(simulation, i);
        else
            handle_event(simulation, i, &event);
    }
}

/*
 * While one segment is intact, exactly one node is Active. After arbitrary faults, the nodes
 * converge on one Active node, and no further failover follows.
 */
static void test_converges_after_random_faults(void **state)
{
    static struct simulation simulation;

    (void)state;
    for (uint64_t seed = 1; seed <= EPISODES; seed++) {
        init_random_cluster(&simulation, seed);
        add_packet_loss(&simulation);
        simulation.takeovers = 0;
        run_for(&simulation, 20 * SECOND, 1, 1);
        assert_int_equal(simulation.takeovers, 0);
        for (int faults = 0; faults < 12; faults++) {
            inject_random_fault(&simulation);
            run_for(&simulation, random_below(&simulation, 3000) * NS_PER_MS, 0, NODES);
        }
        repair_all_faults(&simulation);
        run_for(&simulation, SECOND + 50 * NS_PER_MS, 0, NODES);
        run_for(&simulation, 9 * SECOND, 0, 1);
        simulation.takeovers = 0;
        run_for(&simulation, 20 * SECOND, 1, 1);
        assert_int_equal(simulation.takeovers, 0);
    }
}

static struct simulation *init_two_nodes(uint8_t priority, uint8_t other_priority)
{
    /* Static, because the elections contain pointers into it. */
    static struct simulation simulation;

    simulation = (struct simulation){
        .random = 1, .now = {1000 * SECOND}, .node_count = 2, .segment_count = 2};
    simulation.priorities[0] = priority;
    simulation.priorities[1] = other_priority;
    /* The address order is reversed on the second segment. */
    simulation.hosts[0][0] = simulation.hosts[1][1] = 1;
    simulation.hosts[0][1] = simulation.hosts[1][0] = 2;
    start_node(&simulation, 0);
    start_node(&simulation, 1);
    run_for(&simulation, 12 * SECOND, 0, 2);
    return &simulation;
}

/* With equal priorities and opposite address orders on two segments, the first segment decides. */
static void test_first_segment_breaks_ties(void **state)
{
    struct simulation *simulation = init_two_nodes(100, 100);

    (void)state;
    assert_int_equal(simulation->nodes[1].election.fsm.state, VRRP_ACTIVE);
    simulation->disconnected[0][0] = simulation->disconnected[1][0] = true;
    run_for(simulation, 6 * SECOND, 1, 2);
    assert_int_equal(count_active(simulation), 2);
    /* Only the second segment recovers; after a while it decides instead of the first. */
    simulation->disconnected[1][0] = false;
    run_for(simulation, 6 * SECOND, 1, 2);
    assert_int_equal(count_active(simulation), 1);
    assert_int_equal(simulation->nodes[0].election.fsm.state, VRRP_ACTIVE);
}

static struct vrrp_advert make_advert(uint8_t host, uint8_t priority, struct monotime received)
{
    return (struct vrrp_advert){
        .sender = {AF_INET, 32, {10, 0, 9, host}},
        .priority = priority,
        .advert_interval_ns = SECOND,
        .received_at = received,
        .is_sender_configured = true,
    };
}

/* With equal priorities, a later segment does not decide while adverts arrive on an earlier one. */
static void test_later_segment_decides_only_on_silence(void **state)
{
    struct simulation *simulation = init_two_nodes(100, 100);
    struct node *node = &simulation->nodes[1];
    struct vrrp_advert advert = {
        .sender = {AF_INET, 32, {10, 0, 1, 2}},
        .priority = 100,
        .advert_interval_ns = SECOND,
        .has_greater_sender_address = true,
        .is_sender_configured = true,
    };

    (void)state;
    simulation->nodes[0].dead = true;
    for (int second = 0; second < 8; second++) { /* Long enough to rule out coincidence. */
        run_for(simulation, SECOND, 1, 1);
        const struct vrrp_advert lower_priority = make_advert(9, 50, simulation->now);
        advert.received_at = simulation->now;
        (void)vrrp_election_handle_advert(&node->election, &node->members[0], &lower_priority,
                                          simulation->now);
        (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert,
                                          simulation->now);
        assert_int_equal(node->election.fsm.state, VRRP_ACTIVE);
    }
    run_for(simulation, 4 * SECOND, 1, 1); /* The first segment is now silent. */
    for (int second = 0; second < 8 && node->election.fsm.state == VRRP_ACTIVE; second++) {
        advert.received_at = simulation->now;
        apply_actions(simulation, 1,
                      vrrp_election_handle_advert(&node->election, &node->members[1], &advert,
                                                  simulation->now));
        run_for(simulation, SECOND, 0, 1);
    }
    assert_int_equal(node->election.fsm.state, VRRP_BACKUP);
}

/*
 * An unknown router is Active on only one segment. This node steps down on all segments and reports
 * the one without an Active router.
 */
static void test_reports_segment_without_active_router(void **state)
{
    struct simulation *simulation = init_two_nodes(100, 90);
    struct node *node = &simulation->nodes[0];

    (void)state;
    simulation->nodes[1].dead = true;
    run_for(simulation, SECOND, 1, 1);
    for (int second = 0; second < 20; second++) {
        const struct vrrp_advert advert = make_advert(9, 200, simulation->now);
        assert_true(second > 7 ||
                    !vrrp_election_find_member_without_adverts(&node->election, simulation->now));
        apply_actions(simulation, 0,
                      vrrp_election_handle_advert(&node->election, &node->members[1], &advert,
                                                  simulation->now));
        run_for(simulation, SECOND, 0, 0);
    }
    assert_ptr_equal(vrrp_election_find_member_without_adverts(&node->election, simulation->now),
                     &node->members[0]);
    /* A member that has just joined cannot have received adverts yet. */
    node->members[0].joined_at = simulation->now;
    assert_null(vrrp_election_find_member_without_adverts(&node->election, simulation->now));
}

/*
 * A resignation is accepted from the followed Active router on any segment, but never from an
 * unknown sender.
 */
static void test_accepts_resignation_on_any_segment(void **state)
{
    struct simulation *simulation = init_two_nodes(100, 90);
    struct node *node = &simulation->nodes[1];
    struct vrrp_advert advert = make_advert(9, 0, simulation->now);

    (void)state;
    (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert, simulation->now);
    assert_int_equal(node->election.fsm.backup_timeout_kind, VRRP_WAIT_ACTIVE_DOWN_INTERVAL);
    advert.sender = node->members[1].active_router_address;
    (void)vrrp_election_handle_advert(&node->election, &node->members[1], &advert, simulation->now);
    assert_int_equal(node->election.fsm.backup_timeout_kind, VRRP_WAIT_SKEW_TIME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_later_segment_decides_only_on_silence),
        cmocka_unit_test(test_converges_after_random_faults),
        cmocka_unit_test(test_first_segment_breaks_ties),
        cmocka_unit_test(test_reports_segment_without_active_router),
        cmocka_unit_test(test_accepts_resignation_on_any_segment),

    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
