/* SPDX-License-Identifier: GPL-2.0-or-later */
/* help - `reghactl help` and --help. */
#ifndef SUPERVISORD_CTL_HELP_H
#define SUPERVISORD_CTL_HELP_H

#include "base/cli/line.h"

/* `line` is `args`, as far as they are valid. Returns the exit status, or -1 if they request no help. */
int ctl_help_run(const struct cli_line *line, int arg_count, char **args);

#endif
