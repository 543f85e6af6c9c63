/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yield - takes the VIPs from a node that is healthy by its own probes, but that clients cannot
 * connect to, for example because of its firewall.
 *
 * Pure: no I/O, clock or global state. The evidence comes from port checks: TCP handshakes that the
 * other nodes make to a node's own address and to the VIP. The kernel answers them, so a slow
 * registry or store passes. A node yields only to an eligible node whose ports are open, in two
 * cases:
 * - A port of its own address is blocked, and clients are affected: handshakes at the VIP fail, or
 *   the node misses the Active node's adverts. The first condition alone is not enough, because a
 *   firewall may admit a port only for the VIP. The node returns after the port has opened, or on
 *   trial after a delay if it receives adverts.
 * - It is Active, and a port of the VIP is blocked. No check can show whether another node does
 *   better or whether the fault has ended, so the node returns after a delay. If the VIP was blocked
 *   on its successor too, the node does not yield for this reason again until the VIP has worked.
 *
 * A yielding node leaves the election. A low priority would not do, because a node that receives
 * no adverts is Active with any priority. It returns early if no other node can serve.
 *
 * A node that receives nothing, or runs an older release, does not yield. The others outrank it.
 */
#ifndef SUPERVISORD_POLICY_YIELD_H
#define SUPERVISORD_POLICY_YIELD_H

#include "supervisord/policy/failover_inputs.h"

/* The result of port checks, from best to worst. The values are sent between nodes. */
enum yield_port_state {
    YIELD_PORT_UNKNOWN,
    YIELD_PORT_OPEN,
    YIELD_PORT_FAILING, /* The last handshake failed. */
    YIELD_PORT_BLOCKED, /* Several handshakes in a row failed. */
    YIELD_PORT_STATE_COUNT,
};

enum yield_handshake {
    YIELD_HANDSHAKE_NOT_SENT,
    YIELD_HANDSHAKE_ACCEPTED,
    YIELD_HANDSHAKE_RESET,
    YIELD_HANDSHAKE_FILTERED, /* No reply arrived, or an ICMP error. */
};

/* One node's checks of one address and port. The caller sets the first three members. */
struct yield_port_check {
    bool is_load_balanced;
    bool expects_listener; /* The checked node reports that it serves on the port. */
    /* A firewall may admit only clients, so failures count only after `is_open_to_nodes`. */
    bool may_be_closed_to_nodes;
    bool is_open_to_nodes;
    bool has_been_accepted;
    unsigned accepted_count, failure_count; /* Handshakes in a row. */
    enum yield_port_state state;
};

void yield_record_handshake(struct yield_port_check *check, enum yield_handshake handshake);

/* Forgets the results except `is_open_to_nodes`, which must outlast a failover or a peer's reboot. */
void yield_restart_port_check(struct yield_port_check *check);

/* Combines two nodes' results. The better one counts, because a checking node can be at fault. */
enum yield_port_state yield_combine_results(enum yield_port_state a, enum yield_port_state b);

struct yield_node {
    bool is_active, is_eligible, is_paused;
    enum yield_port_state address; /* The worst port of the node's own address. */
};

struct yield_inputs {
    struct yield_node self;
    size_t peer_count;
    struct yield_node peers[FAILOVER_PEERS_MAX]; /* Only the reachable ones. */
    bool is_vip_failing;                         /* Some node's last handshake at the VIP failed. */
    bool is_vip_blocked_here;                    /* A port of the VIP is blocked on this node. */
    bool is_vip_blocked_at_peer;                 /* Likewise on an Active peer. */
    bool receives_adverts;                       /* This node is Backup and receives adverts. */
    int64_t state_lag_ns; /* How long heartbeats and adverts may disagree about the Active node. */
};

/* Initially all zero. A time of 0 means that the condition does not hold. */
struct yield_state {
    bool is_yielding;
    bool outranks_peer; /* Advertise YIELD_OUTRANKING_PRIORITY. */
    bool preempts_peer; /* Also preempt, because no other node has done so. */
    /* A peer has been Active for a while, but this node is no Backup of it. */
    bool is_missing_adverts;
    bool has_yielded_in_vain;   /* The VIP was blocked on the successor too. */
    unsigned vip_failure_count; /* Since the VIP last worked for a while. */
    struct monotime vip_failure_counted_at, vip_working_since;
    struct monotime adverts_missing_since, active_peer_blocked_since;
    struct monotime last_open_at, last_blocked_at, last_yielding_at, trial_delay_started_at;
    struct monotime last_resort_at; /* From then on, the node returns if no peer can serve. */
    struct monotime outranking_ends_at;
    int64_t return_delay_ns;
    unsigned repeat_count;
};

#define YIELD_OUTRANKING_PRIORITY 254

/* Must be called at least once per second. */
void yield_evaluate(const struct yield_inputs *inputs, struct yield_state *state,
                    struct monotime now);

/*
 * Returns the interval of gratuitous ARP, for a store on the nodes. In a partition both sides are
 * Active, and clients that reach both follow the last announcement. Only the majority has a working
 * store, so it announces often and the minority stops. The counts include this node.
 */
int64_t yield_choose_announce_interval_ns(int64_t configured_ns, size_t reachable_count,
                                          size_t node_count);

/* Ends the delay before this node's return, at an operator's request. */
void yield_clear(struct yield_state *state);

#endif
