/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_command - programs that regha-setup runs, and waits for. */
#ifndef SUPERVISORD_SETUP_COMMAND_H
#define SUPERVISORD_SETUP_COMMAND_H

#include <stdbool.h>

#include "base/err.h"

/* systemctl VERB docker-registry, for one; `verb` may be two words, "disable --now". */
int setup_command_systemctl(const char *verb, const char *unit, struct err *err);

/* The answer of systemctl is-active, is-enabled; false where there is no systemd. */
bool setup_command_query_unit(const char *query, const char *unit);

/* Whether systemd runs this machine. */
bool setup_command_has_systemd(void);

/* reghactl WORDS. */
int setup_command_reghactl(const char *args, struct err *err);

#endif
