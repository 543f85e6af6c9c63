/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/precondition - checks this node's preconditions for an order from a garbage collector.
 */
#ifndef SUPERVISORD_CORE_GC_PRECONDITION_H
#define SUPERVISORD_CORE_GC_PRECONDITION_H

#include "supervisord/core/state/state.h"

/* Fills in the order's `registry`, `bundle` and `cluster` with this node's values. */
void gc_precondition_fill_order(const struct world *world, const struct world_registry *registry,
                                struct gc_request *order);

/* Returns 0 if all preconditions are met, or a negative errno with the reason in `err`. */
int gc_precondition_check(const struct core *core, const struct gc_request *order, struct err *err);

#endif
