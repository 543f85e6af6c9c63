/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core - starts and stops reghad's core, loads the configuration and runs the periodic timers.
 *
 * The other modules in this directory each perform one step on struct core:
 * - assemble creates the routers, registries and nodes named in the settings;
 * - reports records what the other processes and the probes report;
 * - inputs/gather collects the policy inputs for a virtual router;
 * - reconcile evaluates the inputs and sends the desired state to regha-vrrp and regha-launcher.
 */
#ifndef SUPERVISORD_CORE_CORE_H
#define SUPERVISORD_CORE_CORE_H

#include "supervisord/core/state/state.h"

/*
 * Loads the settings and opens the channels and probes. Returns -EINVAL for an invalid
 * configuration, with the details written to `errors`, or another negative errno if something else
 * fails.
 */
int core_open(struct core *core, struct loop *loop, const char *path, FILE *errors);
void core_close(struct core *core);

/*
 * Rereads the configuration and applies the changes. An invalid configuration is rejected as a
 * whole, and the previous settings stay in effect.
 */
int core_reload(struct core *core, struct monotime now, struct err *err);

/*
 * Recomputes the derived settings, such as ports, probes and secrets. Call when a registry's
 * config.yml has become known or changed, or when this node's address has appeared.
 *
 * regha-launcher reads config.yml as the registry's user; reghad never opens that file. If
 * regha.conf or an included file was edited since it was loaded, nothing changes until the next
 * reload.
 */
void core_recompute_default_settings(struct core *core, struct monotime now);

/*
 * Validates the configuration file without applying it. Writes to `out` the errors, the warnings,
 * and the settings that root must allow first. Returns 0 or -EINVAL.
 */
int core_check_config(struct core *core, FILE *out);

#endif
