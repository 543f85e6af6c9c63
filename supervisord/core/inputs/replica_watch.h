/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/replica_watch - keeps `regha-admin monitor` running beside a Garage server, and collects the
 * inputs of policy/replica.
 */
#ifndef SUPERVISORD_CORE_INPUTS_REPLICA_WATCH_H
#define SUPERVISORD_CORE_INPUTS_REPLICA_WATCH_H

#include "supervisord/world/world.h"

/* Updates `world->replica`. Call after each garage_watch_poll(). */
void replica_watch_poll(struct world *world, struct monotime now);

struct peer_status_replica replica_watch_get_status(const struct world_replica *replica,
                                                    struct monotime now);

#endif
