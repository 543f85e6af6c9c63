/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * runtime_state - rebuilds reghad's runtime state (struct world) from new settings.
 *
 * Virtual routers, registries, probes and nodes are matched by name. A matched object keeps its
 * state and counters, even if its other settings have changed.
 */
#ifndef SUPERVISORD_CORE_RUNTIME_STATE_H
#define SUPERVISORD_CORE_RUNTIME_STATE_H

#include "supervisord/core/state/state.h"

/*
 * Takes ownership of `settings`, installs them and frees the previous ones. On failure (-ENOMEM, or
 * an error from the probes), nothing has changed and the caller keeps `settings`.
 */
int runtime_state_rebuild_from_settings(struct core *core, struct settings *settings,
                                        struct err *err);

/* Frees the objects and settings that runtime_state_rebuild_from_settings() has installed. */
void runtime_state_free(struct core *core);

#endif
