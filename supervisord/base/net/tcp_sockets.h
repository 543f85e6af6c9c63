/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/tcp_sockets - lists the TCP sockets of this network namespace, and those of one process.
 *
 * These functions may block, so a daemon runs them in a helper process. Source: sock_diag(7), proc(5).
 */
#ifndef SUPERVISORD_BASE_NET_TCP_SOCKETS_H
#define SUPERVISORD_BASE_NET_TCP_SOCKETS_H

#include <sys/types.h>

#include "base/net/address.h"
#include "base/net/tcp_statistics.h"

struct tcp_socket {
    struct address local_address;
    uint16_t local_port;
    uint32_t inode;
    uint32_t queue_length; /* Unaccepted connections of a listener, otherwise unread bytes. */
    uid_t uid;
    uint64_t cgroup_id; /* The inode of the cgroup's directory; 0 if unknown. */
    struct tcp_statistics statistics;
};

enum tcp_sockets_state {
    TCP_SOCKETS_LISTENING,
    TCP_SOCKETS_CONNECTED, /* Including those that one end has closed for writing. */
};

/* Passes each socket in this state to `handle`. Returns 0, or a negative errno if some are missing. */
int tcp_sockets_for_each(enum tcp_sockets_state state,
                         void (*handle)(void *owner, const struct tcp_socket *socket), void *owner);

/* The inodes of the sockets that one process has open. */
struct tcp_socket_set {
    uint32_t *inodes; /* Sorted. */
    size_t count;
};

/* Needs the user of the process. Returns 0, or a negative errno and an empty set. */
int tcp_sockets_read_set(pid_t pid, struct tcp_socket_set *ret_set);
bool tcp_sockets_set_contains(const struct tcp_socket_set *set, uint32_t inode);
void tcp_sockets_free_set(struct tcp_socket_set *set);

#endif
