/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which router leads a group, and which router a registry follows. */
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/pointers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define ROUTERS 4

static const struct row {
    const char *rule;
    struct {
        const char *name, *group;
    } routers[ROUTERS];
    size_t leaders[ROUTERS];
} rows[] = {
    {"each by itself", {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}}, {0, 1, 2, 3}},
    {"two families of one", {{"a", ""}, {"b", ""}, {"b", ""}, {"c", ""}}, {0, 1, 1, 3}},
    {"a group, wherever it stands", {{"a", ""}, {"b", "g"}, {"c", ""}, {"d", "g"}}, {0, 1, 2, 1}},
    {"two groups", {{"a", "g"}, {"b", "h"}, {"c", "h"}, {"d", "g"}}, {0, 1, 1, 0}},
    {"a group of both families", {{"a", "g"}, {"a", "g"}, {"b", "g"}, {"b", "g"}}, {0, 0, 0, 0}},
};

struct fixture {
    struct world_router routers[ROUTERS];
    struct world_registry registry;
    struct world_router *router_pointers[ROUTERS];
    struct world_registry *registry_pointers[1];
    struct world world;
};

static struct fixture fixture;

static void fixture_init(const struct row *row)
{
    memset(&fixture, 0, sizeof(fixture));
    FILL_POINTERS(fixture.router_pointers, fixture.routers);
    fixture.registry_pointers[0] = &fixture.registry;
    fixture.world = (struct world){.router_count = ROUTERS,
                                   .routers = fixture.router_pointers,
                                   .registry_count = 1,
                                   .registries = fixture.registry_pointers};
    for (size_t i = 0; i < ROUTERS; i++) {
        struct vrrp_params *params = &fixture.routers[i].settings.params;

        snprintf(params->name, sizeof(params->name), "%s", row->routers[i].name);
        snprintf(params->group, sizeof(params->group), "%s", row->routers[i].group);
    }
    snprintf(fixture.registry.settings.router_name, sizeof(fixture.registry.settings.router_name),
             "d");
    world_sync_group_assign_leaders(&fixture.world);
}

static void first_router_of_group_is_leader(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        fixture_init(&rows[i]);
        for (size_t router = 0; router < ROUTERS; router++)
            if (fixture.routers[router].group_leader != &fixture.routers[rows[i].leaders[router]])
                fail_msg("%s: %zu is led by another one", rows[i].rule, router);
    }
}

/* A registry that follows any member of a group follows only the group's leader. */
static void registry_follows_group_leader(void **unused)
{
    (void)unused;
    fixture_init(&rows[2]);
    for (size_t i = 0; i < ROUTERS; i++)
        assert_int_equal(world_sync_group_has_registry(&fixture.routers[i], &fixture.registry),
                         i == 1);
    fixture_init(&rows[0]);
    for (size_t i = 0; i < ROUTERS; i++)
        assert_int_equal(world_sync_group_has_registry(&fixture.routers[i], &fixture.registry),
                         i == 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(first_router_of_group_is_leader),
                                       cmocka_unit_test(registry_follows_group_leader)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
