/* SPDX-License-Identifier: GPL-2.0-or-later */
/* goals - the connection to reghad: receives goals and reports states. */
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
    struct channel_peer
        *reghad_connection; /* The last connection that sent goals; NULL if it has closed. */
    struct loop_timer report_timer; /* Reports the counters once a second. */
    bool stopping;                  /* New goals are ignored. */
    /* Called after a set of goals has been applied. */
    void (*on_applied)(void *owner, struct monotime now);
    void *owner;
};

struct vrrp_goals_access {
    const char *path;
    uid_t user;  /* May connect, in addition to root and this process's own user. */
    gid_t group; /* Group that owns the socket. */
};

/*
 * The caller sets `routers`, `peers`, `applied` and `owner` first. Returns 0, or a negative errno
 * and `err`.
 */
int vrrp_goals_open(struct vrrp_goals *goals, const struct vrrp_goals_access *socket_access,
                    struct err *err);
void vrrp_goals_close(struct vrrp_goals *goals);

/* Reports what has changed since the last call. */
void vrrp_goals_report(struct vrrp_goals *goals);

#endif
