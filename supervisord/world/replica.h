/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replica - the disks and copies of the nodes' Garage servers. core/inputs/replica_watch keeps this
 * node's state up to date, and the heartbeats carry that of the others.
 */
#ifndef SUPERVISORD_WORLD_REPLICA_H
#define SUPERVISORD_WORLD_REPLICA_H

#include "supervisord/settings/garage_monitor.h"

/* All zero on a node without a Garage server. */
struct world_replica {
    struct garage_monitor_request request;
    struct garage_monitor_report report;
    enum replica_copies copies;
    enum replica_reaction reaction;
    bool is_disrupted;   /* This node finds a server unavailable, so none can catch up yet. */
    unsigned untested_s; /* For how long the disks of a running server have been untested. */
    struct monotime next_trigger_at;
};

#endif
