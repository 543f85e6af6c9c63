/* SPDX-License-Identifier: GPL-2.0-or-later */
/* counters - names the faults and the recovery paths, and counts them over all seeds. */
#ifndef TESTS_SIMULATION_COUNTERS_H
#define TESTS_SIMULATION_COUNTERS_H

#include <stdint.h>

enum sim_counter {
    /* Injected by faults.c. */
    SIM_POWER_FAILURE,
    SIM_CRASH_AFTER_WRITE,
    SIM_KILL_AFTER_WRITE,
    SIM_DAEMON_CRASH,
    SIM_KILLED_COMMAND,
    SIM_SUSPENDED_COMMAND,
    SIM_PARTITION,
    SIM_ONE_WAY_PARTITION,
    SIM_LOSS,
    SIM_DELAY,
    SIM_FROZEN_NODE,
    SIM_SLOW_DISK,
    SIM_FULL_DISK,
    SIM_WIPED_DISK,
    SIM_RESTORED_DISK,
    /* Caused by operator.c. */
    SIM_CONCURRENT_COMMANDS,
    SIM_LOCAL_EDIT,
    SIM_BROKEN_CHANGE,
    SIM_KEY_ROTATION,
    SIM_NODE_ADDITION,
    SIM_NODE_REMOVAL,
    SIM_ROLE_CHANGE,
    /* Staged by disasters.c. */
    SIM_FORCED_REMOVAL,
    SIM_FORCED_SPLIT,
    SIM_WIPED_MAJORITY,
    SIM_RESTORED_MAJORITY,
    SIM_FAULT_COUNT,

    SIM_ROLLBACK = SIM_FAULT_COUNT,
    SIM_REVERT,
    SIM_RESUMED_INSTALLATION,
    SIM_CATCH_UP,
    SIM_RESUMED_VOTING,
    SIM_SAVED_EDIT,
    SIM_FORCED_RECOVERY,
    SIM_STALE_SURVIVOR,
    SIM_REPORTED_CONFLICT,
    SIM_OVERRULED_FORK,
    SIM_STRANDED_NODE,
    SIM_JOIN,
    SIM_JOIN_FROM_FORK,
    SIM_RECOVERY_END,

    SIM_CHANGES = SIM_RECOVERY_END,
    SIM_FAILED_COMMANDS,
    SIM_DROPPED_MESSAGES,
    SIM_REORDERED_MESSAGES,
    SIM_CALM_PHASES,
    SIM_STEPS,
    SIM_SECONDS,
    SIM_COUNTER_COUNT,
};

/* The counters are shared with the processes that are forked afterwards. */
void sim_counters_init(void);

void sim_count(enum sim_counter counter);
void sim_counters_add(enum sim_counter counter, uint64_t amount);
uint64_t sim_counters_get(enum sim_counter counter);
const char *sim_counters_get_name(enum sim_counter counter);

/* Returns whether each counter is above 0. */
bool sim_counters_print(void);

#endif
