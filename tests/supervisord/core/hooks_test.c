/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the desired states from which regha-launcher runs hooks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/core/hooks.h"
#include "supervisord/core/state/state.h"
#include "tests/supervisord/replace.h"

REPLACE(channel_client_send_desired_state_with_fd);

int __wrap_channel_client_send_desired_state_with_fd(struct channel_client *client,
                                                     const struct wire_layout *layout,
                                                     const void *desired_state, int fd)
{
    (void)client;
    (void)layout;
    (void)desired_state;
    (void)fd;
    return 0;
}

static void test_hook_desired_state_is_sent_before_vrrp_reports(void **unused)
{
    static struct settings settings = {.self_index = SETTINGS_NO_NODE};
    static struct world_router router = {.settings.params.interface = "eth0"};
    static struct world_registry registry = {
        .settings = {.hook_paths = "/hook", .hook_paths_bytes = sizeof("/hook")},
        .tracked_router = &router};
    static struct core core;
    struct world_registry *pointer = &registry;

    (void)unused;
    core.world.settings = &settings;
    core.world.registries = &pointer;
    core.world.registry_count = 1;
    assert_int_equal(hooks_send_states_to_launcher(&core, false), 1);
    assert_string_equal(registry.hooks.last_desired_state.interface, "eth0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hook_desired_state_is_sent_before_vrrp_reports)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
