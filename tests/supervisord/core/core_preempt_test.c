/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is wanted rather than this node gets what it holds, by a hand-over and not before it can. */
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

/* The second node holds "registry", which is to be on the first one if that is well. */
struct stage {
    struct core core;
    struct world_fixture fixture;
};

/* In place of the hand-over: who could take it is said here. */
static int taker;

REPLACE(core_handover_choose);
REPLACE(core_handover_begin);

int __wrap_core_handover_choose(const struct core *core, const struct world_router *router,
                                int asked, struct monotime now)
{
    (void)core;
    (void)router;
    (void)now;
    assert_int_equal(asked, HANDOVER_ANY_NODE);
    return taker;
}

int __wrap_core_handover_begin(struct core *core, struct world_router *router,
                               const struct core_handover_request *order, struct monotime now,
                               struct err *err)
{
    (void)core;
    (void)err;
    assert_false(order->is_forced);
    router->handover =
        (struct handover){.phase = HANDOVER_PREPARING, .target = order->node, .since = now};
    return 0;
}

static int setup(void **slot)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct world_fixture *fixture = &stage->fixture;
    struct err err;

    world_fixture_init_well(fixture);
    fixture->settings.policy.forget_ns = FORGET_NS;
    fixture->routers[0].settings.params.preempt = true;
    fixture->routers[0].settings.params.preempt_delay_ns = DELAY_NS;
    taker = 0;
    stage->core.world = fixture->world;
    stage->core.key_count = 1;
    assert_int_equal(loop_new(NS_PER_S, &stage->core.loop, &err), 0);
    loop_timer_init(&stage->core.recheck_timer, "again", NULL, &stage->core);
    *slot = stage;
    return 0;
}

static int teardown(void **slot)
{
    struct stage *stage = *slot;

    loop_timer_cancel(stage->core.loop, &stage->core.recheck_timer);
    loop_free(stage->core.loop);
    free(stage);
    return 0;
}

/* Whether a hand-over to the first node is under way `after_ns`. */
static bool gives(struct stage *stage, int64_t after_ns)
{
    const struct monotime now = monotime_add(stage->fixture.now, after_ns);
    const struct handover *handover = &stage->fixture.routers[0].handover;

    core_preempt_evaluate(&stage->core, &stage->fixture.routers[0], now);
    return handover_is_in_progress(handover) && handover->target == 0;
}

static void it_is_given_after_the_delay(void **slot)
{
    struct stage *stage = *slot;

    assert_false(gives(stage, 0));
    assert_int_equal(stage->core.recheck_timer.deadline.ns, stage->fixture.now.ns + DELAY_NS);
    assert_false(gives(stage, DELAY_NS - 1));
    assert_true(gives(stage, DELAY_NS));
}

static void one_that_falls_ill_meanwhile_begins_anew(void **slot)
{
    struct stage *stage = *slot;

    assert_false(gives(stage, 0));
    taker = -1;
    assert_false(gives(stage, DELAY_NS));
    taker = 0;
    assert_false(gives(stage, DELAY_NS));
    assert_false(gives(stage, 2 * DELAY_NS - 1));
    assert_true(gives(stage, 2 * DELAY_NS));
}

static void one_with_which_it_failed_waits(void **slot)
{
    struct stage *stage = *slot;
    struct handover *handover = &stage->fixture.routers[0].handover;

    *handover = (struct handover){.phase = HANDOVER_FAILED, .since = stage->fixture.now};
    assert_false(gives(stage, FORGET_NS - 1));
    assert_false(gives(stage, FORGET_NS));
    assert_true(gives(stage, FORGET_NS + DELAY_NS));
}

/* It went all the same, and is back here: that is another matter. */
static void one_of_a_former_time_does_not_count(void **slot)
{
    struct stage *stage = *slot;
    struct world_router *router = &stage->fixture.routers[0];

    router->handover = (struct handover){.phase = HANDOVER_FAILED, .since = stage->fixture.now};
    router->status.since_ns = stage->fixture.now.ns + 1;
    assert_false(gives(stage, 1));
    assert_true(gives(stage, 1 + DELAY_NS));
}

static void it_stays(void **slot)
{
    struct stage *stage = *slot;
    struct world_router *router = &stage->fixture.routers[0];

    router->settings.params.preempt_delay_ns = 0;
    router->settings.params.preempt = false;
    assert_false(gives(stage, 1));
    router->settings.params.preempt = true;
    stage->fixture.peers[0].settings.priority = router->settings.params.priority;
    assert_false(gives(stage, 1));
    stage->fixture.peers[0].settings.priority++;
    stage->fixture.routers[0].pinned_until = monotime_add(stage->fixture.now, NS_PER_S);
    assert_false(gives(stage, 1));
    stage->fixture.routers[0].pinned_until = (struct monotime){0};
    stage->core.world.operator.mode = OPERATOR_MAINTENANCE; /* which hands over by itself */
    assert_false(gives(stage, 1));
    stage->core.world.operator.mode = OPERATOR_READY;
    stage->core.key_count = 0; /* then the election decides */
    assert_false(gives(stage, 1));
    stage->core.key_count = 1;
    stage->fixture.peers[0].status.settings_hash = 7; /* it may want the same of this node */
    assert_false(gives(stage, 1));
    stage->fixture.peers[0].status.settings_hash = stage->fixture.settings.text_hash;
    assert_true(gives(stage, 1));
}

/* To whom nobody hands over, and where there is nothing to get ready, the election is quicker. */
static void the_election_decides(void **slot)
{
    struct stage *stage = *slot;
    struct world_router *router = &stage->fixture.routers[0];

    assert_false(core_preempt_by_election(&stage->core, router));
    assert_true(core_preempt_by_election(&stage->core,
                                         &stage->fixture.routers[1])); /* nothing follows it */
    router->status.state = VRRP_BACKUP;
    router->status.active = stage->fixture.peers[0].settings.address;
    assert_false(core_preempt_by_election(&stage->core, router));
    router->status.active.bytes[3] = 200;
    assert_true(core_preempt_by_election(&stage->core, router));
    router->eligible = false; /* nobody hands over to it, and it may be the better of two */
    router->status.active = stage->fixture.peers[0].settings.address;
    assert_true(core_preempt_by_election(&stage->core, router));
    router->eligible = true;
    router->status.active = (struct address){0}; /* nobody is heard yet: it may be a node */
    assert_false(core_preempt_by_election(&stage->core, router));
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(it_is_given_after_the_delay),         ROW(one_that_falls_ill_meanwhile_begins_anew),
        ROW(one_with_which_it_failed_waits),      ROW(it_stays),
        ROW(one_of_a_former_time_does_not_count), ROW(the_election_decides),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
