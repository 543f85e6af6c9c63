/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/netlink - non-blocking netlink sockets, based on libnl. Source: netlink(7), rtnetlink(7).
 */
#ifndef VRRP_NET_NETLINK_NETLINK_H
#define VRRP_NET_NETLINK_NETLINK_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Maximum size of one part of a kernel dump. */
#define NET_NETLINK_DATAGRAM_BYTES 32768

struct nl_msg;
struct nlmsghdr;
struct nl_sock;

/*
 * Opens a socket for `protocol` (NETLINK_*) with the given receive buffer size. Returns NULL and
 * sets `err` on failure.
 */
struct nl_sock *net_netlink_open(int protocol, int receive_buffer_bytes, struct err *err);
/* Duplicates `fd`. Returns NULL unless it is a bound netlink socket of `protocol`. */
struct nl_sock *net_netlink_duplicate(int fd, int protocol);
void net_netlink_close(struct nl_sock *socket); /* Accepts NULL. */

/*
 * Receives one datagram and passes each of its messages to `handle_message`. Returns their count (0
 * if the sender is not the kernel), -EAGAIN if nothing is queued, -ENOBUFS if messages were lost,
 * or another negative errno.
 */
int net_netlink_receive(struct nl_sock *socket,
                        void (*handle_message)(void *owner, struct nlmsghdr *message), void *owner);

/* Allocates a request with NLM_F_ACK and the given fixed header. Returns NULL if out of memory. */
struct nl_msg *net_netlink_new_request(int type, int flags, const void *header,
                                       size_t header_bytes);

/*
 * Sends a request, frees it and waits for the kernel's acknowledgement. Returns 0 or a negative
 * errno. If building the request failed (`message` is NULL or `is_message_complete` is false), it
 * returns -ENOMEM.
 */
int net_netlink_send_and_wait(struct nl_sock *socket, struct nl_msg *message,
                              bool is_message_complete);

/*
 * Sends the dump request `message` on a new routing socket, frees it, and passes each message of the
 * dump to `handle_message`. With `is_filtered`, the kernel sends only what matches the request. It
 * does not block, because the kernel produces the next part as soon as the previous one is read.
 * Returns 0, -EINTR if the data changed during the dump, or another negative errno.
 */
int net_netlink_dump(struct nl_msg *message, bool is_filtered,
                     void (*handle_message)(void *owner, struct nlmsghdr *message), void *owner);

struct net_netlink_sysctl {
    int id; /* IPV4_DEVCONF_* */
    uint32_t value;
};

/* Appends IPv4 sysctls to an RTM_SETLINK request. Returns false if they do not fit. */
bool net_netlink_put_ipv4_sysctls(struct nl_msg *message, const struct net_netlink_sysctl *sysctls,
                                  size_t count);

#endif
