/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/plan.h"

#include <assert.h>
#include <string.h>

bool setup_plan_has(const struct setup_plan *plan, enum setup_action_kind kind)
{
    for (size_t i = 0; i < plan->count; i++)
        if (plan->actions[i].kind == kind)
            return true;
    return false;
}

/* For an action that only accompanies changes, or that needs no confirmation. */
static void add(struct setup_plan *plan, enum setup_action_kind kind)
{
    assert(!setup_plan_has(plan, kind));
    plan->actions[plan->count++].kind = kind;
}

static void add_change(struct setup_plan *plan, enum setup_action_kind kind)
{
    add(plan, kind);
    plan->has_changes = true;
}

static void add_part_of_move(struct setup_plan *plan, enum setup_action_kind kind)
{
    add_change(plan, kind);
    plan->actions[plan->count - 1].is_part_of_move = true;
}

bool setup_plan_switches_to_node_proxy(const struct setup_facts *facts)
{
    return facts->choices->uses_node_proxy && facts->machine->is_reghad_running &&
           !facts->machine->registry.has_node_proxy;
}

/* These come first, because they save what a repeated command needs. */
static void add_records(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (facts->step != SETUP_STEP_MOVE)
        add(plan, SETUP_ACTION_SAVE_ANSWERS);
    if (facts->choices->adoption)
        add(plan, SETUP_ACTION_BEGIN_ADOPTION);
}

static void add_storage(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (facts->lacks_bucket)
        add_change(plan, SETUP_ACTION_CREATE_BUCKET);
    /* A Garage that regha creates has its bucket only after the last node has joined. */
    if (facts->lacks_bucket ||
        (facts->has_other_storage && !facts->has_other_directory && !facts->lacks_layout))
        add(plan, SETUP_ACTION_TEST_BUCKET);
    if (facts->lacks_images)
        add(plan, SETUP_ACTION_REMOVE_DIRECTORY);
    if (facts->directory.path && !facts->directory.has_registry_tree)
        add_change(plan, SETUP_ACTION_CREATE_DIRECTORY);
}

static void add_ports(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (facts->needs.privileged_port != 0)
        add_change(plan, SETUP_ACTION_LOWER_PORT_LIMIT);
    if (facts->opens_firewall)
        add_change(plan, SETUP_ACTION_OPEN_FIREWALL);
}

static void add_node_proxies(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (facts->needs.unit_count > 0)
        add_change(plan, SETUP_ACTION_START_UNITS);
    if (facts->settings->node_count > 1)
        add(plan, SETUP_ACTION_PREPARE_PROXIES);
}

static void add_files(struct setup_plan *plan, const struct setup_facts *facts)
{
    const bool replaces_config = facts->machine->needs_new_registry_config ||
                                 (facts->is_new_node && facts->has_other_storage);

    /* A join keeps its own copies. */
    if (replaces_config && facts->has_registry_config && !facts->machine->join)
        add(plan, SETUP_ACTION_KEEP_CONFIG);
    add_change(plan, SETUP_ACTION_WRITE_FILES);
}

/* Once the configuration is shared, a change needs the other nodes, so this follows all edits. */
static void add_sharing(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (!facts->choices->enables[SETUP_FEATURE_SHARED_CONFIG] || facts->is_shared)
        return;
    if (facts->registry.has_node_proxy && facts->settings->registries[0].has_proxy_rules)
        add(plan, SETUP_ACTION_TEST_PROXY_RULES);
    add_change(plan, SETUP_ACTION_SHARE_CONFIG);
}

static void add_start(struct setup_plan *plan, const struct setup_facts *facts)
{
    /* An adopted registry keeps its unit, so that the operator can return to it. */
    if (facts->is_registry_unit_on && facts->settings->registry_count > 0 &&
        !facts->has_old_registry)
        add_change(plan, SETUP_ACTION_DISABLE_REGISTRY_UNIT);
    if (facts->is_reghad_stopped)
        add_change(plan, SETUP_ACTION_START_REGHA);
    if (facts->needs.unit_count > 0 && !setup_plan_has(plan, SETUP_ACTION_START_UNITS))
        add_change(plan, SETUP_ACTION_ENABLE_UNITS);
}

static void add_configuration(struct setup_plan *plan, const struct setup_facts *facts)
{
    add_storage(plan, facts);
    if (facts->has_stale_drop_ins)
        add_change(plan, SETUP_ACTION_UPDATE_DROP_INS);
    add_ports(plan, facts);
    if (setup_plan_switches_to_node_proxy(facts))
        add_node_proxies(plan, facts);
    if (facts->has_other_files)
        add_files(plan, facts);
    if (facts->garage.starts || facts->lacks_layout)
        add_change(plan, SETUP_ACTION_START_GARAGE);
    else if (facts->garage.settings) /* It only saves the present list of servers. */
        add(plan, SETUP_ACTION_START_GARAGE);
    if (facts->choices->backup_location[0] != '\0')
        add(plan, SETUP_ACTION_INIT_BACKUP);
    add_sharing(plan, facts);
    add_start(plan, facts);
    if (facts->choices->move_phase == SETUP_MOVE_PHASE_END)
        add_change(plan, SETUP_ACTION_END_MOVE);
}

/* The files name the new storage, so they change last. A copy never shares the configuration. */
static void add_move(struct setup_plan *plan, const struct setup_facts *facts)
{
    add_ports(plan, facts);
    if (facts->garage.starts)
        add_change(plan, SETUP_ACTION_START_GARAGE);
    if (facts->choices->store_directory[0] != '\0')
        add(plan, SETUP_ACTION_CREATE_GARAGE_BUCKET);
    add_storage(plan, facts);
    add_start(plan, facts);
    add_change(plan, SETUP_ACTION_MOVE_IMAGES);
    add_part_of_move(plan, SETUP_ACTION_WRITE_FILES);
    if (facts->has_stale_drop_ins)
        add_part_of_move(plan, SETUP_ACTION_UPDATE_DROP_INS);
}

static void add_notes(struct setup_plan *plan, const struct setup_facts *facts)
{
    const struct setup_machine *machine = facts->machine;
    const bool may_abandon_images = facts->is_configured && facts->step != SETUP_STEP_MOVE;
    const bool has_other_bucket = setup_plan_has(plan, SETUP_ACTION_TEST_BUCKET);

    if (may_abandon_images && facts->has_other_directory)
        add(plan, SETUP_NOTE_ABANDONED_STORAGE);
    if (may_abandon_images && has_other_bucket &&
        strcmp(machine->registry.storage_driver, "filesystem") == 0)
        add(plan, SETUP_NOTE_ABANDONED_DIRECTORY);
    if (has_other_bucket && facts->choices->answers.skips_storage_verification)
        add(plan, SETUP_NOTE_UNVERIFIED_STORAGE);
    if (facts->choices->enables[SETUP_FEATURE_ROLES] && !facts->choices->adoption)
        add(plan, SETUP_NOTE_ROLES);
    if (facts->needs.privileged_port != 0 && machine->is_reghad_running && !machine->join &&
        facts->settings->node_count > 1)
        add(plan, SETUP_NOTE_OTHER_PORT_LIMITS);
}

static bool may_lack_probe_image(const struct setup_facts *facts)
{
    if (facts->lacks_images)
        return false;
    if (facts->lacks_layout || facts->lacks_bucket || facts->lacks_probe_image ||
        facts->has_other_storage)
        return true;
    return facts->machine->was_interrupted || (facts->is_reghad_stopped && !facts->machine->join);
}

static void add_service(struct setup_plan *plan, const struct setup_facts *facts)
{
    if (facts->machine->join)
        add(plan, SETUP_ACTION_AWAIT_PEER);
    if (facts->lacks_layout)
        add_change(plan, SETUP_ACTION_JOIN_LAYOUT);
    if (facts->settings->registry_count == 0)
        return;
    add(plan, SETUP_ACTION_AWAIT_REGISTRY);
    if (may_lack_probe_image(facts))
        add(plan, SETUP_ACTION_PUSH_PROBE_IMAGE);
}

/* These also run if nothing changes, so that a repeated command finishes an interrupted one. */
static void add_ending(struct setup_plan *plan, const struct setup_facts *facts)
{
    const struct setup_machine *machine = facts->machine;
    const bool has_peers =
        facts->settings->node_count > 1 && facts->settings->self_index != SETTINGS_NO_NODE;

    if (machine->is_reghad_running || setup_plan_has(plan, SETUP_ACTION_START_REGHA))
        add_service(plan, facts);
    add(plan, SETUP_ACTION_CHECK_NODE);
    if (has_peers && facts->step == SETUP_STEP_CHANGE && machine->is_reghad_running &&
        facts->is_shared && !setup_plan_switches_to_node_proxy(facts))
        add(plan, SETUP_ACTION_PREPARE_NODES);
    if (machine->join)
        add(plan, SETUP_ACTION_END_JOIN);
    else if (has_peers && facts->choices->enables[SETUP_FEATURE_SHARED_CONFIG])
        add(plan, SETUP_ACTION_INVITE_NODES);
}

struct setup_plan setup_plan_make(const struct setup_facts *facts)
{
    const enum setup_move_phase phase = facts->choices->move_phase;
    struct setup_plan plan = {.count = 0};

    add_records(&plan, facts);
    if (facts->needs.package_count > 0)
        add_change(&plan, SETUP_ACTION_INSTALL_PACKAGES);
    if (phase == SETUP_MOVE_PHASE_COPY)
        add_move(&plan, facts);
    else
        add_configuration(&plan, facts);
    if (phase == SETUP_MOVE_PHASE_CREATE_STORE && facts->step == SETUP_STEP_MOVE)
        add_change(&plan, SETUP_ACTION_JOIN_LAYOUT);
    add_notes(&plan, facts);
    if (!plan.has_changes)
        plan.count = 0;

    if (facts->options->opens_firewall && !facts->opens_firewall)
        add(&plan, SETUP_ACTION_FOLLOW_FIREWALL);
    if (facts->step != SETUP_STEP_MOVE)
        add_ending(&plan, facts);
    return plan;
}

struct setup_plan setup_plan_make_preparation(const struct setup_facts *facts)
{
    struct setup_plan plan = {.count = 0};

    if (facts->needs.package_count > 0)
        add_change(&plan, SETUP_ACTION_INSTALL_PACKAGES);
    add_ports(&plan, facts);
    if (facts->needs.unit_count > 0)
        add_change(&plan, SETUP_ACTION_START_UNITS);
    add(&plan, SETUP_ACTION_FOLLOW_FIREWALL);
    add(&plan, SETUP_ACTION_CHECK_NODE);
    return plan;
}

struct setup_plan setup_plan_make_restoration(void)
{
    struct setup_plan plan = {.count = 0};

    add_change(&plan, SETUP_ACTION_RESTORE_FILES);
    return plan;
}

/* The files are the evidence for the other actions, so they go last, and a reset can be repeated. */
struct setup_plan setup_plan_make_reset(const struct setup_reset *reset)
{
    struct setup_plan plan = {.count = 0};

    if (reset->is_set_up)
        add_change(&plan, SETUP_ACTION_START_REGHA);
    if (reset->has_firewall_rules && !reset->is_correction)
        add_change(&plan, SETUP_ACTION_OPEN_FIREWALL);
    if (reset->has_port_limit && !reset->is_correction)
        add_change(&plan, SETUP_ACTION_LOWER_PORT_LIMIT);
    if (!reset->is_set_up)
        return plan;
    if (reset->is_beside_old_registry && !reset->is_correction)
        add_change(&plan, SETUP_ACTION_BEGIN_ADOPTION);
    if (reset->garage_directory[0] != '\0')
        add_change(&plan, SETUP_ACTION_START_GARAGE);
    if (reset->has_drop_ins)
        add_change(&plan, SETUP_ACTION_UPDATE_DROP_INS);
    add_change(&plan, SETUP_ACTION_WRITE_FILES);
    return plan;
}
