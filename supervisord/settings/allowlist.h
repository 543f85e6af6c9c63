/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * allowlist - checks that the launcher's policy file allows every program that regha.conf makes the
 * launcher run.
 *
 * Only root writes the policy file, at startup and on `systemctl reload reghad`. A reload that
 * reghad starts by itself cannot change the file. Such a reload is rejected if the launcher would
 * refuse a program, because a registry that cannot start causes a failover.
 */
#ifndef SUPERVISORD_SETTINGS_ALLOWLIST_H
#define SUPERVISORD_SETTINGS_ALLOWLIST_H

#include <stdbool.h>

#include "supervisord/settings/settings.h"

/*
 * Returns false if the policy file `path` forbids a configured program, and writes to `out` how to
 * allow it. Returns true if the file is unreadable, because the launcher then refuses every program
 * with or without a reload.
 */
bool allowlist_check(const struct settings *settings, const char *path, FILE *out);

#endif
