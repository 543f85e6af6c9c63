/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy_watch - which rules and which web interface the nodes' proxies have. */
#ifndef SUPERVISORD_CORE_INPUTS_PROXY_WATCH_H
#define SUPERVISORD_CORE_INPUTS_PROXY_WATCH_H

#include <stdio.h>

#include "supervisord/world/world.h"

void proxy_watch_poll(struct world *world); /* Call every second. */

/*
 * Prints whether all reachable nodes have the rules, or the web interface, with this hash: "done",
 * or "waiting" or "rejected" followed by a node and the cause.
 */
void proxy_watch_write_progress(const struct world *world, bool is_web, uint32_t hash, FILE *out);

#endif
