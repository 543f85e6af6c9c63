/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core - starts and stops reghad's core, loads the configuration and runs the periodic timers.
 *
 * The other modules in this directory each perform one step on struct core: assemble creates the
 * objects named in the settings, reports applies what processes and probes report, gather collects
 * the evidence for a virtual router, reconcile evaluates it, and reconcile_goals sends the
 * resulting goals to regha-vrrp and regha-launcher.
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
 * Rereads the configuration and applies the changes, or rejects it entirely and keeps the old one.
 */
int core_reload(struct core *core, struct monotime now, struct err *err);

/*
 * Derives dependent settings such as port, probes and secret again, after a registry's own
 * configuration became known or changed, or this node's address appeared. The launcher reads that
 * configuration as the registry's user; reghad never opens it. If regha.conf or an included file
 * was edited since it was loaded, nothing changes until the next reload.
 */
void core_rederive_settings(struct core *core, struct monotime now);

/*
 * Validates the configuration file without applying it. Writes errors, warnings, and what needs
 * root's permission. Returns 0 or -EINVAL.
 */
int core_check(struct core *core, FILE *out);

#endif
