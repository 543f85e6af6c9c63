/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * socket - the raw VRRP sockets for IPv4 and IPv6. They need CAP_NET_RAW and never block.
 *
 * There are two kinds, each bound to one interface. dispatch.c owns the receive sockets, one for
 * all virtual routers of a family. sender.c owns the send sockets, one for each pair of source and
 * destination.
 *
 * A raw IPv4 socket delivers the IP header with the packet. An IPv6 socket does not; it delivers
 * the hop limit and destination as control messages (RFC 3542). regha computes the checksums itself
 * for both families, because the kernel would drop IPv6 packets with bad checksums without counting
 * them.
 *
 * Source: RFC 9568 sections 5.1.1 and 5.1.2; ip(7), ipv6(7), raw(7), socket(7).
 */
#ifndef VRRP_SOCKET_H
#define VRRP_SOCKET_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "base/err.h"
#include "base/net/address.h"
#include "vrrp/filter.h"
#include "vrrp/protocol/packet.h"

#define VRRP_SOCKET_BATCH_SIZE   32
#define VRRP_SOCKET_PACKET_BYTES 1536
#define VRRP_SOCKET_CMSG_BYTES   128

/*
 * Receive buffer size. The kernel doubles SO_RCVBUF and accounts at least
 * VRRP_SOCKET_MIN_TRUESIZE_BYTES per packet, which limits the number of queued packets.
 */
#define VRRP_SOCKET_RCVBUF_BYTES       (256 * 1024)
#define VRRP_SOCKET_MIN_TRUESIZE_BYTES 512
#define VRRP_SOCKET_QUEUED_PACKETS_MAX                                                             \
    (2 * VRRP_SOCKET_RCVBUF_BYTES / VRRP_SOCKET_MIN_TRUESIZE_BYTES)

/* Buffers for recvmmsg(2); about 56 KB, allocated once. */
struct vrrp_socket_batch {
    struct mmsghdr headers[VRRP_SOCKET_BATCH_SIZE];
    struct iovec iovecs[VRRP_SOCKET_BATCH_SIZE];
    struct sockaddr_in6 source_addresses[VRRP_SOCKET_BATCH_SIZE];
    alignas(struct cmsghdr) uint8_t control_buffers[VRRP_SOCKET_BATCH_SIZE][VRRP_SOCKET_CMSG_BYTES];
    uint8_t bytes[VRRP_SOCKET_BATCH_SIZE][VRRP_SOCKET_PACKET_BYTES];
};

struct vrrp_socket_iface {
    const char *interface;
    unsigned ifindex;
    uint8_t family;
    bool is_source_on_other_iface; /* The source address belongs to another interface. */
};

/*
 * Opens a socket that receives multicast and unicast adverts for `vrids`. Returns the descriptor,
 * which the caller closes, or a negative errno and `err`.
 */
int vrrp_socket_open_for_receiving(const struct vrrp_socket_iface *iface,
                                   const struct vrrp_filter_vrid_set *vrids, struct err *err);

/* Replaces the set of VRIDs that the socket receives. Returns 0, or a negative errno and `err`. */
int vrrp_socket_set_filter(int fd, uint8_t family, const struct vrrp_filter_vrid_set *vrids,
                           struct err *err);

/*
 * Opens a send-only socket bound to `source`, which must be a non-tentative address of this host.
 */
int vrrp_socket_open_for_sending(const struct vrrp_socket_iface *iface,
                                 const struct address *source, struct err *err);

/*
 * Limits the socket's send queue to a few packets for each of the `router_count` routers that use
 * it. Queued adverts would be sent when a link or neighbour comes back, although the router may no
 * longer be Active.
 */
void vrrp_socket_limit_send_queue(int fd, unsigned router_count);

/*
 * Whether an IPv4 address still belongs to this host. The check looks up a route from the address,
 * because bind() alone accepts any address if ip_nonlocal_bind is set.
 */
bool vrrp_socket_is_source_usable(const struct vrrp_socket_iface *iface,
                                  const struct address *source);

/* Whether SO_MARK is permitted; CAP_NET_RAW suffices since Linux 5.17. */
bool vrrp_socket_can_set_mark(int fd);

/* Reads up to VRRP_SOCKET_BATCH_SIZE queued packets. Returns their count, or a negative errno. */
int vrrp_socket_receive(int fd, struct vrrp_socket_batch *batch);

/*
 * Extracts packet `slot` of the batch without its IP header. Returns VRRP_ACCEPTED or
 * VRRP_DROP_BAD_IP_HEADER.
 */
enum vrrp_drop_reason vrrp_socket_extract_datagram(struct vrrp_socket_batch *batch, int slot,
                                                   uint8_t family,
                                                   struct vrrp_datagram *ret_datagram);

/*
 * Returns the CLOCK_REALTIME time at which the kernel received packet `slot`, or 0 if it has no
 * timestamp.
 */
int64_t vrrp_socket_timestamp_ns(struct vrrp_socket_batch *batch, int slot);

#endif
