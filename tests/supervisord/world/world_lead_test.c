/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who leads whom, and what follows. */
#include "supervisord/world/leader.h"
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
    size_t leads[ROUTERS];
} rows[] = {
    {"each by itself", {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}}, {0, 1, 2, 3}},
    {"two families of one", {{"a", ""}, {"b", ""}, {"b", ""}, {"c", ""}}, {0, 1, 1, 3}},
    {"a group, wherever it stands", {{"a", ""}, {"b", "g"}, {"c", ""}, {"d", "g"}}, {0, 1, 2, 1}},
    {"two groups", {{"a", "g"}, {"b", "h"}, {"c", "h"}, {"d", "g"}}, {0, 1, 1, 0}},
    {"a group of both families", {{"a", "g"}, {"a", "g"}, {"b", "g"}, {"b", "g"}}, {0, 0, 0, 0}},
};

struct stage {
    struct world_router routers[ROUTERS];
    struct world_registry registry;
    struct world_router *router_pointers[ROUTERS];
    struct world_registry *registry_pointers[1];
    struct world world;
};

static struct stage stage;

static void lay_out(const struct row *row)
{
    memset(&stage, 0, sizeof(stage));
    POINT_AT(stage.router_pointers, stage.routers);
    stage.registry_pointers[0] = &stage.registry;
    stage.world = (struct world){.router_count = ROUTERS,
                                 .routers = stage.router_pointers,
                                 .registry_count = 1,
                                 .registries = stage.registry_pointers};
    for (size_t at = 0; at < ROUTERS; at++) {
        struct vrrp_params *params = &stage.routers[at].settings.params;

        snprintf(params->name, sizeof(params->name), "%s", row->routers[at].name);
        snprintf(params->group, sizeof(params->group), "%s", row->routers[at].group);
    }
    snprintf(stage.registry.settings.follows, sizeof(stage.registry.settings.follows), "d");
    world_leader_assign(&stage.world);
}

static void who_leads(void **unused)
{
    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        lay_out(&rows[at]);
        for (size_t router = 0; router < ROUTERS; router++)
            if (stage.routers[router].leader != &stage.routers[rows[at].leads[router]])
                fail_msg("%s: %zu is led by another one", rows[at].rule, router);
    }
}

/* What follows any of a group follows the one that leads it, and no other one. */
static void who_follows(void **unused)
{
    (void)unused;
    lay_out(&rows[2]);
    for (size_t at = 0; at < ROUTERS; at++)
        assert_int_equal(world_leader_has_registry(&stage.routers[at], &stage.registry), at == 1);
    lay_out(&rows[0]);
    for (size_t at = 0; at < ROUTERS; at++)
        assert_int_equal(world_leader_has_registry(&stage.routers[at], &stage.registry), at == 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(who_leads), cmocka_unit_test(who_follows)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
