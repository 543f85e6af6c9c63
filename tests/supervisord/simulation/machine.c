/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/machine.h"

#include "base/strbuf.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/shared/writer.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/registry.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

struct sim_machine sim_machines[SIM_MACHINE_COUNT];

void sim_machine_init_all(void)
{
    const bool has_systemd = sim_one_in(2);

    for (unsigned i = 0; i < SIM_MACHINE_COUNT; i++) {
        struct sim_machine *machine = &sim_machines[i];

        *machine =
            (struct sim_machine){.index = i, .has_systemd = has_systemd, .disk = sim_disk_new()};
        snprintf(machine->name, sizeof(machine->name), "n%u", i + 1);
        snprintf(machine->address, sizeof(machine->address), "10.0.0.1%u", i + 1);
    }
}

static int pick_index(unsigned set)
{
    for (unsigned skipped = sim_random(sim_machine_count(set)); skipped > 0; skipped--)
        set &= set - 1;
    return __builtin_ctz(set);
}

struct sim_machine *sim_machine_pick(unsigned set)
{
    return set == 0 ? NULL : &sim_machines[pick_index(set)];
}

unsigned sim_machine_pick_set(unsigned set, unsigned count)
{
    unsigned picked = 0;

    while (sim_machine_count(picked) < count && picked != set)
        picked |= 1u << pick_index(set & ~picked);
    return picked;
}

const char *sim_machine_format_set(unsigned set)
{
    static char text[32];
    struct strbuf names = strbuf_from_buffer(text, sizeof(text));

    SIM_FOR_EACH_MACHINE (machine, set)
        strbuf_add_item(&names, " ", "%s", machine->name);
    return text;
}

static void run_sync(char *option)
{
    const struct cli_line_input input = {&option, option ? 1 : 0,
                                         .command = cli_table_find("sync")};
    struct cli_line line;
    struct admin_call call = {.line = &line, .out = sim_trace_stream()};
    struct err err;

    (void)cli_line_parse(&input, &line);
    if (admin_shared_is_enabled() && admin_writer_run(&call, &err) < 0)
        sim_trace("regha-admin sync fails: %s", err.text);
}

static void run_writer(void *data)
{
    (void)data;
    run_sync(NULL);
}

void sim_machine_start_writer(struct sim_machine *machine)
{
    if (!sim_process_find(machine, SIM_PROCESS_WRITER))
        sim_process_start(machine, SIM_PROCESS_WRITER, run_writer, NULL);
}

static void run_init(void *data)
{
    struct sim_machine *machine = data;
    char option[] = "--offline";

    if (!machine->has_systemd)
        run_sync(option);
    sim_daemon_start(machine);
    sim_machine_start_writer(machine);
}

void sim_machine_boot(struct sim_machine *machine)
{
    if (machine->is_on || machine->is_lost)
        return;
    sim_trace_at(machine, "boots");
    machine->is_on = true;
    machine->clock_origin_ns = sim_now_ns() - 20 * NS_PER_S;
    sim_process_start(machine, SIM_PROCESS_INIT, run_init, machine);
}

void sim_machine_power_off(struct sim_machine *machine)
{
    if (!machine->is_on)
        return;
    sim_trace_at(machine, "loses power");
    sim_daemon_stop(machine);
    sim_registry_stop(machine);
    for (struct sim_process *process; (process = sim_process_find(machine, SIM_PROCESS_ANY));)
        sim_process_kill(process);
    sim_disk_lose_power(machine->disk);
    machine->is_on = false;
    machine->frozen_until_ns = 0;
}
