/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * collector - runs regha-gc in the place of a registry's program, one at a time.
 *
 * It gets the user, arguments and environment of the registry's next start, and talks to reghad over
 * the socket that came with the goal. reghad learns of a failed start by the end of that socket.
 */
#ifndef REGISTRY_LAUNCHER_COLLECTOR_H
#define REGISTRY_LAUNCHER_COLLECTOR_H

#include "registry-launcher/instance_state.h"
#include "registry-launcher/spawn/runner.h"

struct registry_collector {
    struct registry_runner runners[2]; /* the former collector may not be reaped yet */
    char name[REGISTRY_NAME_BYTES];    /* of the registry */
};

void registry_collector_init(struct registry_collector *collector, struct loop *loop);
void registry_collector_fini(struct registry_collector *collector);

/* `socket` stays the caller's. */
void registry_collector_start(struct registry_collector *collector,
                              struct registry_instance *instance, int socket, struct monotime now);

#endif
