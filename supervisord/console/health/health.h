/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trouble - everything on this node that is not as it should be, in words.
 *
 * trouble_list() looks at the whole world each time it is called: at this node, its processes,
 * virtual routers, registries, probes, the other nodes and the storage peers. Each trouble has a
 * sentence and a hint where to look next; the worst one is the node's health. Nothing is remembered,
 * and nothing is asked over the network. `show health`, /health, the status page, metrics and the
 * exit status of `reghactl nagios` all come from here.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_HEALTH_H
#define SUPERVISORD_CONSOLE_HEALTH_HEALTH_H

#include "supervisord/console/health/report.h"

/* Calls `add` for each trouble, worst first; within a level from the address to the registry. */
void health_list_issues(const struct world *world, struct monotime now,
                        void (*add)(void *owner, const struct health_issue *issue), void *owner);

/*
 * Is all well? Writes a line each to `out` (NULL: only judge), worst first: what, since when, what to
 * look at. Returns 0 well, 1 degraded, 2 down.
 */
int health_write(const struct world *world, struct monotime now, FILE *out);

const char *health_status_name(enum health_level worst); /* "well" "degraded" "down" */
const char *health_level_name(enum health_level level);  /* "note" "degraded" "down" */

#endif
