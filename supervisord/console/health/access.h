/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/access - reports the errors that real clients get repeatedly. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_ACCESS_H
#define SUPERVISORD_CONSOLE_HEALTH_ACCESS_H

#include "supervisord/console/health/report.h"

void health_access_report_issues(struct health_report *report);

/* Reports the notes that only other nodes have. No other note is passed on in heartbeats. */
void health_access_report_peer_notes(struct health_report *report);

/* Describes this node's first note for the heartbeats. */
void health_access_summarize(const struct world *world, struct monotime now,
                             struct peer_status_access_note *ret_note);

/* Reports each alarm of the registry that any node has once, at its worst level. */
void health_access_report_cluster(struct health_report *report,
                                  const struct world_registry *registry);

#endif
