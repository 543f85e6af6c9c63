/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * commands - runs a regha-admin command on a simulated machine and waits for its result.
 *
 * Each returns the command's result, or -EINTR if it was killed or the machine is off.
 */
#ifndef TESTS_SIMULATION_COMMANDS_H
#define TESTS_SIMULATION_COMMANDS_H

#include "tests/supervisord/simulation/config.h"

/* Runs `reghactl LINE`, where LINE begins with apply, node, key or init. */
__attribute__((format(printf, 2, 3))) int sim_commands_run(struct sim_machine *machine,
                                                           const char *format, ...);

/* Adds a mark to a file, as `user add` adds a line. */
int sim_commands_change(struct sim_machine *machine, enum sim_file file);
int sim_commands_break_registry(struct sim_machine *machine);

/* Makes `node` a witness, or an ordinary node again. */
int sim_commands_change_role(struct sim_machine *machine, const struct sim_machine *node);

/* Commits no edit, as `user remove` does for a user whom the node does not know. */
int sim_commands_change_nothing(struct sim_machine *machine);

/* Writes a join file on `source`, and runs `setup --join` with it on `machine`. */
int sim_commands_join(struct sim_machine *machine, struct sim_machine *source);

/* The error message of the command that ended last. */
const char *sim_commands_get_last_error(void);

#endif
