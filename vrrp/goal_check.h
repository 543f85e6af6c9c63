/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * goal_check - validates the goals received from reghad.
 *
 * Pure. reghad has validated its configuration by the same rules. regha-vrrp does not rely on that,
 * because an invalid goal would fail an assertion in a process that holds addresses.
 */
#ifndef VRRP_GOAL_CHECK_H
#define VRRP_GOAL_CHECK_H

#include "vrrp/message.h"

/* Both return a description of the error, as a sentence fragment, or NULL if the goal is valid. */
const char *vrrp_goal_check_router(const struct vrrp_goal *goal);
const char *vrrp_goal_check_cluster(const struct vrrp_cluster_goal *goal);

#endif
