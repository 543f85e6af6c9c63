/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/move.h"

#include <errno.h>

#include <json.h>

#include "base/net/tcp_probe.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/syntax/value_origin.h"
#include "supervisord/tools/admin/backup/move.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/questions.h"
#include "supervisord/tools/setup/system/firewall_record.h"

static bool has_other_change(const struct setup_choices *choices)
{
    const struct setup_answers *answers = &choices->answers;

    for (enum setup_feature i = 0; i < SETUP_FEATURE_COUNT; i++)
        if (choices->enables[i])
            return true;
    return choices->selects_recommended || answers->node_count > 0 ||
           answers->virtual_address[0] != '\0' || answers->vrid[0] != '\0' ||
           answers->port[0] != '\0';
}

int setup_move_check_options(const struct setup_machine *machine,
                             const struct setup_choices *choices, struct err *err)
{
    if (has_other_change(choices))
        return err_set(err, EINVAL, "--move can be combined only with the options for the storage");
    if (!setup_machine_is_configured(machine) || machine->needs_new_registry_config)
        return err_set(err, EINVAL, SETUP_MOVE_NO_REGISTRY_TEXT);
    if (cluster_state_check(&machine->settings->registries[0], &cli_state_for_move, err) < 0)
        return -EPERM;
    if (settings_find_managed_cache(machine->settings))
        return err_set(
            err, EPERM,
            "caches do not move; run `reghactl cache remove %s` first, and add it again afterwards",
            settings_find_managed_cache(machine->settings)->params.name);
    if (settings_is_local_node_witness(machine->settings))
        return err_set(err, EPERM, "a witness has no storage; run this on another node");
    if (machine->settings->node_count > 1 && !admin_shared_is_enabled())
        return err_set(
            err, EPERM,
            "a move needs a shared configuration; run `reghactl setup --shared-config` first");
    return 0;
}

/* A takeover selects the undo period at once, but gc must leave the adopted storage as it is. */
static bool has_postponed_gc(const struct setup_machine *machine,
                             const struct setup_choices *choices)
{
    const struct settings_registry *registry = &machine->settings->registries[0];

    return registry->gc.keep_deleted_ns > 0 &&
           !value_origin_is_set_in_file(machine->settings->origins, &registry->gc.daily_at_ns) &&
           setup_questions_supports_gc(machine, &choices->answers);
}

void setup_move_choose_phase(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices)
{
    if (!setup_step_is_move(step) || choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        return;
    if (setup_edits_changes_storage(machine, &choices->answers))
        choices->move_phase = SETUP_MOVE_PHASE_COPY;
    else if (machine->registry.is_readonly_for_move)
        choices->move_phase = SETUP_MOVE_PHASE_END;
    choices->enables[SETUP_FEATURE_GC_SCHEDULE] = choices->move_phase == SETUP_MOVE_PHASE_COPY &&
                                                  step == SETUP_STEP_MOVE_ADOPTED &&
                                                  has_postponed_gc(machine, choices);
}

/* Prints what the operator must do before Garage can have a layout. Returns false if nothing. */
static bool print_missing_servers(const struct settings *settings)
{
    size_t node_count = 0;
    bool is_any_missing = false;

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];

        if (node->is_witness)
            continue;
        node_count++;
        if (tcp_probe_connect(&node->address, MANAGED_STORE_RPC_PORT) != TCP_PROBE_CONNECTED) {
            printf("Run the same command on %s, whose storage server does not answer yet.\n",
                   node->name);
            is_any_missing = true;
        }
    }
    if (node_count < MANAGED_STORE_COPIES)
        printf("The new storage needs %d nodes: add them with `reghactl node add`.\n",
               MANAGED_STORE_COPIES);
    return is_any_missing || node_count < MANAGED_STORE_COPIES;
}

static int create_store(struct setup_plan *plan, struct admin_call *call, struct err *err)
{
    int r = setup_plan_apply(plan, call, err);

    if (r == 0 && !print_missing_servers(plan->settings))
        r = setup_garage_store_join_layout(&plan->garage, call, err);
    if (r < 0)
        return r;
    if (call->json)
        json_object_object_add(call->json, "move_pending", json_object_new_boolean(true));
    puts("No image has moved yet. When all nodes have their storage server, repeat this command.");
    return 0;
}

static int stage_files(void *owner, struct admin_change *change, struct err *err)
{
    const struct setup_plan *plan = owner;
    struct admin_htpasswd_password unused_password; /* A move adds no user. */

    return setup_edits_stage(plan->machine, plan->choices, change, &unused_password, err);
}

static int update_drop_ins(void *owner, struct err *err)
{
    return setup_plan_update_drop_ins(owner, err);
}

static int copy_and_switch(struct setup_plan *plan, struct admin_call *call, struct err *err)
{
    const struct setup_answers *answers = &plan->choices->answers;
    const struct admin_api_bucket bucket = {answers->bucket, answers->access_key,
                                            answers->secret_key};
    const struct admin_move move = {
        .registry_name = plan->settings->registries[0].params.name,
        .ca_path = plan->choices->storage_ca_path,
        .owner = plan,
        .stage = stage_files,
        .on_switched = update_drop_ins,
    };
    int r = plan->opens_firewall ? setup_firewall_record_open(&plan->firewall, err) : 0;

    if (r == 0 && plan->choices->store_directory[0] != '\0')
        r = admin_api_create_bucket(&plan->garage.files.api, &bucket, err);
    if (r == 0)
        r = setup_plan_prepare_storage(plan, err);
    return r < 0 ? r : admin_move_run(call, &move, err);
}

int setup_move_apply(struct setup_plan *plan, struct admin_call *call, struct err *err)
{
    if (plan->choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        return create_store(plan, call, err);
    if (plan->choices->move_phase == SETUP_MOVE_PHASE_COPY)
        return copy_and_switch(plan, call, err);
    const int r = setup_plan_apply(plan, call, err);
    if (r < 0 || plan->choices->move_phase != SETUP_MOVE_PHASE_END)
        return r;
    return admin_move_end(call, plan->settings->registries[0].params.name, err);
}
