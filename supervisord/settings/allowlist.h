/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * allowed - whether root's local policy allows what a configuration would have the launcher run.
 *
 * The policy is written at the start and by `systemctl reload reghad`, by root. A reload that
 * reghad begins by itself cannot change it. So a configuration is refused whose programs the
 * launcher would refuse to start: a new registry that cannot be started would make the address
 * move.
 */
#ifndef SUPERVISORD_SETTINGS_ALLOWLIST_H
#define SUPERVISORD_SETTINGS_ALLOWLIST_H

#include <stdbool.h>

#include "supervisord/settings/settings.h"

/*
 * Says on `out` what is not allowed by the file `path`, and how to allow it. Where that cannot be
 * read the launcher refuses everything and says so: a reload makes no difference.
 */
bool allowlist_check(const struct settings *settings, const char *path, FILE *out);

#endif
