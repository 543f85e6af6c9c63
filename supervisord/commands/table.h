/* SPDX-License-Identifier: GPL-2.0-or-later */
/* table - the table of all control commands, and the declarations of their handlers. */
#ifndef SUPERVISORD_COMMANDS_TABLE_H
#define SUPERVISORD_COMMANDS_TABLE_H

#include "supervisord/commands/call.h"

/*
 * The handlers in the command table, grouped by source file.
 *
 * - node.c: this node's operating mode. `drain` and `maint` move its virtual routers to other nodes
 *   and wait until its registries have stopped. On failure, the previous mode is restored.
 * - registry.c: operator overrides for a single registry.
 * - switch.c: hands a virtual router over to another node. The command always runs on the Active
 *   node, which first checks that the target is eligible.
 * - bundle.c: the replicated configuration of the registries. The local files are reread first,
 *   because they may just have been edited.
 * - shared.c: the interface through which regha-admin changes the configuration.
 * - restart.c: the interface through which regha-admin restarts the programs of a node.
 * - gc.c: starts or stops a garbage collection, and waits for it to end.
 * - condition.c: `wait`, for scripts. It polls reghad's state and changes nothing.
 * - support.c: dumps reghad's complete state for a bug report.
 */

command_handler command_node_drain, command_node_enter_maintenance, command_node_return_to_service,
    command_node_pause, command_node_resume, command_node_enable_probe, command_node_disable_probe;
command_handler command_registry_run_action, command_registry_clear_failures;
command_handler command_switch_run;
command_handler command_bundle_diff, command_bundle_publish, command_bundle_resume_voting;
command_handler command_shared_run;
command_handler command_restart_run_step;
command_handler command_gc_run, command_gc_images, command_gc_usage, command_gc_verify,
    command_gc_undelete;
command_handler command_condition_wait;
command_handler command_support_dump;

/* All commands of the control socket. */

extern const struct command_definition command_table_entries[];
extern const size_t command_table_entry_count;

/* Runs a `show` command. These commands have no handler of their own in the table. */
int command_table_run_show_command(struct command_call *call);

#endif
