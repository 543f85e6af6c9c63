/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/round - sends one order to every node that may run a registry, including this one.
 *
 * The round fails at the first refusal, and succeeds once all nodes have accepted. A missing reply
 * counts as a refusal.
 */
#ifndef SUPERVISORD_CORE_GC_ROUND_H
#define SUPERVISORD_CORE_GC_ROUND_H

#include "supervisord/core/gc/gate.h"

struct gc_round;

/* `refusal` includes the node's name; it is empty if all nodes have executed the order. */
typedef void gc_round_result_handler(void *owner, const char *refusal);

/* The caller's handle for a round; owned by the caller. */
struct gc_round_client {
    struct gc_round *round;           /* NULL if no round is in progress. */
    gc_round_result_handler *on_done; /* May be called from within gc_round_start(). */
    void *owner;
};

void gc_round_start(struct gc_round_client *client, struct core *core, struct gc_gate *gate,
                    const struct gc_request *order, struct monotime now);

/* Abandons the round; done() will not be called. */
void gc_round_abandon(struct gc_round_client *client);

#endif
