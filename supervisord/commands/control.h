/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * control - the socket that operators and reghactl talk to.
 *
 * HAProxy's line protocol: a line in, an answer and an empty line out. Without `prompt` one line
 * is answered and the connection ends. Clients are bounded in number, in the length of a line and in
 * time; one that does not read is cut.
 *
 * Objects. main owns the control, and that the listening socket (control_socket) and a session for each
 * connection. A session has the command_call of the command that is run.
 *
 * Order of calls. The loop tells the control of a new connection. The peer's credentials, which the
 * kernel knows, say at which level its commands run; then the loop calls the session itself, until that
 * ends and tells the control. After a reload main has the control listen elsewhere, if it is to.
 */
#ifndef SUPERVISORD_CONTROL_H
#define SUPERVISORD_CONTROL_H

#include <sys/stat.h>

#include "base/err.h"
#include "base/loop.h"
#include "supervisord/commands/command.h"

#define CONTROL_SOCKET_PATH_BYTES 108 /* sun_path; unix(7) */

struct control_socket {
    int fd;
    char path[CONTROL_SOCKET_PATH_BYTES]; /* where it really is */
    dev_t device;
    ino_t inode;
};

struct control_socket_groups {
    gid_t user, operator; /* (gid_t)-1: there is no such group */
};

struct control_socket_groups control_socket_groups(void);

/* The rule behind it. */
enum command_level control_socket_level_for_user(uid_t uid, const gid_t *groups, size_t count,
                                                 const struct control_socket_groups *privileged);

#define CONTROL_CLIENTS  32
#define CONTROL_RESERVED 4 /* the last ones for root, and as many before for operators */

struct control;
struct session_limits;

struct control_params {
    struct command_context *context;     /* outlives the control */
    const char *path;                    /* of the socket, or of a symlink to where it goes */
    const struct session_limits *limits; /* NULL: the usual ones */
};

/*
 * Listen. A socket that nobody listens on is replaced; one that answers belongs to another reghad
 * and is an error. Looks users' groups up by name, once. Returns 0 or a negative errno.
 */
int control_open(struct loop *loop, const struct control_params *params,
                 struct control **ret_control, struct err *err);

/* Connections end at once; the socket is removed if it is still ours. NULL is fine. */
void control_close(struct control *control);

/*
 * After a reload: listen at `path`, if that is another place. Connections stay, so this may be
 * called while a command is run. On failure the old socket is kept.
 */
int control_apply(struct control *control, const char *path, struct err *err);

size_t control_client_count(const struct control *control);

#endif
