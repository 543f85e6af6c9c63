/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * neighbours - the sockets that hear other hosts claim our addresses, and ask who has them.
 *
 * One for ARP packets, one for Neighbor Advertisements. A filter in the kernel lets only those pass
 * that are about addresses of ours, however busy the segment is; nothing wakes this process: what
 * has passed waits until it is read. Source: packet(7), raw(7), icmp6(7).
 */
#ifndef VRRP_CONFLICT_ARP_SOCKET_H
#define VRRP_CONFLICT_ARP_SOCKET_H

#include "base/err.h"
#include "vrrp/conflict/arp_packet.h"

/* Packets that are read at a time, of each socket. The kernel keeps about as many. */
#define VRRP_ARP_SOCKET_BATCH 256

struct vrrp_arp_socket {
    int arp_fd;
    int na_fd; /* -1: a host without IPv6 */
};

/* Nothing passes before vrrp_neighbours_select(). Returns 0, or a negative errno and `err`. */
int vrrp_arp_socket_open(struct vrrp_arp_socket *sockets, struct err *err);
void vrrp_arp_socket_close(struct vrrp_arp_socket *sockets);

/* Hear of these addresses from now on. Returns 0, or a negative errno with nothing changed. */
int vrrp_arp_socket_set_filter(const struct vrrp_arp_socket *sockets,
                               const struct address *const *addresses, size_t count);

/* The claims since the last call. Returns how many. */
size_t vrrp_arp_socket_read_claims(const struct vrrp_arp_socket *sockets,
                                   struct vrrp_address_claim found[2 * VRRP_ARP_SOCKET_BATCH]);

/* Ask on the interface `index`, whose MAC address is `mac`. A lost question is asked again later. */
void vrrp_arp_socket_send_probe(const struct vrrp_arp_socket *sockets, uint32_t ifindex,
                                const uint8_t mac[KERNEL_MAC_BYTES], const struct address *address);

#endif
