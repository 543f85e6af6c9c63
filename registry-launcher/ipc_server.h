/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_server - the launcher's socket server: receives the desired state from reghad and
 * sends status reports.
 */
#ifndef REGISTRY_LAUNCHER_IPC_SERVER_H
#define REGISTRY_LAUNCHER_IPC_SERVER_H

#include "base/ipc/channel.h"
#include "registry-launcher/jobs/exec_probes.h"
#include "registry-launcher/jobs/hooks.h"
#include "registry-launcher/supervisor.h"

struct registry_ipc_server;

struct registry_ipc_server_params {
    const char *socket_path; /* Path of the socket. */
    uid_t allowed_uid; /* User that may connect, in addition to root and the launcher's user. */
    gid_t socket_gid;  /* Group that owns the socket. */
    /* Subsystems to which the received desired state is dispatched. */
    struct registry_supervisor *supervisor;
    struct registry_hooks *hooks;
    struct registry_exec_probes *exec_probes;
};

int registry_ipc_server_open(struct loop *loop, const struct registry_ipc_server_params *params,
                             struct registry_ipc_server **ret_ipc_server, struct err *err);
void registry_ipc_server_close(struct registry_ipc_server *ipc_server);

/* Sends a message to all connected clients. `fd` is attached unless it is -1. */
void registry_ipc_server_broadcast(struct registry_ipc_server *ipc_server,
                                   const struct wire_layout *layout, const void *value, int fd);

#endif
