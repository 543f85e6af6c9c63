/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * control - the control socket for operators and reghactl.
 *
 * It uses HAProxy's line protocol: one line in, a reply and an empty line out. Unless the client
 * sends `prompt`, the connection closes after one line. The number of clients, the line length and
 * all waiting times are limited, and a client that does not read is disconnected.
 *
 * struct control_server owns the listening socket and one session per connection. A client's
 * permission level follows from its user and groups, as reported by the kernel. The event loop then
 * drives the session directly until the connection ends. After a reload,
 * control_apply_socket_path() moves the socket if its path has changed.
 */
#ifndef SUPERVISORD_CONTROL_H
#define SUPERVISORD_CONTROL_H

#include <sys/stat.h>

#include "base/err.h"
#include "base/loop.h"
#include "supervisord/commands/command.h"

#define CONTROL_SOCKET_PATH_BYTES 108 /* Size of sun_path; see unix(7). */

struct control_socket {
    int fd;
    char path[CONTROL_SOCKET_PATH_BYTES]; /* The actual path, after resolving a symlink. */
    dev_t device;
    ino_t inode;
};

struct control_socket_groups {
    gid_t user_gid, operator_gid; /* (gid_t)-1 if the group does not exist. */
};

struct control_socket_groups control_socket_groups(void);

/* Returns the permission level for a user ID and its groups. */
enum command_permission_level
control_get_user_permission_level(uid_t uid, const gid_t *groups, size_t count,
                                  const struct control_socket_groups *privileged_groups);

#define CONTROL_CLIENTS_MAX 32
/*
 * The last this many connection slots are reserved for root. The same number of slots before them
 * is reserved for root and operators.
 */
#define CONTROL_RESERVED_CLIENT_SLOTS 4

struct control_server;
struct session_timeouts;

struct control_params {
    struct command_context *context;         /* Must outlive the control server. */
    const char *path;                        /* Path of the socket, or of a symlink to it. */
    const struct session_timeouts *timeouts; /* NULL selects the defaults. */
};

/*
 * Starts listening. A stale socket file is replaced. A socket that accepts connections belongs to
 * another reghad and is an error. Group names are resolved only once, by this call. Returns 0 or a
 * negative errno.
 */
int control_server_open(struct loop *loop, const struct control_params *params,
                        struct control_server **ret_control, struct err *err);

/*
 * Closes all connections immediately, and removes the socket file unless another process has
 * replaced it. Accepts NULL.
 */
void control_server_close(struct control_server *control);

/*
 * Moves the socket if a reload has changed `path`. Connections stay open, so this may be called
 * from a running command. On failure the old socket is kept.
 */
int control_apply_socket_path(struct control_server *control, const char *path, struct err *err);

#endif
