/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflict/conflicts - detects other hosts that use one of our virtual addresses.
 *
 * A claim is an ARP packet or Neighbor Advertisement in which a host names an address as its own.
 * The check runs once a second, together with the keepalive to regha-net. It has three steps:
 * - New claims for our addresses are read and recorded with their virtual router (struct
 *   vrrp_conflict_detector). A claim with a MAC address of this host is our own packet, reflected
 *   by a bridge or a loop.
 * - Earlier claims are evaluated (protocol/conflict.h). A conflict is logged and sent to reghad
 *   with the virtual router's status. If this node has the address, regha-net announces it once
 *   more, so that the neighbours keep using this node.
 * - ARP probes or Neighbor Solicitations are sent to find hosts that do not announce the address.
 *   Each watched address is probed once a minute, and again DEFEND_INTERVAL (RFC 5227) after a
 *   conflict.
 *
 * A virtual router's addresses are not watched while another of our nodes is Active. The IPv4
 * source address of adverts is always watched passively, because a clone of this machine would
 * claim it in its ARP requests.
 */
#ifndef VRRP_CONFLICT_CONFLICTS_H
#define VRRP_CONFLICT_CONFLICTS_H

#include "vrrp/conflict/arp_socket.h"
#include "vrrp/routers.h"

/* The owner zeroes the struct, sets `routers`, and opens and closes `socket`. */
struct vrrp_conflict_monitor {
    struct vrrp_routers *routers;
    struct vrrp_arp_socket socket;
    struct net_macs local_macs;   /* MAC addresses of this host. */
    struct monotime last_read_at; /* When the ARP and ICMPv6 sockets were last read. */
    bool has_watched_addresses;   /* The socket filter accepts at least one address. */
    /* The socket filter must be rebuilt, because the watched addresses have changed. */
    bool is_filter_outdated;
    /* Address probes that may still be sent in the current one-second check. */
    unsigned remaining_probe_budget;
    struct log_limit failure_log_limit, conflict_log_limit;
};

/* Checks for address conflicts. Call once a second. */
void vrrp_conflicts_check(struct vrrp_conflict_monitor *monitor, struct monotime now);

#endif
