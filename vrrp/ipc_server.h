/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_server - the IPC server for reghad: receives the desired state and reports the
 * actual state.
 */
#ifndef VRRP_IPC_SERVER_H
#define VRRP_IPC_SERVER_H

#include "base/ipc/channel.h"
#include "vrrp/lb/forwarding_ring.h"
#include "vrrp/peers/peers.h"

struct vrrp_ipc_server {
    struct vrrp_routers *routers;
    struct vrrp_peers *peers;
    struct vrrp_forwarding_ring forwarding_ring;
    struct channel_server *channel;
    /* The connection that last sent desired state; NULL if it has closed. */
    struct channel_peer *reghad_connection;
    struct loop_timer report_timer; /* Sends the counters to reghad once a second. */
    bool is_stopping; /* The process is shutting down and ignores new desired state. */
    /* Called after an update of the desired state from reghad has been applied. */
    void (*on_desired_states_applied)(void *owner, struct monotime now);
    void *owner;
};

struct vrrp_ipc_socket_params {
    const char *path;
    /* User that may connect to the socket, in addition to root and this process's own user. */
    uid_t allowed_uid;
    gid_t group; /* Group that owns the socket. */
};

/*
 * Opens the IPC socket for reghad. The caller must first set `routers`, `peers`,
 * `on_desired_states_applied` and `owner`. Returns 0, or a negative errno with the reason in `err`.
 */
int vrrp_ipc_server_open(struct vrrp_ipc_server *server,
                         const struct vrrp_ipc_socket_params *socket_params, struct err *err);
void vrrp_ipc_server_close(struct vrrp_ipc_server *server);

/* Sends reghad the router and peer states that have changed since the last call. */
void vrrp_ipc_server_report_changes(struct vrrp_ipc_server *server);

#endif
