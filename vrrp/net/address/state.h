/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/state - regha-net's observed and desired state; owned by addresses.c.
 */
#ifndef VRRP_NET_ADDRESS_STATE_H
#define VRRP_NET_ADDRESS_STATE_H

#include "vrrp/net/address/desired.h"
#include "vrrp/net/address/link.h"
#include "vrrp/net/address/reconcile.h"

struct net_state {
    struct net_links links;
    struct net_observed_addresses observed_addresses;
    struct net_desired_state desired;
    struct net_reconciler reconciler; /* Compares `observed_addresses` with `desired`. */
    /* Load-balanced ports whose rules are installed; written by lb/lb.c. */
    struct net_lb_desired_states lb_ports;
};

/* Ensures capacity for one more observed address. Returns false if out of memory. */
bool net_state_reserve_address_slot(struct net_state *state);

#endif
