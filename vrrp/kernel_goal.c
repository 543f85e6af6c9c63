/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel_goal.h"

#include <assert.h>
#include <string.h>

bool vrrp_kernel_goal_fill(struct kernel_goal *goal, const struct vrrp_params *params,
                           int64_t fencing_timeout_ns)
{
    static_assert(sizeof(goal->name) == sizeof(params->name), "names of one length");
    static_assert(sizeof(goal->addresses) == sizeof(params->addresses), "as many addresses");

    const bool addresses_changed =
        goal->address_count != params->address_count ||
        memcmp(goal->addresses, params->addresses, sizeof(goal->addresses)) != 0;
    memcpy(goal->name, params->name, sizeof(goal->name));
    memcpy(goal->interface, params->interface, sizeof(goal->interface));
    memcpy(goal->addresses, params->addresses, sizeof(goal->addresses));
    goal->vrid = params->vrid;
    goal->family = params->family;
    goal->address_count = params->address_count;
    goal->announce_repeat_count = params->announce_repeat_count;
    goal->announce_interval_ns = params->announce_interval_ns;
    goal->fencing_timeout_ns = fencing_timeout_ns;
    goal->virtual_mac = params->virtual_mac;
    return addresses_changed;
}
