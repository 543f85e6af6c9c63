/* SPDX-License-Identifier: GPL-2.0-or-later */
/* goals - the connection to reghad: takes goals, reports states. */
#ifndef VRRP_GOALS_H
#define VRRP_GOALS_H

#include "base/ipc/channel.h"
#include "vrrp/peers/peers.h"
#include "vrrp/share/ring.h"

struct vrrp_goals {
    struct vrrp_routers *routers;
    struct vrrp_peers *peers;
    struct vrrp_ring ring;
    struct channel_server *channel;
    struct channel_peer *reghad; /* the last one that sent goals; NULL: it is gone */
    struct loop_timer tick;      /* counters, each second */
    bool stopping;               /* goals are no longer taken */
    void (*applied)(void *owner, struct monotime now); /* a set of goals has been applied */
    void *owner;
};

struct vrrp_goals_access {
    const char *path;
    uid_t user;  /* who may connect, besides root and the user of this process */
    gid_t group; /* of the socket */
};

/* `routers`, `peers`, `applied` and `owner` are set by the caller before. Returns 0, or a negative
 * errno and `err`. */
int vrrp_goals_open(struct vrrp_goals *goals, const struct vrrp_goals_access *door,
                    struct err *err);
void vrrp_goals_close(struct vrrp_goals *goals);

/* Report what changed since the last time. */
void vrrp_goals_report(struct vrrp_goals *goals);

#endif
