/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - runs external programs for regha-setup and waits for them. */
#ifndef SUPERVISORD_SETUP_COMMAND_H
#define SUPERVISORD_SETUP_COMMAND_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

/* Runs `command_line`, which is split at spaces, and discards its standard output. */
int setup_command_run(const char *command_line, struct err *err);

/*
 * Runs `command_line` and stores as much of its output as fits. Returns true if the program exists
 * and succeeds.
 */
bool setup_command_query(const char *command_line, char *output, size_t size_bytes);

/* Runs "systemctl VERB UNIT". `systemctl_verb` may include an option, as in "disable --now". */
int setup_command_run_systemctl(const char *systemctl_verb, const char *unit, struct err *err);

/*
 * Returns the result of a systemctl query such as is-active or is-enabled; false without systemd.
 */
bool setup_command_check_unit_state(const char *systemctl_query, const char *unit);

/* Returns true if this machine was booted with systemd. */
bool setup_command_has_systemd(void);

bool setup_command_is_unit_masked(const char *unit);

#endif
