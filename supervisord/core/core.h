/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core - starts and stops reghad's main logic, loads the configuration and runs the periodic
 * timers.
 *
 * The other files in this directory each perform one step on struct core:
 * - runtime_state.c creates the routers, registries and nodes named in the settings;
 * - the status handlers record what the other processes and the probes report;
 * - inputs/ collects the failover policy's inputs for a virtual router;
 * - reconcile.c evaluates the inputs and sends the desired state to regha-vrrp and regha-launcher.
 */
#ifndef SUPERVISORD_CORE_CORE_H
#define SUPERVISORD_CORE_CORE_H

#include "supervisord/core/state/state.h"

/*
 * Loads the settings, starts the probes and opens the IPC channels to the other regha processes.
 * Returns -EINVAL for an invalid configuration, with the details written to `errors`, or another
 * negative errno if something else fails.
 */
int core_open(struct core *core, struct loop *loop, const char *path, FILE *errors);
void core_close(struct core *core);

/*
 * Rereads the configuration and applies the changes. An invalid configuration is rejected as a
 * whole, and the previous settings stay in effect.
 */
int core_reload_config(struct core *core, struct monotime now, struct err *err);

/* Like core_reload_config(), but ignores edits of the shared configuration that were not applied. */
int core_reload_applied_config(struct core *core, struct monotime now, struct err *err);

/*
 * Recomputes the defaults that depend on the registries' config.yml and on this node's address,
 * such as ports, probes and secrets. Call when a config.yml has become known or changed, or when
 * this node's address has appeared.
 *
 * regha-launcher reads config.yml as the registry's user; reghad never opens that file. If
 * regha.conf or an included file was edited since it was loaded, nothing changes until the next
 * reload.
 */
void core_recompute_default_settings(struct core *core, struct monotime now);

/*
 * Validates the configuration file without applying it. Writes to `out` the errors, the warnings,
 * and any settings that root must first add to regha-launcher's allowlist. Returns 0 or -EINVAL.
 */
int core_check_config(struct core *core, FILE *out);

#endif
