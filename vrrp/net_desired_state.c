/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net_desired_state.h"

#include <assert.h>
#include <string.h>

bool vrrp_net_desired_state_fill(struct net_address_desired_state *desired_state,
                                 const struct vrrp_params *params, int64_t fencing_timeout_ns)
{
    static_assert(sizeof(desired_state->name) == sizeof(params->name), "names of one length");
    static_assert(sizeof(desired_state->addresses) == sizeof(params->addresses),
                  "as many addresses");

    const bool addresses_changed =
        desired_state->address_count != params->address_count ||
        memcmp(desired_state->addresses, params->addresses, sizeof(desired_state->addresses)) != 0;
    memcpy(desired_state->name, params->name, sizeof(desired_state->name));
    memcpy(desired_state->interface, params->interface, sizeof(desired_state->interface));
    memcpy(desired_state->addresses, params->addresses, sizeof(desired_state->addresses));
    desired_state->vrid = params->vrid;
    desired_state->family = params->family;
    desired_state->address_count = params->address_count;
    desired_state->announce_repeat_count = params->announce_repeat_count;
    desired_state->announce_interval_ns = params->announce_interval_ns;
    desired_state->fencing_timeout_ns = fencing_timeout_ns;
    desired_state->virtual_mac = params->virtual_mac;
    return addresses_changed;
}
