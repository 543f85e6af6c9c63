/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflicts - finds other hosts that have a virtual address of ours.
 *
 * Once a second, with the word to regha-net, and so without a wake-up of its own:
 *   - claims that neighbours has received are read, and those of our addresses are noted with their virtual
 *     router (struct vrrp_conflict_watch). A claim that bears a MAC address of this host is our own,
 *     come back over a bridge or a loop;
 *   - claims that were noted before are judged by conflict. One that counts is logged, sent to reghad
 *     with the virtual router's status, and, where the address is held here, defended: regha-net
 *     announces it once;
 *   - hosts that say nothing by themselves are asked: for each watched address once a minute, and
 *     where another host was met, again as soon as it would count again.
 * Addresses of a virtual router that is Backup behind an Active of ours are not watched. The IPv4
 * source of adverts always is, without questions: a clone of this machine claims it in its ARP requests.
 */
#ifndef VRRP_CONFLICT_CONFLICTS_H
#define VRRP_CONFLICT_CONFLICTS_H

#include "vrrp/conflict/arp_socket.h"
#include "vrrp/routers.h"

struct vrrp_conflicts {
    struct vrrp_routers *routers;
    struct vrrp_arp_socket socket;
    struct kernel_macs macs;   /* of this host */
    struct monotime last_read; /* when claims were last read */
    bool is_watching;          /* some addresses are watched */
    bool filter_outdated;      /* others than the filter knows */
    unsigned probes_left;      /* that may still be asked this time */
    struct log_limit failure_log, conflict_log;
};

/* Returns 0, or a negative errno and `err`. */
int vrrp_conflicts_open(struct vrrp_conflicts *conflicts, struct vrrp_routers *routers,
                        struct err *err);
void vrrp_conflicts_close(struct vrrp_conflicts *conflicts);

/* To be called each second. */
void vrrp_conflicts_check(struct vrrp_conflicts *conflicts, struct monotime now);

#endif
