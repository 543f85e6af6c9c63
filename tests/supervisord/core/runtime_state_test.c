/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which runtime state survives a reload. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/runtime_state.h"
#include "supervisord/world/sync_group.h"

#define REGISTRIES_MAX 4
#define NODES_MAX      4

struct fixture {
    struct core core;
    struct loop *loop;
    struct settings settings[2];       /* Two alternating configurations. */
    struct settings_router routers[2]; /* The second router exists only if it has a name. */
    struct settings_registry registries[2][REGISTRIES_MAX];
    struct settings_node nodes[2][NODES_MAX];
    const char *node_names; /* Nodes of the next configuration, one letter per node. */
    int self;
};

static int setup(void **ret_fixture)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    assert_int_equal(probe_set_new(fixture->loop, NULL, NULL, &fixture->core.world.probes, &err),
                     0);
    snprintf(fixture->routers[0].params.name, VRRP_PARAMS_NAME_BYTES, "vip");
    fixture->routers[0].params.address_count = 1;
    fixture->routers[0].params.addresses[0] = (struct address){AF_INET, 32, {10, 0, 0, 100}};
    fixture->self = SETTINGS_NO_NODE;
    *ret_fixture = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    runtime_state_free(&fixture->core);
    probe_set_free(fixture->core.world.probes);
    loop_free(fixture->loop);
    free(fixture);
    return 0;
}

/* Applies a configuration; `names` has one letter per registry. */
static void apply_settings(struct fixture *fixture, int settings_index, const char *names)
{
    struct settings *settings = &fixture->settings[settings_index];
    struct err err;

    *settings = (struct settings){.self_index = SETTINGS_NO_NODE, .router_count = 1};
    settings->routers = fixture->routers;
    settings->router_count += fixture->routers[1].params.name[0] != '\0';
    settings->registries = fixture->registries[settings_index];
    for (; names[settings->registry_count] != '\0'; settings->registry_count++) {
        struct settings_registry *registry = &settings->registries[settings->registry_count];
        snprintf(registry->params.name, REGISTRY_NAME_BYTES, "%c", names[settings->registry_count]);
        snprintf(registry->router_name, VRRP_PARAMS_NAME_BYTES, "vip");
    }
    settings->nodes = fixture->nodes[settings_index];
    for (const char *name = fixture->node_names; name && *name != '\0'; name++)
        snprintf(settings->nodes[settings->node_count++].name, sizeof(settings->nodes->name), "%c",
                 *name);
    settings->self_index = fixture->self;
    assert_int_equal(runtime_state_rebuild_from_settings(&fixture->core, settings, &err), 0);
}

static void registry_state_follows_name_across_reload(void **state)
{
    static const struct {
        const char *rule, *before, *after;
        /* Index of the registry before and after the reload; -1 if removed. */
        int old_index, expected;
    } rows[] = {
        {"nothing changed", "ab", "ab", 1, 1},
        {"the one before it is gone", "ab", "b", 1, 0},
        {"another one stands before it now", "ab", "cab", 1, 2},
        {"it is gone itself", "ab", "a", 1, -1},
        {"it has another name", "ab", "ac", 1, -1},
    };
    struct fixture *fixture = *state;
    const struct world *world = &fixture->core.world;

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        apply_settings(fixture, 0, rows[i].before);
        struct registry_recovery_attempts *past =
            &world->registries[rows[i].old_index]->recovery_attempts;
        world->routers[0]->eligibility_history =
            (struct failover_history){.is_startup_wait_over = true,
                                      .registry_failure_expires_at = {9},
                                      .failed_registry = past};
        *past = (struct registry_recovery_attempts){.retried_at = {8}, .restarted_at = {7}};
        apply_settings(fixture, 1, rows[i].after);
        const struct failover_history *memory = &world->routers[0]->eligibility_history;
        assert_true(memory->is_startup_wait_over);
        for (int registry_index = 0; registry_index < (int)world->registry_count;
             registry_index++) {
            past = &world->registries[registry_index]->recovery_attempts;
            assert_int_equal(past->restarted_at.ns, registry_index == rows[i].expected ? 7 : 0);
            assert_int_equal(past->retried_at.ns, registry_index == rows[i].expected ? 8 : 0);
        }
        assert_int_equal(memory->registry_failure_expires_at.ns, rows[i].expected >= 0 ? 9 : 0);
        assert_ptr_equal(
            memory->failed_registry,
            rows[i].expected >= 0 ? &world->registries[rows[i].expected]->recovery_attempts : NULL);
        apply_settings(fixture, 0, "");
    }
}

/* Unused entries are freed, so the facts table never fills up, however often the file is moved. */
static void facts_of_unused_file_are_dropped(void **state)
{
    struct fixture *fixture = *state;
    struct registry_cache *facts = &fixture->core.registry_cache;

    for (int i = 0; i < 2; i++)
        snprintf(facts->entries[i].path, REGISTRY_PATH_BYTES, "/%d.yml", i);
    snprintf(fixture->registries[0][0].params.config_path, REGISTRY_PATH_BYTES, "/1.yml");
    apply_settings(fixture, 0, "a");
    assert_null(registry_cache_find(facts, "/0.yml"));
    assert_non_null(registry_cache_find(facts, "/1.yml"));
}

/* A router with IPv4 and IPv6 addresses becomes two routers, of which the first is the leader. */
static void dual_stack_router_splits_per_family(void **state)
{
    struct fixture *fixture = *state;
    const struct world *world = &fixture->core.world;

    fixture->routers[0].params.address_count = 2;
    fixture->routers[0].params.addresses[1] = (struct address){AF_INET6, 128, {0xfd, [15] = 1}};
    apply_settings(fixture, 0, "");
    assert_int_equal(world->router_count, 2);
    assert_int_equal(world->routers[0]->settings.params.family, AF_INET);
    assert_int_equal(world->routers[1]->settings.params.family, AF_INET6);
    assert_string_equal(world->routers[1]->settings.params.name, "vip");
    assert_ptr_equal(world->routers[0]->group_leader, world->routers[0]);
    assert_ptr_equal(world->routers[1]->group_leader, world->routers[0]);
    fixture->core.world.routers[1]->has_vrrp_status = true;
    fixture->routers[0].params.address_count = 1;
    fixture->routers[0].params.addresses[0] = fixture->routers[0].params.addresses[1];
    apply_settings(fixture, 1, "");
    assert_int_equal(world->router_count, 1);
    /* The IPv6 router keeps its state and is now the leader. */
    assert_true(world->routers[0]->has_vrrp_status);
    assert_ptr_equal(world->routers[0]->group_leader, world->routers[0]);
}

/*
 * Routers with the same VRID in two networks need distinct numbers in heartbeats. Both families of
 * a router share one number.
 */
static void routers_with_same_vrid_get_distinct_numbers(void **state)
{
    static const uint8_t numbers[] = {51, 51, 255, 255};
    struct fixture *fixture = *state;
    const struct world *world = &fixture->core.world;

    fixture->routers[0].params.vrid = 51;
    fixture->routers[0].params.address_count = 2;
    fixture->routers[0].params.addresses[1] = (struct address){AF_INET6, 128, {0xfd, [15] = 1}};
    fixture->routers[1] = fixture->routers[0];
    snprintf(fixture->routers[1].params.name, VRRP_PARAMS_NAME_BYTES, "wan");
    apply_settings(fixture, 0, "");
    assert_int_equal(world->router_count, 4);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(world_sync_group_router_id(world->routers[i]), numbers[i]);
    fixture->routers[1].params.vrid = 255;
    apply_settings(fixture, 1, "");
    assert_int_equal(world_sync_group_router_id(world->routers[3]), 255);
    assert_int_equal(world->routers[3]->vrid_alias, 0);
}

/*
 * A router that leaves its group keeps the group's policy state. A router that joins a group aborts
 * its own handover.
 */
static void router_leaves_and_joins_group_on_reload(void **state)
{
    struct fixture *fixture = *state;
    struct core *core = &fixture->core;

    fixture->routers[1] = fixture->routers[0];
    snprintf(fixture->routers[1].params.name, VRRP_PARAMS_NAME_BYTES, "web");
    for (size_t i = 0; i < 2; i++)
        snprintf(fixture->routers[i].params.group, VRRP_PARAMS_NAME_BYTES, "edge");
    apply_settings(fixture, 0, "a");
    assert_ptr_equal(core->world.routers[1]->group_leader, core->world.routers[0]);
    core->world.routers[0]->eligibility_history.is_startup_wait_over = true;
    fixture->routers[1].params.group[0] = '\0';
    apply_settings(fixture, 1, "a");
    assert_ptr_equal(core->world.routers[1]->group_leader, core->world.routers[1]);
    assert_true(core->world.routers[1]->eligibility_history.is_startup_wait_over);
    core->world.routers[1]->handover =
        (struct handover){.phase = HANDOVER_RELEASING_VIPS, .started_at = {7}};
    snprintf(fixture->routers[1].params.group, VRRP_PARAMS_NAME_BYTES, "edge");
    apply_settings(fixture, 0, "a");
    assert_ptr_equal(core->world.routers[1]->group_leader, core->world.routers[0]);
    assert_int_equal(core->world.routers[1]->handover.phase, HANDOVER_FAILED);
}

/* A handover refers to nodes by index, so it must be aborted lest it go to the wrong node. */
static void node_list_change_aborts_handover(void **state)
{
    static const struct {
        const char *rule, *before, *after;
        enum handover_phase expected;
    } rows[] = {
        {"nothing changed", "ab", "ab", HANDOVER_PREPARING},
        {"one is gone", "ab", "a", HANDOVER_FAILED},
        {"they stand in another order", "ab", "ba", HANDOVER_FAILED},
        {"one has another name", "ab", "ac", HANDOVER_FAILED},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        fixture->node_names = rows[i].before;
        apply_settings(fixture, 0, "");
        fixture->core.world.routers[0]->handover = (struct handover){
            .phase = HANDOVER_PREPARING, .must_stop_registries = true, .started_at = {7}};
        fixture->node_names = rows[i].after;
        apply_settings(fixture, 1, "");
        assert_int_equal(fixture->core.world.routers[0]->handover.phase, rows[i].expected);
        /* Otherwise the registry would never be started again. */
        assert_int_equal(fixture->core.world.routers[0]->handover.must_stop_registries,
                         rows[i].expected != HANDOVER_FAILED);
        /* The start time is kept, because a waiting command identifies the handover by it. */
        assert_int_equal(fixture->core.world.routers[0]->handover.started_at.ns, 7);
    }
}

/*
 * A node removed from the list releases its routers. A node whose address is only briefly missing
 * keeps running.
 */
static void node_detects_its_removal_from_list(void **state)
{
    struct fixture *fixture = *state;

    for (size_t i = 0; i < NODES_MAX; i++)
        for (int settings_index = 0; settings_index < 2; settings_index++)
            fixture->nodes[settings_index][i].address =
                (struct address){AF_INET, 32, {10, 0, 0, (uint8_t)i}};
    fixture->node_names = "abc";
    fixture->self = 2;
    apply_settings(fixture, 0, "");
    assert_false(fixture->core.is_removed_from_cluster);
    fixture->self = SETTINGS_NO_NODE;
    apply_settings(fixture, 1, "");
    assert_false(fixture->core.is_removed_from_cluster);
    fixture->self = 2;
    apply_settings(fixture, 0, "");
    fixture->node_names = "ab";
    fixture->self = SETTINGS_NO_NODE;
    fixture->core.world.routers[0]->status.state = VRRP_ACTIVE;
    apply_settings(fixture, 1, "");
    assert_true(fixture->core.is_removed_from_cluster);
    assert_int_equal(fixture->core.world.routers[0]->status.state, VRRP_INITIALIZE);
    apply_settings(fixture, 0, ""); /* A second reload. */
    assert_true(fixture->core.is_removed_from_cluster);
    fixture->node_names = "abc";
    fixture->self = 2;
    apply_settings(fixture, 1, "");
    assert_false(fixture->core.is_removed_from_cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(registry_state_follows_name_across_reload, setup, teardown),
        cmocka_unit_test_setup_teardown(dual_stack_router_splits_per_family, setup, teardown),
        cmocka_unit_test_setup_teardown(node_detects_its_removal_from_list, setup, teardown),
        cmocka_unit_test_setup_teardown(routers_with_same_vrid_get_distinct_numbers, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(router_leaves_and_joins_group_on_reload, setup, teardown),
        cmocka_unit_test_setup_teardown(node_list_change_aborts_handover, setup, teardown),
        cmocka_unit_test_setup_teardown(facts_of_unused_file_are_dropped, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
