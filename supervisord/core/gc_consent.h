/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_consent - whether anything on this node speaks against an order of a collector.
 */
#ifndef SUPERVISORD_CORE_GC_CONSENT_H
#define SUPERVISORD_CORE_GC_CONSENT_H

#include "supervisord/core/core_state.h"

/* Fill in `registry`, `bundle` and `cluster` as this node has them. */
void gc_consent_describe(const struct world *world, const struct world_registry *registry,
                         struct gc_order *order);

/* Returns 0, or a negative errno and the reason. */
int gc_consent_judge(const struct core *core, const struct gc_order *order, struct err *err);

#endif
