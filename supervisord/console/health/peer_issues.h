/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/peer_issues - converts health issues to and from their form in heartbeats.
 *
 * An issue that several nodes report is listed once, with the names of all of them. Its level here
 * is always "degraded", because a fault on another node does not stop this node from serving. It
 * keeps the code that the other node gave it.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_PEER_ISSUES_H
#define SUPERVISORD_CONSOLE_HEALTH_PEER_ISSUES_H

#include "supervisord/console/health/report.h"

struct health_peer_issue {
    const struct world_node *node;
    const struct peer_status_issue *issue; /* NULL once the entry has been removed. */
};

struct health_peer_issues {
    size_t count;
    struct health_peer_issue entries[SETTINGS_NODES_MAX * PEER_STATUS_ISSUES_MAX];
};

/* Collects the issues of all other nodes whose status is recent. The entries point into `world`. */
void health_peer_issues_collect(const struct world *world, struct monotime now,
                                struct health_peer_issues *ret_issues);

/* Removes all entries of an issue, because the issue has already been listed. */
void health_peer_issues_remove(struct health_peer_issues *issues, uint32_t id);

/* Moves the remaining entries to `report`. */
void health_peer_issues_report(struct health_peer_issues *issues, struct health_report *report);

/* The same for an outline: each entry is a separate issue, with its reporter and its own hint. */
void health_peer_issues_report_each(const struct health_peer_issues *issues,
                                    struct health_report *report);

/* Adds a line of this node's outline. If the summary is full, a cause displaces a consequence. */
void health_peer_issues_add_to_summary(struct peer_status_health *summary,
                                       const struct health_issue *issue);

#endif
