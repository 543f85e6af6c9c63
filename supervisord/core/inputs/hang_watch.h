/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hang_watch - runs the liveness probes of policy/hang.h.
 *
 * A liveness probe exists only while a registry's readiness probe times out. It is not one of the
 * configured probes, so it appears in no `show` command or metric.
 */
#ifndef SUPERVISORD_CORE_INPUTS_HANG_WATCH_H
#define SUPERVISORD_CORE_INPUTS_HANG_WATCH_H

#include "supervisord/core/state/state.h"

/* Updates `hang.verdict` of each registry, and starts or stops the liveness probes. */
void hang_watch_update(struct core *core, struct monotime now);

void hang_watch_stop(struct core *core);

#endif
