/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/disasters.h"

#include <string.h>

#include "tests/supervisord/simulation/commands.h"
#include "tests/supervisord/simulation/faults.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/network.h"
#include "tests/supervisord/simulation/operator.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

static unsigned lost_nodes;
static unsigned survivors_to_force;

enum sim_counter sim_disasters_choose(void)
{
    enum sim_counter chosen = SIM_FAULT_COUNT;
    unsigned count = 0;

    /* A witness cannot be the only survivor. */
    if (sim_machine_count(sim_history.members) == 1 || sim_history.witnesses != 0 || !sim_one_in(3))
        return SIM_FAULT_COUNT;
    for (enum sim_counter disaster = SIM_FORCED_REMOVAL; disaster < SIM_FAULT_COUNT; disaster++)
        if (sim_faults_is_in_mix(disaster) && sim_one_in(++count))
            chosen = disaster;
    return chosen;
}

static int remove_by_force(struct sim_machine *machine, unsigned nodes)
{
    return sim_commands_run(machine, "node remove %s --force", sim_machine_format_set(nodes));
}

bool sim_disasters_recover(void)
{
    for (unsigned left = survivors_to_force; left != 0;) {
        struct sim_machine *machine = sim_machine_pick(left);

        left &= ~sim_machine_bit(machine);
        if (remove_by_force(machine, lost_nodes) < 0)
            continue;
        survivors_to_force &= ~sim_machine_bit(machine);
        sim_count(SIM_FORCED_RECOVERY);
        sim_sleep(sim_random_ms(0, 5000));
    }
    if (survivors_to_force != 0)
        return false;
    /* Somebody repairs the lost machines, or the network. */
    SIM_FOR_EACH_MACHINE (machine, sim_one_in(2) ? lost_nodes : 0) {
        machine->is_lost = false;
        sim_machine_boot(machine);
    }
    if (sim_network.split != 0)
        sim_trace("the split ends");
    sim_network.split = lost_nodes = 0;
    sim_operator_hold_membership(sim_history.may_have_forked);
    return true;
}

/* Returns at most half of the members. Often the others have made changes without one of them. */
static unsigned choose_minority(void)
{
    const unsigned half = sim_machine_count(sim_history.members) / 2;
    const unsigned minority = sim_machine_pick_set(sim_history.members, sim_one_in(4) ? 1 : half);
    struct sim_machine *stale = sim_machine_pick(minority);

    if (sim_machine_count(sim_history.members) > 2 && !sim_one_in(4)) {
        stale->is_lost = true;
        sim_machine_power_off(stale);
        sim_faults_wait_for_changes();
        stale->is_lost = false;
    }
    return minority;
}

static void continue_with(unsigned survivors)
{
    const struct sim_marks marks = sim_installed_get(sim_machine_pick(survivors))->marks;

    sim_invariants_keep_only(survivors);
    SIM_FOR_EACH_MACHINE (machine, survivors) {
        if (memcmp(&sim_installed_get(machine)->marks, &marks, sizeof(marks)) != 0)
            sim_count(SIM_STALE_SURVIVOR);
        sim_machine_boot(machine);
    }
}

static void begin_forced_recovery(unsigned survivors)
{
    lost_nodes = sim_history.members & ~survivors;
    survivors_to_force = survivors;
    sim_history.is_being_forced = true;
    continue_with(survivors);
}

static void lose_majority(void)
{
    const unsigned survivors = choose_minority();

    sim_trace("all nodes except %s are lost", sim_machine_format_set(survivors));
    SIM_FOR_EACH_MACHINE (machine, sim_history.members & ~survivors) {
        machine->is_lost = true;
        sim_machine_power_off(machine);
    }
    begin_forced_recovery(survivors);
}

static void wipe_majority(void)
{
    const unsigned survivors = choose_minority();

    SIM_FOR_EACH_MACHINE (machine, sim_history.members & ~survivors)
        sim_faults_wipe(machine);
    continue_with(survivors);
}

/* The node has left the history only if the command has changed its node list. */
static void force_wrongly(struct sim_machine *machine, unsigned others)
{
    const unsigned bit = sim_machine_bit(machine);
    const bool was_foreign = sim_history.foreign & bit;

    sim_history.foreign |= bit;
    (void)remove_by_force(machine, others);
    if (sim_installed_read(sim_installed_find_file(&machine->disk->live)).nodes !=
        sim_history.members) {
        sim_history.must_join |= bit;
    } else if (!was_foreign) {
        sim_history.foreign &= ~bit;
        sim_invariants_forget_state(machine);
    }
}

static void split_cluster(void)
{
    const unsigned side = choose_minority(), others = sim_history.members & ~side;

    sim_trace("the network splits off %s", sim_machine_format_set(side));
    sim_network.split = side;
    SIM_FOR_EACH_MACHINE (machine, side)
        sim_machine_boot(machine);
    sim_sleep(sim_random_ms(1000, 15000));
    if (sim_machine_count(side) == sim_machine_count(others) && sim_one_in(2))
        begin_forced_recovery(others);
    SIM_FOR_EACH_MACHINE (machine, sim_machine_pick_set(side, sim_one_in(3) ? 1 : 2))
        force_wrongly(machine, others);
    for (unsigned count = sim_random(12); count > 0 && (side & sim_history.foreign); count--)
        if (sim_commands_change(sim_machine_pick(side & sim_history.foreign), SIM_FILE_NOTES) < 0)
            break;
}

static void restore_nodes(void)
{
    const unsigned node_count = sim_machine_count(sim_history.members);
    const unsigned count = sim_one_in(3) ? 1 + sim_random(node_count) : node_count / 2 + 1;
    const unsigned victims = sim_machine_pick_set(sim_history.members, count);
    const struct sim_tree *snapshots[SIM_MACHINE_COUNT] = {NULL};

    SIM_FOR_EACH_MACHINE (machine, victims)
        snapshots[machine->index] = sim_disk_take_snapshot(machine->disk);
    sim_faults_wait_for_changes();
    sim_history.may_have_forked = true;
    SIM_FOR_EACH_MACHINE (machine, victims)
        sim_faults_restore(machine, snapshots[machine->index]);
    if (sim_one_in(3))
        return;
    /* Otherwise they usually catch up before they make a change of their own. */
    sim_trace("the network splits off %s", sim_machine_format_set(victims));
    sim_network.split = victims;
    sim_faults_wait_for_changes();
}

void sim_disasters_stage(enum sim_counter disaster)
{
    sim_count(disaster);
    if (disaster == SIM_FORCED_REMOVAL)
        lose_majority();
    else if (disaster == SIM_FORCED_SPLIT)
        split_cluster();
    else if (disaster == SIM_WIPED_MAJORITY)
        wipe_majority();
    else
        restore_nodes();
    sim_sleep(sim_random_ms(1000, 10000));
    (void)sim_disasters_recover();
}
