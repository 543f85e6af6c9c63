/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a registry that redirects its downloads to plain HTTP is restarted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/core/start_options.h"
#include "tests/supervisord/core_fixture.h"

static struct world_registry *const registry = &core_fixture.world.registries[0];

static int set_up(void **unused)
{
    (void)unused;
    core_fixture_init();
    world_fixture_init_healthy(&core_fixture.world);
    core_fixture.core.world = core_fixture.world.world;
    registry->settings.is_config_parsed = true;
    registry->bundle = (struct world_bundle){
        .is_startup_bundle_known = true,
        .must_disable_redirects = true,
    };
    registry->drain_status = (struct registry_drain_status){
        .pid = registry->status.pid,
        .can_disable_redirects = true,
    };
    return 0;
}

static bool plans_restart(void)
{
    registry->restart_hold = (struct world_restart_hold){};
    start_options_restart_if_outdated(&core_fixture.core, registry, core_fixture.world.now);
    return registry->restart_hold.phase == WORLD_RESTART_HOLD_BEFORE_RESTART;
}

static void process_that_redirects_is_restarted_once(void **unused)
{
    (void)unused;
    assert_true(plans_restart());
    assert_false(plans_restart());
    registry->drain_status.pid = ++registry->status.pid;
    registry->drain_status.disable_redirects = true;
    assert_false(plans_restart());
}

static void launcher_without_the_option_gets_no_restart(void **unused)
{
    (void)unused;
    registry->drain_status.can_disable_redirects = false;
    assert_false(plans_restart());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(process_that_redirects_is_restarted_once, set_up),
        cmocka_unit_test_setup(launcher_without_the_option_gets_no_restart, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
