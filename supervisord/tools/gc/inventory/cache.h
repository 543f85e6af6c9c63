/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inventory/cache - the manifests' references, which a collection saves for `usage` and `images`.
 *
 * regha/gc-manifests begins with the line "regha-manifests 1", and ends with a line that has the
 * SHA-256 of all before it. A manifest has the line "m DIGEST SIZE TIME", and then a line
 * "b DIGEST", "c DIGEST" or "s DIGEST" for each blob, child and subject. An entry counts only if
 * the storage still lists the manifest with that size and time, in nanoseconds.
 */
#ifndef SUPERVISORD_GC_INVENTORY_CACHE_H
#define SUPERVISORD_GC_INVENTORY_CACHE_H

#include "supervisord/tools/gc/graph.h"

/* A failure is only logged. A small storage needs no cache. */
void gc_inventory_cache_save(const struct gc_mark_state *mark);

/* Completes the graph's unread manifests. A missing, damaged or unreadable cache is no error. */
int gc_inventory_cache_load(struct gc_mark_state *mark);

/* Applies the lines between the first and the last one. Returns 0 or -ENOMEM. */
int gc_inventory_cache_parse(struct gc_mark_state *mark, const char *bytes, size_t length);

#endif
