/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breakers - watches the storage peers and has regha-net cut off those that policy/breaker opens.
 *
 * Each peer is asked by connections of its own (breaker_ask), twice a second. When regha-vrrp
 * misses the first frame or advert of a host, the peer there is asked at once and then ten times a
 * second, and the other peers, too. If it stays silent, another peer answers and the store can
 * spare it, regha-net is told to reset the connections to it, and the store reads on. The goal is
 * repeated four times in the life of the kernel's rules: if reghad dies, all peers are connected
 * again within a second. As soon as the peer answers it is half-open, and then closed.
 *
 * From a power-off until the peer is cut off it takes:
 *
 * - until a frame or advert is missing: at most a heartbeat, or half an advert interval of an
 *   Active that advertises more often than that;
 * - `silence`, and 10 ms for the connections that decide; policy/breaker.c says why less would not
 *   be safe;
 * - 1 to 9 ms for rules and sockets, which regha-net logs.
 *
 * Then store and registry need some time for all reads that wait by then.
 */
#ifndef SUPERVISORD_CORE_BREAKER_BREAKERS_H
#define SUPERVISORD_CORE_BREAKER_BREAKERS_H

#include "supervisord/core/state/state.h"

struct breakers;

int breakers_new(struct core *core, struct err *err);
void breakers_free(struct core *core);

/* The settings are new, or the key is: watch what they say. A peer that stays keeps its state. */
void breakers_apply(struct core *core, struct monotime now);

/* regha-vrrp reports another node. */
void breakers_handle_peer_state(struct core *core, const struct vrrp_peer_state *state,
                                struct monotime now);

/* regha-net reports. */
void breakers_handle_status(struct core *core, const struct kernel_breaker_status *status);

/* A channel is ready, or lost. */
void breakers_handle_channel(struct core *core, enum world_process_kind kind, bool connected,
                             struct monotime now);

#endif
