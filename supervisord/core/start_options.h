/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * start_options - restarts a registry that was started with other options than it would get now.
 *
 * That happens after an upgrade, a reload or a new configuration bundle, and when an old process
 * still had the debug port. No such restart is urgent, so it waits until it can cut no transfer.
 */
#ifndef SUPERVISORD_CORE_START_OPTIONS_H
#define SUPERVISORD_CORE_START_OPTIONS_H

#include "supervisord/core/state/state.h"

void start_options_restart_if_outdated(struct core *core, struct world_registry *registry,
                                       struct monotime now);

/* Updates `may_use_cache` from the launcher's status. */
void start_options_track_cache_use(struct world_registry *registry);

#endif
