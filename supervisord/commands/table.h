/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command_table - the one table of commands. */
#ifndef SUPERVISORD_COMMANDS_TABLE_H
#define SUPERVISORD_COMMANDS_TABLE_H

#include "supervisord/commands/call.h"

/*
 * the verbs of the table, by the files that they are in.
 *
 * command_node: what this node shall do. drain and maint hand over what it holds and wait until nothing
 * serves here; if that fails, what was said of the node before is said again.
 * command_registry: the same for one registry.
 * command_switch: hands one virtual router over to another node. The node that holds it does so,
 * wherever the command is given; the target is judged first, and in words.
 * command_bundle: which configuration the registries run. The files are read first, for somebody may
 * have edited them just now.
 * command_gc: begins or stops a collection of garbage, and waits for its end.
 * command_condition: `wait`, for scripts. It changes nothing, and looks at the world again and again.
 * command_support: all that reghad knows in one text, for a report of a mistake.
 */

command_handler command_node_drain, command_node_maint, command_node_ready, command_node_pause,
    command_node_resume, command_node_enable, command_node_disable;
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

/* Runs a row without a verb. */
int command_table_show(struct command_call *call);

#endif
