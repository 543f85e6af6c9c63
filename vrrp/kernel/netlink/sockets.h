/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sockets - lists the TCP sockets of this network namespace, and destroys them.
 *
 * Both ends of a destroyed socket notice: its owner by ECONNABORTED, the peer by a reset. The kernel
 * answers within the call. Source: sock_diag(7), linux/inet_diag.h.
 */
#ifndef VRRP_KERNEL_NETLINK_SOCKETS_H
#define VRRP_KERNEL_NETLINK_SOCKETS_H

#include <linux/inet_diag.h>
#include <sys/types.h>

#include "base/net/address.h"

struct nl_sock;

struct kernel_socket {
    struct address local;
    struct address remote; /* an IPv4 one, too, where an IPv6 socket has an IPv4 peer */
    uint16_t remote_port;
    uint16_t local_port;
    uint32_t unsent_bytes; /* written, and not acknowledged; the end of the stream counts as one */
    uint8_t retransmits;   /* retransmissions or window probes in a row */
    uid_t user;
    uint8_t family;                 /* the socket's */
    struct inet_diag_sockid id;     /* its name */
    struct nl_sock *destroy_socket; /* for kernel_sockets_destroy() */
};

enum kernel_sockets_states {
    KERNEL_SOCKETS_OPEN,     /* connected or connecting */
    KERNEL_SOCKETS_UNCLOSED, /* also those that are closed here, and not yet at the other end */
};

/*
 * Each socket in these states to `handle`, which may destroy it. Returns 0, or a negative errno after
 * some.
 */
int kernel_sockets_visit(enum kernel_sockets_states states,
                         void (*handle)(void *owner, const struct kernel_socket *socket),
                         void *owner);

/* Returns 0, -ENOENT: it is gone already, or another negative errno. */
int kernel_sockets_destroy(const struct kernel_socket *socket);

/* Whether the kernel can destroy sockets: 0, or -EOPNOTSUPP and its like. */
int kernel_sockets_probe(void);

#endif
