/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_client - sends goals to regha-net and receives its states.
 *
 * Goals that change during a pass of the event loop are sent at the end of the pass. An empty set
 * is sent once a second as a keepalive; after 3 s without one, regha-net lets the addresses expire.
 * The same timer runs the address conflict check (vrrp/conflict/conflicts).
 */
#ifndef VRRP_NET_CLIENT_H
#define VRRP_NET_CLIENT_H

#include "base/ipc/channel.h"
#include "vrrp/conflict/conflicts.h"

struct vrrp_net_client {
    struct vrrp_routers *routers;
    struct vrrp_conflicts conflicts;
    struct channel_client *channel;
    struct loop_timer keepalive_timer;
    struct monotime last_keepalive; /* When the keepalive timer last ran. */
};

/* `server_user` is the user that regha-net runs as. Returns 0, or a negative errno and `err`. */
int vrrp_net_client_open(struct vrrp_net_client *client, struct vrrp_routers *routers,
                         const char *path, uid_t server_user, struct err *err);
void vrrp_net_client_close(struct vrrp_net_client *client);

/* Sends the goals that have changed. */
void vrrp_net_client_flush(struct vrrp_net_client *client);

#endif
