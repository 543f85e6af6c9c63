/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/program - sets up the user, output and environment of a registry and executes it.
 *
 * This code runs in the launcher's forked child, or in the registry's systemd unit (regha-launcher
 * --exec NAME). The registry is therefore confined in the same way with both backends.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_PROGRAM_H
#define REGISTRY_LAUNCHER_BACKEND_PROGRAM_H

#include "registry-launcher/backend/backend.h"

/* Why the registry could not be executed. The child sends this struct in a single write. */
struct registry_program_exec_failure {
    enum registry_exit_cause cause;
    char detail[REGISTRY_BACKEND_DETAIL_BYTES];
};

/*
 * Executes the registry if the allowlist permits it. `keep_standard_streams` means that the unit
 * has already set up stdout and stderr. Returns only on failure.
 */
void registry_program_exec(const struct registry_backend_start_params *start_params,
                           bool keep_standard_streams,
                           struct registry_program_exec_failure *ret_failure);

/*
 * Executes `path` with the registry's arguments and environment. Call this as the registry's user.
 * Returns only on failure.
 */
void registry_program_exec_with_registry_env(
    const struct registry_backend_start_params *start_params, const char *path, struct err *err);

/* Returns true if the allowlist permits argv[0]; otherwise fills in `ret_failure`. */
bool registry_program_is_allowed(const struct registry_backend_start_params *start_params,
                                 struct registry_program_exec_failure *ret_failure);

#endif
