/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/health - lists the health issues of this node and those that the other nodes report.
 *
 * Each call of health_for_each_issue() inspects all of reghad's state: this node, its processes,
 * virtual routers, registries and probes, the other nodes and the storage servers. An issue has a
 * code, a message and a hint what to do. The most severe issue determines the node's health. No
 * state is kept and no network request is made. `show health`, /health, the status page, the
 * metrics and the exit status of `reghactl nagios` are all based on this list.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_HEALTH_H
#define SUPERVISORD_CONSOLE_HEALTH_HEALTH_H

#include "supervisord/console/health/report.h"

/*
 * Calls `on_issue` for each issue, most severe first. Within a level, virtual address issues come
 * before registry issues.
 */
void health_for_each_issue(const struct world *world, struct monotime now,
                           void (*on_issue)(void *owner, const struct health_issue *issue),
                           void *owner);

/* The input of an outline: the problems of this node and then of each peer, and the notes. */
void health_for_each_problem(const struct world *world, struct monotime now,
                             void (*on_issue)(void *owner, const struct health_issue *issue),
                             void *owner);
void health_for_each_note(const struct world *world, struct monotime now,
                          void (*on_issue)(void *owner, const struct health_issue *issue),
                          void *owner);

/* Calls `on_line` for the same issues as health/outline arranges them, and then for the notes. */
void health_for_each_line(const struct world *world, struct monotime now,
                          void (*on_line)(void *owner, const struct health_issue *line),
                          void *owner);

/*
 * Writes these lines to `out`, with the consequences indented, or only evaluates the health if
 * `out` is NULL. Returns 0 if healthy, 1 if degraded and 2 if down.
 */
int health_write_issues(const struct world *world, struct monotime now, FILE *out);

/* Writes the same lines for a reader without a login; see health/privacy.h. */
void health_write_public_issues(const struct world *world, struct monotime now, FILE *out);

/* Returns the health without the problems of peers; see health_report_set_peer_object(). */
enum health_level health_evaluate_own(const struct world *world, struct monotime now);

/* Counts the issues of each code that this node has found itself, including notes. */
void health_count_issues(const struct world *world, struct monotime now,
                         uint64_t ret_counts[HEALTH_CODE_COUNT]);

/*
 * Summarizes what this node has found itself, for its heartbeats. Issues received from other nodes
 * are left out, so that they cannot circulate. The members for the spare check stay zero.
 */
void health_summarize(const struct world *world, struct monotime now,
                      struct peer_status_health *ret_summary);

/* Returns the node's overall health for its most severe issue: "well", "degraded" or "down". */
const char *health_status_name(enum health_level worst_level);
/* Returns the name of an issue's severity: "note", "degraded" or "down". */
const char *health_level_name(enum health_level level);

#endif
