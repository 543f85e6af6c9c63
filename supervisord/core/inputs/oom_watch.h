/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inputs/oom_watch - samples the processes of regha, the registries, the store and nginx for
 * policy/oom. A file on tmpfs keeps the result, and lets reghad find that it was the victim itself.
 */
#ifndef SUPERVISORD_CORE_INPUTS_OOM_WATCH_H
#define SUPERVISORD_CORE_INPUTS_OOM_WATCH_H

#include "supervisord/core/state/state.h"

/* Call every second. */
void oom_watch_poll(struct core *core, struct monotime now);
void oom_watch_fini(const struct core *core);

#endif
