/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jobs/hooks - runs the operator's programs when a virtual router or registry changes state.
 *
 * For each virtual router and registry, reghad sends the current state and a list of programs. If
 * the state has changed, the programs run in sequence (see hook_queue.h), each with a timeout and
 * as the user that the allowlist names. A failover never waits for hooks; only the launcher's
 * shutdown does. Once all programs have run, the change is recorded in a marker file so that a
 * restarted launcher does not run them again.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_HOOKS_H
#define REGISTRY_LAUNCHER_JOBS_HOOKS_H

#include "registry-launcher/context.h"

/* The owner zeroes the struct and sets `context`. */
struct registry_hooks {
    const struct registry_launcher_context *context;
    struct hook *hooks[REGISTRY_HOOKS_MAX];
    size_t count;
};

void registry_hooks_fini(struct registry_hooks *hooks);

/*
 * Runs the hook programs for the states that reghad reports in `desired_states`, which has one
 * entry per virtual router or registry. Unless `is_partial_update` is set, hooks that are not
 * listed run once more with the state STOP and are then removed.
 */
void registry_hooks_set_desired_states(
    struct registry_hooks *hooks, const struct registry_hook_desired_state *const *desired_states,
    size_t count, bool is_partial_update, struct monotime now);

/* Runs all hooks with the state STOP. */
void registry_hooks_run_for_stop_state(struct registry_hooks *hooks, struct monotime now);

bool registry_hooks_are_idle(const struct registry_hooks *hooks);

/* Returns the status of the hook at index `i`, or NULL past the last one. */
const struct registry_hook_status *registry_hooks_get_status(const struct registry_hooks *hooks,
                                                             size_t i);

#endif
