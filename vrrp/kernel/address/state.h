/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/state - regha-net's observed and desired state; owned by addresses.c.
 */
#ifndef VRRP_KERNEL_ADDRESS_STATE_H
#define VRRP_KERNEL_ADDRESS_STATE_H

#include "vrrp/kernel/address/desired.h"
#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_state {
    struct kernel_links links;
    struct kernel_observed_addresses observed_addresses;
    struct kernel_desired_state desired;
    struct kernel_reconciler reconciler; /* Compares `observed_addresses` with `desired`. */
    /* Load-balanced ports whose rules are installed; written by lb/lb.c. */
    struct kernel_lb_desired_states lb_ports;
};

/* Ensures capacity for one more observed address. Returns false if out of memory. */
bool kernel_state_reserve_address_slot(struct kernel_state *state);

#endif
