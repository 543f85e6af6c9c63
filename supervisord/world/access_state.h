/* SPDX-License-Identifier: GPL-2.0-or-later */
/* access_state - the requests of a registry's clients on this node. world/access.h evaluates them. */
#ifndef SUPERVISORD_WORLD_ACCESS_STATE_H
#define SUPERVISORD_WORLD_ACCESS_STATE_H

#include <sys/types.h>

#include "supervisord/cluster/peer_status.h"
#include "supervisord/policy/access/ledger.h"

struct world_access {
    struct access_ledger ledger;
    uid_t registry_uid;
    int64_t registry_pid;
    struct monotime reported_at;       /* The registry's last datagram; 0 if it has sent none. */
    bool is_disrupted;                 /* A known fault explains failures. */
    struct peer_status_access summary; /* Of `ledger`; updated once per second. */
};

#endif
