/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state - what regha-net knows and wants; owned by addresses.
 */
#ifndef VRRP_KERNEL_ADDRESS_STATE_H
#define VRRP_KERNEL_ADDRESS_STATE_H

#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/reconcile.h"
#include "vrrp/kernel/address/wanted.h"

struct kernel_state {
    struct kernel_links links;
    struct kernel_observed observed;
    struct kernel_wanted wanted;
    struct kernel_reconcile reconcile; /* of the two above */
    struct kernel_share_goals shared;  /* ports whose rules are in force, from share */
};

/* Make room for one more observed address. false: no memory. */
bool kernel_state_reserve_address(struct kernel_state *state);

#endif
