/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exec_probes - runs the commands of exec probes: once for each attempt that reghad asks for.
 *
 * One at a time per probe, with its deadline; an attempt that is asked for meanwhile follows, and
 * of several the newest. Nothing is kept over a restart: the next attempt comes soon.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_EXEC_PROBES_H
#define REGISTRY_LAUNCHER_JOBS_EXEC_PROBES_H

#include "registry-launcher/context.h"

struct registry_exec_probes;

/* Returns 0 or a negative errno. */
int registry_exec_probes_new(const struct registry_context *context,
                             struct registry_exec_probes **ret_probes, struct err *err);
void registry_exec_probes_free(struct registry_exec_probes *probes);

/* The attempts; unless `partial`, a probe that is not in it is forgotten. */
void registry_exec_probes_set_goals(struct registry_exec_probes *probes,
                                    const struct registry_exec_goal *const *goals, size_t count,
                                    bool partial, struct monotime now);

#endif
