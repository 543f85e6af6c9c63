/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * report - what reghad and the log learn of a registry.
 */
#ifndef REGISTRY_LAUNCHER_REPORT_H
#define REGISTRY_LAUNCHER_REPORT_H

#include "registry-launcher/instance_state.h"

#define REGISTRY_REPORT_BYTES 192

/*
 * The end in words, and, where it has failed for good, that an operator must act: "exited with
 * status 1; 5 restarts within 60s are spent". `fsm` is as it is after the event. `files_error`: why
 * its files cannot be read, or "".
 */
void registry_report_format_exit(const struct registry_backend_exit *exit_info,
                                 const char *capture_error, const struct registry_fsm *fsm,
                                 char text[REGISTRY_REPORT_BYTES]);

/*
 * It ended or could not start: counts that, and logs it. Call it before the state machine's answer
 * is carried out, which may start the registry again.
 */
void registry_report_exit(struct registry_instance *instance,
                          const struct registry_backend_exit *exit_info);

/* Fills in the status, and sends it if it says something else than before. */
void registry_report_status(struct registry_instance *instance);

/*
 * Call it now and then: whether a registry that does not run could. A port that is taken, and a unit that
 * the launcher may not start, are reported as if a start had been refused, until that has ended.
 */
void registry_report_startable(struct registry_instance *instance, struct monotime now);

/* The owner of an instance's port was found. */
void registry_report_port_owner(void *instance, struct monotime now);

#endif
