/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jobs/exec_probes - runs the command of an exec probe once for each attempt that reghad requests.
 *
 * Each probe runs one command at a time, with a timeout. If further attempts are requested
 * meanwhile, only the newest one runs afterward. No state survives a restart, because the next
 * attempt follows soon.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_EXEC_PROBES_H
#define REGISTRY_LAUNCHER_JOBS_EXEC_PROBES_H

#include "registry-launcher/context.h"

/* The owner zeroes the struct and sets `context`. */
struct registry_exec_probes {
    const struct registry_launcher_context *context;
    struct probe_command *probe_commands[REGISTRY_EXEC_PROBES_MAX];
    size_t count;
};

void registry_exec_probes_fini(struct registry_exec_probes *probes);

/*
 * Runs the probe attempts that reghad requests. `desired_states` holds the desired state of each
 * probe. Unless `is_partial_update` is set, probes that are not listed are removed.
 */
void registry_exec_probes_set_desired_states(
    struct registry_exec_probes *probes,
    const struct registry_exec_probe_desired_state *const *desired_states, size_t count,
    bool is_partial_update, struct monotime now);

#endif
