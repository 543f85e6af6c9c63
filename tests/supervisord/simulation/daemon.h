/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * daemon - a reghad that consists of supervisord/bundle and the `bundle admin` command.
 *
 * It replaces the event loop, and admin/config/daemon, through which regha-admin reaches reghad.
 */
#ifndef TESTS_SIMULATION_DAEMON_H
#define TESTS_SIMULATION_DAEMON_H

#include "supervisord/commands/call.h"
#include "tests/supervisord/simulation/machine.h"

/* One process of reghad. It is never freed, so its address identifies it. */
struct sim_daemon {
    struct sim_machine *machine;
    unsigned nodes;                                  /* The node list that it has loaded. */
    struct sim_machine *machines[SIM_MACHINE_COUNT]; /* In the order of that list. */
    uint64_t keys[2]; /* Hashes of the cluster keys. It sends with the first. */
    struct core core;
    struct command_context commands;
    struct world_registry registry, *registries[1];
    struct world_node node_storage[SIM_MACHINE_COUNT], *node_pointers[SIM_MACHINE_COUNT];
};

/* Runs on `machine`. Does nothing if reghad is running or its files are missing. */
void sim_daemon_start(struct sim_machine *machine);
void sim_daemon_stop(struct sim_machine *machine);

/* Like the end of an iteration of the event loop. */
void sim_daemon_evaluate(struct sim_daemon *daemon);

/* Returns the number of nodes if `machine` is not listed. */
size_t sim_daemon_get_node_index(const struct sim_daemon *daemon,
                                 const struct sim_machine *machine);

/* reghad has one agreement for the registry and one for the shared configuration. */
enum sim_agreement {
    SIM_AGREEMENT_REGISTRY,
    SIM_AGREEMENT_SHARED,
    SIM_AGREEMENT_COUNT,
};

extern const char *const sim_daemon_agreement_names[SIM_AGREEMENT_COUNT];

/* Returns the votes that reghad has saved, or NULL if it is not running or lacks the agreement. */
const struct bundle_consensus_node_report *sim_daemon_get_votes(const struct sim_machine *machine,
                                                                size_t agreement_index);

/* Whether `show health` would report config-conflict, or a node with another node list. */
bool sim_daemon_reports_conflict(const struct sim_machine *machine);
/* Whether it would report that this node's files conflict with the cluster's. */
bool sim_daemon_reports_own_conflict(const struct sim_machine *machine);

#endif
