/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc/channel - exchanges desired and actual state between the processes of one host, over
 * SOCK_SEQPACKET.
 *
 * The client sends the desired state. The server
 * implements it and reports the actual state. reghad is a client of regha-vrrp, regha-net and
 * regha-launcher, and regha-vrrp is a client of regha-net.
 *
 * A channel_server creates a channel_peer for each connection. A new client first receives a
 * snapshot of the complete state: on_connected() writes it with channel_send(), and the channel
 * appends a "snapshot end" message. Later changes go to all clients with channel_broadcast().
 *
 * A channel_client connects and reconnects automatically. Once the snapshot has arrived, on_ready()
 * is called. The client then sends one message per object with channel_client_send_desired_state(),
 * followed by channel_client_commit_desired_states(). The server passes the messages to
 * on_desired_state_received() as one set. That set replaces the previous one or, if `is_partial` is
 * set, only the objects that it names.
 *
 * Neither side blocks. A client that reads too slowly is disconnected and gets a new snapshot when
 * it reconnects. Each side verifies the other's user, and a user's new connection replaces its old
 * one. All callbacks run in the event loop.
 */
#ifndef SUPERVISORD_BASE_IPC_CHANNEL_H
#define SUPERVISORD_BASE_IPC_CHANNEL_H

#include <stddef.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/ipc/wire.h"
#include "base/loop.h"

#define CHANNEL_ALLOWED_UIDS_MAX 4

/* One decoded message; valid only during the callback. */
struct channel_message {
    const struct wire_layout *layout;
    const void *value; /* The decoded struct; its size is layout->struct_bytes. */
    /*
     * Descriptor passed with the message, or -1. The channel closes it after the callback, unless
     * the callback calls channel_take_fd().
     */
    int fd;
};

int channel_take_fd(struct channel_message *message);

/*
 * The desired-state messages that a client sent before one call of
 * channel_client_commit_desired_states(); valid only during the callback.
 */
struct channel_desired_state {
    struct channel_message *messages;
    size_t count;
    bool is_partial;
};

struct channel_server;
struct channel_peer; /* A server's connection to one client. */

struct channel_server_params {
    const char *path;
    /* Users who may connect, in addition to root and the server's own user. */
    uid_t allowed_uids[CHANNEL_ALLOWED_UIDS_MAX];
    size_t allowed_uid_count;
    /* Group of the socket, whose mode is 0660; (gid_t)-1 means the server's own group. */
    gid_t group;
    /* NULL-terminated list of the message layouts that a client may send. */
    const struct wire_layout *const *desired_state_layouts;
    void *owner;
    /*
     * Called for each new client. It must send the server's complete state with channel_send(); the
     * channel then sends the "snapshot end" message.
     */
    void (*on_connected)(void *owner, struct channel_peer *peer);
    /*
     * Called when a client has sent a complete set of desired-state messages. If any message is
     * invalid, the client is disconnected instead.
     */
    void (*on_desired_state_received)(void *owner, struct channel_peer *peer,
                                      const struct channel_desired_state *desired_states,
                                      struct monotime now);
    void (*on_disconnected)(void *owner, struct channel_peer *peer, struct monotime now);
};

int channel_server_open(struct loop *loop, const struct channel_server_params *params,
                        struct channel_server **ret_server, struct err *err);
void channel_server_close(struct channel_server *server); /* Removes the socket. Accepts NULL. */

uid_t channel_peer_get_uid(const struct channel_peer *peer);
size_t channel_server_count_clients(const struct channel_server *server);

/*
 * channel_send() sends a state message to one client, and channel_broadcast() to all clients. `fd`
 * (or -1) is passed with the message; the caller keeps ownership. A client that reads too slowly is
 * disconnected and receives the complete state when it reconnects. Returns 0 or a negative errno.
 */
int channel_send(struct channel_peer *peer, const struct wire_layout *layout, const void *value,
                 int fd);
void channel_broadcast(struct channel_server *server, const struct wire_layout *layout,
                       const void *value);

struct channel_client;

struct channel_client_params {
    const char *path;
    uid_t server_uid; /* The server must run as this user or as root. */
    /* NULL-terminated list of the message layouts that the server may send. */
    const struct wire_layout *const *actual_state_layouts;
    void *owner;
    void (*on_actual_state_received)(void *owner, struct channel_message *state,
                                     struct monotime now);
    /*
     * Called when the server's initial state has arrived completely. The client may now send its
     * desired state.
     */
    void (*on_ready)(void *owner, struct monotime now);
    void (*on_disconnected)(void *owner, struct monotime now);
};

/*
 * Creates a client that connects immediately and reconnects automatically. The retry delay grows
 * from 20 ms to 1 s, and is reset once a connection has lasted 1 s. Returns 0 or a negative errno.
 */
int channel_client_open(struct loop *loop, const struct channel_client_params *params,
                        struct channel_client **ret_client, struct err *err);
void channel_client_close(struct channel_client *client);

bool channel_client_is_ready(const struct channel_client *client);

/*
 * Sends the desired state of one object, with `fd` (or -1; the caller keeps ownership). Call
 * channel_client_commit_desired_states() after the last object. Returns -ENOTCONN if the client is
 * not ready; in that case send all objects again after the on_ready() callback.
 */
int channel_client_send_desired_state_with_fd(struct channel_client *client,
                                              const struct wire_layout *layout,
                                              const void *desired_state, int fd);
static inline int channel_client_send_desired_state(struct channel_client *client,
                                                    const struct wire_layout *layout,
                                                    const void *desired_state)
{
    return channel_client_send_desired_state_with_fd(client, layout, desired_state, -1);
}
int channel_client_commit_desired_states(struct channel_client *client, bool is_partial);

#endif
