/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What goes on across a reload, and what does not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/assemble.h"
#include "supervisord/world/leader.h"

#define REGISTRIES_MAX 4
#define NODES_MAX      4

struct stage {
    struct core core;
    struct loop *loop;
    struct settings settings[2];       /* of two readings */
    struct settings_router routers[2]; /* the second one without a name: there is none */
    struct settings_registry registries[2][REGISTRIES_MAX];
    struct settings_node nodes[2][NODES_MAX];
    const char *node_names; /* of the next reading: a letter for each */
    int self;
};

static int setup(void **ret_stage)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    assert_int_equal(probe_set_new(stage->loop, NULL, NULL, &stage->core.world.probes, &err), 0);
    snprintf(stage->routers[0].params.name, VRRP_PARAMS_NAME_BYTES, "vip");
    stage->routers[0].params.address_count = 1;
    stage->routers[0].params.addresses[0] = (struct address){AF_INET, 32, {10, 0, 0, 100}};
    stage->self = SETTINGS_NO_NODE;
    *ret_stage = stage;
    return 0;
}

static int teardown(void **slot)
{
    struct stage *stage = *slot;

    assemble_free(&stage->core);
    probe_set_free(stage->core.world.probes);
    loop_free(stage->loop);
    free(stage);
    return 0;
}

/* `names`: a letter for each registry. */
static void apply(struct stage *stage, int reading, const char *names)
{
    struct settings *settings = &stage->settings[reading];
    struct err err;

    *settings = (struct settings){.self = SETTINGS_NO_NODE, .router_count = 1};
    settings->routers = stage->routers;
    settings->router_count += stage->routers[1].params.name[0] != '\0';
    settings->registries = stage->registries[reading];
    for (; names[settings->registry_count] != '\0'; settings->registry_count++) {
        struct settings_registry *registry = &settings->registries[settings->registry_count];
        snprintf(registry->params.name, REGISTRY_NAME_BYTES, "%c", names[settings->registry_count]);
        snprintf(registry->follows, VRRP_PARAMS_NAME_BYTES, "vip");
    }
    settings->nodes = stage->nodes[reading];
    for (const char *name = stage->node_names; name && *name != '\0'; name++)
        snprintf(settings->nodes[settings->node_count++].name, sizeof(settings->nodes->name), "%c",
                 *name);
    settings->self = stage->self;
    assert_int_equal(assemble_apply(&stage->core, settings, &err), 0);
}

static void what_is_remembered_of_a_service_goes_with_it(void **slot)
{
    static const struct {
        const char *rule, *before, *after;
        int was, is; /* -1: it is gone */
    } rows[] = {
        {"nothing changed", "ab", "ab", 1, 1},
        {"the one before it is gone", "ab", "b", 1, 0},
        {"another one stands before it now", "ab", "cab", 1, 2},
        {"it is gone itself", "ab", "a", 1, -1},
        {"it has another name", "ab", "ac", 1, -1},
    };
    struct stage *stage = *slot;
    const struct world *world = &stage->core.world;

    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        apply(stage, 0, rows[at].before);
        struct role_recovery *past = &world->registries[rows[at].was]->recovery;
        world->routers[0]->memory = (struct role_memory){
            .startup_hold_over = true, .failed_until = {9}, .failed_registry = past};
        *past = (struct role_recovery){.retried_at = {8}, .restarted_at = {7}};
        apply(stage, 1, rows[at].after);
        const struct role_memory *memory = &world->routers[0]->memory;
        assert_true(memory->startup_hold_over);
        for (int service = 0; service < (int)world->registry_count; service++) {
            past = &world->registries[service]->recovery;
            assert_int_equal(past->restarted_at.ns, service == rows[at].is ? 7 : 0);
            assert_int_equal(past->retried_at.ns, service == rows[at].is ? 8 : 0);
        }
        assert_int_equal(memory->failed_until.ns, rows[at].is >= 0 ? 9 : 0);
        assert_ptr_equal(memory->failed_registry,
                         rows[at].is >= 0 ? &world->registries[rows[at].is]->recovery : NULL);
        apply(stage, 0, "");
    }
}

/* As often as the file moves, there is room for what it says. */
static void the_facts_of_a_file_that_is_gone_are_forgotten(void **slot)
{
    struct stage *stage = *slot;
    struct facts *facts = &stage->core.facts;

    for (int at = 0; at < 2; at++)
        snprintf(facts->entries[at].path, REGISTRY_PATH_BYTES, "/%d.yml", at);
    snprintf(stage->registries[0][0].params.config, REGISTRY_PATH_BYTES, "/1.yml");
    apply(stage, 0, "a");
    assert_null(facts_find(facts, "/0.yml"));
    assert_non_null(facts_find(facts, "/1.yml"));
}

/* One that is written with addresses of both families is two, and services go with the first. */
static void both_families_are_two_of_one_name(void **slot)
{
    struct stage *stage = *slot;
    const struct world *world = &stage->core.world;

    stage->routers[0].params.address_count = 2;
    stage->routers[0].params.addresses[1] = (struct address){AF_INET6, 128, {0xfd, [15] = 1}};
    apply(stage, 0, "");
    assert_int_equal(world->router_count, 2);
    assert_int_equal(world->routers[0]->settings.params.family, AF_INET);
    assert_int_equal(world->routers[1]->settings.params.family, AF_INET6);
    assert_string_equal(world->routers[1]->settings.params.name, "vip");
    assert_ptr_equal(world->routers[0]->leader, world->routers[0]);
    assert_ptr_equal(world->routers[1]->leader, world->routers[0]);
    stage->core.world.routers[1]->is_reported = true;
    stage->routers[0].params.address_count = 1;
    stage->routers[0].params.addresses[0] = stage->routers[0].params.addresses[1];
    apply(stage, 1, "");
    assert_int_equal(world->router_count, 1);
    assert_true(
        world->routers[0]->is_reported); /* the one of its family goes on, and is the first now */
    assert_ptr_equal(world->routers[0]->leader, world->routers[0]);
}

/* In two networks; nodes tell each other of each, and of both its families as one. */
static void two_of_one_vrid_have_a_number_each(void **slot)
{
    static const uint8_t numbers[] = {51, 51, 255, 255};
    struct stage *stage = *slot;
    const struct world *world = &stage->core.world;

    stage->routers[0].params.vrid = 51;
    stage->routers[0].params.address_count = 2;
    stage->routers[0].params.addresses[1] = (struct address){AF_INET6, 128, {0xfd, [15] = 1}};
    stage->routers[1] = stage->routers[0];
    snprintf(stage->routers[1].params.name, VRRP_PARAMS_NAME_BYTES, "wan");
    apply(stage, 0, "");
    assert_int_equal(world->router_count, 4);
    for (size_t at = 0; at < 4; at++)
        assert_int_equal(world_leader_number(world->routers[at]), numbers[at]);
    stage->routers[1].params.vrid = 255;
    apply(stage, 1, "");
    assert_int_equal(world_leader_number(world->routers[3]), 255);
    assert_int_equal(world->routers[3]->alias, 0);
}

/* Who leaves its group was judged until then, and goes on; who joins one leads no hand-over. */
static void groups_are_left_and_joined(void **slot)
{
    struct stage *stage = *slot;
    struct core *core = &stage->core;

    stage->routers[1] = stage->routers[0];
    snprintf(stage->routers[1].params.name, VRRP_PARAMS_NAME_BYTES, "web");
    for (size_t at = 0; at < 2; at++)
        snprintf(stage->routers[at].params.group, VRRP_PARAMS_NAME_BYTES, "edge");
    apply(stage, 0, "a");
    assert_ptr_equal(core->world.routers[1]->leader, core->world.routers[0]);
    core->world.routers[0]->memory.startup_hold_over = true;
    stage->routers[1].params.group[0] = '\0';
    apply(stage, 1, "a");
    assert_ptr_equal(core->world.routers[1]->leader, core->world.routers[1]);
    assert_true(core->world.routers[1]->memory.startup_hold_over);
    core->world.routers[1]->handover =
        (struct handover){.phase = HANDOVER_RELEASING, .started_at = {7}};
    snprintf(stage->routers[1].params.group, VRRP_PARAMS_NAME_BYTES, "edge");
    apply(stage, 0, "a");
    assert_ptr_equal(core->world.routers[1]->leader, core->world.routers[0]);
    assert_int_equal(core->world.routers[1]->handover.phase, HANDOVER_FAILED);
}

/* It knows nodes by their place, so that it goes to nobody it was not meant for. */
static void a_hand_over_ends_when_the_nodes_are_others(void **slot)
{
    static const struct {
        const char *rule, *before, *after;
        enum handover_phase is;
    } rows[] = {
        {"nothing changed", "ab", "ab", HANDOVER_PREPARING},
        {"one is gone", "ab", "a", HANDOVER_FAILED},
        {"they stand in another order", "ab", "ba", HANDOVER_FAILED},
        {"one has another name", "ab", "ac", HANDOVER_FAILED},
    };
    struct stage *stage = *slot;

    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        stage->node_names = rows[at].before;
        apply(stage, 0, "");
        stage->core.world.routers[0]->handover =
            (struct handover){.phase = HANDOVER_PREPARING, .stop_local = true, .started_at = {7}};
        stage->node_names = rows[at].after;
        apply(stage, 1, "");
        assert_int_equal(stage->core.world.routers[0]->handover.phase, rows[at].is);
        assert_int_equal(stage->core.world.routers[0]->handover.stop_local,
                         rows[at].is != HANDOVER_FAILED); /* or what serves would never come back */
        /* Who waits for it is told why, and finds it by when it began. */
        assert_int_equal(stage->core.world.routers[0]->handover.started_at.ns, 7);
    }
}

/* It holds nothing any more; one whose address is away for a moment goes on. */
static void a_node_that_is_left_out_knows(void **slot)
{
    struct stage *stage = *slot;

    for (size_t at = 0; at < NODES_MAX; at++)
        for (int reading = 0; reading < 2; reading++)
            stage->nodes[reading][at].address =
                (struct address){AF_INET, 32, {10, 0, 0, (uint8_t)at}};
    stage->node_names = "abc";
    stage->self = 2;
    apply(stage, 0, "");
    assert_false(stage->core.is_removed);
    stage->self = SETTINGS_NO_NODE;
    apply(stage, 1, "");
    assert_false(stage->core.is_removed);
    stage->self = 2;
    apply(stage, 0, "");
    stage->node_names = "ab";
    stage->self = SETTINGS_NO_NODE;
    stage->core.world.routers[0]->status.state = VRRP_ACTIVE;
    apply(stage, 1, "");
    assert_true(stage->core.is_removed);
    assert_int_equal(stage->core.world.routers[0]->status.state, VRRP_INITIALIZE);
    apply(stage, 0, ""); /* read again */
    assert_true(stage->core.is_removed);
    stage->node_names = "abc";
    stage->self = 2;
    apply(stage, 1, "");
    assert_false(stage->core.is_removed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_remembered_of_a_service_goes_with_it, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(both_families_are_two_of_one_name, setup, teardown),
        cmocka_unit_test_setup_teardown(a_node_that_is_left_out_knows, setup, teardown),
        cmocka_unit_test_setup_teardown(two_of_one_vrid_have_a_number_each, setup, teardown),
        cmocka_unit_test_setup_teardown(groups_are_left_and_joined, setup, teardown),
        cmocka_unit_test_setup_teardown(a_hand_over_ends_when_the_nodes_are_others, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_facts_of_a_file_that_is_gone_are_forgotten, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
