/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/options - the command line shared by the daemons that have no configuration file.
 *
 * It has only --help, --version and --log-level. These daemons receive all other settings from
 * reghad over their Unix socket.
 */
#ifndef SUPERVISORD_BASE_OS_OPTIONS_H
#define SUPERVISORD_BASE_OS_OPTIONS_H

#include "base/log.h"

#define OPTIONS_EXIT_SUCCESSFULLY 1 /* --help or --version was handled; exit successfully. */
#define OPTIONS_USAGE_ERROR       2 /* Exit status for an invalid command line. */

/*
 * Parses the command line of `program`; `description` is one line for --help. Returns 0 to
 * continue, OPTIONS_EXIT_SUCCESSFULLY, or OPTIONS_USAGE_ERROR after printing the error to stderr.
 */
int options_parse(int argc, char **argv, const char *program, const char *description,
                  enum log_level *ret_level);

#endif
