/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/counters.h"

#include <assert.h>
#include <stdio.h>
#include <sys/mman.h>

static const char *const names[SIM_COUNTER_COUNT] = {
    [SIM_POWER_FAILURE] = "power-failure",
    [SIM_CRASH_AFTER_WRITE] = "crash-after-write",
    [SIM_KILL_AFTER_WRITE] = "kill-after-write",
    [SIM_DAEMON_CRASH] = "reghad-crash",
    [SIM_KILLED_COMMAND] = "killed-command",
    [SIM_SUSPENDED_COMMAND] = "suspended-command",
    [SIM_PARTITION] = "partition",
    [SIM_ONE_WAY_PARTITION] = "one-way-partition",
    [SIM_LOSS] = "loss",
    [SIM_DELAY] = "delay",
    [SIM_FROZEN_NODE] = "frozen-node",
    [SIM_SLOW_DISK] = "slow-disk",
    [SIM_FULL_DISK] = "full-disk",
    [SIM_WIPED_DISK] = "wiped-disk",
    [SIM_RESTORED_DISK] = "restored-disk",
    [SIM_CONCURRENT_COMMANDS] = "concurrent-commands",
    [SIM_LOCAL_EDIT] = "local-edit",
    [SIM_BROKEN_CHANGE] = "broken-change",
    [SIM_KEY_ROTATION] = "key-rotation",
    [SIM_NODE_ADDITION] = "node-addition",
    [SIM_NODE_REMOVAL] = "node-removal",
    [SIM_ROLE_CHANGE] = "role-change",
    [SIM_FORCED_REMOVAL] = "forced-removal",
    [SIM_FORCED_SPLIT] = "forced-split",
    [SIM_WIPED_MAJORITY] = "wiped-majority",
    [SIM_RESTORED_MAJORITY] = "restored-majority",

    [SIM_ROLLBACK] = "a trial was rolled back",
    [SIM_REVERT] = "a node returned to the files before a trial",
    [SIM_RESUMED_INSTALLATION] = "an installation was completed after a power failure",
    [SIM_CATCH_UP] = "a node skipped changes to catch up",
    [SIM_RESUMED_VOTING] = "a node without a record of its votes began to vote",
    [SIM_SAVED_EDIT] = "a local edit was saved aside",
    [SIM_FORCED_RECOVERY] = "a survivor removed the lost nodes by force",
    [SIM_STALE_SURVIVOR] = "the survivors had different files",
    [SIM_REPORTED_CONFLICT] = "a conflict was reported",
    [SIM_OVERRULED_FORK] = "apply --force ended a conflict",
    [SIM_STRANDED_NODE] = "a node had left when its removal was rolled back",
    [SIM_JOIN] = "a node joined",
    [SIM_JOIN_FROM_FORK] = "a node with another history joined",

    [SIM_CHANGES] = "acknowledged changes",
    [SIM_FAILED_COMMANDS] = "failed or killed commands",
    [SIM_DROPPED_MESSAGES] = "dropped messages",
    [SIM_REORDERED_MESSAGES] = "reordered messages",
    [SIM_CALM_PHASES] = "calm phases that converged",
    [SIM_STEPS] = "steps",
    [SIM_SECONDS] = "simulated seconds",
};

static uint64_t *counts;

void sim_counters_init(void)
{
    counts = mmap(NULL, SIM_COUNTER_COUNT * sizeof(*counts), PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert(counts != MAP_FAILED);
}

void sim_count(enum sim_counter counter)
{
    counts[counter]++;
}

void sim_counters_add(enum sim_counter counter, uint64_t amount)
{
    counts[counter] += amount;
}

uint64_t sim_counters_get(enum sim_counter counter)
{
    return counts[counter];
}

const char *sim_counters_get_name(enum sim_counter counter)
{
    return names[counter];
}

static bool print_section(const char *title, int first, int end)
{
    bool is_complete = true;

    puts(title);
    for (int i = first; i < end; i++) {
        printf("%12llu  %s\n", (unsigned long long)counts[i], names[i]);
        is_complete &= counts[i] > 0;
    }
    return is_complete;
}

bool sim_counters_print(void)
{
    bool is_complete = print_section("Faults", 0, SIM_FAULT_COUNT);

    is_complete &= print_section("Recovery paths", SIM_FAULT_COUNT, SIM_RECOVERY_END);
    is_complete &= print_section("Totals", SIM_RECOVERY_END, SIM_COUNTER_COUNT);
    return is_complete;
}
