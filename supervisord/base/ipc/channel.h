/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channel - goals and states between the processes of one host, over SOCK_SEQPACKET.
 *
 * The process that carries something out is the server, the one that wants it the client: reghad is
 * a client of regha-vrrp, regha-net and regha-launcher, regha-vrrp one of regha-net.
 *
 * A channel_server belongs to the process that opens it, and makes a channel_peer for each
 * connection. To a new one it first sends its whole state: connected() writes it with
 * channel_send(), and the channel ends it with the message "snapshot end". Later states go to all
 * peers with channel_broadcast(). A channel_client connects by itself, again and again. When the
 * snapshot has come, ready() is called, and goals may be sent: one message for each object with
 * channel_client_want(), then channel_client_end(). The server collects them and hands them over as
 * one set in wanted(); it replaces the former set, or, if `partial`, only the objects that it
 * names.
 *
 * Nobody waits: a peer that reads too slowly is cut, and gets a new snapshot when it is back. Both
 * sides check the other one's user. A new connection of a user replaces its old one. All callbacks
 * run in the loop.
 */
#ifndef SUPERVISORD_BASE_IPC_CHANNEL_H
#define SUPERVISORD_BASE_IPC_CHANNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/ipc/wire.h"
#include "base/loop.h"

#define CHANNEL_USERS_MAX 4

/* One decoded message; lives during the callback. */
struct channel_message {
    const struct wire_layout *layout;
    const void *value; /* of layout->struct_bytes */
    int fd;            /* that came along, or -1; closed unless channel_take_fd() takes it */
};

int channel_take_fd(struct channel_message *message);

/* The goals of one set; lives during the callback. */
struct channel_goals {
    struct channel_message *messages;
    size_t count;
    bool partial;
};

struct channel_server;
struct channel_peer; /* one connection of a server */

struct channel_server_params {
    const char *path;
    uid_t users[CHANNEL_USERS_MAX]; /* who may connect, besides root and ourselves */
    size_t user_count;
    gid_t group;                            /* the socket's; (gid_t)-1: ours. Its mode is 0660 */
    const struct wire_layout *const *goals; /* what a peer may send; ended by NULL */
    void *owner;
    /* Send the snapshot here with channel_send(); the end is sent by the channel. */
    void (*connected)(void *owner, struct channel_peer *peer);
    /* A complete set of goals. A set with an error in it never comes here: its peer is cut. */
    void (*goals_received)(void *owner, struct channel_peer *peer,
                           const struct channel_goals *goals, struct monotime now);
    void (*closed)(void *owner, struct channel_peer *peer, struct monotime now);
};

int channel_server_open(struct loop *loop, const struct channel_server_params *params,
                        struct channel_server **ret_server, struct err *err);
void channel_server_close(struct channel_server *server); /* NULL is fine; removes the socket */

uid_t channel_peer_user(const struct channel_peer *peer);
size_t channel_server_peer_count(const struct channel_server *server);

/*
 * Send a state to one, or to all. `fd` (or -1) is passed along and stays the caller's. A peer that
 * reads too slowly is cut: it gets a fresh snapshot when it is back. Returns 0 or a negative errno.
 */
int channel_send(struct channel_peer *peer, const struct wire_layout *layout, const void *value,
                 int fd);
void channel_broadcast(struct channel_server *server, const struct wire_layout *layout,
                       const void *value);

struct channel_client;

struct channel_client_params {
    const char *path;
    uid_t server_user;                       /* who must be at the other end (or root) */
    const struct wire_layout *const *states; /* what the server may send; ended by NULL */
    void *owner;
    void (*received)(void *owner, struct channel_message *state, struct monotime now);
    /* The snapshot is complete: goals may be sent from here on. */
    void (*ready)(void *owner, struct monotime now);
    void (*lost)(void *owner, struct monotime now);
};

/*
 * Connects by itself, at once, and then ever more seldom, from 20 ms to 1 s, until a connection has
 * lasted for 1 s. Returns 0 or a negative errno.
 */
int channel_client_open(struct loop *loop, const struct channel_client_params *params,
                        struct channel_client **ret_client, struct err *err);
void channel_client_close(struct channel_client *client);

bool channel_client_is_ready(const struct channel_client *client);

/*
 * Send one goal of the set, with `fd` (or -1; stays the caller's), then end it. -ENOTCONN: not
 * ready; it is sent again after ready().
 */
int channel_client_send_goal_fd(struct channel_client *client, const struct wire_layout *layout,
                                const void *goal, int fd);
static inline int channel_client_send_goal(struct channel_client *client,
                                           const struct wire_layout *layout, const void *goal)
{
    return channel_client_send_goal_fd(client, layout, goal, -1);
}
int channel_client_commit(struct channel_client *client, bool partial);

#endif
