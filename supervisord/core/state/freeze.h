/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * freeze - finds out whether any node can still accept a push.
 *
 * A registry is *frozen* on a node if its bundle is read-only, and no process with an earlier bundle is
 * left. Unlike an operator's override, that survives every restart.
 */
#ifndef SUPERVISORD_CORE_STATE_FREEZE_H
#define SUPERVISORD_CORE_STATE_FREEZE_H

#include "supervisord/core/state/state.h"

bool freeze_is_registry_frozen(const struct core *core, const struct world_registry *registry);

/* Returns a node on which the registry is not known to be frozen, or NULL. */
const struct world_node *freeze_find_writer(const struct core *core,
                                            const struct world_registry *registry,
                                            struct monotime now);

#endif
