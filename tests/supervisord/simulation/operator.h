/* SPDX-License-Identifier: GPL-2.0-or-later */
/* operator - a person who changes the configuration, and follows the procedures of the guide. */
#ifndef TESTS_SIMULATION_OPERATOR_H
#define TESTS_SIMULATION_OPERATOR_H

#include "tests/supervisord/simulation/machine.h"

/* Sets up a cluster of these machines. */
void sim_operator_create_cluster(unsigned nodes);

/* A process that runs commands until the storm ends. */
void sim_operator_run(void *unused);

/* While this is set, the operators neither change the node list nor join a node. */
void sim_operator_hold_membership(bool is_held);

/* Whether all members have joined, have the same node list, and no command may change that. */
bool sim_operator_is_membership_settled(void);

/* Returns the members that cannot catch up by themselves. */
unsigned sim_operator_find_members_to_join(void);

/* Runs `node replace` on a member, and the join on `machine`. Returns 0 or a negative errno. */
int sim_operator_rejoin(struct sim_machine *machine);

/* Discards a member's local edits, and deletes the saved ones. */
void sim_operator_clean_up(struct sim_machine *machine);

#endif
