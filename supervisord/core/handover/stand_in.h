/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stand_in - shows where certbot has failed, and whether this node renews for a peer. */
#ifndef SUPERVISORD_CORE_HANDOVER_STAND_IN_H
#define SUPERVISORD_CORE_HANDOVER_STAND_IN_H

#include "supervisord/world/world.h"

/* Returns RENEWAL_NEVER unless certbot has failed on `node` for the current certificate. */
int64_t core_stand_in_get_failure_age(const struct world *world,
                                      const struct world_registry *registry,
                                      const struct world_node *node, struct monotime now);

/* Whether this node keeps the VIPs of a sync group for now, because it renews for a peer. */
bool core_stand_in_delays_preemption(const struct world *world,
                                     const struct world_router *group_leader, struct monotime now);

#endif
