/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink - netlink sockets of libnl that never block. Source: netlink(7), rtnetlink(7).
 */
#ifndef VRRP_KERNEL_NETLINK_NETLINK_H
#define VRRP_KERNEL_NETLINK_NETLINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* The most that the kernel puts into one part of a dump. */
#define KERNEL_NETLINK_BYTES 32768

struct nl_msg;
struct nlmsghdr;
struct nl_sock;

/* `protocol`: NETLINK_*; `receive_bytes`: how much the kernel may queue. NULL, and `err`, on failure. */
struct nl_sock *kernel_netlink_open(int protocol, int receive_bytes, struct err *err);
void kernel_netlink_close(struct nl_sock *socket); /* NULL is fine */

int kernel_netlink_fd(const struct nl_sock *socket);

/*
 * Receive one datagram, and pass each of its messages to `handle`. Returns how many, 0 if it is not from
 * the kernel, -EAGAIN: none is waiting, -ENOBUFS: some were lost, or another negative errno.
 */
int kernel_netlink_receive(struct nl_sock *socket,
                           void (*handle)(void *owner, struct nlmsghdr *message), void *owner);

/* A request that is to be acknowledged, with its fixed header. NULL: no memory. */
struct nl_msg *kernel_netlink_new_request(int type, int flags, const void *header,
                                          size_t header_bytes);

/*
 * Send a request that the kernel answers within the call, and free it. Returns 0 or a negative errno;
 * -ENOMEM if `message` is NULL or not `whole`.
 */
int kernel_netlink_call(struct nl_sock *socket, struct nl_msg *message, bool is_complete);

#endif
