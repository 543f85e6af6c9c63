/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * configtest - implements reghad -t: validates a configuration on this host without changing
 * anything.
 */
#ifndef SUPERVISORD_CONFIGTEST_CONFIGTEST_H
#define SUPERVISORD_CONFIGTEST_CONFIGTEST_H

#include <stdio.h>

#define CONFIGTEST_EXIT_VALID 0
/* EX_CONFIG from sysexits.h; systemd does not restart reghad after this status. */
#define CONFIGTEST_EXIT_INVALID 78

/*
 * Validates the configuration file at `path` and returns the exit status. Errors and warnings go to
 * `err`. Normally `out` receives a summary with the ports to open. With `should_dump_config`, `out`
 * receives the effective configuration and the summary goes to `err`.
 */
int configtest_run(const char *path, bool should_dump_config, FILE *out, FILE *err);

#endif
