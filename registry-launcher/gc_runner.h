/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_runner - runs the garbage collector regha-gc in a registry's environment, one process at a
 * time.
 *
 * regha-gc gets the user, arguments and environment that the registry's next start would use. It
 * communicates with reghad over the socket that reghad attached to its request. If the start fails,
 * reghad sees EOF on that socket.
 */
#ifndef REGISTRY_LAUNCHER_GC_RUNNER_H
#define REGISTRY_LAUNCHER_GC_RUNNER_H

#include "registry-launcher/instance_state.h"
#include "registry-launcher/spawn/program_runner.h"

struct registry_gc_runner {
    /*
     * Two slots, because the previous regha-gc process may not be reaped yet when the next starts.
     */
    struct registry_program_runner runners[2];
    char name[REGISTRY_NAME_BYTES]; /* Name of the registry. */
};

void registry_gc_runner_init(struct registry_gc_runner *gc_runner, struct loop *loop);
void registry_gc_runner_fini(struct registry_gc_runner *gc_runner);

/*
 * Starts regha-gc for the registry `instance`, with `socket` as its connection to reghad. The
 * caller keeps ownership of `socket`.
 */
void registry_gc_runner_start(struct registry_gc_runner *gc_runner,
                              struct registry_instance *instance, int socket, struct monotime now);

#endif
