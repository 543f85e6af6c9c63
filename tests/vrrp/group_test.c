/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests groups of virtual routers without a network: joining, leaving, link loss and loss of the
 * Active router.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/group.h"
#include "vrrp/peers/peers.h"

#define ROUTERS_MAX 4
#define IFINDEX     7

static const struct monotime start_time = {1000 * NS_PER_S};
static const struct address own_address = {AF_INET, 32, {192, 0, 2, 9}};
static const struct address other_address = {AF_INET, 32, {192, 0, 2, 2}};

struct fixture {
    struct vrrp_routers routers;
    struct vrrp_desired_state desired_states[ROUTERS_MAX];
    size_t count;
    struct monotime now;
    uint8_t no_rx_vrid; /* No adverts can be received for this VRID. */
    char dir[32];
};

/* Adds a dummy transmit socket, so that the routers never open or close a real one. */
static void make_tx_socket(struct vrrp_transmitter *tx, const struct address *source)
{
    struct vrrp_send_socket *socket = calloc(1, sizeof(*socket));

    assert_non_null(socket);
    *socket = (struct vrrp_send_socket){
        .fd = dup(STDERR_FILENO),
        .refcount = 1,
        .ifindex = IFINDEX,
        .source = *source,
        .destination = vrrp_packet_multicast_group(AF_INET),
        .next = tx->first_socket,
    };
    tx->first_socket = socket;
}

static void put_link(struct fixture *fixture, const char *interface, bool up)
{
    struct net_link link = {.ifindex = IFINDEX, .is_up = up, .ipv4 = own_address};

    snprintf(link.interface, sizeof(link.interface), "%s", interface);
    assert_int_equal(vrrp_net_cache_store_link(&fixture->routers.context.net_cache, &link), 0);
}

static void put_desired_state(struct fixture *fixture, uint8_t vrid, const char *interface,
                              const char *group)
{
    struct vrrp_desired_state *desired_state = &fixture->desired_states[fixture->count++];

    memset(desired_state, 0, sizeof(*desired_state));
    desired_state->params = (struct vrrp_params){
        .vrid = vrid,
        .family = AF_INET,
        .version = 3,
        .priority = 150,
        .address_count = 1,
        .addresses = {{AF_INET, 32, {192, 0, 2, vrid}}},
        .source = own_address,
        .advert_interval_ns = NS_PER_S,
    };
    snprintf(desired_state->params.name, sizeof(desired_state->params.name), "router%u", vrid);
    snprintf(desired_state->params.interface, sizeof(desired_state->params.interface), "%s",
             interface);
    snprintf(desired_state->params.group, sizeof(desired_state->params.group), "%s", group);
    desired_state->priority = 150;
    desired_state->may_be_active = true;
    desired_state->reghad_loss_grace_ns = 10 * NS_PER_S;
}

static void reload(struct fixture *fixture)
{
    const struct vrrp_desired_state *desired_states[ROUTERS_MAX];

    for (size_t i = 0; i < fixture->count; i++)
        desired_states[i] = &fixture->desired_states[i];
    vrrp_routers_set_desired_states(&fixture->routers, desired_states, fixture->count, false,
                                    fixture->now);
}

static bool can_receive(void *owner, const struct vrrp_params *params)
{
    return params->vrid != ((const struct fixture *)owner)->no_rx_vrid;
}

static void start_routers(struct fixture *fixture, struct loop *loop)
{
    vrrp_routers_init(&fixture->routers, loop, fixture->dir);
    fixture->routers.context.is_regha_net_ready = true;
    /* Only the adverts that the test injects arrive. */
    fixture->routers.context.drain_adverts = NULL;
    fixture->routers.context.can_receive = can_receive;
    fixture->routers.context.receive_callback_owner = fixture;
    make_tx_socket(&fixture->routers.transmitter, &own_address);
    put_link(fixture, "lan", true);
    put_link(fixture, "wan", true);
}

static void stop_routers(struct fixture *fixture)
{
    vrrp_routers_fini(&fixture->routers);
    while (fixture->routers.transmitter.first_socket) {
        struct vrrp_send_socket *socket = fixture->routers.transmitter.first_socket;

        fixture->routers.transmitter.first_socket = socket->next;
        close(socket->fd);
        free(socket);
    }
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct loop *loop;
    struct err err;

    assert_non_null(fixture);
    memcpy(fixture->dir, "/tmp/vrrp-group-XXXXXX", 23);
    assert_non_null(mkdtemp(fixture->dir));
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    start_routers(fixture, loop);
    fixture->now = start_time;
    put_desired_state(fixture, 1, "lan", "edge");
    put_desired_state(fixture, 2, "wan", "edge");
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    struct loop *loop = fixture->routers.context.loop;

    fixture->count = 0;
    reload(fixture); /* Removing the routers also removes their state files. */
    stop_routers(fixture);
    loop_free(loop);
    assert_int_equal(rmdir(fixture->dir), 0);
    free(fixture);
    return 0;
}

static struct vrrp_router *router_of(const struct fixture *fixture, uint8_t vrid)
{
    struct vrrp_router *router = fixture->routers.first_router;

    while (router && router->params.vrid != vrid)
        router = router->next;
    if (!router)
        abort(); /* The test requested a router that it has not created. */
    return router;
}

static enum vrrp_state state_of(const struct fixture *fixture, uint8_t vrid)
{
    return vrrp_router_state(router_of(fixture, vrid));
}

static void receive_advert(struct fixture *fixture, uint8_t vrid, uint8_t priority)
{
    const struct vrrp_advert advert = {
        .sender = other_address,
        .priority = priority,
        .advert_interval_ns = NS_PER_S,
        .received_at = fixture->now,
        .is_sender_configured = true,
    };

    vrrp_group_handle_advert(router_of(fixture, vrid), &advert, fixture->now);
}

/* Advances the clock and runs the timers that are due. */
static void advance_time(struct fixture *fixture, int64_t duration_ns)
{
    fixture->now = monotime_add(fixture->now, duration_ns);
    for (struct vrrp_group *group = fixture->routers.groups; group; group = group->next)
        if (monotime_is_deadline_reached(group->timer.deadline, fixture->now))
            group->timer.handler(&group->timer, fixture->now);
}

/* Lets the down timer expire with no other router present. */
static void become_active(struct fixture *fixture)
{
    reload(fixture);
    advance_time(fixture, router_of(fixture, 1)->group->election.fsm.deadline.ns - fixture->now.ns);
    for (size_t i = 0; i < fixture->count; i++)
        assert_int_equal(state_of(fixture, fixture->desired_states[i].params.vrid), VRRP_ACTIVE);
}

static bool has_resigned(const struct fixture *fixture, uint8_t vrid)
{
    const struct vrrp_outbox *outbox = &fixture->routers.transmitter.outbox;

    for (size_t i = 0; i < VRRP_OUTBOX_PACKETS_MAX;
         i++) /* Includes packets that were already sent. */
        if (outbox->packets[i].bytes[1] == vrid && outbox->packets[i].bytes[2] == 0)
            return true;
    return false;
}

static void test_members_change_state_together(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    assert_ptr_equal(router_of(fixture, 1)->group, router_of(fixture, 2)->group);
    assert_true(router_of(fixture, 1)->address_desired_state.should_own_addresses &&
                router_of(fixture, 2)->address_desired_state.should_own_addresses);
    receive_advert(fixture, 2, 200); /* Losing the election for one member loses it for all. */
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    assert_int_equal(state_of(fixture, 2), VRRP_BACKUP);
    assert_false(router_of(fixture, 1)->address_desired_state.should_own_addresses);
}

static void test_new_member_joins_active_group(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    const uint64_t transitions = router_of(fixture, 1)->transition_count;
    const int64_t deadline_ns = router_of(fixture, 1)->group->election.fsm.deadline.ns;
    put_desired_state(fixture, 3, "lan", "edge");
    reload(fixture);
    assert_int_equal(state_of(fixture, 3), VRRP_ACTIVE);
    assert_true(router_of(fixture, 3)->address_desired_state.should_own_addresses);
    assert_int_equal(router_of(fixture, 3)->counters.adverts_sent, 1);
    assert_int_equal(router_of(fixture, 1)->transition_count, transitions);
    assert_int_equal(router_of(fixture, 1)->group->election.fsm.deadline.ns, deadline_ns);
}

static void assert_states(const struct fixture *fixture, enum vrrp_state first,
                          enum vrrp_state second, enum vrrp_state third)
{
    assert_int_equal(state_of(fixture, 1), first);
    assert_int_equal(state_of(fixture, 2), second);
    assert_int_equal(state_of(fixture, 3), third);
}

/* A new member whose link is down, perhaps on every node, does not disturb the other members. */
static void test_new_member_without_link_is_ignored(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_link(fixture, "third", false);
    put_desired_state(fixture, 3, "third", "edge");
    reload(fixture);
    assert_states(fixture, VRRP_ACTIVE, VRRP_ACTIVE, VRRP_INITIALIZE);
    assert_false(router_of(fixture, 3)->address_desired_state.should_own_addresses);
    put_link(fixture, "wan", false);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_states(fixture, VRRP_INITIALIZE, VRRP_INITIALIZE, VRRP_INITIALIZE);
    put_link(fixture, "wan", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_states(fixture, VRRP_BACKUP, VRRP_BACKUP, VRRP_INITIALIZE);
    put_link(fixture, "third", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_states(fixture, VRRP_BACKUP, VRRP_BACKUP, VRRP_BACKUP);
    put_link(fixture, "third", false); /* The member has now joined, so its link counts. */
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_states(fixture, VRRP_INITIALIZE, VRRP_INITIALIZE, VRRP_INITIALIZE);
}

/*
 * After a restart, such as an upgrade of all nodes, the group still does not wait for that member.
 */
static void test_restart_remembers_unjoined_member(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_link(fixture, "third", false);
    put_desired_state(fixture, 3, "third", "edge");
    reload(fixture);
    struct loop *loop = fixture->routers.context.loop;
    stop_routers(fixture);
    start_routers(fixture, loop);
    put_link(fixture, "third", false);
    reload(fixture);
    assert_states(fixture, VRRP_ACTIVE, VRRP_ACTIVE, VRRP_INITIALIZE);
    assert_int_equal(router_of(fixture, 1)->group->election.fsm.reason,
                     VRRP_REASON_RESUMED_AFTER_RESTART);
    assert_false(router_of(fixture, 3)->address_desired_state.should_own_addresses);
    put_link(fixture, "third", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_states(fixture, VRRP_ACTIVE, VRRP_ACTIVE, VRRP_ACTIVE);
    stop_routers(fixture);
    start_routers(fixture, loop);
    put_link(fixture, "third", false); /* The member has now joined, so its link counts. */
    reload(fixture);
    assert_states(fixture, VRRP_INITIALIZE, VRRP_INITIALIZE, VRRP_INITIALIZE);
}

/*
 * A host may have an address family disabled, or a link may be down on every node. After a delay
 * the other members run without it, at a degraded priority, so that a node with all links wins.
 */
static void test_runs_degraded_with_missing_link(void **state)
{
    struct fixture *fixture = *state;

    put_link(fixture, "wan", false);
    reload(fixture);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 1), VRRP_INITIALIZE);
    /* Measured from the creation of the group. */
    fixture->now = monotime_add(fixture->now, 6 * NS_PER_S);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    assert_int_equal(state_of(fixture, 2), VRRP_INITIALIZE);
    advance_time(fixture, router_of(fixture, 1)->group->election.fsm.deadline.ns - fixture->now.ns);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
    assert_int_equal(router_of(fixture, 1)->fsm->conditions.priority, VRRP_PRIORITY_DEGRADED_MAX);
    assert_false(router_of(fixture, 2)->address_desired_state.should_own_addresses);
    put_link(fixture, "wan", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
    assert_int_equal(router_of(fixture, 1)->fsm->conditions.priority, 150);
}

/*
 * After the running members are removed, the remaining member alone determines the group's state.
 */
static void test_unjoined_member_can_remain_alone(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_link(fixture, "third", false);
    put_desired_state(fixture, 3, "third", "edge");
    reload(fixture);
    fixture->desired_states[0] = fixture->desired_states[2];
    fixture->count = 1;
    reload(fixture);
    assert_true(has_resigned(fixture, 1) && has_resigned(fixture, 2));
    put_link(fixture, "third", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 3), VRRP_BACKUP);
}

static void test_member_leaves_without_resigning(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    const uint64_t transitions = router_of(fixture, 1)->transition_count;
    /* No resignation, because peers that are not reloaded yet would apply it to the whole group. */
    vrrp_group_stop_router(router_of(fixture, 2), VRRP_REASON_ROUTER_REMOVED, fixture->now);
    assert_int_equal(router_of(fixture, 2)->counters.resignations_sent, 0);
    assert_false(router_of(fixture, 2)->address_desired_state.should_own_addresses);
    fixture->count = 1;
    reload(fixture);
    assert_null(fixture->routers.first_router->next);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
    assert_int_equal(router_of(fixture, 1)->transition_count, transitions);
    assert_int_equal(router_of(fixture, 1)->counters.resignations_sent, 0);
    assert_null(router_of(fixture, 1)->group->election.first_member->next);
}

/* Each member resigns, because not every receiver treats them as a group. */
static void test_removing_group_resigns_all_members(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    fixture->count = 0;
    reload(fixture);
    assert_true(has_resigned(fixture, 1));
    assert_true(has_resigned(fixture, 2));
}

static void test_regrouping_keeps_active_state(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    const uint64_t transitions = router_of(fixture, 2)->transition_count;
    fixture->desired_states[1].params.group[0] = '\0'; /* Leave the group. */
    reload(fixture);
    assert_ptr_not_equal(router_of(fixture, 1)->group, router_of(fixture, 2)->group);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
    snprintf(fixture->desired_states[0].params.group,
             sizeof(fixture->desired_states[0].params.group), "new");
    snprintf(fixture->desired_states[1].params.group,
             sizeof(fixture->desired_states[1].params.group), "new");
    reload(fixture);
    assert_ptr_equal(router_of(fixture, 1)->group, router_of(fixture, 2)->group);
    assert_null(fixture->routers.groups->next); /* Empty groups are freed. */
    for (uint8_t vrid = 1; vrid <= 2; vrid++) {
        assert_int_equal(state_of(fixture, vrid), VRRP_ACTIVE);
        assert_int_equal(router_of(fixture, vrid)->transition_count, transitions);
        assert_int_equal(router_of(fixture, vrid)->counters.resignations_sent, 0);
    }
}

/* A router that moves to another group adopts that group's state. */
static void test_joining_backup_group_resigns(void **state)
{
    struct fixture *fixture = *state;

    snprintf(fixture->desired_states[1].params.group,
             sizeof(fixture->desired_states[1].params.group), "new");
    reload(fixture);
    for (int second = 0; second < 6; second++) {
        advance_time(fixture, NS_PER_S);
        receive_advert(fixture, 2, 200);
    }
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
    assert_int_equal(state_of(fixture, 2), VRRP_BACKUP);
    const uint64_t transitions = router_of(fixture, 2)->transition_count;
    snprintf(fixture->desired_states[0].params.group,
             sizeof(fixture->desired_states[0].params.group), "new");
    reload(fixture);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    assert_int_equal(router_of(fixture, 1)->counters.resignations_sent, 1);
    assert_false(router_of(fixture, 1)->address_desired_state.should_own_addresses);
    assert_int_equal(router_of(fixture, 2)->transition_count, transitions);
}

/* A router that is releasing its addresses and joins an Active group gets its addresses back. */
static void test_joining_active_group_cancels_handover(void **state)
{
    struct fixture *fixture = *state;

    fixture->desired_states[1].params.group[0] = '\0';
    become_active(fixture);
    fixture->desired_states[1].may_be_active = false;
    fixture->desired_states[1].is_handing_over = true;
    reload(fixture);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
    assert_false(router_of(fixture, 2)->address_desired_state.should_own_addresses);
    memcpy(fixture->desired_states[1].params.group, "edge", sizeof("edge"));
    fixture->desired_states[1].may_be_active = true;
    fixture->desired_states[1].is_handing_over = false;
    reload(fixture);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
    assert_true(router_of(fixture, 2)->address_desired_state.should_own_addresses);
}

/* One link that is down takes down all members, and each resigns on its own link. */
static void test_link_down_resigns_all_members(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_link(fixture, "wan", false);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    for (uint8_t vrid = 1; vrid <= 2; vrid++) {
        assert_int_equal(state_of(fixture, vrid), VRRP_INITIALIZE);
        assert_int_equal(router_of(fixture, vrid)->counters.resignations_sent, 1);
        assert_true(router_of(fixture, vrid)->has_resigned);
    }
    assert_true(fixture->routers.context.has_pending_resignation);
    put_link(fixture, "wan", true);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    assert_false(router_of(fixture, 1)->has_resigned);
}

/*
 * A router that cannot receive adverts must not start, because it would wrongly become Active. One
 * that is already Active continues.
 */
static void test_does_not_start_if_unable_to_receive(void **state)
{
    struct fixture *fixture = *state;

    fixture->no_rx_vrid = 2;
    reload(fixture);
    assert_int_equal(state_of(fixture, 1), VRRP_INITIALIZE);
    assert_true(fixture->routers.socket_retry_timer.deadline.ns != MONOTIME_NEVER.ns);
    fixture->no_rx_vrid = 0;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    fixture->no_rx_vrid = 2;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 1), VRRP_INITIALIZE);
    fixture->no_rx_vrid = 0;
    become_active(fixture);
    fixture->no_rx_vrid = 2;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
}

/* Simulates regha-net's status for the addresses of the first router. */
static void put_status(struct fixture *fixture, bool present)
{
    struct net_status status = {.vrid = 1,
                                .family = AF_INET,
                                .should_own_addresses = true,
                                .is_converged = present,
                                .error = present ? 0 : EPERM,
                                .address_count = 1};

    memcpy(status.interface, "lan", sizeof("lan"));
    status.addresses[0] = fixture->desired_states[0].params.addresses[0];
    status.is_address_present[0] = present;
    assert_int_equal(
        vrrp_net_cache_store_address_status(&fixture->routers.context.net_cache, &status), 0);
}

static void run_seconds(struct fixture *fixture, int seconds)
{
    for (int second = 0; second < seconds; second++) {
        advance_time(fixture, NS_PER_S);
        vrrp_routers_check_addresses(&fixture->routers, fixture->now);
    }
}

/* A restart of regha-net causes no failover; a longer absence does. */
static void test_resigns_only_on_long_net_outage(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_status(fixture, true); /* One member's addresses are enough to keep the group Active. */
    run_seconds(fixture, 10);
    for (int restart = 0; restart < 3; restart++) {
        vrrp_net_cache_clear_address_statuses(&fixture->routers.context.net_cache);
        fixture->routers.context.is_regha_net_ready = false;
        vrrp_routers_reconcile(&fixture->routers, fixture->now);
        run_seconds(fixture, 3);
        fixture->routers.context.is_regha_net_ready = true;
        put_status(fixture, true);
        vrrp_routers_reconcile(&fixture->routers, fixture->now);
        run_seconds(fixture, 1);
        assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
    }
    vrrp_net_cache_clear_address_statuses(&fixture->routers.context.net_cache);
    fixture->routers.context.is_regha_net_ready = false;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    run_seconds(fixture, 5);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    assert_int_equal(router_of(fixture, 1)->group->election.fsm.reason,
                     VRRP_REASON_CANNOT_ADD_ADDRESSES);
    assert_int_equal(router_of(fixture, 1)->counters.resignations_sent, 1);
    run_seconds(fixture, 10);
    /* The node may take over again immediately. */
    fixture->routers.context.is_regha_net_ready = true;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    run_seconds(fixture, 1);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
}

static void test_waits_longer_for_a_silent_regha_net(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    run_seconds(fixture, 29);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
    run_seconds(fixture, 2);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
}

/* If regha-net runs but cannot add the addresses, the next attempt follows after a minute. */
static void test_retries_after_address_failure(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_status(fixture, false);
    run_seconds(fixture, 5);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    run_seconds(fixture, 50);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    run_seconds(fixture, 12);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
}

/*
 * A new source address must be reported, because peers reject adverts from an unannounced source.
 */
static void test_follows_source_address_change(void **state)
{
    struct net_link link = {
        .interface = "lan", .ifindex = IFINDEX, .is_up = true, .ipv4 = other_address};
    struct fixture *fixture = *state;

    fixture->desired_states[0].params.source = (struct address){0};
    reload(fixture);
    struct vrrp_router *router = router_of(fixture, 1);
    assert_true(address_is_same(&router->params.source, &own_address));
    make_tx_socket(&fixture->routers.transmitter, &other_address);
    assert_int_equal(vrrp_net_cache_store_link(&fixture->routers.context.net_cache, &link), 0);
    router->is_status_dirty = false;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    assert_true(address_is_same(&router->params.source, &other_address));
    assert_true(router->is_status_dirty);
}

/* During a stall the addresses expire, and the periodic check may be the first to notice. */
static void test_recovers_quickly_after_stall(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_status(fixture, true);
    run_seconds(fixture, 5);
    fixture->now = monotime_add(fixture->now, 13 * NS_PER_S);
    put_status(fixture, false);
    vrrp_routers_check_addresses(&fixture->routers, fixture->now);
    advance_time(fixture, 0);
    assert_int_equal(state_of(fixture, 1), VRRP_BACKUP);
    run_seconds(fixture, 2);
    assert_int_equal(state_of(fixture, 1), VRRP_ACTIVE);
}

/* Returns how many seconds the router stays out of the Active state after its next failure. */
static int measure_pause(struct fixture *fixture, uint8_t other_priority)
{
    int seconds = 0;

    while (state_of(fixture, 1) == VRRP_ACTIVE)
        run_seconds(fixture, 1);
    for (; state_of(fixture, 1) != VRRP_ACTIVE; seconds++) {
        if (other_priority > 0)
            receive_advert(fixture, 1, other_priority);
        run_seconds(fixture, 1);
    }
    return seconds;
}

static void check_pause(struct fixture *fixture, uint8_t other_priority, int expected)
{
    const int seconds = measure_pause(fixture, other_priority);

    if (seconds < expected || seconds > expected + 5) /* Allow for the down interval. */
        fail_msg("away for %d s, want %d", seconds, expected);
}

/* Each attempt takes the addresses from a working node, so the pause doubles with every failure. */
static void test_backs_off_on_repeated_address_failure(void **state)
{
    static const int pauses[] = {60, 120, 240, 480, 960, 1800, 1800};
    struct fixture *fixture = *state;

    fixture->desired_states[0].params.preempt = fixture->desired_states[1].params.preempt = true;
    become_active(fixture);
    put_status(fixture, false);
    for (size_t i = 0; i < ARRAY_SIZE(pauses); i++)
        check_pause(fixture, 100, pauses[i]);
    check_pause(fixture, 0, 60); /* No backoff if no other node holds the addresses. */
    check_pause(fixture, 1, 60); /* No backoff if the other node is degraded. */
    put_status(fixture, true);
    run_seconds(fixture, 1);
    put_status(fixture, false);
    check_pause(fixture, 100, 60);
    run_seconds(fixture, 5);
    fixture->routers.context.is_regha_net_ready = false; /* A restarted regha-net may succeed. */
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    fixture->routers.context.is_regha_net_ready = true;
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    check_pause(fixture, 100, 0);
}

/* Routers that resigned are listed first in a frame, with priority 0. */
static void test_frame_lists_resigned_routers_first(void **state)
{
    struct fixture *fixture = *state;
    struct vrrp_heartbeat frame = {0};

    fixture->desired_states[1].params.group[0] = '\0';
    become_active(fixture);
    vrrp_peers_write_router_states(&fixture->routers, &frame);
    assert_int_equal(frame.router_count, 2);
    assert_int_equal(frame.routers[0].priority, 150);
    put_link(fixture, "wan", false);
    vrrp_routers_reconcile(&fixture->routers, fixture->now);
    frame.router_count = 0;
    vrrp_peers_write_router_states(&fixture->routers, &frame);
    assert_int_equal(frame.router_count, 2);
    assert_int_equal(frame.routers[0].vrid, 2);
    assert_int_equal(frame.routers[0].priority, 0);
    assert_int_equal(frame.routers[0].state, VRRP_INITIALIZE);
    assert_int_equal(frame.routers[1].state, VRRP_ACTIVE);
}

static void test_peer_resignation_shortens_timer(void **state)
{
    struct fixture *fixture = *state;

    reload(fixture);
    struct vrrp_group *group = router_of(fixture, 1)->group;
    /* Ignored, because no Active router was followed. */
    vrrp_group_handle_peer_resignation(group, fixture->now);
    assert_int_equal(group->election.fsm.backup_timeout_kind, VRRP_WAIT_ACTIVE_DOWN_INTERVAL);
    receive_advert(fixture, 1, 200);
    vrrp_group_handle_peer_resignation(group, fixture->now);
    assert_int_equal(group->election.fsm.backup_timeout_kind, VRRP_WAIT_SKEW_TIME);
    const int64_t deadline_ns = group->timer.deadline.ns;
    assert_int_equal(deadline_ns, fixture->now.ns + vrrp_fsm_skew_ns(&group->election.fsm));
    /* The same resignation, for another member. */
    vrrp_group_handle_peer_resignation(group, monotime_add(fixture->now, NS_PER_MS));
    assert_int_equal(group->timer.deadline.ns, deadline_ns);
    advance_time(fixture, NS_PER_S);
    assert_int_equal(state_of(fixture, 2), VRRP_ACTIVE);
    assert_int_equal(group->election.fsm.reason, VRRP_REASON_PEER_RESIGNED);
}

/* A gap is reported for the member that receives no adverts, until it receives some. */
static void test_reports_member_without_adverts(void **state)
{
    struct fixture *fixture = *state;
    struct vrrp_status status;

    reload(fixture);
    for (int second = 0; second < 30; second++) {
        advance_time(fixture, NS_PER_S);
        receive_advert(fixture, 1, 200);
        if (second >= 15)
            receive_advert(fixture, 2, 200);
        vrrp_router_get_status(router_of(fixture, 1), &status);
        assert_false(status.is_missing_adverts);
        vrrp_router_get_status(router_of(fixture, 2), &status);
        if (second == 2 || second == 29)
            assert_false(status.is_missing_adverts);
        if (second == 14)
            assert_true(status.is_missing_adverts);
    }
}

/* A member that has not joined is ignored, because its link may be down on all nodes. */
static void test_gap_check_skips_unjoined_member(void **state)
{
    struct fixture *fixture = *state;

    become_active(fixture);
    put_link(fixture, "third", false);
    put_desired_state(fixture, 3, "third", "edge");
    reload(fixture);
    for (int second = 0; second < 15; second++) {
        advance_time(fixture, NS_PER_S);
        receive_advert(fixture, 1, 200);
    }
    assert_true(router_of(fixture, 2)->is_missing_adverts);
    for (int second = 0; second < 15; second++) {
        advance_time(fixture, NS_PER_S);
        receive_advert(fixture, 1, 200);
        receive_advert(fixture, 2, 200);
    }
    assert_false(router_of(fixture, 1)->is_missing_adverts ||
                 router_of(fixture, 2)->is_missing_adverts);
}

static const struct {
    const char *description;
    struct vrrp_peer_router before[2], now[2];
    bool is_resigned;
} resignations[] = {
    {"it was active and says 0", {{1, AF_INET, VRRP_ACTIVE, 150}}, {{1, AF_INET, 0, 0}}, true},
    {"it was none", {{1, AF_INET, VRRP_BACKUP, 150}}, {{1, AF_INET, 0, 0}}, false},
    {"it was not there", {{2, AF_INET, VRRP_ACTIVE, 150}}, {{1, AF_INET, 0, 0}}, false},
    {"another family", {{1, AF_INET6, VRRP_ACTIVE, 150}}, {{1, AF_INET, 0, 0}}, false},
    {"it starts anew", {{1, AF_INET, VRRP_ACTIVE, 150}}, {{1, AF_INET, 0, 150}}, false},
    {"it is up again", {{1, AF_INET, VRRP_ACTIVE, 150}}, {{1, AF_INET, VRRP_BACKUP, 0}}, false},
    {"there were two of that VRID",
     {{1, AF_INET, VRRP_ACTIVE, 150}, {1, AF_INET, VRRP_BACKUP, 150}},
     {{1, AF_INET, 0, 0}},
     false},
    {"there are two of that VRID",
     {{1, AF_INET, VRRP_ACTIVE, 150}},
     {{1, AF_INET, 0, 0}, {1, AF_INET, VRRP_ACTIVE, 150}},
     false},
};

static void test_detects_resignation_between_frames(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(resignations); i++) {
        struct vrrp_heartbeat before = {.router_count = 2};
        struct vrrp_heartbeat frame = {.router_count = 2};
        memcpy(before.routers, resignations[i].before, sizeof(resignations[i].before));
        memcpy(frame.routers, resignations[i].now, sizeof(resignations[i].now));
        const struct vrrp_peer_router *resigned =
            vrrp_peers_find_resigned_router(&before, &frame, 0);
        if ((resigned != NULL) != resignations[i].is_resigned)
            fail_msg("%s", resignations[i].description);
    }
}

/* Delivers a frame in which the first of two peers reports that it has lost its link. */
static void receive_link_loss_frame(struct fixture *fixture, uint8_t priority,
                                    enum vrrp_state third_node_state)
{
    struct vrrp_peers *peers = calloc(1, sizeof(*peers));
    struct err err;

    assert_non_null(peers);
    assert_int_equal(vrrp_peers_init(peers, &fixture->routers, &err), 0);
    peers->desired_state.node_count = 3;
    for (int i = 1; i <= 2; i++) {
        peers->nodes[i].last_heartbeat.router_count = 1;
        peers->nodes[i].last_heartbeat.sender_instance_id =
            peers->nodes[i].peer.process_instance_id = 7;
    }
    peers->nodes[1].last_heartbeat.routers[0] =
        (struct vrrp_peer_router){1, AF_INET, VRRP_ACTIVE, priority};
    peers->nodes[2].last_heartbeat.routers[0] =
        (struct vrrp_peer_router){1, AF_INET, (uint8_t)third_node_state, 100};
    const struct vrrp_heartbeat frame = {.sender_instance_id = 7,
                                         .receiver_instance_id = peers->process_instance_id,
                                         .sequence = 1,
                                         .router_count = 1,
                                         .routers = {{1, AF_INET, 0, 0}}};
    vrrp_peers_handle_heartbeat(peers, 1, &frame, fixture->now);
    assert_int_equal(peers->nodes[1].peer.accepted_count, 1);
    vrrp_peers_fini(peers);
    free(peers);
}

static void test_only_active_peer_can_resign_by_frame(void **state)
{
    struct fixture *fixture = *state;

    reload(fixture);
    const struct vrrp_fsm *fsm = &router_of(fixture, 1)->group->election.fsm;
    receive_advert(fixture, 1, 200);
    /* The priority differs from the followed router's. */
    receive_link_loss_frame(fixture, 150, VRRP_BACKUP);
    assert_int_equal(fsm->backup_timeout_kind, VRRP_WAIT_ACTIVE_DOWN_INTERVAL);
    /* The followed router could be the third node. */
    receive_link_loss_frame(fixture, 200, VRRP_ACTIVE);
    assert_int_equal(fsm->backup_timeout_kind, VRRP_WAIT_ACTIVE_DOWN_INTERVAL);
    receive_link_loss_frame(fixture, 200, VRRP_BACKUP);
    assert_int_equal(fsm->backup_timeout_kind, VRRP_WAIT_SKEW_TIME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_members_change_state_together, setup, teardown),
        cmocka_unit_test_setup_teardown(test_new_member_joins_active_group, setup, teardown),
        cmocka_unit_test_setup_teardown(test_new_member_without_link_is_ignored, setup, teardown),
        cmocka_unit_test_setup_teardown(test_restart_remembers_unjoined_member, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unjoined_member_can_remain_alone, setup, teardown),
        cmocka_unit_test_setup_teardown(test_runs_degraded_with_missing_link, setup, teardown),
        cmocka_unit_test_setup_teardown(test_member_leaves_without_resigning, setup, teardown),
        cmocka_unit_test_setup_teardown(test_removing_group_resigns_all_members, setup, teardown),
        cmocka_unit_test_setup_teardown(test_regrouping_keeps_active_state, setup, teardown),
        cmocka_unit_test_setup_teardown(test_joining_backup_group_resigns, setup, teardown),
        cmocka_unit_test_setup_teardown(test_joining_active_group_cancels_handover, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_link_down_resigns_all_members, setup, teardown),
        cmocka_unit_test_setup_teardown(test_does_not_start_if_unable_to_receive, setup, teardown),
        cmocka_unit_test_setup_teardown(test_resigns_only_on_long_net_outage, setup, teardown),
        cmocka_unit_test_setup_teardown(test_waits_longer_for_a_silent_regha_net, setup, teardown),
        cmocka_unit_test_setup_teardown(test_retries_after_address_failure, setup, teardown),
        cmocka_unit_test_setup_teardown(test_recovers_quickly_after_stall, setup, teardown),
        cmocka_unit_test_setup_teardown(test_follows_source_address_change, setup, teardown),
        cmocka_unit_test_setup_teardown(test_backs_off_on_repeated_address_failure, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_frame_lists_resigned_routers_first, setup, teardown),
        cmocka_unit_test_setup_teardown(test_peer_resignation_shortens_timer, setup, teardown),
        cmocka_unit_test_setup_teardown(test_reports_member_without_adverts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_gap_check_skips_unjoined_member, setup, teardown),
        cmocka_unit_test(test_detects_resignation_between_frames),
        cmocka_unit_test_setup_teardown(test_only_active_peer_can_resign_by_frame, setup, teardown),
    };

    log_open("test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
