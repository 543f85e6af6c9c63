/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * configtest - implements reghad -t: validates a configuration on this host without changing
 * anything.
 */
#ifndef SUPERVISORD_CONFIGTEST_CONFIGTEST_H
#define SUPERVISORD_CONFIGTEST_CONFIGTEST_H

#include <stdbool.h>
#include <stdio.h>

#define CONFIGTEST_VALID 0
#define CONFIGTEST_INVALID                                                                         \
    78 /* EX_CONFIG from sysexits.h; systemd does not restart reghad after this status. */

/*
 * Validates the file at `path` and returns the exit status. Errors and warnings go to `err`. The
 * summary with the ports to open goes to `out`; with `dump` it goes to `err`, and `out` receives
 * only the effective configuration.
 */
int configtest_run(const char *path, bool dump, FILE *out, FILE *err);

#endif
