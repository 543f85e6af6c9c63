/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/restart_hold - delays new connections during a planned restart of a registry.
 *
 * Nothing listens between the old process and the new one, so clients would be refused. The restart
 * therefore waits until regha-net drops SYNs, and the SYN hold ends when the new process is ready.
 * It also covers the node proxy's connections to the registry, because a client that nginx has
 * already accepted can send its request at any time.
 *
 * world_plan_registry_restart() begins the hold. Only a reaction to a fault restarts without it.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_RESTART_HOLD_H
#define SUPERVISORD_CORE_HANDOVER_RESTART_HOLD_H

#include "supervisord/core/state/state.h"

/* Advances each registry's `restart_hold`. Call it before the desired states are sent. */
void restart_hold_update(struct core *core, struct monotime now);

#endif
