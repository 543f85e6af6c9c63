/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * calm - the phase without faults, in which the cluster must converge and accept a change.
 *
 * The operator only completes a forced removal, and rejoins the nodes that cannot catch up: those
 * that are new, wiped or split off, whose snapshot or join file had outdated keys, or that had left
 * when their removal was rolled back. A fork must be reported, and is resolved as the guide describes.
 */
#ifndef TESTS_SIMULATION_CALM_H
#define TESTS_SIMULATION_CALM_H

#define SIM_CALM_TIMEOUT_NS (600 * NS_PER_S)

/* Returns when the cluster has converged, and fails the run otherwise. */
void sim_calm_run(void);

#endif
