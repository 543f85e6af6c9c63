/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core - opens and closes reghad's middle, reads the configuration, and keeps its deadlines.
 *
 * The other files of this folder each do one step on struct core: assemble makes the objects that the
 * settings name, reports takes in what processes and probes say, gather collects the evidence of a
 * virtual router, steer judges it, steer_goals tells regha-vrrp and regha-launcher what follows.
 */
#ifndef SUPERVISORD_CORE_CORE_H
#define SUPERVISORD_CORE_CORE_H

#include "supervisord/core/state/state.h"

/*
 * Read the settings, open channels and probes. Without a valid configuration there is nothing to
 * run: -EINVAL, with the mistakes on `mistakes`. Another negative errno: something else is missing.
 */
int core_open(struct core *core, struct loop *loop, const char *path, FILE *errors);
void core_close(struct core *core);

/* Read the file again; apply the difference, or refuse it whole and keep the old one. */
int core_reload(struct core *core, struct monotime now, struct err *err);

/*
 * A registry's own configuration became known or changed, or this node's address came: derive again
 * the settings that depend on it, such as port, probes and secret. The launcher has read that
 * configuration as the registry's user; reghad never opens the file. A regha.conf, or a
 * file it includes, that has been edited since it was read waits for the reload.
 */
void core_rederive_settings(struct core *core, struct monotime now);

/*
 * Judge the file as it is now; changes nothing. Writes mistakes, warnings, and what only root may
 * allow. 0 or -EINVAL.
 */
int core_check(struct core *core, FILE *out);

#endif
