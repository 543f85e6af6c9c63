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
    bool is_disrupted;       /* This node finds a server unavailable, so none can catch up yet. */
    bool is_stale;           /* The server may list deleted layers, so pushes are refused. */
    bool was_space_critical; /* At any measurement since the last poll. */
    unsigned untested_s;     /* For how long the disks of a running server have been untested. */
    unsigned unstopped_s;    /* For how long the server has been running on a failed disk. */
    int32_t tested_pid;      /* The server's process when the disks last passed a test. */
    bool is_test_overdue;    /* The disks are untested, although they can be tested on this node. */
    struct monotime wait_started_at; /* Of the latest `wait redundant` on this node. */
    /* For display: the server has had no fault of its own since it last had all its copies. */
    bool has_stayed_in_service;
    struct monotime next_trigger_at;
};

#endif
