/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/breakers - monitors the storage peers, and makes regha-net cut off those whose breaker
 * policy/breaker opens.
 *
 * Each peer is probed with new connections (breaker_probe) twice per second. When regha-vrrp first
 * misses a heartbeat or advert from a host, the peer on that host is probed at once, and then all
 * peers ten times per second. If the peer stays silent, another peer answers and the storage can
 * spare it, regha-net resets the connections to it and the storage resumes reading. The goal is
 * repeated four times per lifetime of the kernel rules, so if reghad dies, all peers are
 * reconnected within a second. When the peer answers again, its breaker becomes half-open and then
 * closed.
 *
 * The time from a power failure until the peer is cut off consists of:
 * - the time until a heartbeat or advert is missed: at most one heartbeat interval, or half the
 *   advert interval of an Active node that advertises more often;
 * - `silence`, plus 10 ms for the deciding connections (policy/breaker.c explains why less is
 *   unsafe);
 * - 1 to 9 ms for rules and sockets, which regha-net logs.
 *
 * The storage and the registry then need some time to work off the stalled reads.
 */
#ifndef SUPERVISORD_CORE_BREAKER_BREAKERS_H
#define SUPERVISORD_CORE_BREAKER_BREAKERS_H

#include "supervisord/core/state/state.h"

struct breakers;

int breakers_new(struct core *core, struct err *err);
void breakers_free(struct core *core);

/* Applies new settings or a new key. Peers that remain keep their state. */
void breakers_apply(struct core *core, struct monotime now);

/* Handles regha-vrrp's report on another node. */
void breakers_handle_peer_state(struct core *core, const struct vrrp_peer_state *state,
                                struct monotime now);

/* Handles regha-net's breaker status. */
void breakers_handle_status(struct core *core, const struct kernel_breaker_status *status);

/* Handles a channel to another process becoming ready or being lost. */
void breakers_handle_channel(struct core *core, enum world_process_kind kind, bool connected,
                             struct monotime now);

#endif
