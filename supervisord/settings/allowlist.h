/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * allowlist - checks that regha-launcher's allowlist file permits every program that regha.conf
 * makes the launcher run.
 *
 * Only root writes the allowlist, at startup and on `systemctl reload reghad`. A reload that reghad
 * starts by itself cannot change the file. Such a reload is rejected if the launcher would refuse a
 * program, because a registry that cannot start causes a failover.
 */
#ifndef SUPERVISORD_SETTINGS_ALLOWLIST_H
#define SUPERVISORD_SETTINGS_ALLOWLIST_H

#include "supervisord/settings/settings.h"

/*
 * Returns false if the allowlist file `path` forbids a configured program, and writes to `out` how
 * to allow it. Returns true if the file is unreadable: in that case the launcher refuses every
 * program with either configuration, so rejecting the reload would not help.
 */
bool allowlist_check(const struct settings *settings, const char *path, FILE *out);

#endif
