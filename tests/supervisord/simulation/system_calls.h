/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * system_calls - replaces the C library's functions for files, users and time.
 *
 * They act on the current machine's disk and clock. If the product begins to call another such
 * function, add it there with REPLACE().
 */
#ifndef TESTS_SIMULATION_SYSTEM_CALLS_H
#define TESTS_SIMULATION_SYSTEM_CALLS_H

#include "tests/supervisord/simulation/scheduler.h"

#define SIM_REGHAD_ID 100 /* The user and the group "regha". */

/* Outside a simulation, the calls with which libgcov saves the coverage reach the real system. */
void sim_system_calls_set_simulating(bool is_on);

/* Closes the descriptors of a process that has ended, which releases its locks. */
void sim_system_calls_close_all(const struct sim_process *process);

struct sim_tree;

/* Lets an invariant read `tree` with the product's functions, until a call with NULL. */
void sim_system_calls_inspect(const struct sim_tree *tree);

#endif
