/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inert - checks whether a registry process has stopped running, as opposed to being slow.
 *
 * A process is inert if connections wait at its own listening socket, and yet none of its threads
 * runs, waits for a CPU or waits for a disk. A registry that waits for its storage still accepts
 * connections, and one that is short of CPU time or memory has a waiting thread. A wrapper script or
 * a container engine does not own the socket, so it never counts as inert.
 *
 * The check runs in a helper process, because only the registry's user can list its sockets.
 */
#ifndef REGISTRY_LAUNCHER_INERT_H
#define REGISTRY_LAUNCHER_INERT_H

#include "registry-launcher/context.h"
#include "registry-launcher/params.h"
#include "registry-launcher/spawn/helper_process.h"

struct registry_inert_check {
    void *owner;
    void (*on_inert)(void *owner, pid_t pid, struct monotime now);
    struct registry_helper_process helper;
    pid_t pid;
    uint16_t port;
};

void registry_inert_check_init(struct registry_inert_check *check, struct loop *loop, void *owner);

/* Starts a check unless one is running. If it is impossible or fails, nothing is reported. */
void registry_inert_check_start(struct registry_inert_check *check,
                                const struct registry_launcher_context *context,
                                const struct registry_params *params, pid_t pid,
                                struct monotime now);

#endif
