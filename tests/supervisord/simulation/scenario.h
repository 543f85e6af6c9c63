/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scenario - the course of one seed: a cluster is set up, and then storms and calm phases alternate. */
#ifndef TESTS_SIMULATION_SCENARIO_H
#define TESTS_SIMULATION_SCENARIO_H

#include <stdint.h>

#define SIM_SCENARIO_NO_TRACE (-1)

struct sim_scenario {
    uint64_t seed;
    uint32_t allowed_faults, required_faults; /* See sim_faults_choose_mix(). */
    int first_traced_round;                   /* Round 0 is the setup. */
    int *round;                               /* Receives the number of the current round. */
};

/* Returns if no invariant was violated. It can be called only once in a process. */
void sim_scenario_run(struct sim_scenario *scenario);

#endif
