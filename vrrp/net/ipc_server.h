/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_server - regha-net's IPC server: receives desired state and sends status messages.
 *
 * regha-vrrp, root and regha-net's own user may request addresses. reghad receives all status
 * messages, and may control the circuit breaker, the load-balanced ports and the delaying of new
 * connections (SYN hold). The last client that requested addresses is monitored: if it disconnects
 * or stops sending keepalives, the addresses expire at the end of their lifetime.
 */
#ifndef VRRP_NET_IPC_SERVER_H
#define VRRP_NET_IPC_SERVER_H

#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"
#include "base/os/systemd_notify.h"

struct net_ipc_server;

struct net_ipc_server_params {
    const char *socket_path;
    uid_t vrrp_uid;
    uid_t reghad_uid;
    gid_t group;
    struct systemd_notifier *systemd_notifier;
};

int net_ipc_server_open(struct loop *loop, const struct net_ipc_server_params *params,
                        struct monotime now, struct net_ipc_server **ret_server, struct err *err);

/* Removes the addresses and rules for an orderly shutdown, except those of allowed_networks. */
void net_ipc_server_stop(struct net_ipc_server *server, struct monotime now);
void net_ipc_server_close(struct net_ipc_server *server); /* Accepts NULL. */

#endif
