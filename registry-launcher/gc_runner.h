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

#include "registry-launcher/spawn/program_runner.h"
#include "registry-launcher/supervisor.h"

struct registry_gc_runner {
    struct loop *loop;
    const struct registry_supervisor *supervisor;
    /*
     * Two slots, because the previous regha-gc process may not be reaped yet when the next starts.
     */
    struct registry_program_runner runners[2];
    char name[REGISTRY_NAME_BYTES]; /* Name of the registry. */
    /* A request waits while the registry's configuration bundle is being read or written. */
    int waiting_socket; /* -1 if no request waits. */
    struct monotime requested_at;
    struct loop_timer retry_timer;
};

void registry_gc_runner_init(struct registry_gc_runner *gc_runner, struct loop *loop,
                             const struct registry_supervisor *supervisor);
void registry_gc_runner_fini(struct registry_gc_runner *gc_runner);

/*
 * Starts regha-gc for the registry `name`, with `socket` as its connection to reghad. Takes
 * ownership of `socket`.
 */
void registry_gc_runner_start(struct registry_gc_runner *gc_runner, const char *name, int socket,
                              struct monotime now);

#endif
