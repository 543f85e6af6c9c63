/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli/groups - the options that several commands share.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_BASE_CLI_GROUPS_H
#define SUPERVISORD_BASE_CLI_GROUPS_H

#include "base/cli/command.h"

extern const struct cli_option_group cli_groups_cluster, cli_groups_clients, cli_groups_storage,
    cli_groups_node, cli_groups_registry, cli_groups_trace, cli_groups_version_change;

/* Returns the options that all commands of `program` accept. */
const struct cli_option_group *cli_groups_get_general(enum cli_program program);

#endif
