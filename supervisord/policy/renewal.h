/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal - decides which node tries next after certbot has failed, and when.
 *
 * Pure: no I/O, clock or global state.
 *
 * An HTTP-01 challenge arrives at the VIP, so only the Active node runs certbot, and a node stands in
 * by receiving the VIP in a handover. A node gets that turn at most once per round, which lasts a day,
 * or less for a short-lived certificate. Without later rounds, an outage of the CA could leave the VIP
 * on the one node that can never renew.
 */
#ifndef SUPERVISORD_POLICY_RENEWAL_H
#define SUPERVISORD_POLICY_RENEWAL_H

#include <stddef.h>
#include <stdint.h>

#define RENEWAL_NEVER INT64_MAX /* As an age. */

struct renewal_node {
    int64_t failure_age_ns; /* Since certbot failed there for the current certificate. */
    int64_t offer_age_ns;   /* Since this node began a handover to it, which may have failed. */
    bool can_take_over;
    bool keeps_connections; /* Load balancing lets all transfers outlast a handover to it. */
};

/* The view of the Active node. */
struct renewal_inputs {
    const struct renewal_node *nodes;
    size_t node_count, self_index;
    int64_t active_age_ns;                 /* Since this node became Active. */
    int64_t urgent_warning_s, remaining_s; /* Of the certificate. */
};

/* Returns the index of the node that should get the VIP now, or -1. */
int renewal_choose_stand_in(const struct renewal_inputs *inputs);

/* Whether this node should try now, instead of waiting for the hourly timer. */
bool renewal_should_stand_in(const struct renewal_inputs *inputs);

/* Whether a node with this failure may try outside the timer, without exceeding the CA's limits. */
bool renewal_may_retry(int64_t failure_age_ns);

/* Whether the stand-in for a node with this failure may still need the VIP. */
bool renewal_delays_preemption(int64_t failure_age_ns);

#endif
