/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - runs external programs for regha-setup and waits for them. */
#ifndef SUPERVISORD_SETUP_SYSTEM_COMMAND_H
#define SUPERVISORD_SETUP_SYSTEM_COMMAND_H

#include <stddef.h>

#include "base/err.h"

/* Runs the formatted command line, which is split at spaces, and discards its standard output. */
__attribute__((format(printf, 2, 3))) int setup_command_run(struct err *err, const char *format,
                                                            ...);

/*
 * Runs a program whose `arguments` end with NULL. `*ret_output`, unless NULL, receives its standard
 * output, which the caller frees. After a failure, `err` has the start of its standard error.
 */
int setup_command_capture(const char *const *arguments, char **ret_output, struct err *err);

/* Stores as much of the output as fits. Returns true if the program exists and succeeds. */
__attribute__((format(printf, 3, 4))) bool setup_command_query(char *output, size_t size_bytes,
                                                               const char *format, ...);

/*
 * Returns the result of a systemctl query such as is-active or is-enabled; false without systemd.
 */
bool setup_command_check_unit_state(const char *systemctl_query, const char *unit);

/* Returns true if this machine was booted with systemd. */
bool setup_command_has_systemd(void);

#endif
