/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/lb - the kernel side of load-balanced ports.
 *
 * The Active node forwards each connection to a node, which replies to the client directly (direct
 * server return). All nodes always have the same rules, so a failover changes nothing here. reghad
 * decides which nodes accept connections; its last decision stays in effect while it is not
 * running.
 *
 *     lb/rules.c       generates the nft rules that define a packet's path
 *     lb/membership.c  builds the set elements that name the nodes' current roles
 *     lb/table.c       keeps rules and elements installed, in two copies
 *     lb/routes.c      makes the address local for the port
 *     lb/counters.c, lb/transfers.c  measure for outlier detection
 *     lb/admission.c   delays the requests that do not fit into the memory, with lb/gate.c
 *     lb/lb.c          runs all of these, and makes the clients of a dead node reconnect
 *     vrrp/lb/         in regha-vrrp: tests the path to each node, and terminates
 *                      connections that no node owns
 *
 * A desired state is applied after all queued messages were read, so only the newest one counts. If
 * it changes more than the membership, reconcile_ports() runs, as it does every second and when
 * another program removes a table. It looks up each port's interface and address, installs routes
 * and tables, reads the counters and reports the status. It returns to the event loop after each
 * table that it loads, so that the virtual addresses are renewed in time.
 */
#ifndef VRRP_NET_LB_LB_H
#define VRRP_NET_LB_LB_H

#include <sys/types.h>

#include "base/loop.h"
#include "vrrp/net/address/state.h"

struct net_load_balancer;

struct net_lb_params {
    struct net_state *state; /* This module writes the `lb_ports` member. */
    uid_t health_probe_uid;  /* reghad's user, which runs the probes. */
    void *owner;
    /* Sends a status or measurements to reghad. */
    void (*send_message)(void *owner, const struct wire_layout *layout, const void *message);
};

/* Needs CAP_NET_RAW. */
int net_lb_open(struct loop *loop, const struct net_lb_params *params,
                struct net_load_balancer **ret_lb, struct err *err);
void net_lb_close(struct net_load_balancer *lb); /* Accepts NULL. */

/*
 * Applies the desired state of all load-balanced ports. An empty list removes all their rules and
 * routes.
 */
void net_lb_set_desired_states(struct net_load_balancer *lb,
                               const struct net_lb_desired_states *desired_states,
                               struct monotime now);

#endif
