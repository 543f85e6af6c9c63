/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_state - refuses a command that the table of commands does not allow in the cluster's state. */
#ifndef SUPERVISORD_ADMIN_CHANGE_CLUSTER_STATE_H
#define SUPERVISORD_ADMIN_CHANGE_CLUSTER_STATE_H

#include "base/cli/line.h"

/* Returns 0 or -EPERM. If the configuration cannot be read, the command itself reports that. */
int admin_cluster_state_check_line(const struct cli_line *line, struct err *err);

#endif
