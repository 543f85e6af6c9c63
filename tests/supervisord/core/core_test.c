/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a rejected configuration is neither applied nor recorded as the running one. */
#include "supervisord/core/core.h"
#include "supervisord/core/operator.h"
#include "supervisord/world/event.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"

#define RUNNING_HASH 7 /* Hash of the running configuration. */

static const char nodes[] =
    "nodes = ( { name = \"n1\"; address = \"192.0.2.11\"; } );\n"
    "virtual_routers = ( { vrid = 51; addresses = ( \"192.0.2.100\" ); } );\n";
static const char registries[] = "registries = ( { name = \"one\"; config = \"/etc/one.yml\"; "
                                 "user = \"nobody\"; command = ( \"/bin/true\" ); } );\n";

static const struct {
    const char *rule, *policy;
    bool has_error;
    const char *message, *postponed;
} rows[] = {
    {"a mistake", "one nobody /bin/true\n", true, "nodez", "nodez"},
    {"what only root may allow", "# name user binary\n", false, "systemctl reload reghad",
     "reload to apply"},
};

static void write_file(const char *path, const char *first, const char *second, const char *third)
{
    FILE *const file = fopen(path, "w");

    assert_non_null(file);
    fprintf(file, "%s%s%s", first, second, third);
    fclose(file);
}

/* core_check_config() must report the reason too. */
static void expect_check_message(struct core *core, size_t row_index)
{
    char *message = NULL;
    size_t message_bytes;
    FILE *const out = open_memstream(&message, &message_bytes);

    assert_non_null(out);
    const int failed = core_check_config(core, out);
    fclose(out);
    if ((failed < 0) != rows[row_index].has_error || !strstr(message, rows[row_index].message))
        fail_msg("%s: the check says %d, %s", rows[row_index].rule, failed, message);
    free(message);
}

static void expect_reload_rejected(struct core *core, size_t row_index)
{
    struct err err;

    write_file(core->world.settings_path, nodes, registries,
               rows[row_index].has_error ? "nodez = 1;\n" : "");
    write_file(core->allowlist_path, rows[row_index].policy, "", "");
    assert_true(core_reload_config(core, monotime_now(), &err) < 0);
    if (!strstr(core->world.reload_stats.errors, rows[row_index].message))
        fail_msg("%s: said %s", rows[row_index].rule, core->world.reload_stats.errors);
    core_recompute_default_settings(core, monotime_now());
    if (core->world.settings->config_text_hash != RUNNING_HASH ||
        !strstr(core->settings_update_postponed_reason, rows[row_index].postponed))
        fail_msg("%s: a registry's change applies it: %s", rows[row_index].rule,
                 core->settings_update_postponed_reason);
    expect_check_message(core, row_index);
}

/*
 * The wall clock jumps an hour ahead and a day back; a one-hour pause must still last one real
 * hour.
 */
static void test_pause_survives_wall_clock_jumps(void **unused)
{
    const int64_t hour_ns = 3600 * NS_PER_S, wall_ns = INT64_C(1795360800) * NS_PER_S;
    struct core core = {.world = {.wall_ns = wall_ns}};
    struct operator_overrides *state = &core.world.overrides;

    (void)unused;
    state->paused_until_wall_ns = wall_ns + hour_ns;
    core_operator_handle_clock_jump(&core, wall_ns, (struct monotime){NS_PER_S});
    core_operator_handle_clock_jump(&core, wall_ns + hour_ns + 2 * NS_PER_S,
                                    (struct monotime){2 * NS_PER_S});
    assert_true(operator_is_paused(state, wall_ns + hour_ns + 2 * NS_PER_S));
    core_operator_handle_clock_jump(&core, wall_ns - 23 * hour_ns, (struct monotime){3 * NS_PER_S});
    assert_true(operator_is_paused(state, wall_ns - 23 * hour_ns + hour_ns - 5 * NS_PER_S));
    assert_false(operator_is_paused(state, wall_ns - 23 * hour_ns + hour_ns));
    state->paused_until_wall_ns = OPERATOR_PAUSE_FOREVER;
    core_operator_handle_clock_jump(&core, wall_ns, (struct monotime){4 * NS_PER_S});
    assert_int_equal(state->paused_until_wall_ns, OPERATOR_PAUSE_FOREVER);
}

static void test_rejected_config_is_never_applied(void **unused)
{
    char dir[] = "/tmp/regha-core.XXXXXX", path[64], policy[64];
    struct settings running = {.config_text_hash = RUNNING_HASH};
    struct core core = {.allowlist_path = policy, .world = {.settings = &running}};

    (void)unused;
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/regha.conf", dir);
    snprintf(policy, sizeof(policy), "%s/policy", dir);
    core.world.settings_path = path;
    core.world.events = calloc(WORLD_EVENTS_MAX, sizeof(*core.world.events));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        expect_reload_rejected(&core, i);
    free(core.world.reload_stats.errors);
    free(core.world.events);
    unlink(path);
    unlink(policy);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pause_survives_wall_clock_jumps),
        cmocka_unit_test(test_rejected_config_is_never_applied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
