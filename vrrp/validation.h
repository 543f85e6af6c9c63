/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * validation - validates the desired state received from reghad.
 *
 * Pure: no I/O, clock or global state. reghad has validated its configuration by the same rules.
 * regha-vrrp checks again, because invalid input would fail an assertion and crash the process
 * while this node has the virtual addresses.
 */
#ifndef VRRP_VALIDATION_H
#define VRRP_VALIDATION_H

#include "vrrp/message.h"

/*
 * Validate the desired state of a virtual router and the heartbeat configuration. Both functions
 * return an error message, or NULL if the input is valid.
 */
const char *vrrp_validation_check_router_config(const struct vrrp_desired_state *desired_state);
const char *
vrrp_validation_check_heartbeat_config(const struct vrrp_cluster_desired_state *desired_state);

#endif
