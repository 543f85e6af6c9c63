/* SPDX-License-Identifier: GPL-2.0-or-later */
/* faults - chooses a seed's mix of faults, and injects those of machines, disks and the network. */
#ifndef TESTS_SIMULATION_FAULTS_H
#define TESTS_SIMULATION_FAULTS_H

#include "tests/supervisord/simulation/counters.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/machine.h"

/* `allowed` and `required` have one bit for each fault of enum sim_counter. */
void sim_faults_choose_mix(uint32_t allowed, uint32_t required);
bool sim_faults_is_in_mix(enum sim_counter fault);

/*
 * Starts a storm. It may cost one disk if `may_lose_disk`; losing more is a disaster. Call it while
 * the cluster is converged.
 */
void sim_faults_start(bool may_lose_disk);
bool sim_faults_is_storm(void);

/* Ends all faults, and waits for the frozen machines. A suspended command continues in time. */
void sim_faults_stop(void);

/* Called after each write to a disk. It does not return if the machine or the process dies. */
void sim_faults_handle_write(void);

/* Waits until the cluster has acknowledged further changes, but not for long. */
void sim_faults_wait_for_changes(void);

/* These turn the machine off, and boot it again later. */
void sim_faults_cut_power(struct sim_machine *machine);
void sim_faults_wipe(struct sim_machine *machine);
void sim_faults_restore(struct sim_machine *machine, const struct sim_tree *snapshot);

#endif
