/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests preemption by handover: a node of higher priority gets the virtual router, but only once it
 * is able to take over.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "supervisord/core/handover/handover.h"
#include "supervisord/core/handover/preempt.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

#define DELAY_NS  (3 * NS_PER_S)
#define FORGET_NS (300 * NS_PER_S)

/* This node (n2) is Active for "registry"; n1 is preferred if it is healthy. */
struct context {
    struct core core;
    struct world_fixture fixture;
};

/* The takeover candidate that the mock of core_handover_choose_successor() returns. */
static int candidate;

REPLACE(core_handover_choose_successor);
REPLACE(core_handover_begin);

int __wrap_core_handover_choose_successor(const struct core *core,
                                          const struct world_router *router, int requested_node,
                                          struct monotime now)
{
    (void)core;
    (void)router;
    (void)now;
    assert_int_equal(requested_node, HANDOVER_ANY_NODE);
    return candidate;
}

int __wrap_core_handover_begin(struct core *core, struct world_router *router,
                               const struct core_handover_request *order, struct monotime now,
                               struct err *err)
{
    (void)core;
    (void)err;
    assert_false(order->is_forced);
    router->handover = (struct handover){
        .phase = HANDOVER_PREPARING, .target_node = order->target_node, .phase_started_at = now};
    return 0;
}

static int setup(void **state)
{
    struct context *context = calloc(1, sizeof(*context));
    struct world_fixture *fixture = &context->fixture;
    struct err err;

    world_fixture_init_healthy(fixture);
    fixture->settings.policy.failure_expiry_ns = FORGET_NS;
    fixture->routers[0].settings.params.preempt = true;
    fixture->routers[0].settings.params.preempt_delay_ns = DELAY_NS;
    candidate = 0;
    context->core.world = fixture->world;
    context->core.heartbeat_key_count = 1;
    assert_int_equal(loop_new(NS_PER_S, &context->core.loop, &err), 0);
    loop_timer_init(&context->core.evaluation_timer, "again", NULL, &context->core);
    *state = context;
    return 0;
}

static int teardown(void **state)
{
    struct context *context = *state;

    loop_timer_cancel(context->core.loop, &context->core.evaluation_timer);
    loop_free(context->core.loop);
    free(context);
    return 0;
}

/* Evaluates preemption at `after_ns`, and returns whether a handover to n1 is in progress. */
static bool hands_over_at(struct context *context, int64_t after_ns)
{
    const struct monotime now = monotime_add(context->fixture.now, after_ns);
    const struct handover *handover = &context->fixture.routers[0].handover;

    core_preempt_start_handover_if_due(&context->core, &context->fixture.routers[0], now);
    return handover_is_in_progress(handover) && handover->target_node == 0;
}

static void hands_over_after_preempt_delay(void **state)
{
    struct context *context = *state;

    assert_false(hands_over_at(context, 0));
    assert_int_equal(context->core.evaluation_timer.deadline.ns,
                     context->fixture.now.ns + DELAY_NS);
    assert_false(hands_over_at(context, DELAY_NS - 1));
    assert_true(hands_over_at(context, DELAY_NS));
}

static void waits_while_this_node_renews_for_the_candidate(void **state)
{
    struct context *context = *state;
    struct world *world = &context->core.world;
    struct peer_status *status = &world->nodes[0]->status;

    context->fixture.routers[0].settings.params.preempt_delay_ns = 0;
    world->wall_ns = 1800000000 * NS_PER_S;
    world->nodes[0]->status_received_at = context->fixture.now;
    status->registry_count = 1;
    status->registries[0].name_hash = peer_status_hash_name("registry");
    status->registries[0].certbot_failure_s = (uint32_t)(world->wall_ns / NS_PER_S);
    assert_false(hands_over_at(context, 0));
    status->registries[0].certbot_failure_s -= 3600;
    assert_true(hands_over_at(context, 0));
}

static void delay_restarts_if_candidate_becomes_unfit(void **state)
{
    struct context *context = *state;

    assert_false(hands_over_at(context, 0));
    candidate = -1;
    assert_false(hands_over_at(context, DELAY_NS));
    candidate = 0;
    assert_false(hands_over_at(context, DELAY_NS));
    assert_false(hands_over_at(context, 2 * DELAY_NS - 1));
    assert_true(hands_over_at(context, 2 * DELAY_NS));
}

static void waits_until_the_storage_of_the_candidate_is_warm(void **state)
{
    struct context *context = *state;
    struct breaker_view_peer *storage_peers = context->core.world.breakers.peers;

    storage_peers[0].is_warming_up = storage_peers[1].is_warming_up = true;
    assert_false(hands_over_at(context, 0));
    assert_false(hands_over_at(context, DELAY_NS));
    storage_peers[0].is_warming_up = false;
    assert_false(hands_over_at(context, DELAY_NS));
    assert_true(hands_over_at(context, 2 * DELAY_NS));
}

/* The former outlier could not hand over again if its fault returned. */
static void waits_while_the_candidate_blocks_outlier_handovers(void **state)
{
    struct context *context = *state;
    struct world_lb_port *lb_port = &context->core.world.lb_ports[0];

    lb_port->nodes[0].port_status.quality.handover_blocked_s = 500;
    assert_false(hands_over_at(context, 0));
    assert_false(hands_over_at(context, DELAY_NS));
    lb_port->nodes[0].port_status.quality.handover_blocked_s = 0;
    assert_false(hands_over_at(context, DELAY_NS));
    assert_true(hands_over_at(context, 2 * DELAY_NS));
}

static void backs_off_after_failed_handover(void **state)
{
    struct context *context = *state;
    struct handover *handover = &context->fixture.routers[0].handover;

    *handover =
        (struct handover){.phase = HANDOVER_FAILED, .phase_started_at = context->fixture.now};
    assert_false(hands_over_at(context, FORGET_NS - 1));
    assert_false(hands_over_at(context, FORGET_NS));
    assert_true(hands_over_at(context, FORGET_NS + DELAY_NS));
}

/* The router moved anyway and has returned since, so the old failure is irrelevant. */
static void ignores_failure_from_earlier_active_period(void **state)
{
    struct context *context = *state;
    struct world_router *router = &context->fixture.routers[0];

    router->handover =
        (struct handover){.phase = HANDOVER_FAILED, .phase_started_at = context->fixture.now};
    router->status.state_changed_ns = context->fixture.now.ns + 1;
    assert_false(hands_over_at(context, 1));
    assert_true(hands_over_at(context, 1 + DELAY_NS));
}

static void no_preemption_unless_all_conditions_hold(void **state)
{
    struct context *context = *state;
    struct world_router *router = &context->fixture.routers[0];

    router->settings.params.preempt_delay_ns = 0;
    router->settings.params.preempt = false;
    assert_false(hands_over_at(context, 1));
    router->settings.params.preempt = true;
    context->fixture.peers[0].settings.priority = router->settings.params.priority;
    assert_false(hands_over_at(context, 1));
    context->fixture.peers[0].settings.priority++;
    context->fixture.routers[0].pinned_until = monotime_add(context->fixture.now, NS_PER_S);
    assert_false(hands_over_at(context, 1));
    context->fixture.routers[0].pinned_until = (struct monotime){0};
    /* Maintenance mode starts its own handover. */
    context->core.world.overrides.mode = OPERATOR_MODE_MAINTENANCE;
    assert_false(hands_over_at(context, 1));
    context->core.world.overrides.mode = OPERATOR_MODE_READY;
    context->core.heartbeat_key_count = 0; /* Without a key the VRRP election decides. */
    assert_false(hands_over_at(context, 1));
    context->core.heartbeat_key_count = 1;
    /* With other settings the peer might hand the router straight back. */
    context->fixture.peers[0].status.settings_hash = 7;
    assert_false(hands_over_at(context, 1));
    context->fixture.peers[0].status.settings_hash = context->fixture.settings.config_text_hash;
    assert_true(hands_over_at(context, 1));
}

/*
 * Plain VRRP preemption is used if no node would hand over to this one, or if there is no registry
 * to prepare.
 */
static void preempts_by_election_if_no_handover_applies(void **state)
{
    struct context *context = *state;
    struct world_router *router = &context->fixture.routers[0];

    assert_false(core_preempt_uses_plain_vrrp(&context->core, router));
    /* No registry follows this router. */
    assert_true(core_preempt_uses_plain_vrrp(&context->core, &context->fixture.routers[1]));
    router->status.state = VRRP_BACKUP;
    router->status.active_address = context->fixture.peers[0].settings.address;
    assert_false(core_preempt_uses_plain_vrrp(&context->core, router));
    router->status.active_address.bytes[3] = 200;
    assert_true(core_preempt_uses_plain_vrrp(&context->core, router));
    /* An ineligible node gets no handover, but it may be the better of two. */
    router->is_eligible = false;
    router->status.active_address = context->fixture.peers[0].settings.address;
    assert_true(core_preempt_uses_plain_vrrp(&context->core, router));
    router->is_eligible = true;
    /* No advert received yet; the Active router may be one of our nodes. */
    router->status.active_address = (struct address){0};
    assert_false(core_preempt_uses_plain_vrrp(&context->core, router));
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(hands_over_after_preempt_delay),
        ROW(waits_while_this_node_renews_for_the_candidate),
        ROW(delay_restarts_if_candidate_becomes_unfit),
        ROW(waits_until_the_storage_of_the_candidate_is_warm),
        ROW(waits_while_the_candidate_blocks_outlier_handovers),
        ROW(backs_off_after_failed_handover),
        ROW(no_preemption_unless_all_conditions_hold),
        ROW(ignores_failure_from_earlier_active_period),
        ROW(preempts_by_election_if_no_handover_applies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
