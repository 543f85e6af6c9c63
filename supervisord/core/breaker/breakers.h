/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/breakers - circuit breakers for the storage nodes (peers): monitors the peers, and makes
 * regha-net block the traffic to a peer whose breaker opens. The decision logic is in
 * policy/breaker.h.
 *
 * Each peer is probed with new connections twice per second. When regha-vrrp first misses a
 * heartbeat or advert from a host, the peer on that host is probed at once. All peers are then
 * probed ten times per second.
 *
 * A breaker opens if its peer does not respond, another peer does, and the storage can work without
 * the unresponsive peer. regha-net resets the connections to that peer, so that stalled storage
 * reads continue. When the peer responds again, its breaker becomes half-open and then closed.
 *
 * The blocking kernel rules expire, and reghad renews them four times per lifetime. If reghad dies,
 * all peers are therefore unblocked within a second.
 *
 * The time from a peer's power failure until it is blocked consists of:
 * - the time until a heartbeat or advert is missed: at most one heartbeat interval, or half the
 *   advert interval of an Active node that advertises more often;
 * - the `silence` setting, plus 10 ms for the last probe connections (policy/breaker.c explains why
 *   less is unsafe);
 * - 1 to 9 ms to install the rules and reset the sockets, which regha-net logs.
 *
 * The storage and the registry then need some time to complete the stalled reads.
 */
#ifndef SUPERVISORD_CORE_BREAKER_BREAKERS_H
#define SUPERVISORD_CORE_BREAKER_BREAKERS_H

#include "supervisord/core/state/state.h"

struct breakers;

int breakers_new(struct core *core, struct err *err);
void breakers_free(struct core *core);

/*
 * Applies new settings or a new cluster key. Storage peers that are still configured keep their
 * state.
 */
void breakers_apply_settings(struct core *core, struct monotime now);

/* Starts or ends the monitoring of storage servers on removed nodes. Call once per second. */
void breakers_check_removed_nodes(struct core *core, struct monotime now);

/* Handles regha-vrrp's report on another node. */
void breakers_handle_node_heartbeat_state(struct core *core, const struct vrrp_peer_state *state,
                                          struct monotime now);

/* Handles regha-net's report on the kernel rules of the circuit breakers. */
void breakers_handle_kernel_status(struct core *core, const struct net_breaker_status *status);

/* Handles a connect or disconnect of the IPC channel to another regha process. */
void breakers_handle_ipc_connection_change(struct core *core, enum world_process_kind kind,
                                           bool is_connected, struct monotime now);

#endif
