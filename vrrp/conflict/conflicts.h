/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflict/conflicts - detects other hosts that use one of our virtual addresses.
 *
 * The check runs once a second together with the keepalive to regha-net, so it needs no timer of
 * its own. It has three steps:
 * - Claims (ARP packets and Neighbor Advertisements) are read from arp_socket, and those for our
 *   addresses are recorded with their virtual router (struct vrrp_conflict_watch). A claim with a
 *   MAC address of this host is our own packet, reflected by a bridge or a loop.
 * - Claims recorded earlier are evaluated (protocol/conflict.h). A conflict is logged and sent to
 *   reghad with the virtual router's status. If this node holds the address, regha-net defends it
 *   with one announcement.
 * - Probes are sent to find hosts that stay silent: once a minute for each watched address, and
 *   after a conflict as soon as a new claim would count again.
 *
 * The addresses of a virtual router that is Backup while another of our nodes is Active are not
 * watched. The IPv4 source address of adverts is always watched, passively, because a clone of this
 * machine would claim it in its ARP requests.
 */
#ifndef VRRP_CONFLICT_CONFLICTS_H
#define VRRP_CONFLICT_CONFLICTS_H

#include "vrrp/conflict/arp_socket.h"
#include "vrrp/routers.h"

struct vrrp_conflicts {
    struct vrrp_routers *routers;
    struct vrrp_arp_socket socket;
    struct kernel_macs local_macs; /* MAC addresses of this host. */
    struct monotime last_read;     /* When claims were last read. */
    bool is_watching;              /* The socket filter accepts at least one address. */
    bool filter_outdated; /* The set of watched addresses differs from the socket filter's. */
    unsigned probes_left; /* Probes that may still be sent in this check. */
    struct log_limit failure_log_limit, conflict_log_limit;
};

/* Returns 0, or a negative errno and `err`. */
int vrrp_conflicts_open(struct vrrp_conflicts *conflicts, struct vrrp_routers *routers,
                        struct err *err);
void vrrp_conflicts_close(struct vrrp_conflicts *conflicts);

/* Runs one check. Call it once a second. */
void vrrp_conflicts_check(struct vrrp_conflicts *conflicts, struct monotime now);

#endif
