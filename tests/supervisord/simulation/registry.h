/* SPDX-License-Identifier: GPL-2.0-or-later */
/* registry - stands for regha-launcher and the registry, which survive a restart of reghad. */
#ifndef TESTS_SIMULATION_REGISTRY_H
#define TESTS_SIMULATION_REGISTRY_H

#include "tests/supervisord/simulation/daemon.h"

/* Starts or restarts the registry if reghad wants that. */
void sim_registry_reconcile(struct sim_daemon *daemon);
void sim_registry_stop(const struct sim_machine *machine);

const struct registry_status *sim_registry_get_status(const struct sim_machine *machine);

/* Returns the config.yml with which the registry serves, or "". */
const char *sim_registry_get_config(const struct sim_machine *machine);

#endif
