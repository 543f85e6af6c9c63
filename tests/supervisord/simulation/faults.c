/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/faults.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/network.h"
#include "tests/supervisord/simulation/operator.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

static uint32_t mix;
static unsigned max_pause_ms;
static bool is_storm, can_lose_disk;
static unsigned storm_count;
static struct sim_tree *snapshots[SIM_MACHINE_COUNT];

/* A crash that waits for a number of writes. */
static struct trap {
    unsigned writes_left;
    enum sim_counter fault;
} traps[SIM_MACHINE_COUNT];

void sim_faults_choose_mix(uint32_t allowed, uint32_t required)
{
    const unsigned percent = 20 + sim_random(60);

    for (int fault = 0; fault < SIM_FAULT_COUNT; fault++)
        mix |= (uint32_t)(sim_random(100) < percent) << fault;
    mix = (mix & allowed) | required;
    max_pause_ms = 5000u << sim_random(5);
}

bool sim_faults_is_in_mix(enum sim_counter fault)
{
    return (mix >> fault) & 1;
}

bool sim_faults_is_storm(void)
{
    return is_storm;
}

/* Most faults are short. Some outlast the protocol's longest timeouts. */
static int64_t choose_duration_ns(void)
{
    if (sim_one_in(30))
        return sim_random_ms(30000, 150000);
    return sim_random_ms(0, sim_one_in(4) ? 25000 : 3000);
}

void sim_faults_wait_for_changes(void)
{
    const uint64_t count = sim_counters_get(SIM_CHANGES) + 2 + sim_random(4);
    const int64_t deadline_ns = sim_now_ns() + 50 * NS_PER_S;

    while (is_storm && sim_counters_get(SIM_CHANGES) < count && sim_now_ns() < deadline_ns)
        sim_sleep(sim_random_ms(100, 1000));
}

struct outage {
    void (*end)(void *data);
    void *data;
};

static void run_outage(void *data)
{
    struct outage *outage = data;

    sim_faults_wait_for_changes();
    outage->end(outage->data);
    free(outage);
}

/* Some outages last until the affected nodes have missed something. */
static void end_outage_later(void (*end)(void *data), void *data)
{
    if (!sim_one_in(4)) {
        sim_schedule(NULL, choose_duration_ns(), end, data);
        return;
    }
    struct outage *outage = malloc(sizeof(*outage));
    assert(outage);
    *outage = (struct outage){end, data};
    sim_process_start(NULL, SIM_PROCESS_PERSON, run_outage, outage);
}

/* Machines and processes. */

static void boot(void *machine)
{
    sim_machine_boot(machine);
}

void sim_faults_cut_power(struct sim_machine *machine)
{
    sim_machine_power_off(machine);
    end_outage_later(boot, machine);
}

static bool fail_power(struct sim_machine *machine)
{
    sim_faults_cut_power(machine);
    return true;
}

static void restart_services(void *data)
{
    struct sim_machine *machine = data;

    if (!machine->is_on || sim_process_find(machine, SIM_PROCESS_INIT))
        return;
    sim_daemon_start(machine);
    sim_machine_start_writer(machine);
}

static bool crash_daemon(struct sim_machine *machine)
{
    if (!machine->daemon)
        return false;
    sim_trace_at(machine, "reghad is killed");
    sim_daemon_stop(machine);
    sim_schedule(machine, sim_random_ms(10, 3000), restart_services, machine);
    return true;
}

static void kill_process(struct sim_process *process)
{
    if (process->kind == SIM_PROCESS_STORE) {
        crash_daemon(process->machine);
        return;
    }
    sim_trace_at(process->machine, "%s is killed",
                 process->kind == SIM_PROCESS_COMMAND ? "the command" : "regha-admin sync");
    sim_process_kill(process);
    sim_schedule(process->machine, NS_PER_S, restart_services, process->machine);
}

static struct sim_process *find_command(struct sim_machine *preferred)
{
    struct sim_process *command = sim_process_find(preferred, SIM_PROCESS_COMMAND);

    SIM_FOR_EACH_MACHINE (machine, SIM_ALL_MACHINES)
        command = command ? command : sim_process_find(machine, SIM_PROCESS_COMMAND);
    return command;
}

static bool kill_command(struct sim_machine *machine)
{
    struct sim_process *command = find_command(machine);

    if (command)
        kill_process(command);
    return command;
}

static bool suspend_command(struct sim_machine *machine)
{
    struct sim_process *command = find_command(machine);

    if (!command)
        return false;
    command->suspended_until_ns = sim_now_ns() + choose_duration_ns();
    sim_trace_at(command->machine, "the command is suspended until %.3f",
                 (double)command->suspended_until_ns / 1e9);
    return true;
}

static bool freeze(struct sim_machine *machine)
{
    if (machine->frozen_until_ns > sim_now_ns())
        return false;
    machine->frozen_until_ns = sim_now_ns() + choose_duration_ns();
    sim_trace_at(machine, "is frozen until %.3f", (double)machine->frozen_until_ns / 1e9);
    return true;
}

/* Crashes after a write. They are counted when they happen. */

static bool set_crash_trap(struct sim_machine *machine)
{
    traps[machine->index] = (struct trap){1 + sim_random(100), SIM_CRASH_AFTER_WRITE};
    return false;
}

static bool set_kill_trap(struct sim_machine *machine)
{
    traps[machine->index] = (struct trap){1 + sim_random(100), SIM_KILL_AFTER_WRITE};
    return false;
}

static void spring_trap(void *data)
{
    struct sim_process *process = data;
    const enum sim_counter fault = traps[process->machine->index].fault;

    sim_count(fault);
    if (fault == SIM_CRASH_AFTER_WRITE)
        sim_faults_cut_power(process->machine);
    else
        kill_process(process);
}

void sim_faults_handle_write(void)
{
    struct sim_process *process = sim_current_process();
    struct trap *trap = &traps[sim_current_machine()->index];

    if (!process || trap->writes_left == 0 || --trap->writes_left > 0)
        return;
    sim_schedule(NULL, 0, spring_trap, process);
    sim_sleep(0);
}

/* The network. */

static bool is_partitioned(void)
{
    unsigned blocked = 0;

    SIM_FOR_EACH_MACHINE (machine, SIM_ALL_MACHINES)
        blocked |= sim_network.blocked[machine->index];
    return blocked != 0;
}

static void heal(void *data)
{
    (void)data;
    if (is_partitioned())
        sim_trace("the partition ends");
    memset(sim_network.blocked, 0, sizeof(sim_network.blocked));
}

static unsigned choose_side(const struct sim_machine *machine)
{
    return sim_machine_bit(machine) | sim_machine_pick_set(SIM_ALL_MACHINES, sim_random(2));
}

static bool partition(struct sim_machine *machine)
{
    const unsigned side = choose_side(machine);

    if (is_partitioned())
        return false;
    sim_trace("a partition cuts off %s", sim_machine_format_set(side));
    SIM_FOR_EACH_MACHINE (sender, SIM_ALL_MACHINES)
        sim_network.blocked[sender->index] = side & sim_machine_bit(sender) ? ~side : side;
    end_outage_later(heal, NULL);
    return true;
}

/* It can add to a partition, and then ends with that. */
static bool partition_one_way(struct sim_machine *machine)
{
    const unsigned senders = choose_side(machine);
    const unsigned receivers = sim_machine_pick_set(SIM_ALL_MACHINES & ~senders, 1 + sim_random(4));

    if (!is_partitioned())
        end_outage_later(heal, NULL);
    else if (!sim_one_in(4))
        return false;
    SIM_FOR_EACH_MACHINE (sender, senders) {
        sim_trace_at(sender, "cannot send to %s", sim_machine_format_set(receivers));
        sim_network.blocked[sender->index] |= receivers;
    }
    return true;
}

static void clear_flag(void *flag)
{
    *(bool *)flag = false;
}

static bool set_for_a_while(const struct sim_machine *machine, bool *flag, const char *description)
{
    const int64_t duration_ns = choose_duration_ns();

    if (*flag)
        return false;
    sim_trace_at(machine, "%s until %.3f", description, (double)(sim_now_ns() + duration_ns) / 1e9);
    *flag = true;
    sim_schedule(NULL, duration_ns, clear_flag, flag);
    return true;
}

static bool lose_messages(struct sim_machine *machine)
{
    (void)machine;
    return set_for_a_while(NULL, &sim_network.is_lossy, "messages are lost");
}

static bool delay_messages(struct sim_machine *machine)
{
    (void)machine;
    return set_for_a_while(NULL, &sim_network.is_slow, "messages are delayed");
}

/* Disks. */

static bool slow_down_disk(struct sim_machine *machine)
{
    return set_for_a_while(machine, &machine->disk->is_slow, "has a slow disk");
}

static bool fill_disk(struct sim_machine *machine)
{
    return set_for_a_while(machine, &machine->disk->is_full, "has a full disk");
}

void sim_faults_wipe(struct sim_machine *machine)
{
    sim_faults_cut_power(machine);
    sim_invariants_check();
    sim_trace_at(machine, "gets an empty disk");
    sim_disk_wipe(machine->disk);
    sim_invariants_forget_state(machine);
    sim_invariants_forget_edits(machine);
    sim_history.must_join |= sim_machine_bit(machine);
}

static bool wipe_disk(struct sim_machine *machine)
{
    if (!can_lose_disk || !(sim_history.members & ~sim_machine_bit(machine)) ||
        !sim_operator_is_membership_settled())
        return false;
    can_lose_disk = false;
    sim_faults_wipe(machine);
    return true;
}

void sim_faults_restore(struct sim_machine *machine, const struct sim_tree *snapshot)
{
    sim_faults_cut_power(machine);
    sim_invariants_check();
    sim_trace_at(machine, "is restored from a snapshot");
    sim_disk_restore(machine->disk, snapshot);
    sim_invariants_forget_state(machine);
    sim_invariants_forget_edits(machine);
    sim_history.may_be_outdated |= sim_machine_bit(machine);
    /* With a former node list it could have a majority, alone or with removed machines. */
    if (sim_installed_get(machine)->nodes != sim_history.members) {
        sim_history.foreign |= sim_machine_bit(machine) | (SIM_ALL_MACHINES & ~sim_history.members);
        sim_history.must_join |= sim_machine_bit(machine);
    }
}

/* The restore follows at the start of a later storm. */
static bool take_snapshot(struct sim_machine *machine)
{
    if (can_lose_disk && !(sim_history.must_join & sim_machine_bit(machine))) {
        sim_trace_at(machine, "has a snapshot taken");
        snapshots[machine->index] = sim_disk_take_snapshot(machine->disk);
    }
    return false;
}

/* All other nodes have saved the current generation, so the forgotten votes decide nothing. */
static void restore_one_disk(void)
{
    unsigned candidates = 0;

    SIM_FOR_EACH_MACHINE (member, sim_history.members)
        candidates |= snapshots[member->index] ? sim_machine_bit(member) : 0;
    struct sim_machine *machine = sim_machine_pick(candidates);
    if (!machine || sim_machine_count(sim_history.members) == 1)
        return;
    can_lose_disk = false;
    sim_count(SIM_RESTORED_DISK);
    sim_faults_restore(machine, snapshots[machine->index]);
}

/* The storm. */

/* Each returns whether the fault has happened. */
static bool (*const injectors[])(struct sim_machine *machine) = {
    [SIM_POWER_FAILURE] = fail_power,
    [SIM_CRASH_AFTER_WRITE] = set_crash_trap,
    [SIM_KILL_AFTER_WRITE] = set_kill_trap,
    [SIM_DAEMON_CRASH] = crash_daemon,
    [SIM_KILLED_COMMAND] = kill_command,
    [SIM_SUSPENDED_COMMAND] = suspend_command,
    [SIM_PARTITION] = partition,
    [SIM_ONE_WAY_PARTITION] = partition_one_way,
    [SIM_LOSS] = lose_messages,
    [SIM_DELAY] = delay_messages,
    [SIM_FROZEN_NODE] = freeze,
    [SIM_SLOW_DISK] = slow_down_disk,
    [SIM_FULL_DISK] = fill_disk,
    [SIM_WIPED_DISK] = wipe_disk,
    [SIM_RESTORED_DISK] = take_snapshot,
};

static void inject_one_fault(void)
{
    struct sim_machine *machine = sim_machine_pick(sim_history.members);
    enum sim_counter fault;

    do
        fault = sim_random(ARRAY_SIZE(injectors));
    while (!sim_faults_is_in_mix(fault));
    if (machine->is_on && injectors[fault](machine))
        sim_count(fault);
}

/* Faults come in bursts, because a protocol is weakest while it recovers from the first one. */
static void run_injector(void *data)
{
    const unsigned storm = storm_count;

    (void)data;
    for (;;) {
        sim_sleep(sim_random_ms(0, sim_one_in(2) ? 500 : max_pause_ms));
        if (!is_storm || storm != storm_count)
            return;
        inject_one_fault();
    }
}

void sim_faults_start(bool may_lose_disk)
{
    is_storm = true;
    storm_count++;
    can_lose_disk = may_lose_disk;
    /* A disaster may end the history to which a snapshot belongs. */
    for (size_t i = 0; i < SIM_MACHINE_COUNT && !may_lose_disk; i++)
        snapshots[i] = NULL;
    if (!sim_one_in(3))
        restore_one_disk();
    if (mix & ((1u << ARRAY_SIZE(injectors)) - 1))
        sim_process_start(NULL, SIM_PROCESS_PERSON, run_injector, NULL);
}

void sim_faults_stop(void)
{
    is_storm = false;
    sim_network = (struct sim_network){.split = sim_network.split};
    SIM_FOR_EACH_MACHINE (machine, SIM_ALL_MACHINES) {
        traps[machine->index].writes_left = 0;
        machine->disk->is_full = machine->disk->is_slow = false;
        sim_machine_boot(machine);
    }
    SIM_FOR_EACH_MACHINE (machine, SIM_ALL_MACHINES)
        sim_sleep(machine->frozen_until_ns - sim_now_ns());
}
