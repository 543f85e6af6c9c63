/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/channel.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/ipc/wire.h"
#include "base/loop.h"
#include "base/macro.h"
#include "base/net/listener.h"

/*
 * One SOCK_SEQPACKET socket of a channel, with a queue for messages that do not fit in the kernel's
 * buffer.
 *
 * Sending never blocks and never invokes a callback. If the other end is gone or reads too slowly,
 * on_connection_failed() is called later, from the event loop.
 */

/*
 * Limit of the send queue for a slow reader. It is large enough for several copies of the complete
 * state of 255 virtual routers.
 */
#define SEND_QUEUE_BYTES_MAX (4 * 1024 * 1024)

struct queued_message;

struct connection {
    struct loop *loop;
    struct loop_io io; /* The socket; io.fd is -1 while the connection is closed. */
    struct loop_timer disconnect_timer;
    struct queued_message *queue_head;
    struct queued_message **queue_tail;
    size_t queued_bytes;
    bool is_broken;
    bool *was_closed_in_callback;
    void *owner;
    /*
     * Called for each received message. `*fd` is a descriptor passed with the message, or -1. It is
     * closed afterwards unless the callback sets `*fd` to -1.
     */
    void (*on_message)(void *owner, const uint8_t *bytes, size_t length_bytes, int *fd,
                       struct monotime now);
    /* Called when the connection has failed; the callback must close it. */
    void (*on_connection_failed)(void *owner, struct monotime now);
};

/*
 * Maximum number of messages read from one connection per loop iteration, so that other connections
 * are not starved.
 */
#define MESSAGES_PER_WAKEUP_MAX 64

struct queued_message {
    struct queued_message *next;
    int fd;
    size_t length_bytes;
    uint8_t bytes[];
};

union fd_cmsg_buffer {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

/* Builds the Unix socket address for `path`. Returns 0 or -ENAMETOOLONG. */
static int make_socket_address(struct sockaddr_un *ret_address, const char *path)
{
    const size_t length = strlen(path);

    if (length >= sizeof(ret_address->sun_path))
        return -ENAMETOOLONG;
    *ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(ret_address->sun_path, path, length);
    return 0;
}

/* Creates a non-blocking SOCK_SEQPACKET socket. Returns the descriptor, or -1 with errno set. */
static int create_socket(void)
{
    return socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

/* Gets the user of the process at the other end. Returns 0 or a negative errno. */
static int get_peer_uid(int fd, uid_t *ret_uid)
{
    struct ucred credentials;
    socklen_t length = sizeof(credentials);

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &length) < 0)
        return -errno;
    *ret_uid = credentials.uid;
    return 0;
}

static ssize_t send_without_queueing(int socket, const uint8_t *bytes, size_t length_bytes, int fd)
{
    struct iovec iov = {.iov_len = length_bytes};
    union fd_cmsg_buffer control;
    struct msghdr message = {.msg_iov = &iov, .msg_iovlen = 1};

    /*
     * Casts away const: sendmsg(2) does not write to the buffer, but shares struct iovec with
     * recvmsg(2).
     */
    memcpy(&iov.iov_base, &bytes, sizeof(iov.iov_base));
    if (fd >= 0) {
        memset(&control, 0, sizeof(control));
        message.msg_control = &control;
        message.msg_controllen = sizeof(control);
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(header), &fd, sizeof(fd));
    }
    return sendmsg(socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void free_queued_message(struct queued_message *message)
{
    cleanup_close(&message->fd);
    free(message);
}

/*
 * Discards the queue and closes the socket, if it is open. May be called from the connection's own
 * callbacks.
 */
static void connection_close(struct connection *connection)
{
    if (connection->io.fd < 0)
        return;
    loop_io_close(connection->loop, &connection->io);
    loop_timer_cancel(connection->loop, &connection->disconnect_timer);
    while (connection->queue_head) {
        struct queued_message *message = connection->queue_head;
        connection->queue_head = message->next;
        free_queued_message(message);
    }
    if (connection->was_closed_in_callback)
        *connection->was_closed_in_callback = true;
}

/* Marks the connection as broken. on_connection_failed() runs later, from the event loop. */
static void connection_mark_broken(struct connection *connection)
{
    if (connection->is_broken || connection->io.fd < 0)
        return;
    connection->is_broken = true;
    /*
     * Stop watching the socket. The loop is level-triggered, so unread data would keep waking it
     * until the timer closes the connection.
     */
    (void)loop_io_start(connection->loop, &connection->io, 0);
    (void)loop_timer_set(connection->loop, &connection->disconnect_timer, monotime_now());
}

static int enqueue_message(struct connection *connection, const uint8_t *bytes, size_t length_bytes,
                           int fd)
{
    struct queued_message *message;

    if (connection->queued_bytes + length_bytes > SEND_QUEUE_BYTES_MAX)
        return -ENOBUFS;
    message = malloc(sizeof(*message) + length_bytes);
    if (!message)
        return -ENOMEM;
    *message = (struct queued_message){.fd = -1, .length_bytes = length_bytes};
    memcpy(message->bytes, bytes, length_bytes);
    if (fd >= 0) {
        message->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
        if (message->fd < 0) {
            const int r = -errno;
            free(message);
            return r;
        }
    }
    *connection->queue_tail = message;
    connection->queue_tail = &message->next;
    connection->queued_bytes += length_bytes;
    return loop_io_start(connection->loop, &connection->io, LOOP_READ | LOOP_WRITE);
}

/*
 * Sends a message, or queues it if the socket is full. The caller keeps ownership of `fd` (or
 * passes -1). Returns 0 or a negative errno; a send error also triggers on_connection_failed().
 */
static int connection_send(struct connection *connection, const uint8_t *bytes, size_t length_bytes,
                           int fd)
{
    int r = 0;

    if (connection->io.fd < 0 || connection->is_broken)
        return -ENOTCONN;
    if (!connection->queue_head &&
        send_without_queueing(connection->io.fd, bytes, length_bytes, fd) >= 0)
        return 0;
    if (connection->queue_head || errno == EAGAIN || errno == ENOBUFS)
        r = enqueue_message(connection, bytes, length_bytes, fd);
    else
        r = -errno;
    if (r < 0)
        connection_mark_broken(connection);
    return r;
}

static void flush_send_queue(struct connection *connection)
{
    while (connection->queue_head) {
        struct queued_message *message = connection->queue_head;
        if (send_without_queueing(connection->io.fd, message->bytes, message->length_bytes,
                                  message->fd) < 0) {
            if (errno != EAGAIN && errno != ENOBUFS)
                connection_mark_broken(connection);
            return;
        }
        connection->queue_head = message->next;
        connection->queued_bytes -= message->length_bytes;
        free_queued_message(message);
    }
    connection->queue_tail = &connection->queue_head;
    if (loop_io_start(connection->loop, &connection->io, LOOP_READ) < 0)
        connection_mark_broken(connection);
}

/* Returns the descriptor passed with the message, or -1. */
static int extract_passed_fd(struct msghdr *message)
{
    struct cmsghdr *header = CMSG_FIRSTHDR(message);
    int fd = -1;

    if (header && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS &&
        header->cmsg_len == CMSG_LEN(sizeof(int)))
        memcpy(&fd, CMSG_DATA(header), sizeof(fd));
    return fd;
}

/*
 * Receives one message and passes it to the callback. Returns true if the caller should try to
 * receive another.
 */
static bool receive_message(struct connection *connection, struct monotime now)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    struct iovec iov = {bytes, sizeof(bytes)};
    union fd_cmsg_buffer control;
    struct msghdr message = {
        .msg_iov = &iov,
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = sizeof(control),
    };
    const ssize_t length = recvmsg(connection->io.fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    bool was_closed = false;

    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return false;
    int fd = length > 0 ? extract_passed_fd(&message) : -1;
    if (length <= 0 || message.msg_flags & (MSG_TRUNC | MSG_CTRUNC)) {
        cleanup_close(&fd);
        connection_mark_broken(connection);
        return false;
    }
    /* cppcheck-suppress autoVariables ; reset below, or the connection is gone with it */
    connection->was_closed_in_callback = &was_closed;
    connection->on_message(connection->owner, bytes, (size_t)length, &fd, now);
    cleanup_close(&fd);
    if (was_closed)
        return false;
    connection->was_closed_in_callback = NULL;
    return !connection->is_broken;
}

static void handle_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct connection *connection = io->owner;

    if (events & LOOP_WRITE)
        flush_send_queue(connection);
    if (!(events & LOOP_READ))
        return;
    for (int i = 0; i < MESSAGES_PER_WAKEUP_MAX; i++)
        if (!receive_message(connection, now))
            return;
}

static void handle_disconnect_timer(struct loop_timer *timer, struct monotime now)
{
    struct connection *connection = timer->owner;

    connection->on_connection_failed(connection->owner, now);
}

/* Takes ownership of `fd`, even on failure. The caller sets the owner and the callbacks first. */
static int connection_open(struct connection *connection, struct loop *loop, int fd)
{
    connection->loop = loop;
    connection->io =
        (struct loop_io){.name = "channel", .fd = fd, .handler = handle_io, .owner = connection};
    connection->queue_head = NULL;
    connection->queue_tail = &connection->queue_head;
    connection->queued_bytes = 0;
    connection->is_broken = false;
    connection->was_closed_in_callback = NULL;
    loop_timer_init(&connection->disconnect_timer, "channel break", handle_disconnect_timer,
                    connection);
    const int r = loop_io_start(loop, &connection->io, LOOP_READ);
    if (r < 0)
        connection_close(connection);
    return r;
}

#define LISTEN_BACKLOG 16
/*
 * Maximum number of desired-state messages in one set; enough for 255 virtual routers of both
 * address families. A client that sends more is disconnected.
 */
#define DESIRED_STATE_MESSAGES_MAX 1024
#define RECONNECT_INITIAL_DELAY_NS (20 * NS_PER_MS)
#define RECONNECT_MAX_DELAY_NS     (1 * NS_PER_S)
/* Size limit for a decoded message. */
#define DECODED_MESSAGE_BYTES_MAX 8192

struct batch_end_message {
    uint32_t commit_sequence;
    uint16_t count;
    bool is_partial;
};

static const struct wire_field batch_end_fields[] = {
    WIRE_INT_FIELD(batch_end_message, commit_sequence),
    WIRE_INT_FIELD(batch_end_message, count),
    WIRE_BOOL_FIELD(batch_end_message, is_partial),
    WIRE_END_OF_FIELDS,
};

/* The channel's own control messages. Message types below 16 are reserved for them. */
static const struct wire_layout commit_message_layout = {1, 1, sizeof(struct batch_end_message),
                                                         batch_end_fields, "goal end"};
static const struct wire_layout snapshot_end_layout = {2, 1, sizeof(struct batch_end_message),
                                                       batch_end_fields, "snapshot end"};

struct channel_peer {
    struct channel_server *server;
    struct connection connection;
    uid_t user;
    /* Sequence number of the last complete set of desired-state messages from this client. */
    uint32_t commit_sequence;
    struct channel_message desired_states[DESIRED_STATE_MESSAGES_MAX];
    size_t desired_state_count;
    struct channel_peer *next;
};

struct channel_server {
    struct channel_server_params params;
    struct loop *loop;
    struct listener listener;
    struct channel_peer *peers;
    struct sockaddr_un address;
};

struct channel_client {
    struct channel_client_params params;
    struct loop *loop;
    struct connection connection;
    struct loop_timer reconnect_timer;
    int64_t reconnect_delay_ns;
    bool is_ready;
    struct monotime ready_since;
    uint32_t commit_sequence;
    /*
     * Number of desired-state messages sent since the last channel_client_commit_desired_states().
     */
    uint16_t desired_state_count;
    struct sockaddr_un address;
};

int channel_take_fd(struct channel_message *message)
{
    return cleanup_take_fd(&message->fd);
}

static const struct wire_layout *find_layout(const struct wire_layout *const *layouts, uint8_t type)
{
    for (; *layouts; layouts++)
        if ((*layouts)->type == type)
            return *layouts;
    return NULL;
}

static int send_message(struct connection *connection, const struct wire_layout *layout,
                        const void *value, int fd)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(layout, value, bytes, sizeof(bytes));

    if (length < 0)
        return length;
    return connection_send(connection, bytes, (size_t)length, fd);
}

/* Server side of a channel. */

static void free_pending_desired_states(struct channel_peer *peer)
{
    for (size_t i = 0; i < peer->desired_state_count; i++) {
        void *value;
        /*
         * Cast away const: the channel allocated the value, which is const only for the callbacks.
         */
        memcpy(&value, &peer->desired_states[i].value, sizeof(value));
        free(value);
        cleanup_close(&peer->desired_states[i].fd);
    }
    peer->desired_state_count = 0;
}

static void peer_free(struct channel_peer *peer, struct monotime now)
{
    struct channel_server *server = peer->server;
    struct channel_peer **link = &server->peers;

    while (*link != peer)
        link = &(*link)->next;
    *link = peer->next;
    if (server->params.on_disconnected)
        server->params.on_disconnected(server->params.owner, peer, now);
    connection_close(&peer->connection);
    free_pending_desired_states(peer);
    free(peer);
}

static void handle_peer_connection_failure(void *owner, struct monotime now)
{
    peer_free(owner, now);
}

static int queue_received_desired_state(struct channel_peer *peer, const uint8_t *bytes,
                                        size_t length_bytes, int *fd)
{
    const struct wire_layout *layout =
        find_layout(peer->server->params.desired_state_layouts, bytes[0]);
    void *value;

    if (!layout || peer->desired_state_count == DESIRED_STATE_MESSAGES_MAX)
        return -EPROTO;
    value = calloc(1, layout->struct_bytes);
    if (!value)
        return -ENOMEM;
    const int r = wire_decode(layout, bytes, length_bytes, value, layout->struct_bytes);
    if (r < 0) {
        free(value);
        return r;
    }
    peer->desired_states[peer->desired_state_count++] =
        (struct channel_message){layout, value, cleanup_take_fd(fd)};
    return 0;
}

static int handle_commit_message(struct channel_peer *peer, const uint8_t *bytes,
                                 size_t length_bytes, struct monotime now)
{
    struct channel_server *server = peer->server;
    struct batch_end_message end;
    const int r = wire_decode(&commit_message_layout, bytes, length_bytes, &end, sizeof(end));

    if (r < 0)
        return r;
    if (end.count != peer->desired_state_count || end.commit_sequence <= peer->commit_sequence)
        return -EPROTO;
    peer->commit_sequence = end.commit_sequence;
    const struct channel_desired_state desired_states = {peer->desired_states,
                                                         peer->desired_state_count, end.is_partial};
    server->params.on_desired_state_received(server->params.owner, peer, &desired_states, now);
    free_pending_desired_states(peer);
    return 0;
}

static void handle_peer_message(void *owner, const uint8_t *bytes, size_t length_bytes, int *fd,
                                struct monotime now)
{
    struct channel_peer *peer = owner;
    const int r = bytes[0] == commit_message_layout.type
                      ? handle_commit_message(peer, bytes, length_bytes, now)
                      : queue_received_desired_state(peer, bytes, length_bytes, fd);

    if (r < 0)
        connection_mark_broken(&peer->connection);
}

static bool is_user_allowed_to_connect(const struct channel_server *server, uid_t user)
{
    if (user == 0 || user == geteuid())
        return true;
    for (size_t i = 0; i < server->params.allowed_uid_count; i++)
        if (server->params.allowed_uids[i] == user)
            return true;
    return false;
}

/*
 * Closes the older connections of `user`. A second connection means that the client was restarted,
 * so its old process has exited or soon will.
 */
static void close_previous_connections(struct channel_server *server, uid_t user,
                                       struct monotime now)
{
    struct channel_peer *next;

    for (struct channel_peer *peer = server->peers; peer; peer = next) {
        next = peer->next;
        if (peer->user == user && user != 0 && user != geteuid())
            peer_free(peer, now);
    }
}

static void accept_peer(void *owner, int fd, const struct sockaddr_storage *address,
                        struct monotime now)
{
    struct channel_server *server = owner;
    struct channel_peer *peer;
    uid_t user = (uid_t)-1;

    (void)address;
    if (get_peer_uid(fd, &user) < 0 || !is_user_allowed_to_connect(server, user) ||
        !(peer = calloc(1, sizeof(*peer)))) {
        close(fd);
        return;
    }
    close_previous_connections(server, user, now);
    peer->server = server;
    peer->user = user;
    peer->connection.owner = peer;
    peer->connection.on_message = handle_peer_message;
    peer->connection.on_connection_failed = handle_peer_connection_failure;
    if (connection_open(&peer->connection, server->loop, fd) < 0) {
        free(peer);
        return;
    }
    peer->next = server->peers;
    server->peers = peer;
    if (server->params.on_connected)
        server->params.on_connected(server->params.owner, peer);
    (void)channel_send(peer, &snapshot_end_layout, &(struct batch_end_message){0}, -1);
}

/* Removes the socket of a server that has exited. Fails if a server is still running. */
static int remove_stale_socket(const struct sockaddr_un *address, struct err *err)
{
    CLEANUP(cleanup_close) int fd = create_socket();

    if (fd < 0)
        return err_set_from_errno(err, "cannot create a socket");
    if (connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0)
        return err_set(err, EADDRINUSE, "%s is in use by another process", address->sun_path);
    if (errno == ECONNREFUSED && unlink(address->sun_path) < 0)
        return err_set_from_errno(err, "cannot remove the stale socket %s", address->sun_path);
    return 0;
}

static int start_listening(struct channel_server *server, struct err *err)
{
    const char *path = server->address.sun_path;
    CLEANUP(cleanup_close) int fd = -1;
    int r = remove_stale_socket(&server->address, err);

    if (r < 0)
        return r;
    fd = create_socket();
    if (fd < 0)
        return err_set_from_errno(err, "cannot create a socket");
    if (bind(fd, (const struct sockaddr *)&server->address, sizeof(server->address)) < 0)
        return err_set_from_errno(err, "cannot bind %s", path);
    if (chmod(path, 0660) < 0 ||
        (server->params.group != (gid_t)-1 && chown(path, (uid_t)-1, server->params.group) < 0))
        return err_set_from_errno(err, "cannot set the group and mode of %s", path);
    if (listen(fd, LISTEN_BACKLOG) < 0)
        return err_set_from_errno(err, "cannot listen on %s", path);
    server->listener =
        (struct listener){server->loop, "channel listen", accept_peer, .owner = server};
    r = listener_start(&server->listener, cleanup_take_fd(&fd));
    return r < 0 ? err_set(err, -r, "cannot listen on %s: out of memory", path) : 0;
}

int channel_server_open(struct loop *loop, const struct channel_server_params *params,
                        struct channel_server **ret_server, struct err *err)
{
    struct channel_server *server = calloc(1, sizeof(*server));

    if (!server)
        return err_set(err, ENOMEM, "cannot connect to %s: out of memory", params->path);
    server->params = *params;
    server->loop = loop;
    int r = make_socket_address(&server->address, params->path);
    if (r < 0)
        r = err_set(err, -r, "the path %s is too long for a socket", params->path);
    else
        r = start_listening(server, err);
    if (r < 0) {
        free(server);
        return r;
    }
    *ret_server = server;
    return 0;
}

void channel_server_close(struct channel_server *server)
{
    if (!server)
        return;
    listener_stop(&server->listener);
    (void)unlink(server->address.sun_path); /* A leftover socket is harmless. */
    while (server->peers)
        peer_free(server->peers, monotime_now());
    free(server);
}

uid_t channel_peer_get_uid(const struct channel_peer *peer)
{
    return peer->user;
}

size_t channel_server_count_clients(const struct channel_server *server)
{
    size_t count = 0;

    for (const struct channel_peer *peer = server->peers; peer; peer = peer->next)
        count++;
    return count;
}

int channel_send(struct channel_peer *peer, const struct wire_layout *layout, const void *value,
                 int fd)
{
    return send_message(&peer->connection, layout, value, fd);
}

void channel_broadcast(struct channel_server *server, const struct wire_layout *layout,
                       const void *value)
{
    /*
     * Errors are ignored: a client to which sending fails is disconnected, and receives the
     * complete state when it reconnects.
     */
    for (struct channel_peer *peer = server->peers; peer; peer = peer->next)
        (void)channel_send(peer, layout, value, -1);
}

/* Client side of a channel. */

static void schedule_reconnect(struct channel_client *client, struct monotime now)
{
    (void)loop_timer_set(client->loop, &client->reconnect_timer,
                         monotime_add(now, client->reconnect_delay_ns));
    /*
     * Increase the delay by only 1/8 per attempt, because a server that has exited is usually
     * restarted quickly.
     */
    client->reconnect_delay_ns = MIN(client->reconnect_delay_ns * 9 / 8, RECONNECT_MAX_DELAY_NS);
}

static void handle_client_connection_failure(void *owner, struct monotime now)
{
    struct channel_client *client = owner;
    const bool was_ready = client->is_ready;

    connection_close(&client->connection);
    client->is_ready = false;
    /*
     * Reset the backoff only after a stable connection. A server of another version accepts and
     * then drops every connection, and the backoff must keep growing in that case.
     */
    if (was_ready && monotime_since(client->ready_since, now) >= RECONNECT_MAX_DELAY_NS)
        client->reconnect_delay_ns = RECONNECT_INITIAL_DELAY_NS;
    schedule_reconnect(client, now);
    if (was_ready && client->params.on_disconnected)
        client->params.on_disconnected(client->params.owner, now);
}

static void handle_client_message(void *owner, const uint8_t *bytes, size_t length_bytes, int *fd,
                                  struct monotime now)
{
    struct channel_client *client = owner;
    const struct wire_layout *layout = find_layout(client->params.actual_state_layouts, bytes[0]);
    alignas(max_align_t) uint8_t value[DECODED_MESSAGE_BYTES_MAX];
    struct channel_message message = {layout, value, -1};

    if (bytes[0] == snapshot_end_layout.type) {
        client->is_ready = true;
        client->ready_since = now;
        if (client->params.on_ready)
            client->params.on_ready(client->params.owner, now);
        return;
    }
    if (!layout || wire_decode(layout, bytes, length_bytes, value, layout->struct_bytes) < 0) {
        connection_mark_broken(&client->connection);
        return;
    }
    message.fd = cleanup_take_fd(fd);
    client->params.on_actual_state_received(client->params.owner, &message, now);
    cleanup_close(&message.fd);
}

static int try_connect(struct channel_client *client)
{
    CLEANUP(cleanup_close) int fd = create_socket();
    uid_t user = (uid_t)-1;

    if (fd < 0)
        return -errno;
    if (connect(fd, (const struct sockaddr *)&client->address, sizeof(client->address)) < 0)
        return -errno;
    if (get_peer_uid(fd, &user) < 0)
        return -errno;
    if (user != client->params.server_uid && user != 0)
        return -EPERM;
    client->connection.owner = client;
    client->connection.on_message = handle_client_message;
    client->connection.on_connection_failed = handle_client_connection_failure;
    client->commit_sequence = 0;
    client->desired_state_count = 0;
    return connection_open(&client->connection, client->loop, cleanup_take_fd(&fd));
}

static void handle_reconnect_timer(struct loop_timer *timer, struct monotime now)
{
    struct channel_client *client = timer->owner;

    if (try_connect(client) < 0)
        schedule_reconnect(client, now);
}

int channel_client_open(struct loop *loop, const struct channel_client_params *params,
                        struct channel_client **ret_client, struct err *err)
{
    struct channel_client *client = calloc(1, sizeof(*client));

    if (!client)
        return err_set(err, ENOMEM, "cannot connect to %s: out of memory", params->path);
    client->params = *params;
    client->loop = loop;
    client->reconnect_delay_ns = RECONNECT_INITIAL_DELAY_NS;
    client->connection.io.fd = -1;
    loop_timer_init(&client->reconnect_timer, "channel connect", handle_reconnect_timer, client);
    int r = make_socket_address(&client->address, params->path);
    if (r >= 0)
        r = loop_timer_set(loop, &client->reconnect_timer, monotime_now());
    if (r < 0) {
        free(client);
        return err_set(err, -r, "cannot prepare to connect to %s", params->path);
    }
    for (const struct wire_layout *const *layout = params->actual_state_layouts; *layout; layout++)
        assert((*layout)->struct_bytes <= DECODED_MESSAGE_BYTES_MAX);
    *ret_client = client;
    return 0;
}

void channel_client_close(struct channel_client *client)
{
    if (!client)
        return;
    loop_timer_cancel(client->loop, &client->reconnect_timer);
    connection_close(&client->connection);
    free(client);
}

bool channel_client_is_ready(const struct channel_client *client)
{
    return client->is_ready && !client->connection.is_broken;
}

int channel_client_send_desired_state_with_fd(struct channel_client *client,
                                              const struct wire_layout *layout,
                                              const void *desired_state, int fd)
{
    if (!channel_client_is_ready(client))
        return -ENOTCONN;
    const int r = send_message(&client->connection, layout, desired_state, fd);
    if (r == 0)
        client->desired_state_count++;
    return r;
}

int channel_client_commit_desired_states(struct channel_client *client, bool is_partial)
{
    const struct batch_end_message end = {client->commit_sequence + 1, client->desired_state_count,
                                          is_partial};

    if (!channel_client_is_ready(client))
        return -ENOTCONN;
    client->commit_sequence++;
    client->desired_state_count = 0;
    return send_message(&client->connection, &commit_message_layout, &end, -1);
}
