/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * socket - the raw sockets of VRRP over IPv4 and IPv6. They need CAP_NET_RAW, and never block.
 *
 * There are two kinds, each bound to one interface. vrrp/dispatch owns those that receive, one for
 * all virtual routers of a family; vrrp/sender those that send, one for each pair of source and
 * destination.
 *
 * A raw socket of IPv4 delivers the IP header with the packet, one of IPv6 never does: there the
 * hop limit and the destination come as control messages (RFC 3542). vrrp/packet computes the
 * checksums of both families, because the kernel would drop wrong ones of IPv6 without counting
 * them.
 *
 * Source: RFC 9568 sections 5.1.1 and 5.1.2; ip(7), ipv6(7), raw(7), socket(7).
 */
#ifndef VRRP_SOCKET_H
#define VRRP_SOCKET_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "base/err.h"
#include "base/net/address.h"
#include "vrrp/filter.h"
#include "vrrp/protocol/packet.h"

#define VRRP_SOCKET_BATCH         32
#define VRRP_SOCKET_PACKET_BYTES  1536
#define VRRP_SOCKET_CONTROL_BYTES 128

/* The kernel doubles SO_RCVBUF, and charges this for a packet at least: so at most the quotient
 * waits in one socket. */
#define VRRP_SOCKET_RECEIVE_BYTES (256 * 1024)
#define VRRP_SOCKET_CHARGED_BYTES 512
#define VRRP_SOCKET_QUEUED_MAX    (2 * VRRP_SOCKET_RECEIVE_BYTES / VRRP_SOCKET_CHARGED_BYTES)

/* Buffers for recvmmsg(2); some 56 KB, made once. */
struct vrrp_socket_batch {
    struct mmsghdr headers[VRRP_SOCKET_BATCH];
    struct iovec vectors[VRRP_SOCKET_BATCH];
    struct sockaddr_in6 names[VRRP_SOCKET_BATCH];
    _Alignas(struct cmsghdr) uint8_t controls[VRRP_SOCKET_BATCH][VRRP_SOCKET_CONTROL_BYTES];
    uint8_t bytes[VRRP_SOCKET_BATCH][VRRP_SOCKET_PACKET_BYTES];
};

struct vrrp_socket_iface {
    const char *interface;
    unsigned ifindex;
    uint8_t family;
    bool nonlocal_source; /* it sends from an address of another interface */
};

/* A descriptor, which the caller closes, that receives multicast and unicast adverts for `vrids`;
 * or a negative errno and `err`. */
int vrrp_socket_open_receive(const struct vrrp_socket_iface *iface,
                             const struct vrrp_filter_vrids *vrids, struct err *err);

/* Receive adverts for these from now on. Returns 0, or a negative errno and `err`. */
int vrrp_socket_set_filter(int fd, uint8_t family, const struct vrrp_filter_vrids *vrids,
                           struct err *err);

/* A descriptor to send from `source`, which must be an address of this host that is not tentative
 * any more. It receives nothing. */
int vrrp_socket_open_send(const struct vrrp_socket_iface *iface, const struct address *source,
                          struct err *err);

/* Let only a few packets wait for each of `users`; others are refused. Adverts that leave late,
 * after a link or a neighbour has come back, would report an Active that is none any more. */
void vrrp_socket_limit_queue(int fd, unsigned users);

/* Whether an IPv4 address is still one of this host. The kernel is asked for a route from it: where
 * ip_nonlocal_bind is set, bind() alone accepts any address. */
bool vrrp_socket_may_send(const struct vrrp_socket_iface *iface, const struct address *source);

/* Whether SO_MARK is allowed: with CAP_NET_RAW since Linux 5.17. */
bool vrrp_socket_can_mark(int fd);

/* Read what is there, at most VRRP_SOCKET_BATCH packets. Returns how many, or a negative errno. */
int vrrp_socket_receive(int fd, struct vrrp_socket_batch *batch);

/* Packet `at` without its IP header. Returns VRRP_ACCEPTED, or VRRP_DROP_IP_HEADER. */
enum vrrp_drop vrrp_socket_datagram(struct vrrp_socket_batch *batch, int slot, uint8_t family,
                                    struct vrrp_datagram *ret_datagram);

/* When the kernel received packet `at`, in CLOCK_REALTIME; 0 if it does not say. */
int64_t vrrp_socket_timestamp_ns(struct vrrp_socket_batch *batch, int slot);

#endif
