/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflict/arp_socket - the sockets for detecting other hosts that use our virtual addresses.
 *
 * One socket receives ARP packets and sends probes, and one receives Neighbor Advertisements. A
 * kernel filter passes only packets about our addresses, however busy the segment is. The sockets
 * never wake the process; packets stay queued until they are read. Source: packet(7), raw(7),
 * icmp6(7).
 */
#ifndef VRRP_CONFLICT_ARP_SOCKET_H
#define VRRP_CONFLICT_ARP_SOCKET_H

#include "base/err.h"
#include "vrrp/conflict/arp_packet.h"

/* Maximum number of packets read from each socket per call. The kernel queues about as many. */
#define VRRP_ARP_SOCKET_BATCH_SIZE 256

struct vrrp_arp_socket {
    int arp_fd;
    int icmpv6_fd; /* Socket for Neighbor Advertisements; -1 on a host without IPv6. */
};

/*
 * Opens the ARP and ICMPv6 sockets. They receive nothing until vrrp_arp_socket_set_filter() is
 * called. Returns 0, or a negative errno with the reason in `err`.
 */
int vrrp_arp_socket_open(struct vrrp_arp_socket *sockets, struct err *err);
void vrrp_arp_socket_close(struct vrrp_arp_socket *sockets);

/*
 * Makes the sockets receive the ARP packets and Neighbor Advertisements that claim one of
 * `addresses`. Returns 0 or a negative errno. After a failure, the IPv4 filter may already have
 * been replaced.
 */
int vrrp_arp_socket_set_filter(const struct vrrp_arp_socket *sockets,
                               const struct address *const *addresses, size_t count);

/*
 * Reads the address claims (ARP packets and Neighbor Advertisements) received since the last call.
 * Returns their count.
 */
size_t vrrp_arp_socket_read_address_claims(
    const struct vrrp_arp_socket *sockets,
    struct vrrp_address_claim ret_claims[2 * VRRP_ARP_SOCKET_BATCH_SIZE]);

/*
 * Sends an ARP probe or Neighbor Solicitation for `address` on interface `ifindex`, whose MAC
 * address is `mac`. Errors are ignored, because probes are repeated.
 */
void vrrp_arp_socket_send_probe(const struct vrrp_arp_socket *sockets, uint32_t ifindex,
                                const uint8_t mac[NET_MAC_BYTES], const struct address *address);

#endif
