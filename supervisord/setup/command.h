/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - runs external programs for regha-setup and waits for them. */
#ifndef SUPERVISORD_SETUP_COMMAND_H
#define SUPERVISORD_SETUP_COMMAND_H

#include <stdbool.h>

#include "base/err.h"

/* Runs "systemctl VERB UNIT". `systemctl_verb` may include an option, as in "disable --now". */
int setup_command_run_systemctl(const char *systemctl_verb, const char *unit, struct err *err);

/*
 * Returns the result of a systemctl query such as is-active or is-enabled; false without systemd.
 */
bool setup_command_check_unit_state(const char *systemctl_query, const char *unit);

/* Returns true if this machine was booted with systemd. */
bool setup_command_has_systemd(void);

/* Runs reghactl with the space-separated `args`. */
int setup_command_run_reghactl(const char *args, struct err *err);

#endif
