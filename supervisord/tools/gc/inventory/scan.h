/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inventory/scan - builds the graph for `usage` and `images` with few requests.
 *
 * The scan takes the tags' targets from the listing and the manifests from a cache, and can omit
 * repositories. Its graph is only for reports, and must never decide a deletion.
 */
#ifndef SUPERVISORD_GC_INVENTORY_SCAN_H
#define SUPERVISORD_GC_INVENTORY_SCAN_H

#include "supervisord/tools/gc/graph.h"

/* These replace gc_mark_scan_all(). `pattern` selects repositories with shell wildcards. */
int gc_inventory_scan_all(struct gc_mark_state *mark);
int gc_inventory_scan_matching(struct gc_mark_state *mark, const char *pattern);

#endif
