/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * allowlist - checks that root's local policy allows the programs that a configuration makes the
 * launcher run.
 *
 * Root writes the policy at startup and on `systemctl reload reghad`. A reload that reghad starts
 * by itself cannot change it. A configuration with programs that the launcher would refuse is
 * therefore rejected, because a new registry that cannot be started would cause a failover.
 */
#ifndef SUPERVISORD_SETTINGS_ALLOWLIST_H
#define SUPERVISORD_SETTINGS_ALLOWLIST_H

#include <stdbool.h>

#include "supervisord/settings/settings.h"

/*
 * Returns false and writes to `out` what the policy file `path` does not allow, and how to allow
 * it. Returns true if the file is unreadable: the launcher then refuses and logs everything, so the
 * reload makes no difference.
 */
bool allowlist_check(const struct settings *settings, const char *path, FILE *out);

#endif
