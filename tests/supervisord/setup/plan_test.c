/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/actions/action.h"

static struct settings_registry registry;
static struct settings settings;
static struct setup_machine machine;
static struct setup_options options;
static struct setup_choices choices;
static struct setup_facts facts;

static const struct setup_action_type *find_type(enum setup_action_kind kind)
{
    const struct setup_action_type *const tables[] = {
        setup_actions_for_cluster, setup_actions_for_files, setup_actions_for_garage,
        setup_actions_for_host, setup_actions_for_storage};
    const struct setup_action_type *type = NULL;

    for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
        if (!tables[i][kind].name)
            continue;
        assert_null(type);
        type = &tables[i][kind];
    }
    assert_non_null(type);
    return type;
}

/* A part of a move is in parentheses. */
static const char *format_plan(struct setup_plan plan)
{
    static char text[1024];
    struct strbuf names = strbuf_from_buffer(text, sizeof(text));

    strbuf_add(&names, plan.has_changes ? "" : "unchanged:");
    for (size_t i = 0; i < plan.count; i++)
        strbuf_add_item(&names, " ", plan.actions[i].is_part_of_move ? "(%s)" : "%s",
                        find_type(plan.actions[i].kind)->name);
    return text;
}

#define assert_plan(names) assert_string_equal(format_plan(setup_plan_make(&facts)), names)

static int use_running_node(void **state)
{
    (void)state;
    registry = (struct settings_registry){.has_proxy_rules = false};
    settings = (struct settings){.node_count = 1, .registry_count = 1, .registries = &registry};
    machine =
        (struct setup_machine){.is_reghad_running = true, .registry.storage_driver = "filesystem"};
    options = (struct setup_options){.request = SETUP_REQUEST_SET_UP};
    choices = (struct setup_choices){.adoption = NULL};
    facts = (struct setup_facts){&machine,          &options,
                                 &choices,          SETUP_STEP_CHANGE,
                                 &settings,         .is_configured = true,
                                 .is_shared = true, .has_registry_config = true};
    return 0;
}

static int use_new_node(void **state)
{
    use_running_node(state);
    machine = (struct setup_machine){.needs_new_registry_config = true};
    facts.step = SETUP_STEP_CREATE;
    facts.is_configured = facts.is_shared = false;
    facts.is_new_node = facts.has_other_files = facts.is_reghad_stopped = true;
    return 0;
}

static void test_each_kind_is_defined_once(void **state)
{
    (void)state;
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++) {
        const struct setup_action_type *type = find_type(kind);

        assert_true(type->execute || type->text || type->describe);
    }
}

static void test_each_kind_has_a_text_or_changes_nothing(void **state)
{
    (void)state;
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++) {
        const struct setup_action_type *type = find_type(kind);
        const bool has_text = type->text || type->describe;

        if (has_text == type->changes_nothing)
            fail_msg("%s needs either a text or changes_nothing", type->name);
        if (type->changes_nothing && type->undo)
            fail_msg("%s has an undo, so it changes something", type->name);
    }
}

static void test_repetition_changes_nothing_but_finishes(void **state)
{
    (void)state;
    facts.garage.settings = &settings;
    assert_plan("unchanged: await-registry check-node");
    facts.lacks_probe_image = true;
    assert_plan("unchanged: await-registry push-probe-image check-node");
    facts.lacks_probe_image = false;
    options.opens_firewall = machine.was_interrupted = true;
    assert_plan("unchanged: follow-firewall await-registry push-probe-image check-node");
    settings.registry_count = 0;
    assert_plan("unchanged: follow-firewall check-node");
}

static void test_garage_and_backup_precede_the_sharing(void **state)
{
    (void)state;
    settings.node_count = 3;
    choices = (struct setup_choices){
        .backup_location = "/mnt",
        .enables = {[SETUP_FEATURE_SHARED_CONFIG] = true, [SETUP_FEATURE_ROLES] = true}};
    facts.has_other_storage = facts.garage.starts = facts.lacks_layout = facts.opens_firewall =
        true;
    facts.needs.package_count = facts.needs.unit_count = 1;
    assert_plan("save-answers install-packages open-firewall keep-config write-files start-garage "
                "init-backup share-config start-regha enable-units roles join-layout "
                "await-registry push-probe-image check-node invite-nodes");
}

static void test_other_storage_is_tested_first_and_noted(void **state)
{
    (void)state;
    facts.has_other_files = facts.has_other_storage = facts.lacks_bucket = true;
    choices.answers.skips_storage_verification = true;
    assert_plan("save-answers create-bucket test-bucket write-files abandoned-directory "
                "unverified-storage await-registry push-probe-image check-node");
    facts.lacks_bucket = false;
    facts.has_other_directory = facts.has_stale_drop_ins = true;
    facts.directory.path = "/srv";
    assert_plan("save-answers create-directory update-drop-ins write-files abandoned-storage "
                "await-registry push-probe-image check-node");
}

static void test_ports_and_proxies_precede_the_files(void **state)
{
    (void)state;
    settings.node_count = 3;
    facts.has_other_files = true;
    facts.needs.privileged_port = 443;
    assert_plan("save-answers lower-port-limit write-files other-port-limits await-registry "
                "check-node prepare-nodes");
    facts.needs.privileged_port = 0;
    facts.needs.unit_count = 1;
    choices.uses_node_proxy = true;
    assert_plan("save-answers start-units prepare-proxies write-files await-registry check-node");
}

static void test_join_without_images_pushes_nothing(void **state)
{
    static const struct admin_join join;

    (void)state;
    machine.join = &join;
    settings.node_count = 3;
    facts.step = SETUP_STEP_JOIN;
    facts.lacks_images = facts.lacks_layout = true;
    assert_plan("save-answers remove-directory write-files start-garage start-regha await-peer "
                "join-layout await-registry check-node end-join");
}

static void test_an_adoption_leaves_the_old_registry_running(void **state)
{
    facts.is_registry_unit_on = true;
    facts.step = SETUP_STEP_BEGIN_ADOPTION;
    choices.adoption = (struct setup_adoption *)state; /* The plan does not read it. */
    facts.has_old_registry = true;
    facts.has_registry_config = false;
    assert_plan("save-answers begin-adoption write-files start-regha await-registry "
                "push-probe-image check-node");
}

static void test_rebuild_tests_the_rules_before_it_shares_them(void **state)
{
    (void)state;
    facts.step = SETUP_STEP_RESTORE;
    facts.is_shared = machine.is_reghad_running = false;
    facts.registry.has_node_proxy = registry.has_proxy_rules = true;
    choices.enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    assert_plan("save-answers test-proxy-rules share-config check-node");
}

static void test_each_phase_of_a_move_meets_the_requirements(void **state)
{
    (void)state;
    facts.step = SETUP_STEP_MOVE;
    facts.needs.package_count = facts.needs.unit_count = 1;
    choices = (struct setup_choices){.store_directory = "/srv", .move_phase = SETUP_MOVE_PHASE_END};
    assert_plan("install-packages enable-units end-move");
    choices.move_phase = SETUP_MOVE_PHASE_CREATE_STORE;
    facts.has_other_files = facts.garage.starts = true;
    assert_plan("install-packages write-files start-garage enable-units join-layout");
    choices.move_phase = SETUP_MOVE_PHASE_COPY;
    facts.has_other_storage = facts.has_stale_drop_ins = true;
    choices.enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    facts.is_shared = false;
    assert_plan("install-packages start-garage create-garage-bucket test-bucket enable-units "
                "move-images (write-files) (update-drop-ins)");
}

static void test_preparation_needs_no_choices(void **state)
{
    (void)state;
    facts = (struct setup_facts){
        .needs = {.package_count = 1, .unit_count = 1, .privileged_port = 443}};
    assert_string_equal(format_plan(setup_plan_make_preparation(&facts)),
                        "install-packages lower-port-limit start-units follow-firewall check-node");
}

static void check_reset(const struct setup_reset *reset, const char *names)
{
    const struct setup_plan plan = setup_plan_make_reset(reset);

    assert_string_equal(format_plan(plan), names);
    for (size_t i = 0; i < plan.count; i++)
        assert_true(find_type(plan.actions[i].kind)->undo != NULL);
}

static void test_reset_undoes_what_has_evidence(void **state)
{
    struct setup_reset reset = {.is_set_up = false};

    (void)state;
    check_reset(&reset, "unchanged:");
    reset.has_firewall_rules = reset.has_port_limit = true;
    check_reset(&reset, "open-firewall lower-port-limit");
    reset.is_set_up = reset.has_drop_ins = reset.is_beside_old_registry = true;
    reset.garage_directory[0] = '/';
    check_reset(&reset, "start-regha open-firewall lower-port-limit begin-adoption start-garage "
                        "update-drop-ins write-files");
    const struct setup_plan plan = setup_plan_make_reset(&reset);
    const struct setup_plan restoration = setup_plan_make_restoration();
    for (enum setup_action_kind kind = 0; kind < SETUP_ACTION_COUNT; kind++)
        assert_int_equal(setup_plan_has(&plan, kind) || setup_plan_has(&restoration, kind),
                         find_type(kind)->undo != NULL);
    reset.is_correction = true;
    check_reset(&reset, "start-regha start-garage update-drop-ins write-files");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_kind_is_defined_once),
        cmocka_unit_test(test_each_kind_has_a_text_or_changes_nothing),
        cmocka_unit_test_setup(test_repetition_changes_nothing_but_finishes, use_running_node),
        cmocka_unit_test_setup(test_garage_and_backup_precede_the_sharing, use_new_node),
        cmocka_unit_test_setup(test_other_storage_is_tested_first_and_noted, use_running_node),
        cmocka_unit_test_setup(test_ports_and_proxies_precede_the_files, use_running_node),
        cmocka_unit_test_setup(test_join_without_images_pushes_nothing, use_new_node),
        cmocka_unit_test_setup(test_an_adoption_leaves_the_old_registry_running, use_new_node),
        cmocka_unit_test_setup(test_rebuild_tests_the_rules_before_it_shares_them,
                               use_running_node),
        cmocka_unit_test_setup(test_each_phase_of_a_move_meets_the_requirements, use_running_node),
        cmocka_unit_test(test_preparation_needs_no_choices),
        cmocka_unit_test(test_reset_undoes_what_has_evidence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
