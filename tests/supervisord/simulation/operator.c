/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/operator.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "tests/supervisord/simulation/commands.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/faults.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define RESERVED_MARKS 100 /* For the disasters and the calm phases. */

static bool is_membership_held;
static unsigned membership_command_count;
static unsigned joining; /* The machines on which an operator is running a join. */

void sim_operator_hold_membership(bool is_held)
{
    is_membership_held = is_held;
}

bool sim_operator_is_membership_settled(void)
{
    SIM_FOR_EACH_MACHINE (machine, sim_history.members) {
        const struct bundle_consensus_node_report *votes = sim_daemon_get_votes(machine, 1);

        if (sim_installed_get(machine)->nodes != sim_history.members ||
            (votes && (votes->lacks_vote_record || machine->daemon->nodes != sim_history.members)))
            return false;
    }
    return membership_command_count == 0 &&
           !(sim_history.members & (sim_history.must_join | sim_history.may_be_outdated));
}

/* Joining. */

/*
 * A node stays out once it has installed its removal, even if the others then roll that back. A pair
 * must never do so, because the other node would be left without a majority.
 */
static bool is_stranded(const struct sim_machine *machine)
{
    const struct sim_installed *installed = sim_installed_get(machine);

    return installed->serial > 0 && installed->serial < sim_history.serial &&
           !(installed->nodes & sim_machine_bit(machine)) &&
           !(sim_history.must_join & sim_machine_bit(machine)) &&
           sim_machine_count(sim_history.members) > 2;
}

unsigned sim_operator_find_members_to_join(void)
{
    unsigned machines = sim_history.must_join;

    SIM_FOR_EACH_MACHINE (machine, sim_history.may_be_outdated) {
        const struct sim_installed *installed = sim_installed_get(machine);

        if (installed->nodes != sim_history.members ||
            installed->keys_hash != sim_history.keys_hash)
            machines |= sim_machine_bit(machine);
    }
    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        machines |= is_stranded(machine) ? sim_machine_bit(machine) : 0;
    return machines & sim_history.members;
}

static int join(struct sim_machine *machine, struct sim_machine *source)
{
    const bool has_other_history =
        (sim_history.foreign & sim_machine_bit(machine)) && sim_installed_get(machine)->serial > 0;
    const bool was_stranded = is_stranded(machine);
    const bool is_source_current =
        !sim_faults_is_storm() && sim_installed_get(source)->serial == sim_history.serial;

    machine->is_lost = false;
    sim_machine_boot(machine);
    sim_sleep(sim_random_ms(100, 3000));
    const int r = sim_commands_join(machine, source);
    if (r < 0)
        return r;
    sim_count(SIM_JOIN);
    sim_counters_add(SIM_STRANDED_NODE, was_stranded);
    sim_counters_add(SIM_JOIN_FROM_FORK, has_other_history);
    sim_history.may_be_outdated &= ~sim_machine_bit(machine);
    if (!is_source_current)
        sim_history.may_be_outdated |= sim_machine_bit(machine);
    return 0;
}

int sim_operator_rejoin(struct sim_machine *machine)
{
    struct sim_machine *source =
        sim_machine_pick(sim_history.members & ~sim_operator_find_members_to_join());

    if (!source || (joining & sim_machine_bit(machine)))
        return -EAGAIN;
    joining |= sim_machine_bit(machine);
    int r = sim_commands_run(source, "node replace %s", machine->name);
    if (r == 0)
        r = join(machine, source);
    joining &= ~sim_machine_bit(machine);
    return r;
}

void sim_operator_create_cluster(unsigned nodes)
{
    struct sim_machine *first = sim_machine_pick(nodes);

    sim_history.must_join = SIM_ALL_MACHINES & ~sim_machine_bit(first);
    sim_config_write_first_files(first, nodes);
    sim_machine_boot(first);
    sim_sleep(NS_PER_S);
    if (sim_commands_run(first, "init") < 0)
        sim_fail("no convergence", "the setup fails: %s", sim_commands_get_last_error());
    SIM_FOR_EACH_MACHINE (machine, nodes & sim_history.must_join) {
        sim_machine_boot(machine);
        sim_sleep(100 * NS_PER_MS);
        (void)sim_commands_join(machine, first);
    }
}

/* What an operator does in a storm. */

/* A change of the notes takes the least time, because nothing has to restart or be observed. */
static void change_file(struct sim_machine *machine)
{
    if (sim_one_in(12))
        sim_commands_change_nothing(machine);
    else
        sim_commands_change(machine, sim_one_in(4) ? sim_random(SIM_FILE_COUNT) : SIM_FILE_NOTES);
}

static void edit_file(struct sim_machine *machine)
{
    const enum sim_file file = sim_random(SIM_FILE_COUNT);
    const struct sim_inode *inode = sim_disk_find(&machine->disk->live, sim_config_paths[file]);

    /* No program can protect an edit that is saved between its last read and its rename(). */
    if (!inode || sim_process_is_any_writing(machine))
        return;
    const unsigned mark = sim_marks_next();
    char *text = sim_marks_append(inode->bytes, mark);
    sim_trace_at(machine, "%s is edited with #%u", sim_config_paths[file], mark);
    sim_count(SIM_LOCAL_EDIT);
    sim_disk_write(machine->disk, sim_config_paths[file], text, inode->mode & 0777);
    sim_invariants_add_edit(machine, file, mark);
    free(text);
    sim_sleep(sim_random_ms(0, 2000));
    if (!sim_one_in(3) && !(joining & sim_machine_bit(machine)))
        sim_commands_run(machine, sim_one_in(8) ? "apply --discard" : "apply");
}

static void break_registry(struct sim_machine *machine)
{
    sim_count(SIM_BROKEN_CHANGE);
    sim_commands_break_registry(machine);
}

static void rotate_keys(struct sim_machine *machine)
{
    sim_count(SIM_KEY_ROTATION);
    sim_commands_run(machine, "key rotate");
}

static void add_node(struct sim_machine *machine)
{
    struct sim_machine *new = sim_machine_pick(SIM_ALL_MACHINES & ~sim_history.members);

    if (!new)
        return;
    sim_count(SIM_NODE_ADDITION);
    if (sim_commands_run(machine, "node add %s %s", new->name, new->address) == 0 &&
        (sim_operator_find_members_to_join() & sim_machine_bit(new)))
        sim_operator_rejoin(new);
}

static void remove_nodes(struct sim_machine *machine)
{
    const unsigned leaving = sim_machine_pick_set(sim_history.members & ~sim_machine_bit(machine),
                                                  sim_one_in(4) ? 1 + sim_random(3) : 1);

    if (leaving == 0)
        return;
    sim_count(SIM_NODE_REMOVAL);
    /* They are removed one by one, and a removal does not wait for those that will follow. */
    if (sim_machine_count(leaving) > 1)
        sim_history.may_be_outdated |= leaving;
    sim_commands_run(machine, "node remove %s", sim_machine_format_set(leaving));
}

static void change_role(struct sim_machine *machine)
{
    sim_count(SIM_ROLE_CHANGE);
    sim_commands_change_role(
        machine,
        sim_machine_pick(sim_history.witnesses != 0 ? sim_history.witnesses : sim_history.members));
}

static void rejoin_node(struct sim_machine *unused)
{
    struct sim_machine *machine = sim_machine_pick(sim_operator_find_members_to_join());

    (void)unused;
    if (machine)
        sim_operator_rejoin(machine);
}

static const struct action {
    void (*run)(struct sim_machine *machine);
    unsigned percent;
    enum sim_counter fault; /* The mix must have it, unless it is SIM_FAULT_COUNT. */
    bool affects_membership;
} actions[] = {
    {edit_file, 10, SIM_LOCAL_EDIT, false},    {break_registry, 2, SIM_BROKEN_CHANGE, false},
    {rotate_keys, 2, SIM_KEY_ROTATION, false}, {add_node, 5, SIM_NODE_ADDITION, true},
    {remove_nodes, 3, SIM_NODE_REMOVAL, true}, {change_role, 2, SIM_ROLE_CHANGE, true},
    {rejoin_node, 15, SIM_FAULT_COUNT, true},
};

static void act(struct sim_machine *machine)
{
    const bool may_affect_membership =
        !is_membership_held && !(sim_history.must_join & sim_machine_bit(machine));
    unsigned roll = sim_random(100);

    for (const struct action *action = actions; action < actions + ARRAY_SIZE(actions); action++) {
        if (roll >= action->percent) {
            roll -= action->percent;
            continue;
        }
        if ((action->fault != SIM_FAULT_COUNT && !sim_faults_is_in_mix(action->fault)) ||
            (action->affects_membership && !may_affect_membership))
            break;
        membership_command_count += action->affects_membership;
        action->run(machine);
        membership_command_count -= action->affects_membership;
        return;
    }
    change_file(machine);
}

static void change_nothing(void *machine)
{
    sim_commands_change_nothing(machine);
}

void sim_operator_run(void *unused)
{
    (void)unused;
    for (; sim_faults_is_storm(); sim_sleep(sim_random_ms(10, sim_one_in(20) ? 4000 : 100))) {
        /* Sometimes the operator uses a machine that has been removed. */
        struct sim_machine *machine =
            sim_machine_pick((sim_one_in(10) ? SIM_ALL_MACHINES : sim_history.members) & ~joining);

        if (sim_marks_count_left() < RESERVED_MARKS || !machine || !machine->is_on ||
            sim_installed_get(machine)->serial == 0)
            continue;
        /* Nobody waits for a frozen machine, but a command may be the first thing that it runs. */
        if (machine->frozen_until_ns < sim_now_ns() + NS_PER_S)
            act(machine);
        else if (!sim_process_find(machine, SIM_PROCESS_COMMAND))
            sim_process_start(NULL, SIM_PROCESS_PERSON, change_nothing, machine);
    }
}

void sim_operator_clean_up(struct sim_machine *machine)
{
    struct sim_disk *disk = machine->disk;
    bool is_edited = false;

    for (enum sim_file file = 0; file < SIM_FILE_COUNT; file++)
        is_edited |= strcmp(sim_disk_read(disk, sim_config_paths[file]),
                            sim_installed_get(machine)->texts[file]) != 0;
    if (is_edited && sim_commands_run(machine, "apply --discard") < 0)
        sim_fail("no convergence", "%s keeps its edits: %s", machine->name,
                 sim_commands_get_last_error());
    sim_invariants_check();
    sim_invariants_forget_edits(machine);
    for (size_t i = disk->live.count; i-- > 0;) {
        const struct sim_entry entry = disk->live.entries[i];

        if (strstr(entry.name, ".unpublished"))
            sim_disk_unlink(disk, &entry);
    }
}
