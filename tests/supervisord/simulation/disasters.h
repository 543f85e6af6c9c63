/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disasters - stages the losses that a majority cannot outvote, and the recoveries with --force.
 *
 *     forced-removal     Half or more of the nodes are lost, and the survivors remove them.
 *     forced-split       Nodes are only cut off, but are removed by force, on one side or on both.
 *     wiped-majority     Half or more of the nodes get empty disks, and are replaced.
 *     restored-majority  Nodes return to a snapshot, and forget votes that may have decided.
 */
#ifndef TESTS_SIMULATION_DISASTERS_H
#define TESTS_SIMULATION_DISASTERS_H

#include "tests/supervisord/simulation/counters.h"

/* Returns the disaster for the next storm, or SIM_FAULT_COUNT for none. */
enum sim_counter sim_disasters_choose(void);

/* Runs during a storm, and returns when the operator has made a first attempt to recover. */
void sim_disasters_stage(enum sim_counter disaster);

/* Runs `node remove --force` on each survivor that has not succeeded. Returns whether all have. */
bool sim_disasters_recover(void);

#endif
