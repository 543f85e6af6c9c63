/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc/channel - exchanges goals and states between the processes of one host, over SOCK_SEQPACKET.
 *
 * A goal is a desired state. The process that implements goals is the server, and the process that
 * sends them is the client: reghad is a client of regha-vrrp, regha-net and regha-launcher, and
 * regha-vrrp is a client of regha-net.
 *
 * A channel_server creates a channel_peer for each connection. A new peer first receives a snapshot
 * of the complete state: connected() writes it with channel_send(), and the channel appends a
 * "snapshot end" message. Later states go to all peers with channel_broadcast().
 *
 * A channel_client connects and reconnects automatically. Once the snapshot has arrived, ready() is
 * called and goals may be sent: one message per object with channel_client_send_goal(), then
 * channel_client_commit(). The server collects them and passes them to goals_received() as one set,
 * which replaces the previous set or, if `partial`, only the objects that it names.
 *
 * Neither side blocks. A peer that reads too slowly is disconnected and gets a new snapshot when it
 * reconnects. Each side verifies the other's user, and a user's new connection replaces its old
 * one. All callbacks run in the event loop.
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

/* One decoded message; valid only during the callback. */
struct channel_message {
    const struct wire_layout *layout;
    const void *value; /* A struct of layout->struct_bytes. */
    /* Descriptor passed with the message, or -1. It is closed unless channel_take_fd() takes it. */
    int fd;
};

int channel_take_fd(struct channel_message *message);

/* The goals of one set; valid only during the callback. */
struct channel_goals {
    struct channel_message *messages;
    size_t count;
    bool is_partial;
};

struct channel_server;
struct channel_peer; /* One connection of a server. */

struct channel_server_params {
    const char *path;
    /* Users who may connect, in addition to root and our own user. */
    uid_t users[CHANNEL_USERS_MAX];
    size_t user_count;
    gid_t group; /* Group of the socket, whose mode is 0660; (gid_t)-1 means our own. */
    /* NULL-terminated list of the messages that a peer may send. */
    const struct wire_layout *const *goal_layouts;
    void *owner;
    /* Must send the snapshot with channel_send(); the channel sends the end marker. */
    void (*on_connected)(void *owner, struct channel_peer *peer);
    /*
     * Receives a complete set of goals. An invalid set is never delivered; its peer is
     * disconnected.
     */
    void (*on_goals_received)(void *owner, struct channel_peer *peer,
                              const struct channel_goals *goals, struct monotime now);
    void (*closed)(void *owner, struct channel_peer *peer, struct monotime now);
};

int channel_server_open(struct loop *loop, const struct channel_server_params *params,
                        struct channel_server **ret_server, struct err *err);
void channel_server_close(struct channel_server *server); /* Removes the socket. Accepts NULL. */

uid_t channel_peer_user(const struct channel_peer *peer);
size_t channel_server_peer_count(const struct channel_server *server);

/*
 * Send a state to one peer, or to all. `fd` (or -1) is passed along; the caller keeps ownership. A
 * peer that reads too slowly is disconnected and gets a new snapshot when it reconnects. Returns 0
 * or a negative errno.
 */
int channel_send(struct channel_peer *peer, const struct wire_layout *layout, const void *value,
                 int fd);
void channel_broadcast(struct channel_server *server, const struct wire_layout *layout,
                       const void *value);

struct channel_client;

struct channel_client_params {
    const char *path;
    uid_t server_user; /* The server must run as this user or as root. */
    /* NULL-terminated list of the messages that the server may send. */
    const struct wire_layout *const *state_layouts;
    void *owner;
    void (*received)(void *owner, struct channel_message *state, struct monotime now);
    /* Called when the snapshot is complete; goals may be sent from then on. */
    void (*ready)(void *owner, struct monotime now);
    void (*lost)(void *owner, struct monotime now);
};

/*
 * Connects immediately, and retries with a backoff from 20 ms to 1 s that resets once a connection
 * has lasted 1 s. Returns 0 or a negative errno.
 */
int channel_client_open(struct loop *loop, const struct channel_client_params *params,
                        struct channel_client **ret_client, struct err *err);
void channel_client_close(struct channel_client *client);

bool channel_client_is_ready(const struct channel_client *client);

/*
 * Sends one goal of a set, with `fd` (or -1; the caller keeps ownership). Finish the set with
 * channel_client_commit(). Returns -ENOTCONN if not ready; send the goals again after ready().
 */
int channel_client_send_goal_fd(struct channel_client *client, const struct wire_layout *layout,
                                const void *goal, int fd);
static inline int channel_client_send_goal(struct channel_client *client,
                                           const struct wire_layout *layout, const void *goal)
{
    return channel_client_send_goal_fd(client, layout, goal, -1);
}
int channel_client_commit(struct channel_client *client, bool is_partial);

#endif
