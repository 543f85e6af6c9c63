/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_client - sends the desired address state to regha-net and receives the actual state.
 *
 * Changes are sent at the end of the event loop iteration. An empty update is sent once a second as
 * a keepalive; after 3 s without one, regha-net lets the addresses expire. The keepalive timer also
 * runs the address conflict check, vrrp_conflicts_check().
 */
#ifndef VRRP_NET_CLIENT_H
#define VRRP_NET_CLIENT_H

#include "base/ipc/channel.h"
#include "vrrp/conflict/conflicts.h"

struct vrrp_net_client {
    struct vrrp_routers *routers;
    struct vrrp_conflict_monitor conflicts;
    struct channel_client *channel;
    struct loop_timer keepalive_timer;
    struct monotime last_keepalive_at; /* When the keepalive timer last ran. */
};

/*
 * Connects to regha-net at `path`. `server_uid` is the user that regha-net must run as. Returns 0,
 * or a negative errno with the reason in `err`.
 */
int vrrp_net_client_open(struct vrrp_net_client *client, struct vrrp_routers *routers,
                         const char *path, uid_t server_uid, struct err *err);
void vrrp_net_client_close(struct vrrp_net_client *client);

/* Sends regha-net the desired address state of each router for which it has changed. */
void vrrp_net_client_flush(struct vrrp_net_client *client);

#endif
