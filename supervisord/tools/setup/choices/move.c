/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/move.h"

#include <errno.h>

#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/shared/shared.h"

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

void setup_move_choose_phase(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices)
{
    if (step != SETUP_STEP_MOVE || choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        return;
    if (setup_machine_has_other_storage(machine, &choices->answers))
        choices->move_phase = SETUP_MOVE_PHASE_COPY;
    else if (setup_machine_has_state(machine, CLI_STATE_MOVE))
        choices->move_phase = SETUP_MOVE_PHASE_END;
}
