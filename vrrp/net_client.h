/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_client - sends goals to regha-net, and takes its states.
 *
 * Goals that change during a pass of the loop leave at its end. An empty set each second is a sign of life:
 * without one for 3 s regha-net lets the addresses end. In the same second vrrp/conflicts looks for other
 * hosts with these addresses.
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
    struct monotime last_keepalive; /* when it last ran */
};

/* `server_user`: the user of regha-net. Returns 0, or a negative errno and `err`. */
int vrrp_net_client_open(struct vrrp_net_client *client, struct vrrp_routers *routers,
                         const char *path, uid_t server_user, struct err *err);
void vrrp_net_client_close(struct vrrp_net_client *client);

/* Send the goals that have changed. */
void vrrp_net_client_flush(struct vrrp_net_client *client);

#endif
