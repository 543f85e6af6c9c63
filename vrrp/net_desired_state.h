/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vrrp/net_desired_state - builds the message that requests a virtual router's addresses from
 * regha-net (struct net_address_desired_state).
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef VRRP_NET_DESIRED_STATE_H
#define VRRP_NET_DESIRED_STATE_H

#include "vrrp/net/message.h"
#include "vrrp/params.h"

/*
 * Copies the router's parameters into the message for regha-net. `fencing_timeout_ns` is the
 * self-fencing timeout from `params`, or 0 if adverts cannot carry the packet mark that the
 * self-fencing rules need. Returns whether the addresses changed.
 */
bool vrrp_net_desired_state_fill(struct net_address_desired_state *desired_state,
                                 const struct vrrp_params *params, int64_t fencing_timeout_ns);

#endif
