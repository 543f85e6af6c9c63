/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * network - replaces cluster/request_transport.
 *
 * A request and its reply travel separately, and each may be lost or delayed. As in the product,
 * the receiver accepts a request only if it lists the sender and has the sender's cluster key.
 */
#ifndef TESTS_SIMULATION_NETWORK_H
#define TESTS_SIMULATION_NETWORK_H

#include "tests/supervisord/simulation/machine.h"

struct sim_network {
    unsigned blocked[SIM_MACHINE_COUNT]; /* The machines that each sender cannot reach. */
    unsigned split;                      /* These machines are also cut off from all others. */
    bool is_lossy, is_slow;
};

extern struct sim_network sim_network;

/* Whether the heartbeats of `sender` arrive at `receiver` and are accepted. */
bool sim_network_has_heartbeats(const struct sim_machine *sender,
                                const struct sim_machine *receiver);

#endif
