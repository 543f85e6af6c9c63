/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hooks - runs the operator's programs when a virtual router or a registry has changed its state.
 *
 * reghad sends a goal for each of them with its state, and a list of programs. A state that is
 * another one than the last one told is a change. For each virtual router or registry the programs
 * run one after the other (hook_queue), as the users that root's policy names, each with a
 * deadline; the next failover does not wait for them, only the launcher's own end does. A change
 * that was told to all programs is noted in the launcher's folder, so that the next launcher does
 * not tell it again.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_HOOKS_H
#define REGISTRY_LAUNCHER_JOBS_HOOKS_H

#include "registry-launcher/context.h"

struct registry_hooks;

/* Returns 0 or a negative errno. */
int registry_hooks_new(const struct registry_context *context, struct registry_hooks **ret_hooks,
                       struct err *err);
void registry_hooks_free(struct registry_hooks *hooks);

/* The states now; unless `partial`, the programs of one that is not among them are told STOP. */
void registry_hooks_set_goals(struct registry_hooks *hooks,
                              const struct registry_hook_goal *const *goals, size_t count,
                              bool partial, struct monotime now);

/* Tell all programs STOP. */
void registry_hooks_stop(struct registry_hooks *hooks, struct monotime now);

bool registry_hooks_are_idle(const struct registry_hooks *hooks);

/* One after the other, from 0; NULL after the last. */
const struct registry_hook_status *registry_hooks_status(const struct registry_hooks *hooks,
                                                         size_t i);

#endif
