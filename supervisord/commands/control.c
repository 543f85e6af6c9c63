/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/control.h"

#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/net/listener.h"
#include "supervisord/commands/session.h"

/*
 * The listening control socket: its path, its file permissions, and the permission level of a
 * client.
 */

#define INVALID_GID ((gid_t)-1)
/*
 * Maximum number of groups read for a client. NGROUPS_MAX is 65536, but no real user has that many.
 */
#define MAX_UNIX_GROUPS_PER_CLIENT 512
#define LISTEN_BACKLOG             64

static gid_t lookup_group_id(const char *name)
{
    const struct group *group = getgrnam(name);

    return group ? group->gr_gid : INVALID_GID;
}

struct control_socket_groups control_socket_groups(void)
{
    return (struct control_socket_groups){
        .user_gid = lookup_group_id(COMMAND_USER_UNIX_GROUP),
        .operator_gid = lookup_group_id(COMMAND_OPERATOR_UNIX_GROUP),
    };
}

/* Resolves one level of symlink in `path`, because bind(2) does not follow symlinks. */
static int resolve_socket_path(const char *path, char resolved_path[CONTROL_SOCKET_PATH_BYTES],
                               struct err *err)
{
    char link_target[CONTROL_SOCKET_PATH_BYTES];
    const ssize_t length = readlink(path, link_target, sizeof(link_target) - 1);
    const char *last_slash = strrchr(path, '/');
    int bytes;

    if (length < 0) {
        bytes = snprintf(resolved_path, CONTROL_SOCKET_PATH_BYTES, "%s", path);
    } else {
        link_target[length] = '\0';
        bytes = snprintf(resolved_path, CONTROL_SOCKET_PATH_BYTES, "%.*s%s",
                         link_target[0] == '/' || !last_slash ? 0 : (int)(last_slash - path + 1),
                         path, link_target);
    }
    if (bytes <= 0 || bytes >= CONTROL_SOCKET_PATH_BYTES)
        return err_set(err, ENAMETOOLONG,
                       "the control socket path \"%s\" has %d characters, must have 1 to %d", path,
                       bytes, CONTROL_SOCKET_PATH_BYTES - 1);
    return 0;
}

/* Whether a process listens at the address. A full backlog counts as listening. */
static bool is_socket_in_use(const struct sockaddr_un *address)
{
    CLEANUP(cleanup_close)
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return false;
    return connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 || errno == EAGAIN;
}

static int remove_stale_socket(const char *resolved_path, const struct sockaddr_un *address,
                               struct err *err)
{
    struct stat file_status;

    /* Usually the file does not exist. Any other problem is reported by bind() later. */
    if (lstat(resolved_path, &file_status) < 0)
        return 0;
    if (!S_ISSOCK(file_status.st_mode))
        return err_set(err, EEXIST,
                       "cannot create the control socket: %s exists and is not a socket",
                       resolved_path);
    if (is_socket_in_use(address))
        return err_set(err, EADDRINUSE,
                       "the control socket %s is in use; is another reghad running?",
                       resolved_path);
    if (unlink(resolved_path) < 0)
        return err_set_from_errno(err, "cannot remove the stale control socket %s", resolved_path);
    return 0;
}

static int set_socket_permissions(const char *resolved_path, gid_t group, struct err *err)
{
    /*
     * Owner and group may read and write. If the group does not exist, only root and reghad's user
     * can connect.
     */
    if (group != INVALID_GID && chown(resolved_path, (uid_t)-1, group) < 0)
        log_warning("cannot change the group of the control socket", "group=%s error=\"%s\"",
                    COMMAND_USER_UNIX_GROUP, strerror(errno));
    if (chmod(resolved_path, 0660) < 0)
        return err_set_from_errno(err, "cannot set the mode of the control socket %s",
                                  resolved_path);
    return 0;
}

/*
 * Binds and listens at `path` or its symlink target. The socket gets mode 0660 and, if permitted,
 * `group`.
 */
static int control_socket_open(const char *path, gid_t group, struct control_socket *ret_socket,
                               struct err *err)
{
    struct control_socket new_socket = {.fd = -1};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat file_status = {0};
    int result = resolve_socket_path(path, new_socket.path, err);

    if (result < 0)
        return result;
    memcpy(address.sun_path, new_socket.path, sizeof(address.sun_path));
    result = remove_stale_socket(new_socket.path, &address, err);
    if (result < 0)
        return result;

    CLEANUP(cleanup_close)
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return err_set_from_errno(err, "cannot create the control socket");
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
        return err_set_from_errno(err, "cannot bind the control socket to %s", new_socket.path);
    /*
     * No client can connect before listen(), so the permissions already apply to the first client.
     */
    result = set_socket_permissions(new_socket.path, group, err);
    if (result == 0 && listen(fd, LISTEN_BACKLOG) < 0)
        result = err_set_from_errno(err, "cannot listen on %s", new_socket.path);
    if (result == 0 && lstat(new_socket.path, &file_status) < 0)
        result = err_set_from_errno(err, "cannot stat the new control socket %s", new_socket.path);
    if (result < 0) {
        (void)unlink(new_socket.path); /* Best effort; the next start replaces a leftover socket. */
        return result;
    }
    new_socket.device = file_status.st_dev;
    new_socket.inode = file_status.st_ino;
    new_socket.fd = cleanup_take_fd(&fd);
    *ret_socket = new_socket;
    return 0;
}

static void control_socket_unlink(const struct control_socket *socket)
{
    struct stat file_status;

    if (socket->fd < 0)
        return;
    /* If this fails, the next start of reghad replaces the leftover socket file. */
    if (lstat(socket->path, &file_status) == 0 && file_status.st_dev == socket->device &&
        file_status.st_ino == socket->inode)
        (void)unlink(socket->path);
}

enum command_permission_level
control_get_user_permission_level(uid_t uid, const gid_t *groups, size_t count,
                                  const struct control_socket_groups *privileged_groups)
{
    enum command_permission_level level = COMMAND_PERMISSION_NONE;

    if (uid == 0)
        return COMMAND_PERMISSION_ADMIN;
    for (size_t i = 0; i < count; i++) {
        if (groups[i] == INVALID_GID)
            continue;
        if (groups[i] == privileged_groups->operator_gid)
            return COMMAND_PERMISSION_OPERATOR;
        if (groups[i] == privileged_groups->user_gid)
            level = COMMAND_PERMISSION_USER;
    }
    return level;
}

/*
 * Returns the permission level of the client on `fd`, using SO_PEERCRED and SO_PEERGROUPS; see
 * unix(7).
 */
static enum command_permission_level
get_client_permission_level(int fd, const struct control_socket_groups *groups, uid_t *ret_uid)
{
    struct ucred peer_credentials = {.uid = (uid_t)-1};
    socklen_t bytes = sizeof(peer_credentials);
    gid_t group_ids[MAX_UNIX_GROUPS_PER_CLIENT];
    size_t count = 0;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer_credentials, &bytes) < 0) {
        *ret_uid = (uid_t)-1;
        return COMMAND_PERMISSION_NONE;
    }
    *ret_uid = peer_credentials.uid;
    bytes = sizeof(group_ids) - sizeof(group_ids[0]);
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, group_ids, &bytes) == 0)
        count = bytes / sizeof(group_ids[0]);
    /* The supplementary groups do not always include the primary group. */
    group_ids[count++] = peer_credentials.gid;
    return control_get_user_permission_level(peer_credentials.uid, group_ids, count, groups);
}

/* Accepting client connections and limiting their number. */

struct control_server {
    struct loop *loop;
    struct command_context *context;
    struct control_socket_groups groups;
    struct control_socket socket;
    struct listener listener; /* Owns the descriptor of `socket`. */
    const struct session_timeouts *timeouts;
    struct log_limit refusal_log_limit;
    struct session_rate_limiter rate_limiter;
    struct session *clients[CONTROL_CLIENTS_MAX];
};

static void remove_session(void *owner, struct session *session)
{
    struct control_server *control = owner;

    for (size_t i = 0; i < control->rate_limiter.session_count; i++) {
        if (control->clients[i] != session)
            continue;
        control->clients[i] = control->clients[--control->rate_limiter.session_count];
        return;
    }
}

/*
 * Rejects a client because all slots are in use. The send does not block and may fail; the client
 * still sees the connection close.
 */
static void refuse_client(struct control_server *control, int fd, struct monotime now)
{
    static const char message[] = "too many connections, try again\n# rc=1\n\n";

    (void)send(fd, message, sizeof(message) - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    close(fd);
    log_limited(LOG_LEVEL_WARNING, &control->refusal_log_limit, NS_PER_S, now,
                "connection refused: the control socket has too many connections", "most=%d",
                CONTROL_CLIENTS_MAX);
}

/*
 * Returns how many connections may exist before a client of this permission level is refused. The
 * last slots are reserved, so that other users cannot lock out root.
 */
static size_t get_client_limit_for_permission(enum command_permission_level level)
{
    static const size_t reserved_slots[] = {
        [COMMAND_PERMISSION_NONE] = 2 * CONTROL_RESERVED_CLIENT_SLOTS,
        [COMMAND_PERMISSION_USER] = 2 * CONTROL_RESERVED_CLIENT_SLOTS,
        [COMMAND_PERMISSION_OPERATOR] = CONTROL_RESERVED_CLIENT_SLOTS,
        [COMMAND_PERMISSION_ADMIN] = 0};

    return CONTROL_CLIENTS_MAX - reserved_slots[level];
}

static void accept_client(void *owner, int fd, const struct sockaddr_storage *peer,
                          struct monotime now)
{
    struct control_server *control = owner;
    uid_t uid = (uid_t)-1;
    const enum command_permission_level level =
        get_client_permission_level(fd, &control->groups, &uid);

    (void)peer;
    if (control->rate_limiter.session_count >= get_client_limit_for_permission(level)) {
        refuse_client(control, fd, now);
        return;
    }
    const struct session_params params = {
        .context = control->context,
        .fd = fd,
        .uid = uid,
        .permission_level = level,
        .timeouts = control->timeouts,
        .rate_limiter = &control->rate_limiter,
        .on_session_end = remove_session,
        .owner = control,
    };
    struct session *session = session_new(control->loop, &params, now);

    if (session)
        control->clients[control->rate_limiter.session_count++] = session;
    else
        close(fd);
}

int control_server_open(struct loop *loop, const struct control_params *params,
                        struct control_server **ret_control, struct err *err)
{
    struct control_server *control = calloc(1, sizeof(*control));

    if (!control)
        return err_set(err, ENOMEM, "cannot create the control socket: out of memory");
    control->loop = loop;
    control->context = params->context;
    command_register_names_for_metrics(&params->context->core->world);
    control->timeouts = params->timeouts ? params->timeouts : &session_default_timeouts;
    control->socket.fd = -1;
    control->listener = (struct listener){loop, "control socket", accept_client, .owner = control};
    control->groups = control_socket_groups();
    const int result = control_apply_socket_path(control, params->path, err);
    if (result < 0) {
        control_server_close(control);
        return result;
    }
    *ret_control = control;
    return 0;
}

void control_server_close(struct control_server *control)
{
    if (!control)
        return;
    while (control->rate_limiter.session_count > 0)
        session_free(control->clients[--control->rate_limiter.session_count]);
    control_socket_unlink(&control->socket);
    listener_stop(&control->listener);
    free(control);
}

int control_apply_socket_path(struct control_server *control, const char *path, struct err *err)
{
    struct control_socket new_socket = {.fd = -1};
    char resolved_path[CONTROL_SOCKET_PATH_BYTES];
    int result = resolve_socket_path(path, resolved_path, err);

    if (result < 0 || strcmp(resolved_path, control->socket.path) == 0)
        return result;
    result = control_socket_open(path, control->groups.user_gid, &new_socket, err);
    if (result < 0)
        return result;
    control_socket_unlink(&control->socket);
    listener_stop(&control->listener);
    control->socket = new_socket;
    result = listener_start(&control->listener, control->socket.fd);
    return result < 0 ? err_set(err, -result, "cannot add the control socket to the event loop")
                      : 0;
}
