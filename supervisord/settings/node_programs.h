/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_programs - finds the programs of this node that still run code which an update has replaced.
 *
 * Only root can examine the processes, so it saves the result for reghad. The files are on tmpfs.
 */
#ifndef SUPERVISORD_SETTINGS_NODE_PROGRAMS_H
#define SUPERVISORD_SETTINGS_NODE_PROGRAMS_H

/* reghad writes this file to have root restart the programs. */
#define NODE_PROGRAMS_RESTART_TRIGGER "/run/regha/reghad/restart"
/* etc/restart-programs writes the line "running|finished|failed UNIT ID", with a new ID per run. */
#define NODE_PROGRAMS_RESTART_STATUS "/run/regha/restart.status"
#define NODE_PROGRAMS_STATUS_BYTES   128

/* Has a line "NAME PID" for each process with replaced code. */
#define NODE_PROGRAMS_REPORT "/run/regha/replaced-programs"

struct node_programs {
    char names[128]; /* Separated by commas; "" if there are none. */
};

/* Examines the processes in `proc_dir`, and writes the report. Returns 0 or a negative errno. */
int node_programs_save_replaced(const char *proc_dir, const char *report_path);

/* Leaves out the processes that have ended since the report. */
struct node_programs node_programs_load_replaced(const char *report_path, bool is_garage_managed);

#endif
