/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instance - one registry of this host, kept as its goal says.
 *
 * supervise owns the instances and hands each its goal and its bundle. An instance feeds its state
 * machine (fsm, pure) with what happens, and does what that answers. The parts that it owns:
 *
 * - files: reads the registry's configuration as its user, so that reghad knows it;
 * - bundle: which bundle it is started from, put in a folder where the registry reads it;
 * - port: whether the port is free, and whose it is if not;
 * - pair or unit: the processes, as children of the launcher or as units of systemd.
 *
 * Each of them may have to wait, and then calls back; the instance goes on with the start from
 * there. Its state goes into `status`, for reghad, and into `saved`, for the next launcher, which
 * adopts the registry if this one is killed.
 */
#ifndef REGISTRY_LAUNCHER_INSTANCE_H
#define REGISTRY_LAUNCHER_INSTANCE_H

#include "registry-launcher/instance_state.h"

/* Memory of the caller; `goal` names it and makes sense. Nothing is started. */
void registry_instance_init(struct registry_instance *instance,
                            const struct registry_context *context,
                            const struct registry_goal *goal);

/* `first`: of a new sender, whose restart serial restarts nothing. */
void registry_instance_set_goal(struct registry_instance *instance,
                                const struct registry_goal *goal, bool is_first,
                                struct monotime now);

/* A bundle that a goal names, or will; takes the descriptor. */
void registry_instance_receive_bundle(struct registry_instance *instance,
                                      const struct registry_bundle *bundle, int fd,
                                      struct monotime now);

/* It is not in the set any more: stop it. */
void registry_instance_drop(struct registry_instance *instance, struct monotime now);

/* Go on with what the launcher before this one has saved; the goal is that of init. */
void registry_instance_adopt(struct registry_instance *instance,
                             const struct registry_state_file *saved, struct monotime now);

/* Once a second. */
void registry_instance_tick(struct registry_instance *instance, struct monotime now);

/* Stopped, with nothing left to reap. */
bool registry_instance_is_idle(const struct registry_instance *instance);

/* Forget it; a process it has runs on. */
void registry_instance_fini(struct registry_instance *instance);

#endif
