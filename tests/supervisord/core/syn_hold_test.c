/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which endpoints are held during a handover: the router's addresses of both families, at the
 * ports of its registries.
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
#include "supervisord/core/handover/restart_hold.h"
#include "supervisord/core/handover/syn_hold.h"
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/pointers.h"

struct fixture {
    struct world world;
    struct world_router routers[3];
    struct world_registry registries[2];
    struct world_router *router_pointers[3];
    struct world_registry *registry_pointers[2];
};

static void set_router(struct fixture *fixture, size_t router_index, const char *name,
                       const char *address)
{
    struct vrrp_params *params = &fixture->routers[router_index].settings.params;

    snprintf(params->name, sizeof(params->name), "%s", name);
    assert_int_equal(address_parse(address, &params->addresses[0]), 0);
    params->address_count = 1;
    params->family = params->addresses[0].family;
}

static void set_registry(struct fixture *fixture, size_t registry_index, const char *follows,
                         const char *listen)
{
    struct settings_registry *settings = &fixture->registries[registry_index].settings;

    snprintf(settings->router_name, sizeof(settings->router_name), "%s", follows);
    snprintf(settings->params.listen_address, sizeof(settings->params.listen_address), "%s",
             listen);
}

static void set_handover_phase(struct fixture *fixture, size_t router_index,
                               enum handover_phase phase)
{
    fixture->routers[router_index].handover =
        (struct handover){.phase = phase, .max_syn_drop_ns = NS_PER_S};
}

static void fixture_init(struct fixture *fixture)
{
    memset(fixture, 0, sizeof(*fixture));
    set_router(fixture, 0, "registry", "10.0.0.100");
    set_router(fixture, 1, "registry", "2001:db8::100");
    set_router(fixture, 2, "mirror", "10.0.0.101");
    set_registry(fixture, 0, "registry", "0.0.0.0:5000");
    set_registry(fixture, 1, "mirror", "0.0.0.0:5001");
    FILL_POINTERS(fixture->router_pointers, fixture->routers);
    FILL_POINTERS(fixture->registry_pointers, fixture->registries);
    fixture->world.routers = fixture->router_pointers;
    fixture->world.router_count = 3;
    fixture->world.registries = fixture->registry_pointers;
    fixture->world.registry_count = 2;
    world_sync_group_assign_leaders(&fixture->world);
}

/* New connections are held in two of the four phases. */
static void holds_both_families_during_handover(void **state)
{
    static const struct {
        enum handover_phase phase;
        size_t count;
    } rows[] = {{HANDOVER_PREPARING, 0},
                {HANDOVER_FINISHING_REQUESTS, 2},
                {HANDOVER_RELEASING_VIPS, 2},
                {HANDOVER_VERIFYING, 0}};
    struct net_syn_hold_desired_state desired_state;
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        set_handover_phase(&fixture, 0, rows[i].phase);
        syn_hold_collect_endpoints(&fixture.world, &desired_state);
        assert_int_equal(desired_state.endpoint_count, rows[i].count);
    }
    set_handover_phase(&fixture, 0, HANDOVER_FINISHING_REQUESTS);
    syn_hold_collect_endpoints(&fixture.world, &desired_state);
    assert_int_equal(desired_state.endpoints[0].address.family, AF_INET);
    assert_int_equal(desired_state.endpoints[1].address.family, AF_INET6);
    assert_int_equal(desired_state.endpoints[1].port, 5000);
}

/*
 * The desired states have the same number of endpoints but belong to different routers, so they
 * must differ.
 */
static void desired_states_of_different_routers_differ(void **state)
{
    struct net_syn_hold_desired_state one, other;
    struct fixture fixture;

    (void)state;
    fixture_init(&fixture);
    fixture.world.routers[1]->settings.params.address_count = 0;
    set_handover_phase(&fixture, 0, HANDOVER_RELEASING_VIPS);
    syn_hold_collect_endpoints(&fixture.world, &one);
    assert_true(syn_hold_requests_have_same_endpoints(&one, &one));
    set_handover_phase(&fixture, 0, HANDOVER_VERIFYING);
    set_handover_phase(&fixture, 2, HANDOVER_FINISHING_REQUESTS);
    syn_hold_collect_endpoints(&fixture.world, &other);
    assert_int_equal(one.endpoint_count, other.endpoint_count);
    assert_false(syn_hold_requests_have_same_endpoints(&one, &other));
}

static size_t count_held_endpoints(struct core *core, int64_t now_s)
{
    struct net_syn_hold_desired_state desired_state;

    restart_hold_update(core, (struct monotime){now_s * NS_PER_S});
    syn_hold_collect_endpoints(&core->world, &desired_state);
    return desired_state.endpoint_count;
}

/* The five endpoints are two ports at two VIPs, and the address that nginx connects to. */
static void node_proxy_waits_longer_for_a_restart_than_new_clients(void **state)
{
    struct fixture fixture;
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    fixture_init(&fixture);
    struct core core = {.world = fixture.world};
    registry->settings.has_node_proxy = true;
    registry->ready_pid = registry->status.pid = 7;
    world_plan_registry_restart(registry, (struct monotime){0});
    assert_int_equal(count_held_endpoints(&core, 0), 5);
    assert_int_equal(registry->restart_serial, 0);
    assert_int_equal(count_held_endpoints(&core, 1), 5);
    assert_int_equal(count_held_endpoints(&core, 3), 1);
    assert_int_equal(count_held_endpoints(&core, 10), 0);
    assert_int_equal(registry->restart_serial, 1);

    world_plan_registry_restart(registry, (struct monotime){20 * NS_PER_S});
    assert_int_equal(count_held_endpoints(&core, 21), 5);
    registry->ready_pid = registry->status.pid = 8;
    assert_int_equal(count_held_endpoints(&core, 22), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(holds_both_families_during_handover),
        cmocka_unit_test(desired_states_of_different_routers_differ),
        cmocka_unit_test(node_proxy_waits_longer_for_a_restart_than_new_clients),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
