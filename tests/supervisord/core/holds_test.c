/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is held while virtual routers are handed over: addresses of both families, at the ports of
 * what follows.
 */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/handover/holds.h"
#include "supervisord/world/leader.h"
#include "tests/supervisord/pointers.h"

struct stage {
    struct world world;
    struct world_router routers[3];
    struct world_registry registries[2];
    struct world_router *router_pointers[3];
    struct world_registry *registry_pointers[2];
};

static void set_router(struct stage *stage, size_t at, const char *name, const char *address)
{
    struct vrrp_params *params = &stage->routers[at].settings.params;

    snprintf(params->name, sizeof(params->name), "%s", name);
    assert_int_equal(address_parse(address, &params->addresses[0]), 0);
    params->address_count = 1;
    params->family = params->addresses[0].family;
}

static void set_registry(struct stage *stage, size_t at, const char *follows, const char *listen)
{
    struct settings_registry *settings = &stage->registries[at].settings;

    snprintf(settings->follows, sizeof(settings->follows), "%s", follows);
    snprintf(settings->params.listen, sizeof(settings->params.listen), "%s", listen);
}

static void begin(struct stage *stage, size_t at, enum handover_phase phase)
{
    stage->routers[at].handover = (struct handover){.phase = phase, .hold_ns = NS_PER_S};
}

static void lay_out(struct stage *stage)
{
    memset(stage, 0, sizeof(*stage));
    set_router(stage, 0, "registry", "10.0.0.100");
    set_router(stage, 1, "registry", "2001:db8::100");
    set_router(stage, 2, "mirror", "10.0.0.101");
    set_registry(stage, 0, "registry", "0.0.0.0:5000");
    set_registry(stage, 1, "mirror", "0.0.0.0:5001");
    POINT_AT(stage->router_pointers, stage->routers);
    POINT_AT(stage->registry_pointers, stage->registries);
    stage->world.routers = stage->router_pointers;
    stage->world.router_count = 3;
    stage->world.registries = stage->registry_pointers;
    stage->world.registry_count = 2;
    world_leader_assign(&stage->world);
}

/* Each phase in which new connections wait, and two in which they do not. */
static void both_families_wait(void **state)
{
    static const struct {
        enum handover_phase phase;
        size_t count;
    } rows[] = {{HANDOVER_PREPARING, 0},
                {HANDOVER_QUIESCING, 2},
                {HANDOVER_RELEASING, 2},
                {HANDOVER_VERIFYING, 0}};
    struct kernel_hold_goal goal;
    struct stage stage;

    (void)state;
    lay_out(&stage);
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        begin(&stage, 0, rows[at].phase);
        holds_collect(&stage.world, &goal);
        assert_int_equal(goal.endpoint_count, rows[at].count);
    }
    begin(&stage, 0, HANDOVER_QUIESCING);
    holds_collect(&stage.world, &goal);
    assert_int_equal(goal.endpoints[0].address.family, AF_INET);
    assert_int_equal(goal.endpoints[1].address.family, AF_INET6);
    assert_int_equal(goal.endpoints[1].port, 5000);
}

/* As many endpoints, but another virtual router's: what is held says nothing of it. */
static void one_after_another_is_another_goal(void **state)
{
    struct kernel_hold_goal one, other;
    struct stage stage;

    (void)state;
    lay_out(&stage);
    stage.world.routers[1]->settings.params.address_count = 0;
    begin(&stage, 0, HANDOVER_RELEASING);
    holds_collect(&stage.world, &one);
    assert_true(holds_is_same(&one, &one));
    begin(&stage, 0, HANDOVER_VERIFYING);
    begin(&stage, 2, HANDOVER_QUIESCING);
    holds_collect(&stage.world, &other);
    assert_int_equal(one.endpoint_count, other.endpoint_count);
    assert_false(holds_is_same(&one, &other));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_families_wait),
        cmocka_unit_test(one_after_another_is_another_goal),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
