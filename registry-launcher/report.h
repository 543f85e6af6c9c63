/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * report - sends a registry's status to reghad, and counts and logs the exits of its process.
 */
#ifndef REGISTRY_LAUNCHER_REPORT_H
#define REGISTRY_LAUNCHER_REPORT_H

#include "registry-launcher/instance_state.h"

#define REGISTRY_REPORT_TEXT_BYTES 192

/*
 * Describes an exit for the operator, for example "exited with status 1", and adds whether the
 * restart limit is reached. `fsm` is the state machine after the exit. `config_read_error` is the
 * reason why the registry's files are unreadable, or "".
 */
void registry_report_format_exit(const struct registry_backend_exit_info *exit_info,
                                 const char *config_read_error, const struct registry_fsm *fsm,
                                 char text[REGISTRY_REPORT_TEXT_BYTES]);

/*
 * Counts and logs an exit or failed start. Call this before performing the state machine's actions,
 * which may restart the registry.
 */
void registry_report_exit(struct registry_instance *instance,
                          const struct registry_backend_exit_info *exit_info);

/* Updates the status and sends it if it has changed. */
void registry_report_status(struct registry_instance *instance);

/*
 * Checks whether a stopped registry could start; call this periodically. Two problems are reported
 * like a failed start: a port that is in use, and missing permission to start systemd units.
 */
void registry_report_check_start_preconditions(struct registry_instance *instance,
                                               struct monotime now);

/*
 * Callback that reports which process occupies the registry's port, once the search for it has
 * finished.
 */
void registry_report_process_using_port(void *instance, struct monotime now);

/* Counts and logs the exit of the old process in `slot`. */
void registry_report_drained(struct registry_instance *instance, uint8_t slot, int exit_code);

/* Returns the process in `slot` if it has received SIGTERM, otherwise 0. */
pid_t registry_report_get_draining_pid(const struct registry_instance *instance, uint8_t slot);

#endif
