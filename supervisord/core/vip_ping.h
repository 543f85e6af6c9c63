/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vip_ping - lets the Backups test the VIP of a virtual router that has no registry.
 *
 * A registry's VIP has a probe that reads an image. For other virtual routers no port is known, so
 * a Backup pings the VIP. It also pings the Active node's own address, and counts a missing reply
 * only while that address replies; a network that filters ICMP thus causes no alarm. The probes are
 * in a set of their own, because the results are only for health and must not cause a failover.
 */
#ifndef SUPERVISORD_CORE_VIP_PING_H
#define SUPERVISORD_CORE_VIP_PING_H

#include "supervisord/core/state/state.h"

/* Adapts the probes to the current Active nodes. Must not be called from a probe callback. */
void vip_ping_update(struct core *core);

void vip_ping_stop(struct core *core);

#endif
