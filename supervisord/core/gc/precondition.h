/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_consent - whether anything on this node speaks against an order of a collector.
 */
#ifndef SUPERVISORD_CORE_GC_PRECONDITION_H
#define SUPERVISORD_CORE_GC_PRECONDITION_H

#include "supervisord/core/state/state.h"

/* Fill in `registry`, `bundle` and `cluster` as this node has them. */
void gc_precondition_fill_order(const struct world *world, const struct world_registry *registry,
                                struct gc_order *order);

/* Returns 0, or a negative errno and the reason. */
int gc_precondition_check(const struct core *core, const struct gc_order *order, struct err *err);

#endif
