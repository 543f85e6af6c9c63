/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/sockets - lists and destroys the TCP sockets of this network namespace.
 *
 * Both ends notice a destroyed socket: its owner gets ECONNABORTED and the peer gets a reset.
 * Requests are synchronous. Source: sock_diag(7), linux/inet_diag.h.
 */
#ifndef VRRP_NET_NETLINK_SOCKETS_H
#define VRRP_NET_NETLINK_SOCKETS_H

#include <linux/inet_diag.h>
#include <sys/types.h>

#include "base/net/address.h"
#include "base/net/tcp_statistics.h"

struct nl_sock;

struct net_socket {
    struct address local_address;
    struct address remote_address; /* An IPv4 address if an IPv6 socket has an IPv4 peer. */
    uint16_t remote_port;
    uint16_t local_port;
    uint32_t unacked_bytes;           /* Bytes written but not acknowledged; a FIN counts as one. */
    uint32_t unread_bytes;            /* Bytes received but not read by the owner. */
    uint8_t retransmits;              /* Consecutive retransmissions or window probes. */
    struct tcp_statistics statistics; /* Zero unless they were requested. */
    uid_t uid;
    uint8_t family;                               /* Address family of the socket itself. */
    struct inet_diag_sockid id;                   /* Identifies the socket to the kernel. */
    struct nl_sock *netlink_for_destroy_requests; /* Netlink socket for net_sockets_destroy(). */
};

enum net_sockets_state_filter {
    NET_SOCKETS_OPEN, /* Connected or connecting. */
    /* Connected, connecting, or closed locally with the FIN not yet acknowledged. */
    NET_SOCKETS_OPEN_OR_CLOSING,
    NET_SOCKETS_WITH_STATISTICS, /* The same sockets, with their `statistics`. */
};

/*
 * Passes each TCP socket in these states to `handle`, which may destroy it. Returns 0 or a negative
 * errno; some sockets may have been passed before a failure.
 */
int net_sockets_for_each(enum net_sockets_state_filter state_filter,
                         void (*handle)(void *owner, const struct net_socket *socket), void *owner);

/* Returns 0, -ENOENT if the socket no longer exists, or another negative errno. */
int net_sockets_destroy(const struct net_socket *socket);

/* Returns 0 if the kernel can destroy sockets, otherwise -EOPNOTSUPP or another negative errno. */
int net_sockets_check_destroy_support(void);

#endif
