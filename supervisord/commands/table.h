/* SPDX-License-Identifier: GPL-2.0-or-later */
/* table - the table of all commands. */
#ifndef SUPERVISORD_COMMANDS_TABLE_H
#define SUPERVISORD_COMMANDS_TABLE_H

#include "supervisord/commands/call.h"

/*
 * The handlers in the command table, grouped by source file.
 *
 * - commands/node: this node's mode. drain and maint hand over its routers and wait until nothing
 *   serves here; on failure, the previous mode is restored.
 * - commands/registry: overrides for a single registry.
 * - commands/switch: hands a virtual router over to another node. The Active node executes it,
 *   wherever the command was issued, and first checks the target and explains any objection.
 * - commands/bundle: the configuration that the registries run. The files are reread first, because
 *   they may just have been edited.
 * - commands/gc: starts or stops a garbage collection, and waits for it to end.
 * - commands/condition: `wait`, for scripts. It only polls the world.
 * - commands/support: dumps reghad's complete state for a bug report.
 */

command_handler command_node_drain, command_node_maint, command_node_ready, command_node_pause,
    command_node_resume, command_node_enable_probe, command_node_disable_probe;
command_handler command_registry_run, command_registry_clear_failures;
command_handler command_switch_run, command_switch_force;
command_handler command_bundle_diff, command_bundle_publish, command_bundle_rollback,
    command_bundle_forget;
command_handler command_gc_run;
command_handler command_condition_wait;
int command_support_dump(struct command_call *call, const struct command_row *rows, size_t count);

/* The table. */

extern const struct command_row command_table_rows[];
extern const size_t command_table_count;

/* Runs a `show` command, that is, a row without a handler. */
int command_table_show(struct command_call *call);

#endif
