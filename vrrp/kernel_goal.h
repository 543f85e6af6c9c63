/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vrrp/kernel_goal - fills in the fields of a kernel_goal that derive from a virtual router's
 * parameters.
 *
 * Pure.
 */
#ifndef VRRP_KERNEL_GOAL_H
#define VRRP_KERNEL_GOAL_H

#include "vrrp/kernel/message.h"
#include "vrrp/params.h"

/*
 * `guard_ns` is the value from `params`, or 0 if adverts cannot be marked. Returns whether the
 * addresses changed.
 */
bool vrrp_kernel_goal_fill(struct kernel_goal *goal, const struct vrrp_params *params,
                           int64_t guard_ns);

#endif
