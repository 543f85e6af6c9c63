/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * goals - the launcher's side of the channel to reghad: takes its goals, reports what goes on.
 */
#ifndef REGISTRY_LAUNCHER_GOALS_H
#define REGISTRY_LAUNCHER_GOALS_H

#include "base/ipc/channel.h"
#include "registry-launcher/jobs/exec_probes.h"
#include "registry-launcher/jobs/hooks.h"
#include "registry-launcher/supervise.h"

struct registry_goals;

struct registry_goals_params {
    const char *path; /* of the socket */
    uid_t user;       /* may connect, besides root and the launcher's own */
    gid_t group;      /* of the socket */
    /* To these the goals go. */
    struct registry_supervise *supervise;
    struct registry_hooks *hooks;
    struct registry_exec_probes *exec_probes;
};

int registry_goals_open(struct loop *loop, const struct registry_goals_params *params,
                        struct registry_goals **ret_goals, struct err *err);
void registry_goals_close(struct registry_goals *goals);

/* To everyone connected, with `fd` or -1. */
void registry_goals_broadcast(struct registry_goals *goals, const struct wire_layout *layout,
                              const void *value, int fd);

#endif
